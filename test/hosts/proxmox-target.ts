/** The Proxmox VE cluster as a target of the apply matrix. */
import { must } from '../../electron/lab/run.ts';
import { LOCAL_CONF, TRIAL_FILES } from '../apply-matrix/node-state.ts';
import type { StartingPoint, Target, TargetNode } from '../apply-matrix/target.ts';
import type { Host } from './lab/host.ts';
import { mapNodes, setEnabled, toTargetNode, unitFacts, unitLogs } from './matrix-hosts.ts';
import { PveCluster } from './proxmox/pve-cluster.ts';

const SHARED_CONF = '/etc/pve/corosync.conf';
const UNITS = 'pve-cluster corosync corosync-qdevice pve-ha-crm pve-ha-lrm watchdog-mux';
/**
 * The lock of a dead CRM master expires after 120 s. The next master waits 60 s before it fences the node, and the CRM and the LRM
 * need four rounds of 10 s.
 */
const FAILOVER_MS = 220_000;

/** The second pattern matches the files of the stand-in for pmxcfs. */
const DATABASE = 'var/lib/pve-cluster $(ls -d var/lib/pmxcfs-* 2> /dev/null)';
const SAVE_DATABASE = `tar --format=posix -cf root/first-database.tar ${DATABASE}`;

/** Every reset returns to the database of the new cluster, which has no guests, no HA state and no locks. */
const installStart = ({ conf, hasQDevice, isEnabledAtBoot }: StartingPoint): string => `
rm -rf ${DATABASE} ${TRIAL_FILES}
tar -xf root/first-database.tar
cat > ${LOCAL_CONF} <<'END'\n${conf.trimEnd()}\nEND
${setEnabled('corosync', isEnabledAtBoot)}
${setEnabled('corosync-qdevice', isEnabledAtBoot && hasQDevice)}`;

/** A node of Proxmox VE resolves only its own name, so a file with host names needs these entries. */
function setHostEntries(nodes: readonly Host[], { conf }: StartingPoint): string {
  const needed = nodes.filter(({ name }) => conf.includes(`ring0_addr: ${name}\n`));
  const additions = needed.map(({ address, name }) => `echo '${address} ${name} # matrix' >> /etc/hosts`);
  return [`sed -i '/ # matrix$/d' /etc/hosts`, ...additions].join('\n');
}

/** One read, because a second one could return the tail of a newer file. */
const HA_FACTS = String.raw`
timeout 5 dd if=/etc/pve/ha/manager_status bs=128K count=1 | python3 -c '
import json, sys, time
status = json.loads(sys.stdin.read() or "{}")
services = sorted(status.get("service_status", {}).items())
print("HA guests=" + ", ".join(sid + " " + service["state"] for sid, service in services))
print("HA disarmed=" + status.get("disarm", {}).get("state", ""))
print("HA master=" + ("active" if time.time() - status.get("timestamp", 0) < 30 else ""))'
echo "guest without a watchdog=$(ls /run/qemu-server/*.pid > /dev/null 2>&1 && [ ! -e /run/watchdog-mux.active ] && echo yes)"`;

const PMXCFS_FACTS = `
echo "online in /etc/pve=$(timeout 5 grep -c '"online": 1' /etc/pve/.members)"
echo "quorate in /etc/pve=$(timeout 5 grep -c '"quorate": 1' /etc/pve/.members)"`;
/** One node is enough, because each call takes a second of processor time. */
const PVECM_FACT = `\n[ "$(uname -n)" != hp1 ] || echo "pvecm status=$(timeout 20 pvecm status | awk '/^Quorate:/ { print $2 }')"`;

/** A power cycle works from any state: also with an armed watchdog, a hanging /etc/pve, or an LRM that does not stop. */
async function editDisks(hosts: readonly Host[], script: string): Promise<void> {
  await Promise.all(hosts.map((host) => host.cutPower()));
  await Promise.all(hosts.map((host) => must('chroot', [host.path('/'), 'sh', '-ec', script])));
}

/** The cluster runs after the first `reset`. */
export async function openProxmoxTarget(hasSpare = false): Promise<Target> {
  const cluster = await PveCluster.up({ spareCount: Number(hasSpare), hasQnetd: true });
  try {
    const conf = await cluster.nodes[0].runOnConsole(`cat ${SHARED_CONF}`);
    await editDisks(cluster.nodes, SAVE_DATABASE);
    return toTarget(cluster, conf);
  } catch (error) {
    await cluster.down();
    throw error;
  }
}

function toTarget(cluster: PveCluster, conf: string): Target {
  const { isReal, lab, nodes } = cluster;
  let vmids: string[] = [];
  // Root's SSH keys are in /etc/pve, so only the console works on a node whose pmxcfs is down.
  const toNode = (host: Host): TargetNode => ({
    ...toTargetNode(lab, host),
    attempt: (script) => host.attemptOnConsole(script),
  });
  return {
    nodes: mapNodes(nodes, toNode),
    ...(cluster.spares.length > 0 && {
      spare: { node: toNode(cluster.spare), reset: () => cluster.reinstall(cluster.spare) },
    }),
    knownHostsFile: lab.knownHostsFile,
    bundleDirectory: null,
    conf,
    qnetd: { host: cluster.qnetd.address, tls: 'off' },
    sharedConf: SHARED_CONF,
    factsScript: unitFacts(UNITS) + PMXCFS_FACTS + HA_FACTS + (isReal ? PVECM_FACT : ''),
    readyFacts: ['online in /etc/pve=3', 'quorate in /etc/pve=1', 'pve-ha-lrm runs=yes', 'HA disarmed='],
    startScript: 'systemctl start corosync',
    logsScript: `${unitLogs(`${UNITS} ringmaster-trial`)}\ntimeout 20 ha-manager status`,
    async reset(start) {
      await editDisks(nodes, `${installStart(start)}\n${setHostEntries(nodes, start)}`);
      for (const spare of cluster.spares) if (spare.isOn) await spare.runOnConsole(setHostEntries(nodes, start));
      await Promise.all(nodes.map((host) => host.start()));
      if (start.hasQDevice)
        await Promise.all(nodes.map((host) => host.runOnConsole('systemctl start corosync-qdevice')));
      await cluster.waitUntilWritable();
      await nodes[0].runOnConsole(`cp ${LOCAL_CONF} ${SHARED_CONF}.new && mv ${SHARED_CONF}.new ${SHARED_CONF}`);
      const guests = start.hasHaGuests ? nodes.map((node) => ({ vmid: 100 + node.number, node, isHa: true })) : [];
      vmids = guests.map(({ vmid }) => String(vmid));
      await cluster.addGuests(guests);
    },
    resourceManager: {
      failoverMs: FAILOVER_MS,
      findMaster: async () => (await cluster.readManagerStatus(nodes[0])).master_node ?? '',
      readHistory: async () => ({
        ids: vmids,
        runs: await lab.readRuns(),
        resets: cluster.resets.map((reset) => ({ ...reset, by: 'watchdog' })),
      }),
    },
    close: () => cluster.down(),
  };
}
