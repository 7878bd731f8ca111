/** Decides in which order the agents of a cluster are replaced, and what that interrupts. The app and `pvecm upgrade` share it. Pure. */
import { findVersionGap, isUpgrade, OLDEST_COMPATIBLE, whyOtherVersion } from '../agent-version.ts';
import { listed } from '../conf/named-node.ts';
import type { EngineStatus } from '../engine/engine.ts';
import { afterFailures, decidingOn } from '../quorum/failures.ts';
import { isMajority } from '../quorum/majority.ts';
import { err, ok, type Result } from '../result.ts';

export interface UpgradeNode {
  readonly nodeId: number;
  readonly name: string;
  /** Null without a usable agent. */
  readonly version: string | null;
  /** The node is online with quorum, and its /etc/pve is in sync. */
  readonly isServing: boolean;
}

export interface UpgradeFacts {
  readonly version: string;
  /** The nodes on which a shell can be opened. */
  readonly nodes: readonly UpgradeNode[];
  /** The names of the other nodes, unless they are known to have the version. */
  readonly offline: readonly string[];
  /** The status of a serving node; null without one. */
  readonly status: Pick<EngineStatus, 'engine' | 'members' | 'quorum'> | null;
}

export interface UpgradePlan {
  readonly version: string;
  /** The nodes of one round restart at the same time. */
  readonly rounds: readonly (readonly UpgradeNode[])[];
  /** These nodes must be in service after each round. */
  readonly serving: readonly UpgradeNode[];
  readonly offline: readonly string[];
  readonly pausesHa: boolean;
  /** Writes pause on all nodes although the upgrade goes node by node. The administrator must accept that. */
  readonly needsConsent: boolean;
  readonly sentences: readonly string[];
}

export const describeSkipped = (offline: readonly string[]): string =>
  `Offline and not upgraded: ${listed(offline)}. Upgrade again when all nodes are online.`;

/** The error is a sentence. */
export function planUpgrade({ nodes, offline, status, version }: UpgradeFacts): Result<UpgradePlan, string> {
  const gapOf = (node: UpgradeNode) => (node.version === null ? null : findVersionGap(node.version, version));
  const newer = nodes.filter((node) => gapOf(node) === 'newer');
  const refusal = whyOtherVersion(newer.map((node) => ({ ...node, version: node.version ?? '', gap: 'newer' })));
  if (refusal !== null) return err(refusal);

  const due = nodes.filter((node) => isUpgrade(node.version, version));
  const isTogether = due.some((node) => gapOf(node) === 'too-old');
  // Nodes that are out of service go first: their restart interrupts nothing, and may bring them back.
  const inTurn = due.toSorted((a, b) => Number(a.isServing) - Number(b.isServing)).map((node) => [node]);
  const rounds = isTogether ? [due] : inTurn;
  const serving = nodes.filter(({ isServing }) => isServing);
  const pausesWrites = rounds.some((round) => losesQuorum(round, serving, status));
  const mayStayReadOnly = pausesWrites && !hasMajority(serving, status);
  const pausesHa = isTogether || pausesWrites;
  const names = listed(due.map(({ name }) => name));
  const sentences = [
    due.length > 0 &&
      (isTogether
        ? `The agent is reinstalled on ${names} in one step, because agents before ${OLDEST_COMPATIBLE} cannot be upgraded node by node. /etc/pve pauses there for some seconds, and access to it may fail meanwhile.`
        : `The agent is upgraded on ${names}, one node at a time. On each, access to /etc/pve waits for some seconds.`),
    pausesWrites
      ? 'Writes to /etc/pve pause on all nodes, because the others have no quorum while an agent restarts.'
      : due.length > 0 && serving.length > 0 && '/etc/pve stays writable on the other nodes.',
    due.length > 0 &&
      (pausesHa ? 'Guests keep running. HA, if it is used, is paused meanwhile.' : 'Guests keep running.'),
    mayStayReadOnly &&
      'The online nodes have no majority by themselves. If quorum does not return, start the other nodes, or run "pvecm expected" again.',
    offline.length > 0 && describeSkipped(offline),
  ].filter((sentence) => sentence !== false);
  return ok({
    version,
    rounds,
    // A lost quorum would otherwise be blamed on the new agent.
    serving: mayStayReadOnly ? [] : serving,
    offline,
    pausesHa,
    needsConsent: pausesWrites && !isTogether,
    sentences,
  });
}

function losesQuorum(
  round: readonly UpgradeNode[],
  serving: readonly UpgradeNode[],
  status: UpgradeFacts['status'],
): boolean {
  if (status === null || !round.some(({ isServing }) => isServing)) return false;
  const ring = status.members.filter(({ state }) => state === 'member');
  const staying = serving.filter((node) => !round.includes(node));
  const away = ring.map(({ nodeId }) => nodeId).filter((id) => !staying.some(({ nodeId }) => nodeId === id));
  return staying.length === 0 || !afterFailures(away, ring, status.quorum, decidingOn(status.engine, true)).quorate;
}

/** A quorum that rests on `two_node`, a QDevice or lowered expected votes may not survive a restart. */
function hasMajority(serving: readonly UpgradeNode[], status: UpgradeFacts['status']): boolean {
  const members = status?.members ?? [];
  const sum = (some: typeof members): number => some.reduce((total, { votes }) => total + votes, 0);
  return isMajority(
    sum(members.filter((member) => serving.some(({ nodeId }) => nodeId === member.nodeId))),
    sum(members),
  );
}
