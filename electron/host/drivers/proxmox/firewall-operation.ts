/** A trial of the firewall on Proxmox VE as an operation, which also shows how the trial has ended. */
import type { FirewallChange } from '../../api.ts';
import { author } from '../../author.ts';
import type { Ending } from '../../operations/record.ts';
import type { DriverContext } from '../driver.ts';
import { FIREWALL_ON_TRIAL } from '../follow-trial.ts';
import { endOfTrial } from './firewall-trial-end.ts';
import { tryFirewall } from './firewall-trial.ts';
import { hasFilesOf } from './firewall.ts';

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
      operations.amend(id, { trial: { kind: 'proxmox-firewall', id: meta.id, files: meta.firewall ?? [] } });
    },
  );
}

/** Resolves to null while the trial is open. */
export async function readProxmoxFirewallEnd(
  { fleet }: DriverContext,
  clusterId: string,
  trial: { readonly id: string; readonly files: Parameters<typeof hasFilesOf>[2] },
): Promise<Ending | null> {
  const ended = endOfTrial(fleet, clusterId, trial.id);
  if (ended === null) return null;
  if (ended.outcome === 'reverted') return { state: 'cancelled', error: ended.report, outcome: 'rolled-back' };
  // The nodes remove their report after a while, so only the files tell whether the rules were kept.
  if (await hasFilesOf(fleet, clusterId, trial.files)) return { result: 'The new rules are kept.', outcome: 'kept' };
  const error = 'The confirmation period has ended, and the new rules are no longer active in the cluster.';
  return { state: 'cancelled', error, outcome: 'rolled-back' };
}
