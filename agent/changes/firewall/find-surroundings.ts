/**
 * Finds the facts outside of the firewall files on which the rules of this node depend: the addresses and ports of its cluster,
 * and the ports of its sshd.
 */
import { bundledLinks, model, networkOf, parse, remembered, restingHost, cmapOf } from '../../core/conf/index.ts';
import type { OwnAddress } from '../../core/conf/stable-addresses.ts';
import { readRange, type PortRange } from '../../core/firewall/conf/index.ts';
import type { Surroundings } from '../../core/firewall/rules/surroundings.ts';
import { runProgram } from '../../os/run-program.ts';
import { err, ok, type Result } from '../../core/result.ts';

export interface FoundPorts {
  /** Every corosync.conf that the cluster runs, or is changing to. */
  confs(): Promise<readonly string[]>;
  /** The addresses of a host name; empty when it cannot be resolved. */
  resolve(name: string): Promise<readonly string[]>;
  /** The addresses of the nodes in the migration network. */
  migrationAddresses?(): Promise<readonly string[]>;
  /** The addresses or host names that removed nodes had. */
  removedAddresses?(): Promise<readonly string[]>;
  ownAddresses(): readonly OwnAddress[];
  isWitness(): boolean;
  /** The ports of sshd that the present SSH sessions use. */
  sessionPorts(): Promise<readonly number[]>;
  monotonic(): number;
}

/**
 * The ports of Corosync and its QDevice (5403), of both engines (5404 to 5412), of direct acks (5404), of the network test and of the
 * news between nodes.
 */
const USUAL: PortRange = { first: 5403, last: 5412 };
/**
 * Resolve names and read the settings of sshd again after this time, because nothing reports their changes. Milliseconds.
 */
const KNOWN_MS = 60_000;

const partsOf = remembered((text) => {
  const conf = model(parse(text));
  const qdevicePort = conf.quorum.device?.port ?? USUAL.first;
  return {
    nodes: conf.nodelist.flatMap(({ addresses }) => addresses.map(({ address }) => address)),
    qdevices: [conf.quorum.device?.host ?? null, restingHost(text)].filter((host) => host !== null),
    // With multicast the port below is used too (corosync.conf(5), mcastport).
    ports: bundledLinks(conf, 'knet').map(({ port }): PortRange => ({ first: port - 1, last: port })),
    qdevicePorts: qdevicePort === USUAL.first ? [] : [{ first: qdevicePort, last: qdevicePort }],
    usesSctp: [...cmapOf(parse(text))].some(([key, value]) => key.endsWith('.knet_transport') && value === 'sctp'),
  };
});

export class SurroundingsFinder {
  readonly #ports: FoundPorts;
  readonly #names = new Map<string, { readonly addresses: readonly string[]; readonly atMs: number }>();
  #ssh: { readonly ports: readonly number[]; readonly atMs: number } | null = null;

  constructor(ports: FoundPorts) {
    this.#ports = ports;
  }

  /** Fails with a sentence while the address of a node is not known: rules without it would cut that node off. */
  async find(): Promise<Result<Omit<Surroundings, 'loggedIn'>, string>> {
    const parts = (await this.#ports.confs()).map(partsOf);
    const names = [...new Set(parts.flatMap(({ nodes }) => nodes))];
    const nodes = await Promise.all(names.map((name) => this.resolve(name)));
    const unknown = names.find((_, index) => nodes[index]?.length === 0);
    if (unknown !== undefined)
      return err(`the address of the node ${unknown} cannot be found: check /etc/hosts or DNS`);
    const qdevices = await Promise.all(parts.flatMap((one) => one.qdevices).map((name) => this.resolve(name)));
    const known = nodes.flat();
    const migration = (await this.#ports.migrationAddresses?.()) ?? [];
    const former = await Promise.all(((await this.#ports.removedAddresses?.()) ?? []).map((one) => this.resolve(one)));
    const removed = [...new Set(former.flat())].filter((address) => !known.includes(address));
    return ok({
      nodes: known.toSorted(),
      ...(removed.length > 0 && { removed: removed.toSorted() }),
      ...(migration.length > 0 && { migration: migration.toSorted() }),
      qdevices: qdevices.flat().toSorted(),
      clusterPorts: [USUAL, ...parts.flatMap(({ ports, qdevicePorts }) => [...ports, ...qdevicePorts])],
      ...(parts.some(({ usesSctp }) => usesSctp) && { usesSctp: true }),
      isWitness: this.#ports.isWitness(),
      sshPorts: await this.#sshPorts(),
      localNetwork: this.#ports
        .ownAddresses()
        .filter(({ address }) => known.includes(address))
        .map(({ address, prefix }) => networkOf(address, prefix)),
    });
  }

  /** Empty for a name that has never had an address. */
  async resolve(name: string): Promise<readonly string[]> {
    if (readRange(name) !== null) return [name];
    const now = this.#ports.monotonic();
    const known = this.#names.get(name);
    if (known !== undefined && now - known.atMs < KNOWN_MS) return known.addresses;
    const found = await this.#ports.resolve(name);
    // Keep the known addresses when the name server fails.
    const addresses = found.length > 0 ? found : (known?.addresses ?? []);
    if (addresses.length > 0) this.#names.set(name, { addresses: addresses.toSorted(), atMs: now });
    return addresses.toSorted();
  }

  async #sshPorts(): Promise<readonly number[]> {
    const now = this.#ports.monotonic();
    if (this.#ssh !== null && now - this.#ssh.atMs < KNOWN_MS) return this.#ssh.ports;
    // Keep the known ports when sshd does not answer.
    const configured = (await configuredPorts()) ?? this.#ssh?.ports ?? [];
    const all = new Set([...configured, ...(await this.#ports.sessionPorts())]);
    this.#ssh = { ports: all.size === 0 ? [22] : [...all].sort((a, b) => a - b), atMs: now };
    return this.#ssh.ports;
  }
}

/** The ports of this machine's sshd; 22 when it does not say. */
export async function sshdPorts(): Promise<number[]> {
  const ports = (await configuredPorts()) ?? [];
  return ports.length > 0 ? ports : [22];
}

/** `sshd -T` prints the settings with which sshd would start (sshd(8)). Null when it does not. */
async function configuredPorts(): Promise<number[] | null> {
  try {
    const stdout = await runProgram('sshd', ['-T'], { timeoutMs: 10_000 });
    return [...stdout.matchAll(/^port (\d+)$/gm)].map(([, port]) => Number(port));
  } catch {
    return null;
  }
}
