/** The fixes for what a node needs to run a resource, and for the switches that an administrator has forgotten. */
import assert from 'node:assert/strict';
import type { Proof } from '../proof.ts';
import {
  avoid,
  check,
  create,
  location,
  meta,
  pairs,
  remove,
  run,
  runOnAll,
  runsOn,
  service,
  waitUntil,
  type PcsRig,
} from '../pcs-rig.ts';

type PcsProof = Proof<PcsRig>;

const unit = (id: string): string => `<primitive id="${id}" class="systemd" type="${id}"/>`;
const writeUnit = (path: string): string =>
  `printf '[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n' > ${path}; systemctl daemon-reload`;

async function removeUnit(rig: PcsRig, id: string): Promise<void> {
  await remove(rig, id);
  await runOnAll(
    rig,
    `systemctl disable --now ${id}; rm -f /etc/systemd/system/${id}.service /usr/lib/systemd/system/${id}.service /opt/${id}.service; systemctl daemon-reload`,
  );
}

/** The file of one unit is outside of systemd's directories, so "systemctl disable" alone would take that unit away. */
const ENABLED_AT_BOOT: PcsProof = {
  faults: ['unit-enabled-at-boot'],
  async provoke(rig) {
    await runOnAll(rig, `${writeUnit('/etc/systemd/system/till.service')}; ${writeUnit('/opt/crm.service')}`);
    await runOnAll(rig, 'systemctl enable --quiet till /opt/crm.service');
    await create(rig, unit('till') + unit('crm'), location('till', 'hp1', 100) + location('crm', 'hp1', 100));
    await waitUntil(rig, `${runsOn('till', 'hp1')} && ${runsOn('crm', 'hp1')}`);
  },
  async verify(rig) {
    await runOnAll(rig, `! systemctl show -p Wants multi-user.target | grep -qE '(till|crm).service'`);
    await runOnAll(rig, 'systemctl cat till crm');
    await check(rig, 'systemctl is-active till && systemctl is-active crm');
  },
  async restore(rig) {
    for (const id of ['till', 'crm']) await removeUnit(rig, id);
  },
};

const STARTED_BY_HAND: PcsProof = {
  faults: ['unit-running-outside'],
  async provoke(rig) {
    await runOnAll(rig, writeUnit('/etc/systemd/system/ledger.service'));
    await create(rig, unit('ledger'), location('ledger', 'hp2', 100));
    await waitUntil(rig, runsOn('ledger', 'hp2'));
    await run(rig, 'crm_resource --wait; systemctl start ledger');
    // The finding needs two readings.
    for (const _ of [1, 2]) await rig.app.api.checkUp(rig.app.snapshot().clusters[0]?.id ?? '');
  },
  verify: (rig) => check(rig, `! systemctl is-active ledger && ${runsOn('ledger', 'hp2')}`),
  restore: (rig) => removeUnit(rig, 'ledger'),
};

const MONITOR = (id: string): string =>
  `<operations><op id="${id}-monitor" name="monitor" interval="2s"/></operations>`;

/** The service is stopped behind Pacemaker's back, which only a monitor notices. */
const isRecovered = (id: string): string =>
  `rm -f /run/Service-${id}; for _ in $(seq 12); do sleep 1; [ ! -e /run/Service-${id} ] || break; done
if [ -e /run/Service-${id} ]; then crm_resource --cleanup --resource ${id}; else touch /run/Service-${id}; false; fi`;

const unmonitored = (id: string, fault: 'resource-unmanaged' | 'monitor-disabled'): PcsProof => ({
  faults: [fault],
  async provoke(rig) {
    await create(
      rig,
      `<group id="${id}-group">${service(id, MONITOR(id))}</group>`,
      location(`${id}-group`, 'hp1', 100),
    );
    await waitUntil(rig, runsOn(id, 'hp1'));
    await run(rig, `pcs resource unmanage --monitor ${id}-group`);
    if (fault === 'monitor-disabled') await run(rig, `pcs resource manage ${id}-group`);
  },
  verify: (rig) => check(rig, isRecovered(id)),
  restore: (rig) => remove(rig, `${id}-group`),
});

const DEPENDENCY_OFF: PcsProof = {
  faults: ['dependency-off'],
  async provoke(rig) {
    await create(
      rig,
      `<group id="erp">${service('erp-fs', meta({ 'target-role': 'Stopped' }))}${service('erp-web')}</group>`,
    );
  },
  proves: 'fix',
  async byHand(rig, { remedy }) {
    const [, id] = /start (\S+)\.$/.exec(remedy?.text ?? '') ?? [];
    await run(rig, `pcs resource enable ${id}`);
  },
  verify: (rig) => check(rig, runsOn('erp-web')),
  restore: (rig) => remove(rig, 'erp'),
};

/** It runs on hp1, and may fail over only to hp2. */
const place = (id: string): string => location(id, 'hp1', 100) + avoid(id, 'hp3');

/** The scheduler promises a start that then fails, so only a real start tells. */
const runOnHp2 = async ({ cluster }: PcsRig, script: string): Promise<void> =>
  void (await cluster.nodes[1].runOnConsole(script));

const MASKED: PcsProof = {
  faults: ['no-failover'],
  async provoke(rig) {
    await runOnAll(rig, `mkdir -p /usr/lib/systemd/system; ${writeUnit('/usr/lib/systemd/system/kiosk.service')}`);
    await create(rig, unit('kiosk'), place('kiosk'));
    await waitUntil(rig, `${runsOn('kiosk', 'hp1')} && crm_resource --wait --timeout 10s`);
    await runOnHp2(rig, 'systemctl mask kiosk');
  },
  verify: (rig) => runOnHp2(rig, 'systemctl start kiosk && systemctl stop kiosk'),
  restore: (rig) => removeUnit(rig, 'kiosk'),
};

const NO_NETWORK: PcsProof = {
  faults: ['no-failover'],
  async provoke(rig) {
    await run(rig, 'ip address add 192.0.2.1/24 dev host0');
    const address = pairs('instance_attributes', { ip: '192.0.2.100' });
    await create(
      rig,
      `<primitive id="front" class="ocf" provider="heartbeat" type="IPaddr2">${address}</primitive>`,
      place('front'),
    );
    await waitUntil(rig, runsOn('front', 'hp1'));
  },
  proves: 'detection',
  async byHand(rig, { message }) {
    assert.match(message, /hp2 has no network for the address 192\.0\.2\.100/);
    await runOnHp2(rig, 'ip address add 192.0.2.2/24 dev host0');
  },
  verify: (rig) =>
    runOnHp2(
      rig,
      'crm_resource --resource front --force-start --force && crm_resource --resource front --force-stop --force',
    ),
  async restore(rig) {
    await remove(rig, 'front');
    await run(rig, 'crm_resource --wait --timeout 30s');
    await runOnAll(rig, 'ip address flush dev host0 to 192.0.2.0/24');
  },
};

export const PROOFS: readonly (readonly PcsProof[])[] = [
  [ENABLED_AT_BOOT, unmonitored('idp', 'resource-unmanaged'), unmonitored('sso', 'monitor-disabled'), DEPENDENCY_OFF],
  [STARTED_BY_HAND],
  [MASKED],
  [NO_NETWORK],
];
