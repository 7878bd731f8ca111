/** The fixes of Pacemaker's properties and fence devices that a health check advises. */
import assert from 'node:assert/strict';
import type { SbdCluster } from '../../hosts/repair/sbd-cluster.ts';
import type { Proof } from '../proof.ts';

const run = async ({ nodes: [hp1] }: SbdCluster, script: string): Promise<void> => void (await hp1.run(script));
const hasPolicy = (policy: string): string => `crm_mon -1 --output-as=xml | grep 'no-quorum-policy="${policy}"'`;
const setOption = (name: string, value: string): string => `crm_resource -r power -p ${name} -v ${value}`;

export const PROPERTIES: readonly Proof<SbdCluster>[] = [
  {
    faults: ['quorum-ignored'],
    provoke: (rig) => run(rig, 'crm_attribute --name no-quorum-policy --update ignore'),
    verify: (rig) => run(rig, hasPolicy('stop')),
  },
  {
    faults: ['fence-option'],
    provoke: (rig) => run(rig, `${setOption('action', 'off')} && ${setOption('method', 'cycle')}`),
    async verify({ nodes: [hp1] }) {
      const device = await hp1.run('crm_resource --resource power --query-xml');
      assert.doesNotMatch(device, /name="action"/);
      assert.match(device, /name="method" value="onoff"/);
      assert.match(device, /name="pcmk_reboot_action" value="off"/);
    },
  },
  {
    faults: ['manager-nodes'],
    provoke: (rig) => run(rig, `cibadmin --create --scope nodes --xml-text '<node id="9" uname="hp9"/>'`),
    verify: async ({ nodes: [hp1] }) => assert.doesNotMatch(await hp1.run('crm_mon -1'), /hp9/),
  },
];

export const DLM: Proof<SbdCluster> = {
  faults: ['dlm-quorum-policy'],
  provoke: (rig) =>
    run(
      rig,
      `cibadmin --create --scope resources --xml-text '<primitive id="dlm" class="ocf" provider="pacemaker" type="controld">
<meta_attributes id="dlm-meta"><nvpair id="dlm-role" name="target-role" value="Stopped"/></meta_attributes></primitive>'`,
    ),
  verify: (rig) => run(rig, hasPolicy('freeze')),
  restore: (rig) => run(rig, 'crm_resource --delete --resource dlm --resource-type primitive'),
};

/** Two nodes with two_node have this fault from the start. */
export const FENCE_RACE: Proof<SbdCluster> = {
  faults: ['fence-race'],
  provoke: (rig) => rig.start({ count: 2, sbd: 'none', quorum: 'two_node: 1' }),
  verify: (rig) => run(rig, 'crm_resource --resource power --get-parameter pcmk_delay_max | grep -x 30s'),
};
