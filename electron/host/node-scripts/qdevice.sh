#!/bin/sh
# Functions around "pvecm qdevice". Needs node.sh and stack.sh.

# probe_tcp ADDRESS PORT: prints "open", "refused" or another reason.
probe_tcp() {
  # shellcheck disable=SC2016 # bash expands them.
  output=$(limited 8 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>&1)
  case $?:$output in
    0:*) echo open ;;
    124:* | 137:*) echo 'no answer' ;;
    *refused*) echo refused ;;
    *) echo "$output" | sed -n '$s/.*: //p' ;;
  esac
}

# try_login SSH_ARGUMENTS...: prints "ok", or the last line of the error. Changes no known_hosts file.
try_login() {
  if output=$(limited 20 ssh -n -o BatchMode=yes -o ConnectTimeout=10 -o StrictHostKeyChecking=yes -o UpdateHostKeys=no \
    -o ControlMaster=no -o ControlPath=none "$@" true 2>&1)
  then echo ok; else echo "${output:-no answer}" | tr -d '\r' | tail -n 1; fi
}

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
