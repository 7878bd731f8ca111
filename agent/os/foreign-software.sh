# shellcheck shell=sh
# Prints the traces of Proxmox VE on this host.

if [ -z "${RINGMASTER_ROOT:-}" ]; then
  dpkg-query -W -f='package ${Package} ${Version} ${Status}\n' pve-cluster proxmox-ve 2>/dev/null | grep ' installed$'
  for one in $files; do [ -f "$one" ] && echo "file $one"; done
  # shellcheck disable=SC2012 # It reads the targets of all links with one process.
  for one in $(ls -l /proc/[0-9]*/exe 2>/dev/null | sed -nE 's|.* /proc/([0-9]+)/exe -> .*/pmxcfs( \(deleted\))?$|\1|p'); do
    [ "$(readlink "/proc/$one/ns/pid")" = "$(readlink /proc/self/ns/pid)" ] && echo "process $one"
  done
  grep ' '"$mount_point"' fuse' /proc/self/mounts | sed 's/^/mount /'
  [ -f "$database_folder/config.db" ] && echo "database $(head -c "$first_page_bytes" "$database_folder/config.db" | od -An -v -tx1 | tr -d ' \n')"
fi
echo "$end_mark"
