/** With the shutdown policy "migrate" of Proxmox VE, pve-ha-lrm waits without a time limit until its last guest has left. Pure. */
import { listed } from '../conf/named-node.ts';
import type { StopFacts, StopGuest } from './facts.ts';
import { costs, fact, prevents, type StopFinding } from './reasons.ts';

interface Outlook {
  readonly kind: 'free' | 'doubtful' | 'stuck';
  /** Sentences, or nothing. */
  readonly reason: string;
}

function predictMigration(
  { migratesAtShutdown, rooms }: StopFacts,
  { ha, obstacles = {}, ownStorages = [] }: StopGuest,
): Outlook {
  // A migration copies local disks, which a recovery cannot.
  const hasTargets = ha?.fate === 'moves' || (ha?.fate === 'stops' && ownStorages.length > 0);
  const choices = ha?.to ?? rooms.map(({ node }) => node);
  const reasons = choices.flatMap((node) => obstacles[node] ?? []);
  const reason = [...new Set(reasons)].join(' ');
  if (reasons.length === choices.length) return { kind: 'stuck', reason };
  if (!hasTargets) return { kind: ha?.fate === 'stops' ? 'stuck' : 'doubtful', reason: ha?.reason ?? reason };
  if (reasons.length > 0) return { kind: 'doubtful', reason };
  const untested = choices.filter((node) => migratesAtShutdown?.untested.includes(node));
  return untested.length === 0
    ? { kind: 'free', reason }
    : { kind: 'doubtful', reason: `The migration network to ${listed(untested)} could not be tested.` };
}

/** `guests`: the running HA guests of the node `name`. */
export function reportMigrations(
  facts: StopFacts,
  guests: readonly StopGuest[],
  name: string,
  formatGuests: (guests: readonly StopGuest[]) => string,
): StopFinding[] {
  const predicted = guests.map((guest) => ({ guest, ...predictMigration(facts, guest) }));
  return [...Map.groupBy(predicted, ({ kind, reason }) => `${kind} ${reason}`).values()].map((same) => {
    const { kind = 'free', reason = '' } = same[0] ?? {};
    const names = formatGuests(same.map(({ guest }) => guest));
    if (kind === 'free') return fact('guests', `Proxmox VE HA migrates ${names} before ${name} powers off.`);
    const sentence =
      `The shutdown policy is "migrate", so ${name} does not power off until HA has migrated ${names}. ${reason}`.trim();
    return kind === 'doubtful'
      ? costs('guests', 'the shutdown may hang', sentence)
      : prevents(
          'guests',
          'the shutdown would hang',
          sentence,
          `Make the migration possible, or shut down ${names} first.`,
        );
  });
}
