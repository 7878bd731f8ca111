/** Sends a request for guests, and shows its operation. */
import type { GuestsRequest, OperationView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall, type Call } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';

export const sendRequest = async (clusterId: string, request: GuestsRequest): Promise<void> =>
  useDrawer().follow(await backend.changeGuests(clusterId, request));

/** `done` is called when the operation has begun. */
export function useRequest(
  clusterId: string,
  done: () => void,
): Pick<Call, 'busy' | 'error'> & { send(request: GuestsRequest): Promise<boolean> } {
  const { busy, error, run } = useCall();
  const send = (request: GuestsRequest): Promise<boolean> =>
    run(async () => {
      await sendRequest(clusterId, request);
      done();
    });
  return { busy, error, send };
}

/** Finds the last operation since `sinceMs` that migrates the guests of a node to the others. */
export const lastSpread = (
  operations: readonly OperationView[],
  clusterId: string,
  sinceMs: number,
): OperationView | null =>
  operations
    .filter((one) => one.clusterId === clusterId && one.guests?.doing === 'spread')
    .filter(({ startedMs, state }) => state === 'running' || startedMs >= sinceMs)
    .toSorted((a, b) => b.startedMs - a.startedMs)[0] ?? null;
