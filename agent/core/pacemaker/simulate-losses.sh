# shellcheck shell=sh
# Simulates the next transition in $CIB_file, and then the loss of each node that runs something.
# --node-fail has no effect on a remote node, so its connection fails instead.

end=$(($(date +%s) + budget_s))
simulate() {
  title=$1; shift
  # shellcheck disable=SC2034 # print_summary reads it.
  printed=$(timeout -k 1 6 crm_simulate --xml-file "$CIB_file" --run --show-scores "$@" 2>/dev/null) || return
  echo "= $title"; print_summary
}
grep -m 1 -o '<cib [^>]*' "$CIB_file" | grep -oE ' (admin_epoch|epoch|num_updates)="[0-9]*"' | tr -d '\n'; echo
simulate next || { echo 'crm_simulate returned no result'; exit 1; }
awk "$failed_probes" "$CIB_file"
print_status 2>/dev/null | sed -n "$busy_nodes" | while read -r type node; do
  [ "$(date +%s)" -lt "$end" ] || break
  if [ "$type" = remote ]; then
    host=$(crm_resource --locate --quiet --resource "$node" 2>/dev/null) &&
      simulate "loss $node" --op-inject "${node}_asyncmon_0@$host=1"
  else
    simulate "loss $node" --node-fail "$node"
  fi </dev/null
done
echo '= times'; times
