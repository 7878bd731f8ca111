/** Proves the fixes for Proxmox VE on one cluster with HA armed. No fix may cause a reset or a double start. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import * as ha from '../../fixes/proofs/proxmox-ha.ts';
import { testProofs } from '../../fixes/prove.ts';
import { ProxmoxRig } from '../../fixes/proxmox-rig.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { findDoubleStarts } from '../run-log.ts';

/** `addMore` adds tests that run before the reboot. */
export function describeProxmoxFixes(
  title: string,
  proofs: Parameters<typeof testProofs<ProxmoxRig>>[1],
  addMore?: (getRig: () => ProxmoxRig) => void,
): void {
  describe(title, { skip: whyNoHosts() }, () => {
    let rig: ProxmoxRig;

    before(async () => {
      rig = await ProxmoxRig.up();
      await rig.prepare();
    });
    // A reset fails only the test in which it happened.
    let knownResets = 0;
    afterEach(async () => {
      const resets = rig.pve.resets.slice(knownResets);
      knownResets += resets.length;
      const twice = findDoubleStarts(await rig.pve.lab.readRuns()).filter(([{ id }]) => !ha.TWICE.includes(Number(id)));
      assert.deepEqual([resets.map(({ node }) => node), twice], [[], []]);
    });
    after(() => rig?.on.remove());

    testProofs(() => rig, proofs);
    addMore?.(() => rig);

    test('the fixes last across a reboot of all nodes', () => rig.assertHealthyAfterReboot());
  });
}
