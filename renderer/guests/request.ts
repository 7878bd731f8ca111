/** Sends an order for guests, and shows its operation. */
import type { GuestsOrder } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { useCall, type Call } from '../connection/call.ts';
import { useDrawer } from '../operation/drawer.ts';

/** `done` is called when the operation has begun. */
export function useOrder(
  clusterId: string,
  done: () => void,
): Pick<Call, 'busy' | 'error'> & { send(order: GuestsOrder): Promise<boolean> } {
  const drawer = useDrawer();
  const { busy, error, run } = useCall();
  const send = (order: GuestsOrder): Promise<boolean> =>
    run(async () => {
      drawer.follow(await backend.changeGuests(clusterId, order));
      done();
    });
  return { busy, error, send };
}
