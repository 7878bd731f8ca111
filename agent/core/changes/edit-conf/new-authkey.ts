/** Decides whether an apply creates the authkey. Pure. */
import { AUTHKEY, MIN_KEY_LENGTH, startsToUseAuthkey } from '../../conf/encryption.ts';
import { removeKey, setValue } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import type { Preflight } from '../../health/baseline/preflight.ts';
import { err, ok, type Result } from '../../result.ts';
import { NO_KEY } from '../../tool-output/machine-questions.ts';
import type { ApplyPlan } from './plan.ts';

/** The file with an inline key, with which an engine can check it before the node has the real key. */
export const withPlaceholderKey = (text: string): string =>
  setValue(removeKey(text, 'totem', 'keyfile'), 'totem', 'key', '0'.repeat(MIN_KEY_LENGTH));

/** Returns why the nodes need a new authkey, as a clause, or null when they do not. Fails when a node has not reported its key. */
export function findAuthkeyFault(
  preflight: Pick<Preflight, 'after' | 'before' | 'nodes'>,
): Result<string | null, string> {
  if (!startsToUseAuthkey(preflight)) return ok(null);
  const { nodes } = preflight;
  const namesWhere = (test: (facts: Preflight['nodes'][number]['facts']) => boolean): string[] =>
    nodes.flatMap(({ facts, name }) => (test(facts) ? name : []));
  const unknown = namesWhere(({ keyBytes }) => keyBytes === undefined);
  if (unknown.length > 0)
    return err(
      `${AUTHKEY} could not be checked on ${listed(unknown)}. It must be a readable file or not exist, and an older Ringmaster agent must be upgraded first.`,
    );
  const missing = namesWhere(({ keyDigest }) => (keyDigest ?? NO_KEY) === NO_KEY);
  if (missing.length === nodes.length) return ok('no node has one');
  if (missing.length > 0) return ok(`it is missing on ${listed(missing)}`);
  const short = namesWhere(({ keyBytes = 0 }) => keyBytes < MIN_KEY_LENGTH);
  if (short.length > 0) return ok(`it is shorter than ${MIN_KEY_LENGTH} bytes on ${listed(short)}`);
  return ok(new Set(nodes.map(({ facts }) => facts.keyDigest)).size > 1 ? 'the nodes have different keys' : null);
}

/** Adds the new key to the changes of a plan. `fault` is from `findAuthkeyFault`. */
export function withNewAuthkey(plan: ApplyPlan, fault: string | null): ApplyPlan {
  if (fault === null) return plan;
  const change = {
    sentence: `A new ${AUTHKEY} is installed on all nodes, because ${fault}.`,
    effect: 'live',
    silent: false,
    series: 'authkey',
    advice: 'A rollback restores the previous state of that file on each node.',
  } as const;
  return { ...plan, createsAuthkey: true, changes: [...plan.changes, change] };
}
