# shellcheck shell=sh
# Prints the pending update of Corosync, and the features of its build.

update=$( (list_updates) 2>/dev/null | grep -E '^Inst corosync |^update corosync[.]| name="corosync"')
printf '%s\n' "$update"
case $update in Inst*'('3.[01].* | [!I]* | '') exit 0 ;; esac
folder=$(mktemp -d) && cd "$folder" || exit 0
trap 'rm -r "$folder"' EXIT
timeout 10 apt-get -q -o APT::Sandbox::User=root download corosync >/dev/null 2>&1 &&
  dpkg-deb --fsys-tarfile ./*.deb | grep -ao 'Built-in features:[a-z_ -]*'
exit 0
