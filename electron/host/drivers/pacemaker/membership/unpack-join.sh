# shellcheck shell=sh
# Installs corosync.conf and the keys from the standard input, and checks the file. Needs stack.sh.

set -e
read -r conf
read -r archive
mkdir -p /etc/corosync
[ -z "$archive" ] || printf %s "$archive" | base64 -d | tar -C / -xpf -
[ ! -e "$key_file" ] || chmod 400 "$key_file"
printf %s "$conf" | base64 -d > /etc/corosync/corosync.conf
chmod 644 /etc/corosync/corosync.conf
durable /etc/corosync/corosync.conf
set +e
check_file /etc/corosync/corosync.conf
