/**
 * A network test between hosts that are in no cluster yet, after omping(8): the same command runs on each of them, with the
 * addresses of all.
 */
import { createHash } from 'node:crypto';
import { localAddresses, localNetwork } from '../node/network.ts';
import { resultOf } from '../core/probe/result.ts';
import { testKeyOf } from './packet.ts';
import { enginePorts, leastInterval, type ProbePlan } from '../core/probe/plan.ts';
import { networkFindings } from '../core/health/network/rules.ts';
import { takePart } from './take-part.ts';
import type { TestedNetwork, TestRequest, TestWatcher } from './test-cluster.ts';

/** Time to start the command on the other hosts. */
const GATHER_MS = 120_000;

/** Rejects with a sentence when this host has none of the addresses, or its port is taken. */
export async function testAddresses(
  names: readonly string[],
  { multicast, packets, intervalMs, soakS }: Omit<TestRequest, 'link'>,
  { signal, onReports }: TestWatcher,
): Promise<TestedNetwork> {
  const port = enginePorts(null)(0);
  const found = await Promise.all(
    names.map(async (name) => {
      const [address] = await localNetwork(false).resolve(name);
      if (address === undefined) throw new Error(`the name ${name} cannot be resolved`);
      return { name, addresses: [{ link: 0, address, port, enginePort: null }] };
    }),
  );
  // All hosts must get the same plan, in whatever order the addresses are typed.
  const numbers = [...new Set(found.map(({ addresses }) => addresses[0]?.address ?? ''))].sort();
  const hosts = numbers.flatMap((number, id) => {
    const host = found.find(({ addresses }) => addresses[0]?.address === number);
    return host === undefined ? [] : [{ id, ...host }];
  });
  if (hosts.length < 2) throw new Error('specify the addresses of at least two hosts, including this one');
  const self = hosts.find(({ addresses }) => localAddresses().includes(addresses[0]?.address ?? ''));
  if (self === undefined) throw new Error(`none of these is an address of this host: ${numbers.join(', ')}`);
  const settings = {
    packets,
    soakS,
    multicast: multicast ?? false,
    intervalMs: Math.max(intervalMs, leastInterval({ hosts })),
  };
  const digest = createHash('sha256')
    .update(JSON.stringify([numbers, settings]))
    .digest();
  const plan: ProbePlan = {
    id: digest.toString('hex', 0, 8),
    hosts,
    centre: null,
    gatherMs: GATHER_MS,
    leader: null,
    ...settings,
  };
  // These hosts share no secret. The key only keeps other tests apart.
  const reports = await takePart({
    plan,
    self: self.id,
    key: testKeyOf(digest),
    signal,
    engineLinks: () => [],
    onReports: (all) => onReports?.(plan, all),
  });
  const result = resultOf(plan, reports);
  return { plan, result, findings: networkFindings(plan, result) };
}
