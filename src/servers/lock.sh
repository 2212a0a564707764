# shellcheck shell=sh disable=SC2154
# Holds this machine's part of the lock on its cluster, as long as a line arrives every $lease seconds.
# Every user can lock the folder /run, also with a full disk, and nothing stays behind. The arguments of the
# process name the $holder.
holder_now() {
  grep -lsaxz 'group0-lock-holde[r]' /proc/[0-9]*/cmdline | while read -r file; do
    tr '\0' '\n' <"$file" | tail -n 1
  done 2>/dev/null | head -n 1
}

command -v flock >/dev/null && command -v timeout >/dev/null && exec 9</run || exit 1
# Several nodes may share a machine.
flock -n 9 || [ "$(holder_now)" = "$holder" ] || flock -w "$patience" 9 || {
  echo "group0: taken $(holder_now)"
  exit 1
}
# shellcheck disable=SC2016
exec sh -c 'while echo "group0: held"; do timeout "$1" sh -c "read -r _" 9<&- || exit; done' group0-lock-holder "$lease" "$holder"
