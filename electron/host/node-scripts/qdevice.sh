#!/bin/sh
# Sets up and removes a QDevice. Needs node.sh, stack.sh, ssh-trust.sh and qdevice-key.sh.

# Prints the name and the address of each node that pmxcfs sees online.
online_members() { limited 5 sed -n 's/^ *"\([^"]*\)": {.*"online": 1, "ip": "\([^"]*\)".*/\1 \2/p' /etc/pve/.members; }

# Logs in to each online node with the host keys that pvecm uses (PVE/SSHInfo.pm). Prints "NAME RESULT" for each.
try_member_logins() {
  online_members | {
    while read -r node address; do
      set --
      keys=/etc/pve/nodes/$node/ssh_known_hosts
      [ ! -f "$keys" ] || set -- -o "UserKnownHostsFile=$keys" -o GlobalKnownHostsFile=none
      echo "$node $(try_login -o "HostKeyAlias=$node" "$@" "root@$address")" &
    done
    wait
  }
}

# has_all_members COUNT: pvecm refuses to change the QDevice while pmxcfs lists a node as offline.
has_all_members() {
  [ "$(online_members | wc -l)" -eq "$1" ] && ! limited 5 grep -q '"online": 0' /etc/pve/.members
}

# Prints "running", "enabled", "tls-off" and "cluster NAME" where they apply to this QDevice host.
describe_qnetd() {
  ! has_systemd || echo systemd
  ! has_systemd || ! systemctl is-enabled --quiet corosync-qnetd 2>/dev/null || echo enabled
  has_process corosync-qnetd || return 0
  echo running
  ! limited 8 corosync-qnetd-tool -s 2>/dev/null | grep -q '^TLS:.*Unsupported' || echo tls-off
  if clients=$(limited 8 corosync-qnetd-tool -l 2>/dev/null)
  then echo "$clients" | sed -n 's/^Cluster "\(.*\)":$/cluster \1/p'; else echo clusters-unknown; fi
}

node_certificates=/etc/corosync/qdevice/net/nssdb

# import_certificates CA: reads the signed certificate, and replaces the node's database with one that has both and the waiting key.
import_certificates() {
  output=$({
    bundle_qdevice_key && printf %s "$1" > "$qdevice_state/ca.crt" && rm -rf "$node_certificates" &&
      corosync-qdevice-net-certutil -i -c "$qdevice_state/ca.crt" && corosync-qdevice-net-certutil -m -c "$qdevice_state/cluster.p12"
  } 2>&1) || { echo "$output" | tail -n 1; return 1; }
  output=$(certutil -V -u C -n 'Cluster Cert' -d "$node_certificates" 2>&1) ||
    { echo "${output#certutil: } Compare the clocks of the server and this node."; return 1; }
}

# keep_certificates SERVER
keep_certificates() {
  rm -rf "$qdevice_state/nssdb" "$qdevice_state/server"
  [ -d "$node_certificates" ] || return 0
  (umask 077 && mkdir -p "$qdevice_state") && cp -a "$node_certificates" "$qdevice_state" && echo "$1" > "$qdevice_state/server"
}
print_kept_server() { [ ! -f "$qdevice_state/server" ] || cat "$qdevice_state/server"; }
restore_certificates() {
  [ -d "$qdevice_state/nssdb" ] || return 0
  rm -rf "$node_certificates" && mkdir -p "${node_certificates%/*}" && cp -a "$qdevice_state/nssdb" "$node_certificates"
}

# The client starts at boot if Corosync does. Debian's init script has no runlevels, which would fail "systemctl enable".
restart_qdevice_client() {
  if has_systemd && { systemctl is-enabled --quiet corosync || systemctl is-enabled --quiet pve-cluster; } 2>/dev/null
  then SYSTEMCTL_SKIP_SYSV=1 systemctl enable --quiet corosync-qdevice || return; fi
  stop_service corosync-qdevice && start_service corosync-qdevice
}

disable_qdevice_client() {
  stop_service corosync-qdevice || return
  has_systemd || return 0
  SYSTEMCTL_SKIP_SYSV=1 systemctl disable --quiet --now corosync-qdevice
  systemctl reset-failed corosync-qdevice 2>/dev/null || :
}

print_tls_error() {
  journalctl -q -o cat --since -2min -u corosync-qdevice 2>/dev/null | grep -i -E 'certificate|SSL peer|SSL_ERROR|SEC_ERROR' | tail -n 1
}
