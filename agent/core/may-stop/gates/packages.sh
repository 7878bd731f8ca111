# shellcheck shell=sh
# Prints the running package managers, and the installations that dpkg has not finished.

admin=$RINGMASTER_ROOT/var/lib/dpkg
[ -s "$admin/status" ] || [ -d "$RINGMASTER_ROOT/var/lib/rpm" ] || [ -d "$RINGMASTER_ROOT/usr/lib/sysimage/rpm" ] || exit 0
(list_installers) | sed 's/^/installer /'
[ -s "$admin/status" ] || exit 0
echo "log $(stat -c %s "$RINGMASTER_ROOT/var/log/dpkg.log" 2>/dev/null)"
all=$(dpkg-query --admindir="$admin" -W -f='${db:Status-Abbrev} ${Package}\n' 2>&1) || { echo "$all"; exit 1; }
printf '%s\n' "$all" | sed -n 's/^\(.[HUFWt].\|..R\) /unfinished /p'
[ -z "$(ls "$admin/updates" 2>/dev/null)" ] || echo journal
