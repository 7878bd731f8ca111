/** Reaches the target of a migration, and chooses the network for the guest's data. */
import { DATACENTER_FILE, isCidr, readMigration } from '../../core/conf/datacenter.ts';
import { Unreachable, type Connection, type ReachOptions } from '../../node/peers/peers.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import type { Say } from '../../core/procedure.ts';
import type { GuestPorts } from '../guest-ports.ts';
import type { Receiver } from './arrival.ts';

export type Target = Connection<Receiver>;

/** Over any link, for calls that carry no data of a guest. */
export const reachTarget = (
  { peers }: Pick<GuestPorts, 'peers'>,
  node: string,
  options: ReachOptions = {},
): Promise<Target> => peers.connect<Receiver>(node, 'receive-guest', {}, options);

/**
 * Reaches the target at the address to which the guest's data goes. `network` takes the place of that in datacenter.cfg. A chosen
 * network is never replaced by a link of the ring: it was chosen to keep this load away from there.
 */
export async function reachForData(
  ports: Pick<GuestPorts, 'peers' | 'tree'>,
  { network: wanted, target: node }: { readonly target: string; readonly network?: string | undefined },
  forwards: ReachOptions['forwards'],
  say: Say,
): Promise<Target> {
  if (wanted !== undefined && !isCidr(wanted))
    throw new Error(`"${wanted}" is not a valid network: use CIDR notation, such as 10.1.2.0/24`);
  const setting = readMigration((await readOrNull(ports.tree, DATACENTER_FILE)) ?? '');
  if (!setting.ok) throw new Error(setting.error);
  if (setting.value.isInsecure)
    say(`the insecure migration setting in ${DATACENTER_FILE} has no effect: the data is sent over SSH`);
  const network = wanted ?? setting.value.network;
  if (network === null) return reachTarget(ports, node, { forwards });
  const wayOut =
    wanted === undefined
      ? `. Change "migration:" in /etc/pve/${DATACENTER_FILE}, or specify another network with --migration_network`
      : '';
  const through = await ports.peers.addressesIn(node, network);
  if (through.length === 0) throw new Error(`${node} has no address in the migration network ${network}${wayOut}`);
  const target = await reachTarget(ports, node, { forwards, through }).catch((error: unknown) => {
    if (!(error instanceof Unreachable)) throw error;
    throw new Error(`${node} cannot be reached in the migration network ${network} (${error.reason})${wayOut}`);
  });
  say(`sending the data to ${target.address} in the migration network ${network}`);
  return target;
}
