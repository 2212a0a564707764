# shellcheck shell=sh disable=SC2154,SC2086
# Fails if $command certainly cannot run, and runs none of it. $script is the text of a script that it would get.
# Only its first program is judged, because that may create the others.
set -uf
fail() { echo "$1" >&2; exit 1; }
is_plain() { case $1 in '' | *[!A-Za-z0-9_./+@=:,-]*) return 1 ;; esac; }

# Takes the words of an interpreter, and its script as the input.
check_script() {
  [ "${1##*/}" != env ] || shift
  [ "${1:-}" != -S ] || shift
  case $* in *"$(printf '\r')"*) fail 'the script has the line ends of Windows' ;; esac
  { found=$(command -v -- "${1:-}") && [ -x "$found" ]; } || fail "the interpreter ${1:-} is missing"
  case ${1##*/} in sh | dash) "$1" -n || exit 1 ;; bash) "$1" -O extglob -n || exit 1 ;; esac
}

if [ -n "$script" ]; then printf %s "$script" | check_script $command; exit; fi
sh -nc "$command" || exit 1
# A failure of the first program may be expected, and a function is no program.
case $command in *'||'* | *'()'*) exit 0 ;; esac
parts=$(printf '%s\n' "$command" | grep -v '^ *#' | sed -E "s/[\"']([A-Za-z0-9_./+-]+)[\"']/\\1/g" | tr ';&|' '[\n*]')
# Commands that only set the shell up may come first.
while read -r part; do
  set -- $part
  [ $# != 0 ] || continue
  is_plain "$(echo "$*" | tr -d ' ')" || break
  case $* in
  *PATH=*) exit 0 ;;
  cd\ /*) cd "$2" || exit 1 ;;
  set\ * | export\ * | umask\ * | echo\ * | true | apt-get\ update*) ;;
  *) break ;;
  esac
done <<END
$parts
END
while is_plain "${1:-}"; do
  case $1 in PATH=* | -*) exit 0 ;; *=* | sudo | env | exec | nice) shift ;; *) break ;; esac
done
is_plain "${1:-}" || exit 0
program=$(command -v -- "$1") || { [ -e "$1" ] && program=./${1#./}; } || fail "$1 is missing"
case $1 in /*) program=$1 ;; esac
case $program in */*) { [ -f "$program" ] && [ -x "$program" ]; } || fail "$1 is not executable" ;; *) exit 0 ;; esac
case ${1##*/} in
sh | dash | bash | python*)
  shift
  while printf '%s\n' "${1:-}" | grep -qx -- '-[eux]\+'; do shift; done
  case ${1:-} in -*) exit 0 ;; esac
  is_plain "${1:-}" || exit 0
  [ -r "$1" ] || fail "$1 is missing"
  check_script "$program" <"$1"
  ;;
*)
  interpreter=$(head -c 200 -- "$program" | sed -n '1s/^#!//p')
  [ -z "$interpreter" ] || check_script $interpreter <"$program"
  ;;
esac
