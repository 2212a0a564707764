# shellcheck shell=sh disable=SC2154
# Fails if the machine shows another release than $release. A machine without `scylla` in its path shows none.
installed=$(timeout 60 scylla --version 2>/dev/null | head -n 1)
case $installed in
'' | "$release" | "$release"[.~-]*) ;;
*) echo "the server has ScyllaDB $installed, and not $release"; exit 1 ;;
esac
