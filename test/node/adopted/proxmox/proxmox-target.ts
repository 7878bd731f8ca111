/** The Proxmox VE cluster as a target of the apply matrix. */
import type { Target, TargetNode } from '../../../apply-matrix/target.ts';
import { NODES, ProxmoxCluster, SHARED_CONF } from './proxmox-cluster.ts';
import { describePvePrograms, readPvePrograms } from './pve-programs.ts';

const SPARE = 'pve4';

const FACTS = String.raw`
echo "running=$(for program in pmxcfs corosync corosync-qdevice; do pidof $program >/dev/null && echo $program; done | xargs)"
echo "enabled=$(ls /etc/rc2.d | sed -nE 's/^S..(pve-cluster|corosync.*)/\1/p' | xargs)"
echo "online in /etc/pve=$(timeout 5 grep -c '"online": 1' /etc/pve/.members)"
echo "quorate in /etc/pve=$(timeout 5 grep -c '"quorate": 1' /etc/pve/.members)"`;
const PVECM_FACT = `echo "pvecm status=$(timeout 20 pvecm status | awk '/^Quorate:/ { print $2 }')"`;

export async function openProxmoxTarget(hasSpare: boolean): Promise<Target> {
  const programs = readPvePrograms();
  console.log(`Proxmox VE runs on ${describePvePrograms(programs)}`);
  const cluster = await ProxmoxCluster.create(programs, { standalone: hasSpare ? [SPARE] : [] });
  const { hosts } = cluster;
  const hasPvecm = programs.pvecm !== null;
  const toNode = (name: string): TargetNode => ({
    name,
    addresses: [hosts.address(name), cluster.secondAddress(name)],
    login: hosts.host(name),
    attempt: (script) => hosts.on(name, script),
    reboot: () => cluster.reboot(name),
  });
  return {
    nodes: [toNode(NODES[0]), toNode(NODES[1]), toNode(NODES[2])],
    ...(hasSpare && {
      spare: { node: toNode(SPARE), reset: () => cluster.reinstall(SPARE), cutPower: () => hosts.cutPower([SPARE]) },
    }),
    knownHostsFile: hosts.paths.knownHosts,
    bundleDirectory: null,
    conf: await hosts.run(NODES[0], `cat ${SHARED_CONF}`),
    qnetd: { host: cluster.qnetdAddress, tls: 'off' },
    sharedConf: SHARED_CONF,
    factsScript: hasPvecm ? `${FACTS}\n${PVECM_FACT}` : FACTS,
    readyFacts: ['online in /etc/pve=3', 'quorate in /etc/pve=1', ...(hasPvecm ? ['pvecm status=Yes'] : [])],
    logsScript: 'tail -n 80 /var/log/syslog /var/log/pmxcfs-stand-in.log',
    reset: (start) => cluster.reset(start),
    close: () => cluster.remove(),
  };
}
