/** Proves the findings that report missing information. Each must disappear once the app has that information. */
import assert from 'node:assert/strict';
import type { Host } from '../../hosts/lab/host.ts';
import {
  dropIncoming,
  expectHealthy,
  STOP_DROPPING,
  hostIdOf,
  runOn,
  startStack,
  stopStack,
  viewOf,
  waitUntilHealthy,
  type CorosyncProof,
  type CorosyncRig,
} from '../corosync-rig.ts';

async function forget(rig: CorosyncRig, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) await rig.app.api.removeHost(hostIdOf(rig, host));
}

async function addAllNodes({ app, lab: { identityFile }, nodes }: CorosyncRig): Promise<void> {
  for (const { address, name } of nodes)
    if (!app.snapshot().hosts.some(({ host }) => host.address === address))
      await app.api.addHost({ name, address, port: 22, user: 'root', identityFile });
}

/** The app shows the members that Corosync has, and has read the file of each. */
async function expectMembersShown(rig: CorosyncRig): Promise<void> {
  const members = await rig.first.runOnConsole(`corosync-quorumtool -l | awk '$1 ~ /^[1-9]/ { print $1 }' | xargs`);
  const shown = viewOf(rig).members.filter(({ hostId, state }) => state === 'member' && hostId !== null);
  assert.equal(shown.map(({ nodeId }) => nodeId).join(' '), members.trim());
}

export const NODE_NOT_ADDED: CorosyncProof = {
  faults: ['unseen'],
  provoke: (rig) => forget(rig, [rig.last]),
  proves: 'detection',
  byHand: addAllNodes,
  verify: expectMembersShown,
  restore: addAllNodes,
};

export const ONLY_STOPPED_NODE_ADDED: CorosyncProof = {
  faults: ['state-unknown'],
  async provoke(rig) {
    await rig.last.runOnConsole(stopStack(rig));
    await forget(rig, rig.nodes.slice(0, -1));
  },
  proves: 'detection',
  byHand: addAllNodes,
  verify: expectMembersShown,
  async restore(rig) {
    await addAllNodes(rig);
    await rig.last.runOnConsole(startStack(rig));
    await waitUntilHealthy(rig);
  },
};

export const SSH_BLOCKED: CorosyncProof = {
  faults: ['no-contact'],
  provoke: async ({ nodes }) => void (await runOn(nodes, dropIncoming('tcp dport 22'))),
  proves: 'detection',
  byHand: async ({ nodes }) => void (await runOn(nodes, STOP_DROPPING)),
  verify: async ({ nodes }) => void (await runOn(nodes, '! nft list table inet fault')),
  restore: async ({ nodes }) => void (await runOn(nodes, STOP_DROPPING)),
};

const MAKE_EXECUTABLE = 'chmod +x /usr/sbin/crm_mon';

export const BROKEN_TOOL: CorosyncProof = {
  faults: ['unverified', 'gaps'],
  async provoke({ first, nodes }) {
    await runOn(nodes, 'chmod -x /usr/sbin/crm_mon');
    // The app asks Pacemaker again when the CIB changes.
    await first.runOnConsole('crm_attribute --name batch-limit --update 7');
  },
  proves: 'detection',
  byHand: async ({ nodes }) => void (await runOn(nodes, MAKE_EXECUTABLE)),
  verify: expectHealthy,
  restore: async ({ nodes }) => void (await runOn(nodes, MAKE_EXECUTABLE)),
};
