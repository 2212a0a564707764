#!/bin/sh
# Installs another release of ScyllaDB with dnf 4. It has the arguments and the variables of apt.sh.
# shellcheck disable=SC2046,SC2086
set -eu
export LC_ALL=C
work=/var/cache/group0/dnf-${RELEASE:?} store=/var/lib/group0-packages

fail() { echo "$1" >&2; exit 1; }
installed() { rpm -qa --qf '%{name} %{version}-%{release}\n' 'scylla*' | grep -v '^scylla-manager' | sort; }
server=$(installed | grep -E '^scylla(-enterprise)?-server ' | tail -n 1)
former=$(echo "${server#* }" | sed 's/[-~].*//') former_product=${server%-server *}
product=${PRODUCT:-${former_product:-scylla}}

sources() { grep -lsE "^[^#]*scylladb-$2" "$1"/*.repo; }
# point FOLDER RELEASE FROM TO: gives each address the series and the product, unless one has that series.
point() {
  series=$(echo "$2" | cut -d. -f1,2)
  sources "$1" "$series\\b" >/dev/null || sources "$1" '[0-9]' | xargs -rd '\n' sed -Ei --follow-symlinks \
    "/scylladb-[0-9]/{ s/scylladb-[0-9]+\\.[0-9]+/scylladb-$series/; s|(:[^ ]*)/${3:-$4}/|\\1/$4/|; }"
}
run() {
  dnf "--setopt=reposdir=$work/repos" "--setopt=cachedir=$work/cache" '--setopt=*.skip_if_unavailable=1' \
    --disableplugin=versionlock --setopt=excludepkgs= --setopt=clean_requirements_on_remove=0 "$@"
}
# fetch FOLDER ARGUMENTS: downloads packages, and checks their signatures. With a gpgkey, dnf would trust that key.
fetch() { run -y '--setopt=*.gpgkey=' --setopt=tsflags=test --downloadonly --destdir "$@"; }
# Reads the repositories of a release. A foreign one may be broken, so only a missing package is an error.
update() {
  rm -rf "$work/repos" "$work/ready"
  mkdir -p "$work"
  cp -RL /etc/yum.repos.d "$work/repos"
  point "$work/repos" "$@"
  run -y repoquery -q --refresh --available --qf '%{name} %{version}-%{release}\n' 'scylla*' | sort -Vu >"$work/offered"
}
newest() { awk -v name="$1" -v it="$2" '$1 == name && (index($2, it ".") == 1 || index($2, it "-") == 1) { print $1 "-" $2 }' "$work/offered" | tail -n 1 | grep .; }

resolve() {
  update "$RELEASE" "$former_product" "$product"
  [ -n "$(installed)" ] || fail 'rpm knows no package of ScyllaDB'
  newest "$product-server" "$RELEASE" >"$work/packages" || fail "no repository of dnf offers $product-server $RELEASE"
  exact=$(sed 's/.*-server-//; s/-.*//' "$work/packages")
  installed | while read -r name _; do
    new=$(echo "$name" | sed -E "s/^scylla(-enterprise)?/$product/")
    newest "$new" "$exact" >>"$work/packages" || true
    [ "$new" = "$name" ] || [ "$product" = "$former_product" ] || echo "drops $name"
  done >"$work/changes"
  run --assumeno install $(cat "$work/packages") >"$work/simulated" 2>&1 || grep -q '^Transaction Summary' "$work/simulated" ||
    fail "dnf cannot install $exact: $(grep -A 3 '^Error' "$work/simulated" | tr -s ' \n' ' ')"
  awk '/^[A-Z]/ { gets = /^(Installing|Upgrading|Downgrading)/; next }
    $1 == "replacing" { sub(/\.[^.]*$/, "", $2); print "drops", $2; next }
    gets && NF > 3 { print "gets", $1, $3 }' "$work/simulated" >>"$work/changes"
  ! other=$(grep '^drops' "$work/changes" | grep -v -m 1 ' scylla') || fail "the install would remove ${other#* }, which is not a part of ScyllaDB"
}

# Prints the packages that a rollback needs, each with its file if the machine has that, or else with - if dnf has it.
needed() {
  update "$former" "$product" "$former_product" >&2
  installed | while read -r name version; do
    [ "${version%%[-~]*}" = "$former" ] || grep -qsE " $name( |\$)" "$work/changes" || continue
    file=$(find "$store/$former" -name "$name-$version.*.rpm" 2>/dev/null | head -n 1)
    echo "$name $version ${file:-$(! grep -qxF "$name $version" "$work/offered" || echo -)}"
  done
}

# try_key VERB PRODUCT RELEASE: only a package shows its key, so this downloads a small one.
try_key() {
  conf=$(newest "$2-conf" "$3") || return 0
  fetch "$work/$1" "--setopt=*.includepkgs=$2-conf" --allowerasing "$1" "$conf" >/dev/null || {
    rpm -Kv "$work/$1"/*.rpm | sed -n "/NOKEY/s/.*/$conf: NO_PUBKEY $(rpm -qip --nosignature "$work/$1"/*.rpm | sed -n 's/.*Key ID //p')/p"
    fail "dnf cannot fetch and verify $conf"
  }
}

plan() {
  installed | sed 's/^/has /'
  (resolve && try_key install "$product" "$exact") >"$work/log" 2>&1 ||
    { grep -E 'Error|NO_PUBKEY' "$work/log" | sed 's/^/log /'; echo "error $(tail -n 1 "$work/log")"; }
  grep -s '' "$work/changes" || true
  sed -n "s/^$product-server /offers /p" "$work/offered"
  grep -lsP '^(exclude.*|[0-9]+:)?scylla(?!-manager)' /etc/dnf/dnf.conf /etc/dnf/plugins/versionlock.list | sed 's/^/pin /'
  needed 2>"$work/log" >"$work/needed"
  ! grep -q ' -$' "$work/needed" || (try_key reinstall "$former_product" "$former") >>"$work/log" 2>&1 || sed -i 's/ -$//' "$work/needed"
  awk 'NF == 2 { print "lacks", $1 }' "$work/needed"
  grep -E 'Error|NO_PUBKEY' "$work/log" | sed 's/^/former-log /'
}

flaws() { rpm -V --nodeps --nomtime --noconfig $(cut -d' ' -f1 list) || true; }
keep() {
  (resolve) || true
  needed >"$work/needed"
  install -dm 700 "$store" "$store/${former:?rpm knows no server of ScyllaDB}"
  cd "$store/$former"
  rm -f sums
  absent=$(awk '$3 !~ /^\// { print $1 "-" $2 }' "$work/needed")
  [ -z "$absent" ] || { fetch "$work/rpms" reinstall $absent; mv "$work"/rpms/*.rpm .; }
  rpm -K --nosignature ./*.rpm
  installed >list
  flaws >former-flaws
  sources /etc/yum.repos.d '[0-9]' | xargs -rd '\n' realpath | tar -cPf sources.tar -T -
  sha256sum list sources.tar $(awk '{ print "./" $1 "-" $2 ".*.rpm" }' "$work/needed") >part
  sync ./*
  mv part sums
}

# exchange NAMES FILES: installs the files, and then removes the named packages. In this order, the edited settings of
# a renamed package pass to its successor, and the machine always has a server. dnf has checked the dependencies.
exchange() {
  [ -z "$2" ] || rpm -Uv --force --nodeps $2
  installed | cut -d' ' -f1 | grep -xF "$1" | xargs -r rpm -ev --nodeps --nopreun
}

restore() {
  exchange "$(installed | awk 'NR == FNR { had[$1]; next } !($1 in had) { print $1 }' list -)" "$(grep -o '\./.*rpm' sums)"
  if ! installed | diff list - || flaws | grep -vxFf former-flaws; then fail "the packages or their files differ from those in $PWD"; fi
  tar -xPf sources.tar
}

is_stored() { [ -e "$store/$RELEASE/sums" ] && cd "$store/$RELEASE" && { sha256sum -c --quiet sums || fail "$PWD is damaged. Delete it to use the repository"; }; }
download() {
  resolve
  rm -rf "$work/rpms"
  mkdir "$work/rpms"
  fetch "$work/rpms" install $(cat "$work/packages")
  touch "$work/ready"
}

case ${1:-install} in
plan | keep) work=$(mktemp -dp /var/cache); trap 'rm -rf "$work"' EXIT; "$1" ;;
download) is_stored || download ;;
install)
  if is_stored; then restore; exit; fi
  { [ -e "$work/ready" ] && [ -d "$work/rpms" ]; } || download
  point /etc/yum.repos.d "$RELEASE" "$former_product" "$product"
  files=$(find "$work/rpms" -name '*.rpm')
  if [ "$product" != "$former_product" ]; then
    exchange "$(sed -n 's/^drops //p' "$work/changes")" "$files"
  elif [ -n "$files" ]; then
    run -y '--disablerepo=*' install $files
  fi
  rm -rf "$work"
  ;;
*) echo 'give plan, keep, download or install' >&2; exit 2 ;;
esac
