# shellcheck shell=sh disable=SC2154,SC2086
# Runs the text $script with its $interpreter, and with the words of $arguments. /tmp may forbid programs.
file=$(mktemp)
trap 'rm -f "$file"' EXIT
printf %s "$script" >"$file"
$interpreter "$file" $arguments
