#!/bin/sh
# Functions around "pvecm qdevice". Needs node.sh, stack.sh and ssh-trust.sh.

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

# Prints "running", "enabled", "certificates", "tls-off" and "cluster NAME" where they apply to this QDevice host.
describe_qnetd() {
  ! has_systemd || echo systemd
  ! has_systemd || ! systemctl is-enabled --quiet corosync-qnetd 2>/dev/null || echo enabled
  [ ! -f /etc/corosync/qnetd/nssdb/qnetd-cacert.crt ] || echo certificates
  has_process corosync-qnetd || return 0
  echo running
  ! limited 8 corosync-qnetd-tool -s 2>/dev/null | grep -q '^TLS:.*Unsupported' || echo tls-off
  if clients=$(limited 8 corosync-qnetd-tool -l 2>/dev/null)
  then echo "$clients" | sed -n 's/^Cluster "\(.*\)":$/cluster \1/p'; else echo clusters-unknown; fi
}
