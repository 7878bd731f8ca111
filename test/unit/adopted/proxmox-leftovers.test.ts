/** Tests what is found of a node that was removed from Proxmox VE, and what the app would do about it. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { knownOrAbsent, absent, unreadable } from '../../../agent/core/health/observation/observation.ts';
import { hasConfOf, nodesNamedIn, proxmoxMembers } from '../../../electron/host/drivers/proxmox/former-nodes.ts';
import { KEYS, KNOWN_HOSTS, leftoversOf, type FormerNode } from '../../../electron/host/drivers/proxmox/leftovers.ts';
import { FORMER_NODE, keyOf } from './former-node.ts';

const all = (prefix: string, other: Partial<FormerNode> = {}) =>
  leftoversOf({ ...FORMER_NODE, ...other }).filter(({ id }) => id.startsWith(prefix));
const found = (prefix: string, other: Partial<FormerNode> = {}) => all(prefix, other)[0];
const withFile = (path: string, text: string) => ({ files: new Map([...FORMER_NODE.files, [path, text]]) });
const OFF = { corosync: 'unknown', isOn: false, ownKeys: '' } as const;

test('lists and jobs are changed by the tools of Proxmox VE, and no list is left empty', () => {
  assert.deepEqual(
    all('').map(({ command, how, id }) => (how === null ? `${id} by hand` : (command ?? id.split(' ')[0]))),
    [
      'systemctl mask --now corosync',
      'priv/authorized_keys',
      'priv/known_hosts',
      'ha-manager rules set node-affinity near --nodes pve1:2,pve2',
      'pvesm set fast --nodes pve1',
      'storage.cfg old by hand',
      'jobs.cfg nightly by hand',
      'pvesr delete 100-0 --force 1',
      'folder',
    ],
  );
});

test('each deletion shows what goes', () => {
  assert.deepEqual(
    all('').flatMap(({ goes }) => goes),
    [
      `${keyOf('pve4')} root@pve4`,
      `pve4 ${keyOf('four')}`,
      `|1|c2FsdA==|aGFzaA== ${keyOf('four')}`,
      'pve4:1',
      'pve4',
      'local: 100-0',
      '  target pve4',
      'lrm_status',
      'pve-ssl.key',
      'pve-ssl.pem',
    ],
  );
});

describe('a key', () => {
  const keys = withFile(
    KEYS,
    [`${keyOf('pve4')} root@pve4`, `${keyOf('admin')} root@pve4.other.example`, `${keyOf('twin')} root@pve4`].join(
      '\n',
    ),
  );
  const offered = (other: Partial<FormerNode>): string[] =>
    all(KEYS, { ...keys, ...other }).map(({ goes, isCertain }) => `${isCertain} ${goes.join().split('AQAB')[1]}`);

  test('is ticked only when the node itself has shown it', () => {
    assert.deepEqual(offered({}), ['true pve4 root@pve4', 'false twin root@pve4']);
    assert.deepEqual(offered(OFF), ['false pve4 root@pve4', 'false twin root@pve4']);
    assert.equal(found(KNOWN_HOSTS)?.isCertain, false);
    const folder = { files: [], guests: new Map(), hostKeys: `pve4 ${keyOf('four')}\n` };
    assert.equal(found(KNOWN_HOSTS, { ...OFF, folder })?.isCertain, true);
  });

  test("with a domain is offered only where the members' keys have that domain", () => {
    const keysInUse = `${keyOf('pve1')} root@pve1.other.example\n`;
    assert.ok(offered({ ...OFF, keysInUse }).includes('false admin root@pve4.other.example'));
  });

  test('of an administrator stays, also when the node has a copy of it', () => {
    assert.deepEqual(
      all(KEYS, { ownKeys: `${keyOf('laptop')} root@laptop` }).map(({ isCertain }) => isCertain),
      [false],
    );
  });

  test('stays when a member has it since a renaming, or has not told its keys, or when it is revoked', () => {
    assert.equal(found(KEYS, { keysInUse: `${keyOf('pve4')} root@pve4` }), undefined);
    assert.equal(found(KEYS, { silent: ['pve2'] })?.how, null);
    const revoked = withFile(KNOWN_HOSTS, `pve4 ${keyOf('four')}\n@revoked * ${keyOf('four')}\n`);
    assert.deepEqual(found(KNOWN_HOSTS, revoked)?.goes, [`pve4 ${keyOf('four')}`]);
  });
});

describe('the guests of a former node', () => {
  const guests = new Map([
    ['qemu-server/100.conf', 'scsi0: ceph:vm-100-disk-0\nide2: local:iso/debian.iso,media=cdrom\n'],
    ['lxc/101.conf', 'rootfs: nas:101/vm-101-disk-0.raw\n'],
    ['qemu-server/102.conf', 'scsi0: ceph:vm-102-disk-0\nscsi1: local:102/vm-102-disk-0.raw\n'],
  ]);
  const node = {
    ...withFile('storage.cfg', 'rbd: ceph\n\tpool vms\n\nnfs: nas\n\tserver nas\n\texport /x\n\tnodes pve2,pve3\n'),
    folder: { files: [...guests.keys()], guests, hostKeys: '' },
  };
  const moves = (other: Partial<FormerNode>) =>
    all('', { ...node, ...other }).filter(({ command }) => /mv /.test(command ?? ''));

  test('move only to a member that has all their disks, after a word that the node must be off', () => {
    assert.deepEqual(
      moves(OFF).map(({ command }) => command),
      [
        'mv /etc/pve/nodes/pve4/qemu-server/100.conf /etc/pve/nodes/pve1/qemu-server/100.conf',
        'mv /etc/pve/nodes/pve4/lxc/101.conf /etc/pve/nodes/pve2/lxc/101.conf',
      ],
    );
    for (const { text } of moves(OFF)) assert.match(text, /^First make sure that pve4 is powered off/);
    assert.match(found('local guests', { ...node, ...OFF })?.text ?? '', /all disks of qemu-server\/102\.conf\./);
    assert.equal(found('folder', { ...node, ...OFF })?.how, null);
  });

  test('get a command of their own, after a warning, when their files name devices of the node', () => {
    const tied = new Map([
      ['qemu-server/100.conf', 'hostpci0: 0000:01:00.0\n'],
      ['lxc/101.conf', 'rootfs: ceph:vm-101-disk-0\ndev0: /dev/ttyUSB0\n'],
      ['qemu-server/102.conf', 'scsi0: ceph:vm-102-disk-0\n'],
    ]);
    const [plain, ...warned] = moves({ ...OFF, folder: { files: [...tied.keys()], guests: tied, hostKeys: '' } });
    assert.doesNotMatch(plain?.command ?? '100', /10[01]/);
    assert.deepEqual(
      warned.map(
        ({ text }) =>
          /^\S+ contains settings specific to pve4: (\w+)\. On pve1 the guest may not start.*powered off/.exec(
            text,
          )?.[1],
      ),
      ['hostpci0', 'dev0'],
    );
  });

  test('get no command while the node is on, whatever its Corosync does', () => {
    for (const corosync of ['runs', 'starts-at-boot', 'quorate', 'masked', 'separated', 'unknown'] as const) {
      assert.deepEqual(moves({ corosync }), []);
      assert.match(found('folder', { ...node, corosync })?.text ?? '', /may (still )?(be )?run/);
    }
  });
});

test('a Corosync that has quorum or was not seen is left to a person', () => {
  for (const corosync of ['quorate', 'unknown'] as const) assert.equal(found('corosync', { corosync })?.how, null);
});

const confOf = (cluster: string, ...entries: readonly string[]): string =>
  `totem {\ncluster_name: ${cluster}\n}\nnodelist {\n${entries
    .map((entry, index) => `node {\nnodeid: ${index + 1}\n${entry}\n}\n`)
    .join('')}}\n`;
const PVE1 = 'name: pve1\nring0_addr: 10.0.0.1';
const PVE4 = 'name: pve4\nring0_addr: 10.0.0.4';

test('a separated node is told from one with the old file, and is neither masked nor reinstalled', () => {
  const has = (conf: string | null, diskConf = knownOrAbsent(conf, 0)) =>
    hasConfOf(confOf('c', PVE1), { diskConf, sharedConf: absent(0) });
  assert.equal(has(confOf('c', PVE1, PVE4)), true);
  for (const own of [null, confOf('c', PVE4), confOf('new', PVE1, PVE4)]) assert.equal(has(own), false);
  assert.equal(has(null, unreadable('timed out', 0)), null);
  const { command, text = '' } = found('corosync', { corosync: 'separated' }) ?? {};
  assert.equal(command, null);
  assert.doesNotMatch(text, /reinstall|old corosync/i);
});

describe('a member whose entry has no name', () => {
  const second = (entry: string, host?: string) =>
    proxmoxMembers(confOf('c', PVE1, entry), ['pve1', 'pve2'], new Map(host === undefined ? [] : [[2, host]]))[1];

  test('is known by ring0_addr, or by the name of its host', () => {
    for (const one of [
      second('ring0_addr: pve2'),
      second('ring0_addr: pve2.example'),
      second('ring0_addr: 10.0.0.2', 'pve2.example'),
    ])
      assert.deepEqual([one?.name, one?.isUnplaced], ['pve2', false]);
  });

  test('may own any folder while its host is not seen, so nothing is offered', () => {
    for (const address of ['10.0.0.2', 'fd00::2', 'pve2-ring'])
      assert.equal(second(`ring0_addr: ${address}`)?.isUnplaced, true);
    assert.deepEqual(
      all('', { unplaced: ['10.0.0.2'] }).map(({ command, how }) => [command, how]),
      [[null, null]],
    );
  });
});

test('a service of Ceph is found by its host, and by its name only where it has none', () => {
  const ceph = '[mds.fs-a]\n\thost = pve4\n\n[mds.pve4]\n\thost = pve1\n\n[mon.pve4]\n\tpublic_addr = 10.0.0.4\n';
  assert.deepEqual(
    all('ceph.conf', withFile('ceph.conf', ceph)).map(({ id }) => id),
    ['ceph.conf mds.fs-a', 'ceph.conf mon.pve4'],
  );
});

test('lists and jobs name a node without its folder; of a name that was never seen as a node nothing is ticked', () => {
  assert.deepEqual([...new Set(nodesNamedIn(FORMER_NODE.files))].sort(), ['pve1', 'pve2', 'pve4', 'pve40']);
  const left = all('', { ...OFF, folder: null, wasNode: false });
  assert.ok(left.some(({ id }) => id === 'jobs.cfg nightly'));
  assert.deepEqual(
    left.filter(({ id, isCertain }) => isCertain || /^(priv|corosync)/.test(id)),
    [],
  );
  assert.deepEqual(all('', { ...OFF, folder: null, files: new Map() }), []);
});
