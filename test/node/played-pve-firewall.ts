/**
 * Plays `pve-firewall` on a test host, with real iptables. As in PVE/Service/pve_firewall.pm of pve-firewall 6.0.4, a service loads the
 * file some seconds after it has changed, and the status says "(pending changes)" until then. It knows only rules of the form
 * `IN DROP -p tcp -dport 22`, and has no policy. It lets established TCP connections pass, so that a rule can cut the ring.
 */
export const PVE_FIREWALL = `#!/bin/sh
PATH=$PATH:/usr/sbin
file=/etc/pve/firewall/cluster.fw
rules() { grep -E '^(IN|OUT) (ACCEPT|DROP|REJECT)' $file 2>/dev/null; }
load() {
  wanted=$(rules)
  [ "$wanted" != "$(cat /run/loaded 2>/dev/null)" ] || return 0
  {
    echo '*filter'
    for way in IN OUT; do printf ':PVEFW-%s -\\n-A PVEFW-%s -p tcp -m conntrack --ctstate ESTABLISHED -j ACCEPT\\n' $way $way; done
    echo "$wanted" | sed -nE 's/-dport/--dport/; s/^(IN|OUT) ([A-Z]+)(.*)/-A PVEFW-\\1\\3 -j \\2/p'
    echo COMMIT
  } | iptables-restore -n && echo "$wanted" > /run/loaded
}
case $1 in
  serve)
    for way in IN OUT; do iptables -N PVEFW-$way; iptables -A \${way}PUT -j PVEFW-$way; done
    touch /run/serves
    for _ in $(seq 200); do sleep 2; load; done ;;
  status)
    grep -n '^IN Pong' $file 2>/dev/null | sed -E "s|^([0-9]+):(.*)|$file (line \\1) - errors in rule parameters: \\2|" >&2
    grep -qx 'enable: 1' $file 2>/dev/null && state=enabled || state=disabled
    if [ ! -e /run/serves ]; then echo "Status: $state/stopped"
    elif [ "$(rules)" = "$(cat /run/loaded 2>/dev/null)" ]; then echo "Status: $state/running"
    else echo "Status: $state/running (pending changes)"; fi ;;
esac
`;
