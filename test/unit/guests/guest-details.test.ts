/** Tests what the page of a guest is told, by our agent and on Proxmox VE, and the login to a new guest. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { carryOut } from '../../../agent/guests/carry-out.ts';
import { checkOptions } from '../../../agent/guests/options/check-options.ts';
import { newGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { typedOptions } from '../../../agent/core/guests/conf/typed-options.ts';
import { readArpTable, readDomifaddr } from '../../../agent/core/guests/details/addresses.ts';
import { describeGuest, type GuestFacts } from '../../../agent/core/guests/details/describe-guest.ts';
import { readBackups, readDetails } from '../../../electron/host/drivers/proxmox/guest-details.ts';
import { publicKeys } from '../../../electron/host/guests/public-keys.ts';
import { loginProblems } from '../../../renderer/features/guests/create/login.ts';
import { creation, SIZES } from '../../../renderer/features/guests/create/new-guest.ts';
import { memoryProblem } from '../../../renderer/features/guests/typed.ts';
import { firewallWords, sshLine } from '../../../renderer/features/guests/page/detail-words.ts';

const MAC = 'BC:24:11:00:00:01';
const KEY = `ssh-ed25519 AAAA${'C'.repeat(64)} me@laptop`;
const CARD = `net0: virtio=${MAC},bridge=vmbr0,firewall=1\n`;
const CLOUD = `${CARD}ciuser: debian\nide2: local:100/vm-100-cloudinit.qcow2,media=cdrom\nipconfig0: ip=192.0.2.40/24\n`;
const guest = { kind: 'vm', node: 'pve1', vmid: 100 } as const;
const described = (more: Partial<GuestFacts>) =>
  describeGuest({
    ...guest,
    text: CLOUD,
    started: null,
    files: new Map(),
    reported: [],
    neighbours: [],
    nowMs: 0,
    ...more,
  });
const addresses = (more: Partial<GuestFacts>): string[] =>
  described(more).addresses.map(({ address, card, source }) => `${address} ${card} ${source}`);

test('addresses come from the guest agent, else from cloud-init, else from the ARP table', () => {
  // The columns are those of the example for domifaddr in virsh(1).
  const reported = readDomifaddr(` lo         00:00:00:00:00:00    ipv4         127.0.0.1/8
 docker0    02:42:ac:11:00:01    ipv4         172.17.0.1/16
 Ethernet 2 bc:24:11:00:00:01    ipv6         fe80::1/64
 Ethernet 2 bc:24:11:00:00:01    ipv4         192.0.2.7/24
 eth1       bc:24:11:00:00:01    ipv4         $(reboot)/24`);
  assert.deepEqual(addresses({ reported }), ['192.0.2.7 net0 guest-agent', '172.17.0.1 null guest-agent']);
  assert.deepEqual(addresses({}), ['192.0.2.40 net0 settings']);
  assert.deepEqual(addresses({ text: CLOUD.replace('.40', '.41'), started: CLOUD }), ['192.0.2.40 net0 settings']);
  const neighbours = readArpTable(
    `192.0.2.9 0x1 0x2 ${MAC.toLowerCase()} * vmbr0\n192.0.2.1 0x1 0x2 02:00:00:00:00:09 * vmbr0`,
  );
  assert.deepEqual(addresses({ text: `${CARD}ipconfig0: ip=192.0.2.40/24\n`, neighbours }), ['192.0.2.9 net0 arp']);
  assert.equal(described({ text: CLOUD.replace('bridge=vmbr0,', '') }).login, null);
  assert.equal(sshLine({ user: 'a;b', address: '192.0.2.7', port: 'untried' }), "ssh 'a;b'@192.0.2.7");
});

test('a guest has the jobs that take it, and its firewall needs three switches', () => {
  const job = (id: string, line: string): string => `vzdump: ${id}\n\tschedule 02:00\n\t${line}\n\n`;
  const jobs = [
    job('named', 'vmid 100,101'),
    job('other', 'vmid 1000'),
    job('pooled', 'pool web'),
    job('excluded', 'all 1\n\texclude 100'),
    job('elsewhere', 'all 1\n\tnode pve2'),
  ];
  const files = new Map([
    ['jobs.cfg', jobs.join('')],
    ['user.cfg', 'pool:web::100::\n'],
    ['firewall/100.fw', '[OPTIONS]\nenable: 1\n[RULES]\nIN SSH(ACCEPT)\n|IN DROP\n'],
  ]);
  assert.deepEqual(
    described({ files }).jobs.map(({ id }) => id),
    ['named', 'pooled'],
  );
  assert.match(firewallWords(described({ files })).words, /disabled in cluster\.fw/);
  files.set('firewall/cluster.fw', '[OPTIONS]\nenable: 1\n');
  assert.equal(firewallWords(described({ files })).words, 'The guest firewall is enabled for net0, with 1 rule.');
  assert.equal(firewallWords(described({ files, text: CLOUD.replace(',firewall=1', '') })).isOn, false);
});

test('Proxmox VE keeps pending changes in a section, which is no snapshot, and a password stays hidden', () => {
  const read = (kind: 'vm' | 'container', text: string) =>
    readDetails(
      { ...guest, kind },
      `\fnodes/pve1/${kind === 'vm' ? 'qemu-server' : 'lxc'}/100.conf\n${text}\faddresses\n`,
    );
  const machine = read(
    'vm',
    'memory: 512\ntablet: 0\n\n[PENDING]\ncipassword: secret\ndelete: !tablet\nmemory: 1024\n',
  );
  assert.deepEqual(machine.pending, [
    { key: 'cipassword', now: null, next: '**********' },
    { key: 'memory', now: '512', next: '1024' },
    { key: 'tablet', now: '0', next: null },
  ]);
  const container = read('container', 'cores: 1\n\n[pve:pending]\ncores: 2\n\n[old]\nsnaptime: 5\n');
  assert.deepEqual([container.pending.length, container.snapshots.map(({ name }) => name)], [1, ['old']]);
  assert.throws(() => readDetails(guest, '\farp\n'), /Guest 100 no longer exists/);
  assert.deepEqual(readBackups('pve1', '\fpbs\n[{"volid":"pbs:backup/vm/100/x","size":7,"ctime":2}]\n\fnas\n'), {
    backups: [{ volume: 'pbs:backup/vm/100/x', size: 7, madeMs: 2000, node: 'pve1' }],
    missing: ['The storage nas cannot be read on pve1.'],
  });
});

test('the agent refuses a request that it does not know', async () => {
  for (const kind of ['hibernate', 'toString'])
    await assert.rejects(
      Reflect.apply(carryOut, null, [{}, { node: 'pve1' }, { kind, vmid: 100 }, {}]),
      /does not support the request/,
    );
});

test('a login is checked, and the agent accepts the options that it becomes', () => {
  const login = {
    user: 'debian',
    key: KEY,
    password: ' -a secret ',
    repeated: ' -a secret ',
    address: '192.0.2.40/24',
    gateway: '192.0.2.1',
    nameServers: '192.0.2.53, 2001:db8::53',
  };
  const wrong = (more: Partial<typeof login>): string[] =>
    Object.entries(loginProblems({ ...login, ...more })).flatMap(([field, why]) => (why === null ? [] : [field]));
  assert.deepEqual(wrong({ address: '192.0.2.40', user: 'a b', key: 'x', gateway: '1' }), [
    'user',
    'key',
    'address',
    'gateway',
  ]);
  const taken = new Map([
    ['192.0.2.40', 'web (101)'],
    ['2001:db8::1', 'db (102)'],
  ]);
  const inUse = (address: string) => loginProblems({ ...login, address }, taken).address;
  assert.deepEqual(['192.0.2.40/24', '2001:DB8:0::1/64', '192.0.2.41/24'].map(inUse), [
    'This address is already used by web (101).',
    'This address is already used by db (102).',
    null,
  ]);
  const memory = (typed: string) => memoryProblem(typed, 'pve1', 32 * 2 ** 30);
  assert.deepEqual(['999999', '32768'].map(memory), ['pve1 has only 32768 MiB of memory.', null]);
  assert.deepEqual(wrong({ nameServers: '192.0.2.53 dns' }), ['nameServers']);
  assert.deepEqual(wrong({ repeated: '-a secret' }), ['repeated']);
  assert.deepEqual(wrong({ password: '$6$salt$hash', repeated: '$6$salt$hash' }), ['password']);
  for (const more of [{}, { address: '' }, { address: '2001:db8::40/64', gateway: '2001:db8::1' }])
    for (const kind of ['disk', 'template'] as const) {
      assert.deepEqual(wrong(more), []);
      const place = { name: 'web', node: 'pve1', storage: 'local', bridge: 'vmbr0', onBoot: true, start: true };
      const image = { kind, volume: 'local:import/debian.qcow2' };
      const made = creation({ ...place, image, size: SIZES.small, login: { ...login, ...more } });
      const { ostemplate: _, 'ssh-public-keys': keys, ...rest } = made.options;
      assert.equal(keys ?? rest['sshkeys'], KEY);
      assert.equal(rest['nameserver'], '192.0.2.53 2001:db8::53');
      assert.deepEqual([made.password, JSON.stringify(made.options).includes('secret')], [' -a secret ', false]);
      const typed = typedOptions(made.guest, rest, new Map(), randomBytes);
      assert.ok(typed.ok, typed.ok ? '' : typed.error);
      const facts = { memory: Infinity, whyNoBridge: () => null };
      assert.deepEqual(checkOptions(made.guest, newGuest(typed.value), Object.keys(rest), facts), []);
    }
});

test('only public keys are offered, however they were saved', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-keys-'));
  try {
    writeFileSync(join(folder, 'a.pub'), `\ufeff${KEY}\r\n`, 'utf16le');
    writeFileSync(join(folder, 'id_rsa.pub'), `\ufeff${KEY}`);
    writeFileSync(join(folder, 'id_rsa'), KEY);
    writeFileSync(join(folder, 'notes.pub'), 'no key');
    assert.deepEqual(await publicKeys(folder), [
      { file: 'id_rsa.pub', key: KEY },
      { file: 'a.pub', key: KEY },
    ]);
    assert.deepEqual(await publicKeys(join(folder, 'none')), []);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
