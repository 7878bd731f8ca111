# shellcheck shell=sh
# Prints the paths in /etc/pve, and the files that name nodes, users and guests. Needs node.sh.

echo start
if limited 5 test -e /etc/pve/.members && cd /etc/pve; then
  printf '\fpaths\n' && list_paths || exit
  for file in user.cfg ha/resources.cfg "$ca_file" $naming_files nodes/*/ssh_known_hosts; do
    [ ! -f "$file" ] || { printf '\f%s\n' "$file" && limited 5 cat "$file"; } || exit
  done
fi
