/** The forecast for the HA guests of Proxmox VE. Pure. */
import { predictService } from '../cluster/ha-recovery.ts';
import { mayChoose, withPartners, type HaPlacement, type PlacedService } from '../cluster/ha-placement.ts';
import type { Effect, NodeLoss } from './effects.ts';

type Scene = Parameters<typeof predictService>[0] & {
  /** The option of that name in datacenter.cfg. */
  readonly shutdownPolicy?: string | undefined;
};

export interface GuestPrediction extends Effect, Omit<ReturnType<typeof predictService>, keyof Effect> {
  /** The remaining nodes have no quorum. */
  readonly lacksQuorum?: true;
}

function predictGuest(ha: Scene, service: PlacedService, loss: NodeLoss, lost: readonly string[]): GuestPrediction {
  const stops = { name: service.sid, fate: 'stops', to: [] } as const;
  if (!loss.isQuorate) return { ...stops, lacksQuorum: true };
  if (loss.isShutdown && ha.shutdownPolicy === 'freeze')
    return { ...stops, reason: 'The shutdown policy is "freeze", so HA does not recover it.' };
  return { name: service.sid, ...predictService(ha, service, lost) };
}

export function predictGuests(ha: Scene, loss: NodeLoss): { guests: GuestPrediction[]; basis: string } {
  const started = ha.services.filter(({ wanted }) => wanted === 'started');
  if (started.length === 0) return { guests: [], basis: '' };
  const lost = loss.lost.map(({ name }) => name);
  // A node that runs an HA guest has an armed watchdog, unless HA is disarmed.
  const ending = loss.lost.flatMap(({ isCutOff, name }) => (isCutOff && ha.isDisarmed ? [] : name));
  const isHit = ({ node }: PlacedService): boolean =>
    (!loss.isQuorate && !ha.isDisarmed) || ending.includes(node ?? '');
  const guests = started.filter(isHit).map((service) => predictGuest(ha, service, loss, lost));
  if (loss.isQuorate)
    return { guests, basis: 'Predicted from the HA rules. Among equal nodes, HA chooses by their load at that time.' };
  return {
    guests,
    basis: ha.isDisarmed
      ? 'HA is disarmed, so no watchdog resets the remaining nodes.'
      : 'HA recovers no guest without quorum.',
  };
}

/** Where HA migrates the guests of a node in maintenance mode. It chooses among equal nodes by its own score, so all of them are named. */
export function predictDrain(ha: HaPlacement, node: string): { resources: string[]; nodes: string[] }[] {
  const drained = { ...ha, nodes: ha.nodes.map((one) => (one.name === node ? { ...one, state: 'standby' } : one)) };
  return ha.services
    .filter((service) => service.node === node && !service.isIgnored)
    .map((service) => ({ resources: [...withPartners(ha, service.sid)].sort(), nodes: mayChoose(drained, service) }));
}
