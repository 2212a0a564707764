# shellcheck shell=sh disable=SC2154,SC2086
# Works on the SSTables in $folder. Each word of $files is SIZE:NAME, and $names has only the names. The TOC
# of an SSTable comes last, because the server ignores an SSTable without it.
set -eu
umask 022
export LC_ALL=C

give_to_server() {
  [ "$(id -u)" != 0 ] || chown --reference=. -- "$@"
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
  # A table can have more files than fit into the arguments of a command.
  ls -goqU --block-size=1 --quoting-style=literal --time-style=+
  if grep -rqs --include='*-Scylla.db' scylla_encryption_options .; then echo encrypted; fi
  ;;
free)
  df -Pk -- "$folder"
  ;;
send)
  cd "$folder/snapshots/$snapshot"
  cat -- $names
  ;;
waiting)
  enter_upload
  for file in *; do [ ! -f "$file" ] || printf '%s\n' "$file"; done
  ;;
remove)
  enter_upload
  rm -f -- $names
  ;;
link)
  # The server deletes the files that it has loaded.
  enter_upload
  (cd "../snapshots/$snapshot" && ln -f -- $names ../../upload)
  print_ends
  ;;
receive)
  enter_upload
  # A file with one of these names may be a link to a snapshot.
  rm -f -- $names
  trap 'rm -f -- $names' EXIT
  trap 'exit 1' HUP PIPE TERM
  for file in $files; do head -c "${file%%:*}" >"${file#*:}"; done
  [ "$(stat --printf '%s:%n ' -- $names)" = "$files " ] || { echo 'the files have arrived only in part' >&2; exit 1; }
  give_to_server $names
  trap - EXIT
  print_ends
  ;;
rename)
  cd "$folder/snapshots"
  mv -T -- "$snapshot" "$new_name"
  ;;
esac
