/**
 * Decides whether corosync.conf may change while nodes are off on purpose. Such a node boots with its old file, so it must not get
 * quorum without the others, must still reach them, and must not harm them when its Corosync joins and exits. Pure.
 */
import { quorumInEffect } from '../quorum-options.ts';
import { isOrAre } from '../../counted.ts';
import { majorityOf } from '../../quorum/majority.ts';
import { changesBetween, isKeyOf } from '../difference.ts';
import { plannedChanges } from '../effects.ts';
import { encryptionOf } from '../encryption.ts';
import { model, type ConfNode, type CorosyncConf } from '../model.ts';
import { listed } from '../named-node.ts';
import type { Dialect } from '../rules/report.ts';
import { parse } from '../syntax.ts';

interface OffNode {
  readonly nodeId: number;
  readonly name: string;
  /** The file that it has on its disk; null when that is unknown. */
  readonly conf: string | null;
}

export interface ChangeWhileOff {
  readonly text: string;
  readonly dialect: Dialect;
  readonly off: readonly OffNode[];
  /** The ids of the members. Every other node may return together with those that are off. */
  readonly online: readonly number[];
  /** The names of the members whose Corosync is not known to have the fix for the ghost member. */
  readonly unfixed: readonly string[];
}

interface Return extends ChangeWhileOff {
  readonly node: OffNode;
  readonly oldText: string;
  readonly old: CorosyncConf;
  readonly next: CorosyncConf;
}

type Rule = (scene: Return) => string | null;

const entryOf = ({ nodelist }: CorosyncConf, id: number): ConfNode | undefined =>
  nodelist.find(({ nodeId }) => nodeId === id);

const addressOf = (conf: CorosyncConf, id: number, link: number): string | undefined =>
  entryOf(conf, id)?.addresses.find((entry) => entry.link === link)?.address;

const sumVotes = (nodes: readonly ConfNode[]): number => nodes.reduce((sum, { votes }) => sum + votes, 0);

/** The fewest votes that can have quorum, and the option that lowers that number (votequorum(5)). */
function findLeastQuorum(conf: CorosyncConf, dialect: Dialect): { readonly needed: number; readonly option?: string } {
  const quorum = quorumInEffect(conf);
  const all = sumVotes(conf.nodelist) + (quorum.device?.votes ?? 0);
  const expected = Math.min(all, quorum.expectedVotes ?? all);
  // With these options, the bundled engine lets only one side continue (quorum/quorum.ts).
  if (dialect === 'bundled') return { needed: majorityOf(expected) };
  if (quorum.twoNode) return { needed: 1, option: 'two_node' };
  if (quorum.lastManStanding) return { needed: 1, option: 'last_man_standing' };
  if (quorum.allowDownscale) return { needed: 1, option: 'allow_downscale' };
  if (quorum.autoTieBreaker) return { needed: Math.max(1, Math.floor(expected / 2)), option: 'auto_tie_breaker' };
  return { needed: majorityOf(expected) };
}

/** wait_for_all is no protection: it holds back only a node that starts, and a mark does not prove that the node has stopped. */
const refuseOwnQuorum: Rule = ({ dialect, old, online }) => {
  const absent = old.nodelist.filter(({ nodeId }) => nodeId === null || !online.includes(nodeId));
  const votes = sumVotes(absent);
  const { needed, option } = findLeastQuorum(old, dialect);
  if (votes + (old.quorum.device?.votes ?? 0) < needed) return null;
  const names = listed(absent.map(({ name, nodeId }) => name ?? `node ${nodeId}`));
  const cause =
    votes < needed
      ? 'if the QDevice votes for that side'
      : option === undefined
        ? `with ${votes} ${votes === 1 ? 'vote' : 'votes'}, where quorum needs ${needed}`
        : `because ${option} is set`;
  const caveat = old.quorum.waitForAll ? ' wait_for_all prevents that only after a restart.' : '';
  return `${names} could have quorum without the online nodes, ${cause}, and would then run the cluster with the old file.${caveat}`;
};

const refuseOwnEntry: Rule = ({ next, node: { name, nodeId }, old }) => {
  const own = entryOf(next, nodeId);
  if (own?.name !== entryOf(old, nodeId)?.name) return `${name} cannot be renamed while it is off.`;
  const added = own?.addresses.find(({ address, link }) => addressOf(old, nodeId, link) !== address);
  return added === undefined
    ? null
    : `${name} would get the address ${added.address} on link ${added.link}, which cannot be checked while it is off.`;
};

const refuseLostLinks: Rule = ({ next, node: { name, nodeId }, old, online }) => {
  const isKept = (id: number, link: number): boolean =>
    addressOf(old, id, link) !== undefined && addressOf(old, id, link) === addressOf(next, id, link);
  const links = (entryOf(old, nodeId)?.addresses ?? []).flatMap(({ link }) => (isKept(nodeId, link) ? link : []));
  const lost = online.filter((id) => !links.some((link) => isKept(id, link)));
  const names = lost.map((id) => entryOf(next, id)?.name ?? `node ${id}`);
  return lost.length === 0 ? null : `With its old file, ${name} would have no link to ${listed(names)}.`;
};

/** Corosync changes these at a reload, and then drops the packets of a node that has the old ones. */
const refuseOtherEncryption: Rule = ({ next, node, old }) => {
  const describe = ({ totem }: CorosyncConf): string => JSON.stringify([encryptionOf(totem), totem.key, totem.keyFile]);
  return describe(old) === describe(next)
    ? null
    : `With its old file, ${node.name} could not reach the other nodes, because the encryption or the key differs.`;
};

/** The returning node is updated by a reload, and a restart of the others would wait for it under wait_for_all. */
const refuseRestart: Rule = ({ dialect, node: { name }, oldText, text }) => {
  const restart = plannedChanges(oldText, text, dialect).find(
    ({ effect }) => effect === 'rolling-restart' || effect === 'whole-restart',
  );
  if (restart !== undefined)
    return `This change needs a restart of the cluster engine, in which ${name} must take part. ${restart.sentence}`;
  const changes = changesBetween(parse(oldText), parse(text));
  if (changes.some((change) => isKeyOf(change, 'totem', 'cluster_name')))
    return `With its old file, ${name} would belong to a cluster of another name.`;
  return changes.some((change) => change.kind === 'value' && change.section.startsWith('quorum.device'))
    ? `This change restarts the QDevice client, in which ${name} must take part.`
    : null;
};

/** Corosync does not exit on a node whose file has no config_version (cmap_sync_activate in exec/cmap.c). */
const refuseGhostMember: Rule = ({ node: { name }, old, unfixed }) =>
  unfixed.length === 0 || (old.totem.configVersion ?? 0) === 0
    ? null
    : `When ${name} starts with its old file, its Corosync joins and exits, which can leave a ghost member that hangs the online nodes. Only Proxmox's corosync 3.1.10-pve3 and later prevent that, and ${listed(unfixed)} ${isOrAre(unfixed)} not known to have it.`;

const RULES = [
  refuseOwnQuorum,
  refuseOwnEntry,
  refuseLostLinks,
  refuseOtherEncryption,
  refuseRestart,
  refuseGhostMember,
];

/** Returns the reason in whole sentences, or null when every node that is off can return safely. */
export function whyUnsafeWhileOff(change: ChangeWhileOff): string | null {
  const next = model(parse(change.text));
  // A node that the file removes does not return, and other rules judge its removal.
  for (const node of change.off.filter(({ nodeId }) => entryOf(next, nodeId) !== undefined)) {
    if (node.conf === null)
      return `${node.name} has missed a change that is not in the history, so its corosync.conf is unknown.`;
    const scene = { ...change, node, oldText: node.conf, old: model(parse(node.conf)), next };
    for (const rule of RULES) {
      const reason = rule(scene);
      if (reason !== null) return reason;
    }
  }
  return null;
}
