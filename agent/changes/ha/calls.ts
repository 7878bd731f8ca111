/** High availability as the app calls it. */
import { fenceParameters } from '../../pacemaker/fencing/ask-device.ts';
import type { Watcher } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import { addToHa, CheckFailed, planHa } from './add.ts';
import { clearHaError } from './clear-error.ts';
import type { HaApi } from './ha-requests.ts';
import { removeFromHa } from './remove.ts';
import { setHaRule } from './rules.ts';
import { standbyHa } from './standby.ts';
import { pauseHa, polledHaState } from './state.ts';

function wordForApp(error: unknown): never {
  if (!(error instanceof CheckFailed)) throw error;
  const { detail, detailInApp = detail, title } = error.check;
  throw new Error(`${title}: ${detailInApp}`, { cause: error });
}

/** `operate`: runs a procedure under the operation's id. */
export const haCalls = (
  node: Node,
  operate: <T>(operation: string, work: (watcher: Watcher) => Promise<T>) => Promise<T>,
): HaApi => ({
  haState: polledHaState(node),
  planHa: (request) => planHa(node, request),
  fenceParameters,
  addToHa: (operation, request) => operate(operation, (watcher) => addToHa(node, request, watcher).catch(wordForApp)),
  removeFromHa: (operation, request) => operate(operation, (watcher) => removeFromHa(node, request, watcher)),
  setHaRule: (request) => setHaRule(node, request),
  standbyHa: (request) => standbyHa(node, request),
  clearHaError: ({ name }) => clearHaError(node, name),
  pauseHa: (request) => pauseHa(node, request),
});
