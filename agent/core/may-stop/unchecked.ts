/** Lists in one line the assumptions of the answer that could not be checked. Pure. */
import { listNames } from '../health/presenter/names.ts';
import type { StopFacts } from './facts.ts';
import { fact, type StopFinding } from './reasons.ts';

const MAX_NAMES = 6;

/** `all`: the facts of each node that stops. */
export function reportUnchecked(all: readonly StopFacts[]): StopFinding[] {
  const stopping = all.filter(({ isUnreachable, kind }) => !isUnreachable && kind !== 'pause');
  const effects = stopping.flatMap(({ pacemaker }) => (typeof pacemaker === 'string' ? [] : (pacemaker ?? [])));
  const untested = [...new Set(effects.flatMap(({ isUntested, name }) => (isUntested ? name : [])))];
  const unmonitored = [...new Set(stopping.flatMap((facts) => facts.unmonitored ?? []))];
  const [is, it] = unmonitored.length === 1 ? ['is', 'it'] : ['are', 'them'];
  const clauses = [
    untested.length > 0 && `whether ${listNames(untested, MAX_NAMES)} can start on another node`,
    unmonitored.length > 0 &&
      `whether ${listNames(unmonitored, MAX_NAMES)} ${is} running, because Pacemaker may not monitor ${it}`,
  ].filter(Boolean);
  return clauses.length === 0 ? [] : [fact('unchecked', `Not checked: ${clauses.join(', and ')}.`)];
}
