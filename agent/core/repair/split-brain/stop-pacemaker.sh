# shellcheck shell=sh
# Turns the options in $switches off, stops all resources and Pacemaker, and restores the saved CIB.

stop_resources() {
  timeout 30 cibadmin --query > "$draft_cib" || return
  for name in $switches; do CIB_file="$draft_cib" crm_attribute --name "$name" --update false || return; done
  CIB_file="$draft_cib" crm_attribute --name stop-all-resources --update true || return
  CIB_file="$draft_cib" cibadmin --query --scope crm_config | timeout 30 cibadmin --replace --scope crm_config --xml-pipe
}
stop_resources || stop_resources || echo 'Could not turn fencing off on this side.'
rm -f "$draft_cib"
timeout 600 sh -c "$stop_command" || { echo 'Pacemaker has not stopped. Power this node off. It stays held.'; exit 1; }
[ ! -e "$saved_cib" ] || { rm -f /var/lib/pacemaker/cib/cib.xml.sig && cat "$saved_cib" > /var/lib/pacemaker/cib/cib.xml; }
