/** Builds clusters from the spare hosts of both demos, through the calls of the page. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { nodeSetting, withSetting } from '../../../agent/core/conf/setting-edits.ts';
import type { BuildRequest, OperationView } from '../../../electron/host/api.ts';
import { draftRequest } from '../../build-request.ts';
import { DemoApp } from '../../e2e/serve-demo.ts';

const DEMOS = [
  { target: 'proxmox', spares: ['pve4', 'pve5'], member: 'pve1' },
  { target: 'agent', spares: ['spare1', 'spare2'], member: 'demo1' },
] as const;

function edit(text: string): string {
  const renumbered = withSetting(text, nodeSetting(1, 'nodeid'), '7');
  return setValue(withSetting(renumbered, nodeSetting(0, 'quorum_votes'), '2'), 'totem', 'token', '5000');
}

for (const { member, spares, target } of DEMOS) {
  describe(`a build in the ${target} demo`, () => {
    let demo: DemoApp;
    let hostIds: string[];
    let request: BuildRequest;
    const listFailures = async (ids = hostIds, asked = request): Promise<string> =>
      (await demo.api.planBuild(ids, asked)).checks
        .flatMap(({ detail, state }) => (state === 'fail' ? detail : []))
        .join(' ');

    before(async () => {
      demo = await (target === 'agent' ? DemoApp.start() : DemoApp.open());
      if (target === 'proxmox') await demo.api.startDemo('proxmox');
      await demo.waitFor('the demo', () => demo.app.snapshot().lab?.starting === false);
      hostIds = spares.map((name) => demo.hostId(name));
      request = await draftRequest(demo.api, hostIds, { name: 'fresh', target, isRedundant: true, edit });
    });
    after(() => demo?.close());

    test('refuses a node of a cluster, hosts in the wrong order, another type, a name in use and read-only mode', async () => {
      const [first = ''] = hostIds;
      assert.match(await listFailures([first, demo.hostId(member)]), /is a node of the cluster \S*demo/);
      assert.match(await listFailures(hostIds.toReversed()), /is named/);
      assert.match(
        await listFailures(hostIds, { ...request, target: 'pacemaker' }),
        /runs (Proxmox VE|the Ringmaster)/,
      );
      const taken = setValue(request.text, 'totem', 'cluster_name', demo.app.snapshot().clusters[0]?.name ?? '');
      await assert.rejects(demo.api.buildCluster(hostIds, { ...request, text: taken }), /already exists/);
      await assert.rejects(demo.api.buildCluster([first, first], request), /a separate host/);
      await demo.api.markCluster(hostIds[1] ?? '', { colour: null, readOnly: true });
      await assert.rejects(demo.app.guardedApi().buildCluster(hostIds, request), /read-only mode/);
      await demo.api.markCluster(hostIds[1] ?? '', { colour: null, readOnly: false });
      assert.deepEqual(
        demo.app.snapshot().operations.filter(({ kind }) => kind === 'create'),
        [],
      );
    });

    test('that is canceled after the creation says how to continue', async () => {
      assert.equal(await listFailures(), '');
      const started = await demo.api.buildCluster(hostIds, request);
      const hasCluster = ({ clusterId, id }: OperationView): boolean => id === started.operation && clusterId !== null;
      await demo.waitFor('the cluster', () => demo.app.snapshot().operations.some(hasCluster));
      await demo.api.cancel(started.operation);
      const { error, state } = await demo.ended(Promise.resolve(started));
      assert.equal(state, 'cancelled');
      assert.match(error ?? '', /unfinished cluster remains on .* "Build cluster…" again/);
    });

    test('continues, and ends with the drawn links, node IDs, votes and timers', async () => {
      const plan = await demo.api.planBuild(hostIds, request);
      assert.match(plan.notes?.[0] ?? '', /continues the unfinished build of fresh/);
      await demo.done(demo.app.guardedApi().buildCluster(hostIds, request));
      const { apply, facts, id, members, quorum } = demo.cluster('fresh');
      assert.deepEqual(
        [members.map(({ nodeId, state, votes }) => [nodeId, votes, state]), facts.links, quorum.totalVotes, apply],
        [
          [
            [1, 2, 'member'],
            [7, 1, 'member'],
          ],
          [0, 1],
          3,
          null,
        ],
      );
      assert.match((await demo.api.openConf(id)).file.text, /token: 5000/);
      assert.deepEqual((await demo.api.guests(id)).guests, []);
      assert.deepEqual(
        demo.cluster('fresh').findings.filter(({ severity }) => severity === 'error'),
        [],
      );
    });

    test('never continues on a finished cluster', async () => {
      assert.match(await listFailures(), /is a node of the cluster fresh/);
    });
  });
}
