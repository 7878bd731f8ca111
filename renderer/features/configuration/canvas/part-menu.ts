/** The context menus of the canvas: first what edits the draft, and then what a running cluster offers for the part. */
import { ArrowUpToLine, Cable, LogIn, PencilLine, Plus, Scale, Skull, Trash2, Unplug } from '@lucide/vue';
import type { Component, InjectionKey } from 'vue';
import type { Result } from '../../../../agent/core/result.ts';
import type { ClusterMember, ClusterView } from '../../../../electron/host/api.ts';
import type { LinkState, NodeState } from '../../diagram/parts.ts';
import type { MenuEntry } from '../../../shared/ui/Menu.vue';
import { disabledBecause, type MenuItem } from '../../../shared/ui/guarded-entry.ts';
import { offersQDevice } from '../../../shared/words/qdevice-words.ts';
import { count } from '../../../shared/words/time.ts';
import { useProcedures } from '../membership/procedures.ts';
import { whyNotJoin } from '../../../shared/stores/guard.ts';
import { listUnconnected, type Effect, type Gesture } from './gestures.ts';
import { findLinkRoles } from './link-roles.ts';
import type { CanvasDraft } from './use-diagram.ts';

interface LiveMenus {
  nodeEntries(cluster: ClusterView, member: ClusterMember): MenuEntry[];
  linkEntries(cluster: ClusterView, link: number): MenuEntry[];
  clusterEntries(cluster: ClusterView): MenuEntry[];
}
/** These menus need features above this folder, so the app provides them. */
export const LIVE_MENUS: InjectionKey<LiveMenus> = Symbol('live menus');

interface MenuContext {
  readonly draft: CanvasDraft;
  readonly nodes: readonly NodeState[];
  readonly links: readonly LinkState[];
  readonly live: LiveMenus | undefined;
  /** These replace the edits while the draft cannot be edited. */
  readonly instead: readonly MenuEntry[] | null;
  plan(gesture: Gesture): Result<Effect, string>;
  perform(gesture: Gesture): void;
  open(part: string, field?: string): void;
  fail(parts: readonly string[]): void;
}

/** `parts` is empty for the background. Only nodes are selected together. */
function listEdits(parts: readonly string[], context: MenuContext): { edits: MenuEntry[]; removal?: MenuItem } {
  const { draft, open, perform, plan } = context;
  const { cluster, ring } = draft;
  const [part = '', ...others] = parts;
  const item = (text: string, icon: Component, note: string, gesture: Gesture): MenuItem => {
    const planned = plan(gesture);
    return {
      kind: 'item',
      text: planned.ok && planned.value.kind !== 'edit' ? `${text}…` : text,
      icon,
      note,
      danger: planned.ok && gesture.kind === 'remove',
      ...disabledBecause(planned.ok ? null : planned.error),
      run: () => perform(gesture),
    };
  };
  const edit = (text: string, key = part): MenuItem => ({
    kind: 'item',
    text,
    icon: PencilLine,
    note: key === part ? 'Enter' : '',
    run: () => open(key),
  });
  const remove = (name: string): MenuItem => item(`Remove ${name}`, Trash2, 'Delete', { kind: 'remove', part, others });

  const nodes = ring.nodes.filter(({ key, mark }) => parts.includes(key) && mark !== 'removed');
  const [node] = nodes;
  if (node !== undefined) {
    const kept = ring.links.filter(({ mark }) => mark !== 'removed');
    const ofLinks = kept.flatMap(({ link, mark }) => {
      if (!nodes.every(({ addresses }) => addresses.some((entry) => entry.link === link)))
        return item(`Connect to link ${link}`, Cable, String(link), { kind: 'connect', part, others, link });
      // Corosync requires every node to stay on the links that it runs.
      if (kept.length === 1 || (cluster !== null && mark !== 'added')) return [];
      return item(`Disconnect from link ${link}`, Unplug, '', {
        kind: 'set',
        part,
        others,
        field: `link ${link}`,
        value: '',
      });
    });
    if (others.length > 0)
      return { edits: [edit('Edit votes'), ...ofLinks], removal: remove(count(parts.length, 'node')) };
    const edits = [edit('Edit name, addresses and votes'), ...ofLinks];
    if (cluster === null) return { edits, removal: remove(node.label) };
    // The menu of a member has its removal.
    if (node.mark !== 'added') return { edits };
    const run = (): void =>
      useProcedures().start(cluster, { kind: 'add-node', node: ring.conf.nodelist[node.index ?? -1] ?? node });
    const join: MenuItem = {
      kind: 'item',
      text: 'Join…',
      icon: LogIn,
      ...disabledBecause(whyNotJoin(cluster.id)),
      run,
    };
    return { edits: [...edits, join], removal: remove(node.label) };
  }
  const place = ring.links.findIndex(({ key, mark }) => key === part && mark !== 'removed');
  const own = findLinkRoles(ring, draft.facts.dialect, [], [])[place];
  if (own !== undefined) {
    const { link, priority, role } = own;
    const edits = [
      edit('Edit subnet and priority'),
      ...(listUnconnected(ring, link).length === 0
        ? []
        : [item('Connect all nodes', Cable, '', { kind: 'connect-all', link })]),
      ...(priority === null || role === 'active'
        ? []
        : [item('Prefer this link', ArrowUpToLine, '', { kind: 'prefer', link })]),
    ];
    return { edits, removal: remove(`link ${link}`) };
  }
  if (part === ring.qdevice?.key && ring.qdevice.mark !== 'removed')
    return { edits: [edit('Edit host and algorithm')], removal: remove('QDevice') };
  if (part !== '') return { edits: [] };
  return {
    edits: [
      item('Add node', Plus, 'Shift+N', { kind: 'add-node' }),
      item('Add link', Cable, 'Shift+L', { kind: 'add-link' }),
      ...(ring.conf.quorum.device === null && offersQDevice(draft.cluster)
        ? [item('Add QDevice', Scale, 'Shift+Q', { kind: 'add-qdevice' })]
        : []),
      ...(ring.nodes.length === 0 ? [] : [edit('Edit quorum options', ring.quorum.key)]),
    ],
  };
}

export function listPartEntries(parts: readonly string[], context: MenuContext): MenuEntry[] {
  const { draft, fail, instead, links, live, nodes } = context;
  const { cluster } = draft;
  const node = parts.length === 1 ? nodes.find(({ key }) => key === parts[0]) : undefined;
  const link = links.find(({ key }) => key === parts[0]);
  const member = cluster?.members.find(({ nodeId }) => nodeId === node?.nodeId);
  const name =
    parts.length > 1 ? count(parts.length, 'node') : (node?.label ?? (link ? `link ${link.link}` : 'the QDevice'));
  const { edits, removal } = instead === null ? listEdits(parts, context) : { edits: instead };

  function listLive(): MenuEntry[] {
    if (cluster === null || live === undefined) return [];
    if (member !== undefined) return live.nodeEntries(cluster, member);
    if (link !== undefined && link.mark !== 'added') return live.linkEntries(cluster, link.link);
    return parts.length === 0 ? live.clusterEntries(cluster) : [];
  }
  const simulate: MenuItem = {
    kind: 'item',
    text: `Simulate failure of ${name}`,
    icon: Skull,
    note: parts.length === 1 ? 'Alt+click' : '',
    ...disabledBecause(cluster?.facts.lacksVotes ? 'The votes are unknown.' : null),
    run: () => fail(parts),
  };
  const canFail = member?.status.isOut !== true && (cluster === null || (node ?? link)?.mark !== 'added');
  const title = parts.length > 1 || node !== undefined ? name : link ? `Link ${link.link}` : 'QDevice';
  const groups: (readonly MenuEntry[])[] = [
    parts.length === 0 ? edits : [{ kind: 'label', text: title }, ...edits, ...(canFail ? [simulate] : [])],
    listLive().filter((entry) => entry.kind === 'line' || (entry.kind === 'item' && entry.isOnCanvas !== true)),
    removal === undefined ? [] : [removal],
  ];
  return groups
    .filter((group) => group.length > 0)
    .flatMap((group, index) => (index === 0 ? group : [{ kind: 'line' }, ...group]));
}
