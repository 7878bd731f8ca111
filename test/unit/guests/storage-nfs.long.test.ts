/**
 * Tests the verdicts on NFS, and what "pvecm ha status" learns from the nodes. The real scripts run on a local folder, beside fakes of
 * the programs whose answers depend on a server. Those answers were recorded on Debian 13 with nfs-kernel-server.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { askMembers, checkStorages } from '../../../agent/changes/ha/ask-members.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { readStorages, type FolderStorage } from '../../../agent/core/guests/conf/storage-conf.ts';
import { whyNoAccess, whyNoFailover } from '../../../agent/guests/storages/nfs.ts';
import type { ProofPorts } from '../../../agent/guests/storages/prove-shared.ts';
import { SYSTEM_PATH, tryProgram } from '../../../agent/os/run-program.ts';

const scratch = mkdtempSync(join(tmpdir(), 'ringmaster-nfs-'));
after(() => rmSync(scratch, { recursive: true }));

const COMMON = 'rsize=262144,wsize=262144,namlen=255,hard,proto=tcp,timeo=600,retrans=2,sec=sys';
const NFS4 = `nfs4 192.0.2.4:/srv/nfs rw,relatime,vers=4.2,${COMMON},clientaddr=192.0.2.1,local_lock=none,addr=192.0.2.4`;
const NFS3 = `nfs 192.0.2.4:/srv/nfs rw,relatime,vers=3,${COMMON},mountaddr=192.0.2.4,mountvers=3,local_lock=none,addr=192.0.2.4`;
const NO_LOCK = NFS3.replace('hard', 'hard,nolock').replace('local_lock=none', 'local_lock=all');

type Fakes = Readonly<Record<string, string>>;
const mounted = (line: string): Fakes => ({
  findmnt: `echo '${line}'`,
  ip: `echo "$4 dev ens3 src 192.0.2.\${NODE#pve} uid 0"`,
  chown: ':',
  setpriv: ':',
});
const NO_CHOWN = { chown: 'echo "chown: changing ownership: Operation not permitted" >&2; exit 1' };
const DENIED = { setpriv: 'echo "sh: 1: cannot create /mnt/pve/nas/.access: Permission denied" >&2; exit 2' };
const SQUASHED = { ...mounted(NFS4), ...NO_CHOWN, ...DENIED };

/** A node that is not named cannot be reached. */
function portsWith(nodes: Readonly<Record<string, Fakes>>): ProofPorts {
  const run: ProofPorts['peers']['run'] = (node, script) => {
    const fakes = nodes[node];
    if (fakes === undefined) return Promise.reject(new Error(`${node} cannot be reached by SSH`));
    const bin = mkdtempSync(join(scratch, 'bin-'));
    for (const [name, text] of Object.entries(fakes))
      writeFileSync(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    return tryProgram('env', [`PATH=${bin}:${SYSTEM_PATH}`, `NODE=${node}`, 'sh', '-c', script]);
  };
  return { node: 'elsewhere', peers: { run } };
}

function nas(...lines: readonly string[]): FolderStorage {
  const path = mkdtempSync(join(scratch, 'nas-'));
  const text = ['nfs: nas', 'server 192.0.2.4', 'export /srv/nfs', `path ${path}`, ...lines].join('\n\t');
  return { ...(readStorages(`${text}\n`).at(-1) ?? assert.fail()), path };
}

const BOTH = ['pve1', 'pve2'];

describe('an export', () => {
  const why = (fakes: Fakes, storage = nas()): Promise<string | null> =>
    whyNoAccess(portsWith({ pve1: mounted(NFS4), pve2: fakes }), storage, BOTH);

  test('with root_squash for one node is refused with its line, and the test leaves no file', async () => {
    const storage = nas();
    mkdirSync(join(storage.path, 'images'));
    const options = '(rw,no_root_squash,no_subtree_check)';
    const sentence = (await why(SQUASHED, storage)) ?? '';
    assert.match(sentence, /nas on pve2, which is typical of an export with root_squash/);
    assert.ok(sentence.includes(`"/srv/nfs 192.0.2.1${options} 192.0.2.2${options}"`), sentence);
    assert.deepEqual(readdirSync(storage.path, { recursive: true }), ['images']);
  });

  test('with root_squash still holds what QEMU does not write', async () => {
    assert.equal(await why(SQUASHED, nas('content iso,vztmpl')), null);
    assert.equal(await why(SQUASHED, nas('content rootdir')), null);
    assert.match((await why(SQUASHED, nas('content backup'))) ?? '', /root_squash/);
  });

  test('that maps all users to one passes, and so do other file systems and a node without an answer', async () => {
    assert.equal(await why({ ...mounted(NFS4), ...NO_CHOWN }), null);
    assert.equal(await why({ ...SQUASHED, ...mounted('ext4 /dev/sda1 rw'), ...DENIED }), null);
    assert.equal(await whyNoAccess(portsWith({}), nas(), BOTH), null);
  });

  test('whose folder only root may enter is not blamed on root_squash', async () =>
    assert.match((await why({ ...mounted(NFS4), ...DENIED })) ?? '', /On 192\.0\.2\.4, run "chmod o\+x \/srv\/nfs"$/));
});

describe('a failover', () => {
  const VM = { kind: 'vm', conf: readGuest('scsi0: nas:100/vm-100-disk-0.raw\n') } as const;
  const CT = { kind: 'container', conf: readGuest('rootfs: nas:101/vm-101-disk-0.raw\n') } as const;
  const ports = (line: string): ProofPorts => portsWith({ pve1: mounted(NFS4), pve2: mounted(line) });

  test('of a machine on NFS 3 is refused with the options to set', async () => {
    const sentence = await whyNoFailover(ports(NFS3), VM, [nas('options vers=3,nconnect=4')], BOTH);
    assert.match(sentence ?? '', /^pve2 has mounted the storage nas with NFSv3.*--options vers=4,nconnect=4"/);
    assert.match(sentence ?? '', /--options vers=3,nolock,nconnect=4"/);
  });

  test('passes on NFS 4, with local locks, and for a container, which takes no lock', async () => {
    for (const line of [NFS4, NO_LOCK]) assert.equal(await whyNoFailover(ports(line), VM, [nas()], BOTH), null);
    assert.equal(await whyNoFailover(ports(NFS3), CT, [nas()], BOTH), null);
  });
});

test('the status of HA names a storage that is away, stale or on NFS 3, and a node that did not answer', async () => {
  const nodes = {
    pve1: mounted(NFS4),
    pve2: { stat: 'exec sleep 30' },
    pve3: {
      stat: `echo "stat: cannot read file system information for '/mnt/pve/nas': Stale file handle" >&2; exit 1`,
    },
    pve4: mounted(NFS3),
  };
  const names = [...Object.keys(nodes), 'pve5'];
  const storages = [nas()];
  const guests = names.map((node, index) => ({ name: `vm:10${index + 1}`, node, needsLocks: true, storages }));
  const { away, checks } = checkStorages(guests, await askMembers(portsWith(nodes), names, guests));
  assert.deepEqual([...away.keys()], ['vm:102', 'vm:103']);
  const lines = checks.map(({ detail, state, title }) => `${state} ${title}: ${detail}`);
  const wanted = [
    /^fail .*vm:102: On pve2, nas \(NFS from 192\.0\.2\.4\) did not respond within 5 s/,
    /^fail .*vm:103: .*"Stale file handle"/,
    /^fail .*vm:104: .*NFSv3/,
    /^warn .*vm:105: It is not known .*cannot be reached/,
  ];
  assert.equal(lines.length, wanted.length, lines.join('\n'));
  for (const [index, pattern] of wanted.entries()) assert.match(lines[index] ?? '', pattern);
});
