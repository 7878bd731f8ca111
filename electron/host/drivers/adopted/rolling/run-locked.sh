# shellcheck shell=sh
# Runs `locked_action` under the lock of the rolling run, and prints the end of its output.

# shellcheck disable=SC2174 # /run exists, and -p only allows that the folder does too.
mkdir -p -m 700 "$run_folder" && exec 9> "$run_folder/lock" || exit
flock -w 5 9 || exit "$busy_code"
trap '' HUP
(locked_action) > "$run_folder/output" 2>&1 < /dev/null 9>&-
code=$?
tail -n 200 "$run_folder/output"
[ "$code" = 0 ]
