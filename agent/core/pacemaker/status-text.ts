/** Rewrites the text of `pcs status`, `crm status` or crm_mon of Pacemaker 1.1 to 3 as the XML that status.ts reads. intake/grammars has tidied it. Pure. */
import * as LINES from '../tool-output/pacemaker-lines.ts';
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

type Groups = Readonly<Record<string, string | undefined>>;

function toReader(source: string): (line: Line) => Groups | undefined {
  const pattern = new RegExp(`^${source}`);
  return ({ text }) => pattern.exec(text)?.groups;
}

const asNode = toReader(LINES.NODE);
const asNodeList = toReader(LINES.NODE_LIST);
const asNodeHeading = toReader(`${LINES.NODE_HEADING}$`);
const asResource = toReader(LINES.RESOURCE);
const asCollective = toReader(LINES.COLLECTIVE);
const asRoleList = toReader(LINES.ROLE_LIST);
const asFailures = [LINES.FAILURE, LINES.OLD_FAILURE, LINES.WORDED_FAILURE].map(toReader);
const asFencing = toReader(LINES.FENCING);
const asFailCount = toReader(LINES.FAIL_COUNT);
const asBan = toReader(LINES.BAN);

const { listNames } = LINES;

function toNode(word: string, { id, kind = '', state = '' }: Groups = {}): Tag {
  const [name = '', host] = word.split('@');
  const isGuest = /^(?:Guest|Container)/.test(kind) || host !== undefined;
  return tag('node', {
    name,
    id: /^\d+$/.test(id ?? '') ? id : undefined,
    type: isGuest || kind === 'Remote' ? 'remote' : 'member',
    // The text does not name the resource that runs a guest node.
    id_as_resource: isGuest ? name : undefined,
    online: !/offline/i.test(state),
    unclean: state.includes('UNCLEAN'),
    pending: state.includes('pending'),
    standby: state.includes('standby') && !state.includes('on-fail'),
    standby_onfail: state.includes('on-fail'),
    maintenance: state.includes('maintenance'),
    health: /health is red/i.test(state) ? 'red' : undefined,
  });
}

function readNodes(line: Line): Tag[] {
  const groups = asNodeList(line) ?? asNode(line);
  return listNames(groups?.['names'] ?? groups?.['node']).map((name) => toNode(name, groups));
}

/** `outer`: the flags of its clone. Returns nothing for a resource that is active on a node which the line does not name. */
function toResource(id: string, groups: Groups, outer: string): Tag[] {
  const { agent, kind, names, node, state = '', toolFlags = '', toolRole = '' } = groups;
  const flags = `${toolRole}${toolFlags.replace(/\[.*\]/, '')} ${outer}`;
  // A failure on several nodes does not show that the resource runs on them.
  const nodes = state === 'Stopped' ? [] : listNames(names ?? node).slice(0, state.includes('FAILED') ? 1 : undefined);
  if (nodes.length === 0 && state !== 'Stopped' && state !== 'FAILED') return [];
  const values = {
    id,
    resource_agent: kind === undefined ? '' : `${kind}:${agent}`,
    role: /Stopped|Master|Slave|Promoted|Unpromoted/.exec(state)?.[0] ?? 'Started',
    pending: /Starting|Stopping|Migrating|Promoting|Demoting/.exec(`${state} ${flags}`)?.[0],
    target_role: /disabled/.test(flags) ? 'Stopped' : /target-role: ?(\w+)/.exec(flags)?.[1],
    active: nodes.length > 0,
    blocked: /blocked/.test(flags),
    managed: !/unmanaged|maintenance|blocked/.test(flags),
    maintenance: /maintenance/.test(flags),
    failed: `${state}${flags}`.includes('FAILED'),
    failure_ignored: /failure ignored/.test(flags),
  };
  return [
    tag(
      'resource',
      values,
      nodes.map((name) => tag('node', { name })),
    ),
  ];
}

interface Open {
  readonly tag: Tag;
  readonly depth: number;
  /** The resource in a clone. */
  readonly inner: string;
  readonly flags: string;
}

const listAll = (own: Tag): Tag[] => [own, ...own.children.flatMap(listAll)];

/** A copy may have lost its indentation. The members of a group then count as single resources. */
function readResources(lines: readonly Line[], isPaused: boolean): Tag {
  const root = tag('resources');
  const singles = new Set<string>();
  let open: Open[] = [];
  for (const line of lines) {
    const { depth } = line;
    const collective = asCollective(line);
    const roles = asRoleList(line);
    const single = asResource(line);
    if ((collective ?? roles ?? single) === undefined) {
      // Lines are missing here, so the next ones may belong to another group or clone.
      if (line.text !== '...') continue;
      for (const { tag: own } of open) own.values['isCut'] = true;
      open = [];
      continue;
    }
    const id = single?.['resource'] ?? '';
    const isInside = ({ depth: outer, inner: name, tag: { name: type, values } }: Open): boolean =>
      (type === 'clone' && roles !== undefined) ||
      (roles === undefined && depth > outer) ||
      (type === 'clone' && id.replace(/:\d+$/, '') === name) ||
      (type === 'bundle' && id.startsWith(`${values['id']}-`));
    open = open.filter(isInside);
    const parent = open.at(-1)?.tag ?? root;
    const outer = `${open.map((own) => own.flags).join()} ${isPaused ? 'unmanaged' : ''}`;
    if (collective !== undefined) {
      const { clone, id: own = '', kind = '', toolFlags = '' } = collective;
      const name = kind === 'Resource Group' ? 'group' : kind.endsWith(' Set') ? 'clone' : 'bundle';
      const added = tag(name, { id: own, multi_state: kind.startsWith('Master') || toolFlags.includes('promotable') });
      parent.children.push(added);
      // A group is unmanaged as soon as one member is, and each member has its own flags.
      open.push({ tag: added, depth, inner: clone ?? own, flags: name === 'group' ? '' : toolFlags });
    } else if (roles !== undefined && parent.name === 'clone') {
      const { names, state = '', toolFlags } = roles;
      for (const node of listNames(names))
        parent.children.push(
          ...toResource(open.at(-1)?.inner ?? '', { node, state: state.replace(/s$/, ''), toolFlags }, outer),
        );
    } else if (single !== undefined && single['state']?.startsWith('ORPHANED') !== true) {
      // The short form of a bundle has one line for each replica, which stands for the resource in it.
      const isReplica =
        parent.name === 'bundle' && id.replace(/-(?:(?:docker|podman)-)?\d+$/, '') === parent.values['id'];
      const isShort = isReplica && !/:remote$/i.test(single['agent'] ?? '') && !/-(?:docker|podman)-\d+$/.test(id);
      if (open.every((outerOne) => outerOne.tag.name === 'group') && singles.has(id)) continue;
      singles.add(id);
      parent.children.push(...toResource(isShort ? `${parent.values['id']}` : id, single, outer));
    }
  }
  return root;
}

/**
 * A clone that does not serve may only lack some lines: people shorten their copies, and "Inactive Resources" leaves the active
 * instances out. It counts only if the text has as many instances as nodes are online, or has gone on to the next section.
 */
function withoutIncompleteClones(resources: Tag, lines: readonly Line[], online: number): Tag {
  const text = lines.map((line) => line.text).join('\n');
  const isWhole = /^Active Resources:\n(?:(?!\.\.\.)[^])*^[A-Z][\w ]+:$/m.test(text);
  const isTelling = (own: Tag): boolean => {
    if (own.name !== 'clone' && own.name !== 'bundle') return true;
    const instances = listAll(own).filter(({ name }) => name === 'resource');
    const serves = ({ values: { active, failed, role } }: Tag): boolean =>
      active === true &&
      failed !== true &&
      (own.values['multi_state'] !== true || role === 'Master' || role === 'Promoted');
    const count = Math.max(
      0,
      ...[...Map.groupBy(instances, ({ values }) => values['id']).values()].map(({ length }) => length),
    );
    const isCut = own.values['isCut'] === true || text.includes('Inactive Resources:');
    return (
      instances.some(serves) || (!isCut && (isWhole || (online > 0 && Math.max(count, own.children.length) >= online)))
    );
  };
  return { ...resources, children: resources.children.filter(isTelling) };
}

function readFailure(line: Line): Tag[] {
  const { text } = line;
  const { node, resource, result, toolOperation } = asFailures.map((read) => read(line)).find(Boolean) ?? {};
  if (resource === undefined) return [];
  const [, notExecuted, why] = /could not be executed \(([^:)]*)(?:: (.*))?\)/i.exec(text) ?? [];
  const status = /status='?([\w ]+)/i.exec(text)?.[1] ?? notExecuted ?? 'complete';
  const toolReason = /exit-?reason='(.*?)'(?:,|$)|returned '[^']*' \((.*)\) at | because '(.*)' at /i
    .exec(text)
    ?.slice(1)
    .join('');
  return [
    tag('failure', {
      op_key: `${resource}_${toolOperation === 'probe' ? 'monitor' : toolOperation}_0`,
      node,
      exitstatus: /^Timed Out$/i.test(status) ? status : (result ?? status),
      exitreason: why ?? toolReason?.replace(/^none$/i, ''),
      status,
    }),
  ];
}

/** A failure that a later attempt has overcome is left out. */
function readFencing(line: Line): Tag[] {
  const { text } = line;
  const { node: target, state } = asFencing(line) ?? {};
  if (target === undefined || /^unfencing|a later attempt/i.test(text)) return [];
  const reason = /failed \((.*?)\)(?::| at)/.exec(text)?.[1];
  const delegate = /delegate=([^,]*)/i.exec(text)?.[1];
  return [
    tag('fence_event', { target, status: state === 'successful' ? 'success' : state, 'exit-reason': reason, delegate }),
  ];
}

/** `crm_mon -f` and `pcs status --full` have the fail counts, and `crm_mon -L` and that have the bans. */
function readHistory(lines: readonly Line[]): Tag[] {
  const nodes: Tag[] = [];
  for (const line of lines) {
    const name = asNodeHeading(line)?.['host']?.replace(/@.*/, '');
    const { count, resource: id, threshold } = asFailCount(line) ?? {};
    if (name !== undefined || line.text === '...') nodes.push(tag('node', { name }));
    if (count !== undefined)
      nodes
        .at(-1)
        ?.children.push(tag('resource_history', { id, 'migration-threshold': threshold, 'fail-count': count }));
  }
  return nodes.filter(({ values }) => values['name'] !== undefined);
}

function readBan(line: Line): Tag[] {
  const { id, node, resource, toolRole } = asBan(line) ?? {};
  return id === undefined ? [] : [tag('ban', { id, resource, node, 'promoted-only': toolRole !== undefined })];
}

/** Without a whole line "Current DC", the DC has an empty name. `unknownId` goes to each node whose id the text lacks. */
export function statusTextToXml(text: string, unknownId: number): string {
  const lines = text.split('\n').map((raw) => ({ depth: raw.search(/\S/), text: raw.trim() }));
  const [, dc = '', rest = ''] = /^ *Current DC: (NONE|\S+(?= .*quorum))(.*)/m.exec(text) ?? [];
  const isPaused = text.includes('Resource management is DISABLED');
  const stopsAll = text.includes('keep all resources stopped');
  const nodes = lines.flatMap(readNodes);
  const online = nodes.filter(({ values }) => values['online'] === true && values['type'] === 'member').length;
  const resources = withoutIncompleteClones(readResources(lines, isPaused && !stopsAll), lines, online);
  const failures = lines.flatMap(readFailure);
  const placed = listAll(resources);
  const hosts = placed.flatMap(({ name, values }) => (name === 'node' ? `${values['name']}` : []));
  const remotes = placed.flatMap(({ values }) => (/:remote$/i.test(`${values['resource_agent']}`) ? values['id'] : []));
  // The node of a resource is online, unless the resource is unclean or unmanaged.
  const areOnline = !/Online: ?\[|: online|UNCLEAN\)|unmanaged|maintenance/.test(text);
  const implied = [...(dc === 'NONE' ? [] : listNames(dc)), ...(areOnline ? hosts : [])].map((name) =>
    toNode(name, { kind: remotes.includes(name) ? 'Remote' : '' }),
  );
  // Older versions call a resource unmanaged that has failed to stop.
  for (const { values } of placed)
    if (values['failed'] === true && values['managed'] === false && !isPaused)
      values['blocked'] ||= failures.some((failure) => failure.values['op_key'] === `${values['id']}_stop_0`);
  const listed = [...Map.groupBy([...implied, ...nodes], ({ values }) => values['name']).values()].flatMap((same) =>
    same.slice(-1).map(({ values }) => tag('node', { ...values, id: values['id'] ?? `${unknownId}` })),
  );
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
