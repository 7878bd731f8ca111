/** The fixes that only the network test advises. They run on a cluster with two links. */
import assert from 'node:assert/strict';
import type { Finding } from '../../../agent/core/health/finding.ts';
import type { SbdCluster } from '../../hosts/repair/sbd-cluster.ts';
import { dropping } from '../../node/provoked-faults.ts';
import type { Proof } from '../proof.ts';
import { clusterIdOf, finish } from '../through-app.ts';
import { FAULT_OF_RULE } from '../../../agent/core/health/network/rule-ids.ts';

export async function runNetworkTest({ app }: SbdCluster): Promise<readonly Finding[]> {
  const request = {
    clusterId: clusterIdOf(app),
    freeHostIds: [],
    packets: 100,
    intervalMs: 10,
    soakS: 0,
    multicast: false,
  };
  await finish(app, app.api.testNetwork(request));
  // A busy machine delays packets, and leaves paths unmeasured.
  return (app.snapshot().networkTests[0]?.findings ?? [])
    .filter(({ id }) => id !== 'peaks' && id !== 'unmeasured')
    .map((found) => ({ ...found, id: FAULT_OF_RULE[found.id] }));
}

const setPrefix = (from: number, to: number): string =>
  `ip address add 10.10.10.3/${to} dev net10 && ip address delete 10.10.10.3/${from} dev net10`;

export const PROOFS: readonly Proof<SbdCluster>[] = [
  {
    faults: ['latency'],
    provoke: async ({ nodes }) => void (await nodes[2].run(setPrefix(24, 25))),
    proves: 'other-case',
    byHand: async ({ nodes }) => void (await nodes[2].run(setPrefix(25, 24))),
    verify: async (rig) => void (await rig.onAll('ip route show dev net10 | grep ^10.10.10.0/24')),
  },
  {
    faults: ['network-untested'],
    provoke: async ({ nodes }) => void (await nodes[1].run(dropping('udp dport 5411'))),
    proves: 'fix',
    async byHand({ nodes }, { remedy }) {
      const port = /allow UDP port (\d+)/.exec(remedy?.text ?? '')?.[1] ?? assert.fail(remedy?.text);
      await nodes[1].run(`nft insert rule inet provoked in udp dport ${port} counter accept`);
    },
    verify: async ({ nodes }) => assert.match(await nodes[1].run('nft list ruleset'), /counter packets [1-9]/),
  },
];
