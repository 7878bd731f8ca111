# shellcheck shell=sh
# Moves Pacemaker resources with temporary constraints, and removes these however it ends.

trap '' HUP PIPE
remove() {
  cibadmin --delete-all --force --xpath "//rsc_location[starts-with(@id, \"$id_prefix\")]" > /dev/null 2>&1
}
remove
trap remove EXIT
cibadmin --create --scope constraints --xml-text "<constraints>$constraints</constraints>" &&
  crm_resource --wait --timeout 300s
