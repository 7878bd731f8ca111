/** Upgrades all nodes of 0.4.0 together, while HA manages a running VM. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HaState } from '../../../agent/core/pacemaker/ha-state.ts';
import { buildAgentBundle } from '../../../build/agent-bundle.ts';
import { FENCE, FencedNodes, whyNoFencedLab } from '../fenced-nodes.ts';
import { until } from '../lab-nodes.ts';
import { releasedAgent, whyNoRelease } from '../released-agent.ts';
import { NODES } from './upgrade-writers.ts';
import { UpgradingApp } from './upgrading-app.ts';

const VMID = 7320;

test(
  'HA is paused and resumed, and the VM keeps running',
  { skip: whyNoFencedLab || whyNoRelease },
  async (context) => {
    const lab = new FencedNodes();
    context.after(() => lab.remove());
    const bundle = await buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']);
    const nodes = await lab.formed({ engine: 'corosync', bundle: await releasedAgent('abdae310') });
    await lab.connect(NODES, [VMID]);
    lab.makeSharedVm('pve1', VMID);
    lab.run('pve1', `pvecm ha add ${VMID} ${FENCE}`);
    const before = await until('the pulse of the VM', 60_000, () => lab.sharedPulse(VMID));
    const on = await UpgradingApp.open(nodes, bundle);
    context.after(() => on.close());

    const { steps } = await on.upgrade();
    assert.deepEqual(
      steps.map(({ id }) => id).filter((id) => id.endsWith('-ha')),
      ['pause-ha', 'resume-ha'],
    );
    await until('HA manages the VM on all nodes', 60_000, () => {
      const state = JSON.parse(lab.run('pve2', 'pvecm ha status --json')) as HaState;
      const isRunning = state.resources.some((one) => one.vmid === VMID && one.state === 'running');
      return isRunning && !state.isPaused && state.nodes.every((node) => node.state === 'online');
    });
    const { beats } = lab.sharedPulse(VMID) ?? assert.fail();
    await until('a further beat', 30_000, () => (lab.sharedPulse(VMID)?.beats ?? 0) > beats);
    assert.deepEqual([lab.sharedPulse(VMID)?.boots, lab.mostCopies(VMID)], [before.boots, 1]);
  },
);
