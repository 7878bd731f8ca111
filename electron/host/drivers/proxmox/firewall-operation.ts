/** A trial of the firewall on Proxmox VE as an operation, which also shows how the trial has ended. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { FirewallChange } from '../../api.ts';
import { author } from '../../author.ts';
import type { TrialMeta } from '../../../../agent/core/health/observation/trial-state.ts';
import type { DriverContext } from '../driver.ts';
import { FIREWALL_ON_TRIAL } from '../follow-trial.ts';
import { endOfTrial } from './firewall-trial-end.ts';
import { tryFirewall } from './firewall-trial.ts';
import { hasFilesOf } from './firewall.ts';

const POLL_MS = 1_000;
/** A rollback may wait for the ring and for pve-firewall, in milliseconds. */
const BACK_MS = 300_000;

export function applyProxmoxFirewall(context: DriverContext, clusterId: string, change: FirewallChange): string {
  const { fleet, operations } = context;
  return operations.start(
    {
      kind: 'apply-firewall',
      title: `Change the firewall of ${fleet.cluster(clusterId).name}`,
      result: FIREWALL_ON_TRIAL,
      cancellable: true,
      locks: [clusterId],
      clusterId,
    },
    async ({ id, step, signal }) => {
      const meta = await tryFirewall(fleet, clusterId, change, { onStep: step, signal, author: author() });
      void follow(context, clusterId, id, meta);
    },
  );
}

async function follow(
  { fleet, operations }: DriverContext,
  clusterId: string,
  operation: string,
  meta: TrialMeta,
): Promise<void> {
  for (const end = Date.now() + meta.confirmWithinMs + BACK_MS; Date.now() < end;) {
    await sleep(POLL_MS, undefined, { ref: false });
    try {
      const ended = endOfTrial(fleet, clusterId, meta.id);
      if (ended === null) continue;
      if (ended.outcome === 'reverted')
        return operations.endTrial(operation, { state: 'cancelled', error: ended.report });
      // The nodes remove their report after a while, so only the files tell whether the rules were kept.
      return operations.endTrial(
        operation,
        (await hasFilesOf(fleet, clusterId, meta))
          ? { state: 'done', result: 'The new rules are kept.' }
          : {
              state: 'cancelled',
              error: 'The confirmation period has ended, and the new rules are no longer active in the cluster.',
            },
      );
    } catch {
      // No node may be reachable at this moment.
    }
  }
}
