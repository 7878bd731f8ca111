# shellcheck shell=sh
# Prints the state of the trial in $trial_directory.

cd "$trial_directory" 2>/dev/null || exit "$no_file"
print_address_change
[ -e meta.json ] || exit "$no_file"
cat meta.json && echo && cat deadline phase && { cat decided 2>/dev/null || echo open; } || exit 0
for name in why due incomplete; do [ ! -e "$name" ] || sed "s/^/$name /" "$name"; done
[ ! -e outcome ] || cat outcome
exit 0
