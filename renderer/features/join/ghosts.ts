/** The hosts that stand on the ring before they are nodes: dragged, checked, joining, or turned away. Pure. */
import type { Check, ClusterView, HostView, OperationView } from '../../../electron/host/api.ts';
import type { ProposedJoin } from '../../shared/stores/joining.ts';
import { count } from '../../shared/words/time.ts';

export interface Ghost {
  readonly hostId: string;
  readonly name: string;
  readonly address: string;
  /** Set once corosync.conf names it: it then stands in the place of that member. */
  readonly nodeId: number | null;
  readonly state: 'dragged' | 'checking' | 'ready' | 'refused' | 'joining' | 'failed';
  /** One or two words. */
  readonly label: string;
  /** The checks, the running step, or the reason. */
  readonly words: string;
  /** From 0 to 1; null unless it is joining. */
  readonly progress: number | null;
}

interface Known {
  readonly cluster: Pick<ClusterView, 'id' | 'members'>;
  readonly hosts: readonly HostView[];
  readonly operations: readonly OperationView[];
  readonly proposed: ProposedJoin | null;
  readonly draggedIds: readonly string[];
}

type Look = Pick<Ghost, 'label' | 'progress' | 'state' | 'words'>;

const look = (state: Ghost['state'], label: string, words = '', progress: number | null = null): Look => ({
  state,
  label,
  words,
  progress,
});

/** A node is named after its machine. */
export const nodeNameOf = ({ host, report }: HostView): string => report?.hostname ?? host.name;

/** A join that runs has its ghosts whoever began it. Hosts that are dragged join those that are proposed. */
export function ghostsOf({ cluster, draggedIds, hosts, operations, proposed }: Known): Ghost[] {
  const looks = new Map<string, (name: string) => Look>();
  const own = proposed?.clusterId === cluster.id ? proposed : null;
  const begun = operations.find(({ id }) => id === own?.operationId);
  for (const id of own?.hostIds ?? [])
    if (own !== null) looks.set(id, (name) => (begun ? ofOperation(begun) : ofProposal(own, name)));
  for (const operation of operations)
    if (operation.kind === 'join' && operation.state === 'running' && operation.clusterId === cluster.id)
      for (const id of operation.hostIds) looks.set(id, () => ofOperation(operation));
  for (const id of draggedIds) looks.set(id, () => look('dragged', 'Drop to join'));

  return [...looks].flatMap(([hostId, lookOf]) => {
    const host = hosts.find(({ id }) => id === hostId);
    if (host === undefined) return [];
    const name = nodeNameOf(host);
    const seen = lookOf(name);
    // Before the join, a member of that name or address is another machine, and the checks say so.
    const members = seen.state === 'joining' || seen.state === 'failed' ? cluster.members : [];
    const member = members.find((one) => one.hostId === hostId || (one.hostId === null && one.name === name));
    // Of several hosts, those that came before a failure stay.
    if (seen.state === 'failed' && member?.state === 'member') return [];
    const place = own?.preflight?.places[own.hostIds.indexOf(hostId)];
    const address = (member ?? place)?.addresses[0]?.address ?? host.host.address;
    return [{ hostId, name, address, nodeId: member?.nodeId ?? null, ...seen }];
  });
}

function ofProposal({ error, operationId, preflight }: ProposedJoin, name: string): Look {
  if (operationId !== null) return look('joining', 'Joining', 'Starting', 0);
  if (error !== null) return look('refused', preflight === null ? 'Not checked' : 'Cannot join', error);
  if (preflight === null) return look('checking', 'Checking…');
  const checks = preflight.checks.filter(({ host = name }) => host === name);
  const of = (wanted: Check['state']): Check[] => checks.filter(({ state }) => state === wanted);
  const [failed] = of('fail');
  if (failed !== undefined) return look('refused', 'Cannot join', failed.detail);
  const warnings = of('warn').length === 0 ? '' : `, ${count(of('warn').length, 'warning')}`;
  return look('ready', 'Ready to join', `${count(of('pass').length, 'check')} passed${warnings}`);
}

function ofOperation({ error, state, steps }: OperationView): Look {
  if (state === 'failed') return look('failed', 'Join failed', error ?? '');
  const step = steps.findLast((one) => one.state === 'running') ?? steps.findLast((one) => one.state === 'done');
  const over = steps.filter((one) => one.state === 'done' || one.state === 'skipped').length;
  return look('joining', 'Joining', step?.title ?? 'Starting', over / Math.max(1, steps.length));
}
