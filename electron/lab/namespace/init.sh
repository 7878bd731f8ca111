# shellcheck shell=sh
# The first process of a lab node.

# First process of a Ringmaster lab node. Runs in the node's directory; $1 is its name.
set -eu

# Process id as the machine sees it: /proc is still the machine's.
read -r self < /proc/self/stat
read -r boot < /proc/sys/kernel/random/boot_id
printf '%s\n%s\n' "$self" "$boot" > "$pid_file.new"
mv "$pid_file.new" "$pid_file"

mount -t proc -o nosuid,nodev,noexec proc /proc
# Names of other labs' namespaces would be kept alive by this copy of the mount table.
umount -R -l /run/netns 2>/dev/null || :
mount -t tmpfs -o mode=755,nosuid,nodev tmpfs /run
mkdir -m 1777 /run/lock
mkdir /run/sshd
mount -t tmpfs -o mode=1777,nosuid,nodev tmpfs /tmp
# A device file here would be one of the machine.
mkdir /run/dev
mount -t tmpfs -o mode=755,nosuid tmpfs /run/dev
# shellcheck disable=SC2046,SC2086 # The names of the devices have no spaces.
(cd /dev && cp -a --parents $(ls -d $devices 2>/dev/null) /run/dev)
mkdir /run/dev/pts /run/dev/shm
ln -s pts/ptmx /run/dev/ptmx
ln -s /proc/self/fd /run/dev/fd
ln -s fd/0 /run/dev/stdin
ln -s fd/1 /run/dev/stdout
ln -s fd/2 /run/dev/stderr
mount -t tmpfs -o mode=1777,nosuid,nodev tmpfs /run/dev/shm
mount -t devpts -o newinstance,ptmxmode=666,mode=620,gid=5 devpts /run/dev/pts
mount --move /run/dev /dev
rmdir /run/dev
# It shows the network interfaces of the namespace that mounts it. The machine's cgroups stay out of the node: lxc and libvirt run
# without cgroups, and would otherwise make theirs among those of the machine.
umount -R -l /sys
mount -t sysfs -o nosuid,nodev,noexec sysfs /sys
mount -t fusectl -o nosuid,nodev,noexec fusectl /sys/fs/fuse/connections || :
[ ! -d ../../equipment ] || { mkdir "$equipment"; mount -c --bind ../../equipment "$equipment"; }
[ ! -d "$ocf_agents" ] || mount -c --bind "$ocf_agents" "/$ocf_agents"
for path in $private_directories; do mount -c --bind "$path" "/$path"; done
# A node is a free host, also on a machine that has Proxmox VE.
for owned in /usr/bin/pmxcfs /lib/systemd/system/pve-cluster.service; do
  [ ! -f "$owned" ] || mount --bind /dev/null "$owned"
done
# The node may have been renamed.
read -r name < /etc/hostname || name=$1
printf '%s' "$name" > /proc/sys/kernel/hostname
cd /
# A kernel without overlayfs gives the node no fence agent, and the rest works.
[ ! -f "$equipment/attach.sh" ] || sh "$equipment/attach.sh" || :
[ ! -x /etc/rc.local ] || /etc/rc.local

agent=/var/lib/ringmaster/current/ringmaster-agent
if [ -x "$agent" ]; then "$agent" supervise --detach < /dev/null & fi
# On a machine systemd starts it: this host is the QDevice of a cluster on Corosync.
if [ -f /etc/corosync/qnetd/nssdb/qnetd-cacert.crt ]; then mkdir /run/corosync-qnetd; corosync-qnetd < /dev/null; fi

while :; do
  # A node whose log cannot be opened must still be reached.
  log=/var/log/sshd.log
  true >> "$log" || log=/dev/null
  /usr/sbin/sshd -D -e < /dev/null >> "$log" 2>&1 &
  wait $! || :
  sleep 1
done
