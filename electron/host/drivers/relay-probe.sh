# shellcheck shell=sh
# The host keys are those that pvecm uses (PVE/SSHInfo.pm). "login 0" shows that the node's sshd has let the command run.

probe_node() {
  node=$1 address=$2
  set --
  keys=/etc/pve/nodes/$node/ssh_known_hosts
  ! limited 3 test -f "$keys" || set -- -o "UserKnownHostsFile=$keys" -o GlobalKnownHostsFile=none
  printf 'echo login 0\n%s\n' "$script" |
    limited "$login_s" ssh -o BatchMode=yes -o ConnectTimeout=3 -o StrictHostKeyChecking=yes -o UpdateHostKeys=no \
      -o ControlMaster=no -o ControlPath=none -o "HostKeyAlias=$node" "$@" "root@$address" sh -s 2>/dev/null
  echo "ssh $?"
}
