/** The kinds of change of a cluster's shape, and the answers that its dependents give to them. Pure. */
import type { EngineKind } from '../../conf/engines.ts';
import { deviceOf, model, parse, type ConfNode } from '../../conf/index.ts';
import type { ConfStep } from '../../conf/watchdogs/quorum-risk.ts';

/** Null stands for no address, on a link that is added or removed. */
export interface AddressChange {
  readonly node: string;
  readonly link: number;
  readonly from: string | null;
  readonly to: string | null;
}

/** A new kind does not compile until every dependent in list.ts answers it. */
interface Kinds {
  join: { readonly names: readonly string[] };
  remove: {
    readonly nodes: readonly { readonly name: string; readonly state: 'member' | 'absent' }[];
    /** corosync.conf without them. */
    readonly after: string;
  };
  dissolve: object;
  /** This machine becomes a host of its own, and tells no other node. `stranger`: no entry of its corosync.conf fits it. */
  'leave-alone': { readonly as: 'member' | 'removed' | 'stranger' };
  'rename-node': { readonly from: string; readonly to: string };
  'rename-cluster': { readonly to: string };
  /** A person edits the list of nodes in corosync.conf. No command follows such an edit. */
  'edit-nodes': {
    readonly added: readonly string[];
    readonly removed: readonly string[];
    readonly renamed: readonly { readonly from: string; readonly to: string }[];
  };
  /** Links are added or removed, or nodes get other addresses. */
  addresses: { readonly changes: readonly AddressChange[] };
  /** Any new corosync.conf, with its timeouts, its votes, and the way in which it takes effect. */
  conf: ConfStep;
  /** The engine of this node alone restarts. */
  restart: object;
  key: object;
  engine: { readonly to: EngineKind };
  /** `host` is null when the QDevice is removed. */
  qdevice: { readonly host: string | null };
  /** The card of each node, by the node's name. */
  bridge: { readonly bridge: string; readonly cards: Readonly<Record<string, string>> };
  upgrade: object;
}

export type ChangeKind = keyof Kinds;
export type ShapeChange<Kind extends ChangeKind = ChangeKind> = {
  [One in Kind]: { readonly kind: One } & Kinds[One];
}[Kind];

/** Other changes have a plan, which holds the dependents' answers. For these two the app gets them by the call `dependents`. */
export type PlainChange = 'dissolve' | 'upgrade';

/** `warns`: the change can be made, and leaves something for a person to do or to know. */
export type DependentVerdict = 'follows' | 'warns' | 'refuses';

/** A dependent may have several answers to one plan, each with another verdict. */
export interface DependentAnswer {
  readonly id: string;
  readonly title: string;
  readonly verdict: DependentVerdict | 'unconcerned';
  /** Sentences; empty for `unconcerned`. */
  readonly detail: string;
}

/** A plan with the answers. Adopted clusters have none. */
export interface WithDependents {
  readonly dependents?: readonly DependentAnswer[];
}

const nodesOf = (text: string): readonly ConfNode[] => model(parse(text)).nodelist;
const nameOf = ({ name, nodeId }: ConfNode): string => name ?? `node ${nodeId}`;

/** The addresses that differ on nodes which both files have. */
function addressChanges({ after, before }: Pick<ConfStep, 'after' | 'before'>): ShapeChange<'addresses'>[] {
  const next = nodesOf(after);
  const changes = nodesOf(before).flatMap((old) => {
    const now = next.find(({ nodeId }) => nodeId === old.nodeId);
    if (now === undefined) return [];
    const on = ({ addresses }: ConfNode, link: number) => addresses.find((one) => one.link === link)?.address ?? null;
    return [...new Set([...old.addresses, ...now.addresses].map(({ link }) => link))]
      .map((link) => ({ node: nameOf(old), link, from: on(old, link), to: on(now, link) }))
      .filter(({ from, to }) => from !== to);
  });
  return changes.length === 0 ? [] : [{ kind: 'addresses', changes }];
}

/** All that an edit of corosync.conf changes, so that the editor gets the same answers as the commands. */
export function changesOfEdit(step: ConfStep): ShapeChange[] {
  const old = nodesOf(step.before);
  const next = nodesOf(step.after);
  const missingIn = (nodes: readonly ConfNode[], others: readonly ConfNode[]): string[] =>
    nodes.filter(({ nodeId }) => !others.some((one) => one.nodeId === nodeId)).map(nameOf);
  const added = missingIn(next, old);
  const removed = missingIn(old, next);
  const renamed = old.flatMap((one) => {
    const now = next.find(({ nodeId }) => nodeId === one.nodeId);
    return now === undefined || one.name === null || now.name === one.name ? [] : { from: one.name, to: nameOf(now) };
  });
  const [oldName, name] = [step.before, step.after].map((text) => model(parse(text)).totem.clusterName ?? '');
  const host = deviceOf(step.after)?.host ?? null;
  const changes: ShapeChange[] = [{ kind: 'conf', ...step }, ...addressChanges(step)];
  if (added.length + removed.length + renamed.length > 0) changes.push({ kind: 'edit-nodes', added, removed, renamed });
  if (name !== oldName) changes.push({ kind: 'rename-cluster', to: name ?? '' });
  if (host !== (deviceOf(step.before)?.host ?? null)) changes.push({ kind: 'qdevice', host });
  return changes;
}
