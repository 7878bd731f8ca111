# shellcheck shell=sh
# Prints the digest of the cluster key that Corosync would use.

conf=$RINGMASTER_ROOT/etc/corosync/corosync.conf
value() { sed -n "s/^[[:space:]]*$1[[:space:]]*:[[:space:]]*//p" "$conf" | tail -n 1 | sed 's/[[:space:]]*$//'; }
file=$(value keyfile)
if [ -z "$file" ] && [ -n "$(value key)" ]; then value key | sha256sum; exit; fi
file=$RINGMASTER_ROOT${file:-/etc/corosync/authkey}
if [ -e "$file" ]; then sha256sum < "$file" && stat -L -c 'bytes %s' "$file"; else echo missing; fi
