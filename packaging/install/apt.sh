#!/bin/sh
# Installs a newer or an older release of ScyllaDB with apt. It keeps scylla.yaml, and starts no service.
#   RELEASE=2026.2.5 apt.sh download    while the node serves; writes only to /var/cache/group0
#   RELEASE=2026.2.5 apt.sh install     while the node is stopped
# RELEASE=2026.2 means the newest patch. The sources are the machine's own, with this series in each scylladb-X.Y.
set -eu
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C
work=/var/cache/group0/apt-${RELEASE:?}
series=$(echo "$RELEASE" | cut -d. -f1,2)

point() { grep -Rls 'scylladb-[0-9]' "$@" | xargs -rd '\n' sed -Ei --follow-symlinks "s/scylladb-[0-9]+\.[0-9]+/scylladb-$series/"; }
apt() {
  "$@" -o "Dir::Etc::SourceList=$work/sources/sources.list" -o "Dir::Etc::SourceParts=$work/sources/sources.list.d" \
    -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o DPkg::Lock::Timeout=600 -o DPkg::Options::=--force-confold
}
# shellcheck disable=SC2046
get() { apt apt-get install -qy --allow-downgrades --allow-change-held-packages --no-remove "$@" $(cat "$work/packages"); }

download() {
  rm -rf "$work/sources" "$work/ready"
  mkdir -p "$work/sources" "$work/lists/partial" "$work/archives/partial"
  cp -RL /etc/apt/sources.list* "$work/sources"
  point "$work/sources"
  # Another repository may be broken. The search below notices if ours is.
  apt apt-get update -q || true
  dpkg-query -Wf '${db:Status-Status} ${Package}\n' 'scylla*' | grep -v '^not-installed\|^config-files' | while read -r _ name; do
    apt apt-cache madison "$name" |
      awk -v wanted="$RELEASE" 'index($3, wanted ".") == 1 || index($3, wanted "-") == 1 { print $1 "=" $3 }' | sort -V | tail -n 1
  done >"$work/packages"
  grep -Eq '^scylla(-enterprise)?-server=' "$work/packages" || { echo "no source of apt offers scylla-server $RELEASE" >&2; exit 1; }
  # An interrupted dpkg makes apt refuse everything.
  [ -z "$(ls /var/lib/dpkg/updates)" ] || dpkg --configure -a --force-confold || true
  get --download-only
  touch "$work/ready"
}

case ${1:-install} in
download) download ;;
install)
  [ -e "$work/ready" ] || download
  held=$(apt-mark showhold 'scylla.*')
  trap 'echo "$held" | xargs -r apt-mark hold >/dev/null' EXIT
  get
  point /etc/apt/sources.list*
  rm -rf "$work"
  ;;
*) echo 'give download or install' >&2; exit 2 ;;
esac
