#!/bin/sh
# Tests whether the storages and fence devices work from this node, before and during a change of addresses. Needs node.sh and probe-tcp.sh.

is_port_open() { [ "$(probe_tcp "$1" "$2")" = open ]; }
is_storage_active() { limited 20 pvesm status --storage "$1" | awk -v id="$1" '$1 == id && $3 == "active" { found = 1 } END { exit !found }'; }
is_mount_responding() { limited 10 stat -f "$1"; }
is_fence_device_working() { limited 30 stonith_admin --query "$1"; }

# start_probe NUMBER COMMAND...: prints "works NUMBER" if the command succeeds. The caller waits for all probes.
start_probe() {
  number=$1; shift
  { ! "$@" >/dev/null 2>&1 </dev/null || echo "works $number"; } &
}
