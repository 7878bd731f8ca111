# shellcheck shell=sh
# Fails unless /etc/pve has the firewall files of the trial, and notes when they were written. Needs firewall.sh.

while read -r _ _ new path; do
  found=$(state_of "$path") || { echo '/etc/pve does not answer'; exit 74; }
  [ "$found" = "$new" ] || { echo "$path has been replaced since this change was applied"; exit 75; }
done < "$trial/files"
[ ! -e "$trial/mtime.0" ] || exit 0
# FUSE may answer with the attributes of the old file for a second (attr_timeout in mount.fuse(8)).
sleep 2
while read -r number _ _ path; do stat -c %Y "/etc/pve/$path" > "$trial/mtime.$number" 2>/dev/null; done < "$trial/files"
durable "$trial/mtime."*
