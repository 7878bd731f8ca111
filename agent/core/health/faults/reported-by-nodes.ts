/** The faults that a node finds by itself (node/). The part of the node that is affected decides the check. */
import type { HostFacts } from '../cluster/facts.ts';
import { CHECK_IDS, type CheckId, type Finding } from '../finding.ts';
import type { NodeFinding } from '../node/fault.ts';
import { STORE_FAILED } from '../node/store-fault.ts';
import { annotate, type Fault } from './fault.ts';

type Entry = string | Pick<Fault, 'allowsChanges' | 'explanation'>;

const EXPLANATIONS: Readonly<Partial<Record<CheckId, Readonly<Record<string, Entry>>>>> = {
  quorum: {
    stopped: 'The cluster engine or pmxcfs was stopped.',
    failed: 'The cluster engine or pmxcfs has exited, or does not start.',
    starting: { explanation: 'The cluster engine or pmxcfs is starting.', allowsChanges: true },
    silent: 'The cluster engine or pmxcfs is running, but is not responding.',
    'bad-key': 'The cluster engine cannot use its key.',
    'not-listed': 'corosync.conf on the node does not list it.',
    'address-lost': 'No interface has the address that corosync.conf lists for the node.',
    'port-taken': 'Another program is using the UDP port of the cluster.',
    'port-closed': 'The cluster engine is not listening on its UDP port.',
    'port-blocked': 'The nodes reach each other, but not on the UDP port of the cluster.',
    'no-answer': 'The node gets no response from the other nodes.',
    'wrong-key': 'The node has a different cluster key than the others.',
    'conf-differs': 'The node has a different corosync.conf than the others.',
    'old-config': 'The node stays out of the cluster until it has the newer corosync.conf.',
  },
  configuration: {
    trouble: 'The node has reported a fault in its own words.',
    'database-damaged': 'pmxcfs cannot open its database.',
    'not-mounted': { explanation: 'pmxcfs is running, but /etc/pve is not mounted.', allowsChanges: true },
    'read-only': '/etc/pve refuses writes on this node, although it has quorum.',
    'store-failed': 'The node cannot store changes to /etc/pve on its disk.',
    'tree-hangs': 'Requests to /etc/pve time out.',
    'disk-read-only': 'A disk that holds cluster data is read-only.',
    'disk-full': 'A disk that holds cluster data is full.',
    'backup-failed': 'The database of /etc/pve cannot be backed up.',
    'timer-stopped': { explanation: 'The rollback timer of a change has stopped on the node.', allowsChanges: true },
  },
  management: { 'ssh-refused': 'The other nodes cannot log in to the node.' },
  reboot: {
    hostname: 'The host name differs from the node name.',
    unresolvable: 'A host name in corosync.conf does not resolve.',
    'local-address-loopback': 'The address of the node in corosync.conf resolves to a loopback address.',
    'local-address-absent': 'The node does not have its address from corosync.conf.',
    'local-missing': 'No entry of the nodelist matches the host.',
    'address-broadcast': 'The address of the node is the broadcast address of its network.',
    'folder-missing': 'A folder that corosync.conf names does not exist.',
  },
};

export const NODE_FAULTS: readonly Fault[] = CHECK_IDS.flatMap((check) =>
  Object.entries(EXPLANATIONS[check] ?? {}).map(([id, entry]) => ({
    id: `node-${id}`,
    releasedId: id,
    check,
    needs: [],
    severity: 'error',
    impact: 'redundancy',
    explains: check === 'quorum' ? ['node-absent'] : [],
    isInHeadline: true,
    ...(typeof entry === 'string' ? { explanation: entry } : entry),
    fix: 'remedy',
  })),
);

const PARTS: Readonly<Record<NodeFinding['part'], readonly [check: CheckId | null, lead: (name: string) => string]>> = {
  engine: ['quorum', (name) => `The cluster engine is down on ${name}. `],
  ring: ['quorum', (name) => `${name} is not in a quorate partition. `],
  files: ['configuration', (name) => `/etc/pve is not working on ${name}. `],
  machine: [null, () => ''],
};

/** Words the findings of a node for a reader who is elsewhere. */
export const ownFindings = ({ findings, name }: Pick<HostFacts, 'findings' | 'name'>): Finding[] =>
  findings.flatMap(({ part, sinceMs: _, ...found }) => {
    const [check, describe] = PARTS[part];
    const lead = found.id === STORE_FAILED ? `${name} cannot store changes to /etc/pve. ` : describe(name);
    // A newer agent may report a fault that this release does not know.
    const [entry] = [found.id, 'trouble'].flatMap((id) => NODE_FAULTS.filter(({ releasedId }) => releasedId === id));
    if (entry === undefined) return [];
    return annotate(
      { ...found, message: lead + found.message, nodes: [name] },
      { ...entry, check: check ?? entry.check },
    );
  });
