# shellcheck shell=sh
# Names the login that runs this script, and the logins of root from the nodes (unusual/own-logins.ts). sudo removes SSH_CONNECTION from
# the environment, but a parent process still has it. Names are not looked up in DNS, which may hang.

process=$$
while [ "${process:-0}" -gt 1 ]; do
  client=$(tr '\0' '\n' < "/proc/$process/environ" | sed -n 's/^SSH_CONNECTION=\([^ ]*\).*/\1/p')
  [ -z "$client" ] || { echo "-- Login ${SUDO_USER:-$(id -un)} $client --"; break; }
  process=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$process/status")
done
awk 'FILENAME ~ /conf$/ { if ($1 ~ /^(name|ring[0-9]_addr):$/) { node[$2] = 1; if ($2 ~ /:|^[0-9.]+$/) print $2 }; next }
  $1 !~ /^(#|127\.|::1$)/ { for (at = 2; at <= NF; at++) if ($at in node) print $1 }' "$root/etc/corosync/corosync.conf" "$root/etc/hosts" |
  sort -u | sed 's/.*/-- Login root & --/'
