/** Keeps the text that somebody has typed into a dialog from being lost when the dialog closes or is replaced. */
import { onScopeDispose, shallowRef, type ShallowRef } from 'vue';

interface UnsavedGuard {
  /** The action that waits for the user's answer, or null. */
  readonly pending: ShallowRef<(() => void) | null>;
  hasUnsaved(): boolean;
  /** Calls `proceed` at once when there is nothing to lose. */
  ask(proceed: () => void): void;
}

const guards = new Set<UnsavedGuard>();

/** Calls `proceed` at once, or after the user has agreed to discard the text in an open dialog. */
export function afterDiscarding(proceed: () => void): void {
  const guard = [...guards].find(({ hasUnsaved }) => hasUnsaved());
  if (guard === undefined) proceed();
  else guard.ask(proceed);
}

/** Call it in the `setup` of a dialog. */
export function useUnsavedGuard(hasUnsaved: () => boolean): UnsavedGuard {
  const pending = shallowRef<(() => void) | null>(null);
  const ask = (proceed: () => void): void => (hasUnsaved() ? void (pending.value = proceed) : proceed());
  const guard = { pending, hasUnsaved, ask };
  guards.add(guard);
  onScopeDispose(() => guards.delete(guard));
  return guard;
}
