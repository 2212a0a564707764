# shellcheck shell=sh disable=SC2154
# Works on the SSTables in $folder. Each word of $files is SIZE:NAME, and the TOC of an SSTable comes last,
# because the server ignores an SSTable without it.
set -eu
umask 022
export LC_ALL=C

give_to_server() {
  [ "$(id -u)" != 0 ] || chown --reference=. -- "$1"
}

# Prints the first and the last bytes of each file that has the first and the last key of an SSTable.
print_ends() {
  for file in *-Summary.db *-Partitions.db; do
    [ -f "$file" ] || continue
    printf '%s %s ' "$file" "$(stat -c %s -- "$file")"
    { head -c 24 -- "$file"; tail -c 4096 -- "$file"; } | od -An -v -tx1 | tr -d ' \n'
    echo
  done
}

enter_upload() {
  cd "$folder"
  [ -d upload ] || { mkdir upload && give_to_server upload; }
  cd upload
}

case $task in
tables)
  cd "$folder"
  for place in */*/snapshots/"$snapshot"; do
    [ ! -d "$place" ] || printf '%s\n' "${place%/snapshots/*}"
  done
  ;;
list)
  cd "$folder/snapshots/$snapshot"
  # The server writes the manifest last.
  printf 'taken %s\n' "$(date -r manifest.json +%s%3N)"
  stat -c 'file %s %n' -- *
  if grep -qs scylla_encryption_options -- *-Scylla.db; then echo encrypted; fi
  ;;
send)
  cd "$folder/snapshots/$snapshot"
  for file in $files; do cat -- "${file#*:}"; done
  ;;
waiting)
  enter_upload
  for file in *; do [ ! -f "$file" ] || printf '%s\n' "$file"; done
  ;;
remove)
  enter_upload
  for file in $files; do rm -f -- "${file#*:}"; done
  ;;
link)
  # The server deletes the files that it has loaded.
  enter_upload
  for file in $files; do ln -f -- "../snapshots/$snapshot/${file#*:}" .; done
  print_ends
  ;;
receive)
  enter_upload
  for file in $files; do
    name=${file#*:}
    # A file of this name may be a link to a snapshot.
    rm -f -- "$name"
    head -c "${file%%:*}" >"$name"
    [ "$(stat -c %s -- "$name")" = "${file%%:*}" ] || { rm -- "$name"; echo "$name has arrived in part" >&2; exit 1; }
    give_to_server "$name"
  done
  print_ends
  ;;
rename)
  cd "$folder/snapshots"
  mv -T -- "$snapshot" "$files"
  ;;
esac
