/** Tests whether a node reaches the others on the migration network, which Corosync may not use. Changes nothing. */
import { isInNetwork, readMigration } from '../../../../agent/core/conf/datacenter.ts';
import type { Facts } from '../../../../agent/core/health/cluster/facts.ts';
import { listLiveNodes } from '../../../../agent/core/health/cluster/live-nodes.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { PROBE_TCP_SHELL } from '../../node-scripts/scripts.ts';
import { askMembers } from '../../read-host/ask-members.ts';

interface MigrationTest {
  /** A sentence for each node to which the source cannot migrate. */
  readonly unreached: ReadonlyMap<string, string>;
  /** The nodes for which the test has no result. */
  readonly untested: readonly string[];
}

export async function testMigrationNetwork(
  fleet: Fleet,
  clusterId: string,
  facts: Facts,
  source: string,
  datacenter: string,
): Promise<MigrationTest> {
  const setting = readMigration(datacenter);
  const network = setting.ok ? setting.value.network : null;
  if (network === null) return { unreached: new Map(), untested: [] };
  const targets = listLiveNodes(facts).flatMap(({ name, observation }) => {
    const own = valueOf(observation.addresses)?.filter(({ address }) => isInNetwork(address, network));
    return name === source || own === undefined ? [] : { name, address: own[0]?.address };
  });
  const probes = targets.flatMap(({ address }) =>
    address === undefined ? [] : `echo ${quote(address)} "$(probe_tcp ${quote(address)} 22)" &`,
  );
  const hostId = fleet.cluster(clusterId).members.find(({ name }) => name === source)?.hostId ?? null;
  const ssh = hostId === null ? null : fleet.host(hostId).ssh;
  const script = [PROBE_TCP_SHELL, ...probes, 'wait'].join('\n');
  const printed = ssh === null ? '' : await askMembers([{ name: source, ssh }], script, (text) => text).catch(() => '');
  const results = new Map([...printed.matchAll(/^(\S+) (.+)$/gm)].map(([, address, result]) => [address, result]));
  const unreached = new Map(
    targets.flatMap(({ address, name }): [string, string][] => {
      if (address === undefined) return [[name, `${name} has no address in the migration network ${network}.`]];
      const result = results.get(address) ?? 'open';
      return result === 'open'
        ? []
        : [[name, `${source} cannot reach ${name} at ${address} in the migration network (${result}).`]];
    }),
  );
  const tested = targets.flatMap(({ address, name }) => (address === undefined || results.has(address) ? name : []));
  return {
    unreached,
    untested: facts.nodes.flatMap(({ name }) => (name === source || tested.includes(name) ? [] : name)),
  };
}
