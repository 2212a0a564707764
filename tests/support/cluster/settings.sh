# shellcheck shell=bash disable=SC2034
# Settings for the scripts in this folder: versions, paths, and the Docker engine to use. Sourcing
# this file changes nothing on the machine.
KIND_VERSION=v0.34.0 KUBE_VERSION=v1.38.0 HELM_VERSION=v3.22.2 HELM4_VERSION=v4.3.3
FLUX_CONTROLLERS=(source-controller@v1.9.0 kustomize-controller@v1.9.6 helm-controller@v1.6.3) ARGOCD_VERSION=v3.4.3
# Versions of the programs in our own node image, for machines that cannot pull kind's image. These are
# compiled only where no package has the program.
CONTAINERD_VERSION=v2.3.4 COREDNS_VERSION=v1.12.4 PROVISIONER_VERSION=v0.0.30
# Debian packages: first those that our engine needs, then additional ones for a node, then those of
# kind's own node image.
PACKAGES=docker.io,containerd,iptables,runc,ca-certificates,\
jq,busybox-static,containernetworking-plugins,socat,hostname,iputils-ping,\
systemd,dbus,conntrack,nftables,iproute2,ethtool,util-linux,mount,kmod,libseccomp2,pigz,e2fsprogs,curl,procps

HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
CACHE=${GROUP0_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/group0}/cluster
BIN=$CACHE/bin NAME=group0

say() { printf '%s %s\n' "$(date +%T)" "$*" >&2; }
die() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }

# With CLUSTER=current, the cluster of KUBECONFIG is used. Otherwise kind runs on the machine's own
# Docker engine if that answers, else on ours (see engine) with Debian's client.
PATH=$BIN:$PATH
our_socket=unix://$CACHE/engine/docker.sock
if [ "${CLUSTER:-kind}" = current ]; then ENGINE=none; else
  export KUBECONFIG=$CACHE/kubeconfig
  if [ "${DOCKER_HOST:-}" != "$our_socket" ] && docker info >/dev/null 2>&1; then ENGINE=machine; else
    ENGINE=ours
    PATH=$CACHE/debian/usr/bin:$PATH
    export DOCKER_HOST=$our_socket DOCKER_CONFIG=$CACHE/engine/client DOCKER_BUILDKIT=0
  fi
fi
# inside COMMAND…: runs a command where the API server is reachable.
inside() { "$HERE/engine" run "$@"; }
# alone "$@": lets only one script run at a time. The calling script starts again once it holds the
# lock.
alone() { [ -n "${GROUP0_ALONE:-}" ] || { mkdir -p "$CACHE"; GROUP0_ALONE=1 exec flock --close "$CACHE/lock" "$0" "$@"; }; }
