/** The machines of the demo, and the messages from the app to their thread. */
import type { MessagePort } from 'node:worker_threads';

/** The file in dist/demo (build/demo.ts). */
export const DEMO_PROGRAM = 'demo.cjs';

export const CLUSTER_NAME = 'demo';

/** RFC 5737 reserves them for documentation, so that no real host has such an address. */
const NETWORKS = ['192.0.2', '198.51.100'];
export const LINKS = NETWORKS.map((_, link) => link);
/** The third network has no link of the ring. It has the guests, their migrations and the file server. */
export const GUEST_NETWORK = '203.0.113';

/** The switches pass UDP to these ports only, as a firewall would. So an edit of the port can break the ring. */
export const OPEN_PORTS = { from: 5400, to: 5419 };
export const isOpenPort = (port: number): boolean => port >= OPEN_PORTS.from && port <= OPEN_PORTS.to;

/** The guides need one spare host as a new node, and another one as the QDevice. */
export const MACHINES = ['demo1', 'demo2', 'demo3', 'spare1', 'spare2'].map((name, index) => ({
  name,
  id: index + 1,
  isMember: name.startsWith('demo'),
  addresses: [...NETWORKS, GUEST_NETWORK].map((network) => `${network}.${11 + index}`),
  cards: ['eth0', 'eth1', 'vmbr0'],
}));

export const FILE_SERVER = { hostname: 'nas', id: 100, addresses: [`${GUEST_NETWORK}.5`], cards: ['eth0'] };

/** The nodes see the app's logins come from here. */
export const APP_ADDRESS = `${NETWORKS[0]}.200`;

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
  | { readonly kind: 'add-guests' }
  | { readonly kind: 'pace'; readonly isSlow: boolean }
  /**
   * Runs a command as after a login by SSH. The port takes its input, and null at the end of that. `isNew`: the command is the first of
   * its connection, which must pass the firewall.
   */
  | {
      readonly kind: 'run';
      readonly name: string;
      readonly command: string;
      readonly isNew: boolean;
      readonly port: MessagePort;
    };

/** The messages of the thread. `failed` says why it cannot begin. A machine that `reboots` has ended its services. */
export type Notice =
  | { readonly kind: 'failed'; readonly reason: string }
  | { readonly kind: 'reboots'; readonly name: string };

/** A command's messages on its port, which closes when it has ended. */
export type Output =
  | { readonly kind: 'stdout' | 'stderr'; readonly bytes: Uint8Array }
  | { readonly kind: 'exit'; readonly code: number | null };

export const hostIsSimulated = (name: string): string => `${name} is simulated. This action requires a real machine.`;
