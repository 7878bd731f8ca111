/**
 * Pairs of faults on the demo of our agent, in the app. Its three nodes are alike, so the pairs on two of them stand for all.
 * test/unit/health/fault-pairs.test.ts has every pair of the Proxmox VE demo, and this file runs Repair on them.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { listStatusErrors } from '../../called-healthy.ts';
import { listFalseClaims, listPairs, nameFaults, Truth, type DemoFault } from '../../fault-pairs/oracle.ts';
import { DemoApp } from '../serve-demo.ts';

const SETTLE_MS = 45_000;
/** A repair also waits for HA, which needs two minutes to recover the guests of a node that is off. */
const REPAIR_MS = 420_000;

/** Leaves out a pair when the same one with the two nodes exchanged is tried. */
function listDistinctPairs(first: string, second: string): (readonly DemoFault[])[] {
  const describePair = (faults: readonly DemoFault[]): string =>
    `${new Set(faults.map(({ node }) => node)).size} ${faults
      .map((fault) => nameFaults([{ ...fault, node: '' }]))
      .sort()
      .join()}`;
  return [...new Map(listPairs([first, second]).map((pair) => [describePair(pair), pair])).values()];
}

const countMembers = ({ members }: ClusterView): number => members.filter(({ status }) => !status.isOut).length;

for (const [kind, nodes, pairs] of [
  ['agent', ['demo1', 'demo2', 'demo3'], listDistinctPairs('demo1', 'demo3')],
  ['proxmox', ['pve1', 'pve2', 'pve3'], listDistinctPairs('pve1', 'pve3')],
] as const)
  describe(`the ${kind} demo`, () => {
    let demo: DemoApp;
    const cluster = (): ClusterView => demo.app.snapshot().clusters[0] ?? assert.fail('there is no cluster');

    before(async () => {
      demo = await DemoApp.open();
    });
    after(() => demo.close());

    async function startAnew(): Promise<void> {
      if (demo.app.snapshot().lab?.demo) await demo.api.leaveDemo();
      await demo.api.startDemo(kind);
      if (kind === 'agent') await demo.ready();
      await demo.waitFor('a sound cluster', () => cluster().health.isSound && countMembers(cluster()) === 3);
    }

    async function provoke(faults: readonly DemoFault[]): Promise<void> {
      for (const fault of faults) {
        if (fault.kind === 'power') await demo.api.labKill(fault.node);
        else if (fault.kind === 'cable') await demo.api.labCutLink(fault.node, fault.link);
        else if (fault.kind === 'key') await demo.api.labReplaceKey(fault.node);
        else await demo.api.labCut([fault.node]);
      }
    }

    /** Runs what Repair offers without any choice of the user. */
    async function repair(): Promise<void> {
      const { id } = cluster();
      const { blockers, confirmations, id: planId, steps } = await demo.api.planRepair(id, {});
      if (blockers.length > 0 || steps.length === 0) return;
      await demo.api.repair(id, {}, { planId, confirmed: confirmations.map((asked) => asked.id) });
      const isOver = (): boolean => demo.app.snapshot().operations.every(({ state }) => state !== 'running');
      await demo.waitFor('the end of the repair', isOver, REPAIR_MS);
    }

    for (const faults of pairs)
      test(nameFaults(faults), async () => {
        await startAnew();
        await provoke(faults);
        const listWrong = (): string[] => listFalseClaims(new Truth(nodes, faults), cluster(), kind === 'proxmox');
        await until(() => listWrong().length === 0, SETTLE_MS, 200);
        assert.deepEqual([...listWrong(), ...listStatusErrors(cluster())], [], cluster().health.headline);

        const former = cluster();
        await repair();
        const isNoWorse = (): boolean =>
          countMembers(cluster()) >= countMembers(former) && (cluster().quorum.quorate || !former.quorum.quorate);
        assert.ok(await until(isNoWorse, SETTLE_MS, 200), `after Repair: ${cluster().health.headline}`);
        assert.ok(cluster().islands.filter(({ quorate }) => quorate).length < 2, 'Repair has made a split brain');
      });
  });
