/** The facts outside of the firewall files on which the rules of a node depend. */
import type { PortRange } from '../conf/index.ts';

/** An address from which an administrator has logged in. */
export interface Login {
  readonly from: string;
  /** Seconds until the address is forgotten, unless somebody logs in from there again. */
  readonly leftS: number;
}

/** A week. */
export const REMEMBERED_S = 7 * 24 * 3600;

export interface Surroundings {
  /** Addresses of all nodes of the cluster, on all links. */
  readonly nodes: readonly string[];
  /** Addresses of the nodes in the migration network of datacenter.cfg. Missing without one. */
  readonly migration?: readonly string[];
  /** Addresses of nodes that were removed. Missing without any. */
  readonly removed?: readonly string[];
  /** Addresses of machines that vote for this cluster and are no members. */
  readonly qdevices: readonly string[];
  /** This machine is the QDevice of another cluster. */
  readonly isWitness: boolean;
  /** Ports of the ring, of Corosync, of network tests and of QDevices, with TCP and UDP. */
  readonly clusterPorts: readonly PortRange[];
  /** A link of the ring uses SCTP on these ports (knet_transport). */
  readonly usesSctp?: true;
  /** Ports on which sshd listens. */
  readonly sshPorts: readonly number[];
  readonly loggedIn: readonly Login[];
  /** The alias `local_network`: the networks of the nodes. */
  readonly localNetwork: readonly string[];
}

/** For a reader that knows only some of the facts. */
export const usualSurroundings = (known: Partial<Surroundings>): Surroundings => ({
  nodes: [],
  qdevices: [],
  isWitness: false,
  clusterPorts: [{ first: 5403, last: 5412 }],
  sshPorts: [22],
  loggedIn: [],
  localNetwork: [],
  ...known,
});
