/** The busy state and the error of a call, for a form or a screen that shows both. */
import { ref, shallowRef, type Ref, type ShallowRef } from 'vue';

export interface Call {
  readonly busy: Ref<boolean>;
  /** Why the last run failed; null while none has. */
  readonly error: ShallowRef<string | null>;
  /** Runs the work; true when it went well. Never rejects. A second run while busy does nothing. */
  run(work: () => Promise<void>): Promise<boolean>;
  /** For work that depends on a choice: while busy, only the newest waits, and runs afterwards. Never rejects. */
  runLatest(work: () => Promise<void>): Promise<void>;
}

export function useCall(): Call {
  const busy = ref(false);
  const error = shallowRef<string | null>(null);
  let next: (() => Promise<void>) | null = null;

  async function run(work: () => Promise<void>): Promise<boolean> {
    if (busy.value) return false;
    busy.value = true;
    error.value = null;
    try {
      await work();
      return true;
    } catch (thrown) {
      error.value = asError(thrown).message;
      return false;
    } finally {
      busy.value = false;
    }
  }

  async function runLatest(work: () => Promise<void>): Promise<void> {
    next = work;
    while (next !== null && !busy.value) {
      const newest = next;
      next = null;
      await run(newest);
    }
  }

  return { busy, error, run, runLatest };
}

/** Errors arrive as `{ name, message }`. */
export function asError(thrown: unknown): Error {
  if (thrown instanceof Error) return thrown;
  if (typeof thrown === 'object' && thrown !== null && 'message' in thrown) {
    const error = new Error(String(thrown.message));
    if ('name' in thrown && typeof thrown.name === 'string') error.name = thrown.name;
    return error;
  }
  return new Error(String(thrown));
}
