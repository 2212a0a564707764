# shellcheck shell=sh
# Runs the user's commands $1, $2 and $3: stop, install and start. It goes on if the caller is killed, so that
# no node stays down between two of them. If $4 is "down", the server has ended before, and the stop may fail.
trap '' HUP INT
if [ "$4" = down ]; then
    sh -c "$1"
else
    sh -c "$1" || exit
fi
sh -ec "$2" && sh -c "$3"
