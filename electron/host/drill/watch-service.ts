/** Connects to a service as a client would. It sends nothing. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Drill, DrillRequest } from '../../../agent/core/drill/drill.ts';

type Service = NonNullable<DrillRequest['watch']>;

const CONNECT_MS = 1000;
const EVERY_MS = 500;

export const acceptsConnection = ({ address: host, port }: Service): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_MS });
    const end = (isUp: boolean) => (): void => {
      socket.destroy();
      resolve(isUp);
    };
    socket.once('connect', end(true)).once('timeout', end(false)).on('error', end(false));
  });

/** Returns a function that gives the outages so far. Of `earlier`, an open one has lasted for an unknown time, so it is left out. */
export function watchService(service: Service, earlier: Drill['outages'], signal: AbortSignal): () => Drill['outages'] {
  let outages = earlier.filter(({ toMs }) => toMs !== null);
  void (async () => {
    while (!signal.aborted) {
      const triedMs = Date.now();
      const isUp = await acceptsConnection(service);
      const open = outages.find(({ toMs }) => toMs === null);
      if (!isUp && open === undefined) outages = [...outages, { fromMs: triedMs, toMs: null }];
      else if (isUp && open !== undefined) outages = outages.with(-1, { ...open, toMs: Date.now() });
      await sleep(EVERY_MS, null, { ref: false });
    }
  })();
  return () => outages;
}
