/** The machines of the demo, and the messages from the app to their thread. */
import type { MessagePort } from 'node:worker_threads';

/** The file in dist/demo (build/demo.ts). */
export const DEMO_PROGRAM = 'demo.cjs';

export const CLUSTER_NAME = 'demo';

/** RFC 5737 reserves them for documentation, so that no real host has such an address. */
const NETWORKS = ['192.0.2', '198.51.100'];
export const LINKS = NETWORKS.map((_, link) => link);

/** The switches pass UDP to these ports only, as a firewall would. So an edit of the port can break the ring. */
export const OPEN_PORTS = { from: 5400, to: 5419 };

export const MACHINES = ['demo1', 'demo2', 'demo3', 'spare1'].map((name, index) => ({
  name,
  id: index + 1,
  isMember: name !== 'spare1',
  addresses: NETWORKS.map((network) => `${network}.${11 + index}`),
}));

export interface DemoNode {
  readonly name: string;
  readonly state: 'running' | 'stopped';
  /** The nodes that are cut off reach only each other. */
  readonly cut: boolean;
  /** The links on which its cable is pulled. */
  readonly cutLinks: readonly number[];
}

export type Order =
  | { readonly kind: 'state'; readonly nodes: readonly DemoNode[] }
  /** Runs `ringmaster-agent rpc`. The port carries its standard input and output, and closes when it ends. */
  | { readonly kind: 'rpc'; readonly name: string; readonly port: MessagePort };

export const hostIsSimulated = (name: string): string => `${name} is simulated. This needs a real machine.`;

export const clusterIsSimulated = (name: string): string =>
  `The cluster ${name} is simulated. This needs real machines.`;
