#!/bin/sh
# Prints the facts that a network test without the agent needs of a host. Changes nothing. It follows node.sh.
has_perl() { limited 10 perl -MErrno -MIO::Handle -MSocket=inet_pton "$@" -e 1 >/dev/null 2>&1 </dev/null; }
has_python() { limited 10 "$1" -I -S -B -c 'import array, fcntl, re, socket' >/dev/null 2>&1 </dev/null; }

if has_perl -MTime::HiRes; then echo 'interpreter perl'
elif has_python python3; then echo 'interpreter python3'
elif has_python /usr/libexec/platform-python; then echo 'interpreter platform-python'
elif has_perl; then echo 'interpreter perl'
fi

if grep -qsx corosync /proc/[0-9]*/comm; then echo "corosync $(limited 5 corosync -v 2>/dev/null | head -n 1)"; fi

[ ! -e /usr/share/perl5/PVE/Firewall.pm ] && [ ! -x /usr/bin/pveversion ] || echo proxmox

is_set() { limited 3 grep -Eqsi "^$1:[[:space:]]*([1-9]|on|yes|true)" "$2"; }
if is_set enable /etc/pve/firewall/cluster.fw; then
  # The agent's firewall has the same files, and no Perl module.
  if [ -e /usr/share/perl5/PVE/Firewall.pm ] && ! is_set nftables /etc/pve/local/host.fw; then echo 'firewall iptables'
  else echo 'firewall nftables'; fi
fi
ip -o addr show 2>/dev/null
