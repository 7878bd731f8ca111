# shellcheck shell=sh
# The steps of a simulation on the copy of the CIB in $CIB_file.

simulate() { timeout -k 1 30 crm_simulate --xml-file "$CIB_file" "$@"; }
report() { status=$(print_status) && printf '%s\n\f' "$status"; }
# shellcheck disable=SC2034 # print_summary reads printed.
plan() { printed=$(simulate --show-scores "$@") && print_summary && printf '\f'; }
advance() { plan --simulate --save-output "$CIB_file.next" && mv "$CIB_file.next" "$CIB_file"; }
names() { printf '%s\n' "$status" | sed -nE "s/.*<node name=\"([^\"]*)\" id=\"($1)\" online=.*/\1/p"; }
standby() {
  cibadmin --modify --allow-create --scope nodes --xml-text "<node id='$1'><instance_attributes id='forecast-$1' score='INFINITY'>
    <nvpair id='forecast-$1-standby' name='standby' value='on'/></instance_attributes></node>" >/dev/null
}
end_standby() { cibadmin --delete --xml-text "<instance_attributes id='forecast-$1'/>" >/dev/null; }
