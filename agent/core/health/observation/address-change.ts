/** The state of an address change on one host, as its rollback timer keeps it (electron/host/node-scripts/address-change.sh). Pure. */
import { readScript } from '../../../os/read-script.ts';

/** `nodes`: the vote or the rollback needs other nodes. `commands`: the administrator must save the address. `other`: it is overdue. */
type Obstacle = 'nodes' | 'commands' | 'other';

export interface AddressChange {
  readonly decided: 'open' | 'confirmed' | 'reverted';
  /** Null while the change makes progress. */
  readonly obstacle: Obstacle | null;
  /** The ids of the nodes that this one waits for. */
  readonly awaited: readonly number[];
  /** The commands that save the new address, where the app does not edit the network configuration. */
  readonly commands: readonly string[];
  /** The addresses that the change puts into corosync.conf. */
  readonly linkAddresses: readonly string[];
  readonly isTimerDown?: true;
}

/** Runs in the timer's directory. Prints nothing before the change has touched the node, and after it has ended. */
export const ADDRESS_CHANGE_SHELL = readScript('address-change-state.sh', import.meta.url);

export function readAddressChange(output: string): AddressChange | null {
  const lines = output.split('\n');
  if (lines[0] !== 'address-change') return null;
  const valuesOf = (prefix: string): string[] =>
    lines.flatMap((line) => (line.startsWith(prefix) ? line.slice(prefix.length) : []));
  const [decided] = valuesOf('decided ');
  const [obstacle, ...ids] = valuesOf('obstacle ')[0]?.split(' ') ?? [];
  return {
    decided: decided === 'confirmed' || decided === 'reverted' ? decided : 'open',
    obstacle: obstacle === undefined ? null : obstacle === 'nodes' || obstacle === 'commands' ? obstacle : 'other',
    awaited: ids.filter((id) => /^\d+$/.test(id)).map(Number),
    commands: valuesOf('commands '),
    linkAddresses: valuesOf('link_addresses=')[0]?.match(/[\d.]+/g) ?? [],
  };
}
