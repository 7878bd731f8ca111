#!/bin/sh
# Changes the Pacemaker side of a cluster's membership. Needs node.sh and stack.sh.

# set_boot enable|disable UNIT...: skips units that are not installed.
set_boot() {
  has_systemd || return 0
  action=$1; shift
  for unit; do
    ! systemctl cat "$unit.service" >/dev/null 2>&1 || limited 60 systemctl --quiet "$action" "$unit" 2>&1 || return 1
  done
}

# start_and_check UNIT SECONDS: the caller has added sbd_start_delay, of this host or of the members.
start_and_check() {
  if has_systemd; then
    systemctl reset-failed "$1" 2>/dev/null
    limited "$2" systemctl start "$1" 2>&1
  else start_service "$1"; fi
  # systemd reports a simple service as started before its program runs.
  for _ in 1 2 3 4 5 6 7 8 9 10; do ! has_process "$1" || return 0; sleep 0.5; done
  echo "$1 did not start. See \"journalctl -u $1\" there."
  return 1
}

# The backups go too, because Pacemaker loads one when cib.xml is missing. A running Pacemaker would write it again.
remove_cib() {
  if has_process pacemaker; then echo 'Pacemaker is still running, so its CIB cannot be removed.'; return 1; fi
  rm -f /var/lib/pacemaker/cib/cib*
}

put_in_cib() { limited 30 cibadmin --modify --allow-create --scope "$1" --xml-text "$2" 2>&1; }
delete_from_cib() { limited 30 cibadmin --delete --scope "$1" --xml-text "$2" 2>&1; }

lift_ban() { delete_from_cib constraints "<rsc_location id='ringmaster-join-$1'/>"; }

is_online_in_pacemaker() {
  limited 10 cibadmin --query --no-children --xpath "//node_state[@uname='$1'][@join='member']" >/dev/null 2>&1
}

# wait_until_left NAME: Corosync notices a dead node only after the token and consensus timeouts.
wait_until_left() {
  end=$(( $(now) + 60 ))
  while :; do
    partition=$(limited 10 crm_node --partition 2>&1) || { echo "Pacemaker is not responding: $partition"; return 1; }
    case " $partition " in *" $1 "*) ;; *) return 0 ;; esac
    [ "$(now)" -lt "$end" ] || { echo "$1 is still a member. Stop Pacemaker and Corosync there."; return 1; }
    sleep 1
  done
}

# drop_held_node NAME: the configuration goes before the state, or Pacemaker would fence the node.
drop_held_node() {
  wait_until_left "$1" || return 1
  for _ in 1 2 3; do
    # This goes first, because the controller answers a deletion by adding every node in its cache again. It fails for a node that
    # never started. crm_node takes a name of digits for a node id.
    case $1 in *[!0-9]*) limited 30 crm_node --remove "$1" --force >/dev/null 2>&1 ;; esac
    delete_from_cib nodes "<node uname='$1'/>" && delete_from_cib status "<node_state uname='$1'/>" || return 1
    sleep 2
    nodes=$(limited 10 cibadmin --query --scope nodes) || return 1
    echo "$nodes" | grep -qF "uname=\"$1\"" || { lift_ban "$1"; return; }
  done
  echo "Pacemaker keeps adding $1 to the CIB again."
  return 1
}

# forget_node ID NAME-OR-ID: crm_node only sends the request, so the result is read back.
forget_node() {
  output=$(limited 30 crm_node -R "$2" --force 2>&1)
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    nodes=$(limited 10 cibadmin --query --scope nodes) && ! echo "$nodes" | grep -q "<node.* id=\"$1\"" && return 0
    sleep 1
  done
  echo "${output:-it is still in the configuration}"
  return 1
}
