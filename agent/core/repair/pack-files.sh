# shellcheck shell=sh
# Prints a line with the enabled units, and a line with the archive.

for unit in sbd pcsd csync2.socket; do ! systemctl is-enabled --quiet "$unit" 2>/dev/null || printf '%s ' "$unit"; done
echo
set --
for path in $shared_files; do [ ! -e "/$path" ] || set -- "$@" "$path"; done
[ $# = 0 ] || tar -C / -cf - "$@" | base64 -w 0
echo
