/**
 * Plays `pve-firewall` on a test host, with real iptables. As in PVE/Service/pve_firewall.pm of pve-firewall 6.0.4, a service loads the
 * file some seconds after it has changed, and the status says "(pending changes)" until then. It knows only rules of the form
 * `IN DROP -source 10.0.0.1 -p tcp -dport 22 -i eth0`, and has no policy. Known flows pass first, as in enable_host_firewall of
 * PVE/Firewall.pm. While /run/forgets exists only those of TCP do, so that a rule can cut the ring at once.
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
    known=all; [ ! -e /run/forgets ] || known=tcp
    for way in IN OUT; do printf ':PVEFW-%s -\\n-A PVEFW-%s -p %s -m conntrack --ctstate ESTABLISHED -j ACCEPT\\n' $way $way $known; done
    echo "$wanted" | sed -nE 's/-dport/--dport/; s/-source/-s/; /^OUT/s/ -i / -o /; s/^(IN|OUT) ([A-Z]+)(.*)/-A PVEFW-\\1\\3 -j \\2/p'
    echo COMMIT
  } | iptables-restore -n && echo "$wanted" > /run/loaded
}
case $1 in
  serve)
    for way in IN OUT; do iptables -N PVEFW-$way; iptables -A \${way}PUT -j PVEFW-$way; done
    # The kernel tracks flows only from the first rule that asks for them.
    iptables -A INPUT -m conntrack --ctstate ESTABLISHED
    touch /run/serves
    for _ in $(seq 300); do sleep 2; load; done ;;
  status)
    [ ! -e /run/slow ] || exit 124
    grep -n '^IN Pong' $file 2>/dev/null | sed -E "s|^([0-9]+):(.*)|$file (line \\1) - errors in rule parameters: \\2|" >&2
    grep -qx 'enable: 1' $file 2>/dev/null && state=enabled || state=disabled
    if [ ! -e /run/serves ]; then echo "Status: $state/stopped"
    elif [ "$(rules)" = "$(cat /run/loaded 2>/dev/null)" ]; then echo "Status: $state/running"
    else echo "Status: $state/running (pending changes)"; fi ;;
esac
`;
