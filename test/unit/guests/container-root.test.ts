/** Tests what the node writes into the root of a container, on folders that look like the usual templates. */
import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { containerSettings, type ContainerSettings } from '../../../agent/core/guests/conf/container-settings.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import {
  addLoginKeys,
  setRootPassword,
  setsUpNetwork,
  setUpRoot,
} from '../../../agent/guests/container/set-up-root.ts';
import { nodeServers } from '../../../agent/guests/container/root/names.ts';

const scratch = mkdtempSync(join(tmpdir(), 'ringmaster-root-'));
after(() => rmSync(scratch, { recursive: true }));

/** A text that begins with "-> " makes a link. */
function rootWith(files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(scratch, 'root-'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    if (text.startsWith('-> ')) symlinkSync(text.slice(3), join(root, path));
    else writeFileSync(join(root, path), text);
  }
  return root;
}

function settingsOf(...lines: readonly string[]): ContainerSettings {
  const found = containerSettings(
    readGuest(['rootfs: local:7/vm-7-disk-0.raw', 'hostname: mail', ...lines].join('\n')),
  );
  return found.ok ? found.value : assert.fail(found.error);
}

const read = (root: string, path: string): string => readFileSync(join(root, path), 'utf8');
const meaning = (root: string, path: string): string[] =>
  read(root, path)
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'));
const modeOf = (root: string, path: string): number => statSync(join(root, path)).mode & 0o777;

const FORMER_MARK = '# Written by the node at each start of this container. Remove this line to keep your own changes.';
const INTERFACES = 'etc/network/interfaces';
const UNIT = 'etc/systemd/network/eth0.network';
const DEBIAN = {
  'etc/os-release': '-> ../usr/lib/os-release',
  'usr/lib/os-release': 'ID=debian\n',
  sbin: '-> usr/sbin',
  'usr/sbin/ifup': '',
};
const NETWORKD = { 'usr/lib/systemd/system/systemd-networkd.service': '' };
const UBUNTU = { ...NETWORKD, 'etc/os-release': 'ID=ubuntu\nID_LIKE=debian\n', 'etc/network/if-up.d/x': '' };
const rocky = (version: number): Record<string, string> => ({
  'etc/os-release': `ID="rocky"\nVERSION_ID="${version}.1"\n`,
  'usr/lib/systemd/system/NetworkManager.service': '',
});
const NEAR = 'net0: name=eth0,bridge=vmbr0,ip=192.0.2.8/24,gw=192.0.2.1';
const FAR = 'net0: name=eth0,bridge=vmbr0,ip=192.0.2.8/29,gw=198.51.100.1,ip6=2001:db8::8/64,gw6=fe80::1';
const LOOPBACK = ['auto lo', 'iface lo inet loopback'];

describe('the name of a container', () => {
  test('gets the static address, and follows a change', () => {
    const root = rootWith({ ...DEBIAN, 'etc/hosts': '127.0.0.1 localhost\n127.0.1.1 template\n203.0.113.5 nas\n' });
    const others = ['127.0.0.1 localhost', '203.0.113.5 nas', '::1 localhost'];
    assert.deepEqual(setUpRoot(root, settingsOf(NEAR, 'searchdomain: example.org'), true), []);
    assert.deepEqual(meaning(root, 'etc/hosts'), [...others, '192.0.2.8 mail.example.org mail']);
    setUpRoot(root, settingsOf('net0: name=eth0,bridge=vmbr0,ip=dhcp'), false);
    assert.deepEqual(meaning(root, 'etc/hosts'), [...others, '127.0.1.1 mail']);
  });

  test('replaces the line of a former release, and keeps bytes that are not UTF-8', () => {
    const root = rootWith({ ...DEBIAN, 'etc/hosts': '' });
    writeFileSync(join(root, 'etc/hosts'), '# B\xfcro\n127.0.0.1 localhost\n::1 localhost\n127.0.1.1 mail\n', 'latin1');
    setUpRoot(root, settingsOf(NEAR), false);
    assert.deepEqual(meaning(root, 'etc/hosts'), ['127.0.0.1 localhost', '::1 localhost', '192.0.2.8 mail']);
    assert.ok(readFileSync(join(root, 'etc/hosts'), 'latin1').startsWith('# B\xfcro\n'));
  });

  test("name servers reach our file and that of Proxmox VE; the owner's file stays, with a sentence", () => {
    const settings = settingsOf('nameserver: 192.0.2.53');
    for (const text of [
      `${FORMER_MARK}\nnameserver 192.0.2.9\n`,
      '# --- BEGIN PVE ---\nnameserver 192.0.2.9\n# --- END PVE ---\n',
    ]) {
      const root = rootWith({ 'etc/resolv.conf': text });
      assert.deepEqual(setUpRoot(root, settings, false), []);
      assert.deepEqual(meaning(root, 'etc/resolv.conf'), ['nameserver 192.0.2.53']);
    }
    const root = rootWith({ 'etc/resolv.conf': 'nameserver 192.0.2.9\n' });
    assert.match(setUpRoot(root, settings, false).join(), /has its own \/etc\/resolv\.conf/);
    assert.equal(read(root, 'etc/resolv.conf'), 'nameserver 192.0.2.9\n');
  });
});

describe('the network of a container', () => {
  test('a change reaches a file that we did not write, and the rest of that file stays', () => {
    const other = ['auto wg0', 'iface wg0 inet static', 'address 10.9.0.1/24'];
    const second = ['iface eth0 inet static', 'address 192.0.2.99/24'];
    const first = [
      'iface eth0 inet static',
      ' address 10.1.1.1',
      ' netmask 255.0.0.0',
      '',
      ' mtu 1400',
      ' gateway 10.0.0.1',
    ];
    const root = rootWith({ ...DEBIAN, [INTERFACES]: [...LOOPBACK, ...first, ...second, ...other].join('\n') });
    assert.deepEqual(setUpRoot(root, settingsOf(NEAR), false), []);
    const own = ['auto eth0', 'iface eth0 inet static', 'address 192.0.2.8/24', 'gateway 192.0.2.1', 'mtu 1400'];
    assert.deepEqual(meaning(root, INTERFACES), [...LOOPBACK, ...own, ...second, ...other]);
    assert.ok(setsUpNetwork(root, settingsOf(NEAR)));
  });

  test('a gateway outside the subnet gets a route once, and loses it with the gateway', () => {
    const root = rootWith(DEBIAN);
    setUpRoot(root, settingsOf(FAR), true);
    const first = read(root, INTERFACES);
    assert.deepEqual(meaning(root, INTERFACES).slice(2), [
      'auto eth0',
      'iface eth0 inet static',
      'address 192.0.2.8/29',
      'post-up ip -4 route add 198.51.100.1 dev eth0',
      'post-up ip -4 route add default via 198.51.100.1 dev eth0',
      'iface eth0 inet6 static',
      'address 2001:db8::8/64',
      'gateway fe80::1',
    ]);
    setUpRoot(root, settingsOf(FAR), false);
    assert.equal(read(root, INTERFACES), first);
    setUpRoot(root, settingsOf('net0: name=eth0,bridge=vmbr0,ip=dhcp'), false);
    assert.deepEqual(meaning(root, INTERFACES), [...LOOPBACK, 'auto eth0', 'iface eth0 inet dhcp']);
  });

  test('a card that is gone leaves the file of a former release', () => {
    const former = [FORMER_MARK, ...LOOPBACK, '', 'auto eth1', 'iface eth1 inet static', '\taddress 10.1.1.1/8', ''];
    const root = rootWith({ ...DEBIAN, [INTERFACES]: former.join('\n') });
    setUpRoot(root, settingsOf(), false);
    assert.deepEqual(meaning(root, INTERFACES), LOOPBACK);
  });

  test('Alpine gets a netmask, and no method that BusyBox lacks', () => {
    const root = rootWith({ 'etc/alpine-release': '3.20.0\n', 'sbin/ifup': '-> /bin/busybox', 'bin/busybox': '' });
    assert.deepEqual(setUpRoot(root, settingsOf('net0: name=eth0,bridge=vmbr0,ip=192.0.2.8/19,ip6=auto'), true), []);
    assert.deepEqual(meaning(root, INTERFACES).slice(4), [
      'address 192.0.2.8',
      'netmask 255.255.224.0',
      'iface eth0 inet6 manual',
    ]);
  });

  test('Ubuntu gets systemd-networkd although it has /etc/network, and its name servers go there', () => {
    const root = rootWith({ ...UBUNTU, 'etc/resolv.conf': '-> ../run/systemd/resolve/stub-resolv.conf' });
    const settings = settingsOf(FAR, 'nameserver: 192.0.2.53');
    assert.deepEqual(setUpRoot(root, settings, true), []);
    assert.match(
      read(root, UNIT),
      /^DNS = 192\.0\.2\.53\n\n\[Route\]\nGateway = 198\.51\.100\.1\nGatewayOnLink = yes\n\n\[Route\]\nGateway = fe80::1\n$/m,
    );
    assert.equal(
      readlinkSync(join(root, 'etc/systemd/system/multi-user.target.wants/systemd-networkd.service')),
      '/usr/lib/systemd/system/systemd-networkd.service',
    );
    assert.deepEqual([setsUpNetwork(root, settings), existsSync(join(root, INTERFACES))], [true, false]);
    setUpRoot(root, settingsOf(), false);
    assert.ok(!existsSync(join(root, UNIT)));
  });

  test('a file of systemd-networkd without our mark stays, with a sentence', () => {
    const root = rootWith(UBUNTU);
    setUpRoot(root, settingsOf(NEAR), true);
    writeFileSync(join(root, UNIT), '[Match]\nName=eth0\n');
    assert.match(setUpRoot(root, settingsOf(NEAR), false).join(), /has its own \/etc\/systemd\/network\/eth0\.network/);
    assert.deepEqual([read(root, UNIT), setsUpNetwork(root, settingsOf(NEAR))], ['[Match]\nName=eth0\n', false]);
  });

  test("RHEL 9 gets network scripts, and keeps the owner's routes", () => {
    const folder = 'etc/sysconfig/network-scripts';
    const root = rootWith({ ...rocky(9), [`${folder}/route-eth0`]: '10.5.0.0/16 via 192.0.2.9\n' });
    assert.deepEqual(setUpRoot(root, settingsOf(FAR), true), []);
    assert.match(
      read(root, `${folder}/ifcfg-eth0`),
      /^IPADDR=192\.0\.2\.8\nPREFIX=29\nIPV6INIT=yes\n[^]*^IPV6_DEFAULTGW=fe80::1$/m,
    );
    assert.deepEqual(meaning(root, `${folder}/route-eth0`), [
      '198.51.100.1 dev eth0',
      'default via 198.51.100.1 dev eth0',
      '10.5.0.0/16 via 192.0.2.9',
    ]);
  });

  test('RHEL 10 gets a connection of NetworkManager that only root can read', () => {
    const root = rootWith(rocky(10));
    const path = 'etc/NetworkManager/system-connections/eth0.nmconnection';
    assert.deepEqual(setUpRoot(root, settingsOf(FAR), true), []);
    assert.match(read(root, path), /^address1=192\.0\.2\.8\/29\ngateway=198\.51\.100\.1\nroute1=198\.51\.100\.1\/32$/m);
    assert.equal(modeOf(root, path), 0o600);
  });

  test('openSUSE gets the files of wicked', () => {
    const root = rootWith({
      'etc/os-release': 'ID="opensuse-leap"\nID_LIKE="suse opensuse"\n',
      'etc/init.d/network': '',
    });
    assert.deepEqual(setUpRoot(root, settingsOf(FAR), true), []);
    assert.deepEqual(meaning(root, 'etc/sysconfig/network/ifcfg-eth0'), [
      'STARTMODE=auto',
      'BOOTPROTO=static',
      'IPADDR_4=192.0.2.8/29',
      'IPADDR_6=2001:db8::8/64',
    ]);
    assert.deepEqual(meaning(root, 'etc/sysconfig/network/ifroute-eth0'), [
      '198.51.100.1/32 - - eth0',
      'default 198.51.100.1 - eth0',
      'default fe80::1 - eth0',
    ]);
  });

  for (const [what, files, sentence] of [
    ['an unknown distribution', { 'etc/os-release': 'ID=homemade\n' }, /network was not configured/],
    ['Debian without ifupdown', { 'etc/debian_version': '12\n' }, /ifupdown is not enabled at boot/],
    [
      'a file of netplan',
      { ...UBUNTU, 'etc/netplan/10-a.yaml': 'network:\n  ethernets:\n    eth0: {}\n' },
      /10-a\.yaml .* overrides the configuration of eth0/,
    ],
    [
      'a link',
      { ...DEBIAN, [INTERFACES]: '-> mine' },
      /interfaces in the container is a symbolic link and was not changed/,
    ],
  ] as const)
    test(`${what} gets a sentence, and lxc must set the addresses`, () => {
      const root = rootWith(files);
      assert.match(setUpRoot(root, settingsOf(NEAR), true).join('\n'), sentence);
      assert.ok(!setsUpNetwork(root, settingsOf(NEAR)));
    });

  test("the netplan file of Ubuntu's template makes way for the container's own address", () => {
    // From lxc-ci, images/ubuntu.yaml.
    const text = 'network:\n  version: 2\n  ethernets:\n    eth0:\n      dhcp4: true\n      dhcp-identifier: mac\n';
    const file = 'etc/netplan/10-lxc.yaml';
    const enabled = { 'etc/systemd/system/multi-user.target.wants/systemd-networkd.service': '-> /x' };
    const stays = (files: Record<string, string>, card: string, isNew: boolean): boolean => {
      const root = rootWith({ ...UBUNTU, [file]: text, ...files });
      const notes = setUpRoot(root, settingsOf(card), isNew);
      const isThere = existsSync(join(root, file));
      assert.equal(notes.join().includes('10-lxc.yaml'), isThere);
      assert.equal(setsUpNetwork(root, settingsOf(card)), !isThere);
      return isThere;
    };
    assert.ok(!stays({}, NEAR, true));
    assert.ok(!stays(enabled, NEAR, false));
    assert.ok(stays({ ...enabled, [file]: `${text}      mtu: 9000\n` }, NEAR, false), 'its owner has edited it');
    assert.ok(stays(enabled, 'net0: name=eth0,bridge=vmbr0,ip=dhcp', false), 'it would get another lease');
    assert.ok(stays({}, NEAR, false), 'nothing else would start the network');
    assert.ok(stays({ 'etc/netplan/.pve-ignore.10-lxc.yaml': '' }, NEAR, true));
  });

  test('a node with systemd-resolved gives its guests the servers behind the stub', () => {
    const root = rootWith({
      stub: 'nameserver 127.0.0.53\noptions edns0 trust-ad\n',
      real: 'nameserver 192.0.2.53\nnameserver fe80::1%2\nnameserver 2001:db8::53\n',
      plain: 'nameserver 192.0.2.9\n',
    });
    const servers = (...names: string[]): string[] => nodeServers(names.map((name) => join(root, name)));
    assert.deepEqual(servers('stub', 'missing', 'real'), ['192.0.2.53', '2001:db8::53']);
    assert.deepEqual(servers('plain', 'real'), ['192.0.2.9']);
  });

  test('protected files and unmanaged containers stay as they are', () => {
    const root = rootWith({
      ...DEBIAN,
      [INTERFACES]: 'mine',
      'etc/network/.pve-ignore.interfaces': '',
      'etc/.pve-ignore.hosts': '',
    });
    assert.deepEqual(setUpRoot(root, settingsOf(NEAR), true), []);
    assert.deepEqual([read(root, INTERFACES), existsSync(join(root, 'etc/hosts'))], ['mine', false]);
    const unmanaged = rootWith(DEBIAN);
    const settings = settingsOf(NEAR, 'ostype: unmanaged');
    assert.deepEqual(setUpRoot(unmanaged, settings, true), []);
    assert.deepEqual(
      [readdirSync(join(unmanaged, 'etc')), setsUpNetwork(unmanaged, settings)],
      [['os-release'], false],
    );
  });
});

describe('the secrets of a container', () => {
  test('a new one gets its own host keys and machine-id, and keeps them', () => {
    const root = rootWith({
      'etc/ssh/ssh_host_ed25519_key': 'of the template',
      'etc/ssh/ssh_host_dsa_key': 'of the template',
      'etc/ssh/ssh_host_rsa_key': 'protected',
      'etc/ssh/.pve-ignore.ssh_host_rsa_key': '',
      'etc/machine-id': `${'a'.repeat(32)}\n`,
      'var/lib/dbus/machine-id': '-> /etc/machine-id',
    });
    assert.deepEqual(setUpRoot(root, settingsOf(), true), []);
    const secrets = (): string[] => ['etc/ssh/ssh_host_ed25519_key', 'etc/machine-id'].map((path) => read(root, path));
    const [key = '', id = ''] = secrets();
    assert.match(key, /^-----BEGIN OPENSSH PRIVATE KEY-----/);
    assert.match(id, /^(?!a{32})[0-9a-f]{32}\n$/);
    assert.equal(modeOf(root, 'etc/ssh/ssh_host_ed25519_key'), 0o600);
    assert.deepEqual(
      [existsSync(join(root, 'etc/ssh/ssh_host_dsa_key')), read(root, 'etc/ssh/ssh_host_rsa_key')],
      [false, 'protected'],
    );
    setUpRoot(root, settingsOf(), false);
    assert.deepEqual(secrets(), [key, id]);
  });

  test('login keys go to the home that /etc/passwd names, each on a line of its own', () => {
    const root = rootWith({
      'etc/passwd': 'root:x:0:0::/var/admin:/bin/sh\n',
      'var/admin/.ssh/authorized_keys': 'ssh-ed25519 A',
    });
    addLoginKeys(root, 'ssh-ed25519 B jörg\n');
    assert.equal(read(root, 'var/admin/.ssh/authorized_keys'), 'ssh-ed25519 A\nssh-ed25519 B jörg\n');
  });

  test('a way in that cannot be made is an error', () => {
    assert.throws(
      () => addLoginKeys(rootWith({ 'root/.ssh/authorized_keys': '-> other' }), 'ssh-ed25519 B'),
      /is a symbolic link/,
    );
    assert.throws(() => setRootPassword(rootWith({ 'etc/shadow': 'bin:*:1::::::\n' }), 'secret'), /root entry/);
  });
});

describe('links in a container', () => {
  test('lead no read and no write out of its root', () => {
    const kept = { hosts: '203.0.113.5 outside\n', 'ssh/ssh_host_rsa_key': 'outside', 'network/interfaces': 'outside' };
    const outside = rootWith(kept);
    const before = readdirSync(outside, { recursive: true });
    for (const target of [outside, `../../../../../../..${outside}`]) {
      const root = rootWith({ etc: `-> ${target}`, root: `-> ${target}/home`, 'sbin/ifup': '' });
      setUpRoot(root, settingsOf(NEAR), true);
      assert.throws(() => addLoginKeys(root, 'ssh-ed25519 B'), /the SSH keys were not added/);
      assert.doesNotMatch(read(root, `${outside}/hosts`), /outside/);
    }
    const root = rootWith({ 'etc/hosts': `-> ${outside}/hosts`, 'etc/ssh': `-> ${outside}/ssh` });
    assert.deepEqual(setUpRoot(root, settingsOf(), true), [
      '/etc/hosts in the container is a symbolic link and was not changed',
    ]);
    assert.deepEqual(readdirSync(outside, { recursive: true }), before);
    for (const [path, text] of Object.entries(kept)) assert.equal(read(outside, path), text);
  });

  test('a loop of them gets sentences', () => {
    assert.match(setUpRoot(rootWith({ etc: '-> etc' }), settingsOf(), true).join(), /symbolic link loop/);
  });
});
