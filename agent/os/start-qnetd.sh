# shellcheck shell=sh
# Installs and starts corosync-qnetd. Needs the function create_ca.

if ! command -v corosync-qnetd >/dev/null; then
  command -v apt-get >/dev/null || { echo 'This host has no apt-get. Install the package corosync-qnetd by hand.' >&2; exit 3; }
  export DEBIAN_FRONTEND=noninteractive
  apt-get update -o DPkg::Lock::Timeout=60 >&2 || :
  apt-get install -y --no-install-recommends -o DPkg::Lock::Timeout=60 corosync-qnetd >&2
fi
create_ca
if [ -d /run/systemd/system ]; then
  systemctl enable --quiet corosync-qnetd >&2
  systemctl start corosync-qnetd >&2
elif ! pidof corosync-qnetd >/dev/null; then
  mkdir -p /run/corosync-qnetd
  corosync-qnetd </dev/null >/dev/null 2>&1
fi
