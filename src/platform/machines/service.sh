# shellcheck shell=sh disable=SC2154
# Does the $task of a roll on this machine. The lock lets a later run wait for the task of a killed one.
set -eu
umask 077
log=/var/log/group0-roll.log
exec 9>/run/group0-roll.lock 8>>"$log"
umask 022

property() { systemctl show -p "$1" scylla-server | cut -d= -f2-; }
process() { echo "$(cat /proc/sys/kernel/random/boot_id) $(property ExecMainStartTimestampMonotonic)"; }

# The command gets neither the lock nor the connection, which a daemon would keep open.
run_command() {
  (trap - PIPE; exec sh -ec "$command") >&8 2>&8 8>&- 9>&- || {
    echo "your command has ended with code $?, and $log ends: $(tail -n 1 "$log")" |
      tee /run/group0-roll.error >&2
    exit 1
  }
}

case $task in
state)
  command -v flock >/dev/null || { echo 'flock is missing: install util-linux' >&2; exit 1; }
  flock -n 9 || exit 0
  state=$(property ActiveState)
  echo "$state"
  if [ "$state" = active ]; then process; else cat /run/group0-roll.error 2>/dev/null || true; fi
  ;;
prepare)
  flock 9
  run_command
  ;;
restart)
  # A request that waited for the lock would act on an outdated answer of the gate.
  flock -w 1 9 && [ "$(property ActiveState)" = active ] && [ "$(process)" = "$process" ] || exit 0
  rm -f /run/group0-roll.error
  if [ -z "$command" ]; then
    systemctl restart scylla-server || true
  else
    systemctl stop scylla-server
    run_command
    systemctl daemon-reload
    systemctl start scylla-server || true
  fi
  ;;
esac
