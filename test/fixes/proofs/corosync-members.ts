/** Proofs for nodes that are stopped, off, rebuilt or split off, and for the votes that are then missing. */
import assert from 'node:assert/strict';
import { removeNode } from '../../../agent/core/conf/index.ts';
import { waitFor, writeFile } from '../../broken-states/fault.ts';
import type { Host } from '../../hosts/lab/host.ts';
import { PASSWORD } from '../../hosts/pcs-cluster.ts';
import {
  CONF,
  editConf,
  expectHealthy,
  hostIdOf,
  keepsRunning,
  runOn,
  startStack,
  stopStack,
  viewOf,
  waitForFinding,
  waitForMembers,
  waitForOperation,
  type CorosyncProof,
  type CorosyncRig,
} from '../corosync-rig.ts';

const listOthers = ({ first, nodes }: CorosyncRig): Host[] => nodes.filter((host) => host !== first);

export const MASKED: CorosyncProof = {
  faults: ['masked'],
  provoke: async ({ last }) => void (await last.runOnConsole('systemctl mask --runtime corosync')),
  verify: async ({ last }) => void (await last.runOnConsole('systemctl show -p LoadState corosync | grep =loaded')),
};

export const MAJORITY_STOPPED: CorosyncProof = {
  faults: ['no-quorum', 'stopped'],
  provoke: async (rig) => void (await runOn(listOthers(rig), stopStack(rig))),
  verify: expectHealthy,
};

/** The quorum is forced with the command that the lack of quorum names. */
export const FORCED_QUORUM: CorosyncProof = {
  faults: ['forced-quorum'],
  async provoke(rig) {
    await runOn(listOthers(rig), stopStack(rig));
    const advice = (await waitForFinding(rig, 'no-quorum')).remedy?.text ?? '';
    const command = /"([^"]*) VOTES"/.exec(advice)?.[1] ?? assert.fail(advice);
    await rig.first.runOnConsole(`${command} 1 && ${waitFor('corosync-quorumtool -s | grep "^Quorate: *Yes"', 10)}`);
  },
  byHand: async (rig) => void (await runOn(listOthers(rig), startStack(rig))),
  async verify(rig) {
    await runOn(rig.nodes, `corosync-quorumtool -s | grep '^Expected votes: *${rig.nodes.length}$'`);
    await expectHealthy(rig);
  },
};

export const POWERED_OFF: CorosyncProof = {
  faults: ['node-absent', 'unreachable'],
  async provoke(rig) {
    // Pacemaker would fence a node that it has not seen leave.
    await rig.last.runOnConsole(stopStack(rig));
    await rig.last.cutPower();
  },
  byHand: ({ last }) => last.start(),
  verify: expectHealthy,
};

/** Starts the last node with a nodelist that has only itself, as some guides advise for a node without quorum. */
async function standAlone(rig: CorosyncRig): Promise<void> {
  const { last, nodes } = rig;
  let text = await last.runOnConsole(`cat ${CONF}`);
  for (const { number } of nodes.filter((host) => host !== last)) {
    const rest = removeNode(text, number);
    text = rest.ok ? rest.value : assert.fail(rest.error);
  }
  await last.runOnConsole(`${stopStack(rig)} && ${writeFile(CONF, text)} && systemctl start corosync`);
  await last.runOnConsole(waitFor('corosync-quorumtool -s | grep "^Quorate: *Yes"', 20));
}

export const TWO_QUORUMS: CorosyncProof = { faults: ['split-brain'], provoke: standAlone, verify: expectHealthy };

export const SHORTENED_NODELIST: CorosyncProof = {
  faults: ['forked-nodelist'],
  async provoke(rig) {
    await runOn(rig.nodes, stopStack(rig));
    await standAlone(rig);
  },
  verify: expectHealthy,
};

export const MISSED_CHANGE: CorosyncProof = {
  faults: ['stranded'],
  async provoke(rig) {
    const { first, last, nodes } = rig;
    await last.runOnConsole(stopStack(rig));
    await first.runOnConsole(waitForMembers(nodes.length - 1));
    await editConf(rig, (text) => text, nodes.slice(0, -1));
    await first.runOnConsole('echo kept > /etc/pve/written-meanwhile');
  },
  async verify(rig) {
    await runOn(rig.nodes, 'grep kept /etc/pve/written-meanwhile');
    await expectHealthy(rig);
  },
};

async function wipeLastNode(rig: CorosyncRig): Promise<void> {
  await rig.wipe(rig.last);
  await rig.app.api.reconnect(hostIdOf(rig, rig.last));
}

export const REBUILT_NODE: CorosyncProof = {
  faults: ['not-a-member'],
  provoke: wipeLastNode,
  async byHand(rig) {
    const { app, last, repair } = rig;
    await repair.plan(['not-a-member']);
    const { checks } = await app.api.preflightJoin(viewOf(rig).id, [hostIdOf(rig, last)]);
    assert.match(checks.find(({ state }) => state === 'fail')?.detail ?? '', /still listed as a node/);
    await keepsRunning(rig, () => repair.repairInPage(['not-a-member']));
  },
  async verify(rig) {
    await expectHealthy(rig);
    if (rig.type !== 'pcs') return;
    // The second command also sends the tokens to the other nodes, through pcsd.
    for (const host of [rig.first, rig.last])
      await host.run(`pcs status pcsd && pcs host auth hp2 -u hacluster -p ${PASSWORD}`);
  },
};

/** The pcsd of the rebuilt node refuses the cluster. */
export const REBUILT_NODE_REMOVED: CorosyncProof = {
  faults: ['not-a-member'],
  provoke: wipeLastNode,
  async byHand(rig) {
    const { api } = rig.app;
    const { id } = viewOf(rig);
    const { procedure } = (await api.planRemoval(id, [rig.last.number])) ?? {};
    const answers = { confirmed: procedure?.confirmations.map((confirmation) => confirmation.id) ?? [], passwords: {} };
    await waitForOperation(rig, api.removeNodes(id, [rig.last.number], false, answers));
  },
  verify: async ({ first, last }) => assert.ok(!(await first.run('pcs status nodes both')).includes(last.name)),
};

let listGuestNodes = (): Promise<string[]> => Promise.resolve([]);

/** The separated node has a copy of the HA configuration, which must not start the guest a second time. */
export const SEPARATED_NODE_REMOVED: CorosyncProof = {
  faults: ['not-a-member'],
  async provoke(rig) {
    listGuestNodes = (await rig.addHaGuest?.(101, rig.first)) ?? assert.fail('this cluster has no guests');
    await wipeLastNode(rig);
  },
  async byHand(rig) {
    await rig.repair.plan(['not-a-member']);
    const { procedure } = (await rig.app.api.planRemoval(viewOf(rig).id, [rig.last.number])) ?? {};
    const details = procedure?.checks.map(({ detail }) => detail).join() ?? '';
    assert.match(details, /still has an HA configuration with vm:101/);
    await rig.repair.repairInPage(['not-a-member'], { strayNodes: 'remove' });
  },
  async verify({ first, last }) {
    await last.runOnConsole('! test -e /etc/pve/ha/resources.cfg');
    assert.ok(!(await first.run('pvecm nodes; cat /etc/pve/corosync.conf')).includes(last.name));
    assert.deepEqual(await listGuestNodes(), [first.name]);
  },
};

export const FILE_IN_MOUNT_POINT: CorosyncProof = {
  faults: ['no-tree', 'own-name-loopback'],
  async provoke({ last }) {
    await last.runOnConsole(`set -e
cat /root/.ssh/authorized_keys > /root/keys
cp --remove-destination /root/keys /root/.ssh/authorized_keys
systemctl stop pve-cluster
echo kept > /etc/pve/notes
sed '/ ${last.name}$/s/^[^ ]*/127.0.1.1/' /etc/hosts > /root/hosts && cat /root/hosts > /etc/hosts`);
  },
  async byHand(rig) {
    const { causes } = await rig.app.api.planRepair(viewOf(rig).id, {});
    assert.match(
      causes.flatMap(({ details, title }) => [title, ...details]).join(),
      /on hp3, because the directory is not empty/,
    );
  },
  request: {},
  async verify(rig) {
    assert.equal(await rig.last.runOnConsole('cat /var/lib/ringmaster-backups/*/mount-point/notes'), 'kept\n');
    await rig.last.runOnConsole(`getent ahosts ${rig.last.name} | grep -w ${rig.last.address}`);
    await expectHealthy(rig);
  },
};

export const PROOFS: readonly CorosyncProof[] = [
  MASKED,
  MAJORITY_STOPPED,
  FORCED_QUORUM,
  POWERED_OFF,
  TWO_QUORUMS,
  SHORTENED_NODELIST,
  MISSED_CHANGE,
  REBUILT_NODE,
  REBUILT_NODE_REMOVED,
  SEPARATED_NODE_REMOVED,
  FILE_IN_MOUNT_POINT,
];
