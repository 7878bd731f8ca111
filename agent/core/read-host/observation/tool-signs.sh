# shellcheck shell=sh
# Prints the signs of whether pcs or crmsh manages this cluster.

for tool in pcs crm; do ! command -v "$tool" >/dev/null || echo "$tool"; done
! grep -qs '"token"' /var/lib/pcsd/known-hosts || echo pcs-known-hosts
! grep -qs '^[[:space:]]*cluster_uuid:' /etc/corosync/corosync.conf || echo pcs-uuid
[ ! -s /etc/csync2/key_hagroup ] || echo crm-csync2
! grep -qs '^hosts *=' /etc/crm/crm.conf /root/.config/crm/crm.conf || echo crm-hosts
! grep -qs 'Cluster [Ii]nternal on' /var/lib/pacemaker/.ssh/id_*.pub ~hacluster/.ssh/id_*.pub || echo crm-key
! grep -qs '^[[:space:]]*transport:[[:space:]]*udpu' /etc/corosync/corosync.conf || echo udpu
[ ! -e /etc/corosync/qdevice/net/nssdb/cert9.db ] || echo qdevice-certificates
