# shellcheck shell=sh disable=SC2154
# Does one $task for the server of the systemd $unit. It goes on if the caller is killed, and its lock lets a
# later run wait for that.
set -euf
log=/var/log/group0-roll.log
error=/run/group0-roll.error

property() { systemctl show -p "$1" -- "$unit" 2>/dev/null | cut -d= -f2-; }

# Prints the arguments and the variables of the server, one a line: those of its process, or else of its unit.
words() {
  pid=$(property MainPID)
  if [ -r "/proc/${pid:-0}/environ" ]; then
    cat "/proc/$pid/cmdline" "/proc/$pid/environ" | tr '\0' '\n'
  else
    {
      property ExecStart
      property Environment
      set +f
      for pattern in $(property EnvironmentFiles | cut -d' ' -f1); do grep -sv '^#' "$pattern" || true; done
    } | sed 's/=["'\'']*--/ --/' | tr -d "\"'" | tr -s ' ' '\n'
  fi
}

# Finds scylla.yaml as the server does.
settings() {
  file=$(words | awk '
    last == "--options-file" { option = $0 }
    { last = $0 }
    sub(/^--options-file=/, "") { option = $0 }
    sub(/^SCYLLA_CONF=/, "") { conf = $0 }
    sub(/^SCYLLA_HOME=/, "") { home = $0 "/conf" }
    END { print option ? option : (conf ? conf : home ? home : "/etc/scylla") "/scylla.yaml" }')
}

# Changes with the process, and with the file of its successor.
precondition() {
  echo "$(cat /proc/sys/kernel/random/boot_id) $(property ExecMainStartTimestampMonotonic) $(sha256sum -- "$file" 2>&1 | cut -c-64)"
}

open_lock() {
  command -v flock >/dev/null || { echo 'flock is missing: install util-linux' >&2; exit 1; }
  umask 077
  exec 9>/run/group0-roll.lock
  umask 022
}

# The command gets neither the lock nor the connection, which a daemon would keep open.
run_command() {
  (umask 077; : >>"$log")
  (trap - PIPE; exec sh -ec "$command") >>"$log" 2>&1 9>&- || {
    echo "your command has ended with code $?, and $log ends: $(tail -n 1 "$log")" | tee "$error" >&2
    exit 1
  }
}

case $task in
inspect)
  # Prints the state, its precondition or its error, the path of the file, its access, and then its content.
  settings
  state=busy
  if [ "$(id -u)" != 0 ] || { open_lock; flock -sn 9; }; then state=$(property ActiveState); fi
  echo "${state:-inactive}"
  if [ "$state" = active ]; then precondition; else head -n 1 "$error" 2>/dev/null | grep . || echo; fi
  echo "$file"
  real=$(readlink -f -- "$file" || true)
  if [ ! -r "$file" ]; then echo none; exit; elif [ -w "$real" ] && [ -w "${real%/*}/" ]; then echo write; else echo read; fi
  cat -- "$file"
  ;;
survey)
  # Prints the installed release, and the free KiB in $folder. A line is empty if that is not known.
  timeout 10 scylla --version 2>/dev/null | head -n 1 | grep . || echo
  df -Pk -- "$folder" 2>/dev/null | awk 'NR == 2 { print $4 }'
  ;;
keep)
  [ ! -e "$copy" ] || exit 0
  cp -aL -- "$file" "$copy.new"
  sync -- "$copy.new"
  mv -- "$copy.new" "$copy"
  ;;
prepare)
  open_lock
  flock 9
  run_command
  ;;
restart)
  open_lock
  settings
  # A request that waited for the lock would act on an outdated answer of the gate.
  flock -w 1 9 || exit 0
  [ -z "$expected" ] || { [ "$(property ActiveState)" = active ] && [ "$(precondition)" = "$expected" ]; } || exit 0
  rm -f "$error"
  if [ -z "$command" ]; then
    systemctl restart -- "$unit" || echo failed
  else
    systemctl stop -- "$unit"
    run_command
    systemctl daemon-reload
    systemctl start -- "$unit" || echo failed
  fi
  ;;
log)
  journalctl -u "$unit" --since "-${seconds}s" -o cat | grep -F -e "$signs" | tail -n 20
  ;;
nodetool)
  # shellcheck disable=SC2086
  nodetool -p "$port" $arguments
  ;;
esac
