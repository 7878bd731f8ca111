/** Asks for the details of a guest again and again, while a component shows them. */
import { onScopeDispose, shallowRef, watch, type ShallowRef } from 'vue';
import type { GuestDetails, NamedGuest } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { asError } from '../../../shared/connection/call.ts';
import { isHidden } from '../../../shared/design/environment.ts';

interface Asking {
  readonly placeId: string;
  readonly everyMs: number;
  /** Null while there is no such guest. */
  guest(): NamedGuest | null;
  /** A change of this value asks at once. */
  news?(): string;
  triesSsh?(): boolean;
}

export function useDetails({ everyMs, guest, news, placeId, triesSsh }: Asking): {
  /** The last answer; null before the first. */
  readonly details: ShallowRef<GuestDetails | null>;
  /** Why the last question failed; null when it did not. */
  readonly error: ShallowRef<string | null>;
} {
  const details = shallowRef<GuestDetails | null>(null);
  const error = shallowRef<string | null>(null);
  let timer: ReturnType<typeof setTimeout> | undefined;
  /** Only the answer to the newest question counts. */
  let newest = 0;

  async function ask(): Promise<void> {
    clearTimeout(timer);
    const own = (newest += 1);
    const asked = guest();
    if (asked === null || isHidden.value) return;
    const { kind, node, vmid } = asked;
    const answer = await backend.guestDetails(placeId, { kind, node, vmid }, triesSsh?.() ?? false).catch(asError);
    if (own !== newest) return;
    if (answer instanceof Error) error.value = answer.message;
    else [details.value, error.value] = [answer, null];
    timer = setTimeout(() => void ask(), everyMs);
  }
  watch(() => `${guest()?.vmid} ${guest()?.node} ${isHidden.value} ${news?.()}`, ask, { immediate: true });
  onScopeDispose(() => {
    newest += 1;
    clearTimeout(timer);
  });
  return { details, error };
}
