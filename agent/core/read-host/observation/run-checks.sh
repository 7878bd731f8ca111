# shellcheck shell=sh
# Runs the checks in $plan without privileges, and prints their results. Follows enter-sandbox.sh.

export TMPDIR=/dev/shm OCF_CHECK_LEVEL=10
run() {
  timeout -k 1 "$test_s" unshare ${network:+"$network"} setpriv --inh-caps=-all --bounding-set="$capabilities" "$@" </dev/null >/dev/shm/said 2>&1
  code=$?
  printf '%s\n' "result $id $kind $code $*"
  [ "$code" = 0 ] || grep -aviE "$secret_lines" /dev/shm/said | head -n 20 | cut -c 1-400 | sed 's/^/> /'
}
is_changed() {
  grep -qsE '^(ExecStart|Environment|Root|Bind)' "/etc/systemd/system/$name.service" "/etc/systemd/system/$name.service.d"/*.conf ||
    grep -qsE '^[^#]*(CONF[A-Z]*=|[ "]-[cft] )' "/etc/default/$name" "/etc/sysconfig/$name"
}
end=$(($(date +%s) + budget_s))
printf '%s\n' "$plan" | while read -r kind id name && [ "$(date +%s)" -le "$end" ]; do
  network=
  [ "$kind" != unit ] || ! is_changed || continue
  case $kind:$name in
    agent:nginx) run crm_resource --validate --resource "$id" status10url=http://localhost/ ;;
    agent:*) run crm_resource --validate --resource "$id" ;;
    custom:) network=--net; run crm_resource --validate --resource "$id" ;;
    apache:*) command -v apache2ctl >/dev/null && program=apache2ctl || program=httpd; run "$program" -t ${name:+-f "$name"} ;;
    unit:apache2) run apache2ctl -t ;;
    unit:httpd | unit:nginx) run "$name" -t ;;
    unit:haproxy) [ -d /etc/haproxy/conf.d ] || run haproxy -c -f /etc/haproxy/haproxy.cfg ;;
    unit:named) run named-checkconf ;;
  esac
done
