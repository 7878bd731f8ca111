/** New files of the firewall, for all nodes. */
import * as z from 'zod/mini';
import type { Inferred } from '../../inferred.ts';
import type { KindWords } from './kind-words.ts';

const file = z.object({
  /** `firewall/cluster.fw` or `nodes/NODE/host.fw`. */
  path: z.string(),
  /** Whole texts; null: there is no such file. */
  before: z.nullable(z.string()),
  after: z.nullable(z.string()),
});

export const firewallChange = z.object({ kind: z.literal('firewall'), files: z.array(file) });

export type FirewallChange = z.infer<typeof firewallChange>;

/** Why a node refuses newer files and keeps its rules. */
export const firewallRefusal = z.object({
  /** The path in the tree; null when the reason is in no file. */
  path: z.nullable(z.string()),
  line: z.nullable(z.number()),
  reason: z.string(),
  /** Milliseconds since 1970, by that node's clock. */
  sinceMs: z.number(),
});

export type FirewallRefusal = Inferred<typeof firewallRefusal>;

export const FIREWALL_WORDS: KindWords<FirewallChange> = (_change, { author, startedOn }) => ({
  title: 'the firewall change',
  underWay: `${author} is changing the firewall on ${startedOn}`,
  task: { kind: 'change-firewall', title: 'Change the firewall of all nodes' },
  rolledBack: 'The previous rules are restored on all nodes.',
});
