/** Nodes of our agent that were wiped, separated, reinstalled or cloned, or that have lost the agent. */
import assert from 'node:assert/strict';
import type { Finding } from '../../../agent/core/health/finding.ts';
import { until } from '../../../agent/os/wait.ts';
import { HOME, PMXCFS, TREE } from '../../broken-states/agent/store-faults.ts';
import { cutOff } from '../../broken-states/corosync-faults.ts';
import { waitFor } from '../../broken-states/fault.ts';
import type { Host } from '../../hosts/lab/host.ts';
import { checkMember, clusterOf, finishOperation, OPERATION_MS, type AgentRig } from '../agent-rig.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';
import type { Proof } from '../proof.ts';
import { onThirdNode } from './agent-services.ts';

type AgentProof = Proof<AgentRig>;

const logIn = (to: Host): string => `ssh -o BatchMode=yes -o ConnectTimeout=5 ${to.name} true`;

/** Each node is a working member under its old ID, and the nodes log in to each other. */
export async function checkCluster({ nodes }: AgentRig): Promise<void> {
  await Promise.all(nodes.map(checkMember));
  for (const host of nodes) {
    await host.runOnConsole(nodes.map(logIn).join(' && '));
    assert.match(await host.runOnConsole('pvecm status'), new RegExp(`^Node ID: +0x0*${host.number}$`, 'm'));
  }
}

/** Clicks the button of the finding. */
async function installAgentAgain(rig: AgentRig, { remedy }: Finding): Promise<void> {
  const action = remedy?.action;
  assert.ok(action?.kind === 'install-agent', JSON.stringify(remedy));
  const hostId = clusterOf(rig).members.find(({ nodeId }) => nodeId === action.nodeId)?.hostId;
  await finishOperation(rig, rig.app.api.installAgent(hostId ?? assert.fail()));
}

const WIPE = `systemctl stop ${PMXCFS} corosync
rm -rf ${TREE}/* ${HOME}/*.json ${HOME}/engine /etc/corosync/corosync.conf* /etc/corosync/authkey /var/lib/corosync/* /root/.ssh/id_*
systemctl start ${PMXCFS}`;

/** The first node is left without quorum. */
const wipedAndSeparated: AgentProof = {
  faults: ['not-a-member'],
  async provoke({ nodes: [first, second, third] }) {
    await third.runOnConsole(`${cutOff('hp3').script}
${waitFor("pvecm status | grep -q '^Quorate: *No'", 60)}
pvecm leave --alone --yes && nft delete table inet fault`);
    await first.runOnConsole(waitFor(`${logIn(third)} 2>&1 | grep -q 'Permission denied'`, 20));
    await second.runOnConsole(WIPE);
  },
  verify: checkCluster,
};

const corosyncFilesDeleted: AgentProof = {
  faults: ['not-a-member'],
  provoke: async ({ nodes }) =>
    void (await nodes[2].runOnConsole(
      `systemctl stop ${PMXCFS} corosync; rm -r /etc/corosync/* ${HOME}/*.json; systemctl start ${PMXCFS}`,
    )),
  verify: checkCluster,
};

export const reinstalled: AgentProof = {
  faults: ['agent-missing', 'not-a-member'],
  async provoke({ lab, nodes }) {
    await lab.reinstall(nodes[2]);
    await nodes[2].start();
    await nodes[2].run(
      'systemctl disable --quiet --now corosync corosync-qdevice corosync-qnetd; rm /etc/corosync/corosync.conf',
    );
  },
  proves: 'fix',
  async byHand(rig, finding) {
    const { causes } = await rig.app.api.planRepair(clusterOf(rig).id, {});
    assert.doesNotMatch(JSON.stringify(causes), /cannot log in|is unreachable/);
    await installAgentAgain(rig, finding);
    assert.ok(await until(() => clusterOf(rig).findings.some(({ id }) => id === 'not-a-member'), OPERATION_MS, 200));
  },
  request: {},
  verify: checkCluster,
};

/** The spare host starts from a copy of the second node's files, with addresses of its own. */
const cloned = (hostname: string): AgentProof => ({
  faults: ['clone'],
  async provoke({ nodes, spare }) {
    const image = '/var/log/shared/clone.tar';
    await nodes[1].attemptOnConsole(`tar -cPf ${image} ${TREE} ${HOME}/*.json ${HOME}/engine /etc/corosync`);
    await spare.runOnConsole(`set -e
systemctl stop ${PMXCFS}
rm -rf ${TREE}
tar -xPf ${image}
hostname ${hostname} && echo ${hostname} > /etc/hostname
systemctl start --no-block ${PMXCFS}`);
  },
  async verify({ nodes, spare }) {
    await spare.runOnConsole(
      `[ ! -e /etc/corosync/corosync.conf ] && [ "$(cat /etc/hostname)" != ${nodes[1].name} ] && date > /etc/pve/probe`,
    );
    await checkMember(nodes[1]);
  },
  restore: async ({ spare }) =>
    void (await spare.runOnConsole(`hostname ${spare.name}; echo ${spare.name} > /etc/hostname\n${WIPE}`)),
});

const damagedProgram = onThirdNode(
  'agent-silent',
  `echo 'not a program' > ${HOME}/current/agent.mjs && systemctl reload ssh && ss --kill --no-header sport 22`,
  { proves: 'fix', byHand: installAgentAgain },
);

/** Without its program, the node does not rejoin after a reboot. */
export const deletedAgent = (...effects: FaultId[]): AgentProof => ({
  faults: ['agent-missing', ...effects],
  async provoke({ nodes }) {
    // rm fails with "Directory not empty" if the running agent writes a file at that moment, so repeat it until it succeeds.
    await nodes[2].runOnConsole(waitFor(`rm -rf ${HOME}`, 10));
    await nodes[2].reboot();
  },
  proves: 'fix',
  async byHand(rig, finding) {
    const { causes } = await rig.app.api.planRepair(clusterOf(rig).id, {});
    assert.doesNotMatch(JSON.stringify([causes, clusterOf(rig).findings]), /cannot log in|start corosync|pve-cluster/);
    await installAgentAgain(rig, finding);
  },
  verify: checkCluster,
});

export const PROOFS = [
  cloned('hp2'),
  cloned('copy'),
  corosyncFilesDeleted,
  wipedAndSeparated,
  damagedProgram,
  deletedAgent(),
];
