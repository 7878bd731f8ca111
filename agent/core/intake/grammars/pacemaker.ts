/** The text of `pcs status`, `crm status` and crm_mon, of Pacemaker 1.0 to 3 (lib/pengine/pe_output.c). Pure. */
import * as LINES from '../../tool-output/pacemaker-lines.ts';
import { DATE, pickTopic, type Grammar, type Groups, type LineForm, type ReadLine, type Trouble } from './grammar.ts';

const { NAME } = LINES;
const SUMMARY = { place: 0, isSingle: true } as const;
const NODES = { place: 1, begins: true } as const;
const RESOURCES = { place: 2, begins: true } as const;
const REST = { place: 3 } as const;

const toHeading = (pattern: string, opens: string): LineForm => ({
  ...REST,
  pattern: `${pattern}:`,
  opens,
  isSingle: true,
  begins: true,
});

const rateDc = ({ dc, state, toolMixed }: Groups) =>
  dc === undefined ? 'no-dc' : state === 'WITHOUT' ? 'no-quorum' : toolMixed ? 'mixed-versions' : undefined;

const LAST_CHANGE = String.raw`Last change: (?<since>\w{3} \w{3} \d\d? \S+ \d{4})(?: by (?<user>\S+))?(?: via (?<client>\S+))?(?: on (?<origin>\S+))?`;

const SUMMARY_FORMS: readonly LineForm[] = [
  { ...SUMMARY, pattern: String.raw`Cluster name:(?: (?<name>\S+))?`, begins: true },
  { ...SUMMARY, pattern: 'Cluster Summary:', begins: true, opens: 'summary' },
  { ...SUMMARY, pattern: '(?:Cluster Status|Status of pacemakerd):', isOpen: true, opens: 'summary' },
  { ...SUMMARY, pattern: 'WARNINGS:', begins: true, opens: 'warnings' },
  {
    ...SUMMARY,
    pattern: String.raw`Stack: (?:corosync|unknown|cman|classic openais|openais|Heartbeat|remote)(?: \([^()]*\))?`,
    begins: true,
    opens: 'summary',
  },
  {
    ...SUMMARY,
    pattern: String.raw`Current DC: (?:NONE|(?<dc>${NAME})(?<version>(?: \([^()]*\))*)(?: - (?<toolMixed>MIXED-VERSION )?partition (?<state>with|WITHOUT) quorum)?)`,
    begins: true,
    opens: 'summary',
    trouble: rateDc,
  },
  {
    ...SUMMARY,
    pattern: String.raw`Last updated:(?: ${DATE})?(?: on (?<local>\S+))?(?: ${LAST_CHANGE})?`,
    begins: true,
    opens: 'summary',
  },
  { pattern: LAST_CHANGE },
  { pattern: '(?:Last updated|Last change):', isOpen: true },
  { pattern: String.raw`Version: \d\S*|[=-]{4,}` },
  {
    pattern: String.raw`\d+ (?:nodes?(?: and \d+ resources?)?|resources?|resource instances?) configured(?:\.|, \w+ expected votes\.?| \([^()]*\)|: \d+ resources? DISABLED and \d+ BLOCKED from being started due to failures)?`,
  },
  {
    pattern: String.raw`\d+ of \d+ resource(?: instance)?s DISABLED and \d+ BLOCKED from`,
    isOpen: true,
    end: 'failures?',
  },
  {
    pattern:
      '(?:WARNING: |error: |Error: )?(?:No stonith devices and stonith-enabled is not false|Resource start-up disabled since no (?:STONITH|fencing) resources have been defined|Either configure some or disable (?:STONITH|fencing) with the (?:stonith|fencing)-enabled option|NOTE: Clusters with shared data need (?:STONITH|fencing) to ensure data integrity)',
    begins: true,
    trouble: 'no-fence-device',
  },
  { pattern: String.raw`(?:\*+ ?)?Resource management is DISABLED(?: ?\*+)?`, begins: true, trouble: 'paused' },
  { pattern: 'The cluster will (?:not attempt to start, stop or recover services|keep all resources stopped)' },
  { pattern: String.raw`(?=\S)`, isOpen: true, isFallback: true, below: 'warnings', trouble: 'message' },
];

const rateNode = ({ kind, state = '' }: Groups) =>
  pickTopic(state, {
    unclean: /UNCLEAN/,
    [kind === undefined ? 'offline' : 'remote-offline']: /^offline/i,
    pending: /pending/,
    standby: /standby/i,
    'node-maintenance': /maintenance/i,
    unhealthy: /health is (?:red|yellow)/i,
  });

const NODE_FORMS: readonly LineForm[] = [
  { ...NODES, pattern: '(?:Node List|Pacemaker Nodes):', isSingle: true, opens: 'nodes' },
  { ...NODES, pattern: LINES.NODE_LIST, isSingle: true, opens: 'nodes', trouble: rateNode },
  // `crm_mon --group-by-node` has these lines between the resources.
  {
    pattern: String.raw`${LINES.NODE}(?:, feature set (?<features>[^\s:]+))?:?`,
    begins: true,
    isSingle: true,
    opens: 'nodes',
    trouble: rateNode,
  },
  { pattern: 'Resources:', below: 'nodes' },
  // `pcs status nodes` prints these.
  {
    pattern: String.raw`(?<state>Online|Offline|Maintenance|Standby(?: with resource\(s\) running)?):(?<names>(?: ${NAME})*)`,
    below: 'nodes',
    isUnused: true,
    trouble: (groups) => (groups['names'] ? rateNode(groups) : undefined),
  },
];

const rateResource = ({ kind, names = '', state = '', toolFlags = '', toolRole = '' }: Groups) =>
  pickTopic(`${toolRole}${state}${toolFlags}`, {
    failed: /FAILED|blocked|failure ignored|^Stopped \((?:not installed|invalid parameter)/i,
    orphaned: /ORPHANED/,
    disabled: /disabled|target-role: ?Stopped/i,
    ...(kind === 'stonith' && { 'device-stopped': /^Stopped/ }),
    stopped: /^Stopped/,
    unmanaged: /unmanaged|maintenance/,
    unclean: /UNCLEAN/,
    changing: /^(?!Monitoring)\w+ing\b/,
  }) ?? (LINES.listNames(names).length > 1 ? 'several-nodes' : undefined);

const RESOURCE_FORMS: readonly LineForm[] = [
  {
    ...RESOURCES,
    pattern: '(?<kind>Full List of Resources|Active Resources|Inactive Resources):',
    isSingle: true,
    opens: 'resources',
  },
  { place: 2, pattern: 'No (?:active |inactive )?resources' },
  { ...RESOURCES, pattern: LINES.RESOURCE, trouble: rateResource },
  { ...RESOURCES, pattern: LINES.RESOURCE, isOpen: true, trouble: rateResource },
  { ...RESOURCES, pattern: LINES.COLLECTIVE },
  { place: 2, pattern: String.raw`Replica\[\d+\]` },
  { place: 2, pattern: LINES.ROLE_LIST, inherits: 'clone', trouble: (own) => rateResource({ ...own, names: '' }) },
];

/** The resource agents of ping, PostgreSQL and SAP HANA report their state in attributes. */
const rateAttribute = ({ name = '', toolRemark = '', value = '' }: Groups) =>
  toolRemark === ''
    ? pickTopic(`${name}=${value}`, {
        connectivity: /^(?:pingd?|default_ping_set)=0$/i,
        unhealthy: /^#health.*=(?:red|yellow)$/i,
        replication: /data-status=DISCONNECT$|-status=HS:alone$|=SFAIL$/i,
      })
    : 'connectivity';

const FAILED = { ...REST, begins: true, trouble: 'failed' } as const;
const TIMES = String.raw`exec=\d+ms`;
const AT = String.raw`at \w{3} \w{3} \d\d? \S+ \d{4}(?: after \S+)?`;

const REST_FORMS: readonly LineForm[] = [
  toHeading('Node Attributes', 'attributes'),
  toHeading('(?<kind>Migration Summary|Operations)', 'history'),
  toHeading('Failed (?:Resource )?Actions', 'failures'),
  toHeading('(?<kind>Failed|Pending) Fencing Actions', 'failures'),
  toHeading('(?<kind>Fencing History|Tickets|Negative Location Constraints)', 'other'),
  toHeading('PCSD Status', 'pcsd'),
  toHeading('Daemon Status', 'daemons'),
  { ...REST, pattern: LINES.NODE_HEADING },
  {
    ...REST,
    pattern: String.raw`(?<name>\S+) ?: (?<value>\S+)(?<toolRemark> ?: Connectivity is (?:lost|degraded \(Expected=\d+\)))?`,
    below: 'attributes',
    inherits: 'host',
    isUnused: true,
    trouble: rateAttribute,
  },
  {
    ...REST,
    pattern: String.raw`(?<name>\S+) ?: `,
    isOpen: true,
    below: 'attributes',
    needsBullet: true,
    isUnused: true,
  },
  {
    ...REST,
    pattern: String.raw`${LINES.FAIL_COUNT}(?: last-failure='(?<date>[^']*)')?:?`,
    inherits: 'host',
    trouble: ({ count = '0' }) => (count === '0' ? undefined : 'failed'),
  },
  { ...REST, pattern: String.raw`\(-?\d+\) \w+:`, isOpen: true, below: 'history', isUnused: true },
  { ...FAILED, pattern: LINES.FAILURE, isOpen: true, end: TIMES },
  { ...FAILED, pattern: LINES.OLD_FAILURE },
  { ...FAILED, pattern: LINES.WORDED_FAILURE, isOpen: true, end: AT },
  {
    ...REST,
    pattern: LINES.FENCING,
    isOpen: true,
    end: String.raw`(?:(?:completed|last-failed)='[^']*'|at \d{4}-\S+ \d\S+(?: [+-]\d\S+)?)(?: \(a later attempt [^()]*\))?`,
    begins: true,
    trouble({ state, toolAction }, _, text) {
      if (state !== 'successful' && !/a later attempt/i.test(text)) return 'fencing';
      return toolAction === 'unfencing' && state === 'successful' ? undefined : 'fenced';
    },
  },
  { ...REST, pattern: String.raw`${LINES.BAN}(?: \(\S+\))?` },
  {
    ...REST,
    pattern: String.raw`(?<node>${NAME})(?: \(\S+\))?: (?<state>Online|Offline|Unable to authenticate)`,
    below: 'pcsd',
    trouble: ({ state }) => (state === 'Online' ? undefined : 'pcsd'),
  },
  {
    ...REST,
    pattern: String.raw`(?<toolUnit>[a-z][\w-]*): (?<state>active|inactive|failed|activating|deactivating|unknown)/(?:enabled|disabled|masked)`,
    below: 'daemons',
    trouble: ({ state }) => (state === 'active' ? undefined : 'service-down'),
  },
  {
    pattern: String.raw`(?=\S)`,
    isOpen: true,
    isFallback: true,
    below: 'failures',
    needsBullet: true,
    trouble: 'message',
  },
];

/** Pacemaker prints the promoted instances first, so their line cannot have been cut off the end. */
function findUnpromoted(lines: readonly ReadLine[]): Trouble[] {
  const isRole = ({ form, groups }: ReadLine, roles: RegExp): boolean =>
    form.place === 2 && roles.test(groups['state'] ?? '');
  const starts = lines.flatMap(({ form }, index) => (form.pattern === LINES.COLLECTIVE ? index : []));
  return starts.flatMap((start, index) => {
    const own = lines.slice(start, starts[index + 1]);
    const subject = own[0]?.groups['kind']?.endsWith(' Set') ? own[0].groups['clone'] : undefined;
    const unpromoted = own.find((line) => isRole(line, /^(?:Slaves|Unpromoted)$/));
    return subject === undefined || unpromoted === undefined || own.some((line) => isRole(line, /Master|Promot/))
      ? []
      : { topic: 'unpromoted', subject, line: unpromoted.text, nodes: [] };
  });
}

/** A node that has had another ID keeps its old entry. That entry says nothing about the node. */
function rateDuplicates(troubles: readonly Trouble[], lines: readonly ReadLine[]): Trouble[] {
  const online = lines.flatMap(({ form, groups: { names, node, state = '' } }) =>
    form.opens === 'nodes' && /^online/i.test(state) ? LINES.listNames(names ?? node) : [],
  );
  const isDuplicate = ({ line, nodes, topic }: Trouble): boolean =>
    (topic === 'offline' || topic === 'unclean') &&
    /offline/i.test(line) &&
    nodes.length > 0 &&
    nodes.every((name) => online.includes(name));
  return troubles.map((trouble) => (isDuplicate(trouble) ? { ...trouble, topic: 'duplicate-node' } : trouble));
}

export const PACEMAKER: Grammar = {
  kind: 'pacemaker',
  tool: 'Pacemaker',
  command: /pcs|crm/,
  forms: [...SUMMARY_FORMS, ...NODE_FORMS, ...RESOURCE_FORMS, ...REST_FORMS],
  content:
    /Current DC: |Online: ?\[|Node:? .*: online|\((?:ocf|stonith|systemd|lsb|service):|(?:Masters|Promoted|Started): ?\[/,
  findTrouble: findUnpromoted,
  reviseTrouble: rateDuplicates,
};
