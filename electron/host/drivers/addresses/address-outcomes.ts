/** Tests the storages, fence devices, floating addresses and cluster networks before a change of addresses, and again in its trial. */
import { readNodeNetwork } from '../../../../agent/core/changes/addresses/node-network.ts';
import {
  describeFailure,
  listLostNetworks,
  listProbes,
  type Probe,
} from '../../../../agent/core/changes/addresses/outcomes.ts';
import type { KnownNode } from '../../../../agent/core/changes/addresses/plan-moves.ts';
import type { MovingCluster } from '../../../../agent/core/changes/addresses/reach.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import type { Say } from '../../../../agent/core/procedure.ts';
import { quoteAll } from '../../../../agent/core/shell-word.ts';
import { runReading } from '../../command-scope.ts';
import { ADDRESS_FACTS_SHELL, ADDRESS_PROBES_SHELL } from '../../node-scripts/scripts.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import { until } from '../adopted/wait.ts';
import type { ReachedMember } from './address-cluster.ts';

/** Rejects with the outcomes that are lost. */
export type TestOutcomes = (members: readonly ReachedMember[]) => Promise<void>;

/** Guests wait while their storage is unreachable, so `reachMs` is short. A client whose server responds may need longer to reconnect. */
const TIMEOUTS = { reachMs: 10_000, recoverMs: 120_000 };
const ASK_MS = 60_000;

const FUNCTIONS: Readonly<Record<Probe['kind'], string>> = {
  port: 'is_port_open',
  storage: 'is_storage_active',
  mount: 'is_mount_responding',
  fence: 'is_fence_device_working',
};

const ask = ({ name, nodeId, ssh }: ReachedMember, script: string): Promise<string> =>
  runReading(() => new TrialHost(name, nodeId, ssh).shell(`${script}\nexit 0`, ASK_MS));

/** A probe without an answer has failed. */
async function listFailing(member: ReachedMember, probes: readonly Probe[]): Promise<Probe[]> {
  if (probes.length === 0) return [];
  const calls = probes.map(({ args, kind }, index) => `start_probe ${index} ${FUNCTIONS[kind]} ${quoteAll(args)}`);
  const lines = (await ask(member, `${ADDRESS_PROBES_SHELL}\n${calls.join('\n')}\nwait`)).split('\n');
  return probes.filter((_, index) => !lines.includes(`works ${index}`));
}

interface Loss {
  readonly node: string;
  readonly describe: (nodes: string) => string;
}

const describeLosses = (losses: readonly Loss[]): string =>
  [...Map.groupBy(losses, ({ describe }) => describe('')).values()]
    .map((same) => same[0]?.describe(listed(same.map(({ node }) => node))))
    .join('; ');

const toLoss = (node: string, probe: Probe): Loss => ({ node, describe: (nodes) => describeFailure(probe, nodes) });

/** Only what works now must work in the trial. */
export async function recordOutcomes(
  cluster: MovingCluster,
  members: readonly ReachedMember[],
  log: Say,
  { reachMs, recoverMs } = TIMEOUTS,
): Promise<TestOutcomes> {
  const findOnMoving = async (
    reached: readonly ReachedMember[],
    find: (member: ReachedMember, node: KnownNode) => Promise<Loss[]>,
  ) => {
    const found = reached.flatMap((member) =>
      cluster.moves.filter(({ node }) => node.nodeId === member.nodeId).map(({ node }) => find(member, node)),
    );
    return (await Promise.all(found)).flat();
  };
  const working = new Map<KnownNode, Probe[]>();
  const broken = await findOnMoving(members, async (member, node) => {
    const probes = listProbes(cluster, node);
    // One slow answer must not exempt a storage from the trial.
    const failing = await listFailing(member, await listFailing(member, probes));
    working.set(
      node,
      probes.filter((probe) => !failing.includes(probe)),
    );
    return failing.map((probe) => toLoss(node.name, probe));
  });
  if (broken.length > 0) log(`Left out of the trial, because it fails already: ${describeLosses(broken)}.`);

  const probe = async (
    member: ReachedMember,
    node: KnownNode,
    isWanted: (kind: Probe['kind']) => boolean,
  ): Promise<Loss[]> => {
    const probes = working.get(node)?.filter(({ kind }) => isWanted(kind)) ?? [];
    return (await listFailing(member, probes)).map((failed) => toLoss(node.name, failed));
  };
  const readLostNetworks = async (member: ReachedMember, node: KnownNode): Promise<Loss[]> => {
    const now = readNodeNetwork(await ask(member, `${ADDRESS_FACTS_SHELL}\nprint_network\nprint_services`));
    return listLostNetworks(cluster, node, now).map((clause) => ({
      node: node.name,
      describe: (nodes) => `${clause} on ${nodes}`,
    }));
  };
  return async (reached) => {
    const waitFor = (withinMs: number, find: Parameters<typeof findOnMoving>[1]): Promise<void> =>
      until(withinMs, async () => {
        const losses = await findOnMoving(reached, find);
        return losses.length === 0 ? null : `With the new addresses, ${describeLosses(losses)}`;
      });
    await waitFor(reachMs, async (member, node) => {
      const found = [
        readLostNetworks(member, node),
        probe(member, node, (kind) => kind === 'port' || kind === 'fence'),
      ];
      return (await Promise.all(found)).flat();
    });
    await waitFor(recoverMs, (member, node) => probe(member, node, (kind) => kind === 'storage' || kind === 'mount'));
  };
}
