/** The promises of the replicas. Each checker sees only what callers and disks see, and reports a broken promise. */
import type { ReplicaImage } from '../../../agent/core/replica/types.ts';
import type { NodeId } from '../../../agent/core/totem/ids.ts';
import { sameVersion, type Errno, type TreeNode, type Version } from '../../../agent/core/tree/types.ts';

export type ReplicaInvariant =
  | 'acknowledged-kept'
  | 'stored-by-majority'
  | 'refused-not-done'
  | 'one-winner'
  | 'one-successor'
  | 'one-order'
  | 'replicas-identical'
  | 'quorum-only'
  | 'queues-bounded'
  | 'quorate-writes'
  | 'everybody-answered'
  // merge-checker.ts
  | 'majority-beats-forced'
  | 'forced-work-kept'
  | 'choice-decides'
  | 'lost-is-set-aside'
  | 'only-loss-is-set-aside';

/** An operation of a caller: a new file, the lock that all callers want, or new contents for the file that all change. */
export interface Asked {
  readonly node: NodeId;
  readonly name: string;
  readonly kind: 'file' | 'exclusive' | 'successor';
  /** The contents that a successor replaces; no two contents are equal. */
  readonly base?: string;
  /** The node has had quorum at some time since the submission. */
  readonly sawQuorum: boolean;
}

/** The present state of one running node. */
export interface Look {
  readonly node: NodeId;
  readonly synced: boolean;
  readonly quorate: boolean;
  /** The ring; null while the node is between two rings. */
  readonly ring: string | null;
  readonly version: Version;
  readonly digest: () => string;
  readonly find: (name: string) => TreeNode | null;
  readonly unstored: number;
  readonly unsent: number;
  readonly waiting: number;
}

/** The nodes that have stored an operation at the moment of its answer. */
interface Stored {
  /** Votes of the nodes whose disks have the operation, whether they run or not. */
  readonly votes: number;
  readonly expected: number;
  /** All members of a view that once had quorum have the operation. */
  readonly byAll: boolean;
}

export interface ReplicaChecker {
  answered?(asked: Asked, errno: Errno | null, by: Look, stored: Stored): void;
  setAside?(node: NodeId, image: ReplicaImage, hasAcknowledged: boolean): void;
  /** Called from time to time with all running nodes. */
  looked?(all: readonly Look[]): void;
  /** The faults are over, and the nodes had time to recover. */
  healed?(all: readonly Look[]): void;
}

export type Report = (invariant: ReplicaInvariant, text: string) => void;

const show = ({ epoch, index }: Version): string => `${epoch}.${index}`;

/** With a forced quorum there are two histories, of which one is given up. */
export const replicaCheckers = (report: Report, isForced: boolean): readonly ReplicaChecker[] => [
  ...(isForced ? [] : [acknowledgedKept(report)]),
  refusedNotDone(report),
  quorumOnly(report),
  ...(isForced ? [] : [storedByMajority(report), oneWinner(report), oneSuccessor(report), oneOrder(report)]),
  replicasIdentical(report),
  queuesBounded(report),
  everybodyAnswered(report),
];

/** In the end, every acknowledged write is on every node. */
function acknowledgedKept(report: Report): ReplicaChecker {
  const acknowledged: Asked[] = [];
  return {
    answered: (asked, errno) => {
      if (errno === null) acknowledged.push(asked);
    },
    healed: (all) => {
      for (const look of all)
        for (const { name, node } of acknowledged)
          if (look.find(name) === null)
            report('acknowledged-kept', `${name}, acknowledged on node ${node}, is not on node ${look.node}`);
    },
  };
}

/** An operation that was answered EACCES is never carried out. */
function refusedNotDone(report: Report): ReplicaChecker {
  const refused: Asked[] = [];
  return {
    answered: (asked, errno) => {
      if (errno === 'EACCES' && asked.kind === 'file') refused.push(asked);
    },
    healed: (all) => {
      for (const look of all)
        for (const { name, node } of refused)
          if (look.find(name) !== null)
            report('refused-not-done', `${name}, refused on node ${node}, is on node ${look.node}`);
    },
  };
}

/**
 * A node acknowledges an operation only if it has had quorum at some time since the submission. (After a loss of quorum
 * it may still acknowledge what a majority had stored by then.)
 */
const quorumOnly = (report: Report): ReplicaChecker => ({
  answered: ({ name, node, sawQuorum }, errno) => {
    if (errno === null && !sawQuorum) report('quorum-only', `node ${node} acknowledges ${name} without quorum`);
  },
});

/**
 * Checks that an acknowledged operation is on disks with more than half of the expected votes, or on those of all nodes that
 * are left.
 */
const storedByMajority = (report: Report): ReplicaChecker => ({
  answered: ({ name }, errno, { node }, { byAll, expected, votes }) => {
    if (errno === null && !byAll && votes * 2 <= expected)
      report(
        'stored-by-majority',
        `node ${node} acknowledges ${name}, which ${votes} of ${expected} votes have stored`,
      );
  },
});

/** Only one caller can create a lock. */
function oneWinner(report: Report): ReplicaChecker {
  const winners = new Map<string, NodeId>();
  return {
    answered: ({ kind, name, node }, errno) => {
      if (kind !== 'exclusive' || errno !== null) return;
      const other = winners.get(name);
      if (other !== undefined) report('one-winner', `nodes ${other} and ${node} both have ${name}`);
      winners.set(name, node);
    },
  };
}

/** Only one caller can replace the same contents of a file, so that no change is lost. */
function oneSuccessor(report: Report): ReplicaChecker {
  const successors = new Map<string, NodeId>();
  return {
    answered: ({ base, node }, errno) => {
      if (base === undefined || errno !== null) return;
      const other = successors.get(base);
      if (other !== undefined) report('one-successor', `nodes ${other} and ${node} both replaced "${base}"`);
      successors.set(base, node);
    },
  };
}

/** Every acknowledged write has a version of its own in the history, and keeps it. */
function oneOrder(report: Report): ReplicaChecker {
  const names = new Map<string, string>();
  const versions = new Map<string, Version>();
  return {
    answered: ({ kind, name }, errno, by) => {
      // The shared file may have been changed again by now.
      if (errno !== null || kind === 'successor') return;
      const found = by.find(name);
      if (found === null) return;
      const version = show(found.version);
      const other = names.get(version);
      if (other !== undefined) return report('one-order', `${other} and ${name} are both operation ${version}`);
      names.set(version, name);
      versions.set(name, found.version);
    },
    healed: (all) => {
      for (const look of all)
        for (const [name, version] of versions) {
          const found = look.find(name);
          if (found === null || sameVersion(found.version, version)) continue;
          const both = `${show(version)}, and is ${show(found.version)} on node ${look.node}`;
          report('one-order', `${name} was acknowledged as operation ${both}`);
        }
    },
  };
}

/** Replicas in one view that have applied the same number of operations have the same state. */
function replicasIdentical(report: Report): ReplicaChecker {
  const looked = (all: readonly Look[]): void => {
    const seen = new Map<string, { readonly node: NodeId; readonly digest: string }>();
    for (const look of all) {
      if (!look.synced || look.ring === null) continue;
      const position = `${look.ring} ${show(look.version)}`;
      const digest = look.digest();
      const other = seen.get(position);
      if (other !== undefined && other.digest !== digest)
        report('replicas-identical', `nodes ${other.node} and ${look.node} differ at ${show(look.version)}`);
      seen.set(position, { node: look.node, digest });
    }
  };
  return {
    looked,
    healed: (all) => {
      looked(all);
      const versions = all.map(({ version }) => show(version));
      if (new Set(versions).size > 1) report('replicas-identical', `in the end they are at ${versions.join(', ')}`);
    },
  };
}

const MAX_QUEUED = 2_000;

/** The queues for the disk, for the ring and for answers stay short. */
const queuesBounded = (report: Report): ReplicaChecker => ({
  looked: (all) => {
    for (const { node, unsent, unstored, waiting } of all)
      if (Math.max(unsent, unstored, waiting) > MAX_QUEUED)
        report('queues-bounded', `node ${node}: ${unstored} unstored, ${unsent} unsent, ${waiting} unanswered`);
  },
});

/** When the network is whole again, all nodes get in sync and answer every operation. */
const everybodyAnswered = (report: Report): ReplicaChecker => ({
  healed: (all) => {
    for (const { node, synced, waiting } of all) {
      if (!synced) report('everybody-answered', `node ${node} is not in sync`);
      if (waiting > 0) report('everybody-answered', `${waiting} operations are not answered on node ${node}`);
    }
  },
});
