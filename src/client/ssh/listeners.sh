# shellcheck shell=sh
# Prints the address and the port of each listening TCP socket, in the hexadecimal form of the kernel.
test -r /proc/net/tcp || exit 1
cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "0A" { print $2 }'
