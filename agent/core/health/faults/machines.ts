/** Faults of the machines under the nodes: /etc/pve, disks, Ceph and clocks. */
import { quote } from '../../shell-word.ts';
import { lowerFirst, toSentence } from '../../typography.ts';
import type { Remedy } from '../finding.ts';
import { clocks } from '../network/rules.ts';
import { unwritableDisks } from '../node/machine.ts';
import { hasAgent } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { Occurrence } from './fault.ts';
import { onDemand, onEachHost, type Entry, seconds, verbFor, type Hosts } from './on-demand.ts';
import type { NodeFindingId } from '../finding-ids.ts';

const MIB = 1024 * 1024;
/** A disk is nearly full below both. */
const LOW = { bytes: 512 * MIB, share: 0.05 } as const;
/** Every write to /etc/pve waits for the disk. A disk that rotates needs a tenth of this under load. Milliseconds. */
const SLOW_MS = 1_000;
/** Clocks that a time server over the internet sets may differ by less. Milliseconds. */
const CLOCK_WARNING_MS = 500;

const FREE_SPACE = 'Delete or move files on that disk. The command of the finding lists its largest directories.';

const freeSpace = (folder: string): Remedy => ({
  text: 'Delete or move files on that disk. The command lists its largest directories.',
  command: `du -xh --max-depth=3 "$(findmnt -n -o TARGET -T ${quote(folder)} | tail -n 1)" | sort -h | tail`,
});

/** A remount would hide the damage for which the kernel has made the file system read-only. */
const remount = (folder: string, node: string): Remedy => ({
  text: 'Check the kernel log first. After disk errors, fix the disk and reboot, so that the file system is checked. If there are none, remount it, and remove any "ro" from its line in /etc/fstab.',
  command: 'dmesg --level=err,warn',
  steps: [
    {
      node,
      title: 'Remount the disk',
      command: `mount -o remount,rw "$(findmnt -n -o TARGET -T ${quote(folder)} | tail -n 1)"`,
    },
  ],
  isManual: true,
});

const unwritable = (
  id: NodeFindingId,
  state: string,
  advise: (folder: string, node: string) => Remedy,
): Omit<Entry, 'fixSummary'> => ({
  needs: ['disks'],
  impact: 'redundancy',
  explanation: `A disk that holds cluster data or logs is ${state}.`,
  find: (hosts) =>
    hosts.flatMap(({ name, observation }) =>
      listOnce(valueOf(observation.disks) ?? [], ({ device }) => device).flatMap((disk) =>
        unwritableDisks({ disks: [disk], hostname: name })
          .filter((found) => found.id === id)
          .map(({ evidence, lead, remedy }) => ({
            message: `On ${name}, ${lowerFirst(lead)}`,
            summary: 'Disk fault',
            nodes: [name],
            evidence,
            remedy: disk.freeFiles === 0 && !disk.isReadOnly ? remedy : advise(disk.folder, name),
          })),
      ),
    ),
});

function findDifferingClocks(hosts: Hosts): Occurrence[] {
  const nodes = hosts.flatMap(({ name, observation: { clockOffset } }) =>
    clockOffset?.state === 'known' ? { ...clockOffset.value, name } : [],
  );
  const usual = nodes.toSorted((a, b) => a.leastMs + a.mostMs - b.leastMs - b.mostMs)[Math.floor(nodes.length / 2)];
  if (usual === undefined) return [];
  // Only the part of a difference counts that the delay of the answers cannot explain.
  const offsets = nodes.map(({ leastMs, mostMs }, host) => ({
    host,
    offsetMs: Math.max(0, leastMs - usual.mostMs) + Math.min(0, mostMs - usual.leastMs),
  }));
  const nameOf = (host: number): string => nodes[host]?.name ?? '';
  return clocks(nameOf, offsets).map(({ hosts: named, message, remedy, severity }) => {
    const wrong = offsets.filter(({ host, offsetMs }) => named.includes(host) && offsetMs !== 0);
    return {
      message,
      severity: wrong.every(({ offsetMs }) => Math.abs(offsetMs) < CLOCK_WARNING_MS) ? 'info' : severity,
      nodes: named.map(nameOf),
      evidence: wrong.map(({ host, offsetMs }) => ({
        node: nameOf(host),
        text: `According to "date", the time on this node is at least ${Math.round(Math.abs(offsetMs))} ms ${offsetMs > 0 ? 'later' : 'earlier'} than on ${usual.name}.`,
      })),
      remedy: { text: remedy, command: 'timedatectl status' },
    };
  });
}

/** Several nodes report the same files and flags, so only the first report of each counts. */
const listOnce = <Item>(items: readonly Item[], keyOf: (item: Item) => unknown): Item[] =>
  [...Map.groupBy(items, keyOf).values()].flatMap((same) => same.slice(0, 1));

const MACHINE = { check: 'configuration' } as const;

export const MACHINE_FAULTS = onDemand(MACHINE, {
  'unreadable-file': {
    needs: ['treeFiles', 'treeSettings'],
    explanation:
      'A configuration file in /etc/pve, such as storage.cfg, jobs.cfg or a guest file, has an invalid line.',
    fixSummary:
      'Correct the line that the finding names. With the Ringmaster agent, `pvecm history FILE` lists the previous versions of the file.',
    find(hosts) {
      const files = hosts.flatMap(({ name, observation }) =>
        (valueOf(observation.treeFiles)?.faulty ?? []).map((file) => ({
          ...file,
          node: name,
          hasHistory: hasAgent(observation),
        })),
      );
      return listOnce(files, ({ path }) => path).map(({ faults, hasHistory, node, path }) => ({
        message: `/etc/pve/${path} has ${verbFor(faults, 'an error', 'errors')}.`,
        subjects: [path],
        evidence: faults.map((fault) => ({ node, text: toSentence(fault) })),
        remedy: hasHistory
          ? {
              text: 'Correct the file. Previous versions are in its history.',
              command: `pvecm history ${quote(path)}`,
            }
          : {
              text: 'Correct the file in a text editor first. Proxmox VE deletes the ignored lines when it next writes the file.',
              command: `cat -n ${quote(`/etc/pve/${path}`)}`,
            },
      }));
    },
  },
  'tree-hangs': {
    severity: 'error',
    explanation: 'Programs that access /etc/pve on a node are blocked.',
    fixSummary:
      'Check the log on that node. Possible causes are a stalled pmxcfs, an unresponsive disk, and a network that drops large packets.',
    ...onEachHost('treeHang', (seen, { name, observation }) => ({
      message: `/etc/pve hangs on ${name}: programs that access it are blocked.`,
      seen,
      remedy: {
        text: 'Possible causes are a stalled pmxcfs, an unresponsive disk, or a network that drops large packets. Check the log on that node.',
        command: hasAgent(observation)
          ? 'tail /var/log/ringmaster/events.jsonl'
          : 'journalctl -b -u pve-cluster -u corosync -n 50',
      },
    })),
  },
  'disk-read-only': {
    ...unwritable('disk-read-only', 'read-only', remount),
    fixSummary:
      'Check the kernel log with `dmesg`. After disk errors, fix the disk and reboot. If there are none, remount the file system with the command of the finding.',
  },
  'disk-full': { ...unwritable('disk-full', 'full', freeSpace), fixSummary: FREE_SPACE },
  'disk-low': {
    explanation: 'A disk that holds cluster data or logs has less than 5% and 512 MiB free.',
    fixSummary: FREE_SPACE,
    ...onEachHost('disks', (disks, { name }) => {
      // A disk that is full or read-only has a finding of its own.
      const low = disks
        .filter((disk) => unwritableDisks({ disks: [disk], hostname: name }).length === 0)
        .find(({ freeBytes, totalBytes }) => freeBytes < Math.min(LOW.bytes, totalBytes * LOW.share));
      if (low === undefined) return false;
      const seen = `${Math.floor(low.freeBytes / MIB)} of ${Math.round(low.totalBytes / MIB)} MiB are free.`;
      return {
        message: `The disk that holds ${low.folder} on ${name} is nearly full.`,
        seen,
        remedy: freeSpace(low.folder),
      };
    }),
  },
  'disk-slow': {
    explanation: 'A write to the disk that holds cluster data takes a second or more.',
    fixSummary: 'Keep backups and guests off that disk, and check the kernel log for disk errors.',
    ...onEachHost('diskWait', ({ folder, how, ms }, { name }) => {
      const message = `The disk that holds ${folder} on ${name} is slow: a write takes ${seconds(ms)} or more.`;
      const text = 'Keep backups and guests off that disk, and check the kernel log for disk errors.';
      return ms >= SLOW_MS && { message, seen: how, remedy: { text, command: 'dmesg --level=err,warn' } };
    }),
  },
  'ceph-noout': {
    check: 'recovery',
    needs: ['cephFlags'],
    explanation: 'Ceph has the noout flag for OSDs that are up, and no running rolling update has set it.',
    fixSummary: 'When the maintenance is finished, unset the flag with the command of the finding.',
    find(hosts, { nodes }) {
      const flags = hosts.flatMap(({ name, observation }) =>
        (valueOf(observation.cephFlags) ?? []).map((flag) => ({ ...flag, node: name })),
      );
      return listOnce(flags, ({ target }) => target).map(({ node, setFor, target }) => {
        const origin =
          setFor === null ? '' : ` The noout flag was set for ${setFor} during a rolling update or reboot.`;
        const unset = target === null ? 'ceph osd unset noout' : `ceph osd unset-group noout ${quote(target)}`;
        return {
          message: `Ceph has the noout flag set on ${target ?? 'the whole cluster'}, although its OSDs are up: it will not rebalance data if one of them fails.`,
          subjects: target === null ? [] : [target],
          nodes: nodes.flatMap(({ name }) => (name === (setFor ?? target) ? name : [])),
          evidence: [{ node, text: `"ceph osd dump" shows the flag.${origin}` }],
          remedy: {
            text: 'Unset the flag when the maintenance is over.',
            confirmation: 'The maintenance for which noout was set is over.',
            steps: [{ node, title: 'Unset noout', command: unset }],
          },
        };
      });
    },
  },
  clock: {
    needs: ['clockOffset'],
    explanation: 'The clocks of the nodes differ.',
    fixSummary:
      'Check the time service with `timedatectl status`. The finding is a note from a difference of 0.1 seconds, a warning from 0.5 seconds, and an error from 2 seconds.',
    find: findDifferingClocks,
  },
});
