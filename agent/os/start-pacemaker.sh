# shellcheck shell=sh
# Creates the folders of Pacemaker, and runs it.
# On other machines the package and systemd make these folders. Pacemaker runs without its log too.

set -e
data=/var/lib/pacemaker
mkdir -p /run/crm /run/resource-agents "$data/blackbox" "$data/cib" "$data/cores" "$data/pengine"
chown hacluster:haclient /run/crm "$data/blackbox" "$data/cib" "$data/cores" "$data/pengine"
{ mkdir -p /var/log/pacemaker && chown hacluster:haclient /var/log/pacemaker; } || :
exec pacemakerd
