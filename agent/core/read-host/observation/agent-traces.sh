# shellcheck shell=sh
# Prints the traces of an installation of the agent.

home=$RINGMASTER_ROOT/var/lib/ringmaster
[ ! -x "$home/current/ringmaster-agent" ] || echo program
! grep -q '^ringmaster /etc/pve fuse' /proc/mounts || echo mount
[ ! -e /etc/systemd/system/ringmaster-pmxcfs.service ] || [ -e /usr/bin/pmxcfs ] || echo unit
if [ -d "$home/current/." ]; then ! grep -qsx corosync "$home/engine" || echo corosync
elif [ -e /etc/systemd/system/corosync.service.d/ringmaster.conf ]; then echo corosync; fi
