/** Proves the fixes that `pvecm doctor` advises for Ceph. The tests in test/node provide the cluster. */
import assert from 'node:assert/strict';
import type { LabNodes } from '../../node/lab-nodes.ts';
import type { Proof } from '../proof.ts';
import type { PrintedRig } from '../prove-printed.ts';

export const toRig = (lab: LabNodes, name: string): PrintedRig => ({
  nodes: [
    {
      name,
      attempt(script) {
        const { code, err, out } = lab.on(name, script);
        return Promise.resolve({ code: code ?? 1, stdout: out, stderr: err });
      },
    },
  ],
});

async function run({ nodes: [first] }: PrintedRig, script: string): Promise<string> {
  const { code, stderr, stdout } = (await first?.attempt(script)) ?? assert.fail();
  assert.equal(code, 0, stderr);
  return stdout;
}

export const NOOUT: Proof<PrintedRig> = {
  faults: ['ceph-noout'],
  provoke: async (rig) => void (await run(rig, 'ceph osd set-group noout store-pve3')),
  verify: async (rig) => assert.match(await run(rig, 'ceph osd dump -f json'), /"crush_node_flags":\{\}/),
};
