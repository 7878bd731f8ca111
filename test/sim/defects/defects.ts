/** Deliberate defects of ring and votes, each in one line, with the invariant that catches it. */
import type { Invariant } from '../checkers/checker.ts';

export interface Defect {
  /** Describes the wrong behaviour. */
  readonly name: string;
  /** The changed file, from the project's root. */
  readonly file: string;
  /** `find` is in the file exactly once and is replaced. */
  readonly find: string;
  readonly replace: string;
  readonly caughtBy: Invariant;
  readonly nodes: number;
  /** Milliseconds between two incidents, where those of the plans are too rare. */
  readonly incidents?: number;
}

const totem = (file: string): string => `agent/core/totem/${file}.ts`;

export const defects: readonly Defect[] = [
  {
    name: 'a safe message is delivered without waiting for anybody',
    file: totem('message-log'),
    find: '(message.safe && message.seq > stable)',
    replace: 'false',
    caughtBy: 'safe-delivery',
    nodes: 3,
  },
  {
    name: 'one visit of the token proves that all have a message',
    file: totem('rotation'),
    find: 'const stable = Math.min(aru, this.aruBefore);',
    replace: 'const stable = aru;',
    caughtBy: 'safe-delivery',
    nodes: 3,
  },
  {
    name: 'a token that rested counts as one that went round',
    file: totem('rotation'),
    find: 'if (!rested) this.aruBefore = this.lastAru;',
    replace: 'this.aruBefore = this.lastAru;',
    caughtBy: 'safe-delivery',
    nodes: 3,
  },
  {
    name: 'the transitional configuration delivers sender by sender',
    file: totem('delivery'),
    find: 'this.deliverUpTo(Infinity);',
    replace: 'for (const one of this.log.remainder().sort((a, b) => b.sender - a.sender)) this.handOver(one);',
    caughtBy: 'agreement-and-order',
    nodes: 4,
  },
  {
    name: 'each node ends the old regular configuration at its own position',
    file: totem('delivery'),
    find: 'this.stable = Math.max(this.stable, stable);',
    replace: '',
    caughtBy: 'virtual-synchrony',
    nodes: 3,
  },
  {
    name: 'nothing of the old ring is resent',
    file: totem('recovery'),
    find: 'keeper === self)',
    replace: 'false)',
    caughtBy: 'virtual-synchrony',
    nodes: 3,
  },
  {
    name: 'recovery ends before all members have all messages',
    file: totem('rotation'),
    find: 'lacksNothing && visitor.waiting() === 0',
    replace: 'visitor.waiting() === 0',
    caughtBy: 'virtual-synchrony',
    nodes: 3,
  },
  {
    name: 'a restarted node counts itself as a member of its last ring',
    file: totem('ring'),
    find: 'sequence: config.sequence + 1 }',
    replace: 'sequence: config.sequence }',
    caughtBy: 'delivery',
    nodes: 2,
    incidents: 60,
  },
  {
    name: 'nodes of other rings count as members of the transitional configuration',
    file: totem('recovery'),
    find: 'sameRing(entry.old.ring, ring)',
    replace: 'ring !== null',
    caughtBy: 'virtual-synchrony',
    nodes: 4,
  },
  {
    name: 'an old token is taken again',
    file: totem('token-holder'),
    find: '|| token.hop <= this.lastHop',
    replace: '',
    caughtBy: 'delivery',
    nodes: 3,
  },
  {
    name: 'a receiver that is behind does not hold the others back',
    file: totem('rotation'),
    find: 'if (log.aru < aru || ',
    replace: 'if (',
    caughtBy: 'safe-delivery',
    nodes: 3,
  },
  {
    name: 'missing messages are never asked for',
    file: totem('rotation'),
    find: 'const own = log.missing(overdue, most);',
    replace: 'const own: number[] = [];',
    caughtBy: 'delivery',
    nodes: 3,
  },
  {
    name: 'messages that the old ring delivered are sent again on the new one',
    file: totem('packing'),
    find: 'this.underway.shift();',
    replace: '',
    caughtBy: 'delivery',
    nodes: 3,
  },
  {
    name: 'messages that wait for the token are lost with the ring',
    file: totem('packing'),
    find: ', ...this.queue.take()]',
    replace: ']',
    caughtBy: 'delivery',
    nodes: 3,
  },
  {
    name: 'a payload is delivered with its first fragment',
    file: totem('packing'),
    find: 'if ((flags & LAST) === 0) continue;',
    replace: '',
    caughtBy: 'delivery',
    nodes: 3,
  },
  {
    name: 'the sequence of a new ring is not persisted',
    file: totem('ring'),
    find: "kind: 'persist', sequence: ring.sequence",
    replace: "kind: 'persist', sequence: 4",
    caughtBy: 'views',
    nodes: 3,
  },
  {
    name: 'a node chooses from the same sequences after each start',
    file: totem('ids'),
    find: ' + (first % STRIDE) - (first % 4);',
    replace: ';',
    caughtBy: 'views',
    nodes: 2,
  },
  {
    name: 'a ring does not announce itself to absent nodes',
    file: totem('ring'),
    find: 'if (!this.isRepresentative()) return [];',
    replace: 'if (this.members.length > 0) return [];',
    caughtBy: 'liveness',
    nodes: 3,
  },
  {
    name: 'a node with an older version never leaves its ring',
    file: totem('versions'),
    find: "this.quorate ? 'kept-out' : 'step-back'",
    replace: "'kept-out'",
    caughtBy: 'liveness',
    nodes: 3,
  },
  {
    name: 'the ring waits for a node that was given up',
    file: totem('gathering'),
    find: '.filter((node) => !this.fail.has(node))',
    replace: '',
    caughtBy: 'delivery',
    nodes: 3,
  },
  {
    name: 'half of the votes is a majority',
    file: 'agent/core/quorum/quorum.ts',
    find: 'isMajority(votesOf(rules, rules.lowersExpected ? complete : members), full)',
    replace: 'votesOf(rules, rules.lowersExpected ? complete : members) * 2 >= full',
    caughtBy: 'quorum-unique',
    nodes: 2,
  },
];
