# shellcheck shell=sh
# Installs the shared files from the standard input for the node $name, after a backup of the existing ones.

umask 077
read -r units && read -r archive || exit
set --
for path in $shared_files; do [ ! -e "/$path" ] || set -- "$@" "$path"; done
[ $# = 0 ] || [ -e "$backup" ] || tar -C / -cf "$backup" "$@" || exit
[ -z "$archive" ] || printf %s "$archive" | base64 -d | (umask 022 && tar -C / -xpf -) || exit
for file in /etc/sysconfig/sbd /etc/default/sbd; do
  [ ! -e "$file" ] || sed -i "/^SBD_OPTS=/s/-n [^ \"']*/-n $name/" "$file" || exit
done
for unit in $units; do
  systemctl is-enabled --quiet "$unit" || SYSTEMCTL_SKIP_SYSV=1 systemctl enable "$unit" || [ "$unit" != sbd ] || exit
  [ "$unit" = sbd ] || systemctl start --no-block "$unit" || :
done
