/** `ringmaster-agent kept-guest ACTION vm:100`: the actions of our resource agent for Pacemaker, with its exit codes. */
import { openGuests } from '../../guests/open-guests.ts';
import {
  readHaName,
  receiveHaGuest,
  sendHaGuest,
  startHaGuest,
  stopHaGuest,
  type HaPorts,
} from '../../guests/ha/resource-actions.ts';
import { CannotRunHere } from '../../guests/ha/take-over.ts';
import { ensureGuestService } from '../../guests/service/ensure-service.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { lookAtPacemaker } from '../../pacemaker/pacemaker.ts';
import { messageOf } from '../../core/result.ts';
import { openTrial } from '../../rollout/trial-disk.ts';
import { NodeEngine } from '../../node/node-engine.ts';
import { thisNode } from '../../node/this-node.ts';
import { TreeClient } from '../../node/tree/tree-client.ts';

const FAILED = 1;
/** OCF_ERR_INSTALLED: Pacemaker then tries the other nodes, and does not return to this one. */
const NOT_HERE = 5;
const ANSWER_MS = 3_000;
const USUAL_TIMEOUT_MS = 120_000;
/** Finish this much earlier than Pacemaker's time limit: it kills a late action, and never learns the reason. */
const MARGIN_MS = 5_000;

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const [action = '', guest = '', ...more] = args;
  const named = readHaName(guest);
  if (named === null || more.length > 0) {
    process.stderr.write('usage: ringmaster-agent kept-guest start|stop|migrate_to|migrate_from vm:NUMBER|ct:NUMBER\n');
    return 2;
  }
  const tree = new TreeClient(layout);
  const engine = new NodeEngine(layout);
  const node = thisNode(layout, engine, tree, { onTrial: () => openTrial(layout) });
  const timeoutMs = Number(process.env['OCF_RESKEY_CRM_meta_timeout'] ?? USUAL_TIMEOUT_MS);
  const ports: HaPorts = {
    ...openGuests(layout, node),
    get node() {
      return node.hostname;
    },
    look: lookAtPacemaker,
    deadlineMs: node.clock.monotonic() + timeoutMs - MARGIN_MS,
  };
  try {
    await engine.settled(ANSWER_MS);
    switch (action) {
      case 'start':
        await ensureGuestService(node);
        await startHaGuest(ports, named);
        return 0;
      case 'stop':
        await stopHaGuest(ports, named);
        return 0;
      case 'migrate_to':
        await sendHaGuest(ports, named, process.env['OCF_RESKEY_CRM_meta_migrate_target'] ?? '');
        return 0;
      case 'migrate_from':
        await receiveHaGuest(ports, named);
        return 0;
      default:
        throw new Error(`unknown action "${action}"`);
    }
  } catch (error) {
    // Pacemaker shows this line beside the failure.
    process.stderr.write(`ocf-exit-reason:${messageOf(error).replaceAll('\n', ' ')}\n`);
    return error instanceof CannotRunHere ? NOT_HERE : FAILED;
  } finally {
    tree.close();
    await engine.close();
  }
}
