# shellcheck shell=sh
# The commands of node-scripts/separate.sh in short. They are only shown.

systemctl stop pve-ha-lrm pve-ha-crm pve-cluster corosync-qdevice corosync
tar -czf "$backup_directory/DATE-separation/backup.tar.gz" /etc/corosync /var/lib/corosync /var/lib/pve-cluster/config.db*
pmxcfs -l
(cd /etc/pve && rm -f corosync.conf cluster-id ha/resources.cfg ha/manager_status ha/groups.cfg ha/rules.cfg ha/crm_commands)
find /etc/corosync /var/lib/corosync -maxdepth 1 ! -type d -delete
rm -rf /etc/corosync/qdevice/net/nssdb
kill "$(cat /run/pve-cluster.pid)"
systemctl start pve-cluster pve-ha-lrm pve-ha-crm
