/** Rewrites the text of `pcs status`, `crm status` or crm_mon of Pacemaker 1.1 to 3 as the XML that status.ts reads. Pure. */
import { FAILURE, RESOURCE_LINE, WORDED_FAILURE } from '../tool-output/pacemaker-lines.ts';
import { escaped } from './xml.ts';

interface Tag {
  readonly name: string;
  readonly values: Record<string, boolean | string | undefined>;
  readonly children: Tag[];
}

const tag = (name: string, values: Tag['values'] = {}, children: Tag[] = []): Tag => ({ name, values, children });

function toXml({ children, name, values }: Tag): string {
  const pairs = Object.entries(values).map(([key, value]) =>
    value === undefined ? '' : ` ${key}="${escaped(`${value}`)}"`,
  );
  return `<${name}${pairs.join('')}>${children.map(toXml).join('')}</${name}>`;
}

interface Line {
  readonly depth: number;
  readonly text: string;
}

/** Mail wraps long lines, and older versions print a failed action in two. */
const isUnfinished = (text: string, next: string): boolean =>
  /\[[^\]]*$/.test(text) ||
  (text.startsWith('Current DC: ') && !/quorum|NONE/.test(text) && /quorum/.test(next)) ||
  (/\((?:ocf|stonith|systemd|lsb):\S+\):?(?:\s+(?:Started|FAILED|Master|Slave))?$/.test(text) && !/[:[]/.test(next)) ||
  (/(?:call|delegate)=/.test(text) && /^[\w-]+=/.test(next));

/** The limit keeps every pattern fast. */
const MAX_LINE = 2_000;

function toLines(text: string): Line[] {
  const lines: Line[] = [];
  for (const raw of text.replaceAll('\t', '    ').split('\n')) {
    const own = raw
      .slice(0, MAX_LINE)
      .trim()
      .replace(/^[*•-] +/, '');
    const last = lines.at(-1);
    if (own === '') continue;
    if (last !== undefined && last.text.length < MAX_LINE && isUnfinished(last.text, own))
      lines[lines.length - 1] = { ...last, text: `${last.text} ${own}` };
    else lines.push({ depth: raw.search(/\S/), text: own });
  }
  return lines;
}

const NAME = /^\w[\w.-]{0,252}$/;
const listNames = (text: string): string[] => text.split(/\s+/).filter((word) => NAME.test(word.replace(/@.*/, '')));

function toNode(kind: string, word: string, id: string | undefined, state: string): Tag {
  const [name = '', host] = word.split('@');
  const isGuest = /^(?:Guest|Container)/.test(kind) || host !== undefined;
  return tag('node', {
    name,
    id: /^\d+$/.test(id ?? '') ? id : undefined,
    type: isGuest || kind.startsWith('Remote') ? 'remote' : 'member',
    // The text does not name the resource that runs a guest node.
    id_as_resource: isGuest ? name : undefined,
    online: !/offline/i.test(state),
    unclean: state.includes('UNCLEAN'),
    pending: state.includes('pending'),
    standby: state.includes('standby') && !state.includes('on-fail'),
    standby_onfail: state.includes('on-fail'),
    maintenance: state.includes('maintenance'),
    health: /health is RED/.test(state) ? 'red' : undefined,
  });
}

function readNodes({ text }: Line): Tag[] {
  const [, kind = '', state = '', names] = /^(Remote|Guest|Container|)(Online|OFFLINE): \[(.*)\]/.exec(text) ?? [];
  if (names !== undefined) return listNames(names).map((name) => toNode(kind, name, undefined, state));
  const [, own = '', name, id, words = ''] =
    /^(Remote|Guest|Container|)Node:? ([\w.@-]+)(?: \(([\w.-]+)\))?: ((?:UNCLEAN|OFFLINE|online|standby|pending|maintenance).*)/.exec(
      text,
    ) ?? [];
  return name === undefined ? [] : [toNode(own, name, id, words)];
}

const PENDING = /\b(?:Starting|Stopping|Migrating|Promoting|Demoting)\b/;
const STATE_WORDS = /^(?:ORPHANED|Started|Stopped|FAILED|Master|Slave|Promoted|Unpromoted|Monitoring|\w+ing$)/;

/** `state`: the words after the agent, such as `FAILED hp1 (blocked)`. `outer`: the flags of its group and clone. */
function toResource(id: string, agent: string, state: string, outer: string): Tag {
  const flags = `${state.match(/\([^()]*\)/g)?.join() ?? ''} ${outer}`;
  const words = state.replace(/\([^()]*\)/g, ' ').trim();
  const several = /\[(.*)\]/.exec(words)?.[1];
  const [first] = words.split(/\s+/).filter((word) => !/^[A-Z]/.test(word) || !STATE_WORDS.test(word));
  const nodes = words.startsWith('Stopped') ? [] : listNames(several ?? first ?? '');
  const role = /\b(?:Stopped|Master|Slave|Promoted|Unpromoted)\b/.exec(words)?.[0] ?? 'Started';
  return tag(
    'resource',
    {
      id,
      resource_agent: agent,
      role,
      pending: PENDING.exec(words)?.[0],
      target_role: /disabled/.test(flags) ? 'Stopped' : /target-role: ?(\w+)/.exec(flags)?.[1],
      active: nodes.length > 0,
      blocked: /blocked/.test(flags),
      managed: !/unmanaged|maintenance|blocked/.test(flags),
      maintenance: /maintenance/.test(flags),
      failed: state.includes('FAILED'),
      failure_ignored: /failure ignored/.test(flags),
    },
    nodes.map((name) => tag('node', { name })),
  );
}

const COLLECTIVE =
  /^(Resource Group|Clone Set|Master\/Slave Set|(?:\w+ )?[Cc]ontainer(?: bundle)?(?: set)?): ([\w.:-]+)(?: \[([^\]]*)\])?(.*)/;
const ROLE_LIST = /^(Started|Stopped|Masters|Slaves|Promoted|Unpromoted)( \([a-z ]+\))?: \[(.*)\]/;

interface Open {
  readonly tag: Tag;
  readonly depth: number;
  /** The resource in a clone. */
  readonly inner: string;
  readonly flags: string;
}

/** A copy may have lost its indentation. The members of a group then count as single resources. */
function readResources(lines: readonly Line[], isPaused: boolean): Tag {
  const root = tag('resources');
  const singles = new Set<string>();
  let open: Open[] = [];
  for (const { depth, text } of lines) {
    const [, kind, id = '', inner = '', flags = ''] = COLLECTIVE.exec(text) ?? [];
    const [, role, roleFlags = '', names = ''] = ROLE_LIST.exec(text) ?? [];
    const [, own = '', agent = '', state] = RESOURCE_LINE.exec(text) ?? [];
    if (kind === undefined && role === undefined && state === undefined) continue;
    const isInside = ({ depth: outer, inner: name, tag: { name: type, values } }: Open): boolean =>
      depth > outer ||
      (type === 'clone' && (role !== undefined || own.replace(/:\d+$/, '') === name)) ||
      (type === 'bundle' && own.startsWith(`${values['id']}-`));
    open = open.filter(isInside);
    const parent = open.at(-1)?.tag ?? root;
    const outer = `${open.map((own) => own.flags).join()} ${isPaused ? 'unmanaged' : ''}`;
    const add = (resource: Tag): void => void parent.children.push(resource);
    if (kind !== undefined) {
      const name = kind === 'Resource Group' ? 'group' : kind.endsWith(' Set') ? 'clone' : 'bundle';
      const added = tag(name, { id, multi_state: kind.startsWith('Master') || flags.includes('promotable') });
      add(added);
      // A group is unmanaged as soon as one member is, and each member has its own flags.
      open.push({ tag: added, depth, inner: inner || id, flags: name === 'group' ? '' : flags });
    } else if (role !== undefined && parent.name === 'clone') {
      const word = `${role.replace(/s$/, '')}${roleFlags}`;
      for (const node of listNames(names)) add(toResource(open.at(-1)?.inner ?? '', '', `${word} ${node}`, outer));
    } else if (state !== undefined && !state.startsWith('ORPHANED')) {
      // The short form of a bundle has one line for each replica, which stands for the resource in it.
      const isReplica =
        parent.name === 'bundle' && own.replace(/-(?:(?:docker|podman)-)?\d+$/, '') === parent.values['id'];
      const isShort = isReplica && !agent.endsWith(':remote') && !/-(?:docker|podman)-\d+$/.test(own);
      if (open.every((outerOne) => outerOne.tag.name === 'group') && singles.has(own)) continue;
      singles.add(own);
      add(toResource(isShort ? `${parent.values['id']}` : own, agent, state, outer));
    }
  }
  return root;
}

function readFailure({ text }: Line): Tag[] {
  const [, id, operation, node, result, oldNode, oldResult] = FAILURE.exec(text) ?? [];
  if (id !== undefined) {
    const status = /status='?([\w ]+)/.exec(text)?.[1];
    const reason = /exit-?reason='(.*?)'(?:,|$)/.exec(text)?.[1]?.replace(/^none$/, '');
    const exitstatus = /^Timed Out$/i.test(status ?? '') ? status : (result ?? oldResult);
    return [
      tag('failure', { op_key: `${id}_${operation}_0`, node: node ?? oldNode, exitstatus, exitreason: reason, status }),
    ];
  }
  const [, resource, task, on, returned, status, reason] = WORDED_FAILURE.exec(text) ?? [];
  if (resource === undefined) return [];
  const exitreason = reason ?? / because '(.*)' at /.exec(text)?.[1];
  const key = `${resource}_${task === 'probe' ? 'monitor' : task}_0`;
  return [
    tag('failure', { op_key: key, node: on, exitstatus: returned ?? status, exitreason, status: status ?? 'complete' }),
  ];
}

/** A failure that a later attempt has overcome is left out. */
function readFencing({ text }: Line): Tag[] {
  const [, target, state, reason] =
    /^(?:reboot|turning off|off|fencing) of ([\w.-]+) .*?\b(failed|pending|successful)\b(?: \((.*?)\)(?::| at))?/.exec(
      text,
    ) ?? [];
  if (target === undefined || text.includes('a later attempt')) return [];
  const delegate = /delegate=([^,]*)/.exec(text)?.[1];
  return [
    tag('fence_event', { target, status: state === 'successful' ? 'success' : state, 'exit-reason': reason, delegate }),
  ];
}

/** `crm_mon -f` and `pcs status --full` have the fail counts, and `crm_mon -L` and that have the bans. */
function readHistory(lines: readonly Line[]): Tag[] {
  const nodes: Tag[] = [];
  for (const { text } of lines) {
    const name = /^Node:? ([\w.-]+)(?:@\S*)?(?: \(\S+\))?:$/.exec(text)?.[1];
    const [, id, threshold, count] = /^([\w.:-]+): migration-threshold=(\w+) fail-count=(\w+)/.exec(text) ?? [];
    if (name !== undefined) nodes.push(tag('node', { name }));
    if (id !== undefined)
      nodes
        .at(-1)
        ?.children.push(tag('resource_history', { id, 'migration-threshold': threshold, 'fail-count': count }));
  }
  return nodes;
}

function readBan({ text }: Line): Tag[] {
  const [, id, resource, role, node] = /^(\S+)\s+prevents (\S+) from running (as \w+ )?on ([\w.-]+)/.exec(text) ?? [];
  return id === undefined ? [] : [tag('ban', { id, resource, node, 'promoted-only': role !== undefined })];
}

const listAll = (own: Tag): Tag[] => [own, ...own.children.flatMap(listAll)];

/**
 * Without the line "Current DC", the DC has an empty name. `unknownId` goes to each node whose id the text lacks.
 */
export function statusTextToXml(text: string, unknownId: number): string {
  const lines = toLines(text);
  const [, dc = '', rest = ''] = lines.map((line) => /^Current DC: (\S+)(.*)/.exec(line.text)).find(Boolean) ?? [];
  const isPaused = text.includes('Resource management is DISABLED');
  const resources = readResources(lines, isPaused && !text.includes('keep all resources stopped'));
  const failures = lines.flatMap(readFailure);
  const placed = listAll(resources);
  const nodes = lines.flatMap(readNodes);
  const hosts = placed.flatMap(({ name, values }) => (name === 'node' ? `${values['name']}` : []));
  const remotes = placed.flatMap(({ values }) => (/:remote$/.test(`${values['resource_agent']}`) ? values['id'] : []));
  const implied = [...(dc === 'NONE' ? [] : listNames(dc)), ...(/Online: \[|: online/.test(text) ? [] : hosts)].map(
    (name) => toNode(remotes.includes(name) ? 'Remote' : '', name, undefined, ''),
  );
  // Older versions call a resource unmanaged that has failed to stop.
  for (const { values } of placed)
    if (values['failed'] === true && values['managed'] === false && !isPaused)
      values['blocked'] ||= failures.some((failure) => failure.values['op_key'] === `${values['id']}_stop_0`);
  const listed = [...Map.groupBy([...implied, ...nodes], ({ values }) => values['name']).values()].flatMap((same) =>
    same.slice(-1).map(({ values }) => tag('node', { ...values, id: values['id'] ?? `${unknownId}` })),
  );
  const stopsAll = text.includes('keep all resources stopped');
  return toXml(
    tag('crm_mon', {}, [
      tag('summary', {}, [
        tag('current_dc', {
          present: dc !== 'NONE',
          name: dc,
          with_quorum: dc !== 'NONE' && !rest.includes('WITHOUT'),
        }),
        tag('cluster_options', { 'maintenance-mode': isPaused && !stopsAll, 'stop-all-resources': stopsAll }),
      ]),
      tag('nodes', {}, listed),
      resources,
      tag('node_history', {}, readHistory(lines)),
      tag('failures', {}, failures),
      tag('fence_history', {}, lines.flatMap(readFencing)),
      tag('bans', {}, lines.flatMap(readBan)),
    ]),
  );
}
