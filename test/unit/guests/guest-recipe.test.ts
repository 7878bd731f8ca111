/** Tests the data for cloud-init, the options of clones, and the snapshots in a guest's file. */
import assert from 'node:assert/strict';
import * as snapshots from '../../../agent/core/guests/conf/snapshots.ts';
import { describe, test } from 'node:test';
import { Command } from 'commander';
import { asLongOptions } from '../../../agent/cli/guests/guest-context.ts';
import { listedSnapshots, snapshotTree } from '../../../agent/cli/guests/qm-snapshots.ts';
import { seedOf } from '../../../agent/guests/cloud-init/nocloud.ts';
import { withHashedPassword } from '../../../agent/guests/cloud-init/password.ts';
import { clonedOptions } from '../../../agent/guests/clone/clone-guest.ts';
import { containerSettings } from '../../../agent/core/guests/conf/container-settings.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';
import { typedOptions } from '../../../agent/core/guests/conf/typed-options.ts';
import { vmSettings } from '../../../agent/core/guests/conf/vm-settings.ts';
import { leastUsed } from '../../../agent/guests/container/cgroups.ts';
import { containerConf } from '../../../agent/guests/container/container-conf.ts';
import { checkOptions } from '../../../agent/guests/options/check-options.ts';
import { canRunOn } from '../../../agent/guests/ha/where-it-can-run.ts';
import { mayBeInactive } from '../../../agent/guests/snapshots/disk-snapshots.ts';
import { scsiControllers } from '../../../agent/guests/vm/disk-xml.ts';
import type { Result } from '../../../agent/core/result.ts';
import { destructionOf } from '../../../renderer/features/guests/destruction.ts';

const valueOf = <T>(result: Result<T, string>): T => (result.ok ? result.value : assert.fail(result.error));
const errorOf = <T>(result: Result<T, string>): string => (result.ok ? assert.fail('it was accepted') : result.error);
const settingsOf = (text: string) => vmSettings(readGuest(text));
const dice = (bytes: number): Uint8Array => new Uint8Array(bytes).fill(0xab);

describe('cloud-init', () => {
  const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl anna@laptop';
  const seed = (text: string, vmid = 100, servers: readonly string[] = []) =>
    seedOf(valueOf(settingsOf(text)), { cluster: 'lab', vmid }, { servers, domains: [] });

  test('a text that YAML would misread is quoted', () => {
    const { user } = seed(
      `name: 123\nciuser: no\ncipassword: a: b\nsshkeys: ${encodeURIComponent(KEY)}\nciupgrade: 0\n`,
    );
    for (const line of ['hostname: "123"', 'user: "no"', 'password: "a: b"', `  - ${KEY}`])
      assert.ok(user.split('\n').includes(line), line);
    assert.doesNotMatch(user, /package_upgrade/);
  });

  test('the instance id differs between guests, and not between nodes', () => {
    const text = 'name: web\nnet0: virtio=02:00:00:00:00:01\n';
    assert.notEqual(seed(text).meta, seed(text, 101).meta);
    assert.equal(seed(text).meta, seed(text, 100, ['192.0.2.53']).meta);
    assert.match(seed(text, 100, ['192.0.2.53']).network, /type: dhcp4\n[^]*'192\.0\.2\.53'/);
  });

  test('keys are stored in one line whatever their line ends, and a private key is refused', () => {
    const typed = (sshkeys: string) => typedOptions('vm', { sshkeys }, new Map(), dice);
    const stored = encodeURIComponent(`${KEY}\n`);
    for (const text of [KEY, `# mine\r\n${KEY}\r\n\r\n`, stored])
      assert.equal(valueOf(typed(text)).get('sshkeys'), stored);
    assert.match(errorOf(typed('-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl\n')), /this is a private key/);
    assert.match(errorOf(typed('anna')), /not a public key/);
  });

  test('a hash stays as it is, unless cloud-init would take it for the password', () => {
    assert.deepEqual(withHashedPassword({ cipassword: '$5$salt$abc' }, new Map()), { cipassword: '$5$salt$abc' });
    assert.throws(
      () => withHashedPassword({ cipassword: '$y$j9T$salt$abc' }, new Map()),
      /does not support this hash type/,
    );
  });

  test('wrong addresses and a second drive are refused', () => {
    assert.match(errorOf(settingsOf('ipconfig0: ip=192.0.2.4\n')), /not an address in CIDR notation or dhcp/);
    assert.match(errorOf(settingsOf('ipconfig0: ip=dhcp,gw=192.0.2.1\n')), /a gateway needs a fixed address/);
    assert.match(errorOf(settingsOf('ide2: local:cloudinit\nsata0: local:cloudinit\n')), /already attached/);
  });

  test('the drive gets virtio-scsi, and the disks keep their controller', () => {
    const controllers = (more: string): string =>
      scsiControllers(valueOf(settingsOf(`scsi0: local:1/a.raw\nide2: local:cloudinit\n${more}`))).join();
    assert.equal(controllers(''), 'lsilogic,virtio-scsi');
    assert.equal(controllers('scsihw: virtio-scsi-single\n'), 'virtio-scsi');
    assert.equal(controllers('ostype: win11\n'), 'lsilogic');
  });

  test('a drive on local storage does not keep HA from starting the guest elsewhere', () => {
    const conf = readGuest('scsi0: nas:100/vm-100-disk-0.qcow2\nide2: local:100/vm-100-cloudinit.qcow2,media=cdrom\n');
    const storages = readStorages('dir: nas\n\tpath /nas\n\tshared 1\n');
    assert.ok(canRunOn({ conf, kind: 'vm', vmid: 100, node: 'pve1' }, storages, 'pve2').ok);
  });
});

describe('snapshots in the file', () => {
  const DISK = 'scsi0: local:100/vm-100-disk-0.qcow2';
  const SECOND = 'local:100/vm-100-disk-1.qcow2';
  const taken = (text: string, name: string, time: number): string =>
    snapshots.withTaken(snapshots.withPrepared(text, name, new Map([['snaptime', String(time)]])), name);
  const found = (text: string, name: string) => valueOf(snapshots.findSnapshot(text, name));

  test('a section has the options and its parent, without the notes and unused disks of the guest', () => {
    const text = taken(taken(`#notes\n${DISK}\nunused0: ${SECOND}\n`, 'one', 1), 'two', 2);
    const sections = `[one]\n${DISK}\nsnaptime: 1\n\n[two]\nparent: one\n${DISK}\nsnaptime: 2\n`;
    assert.equal(text, `#notes\n${DISK}\nunused0: ${SECOND}\nparent: two\n\n${sections}`);
    assert.equal(found(snapshots.withoutSnapshot(text, found(text, 'one')), 'two').parent, null);
  });

  test('no rollback or deletion forgets a disk', () => {
    const newer = `scsi1: ${SECOND}\nmemory: 64\n${taken(`${DISK}\n`, 'one', 1)}`;
    const rolled = readGuest(snapshots.rolledBack(newer, found(newer, 'one'), ''));
    assert.deepEqual([...rolled.options.keys()].sort(), ['parent', 'scsi0', 'unused0']);
    const older = `${DISK}\nparent: one\n\n[one]\n${DISK}\nscsi1: ${SECOND}\n`;
    assert.equal(snapshots.withoutSnapshot(older, found(older, 'one')), `${DISK}\nunused0: ${SECOND}\n`);
  });

  test('names that the file could not hold are refused', () => {
    for (const name of ['a', '1st', 'a b', 'a]\n[b', 'current', 'PENDING', 'one', 'a'.repeat(41)])
      assert.notEqual(snapshots.whyNotName('[one]\n', name), null, name);
  });

  test('the tree shows parents that form a circle', () => {
    const text = '[one]\nparent: two\n[two]\nparent: one\n';
    assert.match(
      snapshotTree(listedSnapshots({ text, conf: readGuest(text) })),
      /current.*\n`-> one.*\n {4}`-> two.*\n$/,
    );
  });
});

test('a machine that is paused since its memory was saved keeps its snapshots as they are', () => {
  // QEMU 7.2 reports this pair after it has saved the memory, and aborts at the next change of a snapshot.
  assert.ok(mayBeInactive('postmigrate', 'completed'));
  assert.ok(!mayBeInactive('paused'));
  assert.ok(!mayBeInactive('running', 'completed'));
});

test('the app destroys only the snapshots that its question names', () => {
  const snapshot = { name: 'clean', parent: null, description: null, takenMs: 1, hasMemory: false, isWhole: true };
  const { request, sentences } = destructionOf([
    { vmid: 100, name: 'web', snapshots: [snapshot] },
    { vmid: 101, name: 'db', snapshots: [] },
    { vmid: 102, name: 'old' },
  ]);
  assert.deepEqual(request, { kind: 'destroy', vmids: [100, 101, 102], withSnapshots: [100] });
  assert.match(sentences.join('\n'), /^The snapshots of .*web.* are also deleted: clean\.$/);
});

test('a clone has its own ids, and no state of its source', () => {
  const source = 'net0: virtio=02:00:00:00:00:01,tag=5\ntemplate: 1\nparent: one\nunused0: local:1/a.raw\n';
  assert.deepEqual(Object.fromEntries(clonedOptions('vm', readGuest(source), dice)), {
    net0: 'virtio=02:AB:AB:AB:AB:AB,tag=5',
    smbios1: 'uuid=abababab-abab-4bab-abab-abababababab',
  });
});

test('the beginning of an option is enough when only one has it', () => {
  const program = new Command('qm');
  program.command('set').option('--sshkeys <file>').option('--scsi0 <disk>').option('--scsihw <model>');
  assert.deepEqual(asLongOptions(['set', '100', '--sshkey', '--sshkey', '--scsi', 'x'], program), [
    'set',
    '100',
    '--sshkeys',
    '--sshkey',
    '--scsi',
    'x',
  ]);
});

test('a container gets its limits, and the processors that are used least', () => {
  const settings = valueOf(containerSettings(readGuest('rootfs: local:1/a.raw\nmemory: 64\ncores: 2\n')));
  const place = {
    vmid: 100,
    root: '/a',
    mounts: new Map(),
    bridges: new Map(),
    processors: leastUsed([0, 1, 2, 3], [3, 1], 2),
  };
  const lines = (version: 1 | 2): string =>
    containerConf(settings, { ...place, cgroups: { version, controllers: ['memory', 'cpuset'], guardsDevices: true } });
  assert.match(lines(2), /^lxc\.cgroup2\.memory\.max = 64M\n.*\nlxc\.cgroup2\.cpuset\.cpus = 0,2$/m);
  assert.match(lines(1), /^lxc\.cgroup\.memory\.limit_in_bytes = 64M\nlxc\.cgroup\.cpuset\.cpus = 0,2$/m);
});

describe('the features of a container', () => {
  const textOf = (lines: readonly string[]): string => ['rootfs: local:1/a.raw', ...lines, ''].join('\n');
  const settingsOf = (...lines: string[]) => valueOf(containerSettings(readGuest(textOf(lines))));
  const cgroups = { version: 2, controllers: [], guardsDevices: true } as const;
  const place = { vmid: 100, root: '/a', mounts: new Map(), bridges: new Map(), processors: [], cgroups };
  const rights = (hasAppArmor: boolean, ...lines: string[]): string[] => {
    const all = containerConf(settingsOf(...lines), { ...place, hasAppArmor }).split('\n');
    return all.flatMap((line) => /^lxc\.(?:apparmor|mount)\.(.*)/.exec(line)?.[1] ?? []);
  };
  const set = (...lines: string[]): string[] =>
    checkOptions('container', textOf(lines), ['features'], { memory: Infinity, whyNoBridge: () => null });
  const PLAIN = [
    'profile = generated',
    ...['deny mount -> /proc/,', 'deny mount -> /sys/,', 'mount fstype=overlay,'].map((rule) => `raw = ${rule}`),
  ];

  test('nesting is carried out, with and without AppArmor', () => {
    assert.deepEqual(rights(true, 'features: nesting=1'), ['allow_nesting = 1', 'profile = generated']);
    assert.deepEqual(rights(false, 'features: nesting=1'), ['allow_nesting = 1']);
    assert.deepEqual(set('unprivileged: 1', 'features: nesting=1,keyctl=1'), []);
    assert.match(set('features: nesting=1').join(), /can take over the node/);
    assert.match(set('unprivileged: 1', 'features: nesting=1,fuse=1').join(), /features\.fuse has no effect/);
  });

  test('without nesting, only an unprivileged container gets the mounts of systemd', () => {
    assert.deepEqual(rights(true, 'features: nesting=0'), PLAIN);
    const own = rights(true, 'unprivileged: 1');
    assert.deepEqual(own.slice(0, 5), ['auto = sys:mixed', ...PLAIN]);
    assert.ok(own.includes('raw = mount fstype=ramfs,'));
    assert.deepEqual(rights(false, 'unprivileged: 1', 'features: force_rw_sys=1'), []);
  });

  test('systemd in an unprivileged container leaves out the units that need the real root', () => {
    const conf = (hasSystemd: boolean, ...lines: string[]): string =>
      containerConf(settingsOf(...lines), { ...place, hasSystemd });
    assert.match(conf(true, 'unprivileged: 1'), /^lxc\.init\.cmd = .* systemd\.mask=systemd-modules-load/m);
    assert.doesNotMatch(conf(false, 'unprivileged: 1') + conf(true), /lxc\.init/);
  });

  test('a profile in the file stays, and nesting is named beside it', () => {
    const lines = ['features: nesting=1', 'lxc.apparmor.profile: unconfined'];
    assert.deepEqual(rights(true, ...lines), ['profile = unconfined']);
    assert.deepEqual(settingsOf(...lines).ignored, ['features.nesting']);
  });

  test('a wrong value is refused by a command, and gives a container that has it no rights', () => {
    for (const wrong of ['nesting', 'nesting=2', 'nesting=1,nesting=0', 'nesting=1,fuse=x']) {
      assert.throws(() => set(`features: ${wrong}`), /^Error: features: /);
      assert.deepEqual(rights(true, `features: ${wrong}`), PLAIN);
      assert.deepEqual(settingsOf(`features: ${wrong}`).ignored, ['features']);
    }
    assert.throws(() => set('features: nestin=1'), /unknown property "nestin"/);
  });
});
