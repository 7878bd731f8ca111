/** The facts by which the checks measure outcomes directly. They are missing in older captures and recordings. */
import type { HostNames } from '../readers/host-names.ts';
import type { PeerLogin } from '../readers/peer-logins.ts';
import type { PmxcfsView } from '../readers/proxmox-members.ts';
import type { HaRules, Ties } from '../readers/proxmox-rules.ts';
import type { Fact } from './observation.ts';

/** `isChange`: the observer has seen this value replace another one, at `sinceMs`. Otherwise it may be of any age. */
export type Reading<T> = Fact<T> & { readonly isChange?: true };

export interface OutcomeFacts {
  readonly pmxcfsView?: Reading<PmxcfsView>;
  /** The IDs of the nodes whose pmxcfs runs, but has left the group that replicates the files. */
  readonly givenUp?: Reading<readonly number[]>;
  /** pve-ha-lrm is running. */
  readonly lrmStart?: Reading<boolean>;
  readonly haRules?: Reading<HaRules>;
  /** The HA guests that cannot run on every node, by their IDs: `vm:100`. */
  readonly haTies?: Reading<Readonly<Record<string, Ties>>>;
  /** The HA guests that should run, and whose start no LRM has confirmed yet. */
  readonly haStarts?: Reading<readonly string[]>;
  readonly peerLogins?: Reading<readonly PeerLogin[]>;
  readonly hostNames?: Reading<HostNames>;
  /** The last log lines of each cluster service that is stopped or in trouble. */
  readonly unitLogs?: Reading<Readonly<Record<string, readonly string[]>>>;
}

/** A state that has just begun may be a transition. `atMs`: the time until which the value is known to hold. */
export const hasSettled = (fact: Reading<unknown> | undefined, seconds: number, atMs = fact?.atMs ?? 0): boolean =>
  fact?.state !== 'known' || fact.isChange !== true || atMs - fact.sinceMs >= seconds * 1000;

/** The value, once two readings that are this far apart agree on it. */
export const settledValueOf = <T>(fact: Reading<T> | undefined, seconds: number): T | null =>
  fact?.state === 'known' && hasSettled(fact, seconds) ? fact.value : null;
