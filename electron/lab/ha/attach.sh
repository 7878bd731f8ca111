# shellcheck shell=sh
# A node runs this at its boot. Pacemaker looks for fence agents only in /usr/sbin, which the node shares with this machine.

set -eu
mkdir -p "$storage" /run/fence-agents
mount --bind "$equipment/storage" "$storage"
cp "$equipment/fence_lab" /run/fence-agents/
install -D "$equipment/reboot" /etc/ringmaster/reboot
mount -t overlay overlay -o lowerdir=/run/fence-agents:/usr/sbin /usr/sbin
