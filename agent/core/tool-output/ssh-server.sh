# shellcheck shell=sh
# Prints the settings of sshd that can keep other Proxmox VE nodes from logging in.

[ -e /usr/bin/pmxcfs ] || exit "$no_file"
address=$(getent ahosts "$(uname -n)" | awk '{ print $1; exit }')
settings=$(sshd -T -C "user=root,host=$address,addr=$address") || exit
echo "$settings" | awk '/^(port [0-9]+|permitrootlogin (no|forced-commands-only)|pubkeyauthentication no)$/
  $1 == "allowusers" { limited = 1; if ($2 ~ /^root(@|$)|[*?]/) allowed = 1 }
  END { if (limited && !allowed) print "allowusers without root" }'
