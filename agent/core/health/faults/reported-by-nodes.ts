/** The faults that a node finds by itself (node/). The part of the node that is affected decides the check. */
import type { HostFacts } from '../cluster/facts.ts';
import type { CheckId, Finding, Remedy } from '../finding.ts';
import type { LocalFix, NodeFinding } from '../node/fault.ts';
import { STORE_FAILED } from '../node/store-fault.ts';
import { annotate, type Fault } from './fault.ts';

const OF_NODE = { needs: [], severity: 'error', impact: 'redundancy', isInHeadline: true } as const;

const entry = (id: string, check: CheckId, explanation: string, more: Partial<Fault> = {}): Fault => ({
  ...OF_NODE,
  id: `node-${id}`,
  check,
  explanation,
  ...more,
});

/** Only the node itself can see these. */
export const NODE_FAULTS: readonly Fault[] = [
  entry(
    'failed',
    'quorum',
    'A service of the Ringmaster agent (pmxcfs, or its Corosync or bundled engine) has stopped or does not start.',
    {
      fix: 'repair',
    },
  ),
  entry(
    'starting',
    'quorum',
    'A service of the Ringmaster agent (pmxcfs, or its Corosync or bundled engine) is starting.',
    { allowsChanges: true },
  ),
  entry(
    'silent',
    'quorum',
    'A service of the Ringmaster agent (pmxcfs, or its Corosync or bundled engine) is running, but is not responding.',
    {
      precedesRepair: true,
    },
  ),
  entry(
    'port-taken',
    'quorum',
    'Corosync or the Ringmaster agent’s bundled engine cannot use its UDP port, usually because another program has taken it.',
    { precedesRepair: true },
  ),
  entry(
    'trouble',
    'configuration',
    'The Ringmaster agent on a node reports a fault that has no entry of its own in this list.',
  ),
  entry('database-damaged', 'configuration', 'pmxcfs cannot open its database.', { fix: 'repair' }),
  entry('not-mounted', 'configuration', 'pmxcfs is running, but /etc/pve is not mounted.', {
    allowsChanges: true,
    precedesRepair: true,
  }),
  entry('local-mode', 'configuration', 'The pmxcfs of the Ringmaster agent was started by hand with the option -l.', {
    precedesRepair: true,
  }),
  entry('backup-failed', 'configuration', 'The database of /etc/pve cannot be backed up.'),
  entry('address-broadcast', 'reboot', 'The address of the node is the broadcast address of its network.'),
  entry('folder-missing', 'reboot', 'A folder that corosync.conf names does not exist.', { precedesRepair: true }),
];

/**
 * The entry of each other id that a node reports, with the check that it fails. The rule of that entry sees the same fault from outside,
 * and its finding then takes the node's as an effect.
 */
export const SAME_FAULTS: Readonly<Record<string, readonly [fault: string, check: CheckId, fix?: Fault['fix']]>> = {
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

function findEntry(reported: string): Fault | undefined {
  if (!Object.hasOwn(SAME_FAULTS, reported)) return NODE_FAULTS.find(({ id }) => id === `node-${reported}`);
  const [id = '', check = 'quorum', fix] = SAME_FAULTS[reported] ?? [];
  return { ...OF_NODE, id, check, explanation: '', ...(fix && { fix }) };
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
    const sentences = lead !== null && { lead, detail: found.message, message: `${lead} ${found.message}` };
    return annotate(
      { ...found, ...sentences, nodes: [name], remedy, isFromNode: true },
      { ...known, check: check ?? known.check },
    );
  });
