# shellcheck shell=sh
# Ends the script on a node whose Pacemaker cannot be simulated, and prints "silent" if it should respond.

PATH=$PATH:/usr/sbin:/sbin
command -v crm_simulate >/dev/null || exit 0
if ! timeout -k 1 "$copy_s" cibadmin --query --scope crm_config >/dev/null 2>&1; then
  ! systemctl is-active --quiet pacemaker 2>/dev/null || echo silent
  exit 0
fi
