/** The faults that a node finds by itself (node/). The part of the node that is affected decides the check. */
import type { HostFacts } from '../cluster/facts.ts';
import type { CheckId, Finding, Remedy } from '../finding.ts';
import type { LocalFix, NodeFinding } from '../node/fault.ts';
import { STORE_FAILED } from '../node/store-fault.ts';
import { annotate, type Fault } from './fault.ts';
import type { FaultId, NodeFindingId } from '../finding-ids.ts';

const OF_NODE = { needs: [], severity: 'error', impact: 'redundancy', isInHeadline: true } as const;

/** Only the node itself can see these. */
export const NODE_FAULTS: readonly Fault[] = [
  {
    ...OF_NODE,
    id: 'node-failed',
    check: 'quorum',
    explanation:
      'A service of the Ringmaster agent (pmxcfs, or its Corosync or bundled engine) has stopped or does not start.',
    fixSummary: '*Repair* starts the service. If it fails again, `pvecm status` on that node shows why.',
    fix: 'repair',
  },
  {
    ...OF_NODE,
    id: 'node-starting',
    check: 'quorum',
    explanation: 'A service of the Ringmaster agent (pmxcfs, or its Corosync or bundled engine) is starting.',
    fixSummary: 'Wait a minute. If it does not finish starting, `journalctl -b -e` on that node shows what delays it.',
    allowsChanges: true,
  },
  {
    ...OF_NODE,
    id: 'node-silent',
    check: 'quorum',
    explanation:
      'A service of the Ringmaster agent (pmxcfs, or its Corosync or bundled engine) is running, but is not responding.',
    fixSummary: '*Repair* resumes the process if it is suspended, or restarts it.',
    precedesRepair: true,
  },
  {
    ...OF_NODE,
    id: 'node-port-taken',
    check: 'quorum',
    explanation:
      'Corosync or the Ringmaster agent’s bundled engine cannot use its UDP port, usually because another program has taken it.',
    fixSummary:
      '*Repair* stops that program after your confirmation, and restarts Corosync or the bundled engine. If the program is a service, also disable it or give it another port.',
    precedesRepair: true,
  },
  {
    ...OF_NODE,
    id: 'node-trouble',
    check: 'configuration',
    explanation: 'The Ringmaster agent on a node reports a fault that has no entry of its own in this list.',
    fixSummary: 'Follow the advice in the finding.',
  },
  {
    ...OF_NODE,
    id: 'node-database-damaged',
    check: 'configuration',
    explanation: 'pmxcfs cannot open its database.',
    fixSummary:
      '*Repair* moves the database aside, and the node fetches `/etc/pve` from the others. See [Corrupt database](recovery.md#corrupt-database).',
    fix: 'repair',
  },
  {
    ...OF_NODE,
    id: 'node-not-mounted',
    check: 'configuration',
    explanation: 'pmxcfs is running, but /etc/pve is not mounted.',
    fixSummary:
      'The finding gives the reason, such as a missing `/dev/fuse`. *Repair* restarts pmxcfs, which mounts the directory again.',
    allowsChanges: true,
    precedesRepair: true,
  },
  {
    ...OF_NODE,
    id: 'node-local-mode',
    check: 'configuration',
    explanation: 'The pmxcfs of the Ringmaster agent was started by hand with the option -l.',
    fixSummary:
      '*Repair* ends that process and starts the service. If the cluster has changed files meanwhile, its copy of `/etc/pve` wins, and the local changes are set aside.',
    precedesRepair: true,
  },
  {
    ...OF_NODE,
    id: 'node-backup-failed',
    check: 'configuration',
    explanation: 'The database of /etc/pve cannot be backed up.',
    fixSummary:
      'Fix the cause that the finding names, which is usually a full disk under `/var/lib/ringmaster/tree/backup`.',
  },
  {
    ...OF_NODE,
    id: 'node-address-broadcast',
    check: 'reboot',
    explanation: 'The address of the node is the broadcast address of its network.',
    fixSummary: 'Check the prefix length with `ip address`, and correct it in the network configuration.',
  },
  {
    ...OF_NODE,
    id: 'node-folder-missing',
    check: 'reboot',
    explanation: 'A folder that corosync.conf names does not exist.',
    fixSummary: '*Repair* creates the directory. Corosync does not start without it.',
    precedesRepair: true,
  },
];

/**
 * The entry of each other id that a node reports, with the check that it fails. The rule of that entry sees the same fault from outside,
 * and its finding then takes the node's as an effect.
 */
export const SAME_FAULTS: Readonly<
  Partial<Record<NodeFindingId, readonly [fault: FaultId, check: CheckId, fix?: Fault['fix']]>>
> = {
  stopped: ['node-failed', 'quorum', 'repair'],
  held: ['node-held', 'quorum', 'repair'],
  'port-closed': ['node-port-taken', 'quorum'],
  'bad-key': ['key-invalid', 'quorum', 'repair'],
  'wrong-key': ['keys-differ', 'quorum', 'repair'],
  'conf-differs': ['drift', 'quorum', 'repair'],
  'old-config': ['drift', 'quorum', 'repair'],
  'not-listed': ['address', 'quorum'],
  'address-lost': ['address', 'quorum', 'repair'],
  'port-blocked': ['link-down', 'quorum', 'diagnosis'],
  'no-answer': ['no-quorum', 'quorum'],
  'read-only': ['read-only', 'configuration'],
  [STORE_FAILED]: ['store-failed', 'configuration'],
  'tree-hangs': ['tree-hangs', 'configuration'],
  'disk-read-only': ['disk-read-only', 'configuration'],
  'disk-full': ['disk-full', 'configuration'],
  'timer-stopped': ['timer-stopped', 'configuration'],
  'ssh-refused': ['login-failed', 'management'],
  hostname: ['host-renamed', 'reboot'],
  unresolvable: ['ring-name-unresolvable', 'reboot', 'repair'],
  'local-address-loopback': ['ring-name-loopback', 'reboot', 'repair'],
  'local-address-absent': ['address', 'reboot'],
  'local-missing': ['address', 'reboot'],
};

function findEntry(reported: NodeFindingId): Fault | undefined {
  if (!Object.hasOwn(SAME_FAULTS, reported)) return NODE_FAULTS.find(({ id }) => id === `node-${reported}`);
  const [id = 'node-trouble', check = 'quorum', fix] = SAME_FAULTS[reported] ?? [];
  return { ...OF_NODE, id, check, explanation: '', fixSummary: '', ...(fix && { fix }) };
}

const PARTS: Readonly<
  Record<NodeFinding['part'], readonly [check: CheckId | null, lead: (name: string) => string | null]>
> = {
  engine: ['quorum', (name) => `The cluster engine is down on ${name}.`],
  ring: ['quorum', (name) => `${name} is not in a quorate partition.`],
  files: ['configuration', (name) => `/etc/pve is not working on ${name}.`],
  machine: [null, () => null],
};

export const toRemedy = ({ steps, ...fix }: LocalFix, node: string): Remedy => ({
  ...fix,
  ...(steps.length > 0 && { steps: steps.map((step) => ({ node, ...step })) }),
});

/** Words the findings of a node for a reader who is elsewhere. */
export const ownFindings = ({ findings, name }: Pick<HostFacts, 'findings' | 'name'>): Finding[] =>
  findings.flatMap(({ clauses: _, localFix, part, sinceMs: __, ...found }) => {
    const [check, describe] = PARTS[part];
    const lead = found.id === STORE_FAILED ? `${name} cannot store changes to /etc/pve.` : describe(name);
    // A newer agent may report a fault that this release does not know.
    const known = findEntry(found.id) ?? findEntry('trouble');
    if (known === undefined) return [];
    const remedy = localFix === undefined ? found.remedy : toRemedy(localFix, name);
    // A node does not name itself in its own sentences.
    const sentences =
      lead === null
        ? { cause: `${name}: ${found.lead}` }
        : { lead, detail: found.message, message: `${lead} ${found.message}` };
    return annotate(
      { ...found, ...sentences, nodes: [name], remedy, isFromNode: true },
      { ...known, check: check ?? known.check },
    );
  });
