# shellcheck shell=sh
# Prints Pacemaker's name of this node, and defines the functions for its attributes. Needs ha.sh.

silent() { echo "$silent_word"; exit 0; }
pidof pacemakerd >/dev/null || { echo "$absent_word"; exit 0; }
limited 8 cibadmin --query --scope crm_config >/dev/null 2>&1 || silent
# Without a name in corosync.conf Pacemaker uses the host's.
node=$(ask_pacemaker crm_node --name-for-id "$node_id") || silent
[ -n "$node" ] || node="$listed_name"
echo "$node"
attribute() { on=$1 name=$2; shift 2; limited 10 crm_attribute --node "$on" --name "$name" "$@"; }
is_on() {
  value=$(ask_pacemaker crm_attribute --node "$1" --name "$2" --query --quiet) || silent
  case $value in [Oo][Nn] | [Tt][Rr][Uu][Ee] | [Yy]* | 1) ;; *) return 1 ;; esac
}
