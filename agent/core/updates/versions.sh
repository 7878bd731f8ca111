# shellcheck shell=sh
# Prints the versions of the cluster software.

exec 2>/dev/null
echo kernel "$(cat /proc/sys/kernel/osrelease)"
(. /etc/os-release && echo system "$PRETTY_NAME")
corosync -v | sed -n "s/^Corosync Cluster Engine, version '\([^']*\)'.*/corosync \1/p"
{ "qemu-system-$(uname -m)" --version || /usr/libexec/qemu-kvm --version; } | sed -n 's/^QEMU emulator version \([0-9.]*\).*/qemu \1/p'
exit 0
