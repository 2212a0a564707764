# shellcheck shell=sh disable=SC2154
# Reads or replaces the record of the node $host. A disk that was cloned for another node so has none.
# Only root reads it. Its mode tells everybody whether a run is open, so that monitoring rarely needs sudo.
set -eu
folder=/var/lib/group0
file=$folder/run-$host.json

case $task in
read)
  # Prints a line with the state. The content follows if a run is open, or with $also_ended.
  [ -e "$file" ] || { echo none; exit; }
  if [ -z "$(find "$file" -perm -200)" ]; then
    echo ended
    [ -n "$also_ended" ] || exit 0
  elif grep -qsaxz 'group0-lock-holde[r]' /proc/[0-9]*/cmdline; then
    echo running
  else
    echo open
  fi
  if [ -r "$file" ]; then cat "$file"; else echo "cat $file" | LC_ALL=C sudo -n sh; fi
  ;;
write)
  # Stores $text, which has $counter and $writer, unless another writer has gone above $base.
  [ -d $folder ] || install -d -m 755 $folder
  umask 077
  exec 9<$folder
  flock -w 5 9
  # shellcheck disable=SC2046
  set -- $(head -c 200 "$file" 2>/dev/null | tr -c 'A-Za-z0-9-' ' ')
  if [ "${6:-}" = "$writer" ]; then
    # A request that arrives late is older than the file.
    [ "$4" -le "$counter" ] || exit 0
  elif [ "${4:-0}" -gt "$base" ] 2>/dev/null; then
    echo overtaken
    exit
  fi
  printf '%s\n' "$text" >"$file.new"
  chmod "$mode" "$file.new"
  sync "$file.new"
  mv -f "$file.new" "$file"
  sync $folder
  ;;
esac
