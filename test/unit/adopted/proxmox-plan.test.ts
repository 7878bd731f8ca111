/** Plans rolling reboots on invented clusters of Proxmox VE. The answers follow the source of qemu-server 9.2.6 and pve-ha-manager 5.2.0. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { mayChoose } from '../../../agent/core/health/cluster/ha-placement.ts';
import { predictGuests } from '../../../agent/core/health/forecast/proxmox.ts';
import { planText } from '../../../agent/core/rolling/words.ts';
import { guestFindings } from '../../../agent/core/may-stop/guests.ts';
import { stopFacts } from '../../../agent/core/may-stop/collect.ts';
import { reasonIn } from '../../../electron/host/drivers/proxmox/guests.ts';
import { limitsOf } from '../../../electron/host/drivers/proxmox/may-stop.ts';
import { ABLE_NODES, NO_NEEDS, InventedProxmox, type Invention } from './invented-proxmox.ts';

const SHARED = 'scsi0: nas:100/vm-100-disk-0.raw\n';
const ROOT = 'rootfs: nas:100/vm-100-disk-0.raw\n';
const ZFS = 'scsi0: zfs:vm-100-disk-0\n';
const LVM = 'scsi0: lvm:vm-100-disk-0\n';
const TO_PVE3 = 'local: 100-0\n\ttarget pve3\n';
const prefers = (nodes: string, resources = 'vm:100') => ({ rule: 'home', type: 'node-affinity', resources, nodes });

/** The question of the plan about guest 100, as its reason and its choices. Null when it simply migrates. */
async function asked(invention: Invention, request = {}): Promise<string | null> {
  const { obstacles, stuck } = await new InventedProxmox(invention).plan(request);
  assert.deepEqual(obstacles, []);
  const one = stuck.find(({ id }) => id === '100');
  return one === undefined ? null : `${one.reason} [${one.choices.join(' ')}]`;
}
const ofMachine = (conf: string, more: Omit<Invention, 'guests'> = {}, request = {}) =>
  asked({ guests: { 'vm:100': conf }, ...more }, request);
const ofContainer = (conf: string, more: Omit<Invention, 'guests'> = {}, request = {}) =>
  asked({ guests: { 'ct:100': ROOT + conf }, ...more }, request);

describe('the lines of a file', () => {
  test('those that the dialogs of Proxmox VE write are harmless', async () => {
    const machine = `#a note\nagent: 1\nbios: ovmf\nboot: order=scsi0\ncores: 2\ncpu: x86-64-v2-AES\nide2: none,media=cdrom
machine: q35\nmeta: creation-qemu=9.0.2\nnet0: virtio=BC:24:11:00:00:01,bridge=vmbr0,firewall=1\nnuma: 0\nostype: l26\nparent: one
rng0: source=/dev/urandom\nscsihw: virtio-scsi-single\nserial0: socket\nsmbios1: uuid=1\nusb0: spice\nvga: qxl\nvmgenid: 1
ide0: lvm:vm-100-cloudinit,media=cdrom\nipconfig0: ip=dhcp\n${SHARED}\n[one]\nhostpci0: 01:00\n${SHARED}\n[special:cloudinit]\nname: a\n`;
    assert.equal(await ofMachine(machine), null);
    assert.equal(
      await ofContainer('arch: amd64\nfeatures: nesting=1\nhostname: a\nunprivileged: 1\nlxc.cap.drop:\n'),
      null,
    );
  });

  for (const line of [
    'meta: ctime=1764000000,uid=abcdefghijklmnopqrst',
    'new-in-10: 1',
    'retention: mode=weekly,keep=3',
  ])
    test(`"${line}" names nothing of the node, and needs no choice`, async () => {
      assert.deepEqual([await ofMachine(`${line}\n`), await ofContainer(`${line}\n`)], [null, null]);
    });

  for (const line of [
    'args: -smbios x',
    'affinity: 0-3',
    'hugepages: 2',
    'rng0: /dev/hwrng',
    'vga: virtio-gl',
    'new-in-10: /srv/a',
    'new-in-10: size=1,source=local:iso/a.iso',
    'new-in-10: 0000:01:00.0',
    'new-in-10: mapping=card',
    'accel0: fast',
    'host-clock: 1',
  ])
    test(`"${line}" is a question, to which the person may say "migrate"`, async () => {
      const [key] = line.split(':');
      assert.equal(
        await ofMachine(`${line}\n`),
        `The guest's configuration contains ${key}, which may not work on another node. [migrate shut-down skip-node]`,
      );
      const cluster = new InventedProxmox({ guests: { 'vm:100': `${line}\n` } });
      assert.equal((await cluster.plan({ copyDisks: ['all'] })).isPossible, false);
      const plan = await cluster.plan({ migrate: ['100'] });
      assert.deepEqual([plan.isPossible, plan.nodes[0]?.guests[0]?.way], [true, 'live']);
    });

  test('a named processor is a question only between different processors', async () => {
    assert.equal(await ofMachine('cpu: x86-64-v3\n'), null);
    assert.match(
      (await ofMachine('cpu: x86-64-v3\n', { processors: { pve2: 'Atom' } })) ?? '',
      /^The guest's configuration contains cpu,/,
    );
  });

  test("a container's device keeps it from a node that lacks it, and is a question elsewhere", async () => {
    const device = 'dev0: /dev/ttyUSB0,gid=20\n';
    assert.equal(
      await ofContainer(device, { paths: { pve1: ['/dev/ttyUSB0'] } }, { migrate: ['100'] }),
      'pve2 does not have /dev/ttyUSB0, which the guest uses as dev0. pve3 does not have /dev/ttyUSB0, which the guest uses as dev0. [shut-down skip-node]',
    );
    const paths = { pve1: ['/dev/ttyUSB0'], pve3: ['/dev/ttyUSB0'] };
    assert.match(
      (await ofContainer(device, { paths })) ?? '',
      /^The guest's configuration contains dev0,.*\[migrate shut-down/,
    );
    const mount = 'lxc.mount.entry: /dev/dri dev/dri none bind,optional,create=dir\n';
    assert.match((await ofContainer(mount)) ?? '', /^The guest's configuration contains lxc\.mount\.entry,/);
  });

  test('a container gets its pending changes on the way, and a machine does not', async () => {
    const pending = '\n[PENDING]\nnet0: name=eth0,bridge=vmbr9\n';
    assert.match(
      (await ofContainer(pending)) ?? '',
      /On pve2, the bridge vmbr9 is missing.*would not start again on pve1.*\[skip-node\]$/,
    );
    assert.equal(await ofMachine(pending), null);
  });
});

describe('the volumes', () => {
  test('an unused disk and the memory of a snapshot are copied only by choice', async () => {
    const question = 'Its disks are on lvm, which only pve1 can access. [copy-disks shut-down skip-node]';
    assert.equal(await ofMachine(`${SHARED}unused0: lvm:vm-100-disk-1\n`), question);
    assert.equal(await ofMachine(`${SHARED}\n[one]\n${SHARED}vmstate: lvm:vm-100-state-one\n`), question);
  });

  test('a local disk with a snapshot migrates only where Proxmox VE allows it', async () => {
    assert.equal(
      await ofMachine(`${LVM}\n[one]\n${LVM}`, {}, { copyDisks: ['100'] }),
      'It has the snapshot one on the local storage lvm, which Proxmox VE cannot migrate while the VM is running. [shut-down skip-node]',
    );
    assert.equal(await ofMachine(`${ZFS}\n[one]\n${ZFS}`, { replication: TO_PVE3 }), null);
    const mounted = (storage: string) =>
      `mp0: ${storage}:subvol-100-disk-1,mp=/a\n`.repeat(2).replace('\n', '\n\n[one]\n');
    assert.match((await ofContainer(mounted('zfs'))) ?? '', /\[copy-disks/);
    assert.match((await ofContainer(mounted('lvm'))) ?? '', /snapshot one.*\[shut-down/);
  });

  test('a disc in a snapshot, a linked clone and the disk of another guest are refused beforehand', async () => {
    const disc = `${SHARED}\n[one]\nide2: local:iso/a.iso,media=cdrom\n`;
    assert.match(
      (await ofMachine(disc)) ?? '',
      /^The ide2 of its snapshot one has the local image local:iso\/a\.iso\./,
    );
    assert.match((await ofMachine('scsi0: zfs:base-9-disk-0/vm-100-disk-0\n')) ?? '', /^Its scsi0 is a linked clone/);
    assert.match((await ofMachine('scsi0: lvm:vm-7-disk-0\n')) ?? '', /does not belong to this guest/);
  });

  test('a replication covers only the disks that it takes, and only while it is enabled', async () => {
    assert.match(
      (await ofMachine(`${ZFS}scsi1: lvm:vm-100-disk-1\n`, { replication: TO_PVE3 })) ?? '',
      /^Its disks are on lvm,/,
    );
    assert.match((await ofMachine(ZFS, { replication: `${TO_PVE3}\tdisable 1\n` })) ?? '', /^Its disks are on zfs,/);
  });

  test('the disks of all guests must fit into the free space of their targets', async () => {
    const disk = (vmid: number): string => `scsi0: lvm:vm-${vmid}-disk-0,size=32G\n`;
    const guests = { 'vm:100': disk(100), 'vm:101': disk(101) };
    const plan = (spaceGib: Record<string, number>) =>
      new InventedProxmox({ guests, spaceGib, freeGib: { pve2: 64 } }).plan({ copyDisks: ['all'] });
    const targets = async (pve2: number) => (await plan({ pve2 })).nodes[0]?.guests.map(({ target }) => target);
    assert.deepEqual(
      [await targets(64), await targets(63)],
      [
        ['pve2', 'pve2'],
        ['pve2', 'pve3'],
      ],
    );
    assert.equal(
      (await plan({ pve2: 40, pve3: 1 })).stuck.find(({ chosen }) => chosen === null)?.reason,
      'Its disks on lvm need 32 GiB, but only 8 GiB is free on pve2. Its disks on lvm need 32 GiB, but only 1 GiB is free on pve3.',
    );
  });

  test('a machine goes to an older QEMU only when that has the type with which it runs', async () => {
    const qemu = { pve1: '10.0.2', pve3: '8.1.5' };
    assert.equal(await ofMachine('', { qemu, machine: 'pc-i440fx-9.2+pve1' }), null);
    assert.match(
      (await ofMachine('', { qemu, machine: 'pc-q35-10.0+pve0' })) ?? '',
      /^The guest is running with the machine version of QEMU 10\.0, but pve2 has QEMU 9\.2\. .*pve3 has QEMU 8\.1\. \[shut-down/,
    );
  });

  test('a machine does not go to a node whose sshd forwards nothing, nor leave one', async () => {
    const plan = await new InventedProxmox({ guests: { 'vm:100': '' }, hardened: ['pve2'] }).plan();
    assert.equal(plan.nodes[0]?.guests[0]?.target, 'pve3');
    assert.match(
      (await ofMachine('', { hardened: ['pve1'] })) ?? '',
      /^The guest could not be migrated back.*"AllowTcpForwarding no"/,
    );
    assert.equal(await ofMachine('', { hardened: ['pve1'], datacenter: 'migration: insecure\n' }), null);
  });
});

describe('a guest is stopped only when it would start again', () => {
  const stop = { shutDown: ['100'] };
  const CARD = { paths: { pve1: ['/sys/bus/pci/devices/0000:01:00.0'] } };

  test('with its disc, its hook and its device', async () => {
    const conf = 'ide2: nas:iso/a.iso,media=cdrom\nhookscript: nas:snippets/hook.sh\nhostpci0: 01:00,pcie=1\n';
    assert.equal(await ofMachine(conf, CARD, stop), null);
    assert.equal(
      await ofMachine(conf, { ...CARD, deleted: ['nas:iso/a.iso'] }, stop),
      'The guest would not start again on pve1: pve1 does not have nas:iso/a.iso, which the guest uses as ide2. [skip-node]',
    );
    assert.match(
      (await ofMachine(conf, { ...CARD, deleted: ['nas:snippets/hook.sh'] }, stop)) ?? '',
      /uses as hookscript\. \[skip/,
    );
    assert.match(
      (await ofMachine(conf, {}, { shutDown: ['all'] })) ?? '',
      /0000:01:00\.0, which the guest uses as hostpci0\. \[skip/,
    );
  });

  test('with the changes that wait for that start', async () => {
    assert.equal(await ofMachine('args: -a\n\n[PENDING]\ncores: 4\ndelete: args\n', {}, stop), null);
    assert.match((await ofMachine('\n[PENDING]\nargs: -b\n', {}, stop)) ?? '', /A pending change to args takes effect/);
    assert.match(
      (await ofMachine('\n[PENDING]\nmemory: 999999\n', {}, stop)) ?? '',
      /999999 MiB of memory takes effect/,
    );
  });

  test('on every node on which HA may start it', async () => {
    const more = { ...CARD, ha: ['vm:100'], datacenter: 'crs: ha-rebalance-on-start=1\n' };
    assert.match((await ofMachine('hostpci0: 01:00\n', more, stop)) ?? '', /HA may start the guest on pve2 or pve3/);
    assert.equal(await ofMachine('hostpci0: 01:00\n', { ...more, rules: [prefers('pve1')] }, stop), null);
  });
});

describe('where HA chooses', () => {
  test('a replicated guest must have its replica on every node that HA may take', async () => {
    const more = { ha: ['vm:100'], replication: TO_PVE3 };
    assert.equal(
      await ofMachine(ZFS, { ...more, rules: [prefers('pve1')] }),
      'It is replicated to pve3 only. HA may choose any of pve2 and pve3. [shut-down skip-node]',
    );
    const ranked = new InventedProxmox({ guests: { 'vm:100': ZFS }, ...more, rules: [prefers('pve1:2,pve3:1')] });
    assert.match(planText(await ranked.plan()), /HA moves VM 100.* live to pve3, and/);
  });

  test('partners count as one, on each of those nodes', async () => {
    const invention = {
      guests: { 'vm:100': 'memory: 6144\n', 'vm:101': 'memory: 6144\n' },
      ha: ['vm:100', 'vm:101'],
      rules: [{ rule: 'pair', type: 'resource-affinity', affinity: 'positive', resources: 'vm:100,vm:101' }],
    };
    assert.match(
      (await asked({ ...invention, freeGib: { pve3: 8 } })) ?? '',
      /^pve3 does not have enough memory for it and VM 101.*, which HA keeps together\. HA may choose any of pve2 and pve3\./,
    );
    const text = planText(await new InventedProxmox(invention).plan());
    assert.equal(text.match(/HA moves VM 10\d.* live to pve2 or pve3,/g)?.length, 2);
  });

  test('a rival keeps it from its node only while it runs', () => {
    const rules = [{ rule: 'apart', type: 'resource-affinity', affinity: 'negative', resources: 'vm:100,vm:101' }];
    const { ha } = new InventedProxmox({ guests: { 'vm:100': '', 'vm:101': '' }, ha: ['vm:100', 'vm:101'], rules }).look
      .state;
    const [own = assert.fail(), rival = assert.fail()] = ha.services;
    const choices = (state: string) => mayChoose({ ...ha, services: [own, { ...rival, node: 'pve2', state }] }, own);
    assert.deepEqual(
      [choices('started'), choices('stopped')],
      [
        ['pve1', 'pve3'],
        ['pve1', 'pve2', 'pve3'],
      ],
    );
  });

  test('with ha-auto-rebalance it chooses for all its guests', async () => {
    const more = { ha: ['vm:100'], replication: TO_PVE3 };
    assert.equal(await ofMachine(ZFS, more), null);
    const datacenter = 'crs: ha=dynamic,ha-auto-rebalance=1\n';
    assert.match((await ofMachine(ZFS, { ...more, datacenter })) ?? '', /HA may choose any of pve2 and pve3/);
  });

  test('a container that needs longer for its shutdown than HA gives it does not migrate', async () => {
    assert.equal(await ofContainer('startup: down=300\n'), null);
    assert.match(
      (await ofContainer('startup: down=300\n', { ha: ['ct:100'] })) ?? '',
      /300 s to shut down, but HA allows only 60 s/,
    );
  });
});

test('with the shutdown policy "migrate", a guest that cannot migrate makes the shutdown hang', () => {
  const ask = (unreached: readonly string[], untested: readonly string[] = []): string => {
    const cluster = new InventedProxmox({ guests: { 'vm:100': 'memory: 64\n' }, ha: ['vm:100'] });
    const { nodes, state } = cluster.look;
    const [guest = assert.fail()] = state.guests;
    const files = nodes.get('pve1')?.files ?? new Map<string, string>();
    const effects = [{ name: 'vm:100', fate: 'moves', to: ['pve2', 'pve3'] }] as const;
    const reasons = new Map(unreached.map((node) => [node, `No route to ${node}.`]));
    const limits = { 100: limitsOf(state, guest, files, ['pve2', 'pve3'], effects, ABLE_NODES, reasons) };
    const details = { pacemaker: null, free: {}, ownStorages: {}, limits, migratesAtShutdown: { untested } } as const;
    const guests = [{ ...guest, name: null, haState: 'started' }];
    const [first] = guestFindings(
      stopFacts({ cluster: cluster.seen.cluster, guests, details }, 1, 'off'),
      'pve1',
      true,
    );
    return first?.summary ?? first?.message ?? '';
  };
  assert.equal(ask([]), 'Proxmox VE HA migrates 100 before pve1 powers off.');
  assert.equal(ask(['pve2']), 'the shutdown may hang');
  assert.equal(ask([], ['pve2']), 'the shutdown may hang');
  assert.equal(ask(['pve2', 'pve3']), 'the shutdown would hang');
});

test('may-stop knows replicas, devices of containers, and lines that it cannot check', () => {
  const said = (invention: Invention, deadLrm = ''): string => {
    const cluster = new InventedProxmox(invention);
    const { nodes, state } = cluster.look;
    const [guest = assert.fail()] = state.guests;
    const ties = { 'vm:100': { localStorages: ['zfs'], replicas: ['pve3'], hasDevices: false, needs: NO_NEEDS } };
    const scene = {
      ...state.ha,
      hasManager: true,
      crms: ['pve2'],
      bareNodes: [],
      unconfigured: [],
      deadLrms: new Map([[deadLrm, 'stopped' as const]]),
      ties,
      targets: ABLE_NODES,
    };
    const { guests: effects } = predictGuests(scene, { lost: [{ name: 'pve1', nodeId: 1 }], isQuorate: true });
    const limits = { 100: limitsOf(state, guest, nodes.get('pve1')?.files ?? new Map(), ['pve2', 'pve3'], effects) };
    const ownStorages = { 100: invention.replication === undefined ? [] : ['zfs'] };
    const details = { pacemaker: null, free: {}, ownStorages, limits };
    const guests = [{ ...guest, name: null, haState: invention.ha === undefined ? null : 'started' }];
    const facts = stopFacts({ cluster: cluster.seen.cluster, guests, details }, 1, 'off');
    return guestFindings(facts, 'pve1', true)
      .map(({ message }) => message)
      .join(' ');
  };
  const replicated = { guests: { 'vm:100': ZFS }, replication: TO_PVE3, ha: ['vm:100'] };
  const replica = '100 can start only on pve3, using the data from its last replication.';
  assert.equal(
    said(replicated),
    `It is unknown whether HA restarts 100 on another node. HA may assign it to pve2, where its disks have no replica, so it would not start there. ${replica}`,
  );
  assert.equal(
    said({ ...replicated, rules: [prefers('pve1:2,pve3:1')] }),
    `Proxmox VE HA restarts 100 on another node. ${replica}`,
  );
  assert.match(said({ ...replicated, rules: [prefers('pve1:2,pve3:1')] }, 'pve3'), /^100 stops with pve1\./);
  assert.match(
    said({ guests: { 'ct:100': `${ROOT}dev0: /dev/ttyUSB0\n` } }),
    /100 cannot be migrated\. It uses dev0 on its node\./,
  );
  assert.match(
    said({ guests: { 'vm:100': 'args: -a\n' } }),
    /configuration of .*100 contains args, which may not work/,
  );
});

test("a failure has the words of the program that failed, not ssh's exit code", () => {
  const logged = (...lines: string[]): string => lines.map((line) => `2026-01-01 10:00:00 ${line}\n`).join('');
  const ssh = "/usr/bin/ssh -e none -o 'BatchMode=yes' root@192.0.2.2 pct start 101";
  const ended = `${logged('ERROR: migration finished with problems (duration 00:00:04)')}migration problems\n`;
  const container = logged('start container on target node', `# ${ssh}`, 'Device /dev/ttyUSB0 does not exist');
  assert.equal(
    reasonIn(`${container}${logged(`ERROR: command '${ssh}' failed: exit code 255`)}${ended}`),
    'migration problems: Device /dev/ttyUSB0 does not exist',
  );
  const machine = logged(
    "[pve2] bridge 'vmbr1' does not exist",
    'ERROR: online migrate failure - remote command failed with exit code 255',
  );
  assert.equal(reasonIn(machine + ended), "migration problems: [pve2] bridge 'vmbr1' does not exist");
  assert.match(
    reasonIn('kvm: cannot set up guest memory\nstart failed: QEMU exited with code 1\n'),
    /^kvm: cannot set up/,
  );
});
