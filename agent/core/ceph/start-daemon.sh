# shellcheck shell=sh
# Starts the unit of the Ceph daemon $daemon, of the packages or of cephadm.

unit=ceph-${daemon%%.*}@${daemon#*.}.service
for folder in "$RINGMASTER_ROOT"/var/lib/ceph/*-*-*-*-*; do
  [ ! -d "$folder/$daemon" ] || unit=ceph-${folder##*/}@$daemon.service
done
systemctl reset-failed "$unit" 2>/dev/null
systemctl start "$unit"
