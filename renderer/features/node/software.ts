/** Asks a host for its software while its page is open. A look costs apt seconds of a processor, so it is repeated seldom. */
import { onScopeDispose, shallowRef, watch, type ShallowRef } from 'vue';
import type { NodeSoftware } from '../../../agent/core/updates/software.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import { isHidden } from '../../shared/design/environment.ts';

const EVERY_MS = 300_000;
/** While an update runs, or after a failed look. */
const SOON_MS = 15_000;

export interface SeenSoftware extends NodeSoftware {
  /** By this computer's clock. */
  readonly seenMs: number;
}

/** `hostId` returns null while the host cannot be asked. A change of `news` asks at once. */
export function useSoftware(
  hostId: () => string | null,
  news: () => string,
): {
  /** The last answer, which stays when the node goes down. */
  readonly software: ShallowRef<SeenSoftware | null>;
  /** Why the last look failed; null when it did not. */
  readonly error: ShallowRef<string | null>;
  readonly look: () => Promise<void>;
} {
  const software = shallowRef<SeenSoftware | null>(null);
  const error = shallowRef<string | null>(null);
  let timer: ReturnType<typeof setTimeout> | undefined;
  /** Only the answer to the newest question counts. */
  let newest = 0;
  let isOver = false;

  async function look(): Promise<void> {
    clearTimeout(timer);
    const own = (newest += 1);
    const asked = hostId();
    if (asked === null || isHidden.value || isOver) return;
    const answer = await backend.nodeSoftware(asked).catch(asError);
    if (own !== newest) return;
    if (answer instanceof Error) error.value = answer.message;
    else [software.value, error.value] = [{ ...answer, seenMs: Date.now() }, null];
    const isSoon = answer instanceof Error || answer.lastUpdate?.state === 'running';
    timer = setTimeout(() => void look(), isSoon ? SOON_MS : EVERY_MS);
  }
  watch(() => `${hostId()} ${isHidden.value} ${news()}`, look, { immediate: true });
  onScopeDispose(() => {
    [isOver, newest] = [true, newest + 1];
    clearTimeout(timer);
  });
  return { software, error, look };
}
