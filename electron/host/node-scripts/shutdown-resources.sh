#!/bin/sh
# Records, stops and starts the resources of Pacemaker for a cluster shutdown. Needs ha.sh and shutdown-peers.sh.

read_status() { limited 30 crm_mon --one-shot --inactive --output-as=xml 2>/dev/null; }
read_resources() { read_status | awk '/<summary>/ { known = 1 } /<resources>/, /<\/resources>/ { print } END { exit !known }'; }

# An awk function that returns an attribute of the element in this line.
xml_value='function value(name, text) { text = $0; sub(".* " name "=\"", "", text); sub(/".*/, "", text); return text }'

# Prints "ID NODE single|cloned started|promoted|failed" for each instance that is active.
list_active() {
  awk "$xml_value"'
    /<(clone|bundle) .*[^\/]>$/ { depth++ }
    /<\/(clone|bundle)>/ { depth-- }
    /<resource / {
      id = value("id"); sub(/:[0-9]+$/, "", id)
      role = / failed="true"/ && !/ failure_ignored="true"/ ? "failed" : value("role") ~ /^(Promoted|Master)$/ ? "promoted" : "started"
    }
    /<node / { print id, value("name"), depth ? "cloned" : "single", role }'
}
list_blocked() { sed -n '/ blocked="true"/s/.*<resource id="\([^":]*\).*/\1/p' | sort -u; }

# Prints the cluster nodes that Pacemaker must fence before it starts anything. Until a DC is elected, the running nodes are unclean too.
list_unfenced() {
  read_status | awk -v running=" $(limited 20 crm_node --partition 2>/dev/null | xargs) " "$xml_value"'
    /<cluster_options .*(stonith|fencing)-enabled="true"/ { fences = 1 }
    fences && /<node .* unclean="true".* type="member"/ && !index(running, " " value("name") " ") { print value("name") }' | xargs
}

# Prints "op|nvpair ID VALUE" for each stop or demotion with an on-fail of its own, which would override the default.
list_own_on_fail() {
  echo "$1" | awk "$xml_value"'
    /<op / { stops = value("name") ~ /^(stop|demote)$/; if (stops && / on-fail=/) print "op", value("id"), value("on-fail") }
    /<op .*\/>|<\/op>/ { stops = 0 }
    stops && /<nvpair .*name="on-fail"/ { print "nvpair", value("id"), value("value") }' | sed -E '/ (block|ignore)$/d'
}

# The constraints bring each resource back to its node. The resource agent decides again which instance it promotes. The connection
# of a guest node is not in the configuration, so no constraint can name it. The first node answers for the remote and guest nodes.
record_resources() {
  status=$(read_resources) && own=$(limited 20 crm_node --name) && cib=$(limited 30 cibadmin --query --scope resources) || return 1
  list_own_on_fail "$cib" > "$dir/on-fail"
  echo "$status" | list_active | sed '/ failed$/d' > "$dir/all-resources"
  remotes=$([ "${nodes%% *}" != "$self" ] || read_status | awk "$xml_value"'/<node .* type="remote"/ { print value("name") }' | xargs)
  while read -r id node how _; do
    ! has_word "$own $remotes" "$node" || echo "$id $node $how"
  done < "$dir/all-resources" > "$dir/resources"
  xml=$(while read -r id node how; do
    [ "$how" != single ] || ! echo "$cib" | grep '<primitive ' | grep -qF " id=\"$id\"" ||
      printf '<rsc_location id="%s-place-%s" rsc="%s" node="%s" score="INFINITY"/>' "$prefix" "$id" "$id" "$node"
  done < "$dir/resources")
  [ -z "$xml" ] || echo "<constraints>$xml</constraints>" | limited 30 cibadmin --modify --allow-create --scope constraints --xml-pipe
}

set_property() { limited 30 crm_attribute --type crm_config --name "$1" --update "$2"; }
record_property() { ask_pacemaker crm_attribute --type crm_config --name "$1" --query --quiet > "$dir/before.$1"; }
restore_property() {
  if [ -s "$dir/before.$1" ]; then set_property "$1" "$(cat "$dir/before.$1")"
  else limited 30 crm_attribute --type crm_config --name "$1" --delete > /dev/null; fi
}

# remove_from_cib ELEMENT KIND
remove_from_cib() {
  limited 60 cibadmin --delete-all --force --xpath "//$1[starts-with(@id,'$prefix-$2')]" > /dev/null 2>&1
  cib=$(limited 30 cibadmin --query) && ! echo "$cib" | grep -q "id=\"$prefix-$2"
}

# set_on_fail [VALUE]: without a value, each operation gets its former one. cibadmin exits with 105 for one that was deleted since.
set_on_fail() {
  while read -r element id former; do
    if [ "$element" = op ]; then name=on-fail; else name=value; fi
    limited 30 cibadmin --modify --scope resources --xml-text "<$element id=\"$id\" $name=\"${1:-$former}\"/>" < /dev/null || [ $? = 105 ] || return 1
  done < "$dir/on-fail"
}

# By default Pacemaker fences a node on which a stop fails. The score puts this default before those of the administrator.
stop_resources() {
  xml="<meta_attributes id=\"$prefix-defaults\" score=\"INFINITY\"><nvpair id=\"$prefix-defaults-on-fail\" name=\"on-fail\" value=\"block\"/></meta_attributes>"
  limited 30 cibadmin --modify --scope configuration --xml-text "<configuration><op_defaults>$xml</op_defaults></configuration>" &&
    set_on_fail block && set_property stop-all-resources true && restore_property maintenance-mode
}

# A failed stop never ends by itself. With a time limit the nodes give up on it: in maintenance mode Pacemaker exits without a stop.
wait_for_resources() {
  end=$(( $(now) + 300 )) blocked_at=''
  while poll_shutdown; ! has_word "$keys" abandoned; do
    if status=$(read_resources); then
      left=$(echo "$status" | list_active | cut -d ' ' -f 1 | sort -u | xargs)
      [ -n "$left" ] || break
      blocked=$(echo "$status" | list_blocked | xargs)
      if [ -n "$blocked" ]; then blocked_at=${blocked_at:-$(now)}; else blocked_at=''; fi
      if [ -n "$kill_after" ] && [ -n "$blocked" ] && [ $(( $(now) - blocked_at )) -ge "$kill_after" ] && is_leader &&
        set_property maintenance-mode true && post abandoned; then
        echo "Note: Pacemaker could not stop $left before the nodes powered off."
      fi
      [ "$(now)" -ge "$end" ] || left=$blocked
      tell "$phase${left:+ resources $left}"
    fi
    sleep 2
  done
  tell "$phase"
}

# With our agent, the guests without HA are still to start, so that wait has a limit.
wait_for_fencing() {
  end=$(( $(now) + wait_s ))
  while unfenced=$(list_unfenced); [ -n "$unfenced" ] && { [ "$kind" = pacemaker ] || [ "$(now)" -lt "$end" ]; }; do
    tell "$phase fencing $unfenced"
    sleep 2
  done
  tell "$phase ha"
}

start_resources() {
  status=$(read_resources) || return 1
  blocked=$(echo "$status" | list_blocked)
  if [ -n "$blocked" ]; then
    restore_property stop-all-resources || return 1
    for resource in $blocked; do limited 120 crm_resource --cleanup --resource "$resource" || return 1; done
  fi
  # After a cancellation, Pacemaker would take the guests that were shut down for failed ones.
  [ "$(maintenance)" != true ] || limited 120 crm_resource --refresh
  set_on_fail && remove_from_cib meta_attributes defaults && restore_property maintenance-mode && restore_property stop-all-resources || return 1
  wait_for_fencing
  limited 900 crm_resource --wait
  remove_from_cib rsc_location place
}

# Prints the resources of this node that have not come back. An instance of a clone or a bundle may have, on another node.
list_missing_resources() {
  [ -s "$dir/resources" ] || return 0
  read_resources | list_active | awk '
    FILENAME == "-" { if ($4 != "failed") { count[$1]++; runs[$1, $2]; promoted[$1] += $4 == "promoted" } next }
    FILENAME ~ /all-resources$/ { former[$1]++; if ($4 == "promoted") was_promoted[$1, $2]; next }
    !(($1, $2) in runs) && count[$1] < former[$1] || ($1, $2) in was_promoted && !promoted[$1] { print $1 }
  ' - "$dir/all-resources" "$dir/resources" | sort -u
}

check_resources() {
  missing=$(list_missing_resources | xargs)
  [ -z "$missing" ] || { echo "Pacemaker has not started or promoted $missing."; return 1; }
}
