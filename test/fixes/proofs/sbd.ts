/** The fixes of sbd and its timers. hosts/repair/sbd-cluster.ts says which parts of sbd are real. */
import assert from 'node:assert/strict';
import { waitFor } from '../../broken-states/fault.ts';
import { DISKS, type SbdCluster } from '../../hosts/repair/sbd-cluster.ts';
import type { Proof } from '../proof.ts';

type SbdProof = Proof<SbdCluster>;

const [FIRST = '', SECOND = ''] = DISKS;
const RESTART = 'systemctl restart corosync pacemaker';
const set = (line: string): string =>
  `sed -i '/^${line.replace(/=.*/, '=')}/d' /etc/default/sbd; echo '${line}' >> /etc/default/sbd`;
const RUNNING_SETTINGS = String.raw`tr '\0' '\n' < /proc/$(systemctl show --value -p MainPID sbd)/environ | grep ^SBD_ | sort`;

/** The daemon of every node has started with this setting, the cluster works, and no node was fenced on the way. */
async function assertRunsWith(rig: SbdCluster, setting: string): Promise<void> {
  for (const settings of await rig.onAll(RUNNING_SETTINGS)) assert.ok(settings.split('\n').includes(setting), settings);
  assert.ok(await rig.isRunning());
  assert.deepEqual(rig.power.fenced, []);
}

const readProperty = async ({ nodes: [hp1] }: SbdCluster, name: string): Promise<number> =>
  Number(await hp1.run(`crm_attribute --name ${name} --query --quiet --default 0`));

const readStartTimeouts = async (rig: SbdCluster): Promise<number[]> =>
  (
    await rig.onAll(
      'busctl get-property org.freedesktop.systemd1 /org/freedesktop/systemd1/unit/sbd_2eservice org.freedesktop.systemd1.Service TimeoutStartUSec',
    )
  ).map((text) => Number(text.slice(2)) / 1e6);

const readHeader = async ({ nodes: [hp1] }: SbdCluster, name: string): Promise<number> =>
  Number(await hp1.run(`sbd -d ${FIRST} dump | sed -n 's/^Timeout (${name}) *: //p'`));

/** These fixes restart nothing. */
export const WITHOUT_RESTART: readonly SbdProof[] = [
  {
    faults: ['sbd-start-timeout'],
    provoke: async (rig) => void (await rig.onAll(set('SBD_DELAY_START=120'))),
    verify: async (rig) => assert.ok((await readStartTimeouts(rig)).every((seconds) => seconds > 120)),
    restore: async (rig) => void (await rig.onAll('sed -i /^SBD_DELAY_START/d /etc/default/sbd')),
  },
  {
    faults: ['fencing-timeout'],
    provoke: async ({ nodes: [hp1] }) => void (await hp1.run('crm_attribute --name stonith-timeout --update 20')),
    verify: async (rig) => assert.ok((await readProperty(rig, 'stonith-timeout')) > (await readHeader(rig, 'msgwait'))),
  },
  {
    faults: ['sbd-inactive'],
    provoke: async ({ nodes }) => void (await nodes[1].run('systemctl disable --quiet sbd')),
    verify: async ({ nodes }) =>
      assert.match(await nodes[1].run('systemctl show -p Requires corosync'), /sbd\.service/),
  },
  {
    faults: ['sbd-disk-unreadable'],
    provoke: async ({ nodes }) => void (await nodes[2].run(`mv ${FIRST} /dev/lost; touch /etc/default/sbd`)),
    proves: 'detection',
    async byHand({ nodes }, { remedy }) {
      assert.match((await nodes[2].attempt(remedy?.command ?? '')).stderr, /unreadable/);
      await nodes[2].run(`mv /dev/lost ${FIRST}`);
    },
    verify: async ({ nodes }) => void (await nodes[2].run(`sbd -d ${FIRST} dump`)),
  },
];

export const TIMERS: readonly SbdProof[] = [
  {
    faults: ['sbd-start-delay'],
    // The hosts are containers, so they only claim to be VMs.
    provoke: async (rig) =>
      void (await rig.onAll(
        `echo 'case "$*" in *--vm*) ;; *) exit 1 ;; esac' > /usr/local/bin/systemd-detect-virt; chmod +x /usr/local/bin/systemd-detect-virt`,
      )),
    async verify(rig) {
      const delays = (await rig.onAll('. /etc/default/sbd; echo "$SBD_DELAY_START"')).map(Number);
      assert.ok(Math.min(...delays) > (await readHeader(rig, 'msgwait')));
      assert.ok(Math.min(...(await readStartTimeouts(rig))) > Math.max(...delays));
    },
    restore: async (rig) => void (await rig.onAll('rm /usr/local/bin/systemd-detect-virt')),
  },
  {
    faults: ['watchdog-wait'],
    provoke: async ({ nodes: [hp1] }) =>
      void (await hp1.run('crm_attribute --name stonith-watchdog-timeout --update 30')),
    verify: async (rig) => assert.equal(await readProperty(rig, 'stonith-watchdog-timeout'), 0),
  },
];

/** Each of these restarts another node. */
export const SETTINGS: readonly SbdProof[] = [
  {
    faults: ['sbd-ignores-pacemaker', 'sbd-settings-differ'],
    provoke: async ({ nodes }) => void (await nodes[1].run(`${set('SBD_PACEMAKER=no')}; ${RESTART}`)),
    verify: (rig) => assertRunsWith(rig, 'SBD_PACEMAKER=yes'),
  },
  {
    faults: ['sbd-disks-differ'],
    provoke: async ({ nodes }) => void (await nodes[2].run(`${set(`SBD_DEVICE=${SECOND}`)}; ${RESTART}`)),
    verify: (rig) => assertRunsWith(rig, `SBD_DEVICE=${FIRST}`),
  },
];

/** Each of these needs the cluster for itself. */
export const RESTARTS: readonly SbdProof[] = [
  {
    faults: ['sbd-inactive'],
    provoke: async ({ nodes }) =>
      void (await nodes[2].run(
        `systemctl stop pacemaker corosync; systemctl disable --quiet sbd; echo SBD_DEVICE= > /etc/default/sbd; systemctl start pacemaker`,
      )),
    verify: (rig) => assertRunsWith(rig, `SBD_DEVICE=${FIRST}`),
  },
  {
    faults: ['sbd-not-cleared'],
    async provoke(rig) {
      const hp3 = rig.nodes[2];
      await rig.onAll(set('SBD_STARTMODE=clean'));
      // The tool would wait for msgwait after it has written the message.
      await hp3.run(`systemctl stop pacemaker corosync; sbd -d ${FIRST} allocate hp3
systemd-run --quiet --collect --unit=message sbd -d ${FIRST} message hp3 reset
${waitFor(`sbd -d ${FIRST} list | grep -w hp3 | grep -w reset`, 20)}
systemctl stop message`);
      assert.notEqual((await hp3.attempt('systemctl start corosync pacemaker')).code, 0);
    },
    async verify(rig) {
      assert.match(await rig.nodes[0].run(`sbd -d ${FIRST} list`), /hp3\tclear/);
      assert.ok(await rig.isRunning());
    },
  },
  {
    faults: ['sbd-disk-count'],
    provoke: async (rig) => void (await rig.onAll(set(`SBD_DEVICE="${DISKS.join(';')}"`))),
    verify: (rig) => assertRunsWith(rig, `SBD_DEVICE=${DISKS.slice(0, 3).join(';')}`),
  },
  {
    faults: ['sbd-msgwait'],
    provoke: async ({ nodes: [hp1] }) => void (await hp1.run(`sbd -d ${FIRST} -1 15 -4 20 create`)),
    async verify(rig) {
      assert.ok((await readHeader(rig, 'msgwait')) >= 2 * (await readHeader(rig, 'watchdog')));
      await assertRunsWith(rig, 'SBD_PACEMAKER=yes');
    },
  },
];

export const TIE_BREAKER: SbdProof = {
  faults: ['sbd-tie-breaker'],
  provoke: (rig) => rig.start({ count: 2, sbd: 'diskless', quorum: 'two_node: 1' }),
  proves: 'fix',
  async byHand(rig, { remedy }) {
    const [, added, removed] = /set "(.*?)" in place of "(.*?)"/.exec(remedy?.text ?? '') ?? assert.fail();
    await rig.onAll('systemctl stop pacemaker');
    await rig.onAll(`systemctl stop corosync; sed -i 's/${removed}/${added}/' /etc/corosync/corosync.conf`);
    await rig.onAll('systemctl start corosync pacemaker');
  },
  verify: async ({ nodes: [hp1] }) =>
    assert.match(await hp1.run('corosync-quorumtool -s'), /Flags:.*Quorate.*AutoTieBreaker/),
};

/** On diskless sbd with a QDevice, whose sync_timeout is 30 s. */
export const QDEVICE_TIMEOUT: SbdProof = {
  faults: ['sbd-qdevice-timeout'],
  provoke: async ({ nodes: [hp1] }) =>
    void (await hp1.run('crm_attribute --name stonith-watchdog-timeout --update 30')),
  async verify(rig) {
    const seconds = Number(/SBD_WATCHDOG_TIMEOUT=(\d+)/.exec(await rig.nodes[0].run(RUNNING_SETTINGS))?.[1]);
    assert.ok(seconds > 30 && (await readProperty(rig, 'stonith-watchdog-timeout')) >= 2 * seconds);
    await assertRunsWith(rig, `SBD_WATCHDOG_TIMEOUT=${seconds}`);
    await rig.onAll('systemctl is-active corosync-qdevice');
  },
};
