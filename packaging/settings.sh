# Settings for the scripts in this folder.
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
ROOT=$(dirname "$HERE")
VERSION=$(sed -n '/^version/{s/.*"\(.*\)"/\1/p;q}' "$ROOT/Cargo.toml")
# tests/support/cluster/tools builds helm into this folder.
PATH=$PATH:${GROUP0_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/group0}/cluster/bin

die() { printf 'packaging: %s\n' "$*" >&2; exit 1; }

# target_of ARCHITECTURE: prints Rust's name for an architecture of container images.
target_of() {
  case $1 in
  amd64) echo x86_64-unknown-linux-gnu ;;
  arm64) echo aarch64-unknown-linux-gnu ;;
  *) die "the architecture $1 is unknown: choose amd64 or arm64" ;;
  esac
}

# linker_of ARCHITECTURE: prints the C compiler that links programs for the architecture.
linker_of() {
  local target
  target=$(target_of "$1")
  if [ "${target%%-*}" = "$(uname -m)" ]; then echo cc; else echo "${target%%-*}-linux-gnu-gcc"; fi
}
