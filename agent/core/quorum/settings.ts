/** The settings of the section `quorum` (votequorum(5)), and the rules that follow from their combination. */
import type { NodeId } from '../totem/ids.ts';

/** `auto_tie_breaker_node`: the lowest or highest id, or a list whose first present node breaks the tie. */
export type TieBreaker = 'lowest' | 'highest' | readonly NodeId[];

export interface QuorumSettings {
  /** The votes of each node of the nodelist. */
  readonly votes: ReadonlyMap<NodeId, number>;
  /** `quorum.expected_votes`; null means the sum of the nodelist. */
  readonly expectedVotes: number | null;
  readonly twoNode: boolean;
  readonly waitForAll: boolean;
  readonly autoTieBreaker: boolean;
  readonly tieBreaker: TieBreaker;
  readonly lastManStanding: boolean;
  /** Milliseconds. */
  readonly lastManStandingWindow: number;
  readonly allowDownscale: boolean;
  readonly expectedVotesTracking: boolean;
  /** corosync.conf names a QDevice. */
  readonly qdevice: boolean;
}

/** The keys of the section `quorum` that decide how votes are counted. */
export interface QuorumKeys {
  readonly expectedVotes: number | null;
  readonly twoNode: boolean;
  readonly waitForAll: boolean;
  readonly autoTieBreaker: boolean;
  /** The text of `auto_tie_breaker_node`. */
  readonly autoTieBreakerNode: string | null;
  readonly lastManStanding: boolean;
  /** Milliseconds. */
  readonly lastManStandingWindow: number | null;
  readonly allowDownscale: boolean;
  readonly expectedVotesTracking: boolean;
  /** The section `device`: any value means that there is a QDevice. */
  readonly device: object | null;
}

/** votequorum(5): last_man_standing_window, milliseconds. */
const DEFAULT_WINDOW = 10_000;

const NO_KEYS: QuorumKeys = {
  expectedVotes: null,
  twoNode: false,
  waitForAll: false,
  autoTieBreaker: false,
  autoTieBreakerNode: null,
  lastManStanding: false,
  lastManStandingWindow: null,
  allowDownscale: false,
  expectedVotesTracking: false,
  device: null,
};

/** Keys that are not given have votequorum's defaults. */
export function quorumSettingsOf(votes: ReadonlyMap<NodeId, number>, given: Partial<QuorumKeys> = {}): QuorumSettings {
  const keys = { ...NO_KEYS, ...given };
  const tieBreaker = tieBreakerOf(keys.autoTieBreakerNode);
  return {
    votes,
    expectedVotes: keys.expectedVotes,
    twoNode: keys.twoNode,
    waitForAll: keys.waitForAll,
    // A value that names no node switches it off (measured: a warning, and no flag).
    autoTieBreaker: keys.autoTieBreaker && tieBreaker !== null,
    tieBreaker: tieBreaker ?? 'lowest',
    lastManStanding: keys.lastManStanding,
    lastManStandingWindow: keys.lastManStandingWindow ?? DEFAULT_WINDOW,
    allowDownscale: keys.allowDownscale,
    expectedVotesTracking: keys.expectedVotesTracking,
    qdevice: keys.device !== null,
  };
}

/** Null if the text names no node. Ids are read up to the first word that is not an id, as in Corosync. */
function tieBreakerOf(text: string | null): TieBreaker | null {
  if (text === null || text === 'lowest') return 'lowest';
  if (text === 'highest') return 'highest';
  const ids: NodeId[] = [];
  for (const word of text.trim().split(/\s+/)) {
    if (!/^\d+$/.test(word) || Number(word) < 1 || Number(word) > 0xffffffff) break;
    ids.push(Number(word) as NodeId);
  }
  return ids.length > 0 ? ids : null;
}

/** The effective settings: some settings disable or imply others. */
export interface QuorumRules {
  readonly votes: ReadonlyMap<NodeId, number>;
  /** Votes of all nodes of the nodelist. */
  readonly allVotes: number;
  /** Votes of the QDevice: one if the nodes can divide into halves, otherwise none. */
  readonly qdevice: number;
  /** Expected votes when all nodes are present, with the QDevice's. */
  readonly configured: number;
  readonly twoNode: boolean;
  readonly waitForAll: boolean;
  readonly tieBreaker: TieBreaker | null;
  readonly lastManStanding: boolean;
  readonly downscale: boolean;
  /** Expected votes do not fall below this when nodes leave in order. */
  readonly floor: number;
  readonly tracking: boolean;
  /** The votes of a node that left in order are no longer expected. */
  readonly dropsLeavers: boolean;
  /** Expected votes may fall below the configured number without the administrator. */
  readonly lowersExpected: boolean;
}

export function rulesOf(settings: QuorumSettings): QuorumRules {
  const counts = [...settings.votes.values()];
  const allVotes = counts.reduce((sum, count) => sum + count, 0);
  const qdevice = settings.qdevice && allVotes > 0 && allVotes % 2 === 0 ? 1 : 0;
  const configured = Math.max(settings.expectedVotes ?? 0, allVotes + qdevice);
  const waitForAll = settings.waitForAll || settings.twoNode;
  // Corosync ignores the tie breaker otherwise: half of an odd number, rounded down, is a minority (measured).
  const ties = settings.autoTieBreaker && (allVotes % 2 === 0 || waitForAll);
  const twoNode = settings.twoNode && !ties && counts.length === 2 && counts.every((count) => count === 1);
  // votequorum(5): "each node must vote 1".
  const lastManStanding = settings.lastManStanding && counts.every((count) => count <= 1);
  return {
    votes: settings.votes,
    allVotes,
    qdevice,
    configured,
    twoNode,
    waitForAll,
    tieBreaker: twoNode ? 'lowest' : ties ? settings.tieBreaker : null,
    lastManStanding,
    downscale: settings.allowDownscale,
    floor: twoNode ? 0 : (settings.expectedVotes ?? configured),
    // votequorum(5): allow_downscale implies it.
    tracking: settings.expectedVotesTracking || settings.allowDownscale,
    dropsLeavers: settings.allowDownscale || twoNode,
    lowersExpected: settings.allowDownscale || twoNode || lastManStanding,
  };
}

/** The sum of the nodes' votes. A node that is not in the nodelist has none. */
export function votesOf(rules: Pick<QuorumRules, 'votes'>, nodes: readonly NodeId[]): number {
  return nodes.reduce((sum, node) => sum + (rules.votes.get(node) ?? 0), 0);
}
