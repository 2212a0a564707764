# shellcheck shell=sh
# Runs the user's commands $1, $2 and $3: stop, install and start. It goes on if the caller is killed, so that
# no node stays down between two of them.
trap '' HUP INT
sh -c "$1" && sh -ec "$2" && sh -c "$3"
