/** Proofs for nodes that are stopped, off, rebuilt or split off, and for the votes that are then missing. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { removeNode } from '../../../agent/core/conf/index.ts';
import { HOLD_FILE } from '../../../agent/core/health/observation/hold.ts';
import { WRITE_DROP_IN } from '../../../agent/core/repair/split-brain/hold-commands.ts';
import { waitFor, writeFile } from '../../broken-states/fault.ts';
import { ALARM_MS, assertProtectsFirst, expectAlarm } from '../forced-quorum.ts';
import type { Host } from '../../hosts/lab/host.ts';
import {
  CONF,
  editConf,
  expectHealthy,
  runOn,
  stopStack,
  waitForFinding,
  waitForMembers,
  viewOf,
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
    await waitForFinding(rig, 'no-quorum');
    // Give the app time to read all nodes again. It offers the command to force quorum only when it knows that the others have stopped.
    await sleep(ALARM_MS);
    const advice = (await waitForFinding(rig, 'no-quorum')).remedy?.byHand ?? '';
    const command = /"([^"]*) VOTES"/.exec(advice)?.[1] ?? assert.fail(viewOf(rig).health.headline);
    await rig.first.runOnConsole(`${command} 1 && ${waitFor('corosync-quorumtool -s | grep "^Quorate: *Yes"', 10)}`);
    await expectAlarm(() => viewOf(rig), 'forced-quorum');
    assertProtectsFirst(viewOf(rig));
  },
  // The app reaches the other nodes, so Repair keeps the data of the first one, and starts them one at a time.
  request: {},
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
  proves: 'detection',
  byHand: ({ last }) => last.start(),
  verify: expectHealthy,
};

/** The test hosts have no kernel command line, so the unit is masked for that one boot. */
export const OFF_DURING_CHANGE: CorosyncProof = {
  faults: ['missed-change'],
  async provoke(rig) {
    const { first, last, nodes } = rig;
    await last.runOnConsole(`${stopStack(rig)} && systemctl mask corosync`);
    await last.cutPower();
    await first.runOnConsole(waitForMembers(nodes.length - 1));
    await editConf(rig, (text) => text, nodes.slice(0, -1));
  },
  proves: 'fix',
  async byHand({ last }, { remedy }) {
    const copy = /Run "scp (.*?)" there, then "reboot"/.exec(remedy?.text ?? '')?.[1] ?? assert.fail(remedy?.text);
    await last.start();
    await last.runOnConsole(`scp -o StrictHostKeyChecking=accept-new ${copy} && systemctl unmask corosync`);
    await last.reboot();
  },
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

/** The hold is set with the commands that Repair prints for a node that it cannot reach. */
export const HELD: CorosyncProof = {
  faults: ['node-held'],
  async provoke(rig) {
    const { last } = rig;
    await last.runOnConsole(
      `echo hp1 hp2 > ${HOLD_FILE} && ${WRITE_DROP_IN} && systemctl daemon-reload && ${stopStack(rig)}`,
    );
    assert.match((await last.attemptOnConsole('systemctl start corosync')).stderr, /Assertion failed/);
  },
  verify: expectHealthy,
};

export const SHORTENED_NODELIST: CorosyncProof = {
  faults: ['forked-nodelist'],
  async provoke(rig) {
    await runOn(rig.nodes, stopStack(rig));
    await standAlone(rig);
  },
  proves: 'fix',
  async byHand(rig, { remedy }) {
    const { api } = rig.app;
    const { id } = viewOf(rig);
    assert.match((await api.planRepair(id, {})).blockers.join(), /^Pacemaker may fence hp1 and hp2/);
    assert.match(remedy?.text ?? '', /Otherwise stop Corosync on hp3/);
    await rig.last.runOnConsole(stopStack(rig));
    const { confirmations, id: planId } = await api.planRepair(id, {});
    await waitForOperation(rig, api.repair(id, {}, { planId, confirmed: confirmations.map((asked) => asked.id) }));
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
