# shellcheck shell=sh disable=SC2154
# Does one $task for the server of the systemd $unit. It goes on if the caller is killed, and its lock lets a
# later run wait for that.
set -euf
log=/var/log/group0-roll.log
error=/run/group0-roll.error
installing=/run/group0-installs-now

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
  file=${given_file:-$file}
}

# The snitch looks for its file in the folder of the variables, whatever --options-file says.
snitch_folder() {
  words | awk -v beside="${file%/*}" '
    sub(/^SCYLLA_CONF=/, "") { conf = $0 }
    sub(/^SCYLLA_HOME=/, "") { home = $0 "/conf" }
    END { print conf ? conf : home ? home : beside }'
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

# Changes with each restart by this script, and with nothing that the server does.
claim() { echo "any $(cat /proc/sys/kernel/random/boot_id) $(cat /run/group0-roll.turn 2>/dev/null)"; }

# Keeps its input for a later run, and prints it as the error.
report() { (umask 077; tee "$error" >&2); }

# The command gets neither the lock nor the connection, which a daemon would keep open.
run_command() {
  (umask 077; : >>"$log")
  size=$(wc -c <"$log")
  (trap - PIPE; exec sh -ec "$command") >>"$log" 2>&1 9>&- || {
    code=$?
    lines=$(tail -c "+$((size + 1))" "$log" | tr -d '\r\000' | grep -a . | tail -n 25 | cut -c-300)
    printf '%s\n' "the $1 has ended with code $code, and $log ends: $(printf '%s\n' "$lines" | tail -n 1)" "$lines" | report
    return 1
  }
}

# An install that replaces scylla.yaml would start the node with the package's addresses and folders.
install() {
  kept=$(mktemp /run/group0-roll.XXXXXX)
  cp -pL -- "$file" "$kept"
  result=0
  enabled=$(systemctl list-unit-files --state=enabled --no-legend 'scylla*' | cut -d' ' -f1)
  run_command install || result=1
  # A renamed package disables its units, so the node would not return from its next reboot.
  for it in $enabled; do systemctl -q is-enabled -- "$it" 2>/dev/null || systemctl -q enable -- "$it" 2>/dev/null || true; done
  if [ "$(sha256sum <"$kept")" != "$(sha256sum <"$file")" ]; then
    cp -pL -- "$file" "$file.from-install" || true
    cp -p -- "$kept" "$file"
    [ $result = 1 ] || echo "the install has changed $file. The former file is back, and the changed one is $file.from-install" | report
    result=1
  fi
  rm -f "$kept"
  return $result
}

# Makes systemd skip each start of the server, such as one by Puppet or by a package. The link leads nowhere once this
# process has ended, so neither a kill nor a reboot leaves the server barred.
bar() {
  folders=$(systemctl show -p UnitPath | cut -d= -f2- | tr ' ' '\n')
  units=$(echo "$folders" | grep -x /run/systemd/system || echo "$folders" | grep -m 1 '^/run/' || echo /run/systemd/system)
  own=$units/$(property Id).d
  mkdir -p "$own"
  printf '%s\n' '[Unit]' "ConditionPathExists=!$installing" >"$own/group0-install.conf"
  systemctl daemon-reload
  ln -sfn "/proc/$$" "$installing"
  trap unbar EXIT
}

unbar() {
  trap - EXIT
  rm -f "$installing" "$own/group0-install.conf"
  systemctl daemon-reload
}

# A start can take hours or hang, and a rollback must be able to end it. So the lock ends once systemd has the job.
start() {
  (sleep 2; flock -u 9) >/dev/null 2>&1 &
  systemctl "$1" -- "$unit" 9>&- || echo failed
  flock -u 9
}

# Prints the kind of the last mishap, its age in milliseconds, and its text with \r between the lines.
# The age of `none` is that of the boot.
mishap() {
  last=$(systemctl show -p NRestarts -p SubState -p ExecMainStartTimestampMonotonic -p StateChangeTimestampMonotonic -- "$unit" 2>/dev/null |
    awk -F= -v now="$(cut -d' ' -f1 /proc/uptime)" '{ is[$1] = $2 } END {
      if (is["SubState"] ~ /auto-restart/) printf "crash 0 %d\n", is["NRestarts"] + 1
      else if (is["NRestarts"] > 0) printf "crash %.0f %d\n", now * 1000 - is["ExecMainStartTimestampMonotonic"] / 1000, is["NRestarts"]
      else if (is["SubState"] == "failed") printf "ended %.0f \n", now * 1000 - is["StateChangeTimestampMonotonic"] / 1000
      else printf "%s %.0f\n", ("NRestarts" in is ? "none" : "unknown"), now * 1000 }')
  # Each restart clears the count of crashes, so a crash is newer than an error.
  if [ "${last%% *}" != crash ] && [ -s "$error" ] && [ -r "$error" ]; then
    last="error $(($(date +%s%3N) - $(date -r "$error" +%s%3N))) $(tr '\n' '\r' <"$error")"
  fi
  printf '%s\n' "$last"
}

# Prints the ages in milliseconds of the last stop and of the start after it, if this boot has both.
downtime() {
  systemctl show -p InactiveEnterTimestampMonotonic -p InactiveExitTimestampMonotonic -- "$unit" 2>/dev/null |
    awk -F= -v now="$(cut -d' ' -f1 /proc/uptime)" '/Enter/ { stop = $2 } /Exit/ { start = $2 } END {
      if (stop > 0 && start > stop) printf "%.0f %.0f", now * 1000 - stop / 1000, now * 1000 - start / 1000
      print "" }'
}

case $task in
inspect)
  # Prints a line each: the state, its precondition, the claim, the mishap, the downtime, the snitch's file with \r
  # between its lines, the path of the file, and its access. The content of the file follows.
  settings
  state=busy
  if [ "$(id -u)" != 0 ] || { open_lock; flock -sn 9; }; then state=$(property ActiveState); fi
  echo "${state:-inactive}"
  if [ "$state" = active ]; then precondition; else echo; fi
  if [ "$state" = busy ]; then echo; else claim; fi
  mishap
  downtime
  grep -savE '^[[:space:]]*(#|$)' -- "$(snitch_folder)/cassandra-rackdc.properties" | tr '\n' '\r'
  echo
  echo "$file"
  real=$(readlink -f -- "$file" || true)
  if [ ! -r "$file" ]; then echo none; exit; elif [ -w "$real" ] && [ -w "${real%/*}/" ]; then echo write; else echo read; fi
  cat -- "$file"
  ;;
crashed-at)
  # Prints the addresses of this machine, if its server has crashed.
  case $(mishap) in crash* | ended*) hostname -I 2>/dev/null || true ;; esac
  ;;
survey)
  # Prints the flags of x86-64-v3 that the processor lacks, the installed release, the free KiB in $folder, and with
  # $measures the KiB of its data. A line is empty if that is not known.
  [ "$(uname -m)" != x86_64 ] || for it in avx avx2 bmi1 bmi2 f16c fma abm movbe xsave; do grep -qw "$it" /proc/cpuinfo || printf '%s ' "$it"; done
  echo
  timeout 10 scylla --version 2>/dev/null | head -n 1 | grep . || echo
  df -Pk -- "$folder" 2>/dev/null | awk 'NR == 2 { print $4 }' | grep . || echo
  [ ! -d "$folder/data" ] || folder=$folder/data
  # With millions of files, du takes too long. All that the disk holds then counts as data.
  [ -z "$measures" ] || timeout 20 du -sk --exclude=snapshots --exclude=backups -- "$folder/" 2>/dev/null | cut -f1 | grep . ||
    df -Pk -- "$folder" 2>/dev/null | awk 'NR == 2 { print $3 }'
  ;;
advance)
  # Prints a sum that changes with each new message of the install or the server. A repeated one is no advance.
  {
    cat "$log" 2>/dev/null || true
    property StatusText
    journalctl -u "$unit" -n 5000 -o cat | sed -E 's/[0-9-]{10}[ T][0-9:,.]+//'
  } | sort -u | cksum
  ;;
silence)
  echo $(($(date +%s) - $(date -r "$log" +%s)))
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
  # The node has not failed, so a later run needs no record.
  error=/dev/null
  run_command preparation
  # The command may have changed the unit.
  systemctl daemon-reload
  ;;
restart)
  open_lock
  settings
  # A request that waited for the lock would act on an outdated answer of the gate.
  flock -w 1 9 || exit 0
  case $expected in
  '') ;;
  any*) [ "$(claim)" = "$expected" ] || exit 0 ;;
  *) { [ "$(property ActiveState)" = active ] && [ "$(precondition)" = "$expected" ]; } || exit 0 ;;
  esac
  cat /proc/sys/kernel/random/uuid >/run/group0-roll.turn
  rm -f "$error"
  systemctl reset-failed -- "$unit" 2>/dev/null || true
  if [ -z "$command$needs_clean_stop" ]; then start restart; exit; fi
  [ -z "$command" ] || bar
  systemctl stop -- "$unit"
  stop=$(property Result)
  systemctl reset-failed -- "$unit" 2>/dev/null || true
  if [ -n "$needs_clean_stop" ] && [ "${stop:-success}" != success ]; then
    # Only the same release is sure to read the commit log that is left.
    lines=$(journalctl -u "$unit" -n 8 -o cat | cut -c-300)
    [ -z "$command" ] || unbar
    start start
    printf '%s\n' "it did not stop cleanly (systemd reports $stop), so it was not drained. It was only started again. To continue after such a stop, add --accept unclean-stop" "$lines" | report
    exit 1
  elif [ -n "$command" ]; then
    install
    unbar
  fi
  start start
  ;;
log)
  journalctl --sync 2>/dev/null || true
  journalctl -u "$unit" --since "-${seconds}s" -o cat | grep -aF -B 3 -e "$signs" | tail -n 80
  ;;
diagnose)
  # Prints properties of the unit, the free KiB and inodes in $folder, an empty line, and the end of the log.
  systemctl show -p LoadState -p ActiveState -p SubState -p Result -p ExecMainCode -p ExecMainStatus -p NRestarts -p StatusText -p MainPID -- "$unit"
  awk '$1 == "State:" { print "ProcessState=" $2 }' "/proc/$(property MainPID)/status" 2>/dev/null || true
  for needed in $(property Requires) $(property Requisite); do
    if systemctl is-failed --quiet -- "$needed"; then
      echo "FailedDependency=$needed"
      echo "DependencyError=$(journalctl -q -u "$needed" -n 20 -o cat 2>/dev/null | grep -i -e '^mount:' -e error -e fail -e exited | head -n 1 | cut -c-300)"
      break
    fi
  done
  # df hangs on a disk that hangs.
  timeout 3 df -Pk -- "$folder" 2>/dev/null | awk 'NR == 2 { print "SizeKiB=" $2; print "FreeKiB=" $4 }'
  timeout 3 df -Pi -- "$folder" 2>/dev/null | awk 'NR == 2 && $2 > 0 { print "FreeInodes=" $4 }'
  echo
  journalctl -q -u "$unit" -n "$lines" -o cat 2>/dev/null | cut -c-600
  ;;
stopping)
  [ "$(property ActiveState)" = deactivating ]
  # Other lines keep coming while the stop hangs.
  journalctl -u "$unit" --since -60s -o cat | grep -F 'Shutting down' | tail -n 1 || true
  ;;
end-stop)
  [ "$(property ActiveState)" != deactivating ] || systemctl kill -s KILL -- "$unit"
  ;;
nodetool)
  # shellcheck disable=SC2086
  nodetool -p "$port" $arguments
  ;;
esac
