# shellcheck shell=sh
# Prints the settings of sshd for a login of root from $client.

PATH=$PATH:/usr/sbin:/sbin
address=$(timeout 3 getent ahosts -- "$client" | awk '{ print $1; exit }')
[ -n "$address" ] || address=127.0.0.1
sshd -T -C "user=root,host=$client,addr=$address" 2>/dev/null
exit 0
