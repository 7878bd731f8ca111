#!/bin/sh
# Installed by Ringmaster. A generator of systemd (systemd.generator(7)), run at boot and at each daemon-reload.
#
# Proxmox VE has two services, corosync and pve-cluster, and so do its manual and people's habits. The bundled engine runs in pmxcfs,
# so that both names mean that one. The third directory has the lowest priority of all: as soon as a package brings a unit of such a
# name, that unit is meant.
[ -n "$3" ] || exit 0
# The app puts our units into /etc, the Debian package into /usr.
ours=/etc/systemd/system
[ -f "$ours/ringmaster-pmxcfs.service" ] || ours=/usr/lib/systemd/system
ln -sf "$ours/ringmaster-pmxcfs.service" "$3/pve-cluster.service"
# The guests of a node.
for name in pve-guests pve-manager; do ln -sf "$ours/ringmaster-guests.service" "$3/$name.service"; done
grep -qsx corosync /var/lib/ringmaster/engine || ln -sf "$ours/ringmaster-pmxcfs.service" "$3/corosync.service"

# The package corosync may be installed beside the bundled engine. Both would use the same corosync.conf and the same port.
for unit in /etc/systemd/system /usr/lib/systemd/system /lib/systemd/system; do
  [ -f "$unit/corosync.service" ] || continue
  mkdir -p "$1/corosync.service.d"
  cat > "$1/corosync.service.d/ringmaster-one-engine.conf" << 'END'
[Unit]
Before=ringmaster-pmxcfs.service

[Service]
ExecCondition=/bin/sh -c '! grep -qsx totem /var/lib/ringmaster/engine'
END
  break
done
