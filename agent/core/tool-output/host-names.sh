# shellcheck shell=sh
# Prints the names of this host, and the addresses that they resolve to.

command -v getent >/dev/null || exit 127
echo "/etc/hostname $(grep -sm 1 '^[^#]' /etc/hostname)"
for name in $({ uname -n | cut -d . -f 1
  sed -nE 's/^[[:space:]]*ring[0-7]_addr[[:space:]]*:[[:space:]]*([A-Za-z0-9_.-]*[A-Za-z][A-Za-z0-9_.-]*)[[:space:]]*$/\1/p' "$RINGMASTER_ROOT/etc/corosync/corosync.conf"
} 2>/dev/null | sort -u); do
  {
    found=$(timeout 2 getent ahosts -- "$name")
    # shellcheck disable=SC2046 # The splitting puts all words on one line.
    [ $? = 124 ] || echo "$name" $(echo "$found" | awk '$2 == "STREAM" { print $1 }')
  } &
done | sort
