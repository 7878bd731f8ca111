/** The evidence that the Failover check needs on Proxmox VE, and the faults of storages, pvestatd and migrations. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { predictService } from '../../../agent/core/health/cluster/ha-recovery.ts';
import { describeHa } from '../../../agent/core/health/cluster/ha-scene.ts';
import { remedyText, withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { describeScene, forecastLoss } from '../../../agent/core/health/forecast/forecast.ts';
import { forecastMembership, shutdownOf, type Loss } from '../../../agent/core/health/forecast/membership.ts';
import {
  assess,
  haFiles,
  lines,
  manager,
  nodeStatus,
  on,
  read,
  see,
  STORAGES,
  ties,
  type Scene,
} from './proxmox-scenes.ts';

/** The fate of vm:100 if db1 fails. */
function predict(scene: Scene, silent = ''): string {
  const nodes = read(scene).map(({ observation }, index) => {
    const name = `db${index + 1}`;
    return { name, nodeId: index + 1, isMember: true, observation: name === silent ? null : observation };
  });
  const ha = describeHa(nodes) ?? assert.fail();
  const { fate, isAtRisk, reason, to } = predictService(ha, ha.services[0] ?? assert.fail(), ['db1']);
  return `${isAtRisk ? 'at risk' : fate}: ${reason ?? to.join()}`;
}

const toHosts = (scene: Scene) =>
  read(scene).map(({ observation }, index) => ({ id: `db${index + 1}`, isLive: true, observation }));

const listFaults = (scene: Scene): Finding[] => see(scene).findings.filter(({ severity }) => severity !== 'info');
const outline = (scene: Scene): string[] =>
  listFaults(scene).map((found) =>
    withEffects(found)
      .map(({ fault }) => fault)
      .join(' > '),
  );

/** `more`: the lines that each node prints about itself. */
const guest =
  (conf: string, more: (name: string) => string = () => '', storages = STORAGES): Scene =>
  (name) => ({ 'ha-ties': ties(name, conf, storages) + more(name) });

const both =
  (...scenes: Scene[]): Scene =>
  (name) =>
    Object.fromEntries(scenes.flatMap((scene) => Object.entries(scene(name))));

const statusOf = (node: string, status: Parameters<typeof nodeStatus>[1]): Scene =>
  on(node, { 'node-status': nodeStatus(node, status) });

const DISK = 'nas:100/vm-100-disk-0.raw';
const ISO = 'local:iso/debian 13.iso';
const ON_NAS = guest(`scsi0: ${DISK},size=8G`, () => `found ${DISK}`);
const onlyOn = (nodes: string, file: string) => (name: string) =>
  `${nodes.includes(name) ? 'found' : 'missing'} ${file}`;

describe('an HA guest', () => {
  test('moves when each other node has all that it needs', () => {
    const conf = `scsi0: ${DISK}\nide2: ${ISO},media=cdrom\nide3: tank:vm-100-cloudinit,media=cdrom\nunused0: gone:vm-100-disk-1
net0: bridge=vmbr0\nmemory: 16384\ncores: 8\nserial0: socket\n[old]\nnet0: bridge=vmbr9`;
    const scene = guest(conf, () => `found ${DISK}\nfound ${ISO}`);
    assert.deepEqual([predict(scene), see(scene).health.label], ['moves: db2,db3', 'Healthy']);
  });

  test('stops when all of them lack something, and the check says what to do', () => {
    for (const [scene, reason, advice] of [
      [
        guest(`ide2: ${ISO},media=cdrom`, onlyOn('db1', ISO)),
        `the ISO image ${ISO} is missing`,
        /^Eject the ISO image/,
      ],
      [guest('net0: bridge=vmbr1'), 'the bridge vmbr1 is missing', /^Create the bridge vmbr1 on db2 and db3/],
      [guest('net0: bridge=vmbr0\n[PENDING]\nnet0: bridge=vmbr1'), 'the bridge vmbr1 is missing', /^Create/],
      [
        guest(`scsi0: ${DISK}`, undefined, `${STORAGES}\n\tnodes db1`),
        'the storage nas is not enabled',
        /"pvesm set nas --nodes db1,db2,db3"/,
      ],
      [guest(`scsi0: ${DISK}`, undefined, `${STORAGES}\n\tdisable`), 'the storage nas is disabled', /--disable 0/],
      [
        guest(`scsi0: ${DISK}`, undefined, `${STORAGES}\n\tcontent iso`),
        'the storage nas does not allow the content type images',
        /^Add/,
      ],
      [guest('ide2: gone:iso/a.iso,media=cdrom'), 'the storage gone is not defined', /^Define/],
      [
        guest(`scsi0: ${DISK}`, onlyOn('db1', DISK)),
        'its disk is missing from the storage nas',
        /^Mount the storage nas/,
      ],
      [
        guest('hookscript: local:snippets/a', onlyOn('db1', 'local:snippets/a')),
        'local:snippets/a is missing',
        /^Provide/,
      ],
      [guest('hostpci0: mapping=gpu'), 'the PCI mapping gpu has no usable device', /entry for db2 and db3/],
      [guest('memory: 65536\nballoon: 1024'), 'the node has less memory than the guest', /^Reduce the memory/],
      [guest('cores: 6\nsockets: 2'), 'the node has fewer processors than the guest', /^Reduce the cores/],
    ] as const) {
      assert.equal(predict(scene), `stops: HA would assign it to db2 or db3, where ${reason}, so it would not start.`);
      assert.deepEqual(outline(scene), ['no-recovery']);
      assert.match(remedyText(listFaults(scene)[0]?.remedy ?? assert.fail()), advice);
    }
  });

  test('is at risk when one of them does', () => {
    const scene = guest(`ide2: ${ISO},media=cdrom`, onlyOn('db1 db2', ISO));
    assert.match(predict(scene), /^at risk: HA may assign it to db3, where the ISO image/);
    assert.deepEqual(
      listFaults(scene)[0]?.remedy?.steps?.map(({ command, node }) => `${node}: ${command}`),
      ['db1: qm set 100 --ide2 none,media=cdrom'],
    );
    const noWatchdog = on('db3', { running: 'corosync\npmxcfs' });
    assert.match(predict(noWatchdog), /^at risk: .* db3, where watchdog-mux is not running/);
    assert.deepEqual(outline(noWatchdog), ['no-watchdog-mux > no-recovery']);
  });

  test('needs a mapped device that is present, unchanged and free', () => {
    const device =
      '/sys/bus/pci/devices/0000:01:00.0/uevent:PCI_ID=10DE:1EB8\n/sys/kernel/iommu_groups/7/devices/0000:01:00.0\n';
    const withPci = (printed: string): string =>
      predict(
        guest(
          'hostpci0: mapping=gpu,pcie=1',
          (name) =>
            lines('mapping/pci.cfg', `gpu\n\tmap id=10de:1eb8,iommugroup=7,node=${name},path=0000:01:00`) + printed,
        ),
      );
    assert.equal(withPci(device), 'moves: db2,db3');
    for (const other of [
      '',
      device.replace('1EB8', '1EB9'),
      device.replace('/7/', '/8/'),
      `${device}reserved 0000:01:00.0 101 pid:7`,
    ])
      assert.match(withPci(other), /^stops: .* the PCI mapping gpu/);
    const withUsb = (product: string): string =>
      predict(
        guest(
          'usb0: mapping=key',
          (name) =>
            `${lines('mapping/usb.cfg', `key\n\tmap id=046d:c52b,node=${name}`)}/sys/bus/usb/devices/1-2/uevent:PRODUCT=${product}/1211`,
        ),
      );
    assert.equal(withUsb('46d/c52b'), 'moves: db2,db3');
    assert.match(withUsb('46d/c52c'), /^stops: .* the USB mapping key/);
  });

  test('needs free memory, together with the other guests of its node', () => {
    const tight = statusOf('db3', { freeGib: 4 });
    assert.match(predict(both(guest('memory: 8192'), tight)), /^at risk: .* db3, where too little memory is free/);
    assert.equal(predict(both(guest('memory: 8192\nballoon: 2048'), tight)), 'moves: db2,db3');
    const withCache = statusOf('db3', { freeGib: 4, more: `arc_c_min: ${2 ** 30}\narc_size: ${2 ** 33}` });
    assert.equal(predict(both(guest('memory: 8192'), withCache)), 'moves: db2,db3');
    const several =
      (ids: readonly number[]): Scene =>
      (name) => ({
        'ha-files': haFiles() + ids.map((id) => `ha/resources.cfg:vm: ${id}\n`).join(''),
        'ha-manager': JSON.stringify({
          ...(JSON.parse(manager({})) as object),
          service_status: Object.fromEntries(ids.map((id) => [`vm:${id}`, { node: 'db1', state: 'started' }])),
        }),
        'ha-ties': ties(name) + ids.map((id) => lines(`nodes/db1/qemu-server/${id}.conf`, 'memory: 20480')).join(''),
      });
    assert.equal(predict(several([100, 101])), 'moves: db2,db3');
    assert.match(
      predict(several([100, 101, 102])),
      /^at risk: Too little memory is free on db2 and db3 for all guests/,
    );
  });

  test('has an unknown fate without the evidence, which raises no alarm', () => {
    for (const [scene, reason] of [
      [() => ({ 'ha-ties': lines('storage.cfg', STORAGES) }), /No node has reported the storages, bridges and devices/],
      [on('db3', { 'node-status': null }), /db3 has not reported its bridges and memory/],
      [guest(`scsi0: ${DISK}`), /db2 has not reported whether the files of the guest exist/],
      [
        both(ON_NAS, statusOf('db3', { ages: { nas: null }, runsForS: 8 })),
        /db3 has not reported whether the storage nas is active/,
      ],
      [guest('args: -'), /contains args/],
      [guest('ide2: cdrom,media=cdrom'), /contains ide2/],
      [guest('hostpci0: 01:00.0'), /uses a device of its node/],
    ] as const) {
      assert.match(predict(scene), new RegExp(`^unknown: .*${reason.source}`));
      assert.deepEqual(outline(scene), []);
    }
    assert.equal(
      predict(() => ({}), 'db3'),
      'unknown: The app has no connection to db3, which HA may choose.',
    );
  });

  test('needs a processor with the features of its CPU type', () => {
    const V2 = 'cx16 lahf_lm popcnt pni sse4_1 sse4_2 ssse3';
    const withCpu = (conf: string, ofDb3: string): string =>
      predict(
        both(guest(conf), (name) => ({
          'node-status': nodeStatus(name, { more: `flags\t\t: ${name === 'db3' ? ofDb3 : `${V2} aes`}` }),
        })),
      );
    assert.equal(withCpu('cpu: x86-64-v2', V2), 'moves: db2,db3');
    assert.match(
      withCpu('cpu: x86-64-v2-AES', V2),
      /^at risk: .* db3, where the processor does not support the CPU type/,
    );
    assert.match(withCpu('cpu: x86-64-v3', V2), /^stops/);
    for (const conf of ['cpu: host', 'cpu: x86-64-v3\nkvm: 0']) assert.equal(withCpu(conf, V2), 'moves: db2,db3');
    assert.equal(withCpu('cpu: Westmere', `${V2} aes avx`), 'moves: db2,db3');
    for (const conf of ['cpu: Westmere', 'cpu: kvm64,flags=+aes'])
      assert.match(withCpu(conf, V2), /^unknown: db3 has not reported whether its processor supports/);
    assert.match(predict(guest('cpu: x86-64-v2')), /^unknown/);
  });

  test('needs its replica, which exists only after the job has run', () => {
    const job = lines('replication.cfg', 'local: 100-0\n\ttarget db2\n\nlocal: 100-1\n\ttarget db3');
    const replicated = (more: (name: string) => string): string =>
      predict(guest('scsi0: tank:vm-100-disk-0', (name) => job + more(name)));
    assert.match(replicated(onlyOn('db1 db2 db3', 'tank:vm-100-disk-0')), /^moves/);
    assert.match(
      replicated(onlyOn('db1', 'tank:vm-100-disk-0')),
      /^stops: .* its disk is missing from the storage tank/,
    );
    assert.match(
      replicated(() => ''),
      /^unknown/,
    );
  });

  test('on LVM needs the same disks, and not only a volume group of the same name', () => {
    const storages = 'lvm: tank\n\tvgname san\n\tshared 1';
    const onDisks = (ofDb3: string): string =>
      predict(
        both(guest('scsi0: tank:vm-100-disk-0', undefined, storages), (name) => ({
          'node-status': nodeStatus(name, {
            more: `/run/lvm/pvs_online/${name === 'db3' ? ofDb3 : 'Ab1'}:vg:san`,
          }).replace(lines('storage.cfg', STORAGES), lines('storage.cfg', storages)),
        })),
      );
    assert.equal(onDisks('Ab1'), 'moves: db2,db3');
    assert.equal(onDisks('Cd2'), 'unknown: db3 has not reported the same disks for the shared storage tank.');
  });

  test('is not recovered after a shutdown with the policy "freeze", but after a failure', () => {
    const scene = describeScene(assessCluster({ hosts: toHosts(() => ({})) })?.facts ?? assert.fail());
    const fateOf = (shutdownPolicy: string, loss: Loss) =>
      forecastLoss({ ...scene, proxmox: scene.proxmox && { ...scene.proxmox, shutdownPolicy } }, loss).guests[0]?.fate;
    assert.deepEqual(
      [fateOf('freeze', shutdownOf([1])), fateOf('failover', shutdownOf([1])), fateOf('freeze', { nodeIds: [1] })],
      ['stops', 'moves', 'moves'],
    );
  });

  test('may keep the watchdog of a node armed that the app cannot read', () => {
    const hosts = toHosts(on('db3', { 'ha-node': null }));
    const { cluster } = assessCluster({ hosts })?.facts ?? assert.fail();
    assert.deepEqual(forecastMembership(cluster, { nodeIds: [1, 2] }).possibleResets, [3]);
    assert.deepEqual(forecastMembership(cluster, { nodeIds: [1] }).possibleResets, []);
  });

  test('on a storage of LINSTOR is not tied to its node', () => {
    const scene = guest('scsi0: tank:pm-1a2b3c4d_100', undefined, 'drbd: tank\n\tcontent images');
    assert.equal(predict(scene), 'moves: db2,db3');
  });
});

describe('a shared storage', () => {
  test('is inactive once pvestatd has left it out of two rounds', () => {
    assert.deepEqual(outline(both(ON_NAS, statusOf('db3', { ages: { nas: 15 } }))), []);
    for (const nas of [25, null])
      assert.deepEqual(outline(both(ON_NAS, statusOf('db3', { ages: { nas } }))), ['storage-inactive > no-recovery']);
    assert.deepEqual(outline(statusOf('db3', { ages: { tank: null } })), [], 'a local storage');
  });

  test('is not mounted if /etc/fstab says so, although pvestatd reports the empty directory', () => {
    const [found] = listFaults(statusOf('db3', { more: 'unmounted /mnt/nas' }));
    assert.equal(
      found?.message,
      'The shared storage nas is not mounted on db3, so its guests cannot start or migrate there.',
    );
    assert.deepEqual(
      found.remedy?.steps?.map(({ command }) => command),
      ['mount /mnt/nas'],
    );
    assert.deepEqual(outline(statusOf('db3', { more: 'unmounted /mnt/na' })), []);
  });

  test('is unknown while pvestatd hangs, which is a finding', () => {
    const hung = both(ON_NAS, statusOf('db3', { ages: { node: 50 } }));
    assert.deepEqual(outline(hung), ['pvestatd-hung']);
    assert.match(predict(hung), /^unknown: db3 has not reported whether the storage nas is active/);
    assert.deepEqual(outline(statusOf('db3', { ages: { node: null } })), ['pvestatd-hung']);
    assert.deepEqual(outline(statusOf('db3', { ages: { node: 40 } })), []);
    assert.deepEqual(outline(statusOf('db3', { ages: { node: 200 }, runsForS: 3 })), [], 'it has just been restarted');
  });
});

describe('an HA migration', () => {
  const attempt = (atS: number): string =>
    `${atS}.01 pve-ha-crm[7]: service 'vm:100': state changed from 'started' to 'migrate'  (node = db1, target = db2)\n`;
  const failure = (atS: number): string =>
    `${atS}.01 pve-ha-crm[7]: service 'vm:100' - migration failed (exit code 1)\n`;
  const REPEATED = attempt(0) + failure(20) + attempt(20) + failure(40) + attempt(40);
  const migrating =
    (log: string, state = 'migrate'): Scene =>
    () => ({ 'ha-manager': manager({ state }), 'migration-log': log });

  test('that HA repeats in vain is a finding, with the cause if that is known', () => {
    const all = listFaults(both(migrating(REPEATED), guest('net0: bridge=vmbr1'))).map(({ message }) => message);
    assert.ok(
      all.includes('HA keeps failing to migrate vm:100 from db1 to db2, where the bridge vmbr1 is missing.'),
      all.join(),
    );
    assert.deepEqual(outline(migrating(REPEATED)), ['ha-migration-failing']);
    const stopped = both(migrating(REPEATED.replaceAll("'migrate'", "'relocate'"), 'relocate'), () => ({ guests: '' }));
    assert.deepEqual(outline(stopped), ['ha-migration-failing > guest-down']);
    assert.equal(assess(read(stopped)).health.label, 'Service down');
  });

  test('raises no alarm at its first failure, when an administrator repeats it, or once it has ended', () => {
    assert.deepEqual(outline(migrating(attempt(0) + failure(20) + attempt(20))), []);
    assert.deepEqual(outline(migrating(attempt(0) + failure(20) + attempt(50) + failure(70) + attempt(100))), []);
    assert.deepEqual(outline(migrating(REPEATED + attempt(300))), []);
    assert.deepEqual(outline(migrating(REPEATED, 'started')), []);
  });
});
