#!/bin/sh
# Prints what decides whether `crm cluster join` and `crm cluster remove` can work on this host, as lines of "KEY VALUE". Changes nothing.
# Arguments: the host names to resolve, "--", and the paths that crmsh copies between nodes.
flag() { key=$1; shift; if "$@" >/dev/null 2>&1; then echo "$key yes"; fi; }

echo "hostname $(uname -n)"
echo "version $(crm --version 2>/dev/null | sed -n 's/^[^0-9]*\([0-9][0-9.]*\).*/\1/p')"
flag sh-has-arrays /bin/sh -c 'list+=(item)'
flag locked test -e /run/.crmsh_lock_directory
flag hawk systemctl cat hawk.service
flag firewall sh -c 'command -v firewall-cmd || command -v ufw'
flag sbd command -v sbd
flag sbd-template test -e /usr/share/fillup-templates/sysconfig.sbd
echo "hacluster-home $(getent passwd hacluster | cut -d : -f 6)"
echo "hacluster-shell $(getent passwd hacluster | cut -d : -f 7)"
case $(passwd -S hacluster 2>/dev/null | cut -d ' ' -f 2) in P | PS) echo 'hacluster-password yes' ;; esac
for type in ecdsa ed25519 rsa; do [ ! -e "/root/.ssh/id_$type" ] || echo "root-key /root/.ssh/id_$type"; done
for unit in pacemaker corosync corosync-qdevice csync2.socket hawk sbd; do
  ! systemctl is-enabled --quiet "$unit" 2>/dev/null || echo "enabled $unit"
  ! systemctl is-active --quiet "$unit" 2>/dev/null || echo "active $unit"
done
for file in /etc/crm/crm.conf /root/.config/crm/crm.conf; do
  sed -n -e 's/^hosts *= */core-hosts /p' -e 's/^no_ssh *= */no-ssh /p' "$file" 2>/dev/null
done

# A join reads csync2's files from /etc/csync2 on every distribution. A removal edits the file of the distribution.
flag csync2-configured test -s /etc/csync2/csync2.cfg -a -s /etc/csync2/key_hagroup
file=/etc/csync2/csync2.cfg
[ ! -e /etc/debian_version ] || file=/etc/csync2.cfg
echo "csync2-path $file"
flag csync2-file test -e "$file"
sed 's/^/csync2-line /' "$file" 2>/dev/null

if cd /etc/corosync/qdevice/net 2>/dev/null && [ -s nssdb/qdevice-net-node.p12 ]; then
  for file in */qnetd-cacert.crt; do [ ! -s "$file" ] || echo "qnetd-certificate ${file%/*}"; done
fi

while [ "$1" != -- ]; do
  timeout 10 getent hosts "$1" >/dev/null || echo "unresolved $1"
  shift
done
shift
for path; do
  [ ! -e "$path" ] || echo "digest $path $(find -L "$path" -type f -exec sha256sum {} + 2>/dev/null | sort | sha256sum | cut -c 1-64)"
done
exit 0
