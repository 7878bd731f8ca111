/** The failure that the user simulates on the topology. */
import { shallowRef } from 'vue';
import { NO_FAILURE, type Failure } from './outcome.ts';

/** Null outside of What if. */
export const whatIf = shallowRef<Failure | null>(null);

const toggle = <T>(all: readonly T[], item: T): T[] =>
  all.includes(item) ? all.filter((other) => other !== item) : [...all, item];

export function toggleFailed(nodeId: number): void {
  const failure = whatIf.value ?? NO_FAILURE;
  whatIf.value = { ...failure, nodeIds: toggle(failure.nodeIds, nodeId) };
}

export function togglePart(key: string): void {
  const failure = whatIf.value ?? NO_FAILURE;
  whatIf.value = { ...failure, parts: toggle(failure.parts, key) };
}

/** `link`: null for none. */
export function failLink(link: number | null): void {
  whatIf.value = { ...(whatIf.value ?? NO_FAILURE), link };
}
