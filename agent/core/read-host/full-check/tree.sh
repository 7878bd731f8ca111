# shellcheck shell=sh
# Prints the number of guests, and the network settings of storages, Ceph and migration.

cd "$RINGMASTER_ROOT/etc/pve" 2>/dev/null && stat -f . >/dev/null 2>&1 || exit 0
exec 2>/dev/null
lines() { tr '\r' '\n' < "$1" | LC_ALL=C grep -aE "^[^#;a-z]*($2)"; }
# shellcheck disable=SC2010 # It only counts the names.
ls nodes/*/qemu-server nodes/*/lxc | grep -c '^[0-9]*\.conf$'
printf '\f'; lines storage.cfg '[a-z][a-z0-9-]*[[:space:]]*:|server|portal|monhost|disable'
printf '\f'; lines ceph.conf '[[].*][[:space:]]*$|(public|cluster)[[:space:]_-]+network'
printf '\f'; lines datacenter.cfg migration
printf '\f'; print_section_layout
exit 0
