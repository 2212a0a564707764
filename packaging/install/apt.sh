#!/bin/sh
# Installs another release of ScyllaDB with apt. It keeps scylla.yaml, starts no service, and trusts no new key.
#   RELEASE=2026.4.2 apt.sh plan        prints what an install would do, one fact a line
#   RELEASE=2026.4.2 apt.sh keep        stores the installed packages for a rollback
#   RELEASE=2026.4.2 apt.sh download    while the node serves; writes only to /var/cache/group0
#   RELEASE=2026.4.2 apt.sh install     while the node is stopped; a stored release needs no repository
# RELEASE=2026.4 means the newest patch. PRODUCT is scylla or scylla-enterprise, by default the installed one.
# shellcheck disable=SC2046,SC2086
set -eu
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
work=/var/cache/group0/apt-${RELEASE:?} store=/var/lib/group0-packages

fail() { echo "$1" >&2; exit 1; }
installed() {
  dpkg-query -Wf '${db:Status-Status} ${Package} ${Version}\n' 'scylla*' |
    awk '$1 !~ /not-installed|config-files/ && $2 !~ /^scylla-manager/ { print $2, $3 }'
}
server=$(installed | grep -E '^scylla(-enterprise)?-server ' | tail -n 1)
former=$(echo "${server#* }" | sed 's/[-~].*//') former_product=${server%-server *}
product=${PRODUCT:-${former_product:-scylla}}

sources() { grep -RlsE --include='*.list' --include='*.sources' "^[^#]*scylladb-$2" "$1"/sources.list*; }
# point FOLDER RELEASE FROM TO: gives each address the series and the product, unless one has that series.
point() {
  series=$(echo "$2" | cut -d. -f1,2)
  sources "$1" "$series\\b" >/dev/null || sources "$1" '[0-9]' | xargs -rd '\n' sed -Ei --follow-symlinks \
    "/scylladb-[0-9]/{ s/scylladb-[0-9]+\\.[0-9]+/scylladb-$series/; s|(:[^ ]*)/${3:-$4}/|\\1/$4/|; }"
}
apt() {
  "$@" -o "Dir::Etc::SourceList=$work/etc/sources.list" -o "Dir::Etc::SourceParts=$work/etc/sources.list.d" \
    -o "Dir::Etc::Preferences=$work/etc/preferences" -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" \
    -o DPkg::Lock::Timeout=600 -o DPkg::Options::=--force-confold -o Acquire::Languages=none
}
# Reads the repositories of a release. A foreign one may be broken, so only a missing package is an error.
update() {
  rm -rf "${work:?}/etc" "$work/ready"
  mkdir -p "$work/etc" "$work/lists/partial" "$work/archives/partial"
  cp -RL /etc/apt/sources.list* "$work/etc"
  point "$work/etc" "$@"
  apt apt-get update -q || true
  apt apt-cache madison $(apt apt-cache pkgnames scylla) | awk '/Packages$/ { print $1, $3 }' | sort -Vu >"$work/offered"
}
newest() { awk -v name="$1" -v it="$2" '$1 == name && (index($2, it ".") == 1 || index($2, it "-") == 1) { print $1 "=" $2 }' "$work/offered" | tail -n 1 | grep .; }
get() { apt apt-get install -qy --allow-downgrades --allow-change-held-packages --no-auto-remove "$@" $(cat "$work/packages"); }

resolve() {
  update "$RELEASE" "$former_product" "$product"
  [ -n "$(installed)" ] || fail 'dpkg knows no package of ScyllaDB'
  newest "$product-server" "$RELEASE" >"$work/packages" || fail "no source of apt offers $product-server $RELEASE"
  exact=$(sed 's/.*=//; s/-.*//' "$work/packages")
  # A package that is new in this release must get the same patch level.
  { printf 'Package: scylla*\nPin: version %s-*\nPin-Priority: 1001\n\n' "$exact"; grep -s '' /etc/apt/preferences || true; } >"$work/etc/preferences"
  installed | while read -r name _; do
    if newest "$(echo "$name" | sed -E "s/^scylla(-enterprise)?/$product/")" "$exact"; then newest "$name" "$exact" || echo "$name-"; fi
  done | sort -u >>"$work/packages"
  get -s >"$work/simulated" || fail "apt cannot install $exact: $(grep -E 'Depends|Breaks|Conflicts' "$work/simulated" | tr -s ' \n' ' ')"
  sed -En 's/^Inst ([^ ]+) [^(]*\(([^ ]+).*/gets \1 \2/p; s/^Remv ([^ ]+).*/drops \1/p' "$work/simulated" >"$work/changes"
  ! other=$(grep '^drops' "$work/changes" | grep -v -m 1 ' scylla') || fail "the install would remove ${other#* }, which is not a part of ScyllaDB"
}

# Prints the packages that a rollback needs, each with its file if the machine has that, or else with - if apt has it.
needed() {
  update "$former" "$product" "$former_product" >&2
  installed | while read -r name version; do
    [ "${version%%[-~]*}" = "$former" ] || grep -qsE " $name( |\$)" "$work/changes" || continue
    file=$(find "$store/$former" /var/cache/apt/archives -maxdepth 1 -name "${name}_${version}_*.deb" 2>/dev/null | head -n 1)
    echo "$name $version ${file:-$(! grep -qxF "$name $version" "$work/offered" || echo -)}"
  done
}

plan() {
  installed | sed 's/^/has /'
  (resolve) >"$work/log" 2>&1 || { grep -E '^[WE]:' "$work/log" | sed 's/^/log /'; echo "error $(tail -n 1 "$work/log")"; }
  grep -s '' "$work/changes" || true
  sed -n "s/^$product-server /offers /p" "$work/offered"
  sources "$work/etc" '[0-9]' | xargs -rd '\n' sed -En 's/^[^#]*signed-by(=|: *)(\/[^], ]+).*/keyring \2/Ip'
  grep -lsiP '^Package:.*scylla(?!-manager)' /etc/apt/preferences /etc/apt/preferences.d/* | sed 's/^/pin /'
  apt-mark showhold | sed -n '/^scylla-manager/d; s/^scylla/hold &/p'
  needed 2>"$work/log" | awk 'NF == 2 { print "lacks", $1 }'
  grep -E '^[WE]:' "$work/log" | sed 's/^/former-log /'
}

flaws() { dpkg --verify $(cut -d' ' -f1 list) | grep -v '^[^ ]* *c ' || true; }
keep() {
  (resolve) || true
  needed >"$work/needed"
  install -dm 700 "$store" "$store/${former:?dpkg knows no server of ScyllaDB}"
  cd "$store/$former"
  rm -f sums
  while read -r name version file; do
    [ "${file:--}" != - ] || { (cd "$work" && apt apt-get download -q "$name=$version"); file=$(echo "$work/${name}_"*.deb); }
    dpkg-deb --fsys-tarfile "$file" >/dev/null
    [ "${file%/*}" = "$PWD" ] || { cp "$file" part; mv part "${file##*/}"; }
  done <"$work/needed"
  installed >list
  flaws >former-flaws
  apt-mark showauto $(cut -d' ' -f1 list) >automatic
  dpkg -L $(cut -d' ' -f1 list) | while read -r it; do [ ! -f "$it" ] || echo "$it"; done >files
  sources /etc/apt '[0-9]' | xargs -rd '\n' realpath | tar -cPf sources.tar -T -
  sha256sum list sources.tar $(awk '{ print "./" $1 "_" $2 "_*.deb" }' "$work/needed") >part
  sync ./*
  mv part sums
}

is_whole() { installed | diff list - && ! flaws | grep -vxFf former-flaws && xargs -rd '\n' ls -d <files >/dev/null; }
restore() {
  # A newer package may have deleted a configuration file of a stored one. Only confmiss brings such a file back.
  force='--force-confold,confmiss,hold,depends,breaks,conflicts,overwrite,remove-reinstreq'
  # Only apt can wait for the lock of dpkg.
  apt-get check -o DPkg::Lock::Timeout=600 >/dev/null 2>&1 || true
  installed | awk 'NR == FNR { had[$1]; next } !($1 in had) { print $1 }' list - | xargs -r dpkg $force --remove
  # dpkg leaves a file out while a newer package still replaces it, such as nodetool. The second round brings it.
  for _ in 1 2; do dpkg $force --install $(grep -o '\./.*deb' sums); ! is_whole || break; done
  is_whole || fail "the packages or their files differ from those in $PWD"
  xargs -r apt-mark auto <automatic
  tar -xPf sources.tar
}

is_stored() { [ -e "$store/$RELEASE/sums" ] && cd "$store/$RELEASE" && { sha256sum -c --quiet sums || fail "$PWD is damaged. Delete it to use the repository"; }; }
download() {
  # An interrupted dpkg makes apt refuse everything.
  [ -z "$(ls /var/lib/dpkg/updates)" ] || dpkg --configure -a --force-confold || true
  resolve
  get --download-only
  touch "$work/ready"
}

case ${1:-install} in
plan | keep) work=$(mktemp -dp /var/cache); trap 'rm -rf "$work"' EXIT; chmod 755 "$work"; "$1" ;;
download) is_stored || download ;;
install)
  held=$(apt-mark showhold | grep ^scylla || true)
  trap 'echo "$held" | xargs -rn 1 apt-mark hold >/dev/null || true' EXIT
  if is_stored; then restore; exit; fi
  [ -e "$work/ready" ] || download
  point /etc/apt "$RELEASE" "$former_product" "$product"
  get
  rm -rf "$work"
  ;;
*) echo 'give plan, keep, download or install' >&2; exit 2 ;;
esac
