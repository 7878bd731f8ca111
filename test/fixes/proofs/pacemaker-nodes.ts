/** The fixes for fencing, pcsd, remote nodes, and the daemons of Pacemaker. */
import assert from 'node:assert/strict';
import { until } from '../../../agent/os/wait.ts';
import { PASSWORD } from '../../hosts/pcs-setup.ts';
import type { Proof } from '../proof.ts';
import {
  avoid,
  check,
  create,
  INSTALL_AGENT,
  location,
  pairs,
  remove,
  run,
  runOnAll,
  runsOn,
  service,
  waitUntil,
  type PcsRig,
} from '../pcs-rig.ts';
import { EXCLUDED, ORDER_LOOP } from './pacemaker-resources.ts';

type PcsProof = Proof<PcsRig>;

const ALL_ONLINE = `crm_mon -1 | grep -q 'Online: . hp1 hp2 hp3 '`;
const setHostList = (value: string): string =>
  `crm_resource --resource power --set-parameter pcmk_host_list --parameter-value '${value}'`;

const HOST_LIST: PcsProof = {
  faults: ['node-unfenceable'],
  async provoke(rig) {
    await run(rig, setHostList('hp1 hp2 hp3.example.org'));
    await waitUntil(rig, '! stonith_admin --list hp3 | grep -qx power');
  },
  verify: (rig) => check(rig, 'stonith_admin --list hp3 | grep -qx power'),
};

const FENCE_DEVICE: PcsProof = {
  faults: ['fence-device-failed'],
  async provoke(rig) {
    await runOnAll(
      rig,
      `sed 's/^  off | reboot)/  monitor) exit 1 ;;\\n&/' /usr/sbin/fence_lab | install /dev/stdin /usr/sbin/fence_pdu`,
    );
    const options = pairs('instance_attributes', { pcmk_host_list: 'hp1', pcmk_monitor_retries: 1 });
    await create(rig, `<primitive id="pdu" class="stonith" type="fence_pdu">${options}</primitive>`);
    await waitUntil(rig, `[ "$(crm_mon -1 --output-as=xml | grep -c 'op_key="pdu_start_0"')" = 3 ]`);
    await runOnAll(rig, 'cp /usr/sbin/fence_lab /usr/sbin/fence_pdu');
  },
  verify: (rig) => check(rig, `${runsOn('pdu')} && ! crm_mon -1 | grep -q 'pdu.start'`),
  restore: (rig) => remove(rig, 'pdu'),
};

const BLOCK_LOGIN = '/etc/fence-login-refused';

const runHealthCheck = ({ app }: PcsRig): Promise<unknown> => app.api.checkUp(app.snapshot().clusters[0]?.id ?? '');

const FENCE_LOGIN: PcsProof = {
  faults: ['fence-login-failed'],
  async provoke(rig) {
    await runOnAll(rig, `sed -i '1a [ ! -e ${BLOCK_LOGIN} ] || exit 1' /usr/sbin/fence_lab`);
    await runOnAll(
      rig,
      `crm_resource --locate --quiet --resource power | grep -qx "$(uname -n)" || touch ${BLOCK_LOGIN}`,
    );
    await runHealthCheck(rig);
  },
  proves: 'detection',
  async byHand(rig) {
    await runOnAll(rig, `rm -f ${BLOCK_LOGIN}`);
    await runHealthCheck(rig);
  },
  verify: async (rig) => void (await runOnAll(rig, 'stonith_admin --query power')),
};

const SURPLUS_VOTES: PcsProof = {
  faults: ['surplus-votes'],
  provoke: async (rig) => void (await run(rig, 'corosync-quorumtool -e 5')),
  verify: (rig) => check(rig, `corosync-quorumtool -s | grep -q '^Quorum: *2'`),
};

const PAST_FAILURE: PcsProof = {
  faults: ['last-fencing-failed'],
  async provoke(rig) {
    rig.cluster.power.isEnabled = false;
    await run(rig, '! stonith_admin --reboot hp2 --timeout 5');
    rig.cluster.power.isEnabled = true;
  },
  verify: (rig) => check(rig, `! crm_mon -1 | grep -q 'Failed Fencing'`),
};

const FENCING_DISABLED: PcsProof = {
  faults: ['fencing-disabled'],
  provoke: async (rig) => void (await run(rig, 'crm_attribute --name stonith-enabled --update false')),
  verify: (rig) => check(rig, `crm_mon -1 --output-as=xml | grep -q ' stonith-enabled="true"'`),
};

const PCSD_STOPPED: PcsProof = {
  faults: ['pcsd-unreachable'],
  provoke: async ({ cluster }) => void (await cluster.nodes[2].runOnConsole('systemctl disable --quiet --now pcsd')),
  async verify(rig) {
    await rig.cluster.nodes[2].runOnConsole('systemctl is-enabled pcsd');
    await run(rig, 'pcs status pcsd hp3');
  },
};

/** hp2 has lost the tokens that it accepts, and hp1 those that it sends. */
const PCSD_TOKENS: PcsProof = {
  faults: ['pcsd-unauthenticated'],
  typed: PASSWORD,
  async provoke(rig) {
    await run(rig, 'rm /var/lib/pcsd/known-hosts');
    await rig.cluster.nodes[1].runOnConsole('rm /var/lib/pcsd/pcs_users.conf');
  },
  verify: async (rig) => void (await runOnAll(rig, 'pcs status pcsd hp1 hp2')),
};

/** The address that pcs has stored for hp2 belongs to no host. */
const PCSD_ADDRESS: PcsProof = {
  faults: ['pcsd-unreachable'],
  typed: PASSWORD,
  provoke: async (rig) =>
    void (await runOnAll(rig, `sed -i 's/"addr": *"hp2"/"addr": "10.10.10.99"/' /var/lib/pcsd/known-hosts`)),
  verify: async (rig) => void (await run(rig, 'pcs status pcsd hp2 --request-timeout=10')),
};

async function expectRefusal({ app }: PcsRig, sign: RegExp): Promise<void> {
  let said = '';
  const isRefused = async (): Promise<boolean> => {
    const { findings, id } = app.snapshot().clusters[0] ?? assert.fail();
    const { causes, steps } = await app.api.planRepair(id, {});
    const commands = [...steps, ...causes.flatMap((cause) => cause.commands ?? [])];
    assert.doesNotMatch(commands.map(({ command }) => command).join(), /stonith.confirm/);
    said = [...causes.map(({ advice }) => advice), ...findings.map(({ remedy }) => remedy?.text)].join('\n');
    return sign.test(said);
  };
  assert.ok(await until(isRefused, 60_000, 2000), said);
}

async function restoreHp3(rig: PcsRig): Promise<void> {
  const { nodes, power } = rig.cluster;
  await nodes[2].start();
  await nodes[2].runOnConsole('systemctl start corosync pacemaker');
  await waitUntil(rig, ALL_ONLINE);
  await remove(rig, 'erp');
  await run(rig, "stonith_admin --cleanup --history '*'");
  power.isEnabled = true;
}

async function startOnHp3(rig: PcsRig): Promise<void> {
  await create(rig, service('erp'), location('erp', 'hp3', 100));
  await waitUntil(rig, `${runsOn('erp', 'hp3')} && crm_resource --wait --timeout 10s`);
}

/** hp3 dies in three stages, and Repair must refuse at the first two. */
const FENCING_FAILED: PcsProof = {
  faults: ['fencing-failed'],
  async provoke(rig) {
    const { nodes, power } = rig.cluster;
    await startOnHp3(rig);
    power.isEnabled = false;
    await nodes[2].runOnConsole(
      'systemctl mask --runtime --quiet corosync pacemaker; systemctl kill --signal=KILL corosync pacemaker',
    );
    await waitUntil(rig, `crm_mon -1 | grep -q 'Failed Fencing'`);
    await expectRefusal(rig, /hp3 is still running: it responds over SSH/);
    await nodes[2].runOnConsole('systemctl stop ssh.socket; systemctl stop ssh; kill $(pidof sshd sshd-session)');
    await expectRefusal(rig, /hp3 is still running: hp1 can reach it at /);
    await nodes[2].cutPower();
  },
  verify: (rig) => check(rig, runsOn('erp', 'hp[12]')),
  restore: restoreHp3,
};

/** The fence agent hangs. It gives up after the confirmation, so that the proof need not wait for a timeout. */
const AWAITING_FENCING: PcsProof = {
  faults: ['awaiting-fencing'],
  async provoke(rig) {
    await startOnHp3(rig);
    await run(rig, 'crm_attribute --name stonith-timeout --update 600s');
    await runOnAll(
      rig,
      `sed -i.working 's/^  off | reboot)/& while crm_mon -1 | grep -q UNCLEAN; do sleep 3; done; exit 1;/' /usr/sbin/fence_lab`,
    );
    await rig.cluster.nodes[2].cutPower();
    await waitUntil(rig, `crm_mon -1 | grep -q 'Pending Fencing'`);
  },
  verify: (rig) => check(rig, runsOn('erp', 'hp[12]')),
  async restore(rig) {
    await restoreHp3(rig);
    await runOnAll(rig, 'mv /usr/sbin/fence_lab.working /usr/sbin/fence_lab');
    await run(rig, 'crm_attribute --name stonith-timeout --delete');
  },
};

const PACEMAKER_STOPPED: PcsProof = {
  faults: ['pacemaker-stopped', 'ha-stopped'],
  provoke: async ({ cluster }) => void (await cluster.nodes[1].runOnConsole('systemctl stop pacemaker')),
  verify: (rig) => check(rig, ALL_ONLINE),
};

/** pacemakerd is suspended too, because it would restart the silent daemon within a minute. */
const CIB_SILENT: PcsProof = {
  faults: ['cib-silent'],
  async provoke({ cluster }) {
    await cluster.nodes[2].runOnConsole('kill -STOP $(pidof pacemakerd pacemaker-based)');
  },
  verify: async ({ cluster }) => void (await cluster.nodes[2].runOnConsole('timeout 5 cibadmin --query --scope nodes')),
};

/** After a start of all nodes, Pacemaker waits for dc-deadtime before it elects a DC. */
const NO_DC: PcsProof = {
  faults: ['no-dc'],
  async provoke(rig) {
    await run(rig, 'crm_attribute --name dc-deadtime --update 45s');
    await runOnAll(rig, 'systemctl stop pacemaker');
    await runOnAll(rig, 'systemctl start pacemaker');
  },
  proves: 'detection',
  byHand: (rig) => waitUntil(rig, ALL_ONLINE),
  verify: (rig) => check(rig, `crm_mon -1 | grep -q 'Current DC: hp'`),
  restore: async (rig) => void (await run(rig, 'crm_attribute --name dc-deadtime --update 2s')),
};

/** Debian's package of Pacemaker Remote replaces Pacemaker on hp4. */
const REMOTE_NODE: PcsProof = {
  faults: ['remote-node-lost', 'no-eligible-node'],
  async provoke(rig) {
    const key = await run(rig, 'base64 /etc/pacemaker/authkey');
    await rig.cluster.qnetd.runOnConsole(`set -e
apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install pacemaker-remote
systemctl disable --quiet --now pacemaker_remote
echo '${key}' | base64 -d | install -D -m 640 -g haclient /dev/stdin /etc/pacemaker/authkey
${INSTALL_AGENT}`);
    await run(rig, setHostList('hp1 hp2 hp3 hp4'));
    const start = '<operations><op id="hp4-start" name="start" interval="0" timeout="8s"/></operations>';
    const connection = `<primitive id="hp4" class="ocf" provider="pacemaker" type="remote">${start}</primitive>`;
    await create(rig, connection + service('worker'), avoid('worker', 'hp1', 'hp2', 'hp3'));
    await waitUntil(rig, `[ "$(crm_mon -1 --output-as=xml | grep -c 'op_key="hp4_start_0"')" = 3 ]`);
  },
  async verify(rig) {
    await check(rig, runsOn('worker', 'hp4'));
    await rig.cluster.qnetd.runOnConsole('systemctl is-enabled pacemaker_remote');
  },
  async restore(rig) {
    await remove(rig, 'worker');
    await run(
      rig,
      'crm_resource --wait; crm_resource --resource hp4 --meta --set-parameter target-role --parameter-value Stopped',
    );
    await run(rig, 'crm_resource --wait');
    await remove(rig, 'hp4');
    await run(rig, 'crm_node --force --remove hp4');
  },
};

export const PROOFS: readonly (readonly PcsProof[])[] = [
  [FENCING_FAILED],
  [FENCE_LOGIN, SURPLUS_VOTES],
  [PAST_FAILURE, HOST_LIST, FENCE_DEVICE, PCSD_STOPPED],
  [FENCING_DISABLED, PCSD_TOKENS, ORDER_LOOP],
  [PCSD_ADDRESS, EXCLUDED],
  [AWAITING_FENCING],
  [PACEMAKER_STOPPED],
  [CIB_SILENT],
  [NO_DC],
  [REMOTE_NODE],
];
