#!/bin/sh
# Installs a newer or an older release of ScyllaDB with dnf. The packages keep scylla.yaml, and start no service.
#   RELEASE=2026.2.5 dnf.sh download    while the node serves; writes only to /var/cache/group0
#   RELEASE=2026.2.5 dnf.sh install     while the node is stopped
# RELEASE=2026.2 means the newest patch. The repositories are the machine's own, with this series in each scylladb-X.Y.
set -eu
export LC_ALL=C
work=/var/cache/group0/dnf-${RELEASE:?}
series=$(echo "$RELEASE" | cut -d. -f1,2)

point() { grep -Rls 'scylladb-[0-9]' "$1" | xargs -rd '\n' sed -Ei --follow-symlinks "s/scylladb-[0-9]+\.[0-9]+/scylladb-$series/"; }
run() { dnf -y "--setopt=reposdir=$work/repos" "--setopt=cachedir=$work/cache" --setopt=keepcache=1 '--setopt=*.skip_if_unavailable=1' "$@"; }
# shellcheck disable=SC2046
get() { run '--setopt=*.metadata_expire=-1' install "$@" $(cat "$work/packages"); }

download() {
  rm -rf "$work/repos" "$work/ready"
  mkdir -p "$work"
  cp -RL /etc/yum.repos.d "$work/repos"
  point "$work/repos"
  run repoquery -q --refresh --available --qf '%{name} %{version}-%{release}\n' 'scylla*' >"$work/offered"
  for name in $(rpm -qa --qf '%{name}\n' 'scylla*' | sort -u); do
    awk -v name="$name" -v wanted="$RELEASE" '$1 == name && (index($2, wanted ".") == 1 || index($2, wanted "-") == 1) { print $1 "-" $2 }' \
      "$work/offered" | sort -V | tail -n 1
  done >"$work/packages"
  grep -Eq '^scylla(-enterprise)?-server-[0-9]' "$work/packages" || { echo "no repository of dnf offers scylla-server $RELEASE" >&2; exit 1; }
  get --downloadonly
  touch "$work/ready"
}

case ${1:-install} in
download) download ;;
install)
  [ -e "$work/ready" ] || download
  get
  point /etc/yum.repos.d
  rm -rf "$work"
  ;;
*) echo 'give download or install' >&2; exit 2 ;;
esac
