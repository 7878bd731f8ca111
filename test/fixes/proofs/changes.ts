/** Proofs for a change that is running, on trial, or rolled back. */
import { setValue } from '../../../agent/core/conf/index.ts';
import { waitFor } from '../../broken-states/fault.ts';
import {
  CONF,
  dropIncoming,
  expectHealthy,
  LINK_IS_DOWN,
  resetLinkCounters,
  runOn,
  startTrial,
  STOP_DROPPING,
  viewOf,
  waitForFinding,
  type CorosyncProof,
  type CorosyncRig,
} from '../corosync-rig.ts';

const tryLongerToken = (rig: CorosyncRig): Promise<void> =>
  startTrial(rig, (text) => setValue(text, 'totem', 'token', '4200'));

async function expectOldToken({ nodes }: CorosyncRig): Promise<void> {
  await runOn(nodes, `! grep 'token: 4200' ${CONF} && ! corosync-cmapctl totem.token | grep 4200`);
}

/** The countdown ends. The rollback restores the file, but not the link. */
async function loseLinkInTrial(rig: CorosyncRig): Promise<void> {
  await tryLongerToken(rig);
  await rig.last.runOnConsole(`${dropIncoming('iifname net10')} && ${waitFor(LINK_IS_DOWN, 30)}`);
  await runOn(rig.nodes, 'echo 1 > /var/lib/ringmaster-trial/deadline');
}

async function restoreNetwork(rig: CorosyncRig): Promise<void> {
  await runOn(rig.nodes, STOP_DROPPING);
}

export const STOPPED_TIMER: CorosyncProof = {
  faults: ['timer-stopped'],
  async provoke(rig) {
    await tryLongerToken(rig);
    await rig.last.runOnConsole('systemctl stop ringmaster-trial');
  },
  proves: 'detection',
  byHand: async (rig) => void (await rig.app.api.revertConf(viewOf(rig).id)),
  verify: expectOldToken,
};

/** The network fails because of the change, so it returns with the old file. */
export const HARMFUL_TRIAL: CorosyncProof = {
  faults: ['trial-losses'],
  async provoke(rig) {
    await rig.last.runOnConsole(dropIncoming('iifname net20'));
    await startTrial(rig, (text) => text.replace(/^( *)ring0_addr: .*\D(\d+)$/gm, '$&\n$1ring2_addr: 10.10.20.$2'));
  },
  proves: 'detection',
  byHand: async (rig) => void (await rig.app.api.revertConf(viewOf(rig).id)),
  async verify(rig) {
    await runOn(rig.nodes, `! grep ring2_addr ${CONF}`);
    await expectHealthy(rig);
  },
  restore: restoreNetwork,
};

export const UNFINISHED_ROLLBACK: CorosyncProof = {
  faults: ['rollback-incomplete'],
  provoke: loseLinkInTrial,
  proves: 'detection',
  byHand: restoreNetwork,
  async verify(rig) {
    await expectOldToken(rig);
    await expectHealthy(rig);
  },
  async restore(rig) {
    await restoreNetwork(rig);
    await resetLinkCounters(rig);
  },
};

/** The app loses its connections while the rollback is still incomplete. */
export const UNVERIFIED_ROLLBACK: CorosyncProof = {
  ...UNFINISHED_ROLLBACK,
  faults: ['rollback-unverified'],
  async provoke(rig) {
    await loseLinkInTrial(rig);
    await waitForFinding(rig, 'rollback-incomplete');
    await runOn(rig.nodes, dropIncoming('tcp dport 22', 'reject with tcp reset'));
  },
};

const HOLD = '/run/systemd/system/corosync.service.d/hold.conf';
let restart: Promise<unknown> = Promise.resolve();

/** The repair of a short authkey restarts Corosync. Its start on the last node waits for the test. */
export const SLOW_RESTART: CorosyncProof = {
  faults: ['changing'],
  async provoke({ last, nodes, repair }) {
    await last.runOnConsole(`mkdir -p $(dirname ${HOLD}) && touch /run/hold
printf '[Service]\\nExecStartPre=sh -c "while [ -e /run/hold ]; do sleep 0.2; done"\\n' > ${HOLD} && systemctl daemon-reload`);
    await runOn(nodes, 'truncate -s 20 /etc/corosync/authkey');
    restart = repair.run(await repair.plan(['authkey']));
    // byHand reports a failure.
    restart.catch(() => undefined);
    await last.runOnConsole(waitFor('systemctl is-active corosync | grep activating', 200));
  },
  proves: 'detection',
  async byHand({ last }) {
    await last.runOnConsole('rm /run/hold');
    await restart;
  },
  verify: expectHealthy,
  restore: async ({ last }) => void (await last.runOnConsole(`rm -f /run/hold ${HOLD} && systemctl daemon-reload`)),
};
