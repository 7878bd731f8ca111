/** Compares the Failover check on Proxmox VE with what HA does after a power cut. Each guest lacks something else on the other nodes. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { withEffects } from '../../../agent/core/health/finding.ts';
import { until } from '../../../agent/os/wait.ts';
import { ProceduresOnPve } from '../adopted/proxmox/procedures-on-pve.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { NODES } from '../proxmox/pve-hosts.ts';

const disk = (storage: string, vmid: number): string => `scsi0: ${storage}:${vmid}/vm-${vmid}-disk-0.raw`;
const card = (bridge: string, vmid: number): string => `net0: virtio=BC:24:11:00:0${vmid % 10}:00,bridge=${bridge}`;

/** All run on hp3. Those without a reason are sound. */
const GUESTS: readonly { vmid: number; lines: readonly string[]; reason?: RegExp }[] = [
  { vmid: 100, lines: [disk('nas', 100), card('vmbr0', 100), 'ide2: nas:iso/shared.iso,media=cdrom'] },
  { vmid: 101, lines: ['ide2: local:iso/everywhere.iso,media=cdrom'] },
  { vmid: 102, lines: ['ide2: local:iso/setup.iso,media=cdrom'], reason: /ISO image local:iso\/setup.iso is missing/ },
  { vmid: 103, lines: [card('vmbr1', 103)], reason: /the bridge vmbr1 is missing/ },
  { vmid: 104, lines: [disk('near', 104)], reason: /the storage near is not enabled/ },
  { vmid: 105, lines: [disk('san', 105)], reason: /the storage san is not active/ },
  { vmid: 106, lines: [disk('bare', 106)], reason: /its disk is missing from the storage bare/ },
];

/** All hosts have the directory of the run log. */
const SHARED = '/var/log/shared/nas';

const STORAGES = Object.entries({
  nas: [`path ${SHARED}`],
  near: [`path ${SHARED}`, 'nodes hp3'],
  san: ['path /mnt/san', 'is_mountpoint 1'],
  bare: ['path /mnt/bare'],
})
  .map(([id, options]) => `\n${[`dir: ${id}`, ...options, 'content images,iso', 'shared 1'].join('\n\t')}\n`)
  .join('');

const ON_ALL = `set -e
ip link add vmbr0 up type bridge
mkdir -p /mnt/san /mnt/bare /var/lib/vz/template/iso
truncate -s 1M /var/lib/vz/template/iso/everywhere.iso`;

const ON_HP3 = `set -e
ip link add vmbr1 up type bridge
mkdir -p ${SHARED}/template/iso
truncate -s 1M /var/lib/vz/template/iso/setup.iso ${SHARED}/template/iso/shared.iso
mount -t tmpfs san /mnt/san
for place in ${SHARED}:100 ${SHARED}:104 /mnt/san:105 /mnt/bare:106; do
  mkdir -p \${place%:*}/images/\${place#*:}
  truncate -s 1M \${place%:*}/images/\${place#*:}/vm-\${place#*:}-disk-0.raw
done
echo '${STORAGES}' >> /etc/pve/storage.cfg`;

describe('the failover of Proxmox VE', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;

  function answerFor(vmid: number): string {
    const results = on.found()?.health.checks.find(({ id }) => id === 'recovery')?.results ?? [];
    const { answer, message } = results.find(({ subjects }) => subjects.includes(`vm:${vmid}`)) ?? {};
    return `${answer} ${message}`;
  }

  before(async () => {
    on = await ProceduresOnPve.up({ hasShortHaRounds: true });
    await on.hosts.runOnAll(ON_ALL);
    // The manager must survive, or its successor waits two more minutes.
    await on.run('hp3', `systemctl stop pve-ha-crm\n${ON_HP3}`);
    for (const { lines, vmid } of GUESTS)
      await on.run(
        'hp3',
        `echo '${['memory: 64', ...lines].join('\n')}' > /etc/pve/local/qemu-server/${vmid}.conf
ha-manager add vm:${vmid} --max_restart 0`,
      );
    await on.hosts.cluster.waitForHa();
    await on.run('hp3', 'systemctl start pve-ha-crm');
    await on.addHosts(NODES);
  });
  after(() => on?.remove());

  test('is promised only for the guests that have all they need on the other nodes', async () => {
    const expected = ({ reason }: (typeof GUESTS)[number]): RegExp =>
      new RegExp(
        reason ? `^no .*would assign it to hp1 or hp2, .*${reason.source}` : '^yes HA would recover it on hp1 or hp2',
      );
    await until(() => GUESTS.every((guest) => expected(guest).test(answerFor(guest.vmid))), 120_000, 500);
    for (const guest of GUESTS) assert.match(answerFor(guest.vmid), expected(guest));
    const inactive = on.cluster.findings.flatMap(withEffects).filter(({ fault }) => fault === 'storage-inactive');
    assert.deepEqual(
      inactive.map(({ lead }) => lead),
      ['The shared storage san is not active on hp1 and hp2, so its guests cannot start or migrate there.'],
    );
  });

  test('happens for exactly those after a power cut', async () => {
    const { cluster } = on.hosts;
    await on.hosts.cutPower(['hp3']);
    const readFates = async (): Promise<string[]> => {
      const services = (await cluster.readManagerStatus(on.hosts.get('hp1'))).service_status ?? {};
      return Promise.all(
        GUESTS.map(async ({ vmid }) => {
          const runs = (await cluster.nodesRunning(vmid)).length === 1;
          return `${vmid} ${runs ? 'runs' : services[`vm:${vmid}`]?.state}`;
        }),
      );
    };
    await until(async () => (await readFates()).every((fate) => /runs|error/.test(fate)), 420_000, 3000);
    assert.deepEqual(
      await readFates(),
      GUESTS.map(({ reason, vmid }) => `${vmid} ${reason ? 'error' : 'runs'}`),
    );
  });
});
