/** Proofs for the QDevice. Those that need one add it through the app, and leave it for the next. */
import assert from 'node:assert/strict';
import { withoutDevice } from '../../../agent/core/conf/index.ts';
import { NODE_CERTIFICATES } from '../../../agent/core/repair/qdevice-transfer.ts';
import { waitFor } from '../../broken-states/fault.ts';
import type { Host } from '../../hosts/lab/host.ts';
import { PASSWORD } from '../../hosts/pcs-setup.ts';
import {
  CONF,
  editConf,
  hostIdOf,
  keepsRunning,
  runOn,
  viewOf,
  waitForOperation,
  type CorosyncProof,
  type CorosyncRig,
} from '../corosync-rig.ts';

const serverOf = ({ qnetd }: CorosyncRig): Host => qnetd ?? assert.fail('this cluster has no QDevice server');

const allVote = ({ nodes }: CorosyncRig): string =>
  `corosync-quorumtool -s | grep -c ' A,V,' | grep -qx ${nodes.length}`;

async function expectVotes(rig: CorosyncRig): Promise<void> {
  await runOn(rig.nodes, allVote(rig));
}

async function ensureQDevice(rig: CorosyncRig): Promise<void> {
  const { app, first, last, type } = rig;
  const server = serverOf(rig);
  if ((await first.runOnConsole(`cat ${CONF}`)).includes('device {')) return;
  if (type === 'pcs') {
    await server.run(`echo hacluster:${PASSWORD} | chpasswd && systemctl start pcsd corosync-qnetd`);
    await first.run(`until pcs host auth ${server.name} -u hacluster -p ${PASSWORD}; do sleep 2; [ $SECONDS -lt 90 ] || exit; done
pcs quorum device add model net host=${server.name} algorithm=lms`);
  } else {
    const { id } = viewOf(rig);
    const { procedure } = await app.api.planQDevice(id, { hostId: hostIdOf(rig, server) });
    const confirmed = procedure?.confirmations.map((confirmation) => confirmation.id) ?? [];
    await waitForOperation(
      rig,
      app.api.addQDevice(id, { hostId: hostIdOf(rig, server) }, { confirmed, passwords: {} }),
    );
  }
  await last.runOnConsole(waitFor(allVote(rig), 90));
}

/** The repair must neither restart the server nor give it another CA. */
async function keepsServer(rig: CorosyncRig, repair: () => Promise<unknown>): Promise<void> {
  const read = (): Promise<string> =>
    serverOf(rig).runOnConsole('pidof corosync-qnetd; cat /etc/corosync/qnetd/nssdb/qnetd-cacert.crt');
  const before = await read();
  await keepsRunning(rig, repair);
  assert.equal(await read(), before);
}

export const NEW_SERVER_CA: CorosyncProof = {
  faults: ['witness-no-vote'],
  async provoke(rig) {
    await ensureQDevice(rig);
    await serverOf(rig).runOnConsole(`set -e
systemctl stop corosync-qnetd
rm -r /etc/corosync/qnetd/nssdb
corosync-qnetd-certutil -i
chown -R coroqnetd: /etc/corosync/qnetd/nssdb
systemctl start corosync-qnetd`);
  },
  proves: 'fix',
  async byHand(rig) {
    const plan = await rig.repair.plan(['qdevice'], {}, ({ causes }) =>
      rig.nodes.every(({ name }) => causes[0]?.nodes.includes(name)),
    );
    assert.match(plan.causes[0]?.title ?? '', /certificates/);
    await keepsServer(rig, () => rig.repair.run(plan));
  },
  verify: expectVotes,
};

export const LOST_CERTIFICATES: CorosyncProof = {
  faults: ['witness-no-vote', 'service-cause'],
  async provoke(rig) {
    await ensureQDevice(rig);
    await rig.last.runOnConsole(`systemctl stop corosync-qdevice && rm -r ${NODE_CERTIFICATES}`);
  },
  proves: 'fix',
  byHand: (rig) => keepsServer(rig, () => rig.repair.repair(['qdevice'])),
  verify: expectVotes,
};

export const DISABLED_CLIENT: CorosyncProof = {
  faults: ['not-enabled'],
  async provoke(rig) {
    await ensureQDevice(rig);
    await rig.last.runOnConsole('systemctl disable corosync-qdevice');
  },
  async verify({ last }) {
    await last.runOnConsole('systemctl list-dependencies --plain default.target | grep corosync-qdevice');
  },
};

export const QDEVICE_ON_LINK: CorosyncProof = {
  faults: ['qdevice-route'],
  provoke: ensureQDevice,
  proves: 'detection',
  async byHand(rig) {
    const { address, number } = serverOf(rig);
    // The QDevice server must keep voting for the other nodes meanwhile.
    for (const host of rig.nodes)
      await host.runOnConsole(`set -e
ip route add ${address} via 10.10.20.${number}
systemctl restart corosync-qdevice
${waitFor(allVote(rig), 60)}`);
  },
  async verify(rig) {
    await runOn(rig.nodes, `ss -Htn state established dport 5403 | grep -F 10.10.20. && ${allVote(rig)}`);
  },
};

export const HALF_REMOVED_QDEVICE: CorosyncProof = {
  faults: ['qdevice-leftover'],
  async provoke(rig) {
    await ensureQDevice(rig);
    await editConf(rig, withoutDevice);
    await runOn(rig.nodes, '! systemctl restart corosync-qdevice');
  },
  proves: 'fix',
  async byHand({ repair }) {
    assert.match((await repair.repair(['qdevice'])).causes[0]?.title ?? '', /but corosync.conf has no QDevice/);
  },
  async verify({ nodes }) {
    await runOn(nodes, '! systemctl is-enabled corosync-qdevice && ! systemctl is-failed corosync-qdevice');
  },
};

/** The client has not failed yet, so only the certificates tell of the QDevice. */
export const LEFTOVER_CERTIFICATES: CorosyncProof = {
  faults: ['qdevice-leftover'],
  async provoke({ last }) {
    await last.runOnConsole(`mkdir -p ${NODE_CERTIFICATES} && certutil -N -d ${NODE_CERTIFICATES} --empty-password &&
SYSTEMCTL_SKIP_SYSV=1 systemctl enable corosync-qdevice`);
  },
  async verify({ last }) {
    await last.runOnConsole(`! systemctl is-enabled corosync-qdevice && ! test -e ${NODE_CERTIFICATES}`);
  },
};
