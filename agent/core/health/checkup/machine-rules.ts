/** Rules for the machines under the nodes: /etc/pve, disks, Ceph and clocks. */
import { quote } from '../../shell-word.ts';
import { groupsBy } from '../cluster/hosts.ts';
import { ownFindings } from '../faults/reported-by-nodes.ts';
import { mixedVersions, mixedWithinRelease } from '../faults/versions.ts';
import { finding } from '../finding.ts';
import { clocks } from '../network/rules.ts';
import { unwritableDisks } from '../node/machine.ts';
import { isKnown, seconds, type CheckupRule, type Examination } from './facts.ts';

const MIB = 1024 * 1024;
/** A disk is nearly full below both. */
const LOW = { bytes: 512 * MIB, share: 0.05 } as const;
/** Every write to /etc/pve waits for the disk. A disk that rotates needs a tenth of this under load. Milliseconds. */
const SLOW_MS = 1_000;
/** Clocks that a time server over the internet sets may differ by less. Milliseconds. */
const CLOCK_WARNING_MS = 500;

const hangingTree: CheckupRule = (facts) =>
  facts.examined.flatMap(({ hasAgent, name, treeHang }) => {
    if (treeHang === null || isKnown(facts, name, 'tree-hangs')) return [];
    return finding('tree-hangs', 'error', `/etc/pve hangs on ${name}: programs that access it are blocked.`, {
      nodes: [name],
      evidence: [{ node: name, text: treeHang }],
      remedy: {
        text: 'Possible causes are a stalled pmxcfs, an unresponsive disk, or a network that drops large packets. Check the log on that node.',
        command: hasAgent ? 'tail /var/log/ringmaster/events.jsonl' : 'journalctl -b -u pve-cluster -u corosync -n 50',
      },
    });
  });

const fullDisks: CheckupRule = (facts) =>
  facts.examined.flatMap(({ disks, name }) => {
    if (isKnown(facts, name, 'disk-full', 'disk-read-only')) return [];
    const findings = unwritableDisks({ disks, hostname: name });
    if (findings.length > 0) return ownFindings({ findings, name });
    const low = disks.find(({ freeBytes, totalBytes }) => freeBytes < Math.min(LOW.bytes, totalBytes * LOW.share));
    if (low === undefined) return [];
    const text = `${Math.floor(low.freeBytes / MIB)} of ${Math.round(low.totalBytes / MIB)} MiB are free.`;
    return finding('disk-low', 'warning', `The disk that holds ${low.folder} on ${name} is nearly full.`, {
      nodes: [name],
      evidence: [{ node: name, text }],
      remedy: { text: 'Free up disk space.', command: `df -h ${low.folder}` },
    });
  });

const leftFlags: CheckupRule = ({ examined, members }) => {
  const seen = examined.flatMap(({ cephFlags, name }) => cephFlags.map((flag) => ({ ...flag, by: name })));
  return [...Map.groupBy(seen, ({ target }) => target).values()].flatMap(([flag]) => {
    if (flag === undefined) return [];
    const { by, setFor, target } = flag;
    const message = `Ceph has the noout flag set on ${target ?? 'the whole cluster'}, although its OSDs are up: it will not rebalance data if one of them fails.`;
    const origin = setFor === null ? '' : ` The noout flag was set for ${setFor} during a rolling update or reboot.`;
    const unset = target === null ? 'ceph osd unset noout' : `ceph osd unset-group noout ${quote(target)}`;
    return finding('ceph-noout', 'warning', message, {
      nodes: members.flatMap(({ name }) => (name === (setFor ?? target) ? name : [])),
      evidence: [{ node: by, text: `"ceph osd dump" shows the flag.${origin}` }],
      remedy: `If the maintenance is over, run "${unset}" on ${by}.`,
    });
  });
};

const slowDisks: CheckupRule = ({ examined }) =>
  examined.flatMap(({ diskWait, name }) => {
    if (diskWait === null || diskWait.ms < SLOW_MS) return [];
    const message = `The disk that holds ${diskWait.folder} on ${name} is slow: a write takes ${seconds(diskWait.ms)} or more.`;
    return finding('disk-slow', 'warning', message, {
      nodes: [name],
      evidence: [{ node: name, text: diskWait.how }],
      remedy: {
        text: 'Keep backups and guests off that disk, and check the kernel log for disk errors.',
        command: 'dmesg --level=err,warn',
      },
    });
  });

type Clocked = Pick<Examination, 'name' | 'nodeId'> & NonNullable<Examination['clock']>;

/** Only the part of a difference counts that the delay of the answers cannot explain. */
const provenOffset = (own: Clocked, usual: Clocked): number =>
  Math.max(0, own.leastMs - usual.mostMs) + Math.min(0, own.mostMs - usual.leastMs);

const differingClocks: CheckupRule = ({ examined }) => {
  const nodes = examined.flatMap(({ clock, name, nodeId }) => (clock === null ? [] : { ...clock, name, nodeId }));
  const usual = nodes.toSorted((a, b) => a.leastMs + a.mostMs - b.leastMs - b.mostMs)[Math.floor(nodes.length / 2)];
  if (usual === undefined) return [];
  const offsets = nodes.map((own) => ({ host: own.nodeId, offsetMs: provenOffset(own, usual) }));
  const nameOf = (id: number): string => nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  return clocks(nameOf, offsets).map(({ hosts, id, message, remedy, severity }) => {
    const wrong = offsets.filter(({ host, offsetMs }) => hosts.includes(host) && offsetMs !== 0);
    const isSmall = wrong.every(({ offsetMs }) => Math.abs(offsetMs) < CLOCK_WARNING_MS);
    return finding(id, isSmall ? 'info' : severity, message, {
      nodes: hosts.map(nameOf),
      evidence: wrong.map(({ host, offsetMs }) => ({
        node: nameOf(host),
        text: `According to "date", the time on this node is at least ${Math.round(Math.abs(offsetMs))} ms ${offsetMs > 0 ? 'later' : 'earlier'} than on ${usual.name}.`,
      })),
      remedy: { text: remedy, command: 'timedatectl status' },
    });
  });
};

const differingVersions: CheckupRule = ({ examined, live }) => {
  const groups = (program: keyof Examination['versions']) => groupsBy(examined, ({ versions }) => versions[program]);
  // The live view compares Corosync on hosts without our agent.
  const isTold = live.some(({ id }) => id === 'mixed-corosync' || id === 'mixed-majors');
  return [
    ...mixedVersions(
      'mixed-kernel',
      'info',
      'kernel',
      groups('kernel'),
      'Update the outdated nodes, and reboot them one at a time.',
    ),
    ...(isTold ? [] : mixedWithinRelease(groups('corosync'))),
    ...mixedVersions(
      'mixed-qemu',
      'info',
      'QEMU',
      groups('qemu'),
      'Update the outdated nodes: a running VM may fail to migrate to an older QEMU version.',
    ),
  ];
};

export const MACHINE_RULES = [hangingTree, fullDisks, slowDisks, leftFlags, differingClocks, differingVersions];
