/** Whether the page hears the back end, which sends a beat every second. A frozen back end keeps its connection open. */
import { ref, watch } from 'vue';
import { isHidden } from '../design/environment.ts';

const SILENT_MS = 3000;
/** A hidden page gets a beat every five seconds (electron/host/renderers.ts). */
const SILENT_WHILE_HIDDEN_MS = 15_000;
/** After a pause of the page, the messages of that time are read first. */
const CATCH_UP_MS = 500;

/** The time of the state shown, in milliseconds since 1970, while the back end is silent; null while it is heard. */
export const silentSince = ref<number | null>(null);

/** By the monotonic clock, which nobody sets. */
let last = performance.now();
let timer: ReturnType<typeof setTimeout> | undefined;

export function heard(): void {
  last = performance.now();
  silentSince.value = null;
  awaitBeat();
}

/** The timer never fires while beats come, so an idle page has no clock of its own. */
function awaitBeat(): void {
  clearTimeout(timer);
  const giveUp = (): void => void (silentSince.value ??= Date.now() - (performance.now() - last));
  const patienceMs = (isHidden.value ? SILENT_WHILE_HIDDEN_MS : SILENT_MS) - CATCH_UP_MS;
  timer = setTimeout(() => (timer = setTimeout(giveUp, CATCH_UP_MS)), patienceMs);
}

/** Call once. */
export function watchFreshness(): void {
  watch(isHidden, awaitBeat, { immediate: true });
}

export const PAGE_ASKS_AGAIN = 'This page retries automatically.';
