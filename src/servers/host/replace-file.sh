# shellcheck shell=sh disable=SC2154
# Gives $file the content $text, all at once, if its SHA-256 is still $sum. Keeps a copy beside it,
# unless $kept names one.
set -eu
file=$(readlink -f -- "$file")
new=$(mktemp "$file.new-XXXXXX")
trap 'rm -f -- "$new"' EXIT
# The new file so gets the owner, the mode, the access list and the security label of the former.
cp -a -- "$file" "$new"
printf %s "$text" >"$new"
if [ "$(sha256sum <"$file")" != "$sum  -" ]; then
  echo "$file was changed meanwhile" >&2
  exit 1
fi
copy=${kept:-$file.before-group0-$(date -u +%Y%m%dT%H%M%S)}
[ -n "$kept" ] || cp -a --backup=numbered -- "$file" "$copy"
sync -- "$new" "$copy"
mv -f -- "$new" "$file"
sync -- "${file%/*}/"
