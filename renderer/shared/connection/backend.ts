/** The desktop's back end as one object with the calls of BackendApi. Reconnects when the connection is lost. */
import { asError } from './call.ts';
import { createBirpc, type BirpcReturn } from 'birpc';
import { shallowRef } from 'vue';
import type { BackendApi, BackendEvents } from '../../../electron/host/api.ts';
import { dropTransport, shareTransport } from './local-files.ts';
import { openTransport, type Transport } from './transport.ts';

type BackendConnection =
  /** The first attempt, before anything is shown. */
  | { readonly kind: 'connecting' }
  | { readonly kind: 'open' }
  /** `nextMs`: the time of the next attempt, in milliseconds since 1970; null during an attempt. */
  | { readonly kind: 'lost'; readonly failures: number; readonly nextMs: number | null };

export const connectionState = shallowRef<BackendConnection>({ kind: 'connecting' });

/** Milliseconds to wait after the first, second, ... failed attempt. */
const PAUSES_MS = [300, 1000, 2000, 4000, 8000, 15_000];

type Rpc = BirpcReturn<BackendApi, BackendEvents>;

let rpc: Rpc | null = null;
let transport: Transport | null = null;
let failures = 0;
let timer: ReturnType<typeof setTimeout> | null = null;
let trying = false;
let listeners: BackendEvents | null = null;
let opened: () => Promise<void> = () => Promise.resolve();

const NOT_CONNECTED = 'Ringmaster is not connected to its back end. Try again once it is reconnected.';

/** A failed call rejects with an Error whose message can be shown to the user. */
export const backend: BackendApi = new Proxy({} as BackendApi, {
  get:
    (_target, name) =>
    async (...args: unknown[]): Promise<unknown> => {
      if (rpc === null || typeof name !== 'string') throw new Error(NOT_CONNECTED);
      try {
        return await rpc.$callRaw({ method: name, args });
      } catch (error) {
        throw asError(error);
      }
    },
});

/** Connects and reconnects. `onOpen` runs after each connect; when it rejects, the connection is closed and retried. */
export function keepConnected(events: BackendEvents, onOpen: () => Promise<void>): void {
  listeners = events;
  opened = onOpen;
  window.addEventListener('online', retryNow);
  document.addEventListener('visibilitychange', () => {
    if (document.visibilityState === 'visible') retryNow();
  });
  attempt();
}

/** Reconnects now instead of after the pause. Does nothing while connected. */
export function retryNow(): void {
  if (connectionState.value.kind !== 'lost' || trying) return;
  attempt();
}

function attempt(): void {
  if (timer !== null) clearTimeout(timer);
  timer = null;
  trying = true;
  if (connectionState.value.kind === 'lost') connectionState.value = { kind: 'lost', failures, nextMs: null };
  openTransport({
    opened: (fresh) => void begin(shareTransport(fresh)),
    lost: () => {
      trying = false;
      transport = null;
      dropTransport();
      rpc?.$close(new Error('The connection to Ringmaster was lost during the request.'));
      rpc = null;
      failures += 1;
      const pause = PAUSES_MS[Math.min(failures, PAUSES_MS.length) - 1] ?? 0;
      connectionState.value = { kind: 'lost', failures, nextMs: Date.now() + pause };
      timer = setTimeout(attempt, pause);
    },
  });
}

async function begin(fresh: Transport): Promise<void> {
  transport = fresh;
  rpc = createBirpc<BackendApi, BackendEvents>(listeners ?? NO_LISTENERS, {
    post: (message: string) => fresh.post(message),
    on: (receive: (message: string) => void) => fresh.on(receive),
    serialize: (data: unknown) => JSON.stringify(data),
    deserialize: asMessage,
    bind: 'functions',
    timeout: -1,
  });
  try {
    await opened();
    trying = false;
    failures = 0;
    if (transport === fresh) connectionState.value = { kind: 'open' };
  } catch {
    fresh.close();
  }
}

const NO_LISTENERS: BackendEvents = {
  beat: () => undefined,
  snapshot: () => undefined,
  event: () => undefined,
  treeChanged: () => undefined,
};

/** Invalid JSON becomes an answer to an unknown call, which birpc ignores. */
function asMessage(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return { t: 's', i: '' };
  }
}
