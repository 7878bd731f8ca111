/** Whether a joining host and the cluster have the same storage. The directories are real; the other answers are written for these tests. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';
import {
  formatContentsQuestions,
  readNodeStorages,
} from '../../../electron/host/drivers/proxmox/join-storage/contents.ts';
import type { StorageFacts } from '../../../electron/host/drivers/proxmox/join-storage/contents.ts';
import { describeOtherBackups } from '../../../electron/host/drivers/proxmox/join-storage/backups.ts';
import { whyNotAddedAgain } from '../../../electron/host/drivers/proxmox/join-storage/ids.ts';
import { whyHostDrops } from '../../../electron/host/drivers/proxmox/join-storage/settings.ts';
import { mergeStorages } from '../../../electron/host/drivers/proxmox/join-storages.ts';
import { NODE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';

const NEW_ID = /change its ID to an unused one/;
const UNKNOWN = /^It is unknown whether/;
const LOCAL = 'dir: local\n\tpath /var/lib/vz\n\tcontent iso\n\n';

const section = (header: string, ...options: string[]): string =>
  `${header}\n${options.map((option) => `\t${option}\n`).join('')}\n`;
const answer = (id: string, ...lines: string[]): string => `\f${id}\n${[...lines, 'complete'].join('\n')}\n`;

interface Side {
  readonly conf: string;
  /** The output of the node's script. */
  readonly said?: string;
  readonly files?: Readonly<Record<string, string>>;
}

const factsOf = (host: Side, cluster: Side, onHost = ''): StorageFacts => ({
  host: readNodeStorages('pve4', host.said ?? ''),
  clusterOnHost: readNodeStorages('pve4', onHost).contents,
  members: [readNodeStorages('pve1', cluster.said ?? '')],
});

/** Guest 200 has a disk on each storage of the host. */
function merge(host: Side, cluster: Side, onHost = '') {
  const volumes = readStorages(host.conf).flatMap(({ id }) =>
    id === 'local' ? [] : ({ vmid: 200, storage: id, volume: `${id}:vm-200-disk-0.qcow2`, content: 'images' } as const),
  );
  const textsOf = ({ files = {} }: Side) => new Map(Object.entries(files));
  const found = { vmids: [200], host: textsOf(host), cluster: textsOf(cluster), facts: factsOf(host, cluster, onHost) };
  const merged = mergeStorages('pve4', { host: LOCAL + host.conf, cluster: LOCAL + cluster.conf }, volumes, [], found);
  return { ...merged, refusal: merged.refusals.join(' ') };
}

describe('directories', () => {
  function openDirectories(context: TestContext) {
    const root = mkdtempSync(join(tmpdir(), 'storages-'));
    context.after(() => rmSync(root, { recursive: true }));
    const run = (script: string): string => execFileSync('sh', ['-c', script], { cwd: root, encoding: 'utf8' });
    run(`mkdir -p nas/images/200 other/images/100 && touch nas/images/200/vm-200-disk-0.raw other/images/100/vm-100-disk-0.raw
ln -s nas link && cp -a nas copy`);
    return (id: string, name: string, ...options: string[]): Required<Omit<Side, 'files'>> => {
      const conf = section(`dir: ${id}`, `path ${root}/${name}`, 'content images', ...options);
      const storages = readStorages(conf).filter((storage) => storage.id === id);
      return { conf, said: run(`${NODE_SHELL}${formatContentsQuestions(storages)}`) };
    };
  }

  test('the same files under another path get no second ID', (context) => {
    const ask = openDirectories(context);
    const cluster = ask('nas', 'nas', 'shared 1');
    assert.match(merge(ask('filer', 'link'), cluster).refusal, /is the cluster's storage nas .* change its ID to nas /);
    assert.match(
      merge(ask('nas', 'link'), cluster).refusal,
      /same data, so keep the ID\. .* cluster's type and location/,
    );
    assert.equal(merge(ask('nas', 'nas'), cluster).refusal, '');
  });

  test('other files may get a new ID, but a copy or a missing mount proves nothing', (context) => {
    const ask = openDirectories(context);
    const cluster = ask('nas', 'nas', 'shared 1');
    assert.match(merge(ask('nas', 'other'), cluster).refusal, NEW_ID);
    assert.equal(merge(ask('tank', 'other'), cluster).added.length, 1);
    for (const id of ['nas', 'tank'])
      for (const host of [ask(id, 'copy'), ask(id, 'missing'), ask(id, 'other', 'is_mountpoint 1')]) {
        const { added, refusal } = merge(host, cluster);
        assert.match(refusal, UNKNOWN);
        assert.deepEqual([NEW_ID.test(refusal), added], [false, []]);
      }
  });

  test("a local directory of the cluster that leads to the host's through a link is found", (context) => {
    const ask = openDirectories(context);
    const cluster = { conf: ask('fast', 'link').conf, said: ask('fast', 'other').said };
    assert.match(
      merge(ask('tank', 'nas'), cluster, ask('fast', 'link').said).refusal,
      /fast .* would lead to the storage tank/,
    );
    assert.equal(merge(ask('tank', 'nas'), cluster, ask('fast', 'other').said).refusal, '');
  });
});

const nfs = (id: string, server: string, ...options: string[]): string =>
  section(`nfs: ${id}`, `server ${server}`, 'export /vms', 'content images,backup', ...options);
const onNas = (id: string, ...files: string[]): string =>
  answer(id, `mount nfs4 /mnt/pve/${id}`, ...files.map((file) => `file ${file}`));
const DISKS = ['images 50 12 1700000000.1234567890 ', 'images 50 13 1700000500.5000000000 200'];
const OTHER_DISKS = ['images 51 77 1600000000.0000000000 ', 'images 51 78 1600000001.0000000000 100'];
const BACKUP = 'backup 50 14 1700000600.0000000000 vzdump-qemu-200-2026_01_01-02_00_00.vma.zst';

describe('a NAS', () => {
  const cluster = { conf: nfs('nas', '192.0.2.1'), said: onNas('nas', ...DISKS) };

  test('is the same under a host name, and unknown while it does not answer', () => {
    const conf = nfs('nas', 'nas.example');
    assert.match(merge({ conf, said: cluster.said }, cluster).refusal, /keep the ID\. .* unmount it/);
    assert.match(
      merge({ conf, said: '\fnas\nmount nfs4 /mnt/pve/nas\n' }, cluster).refusal,
      /nas on pve4 could not be read/,
    );
    assert.doesNotMatch(merge({ conf }, { conf: cluster.conf }).refusal, NEW_ID);
    assert.match(merge({ conf: nfs('filer', 'nas.example') }, { conf: cluster.conf }).refusal, UNKNOWN);
  });

  test('is another one when the same address leads to other files', () => {
    const { refusal } = merge({ conf: cluster.conf, said: onNas('nas', ...OTHER_DISKS) }, cluster);
    assert.match(refusal, /different data\. .* unused one.* pvesm set nas --nodes LIST$/);
  });

  test('gets no new ID if the cluster has it under a third one', () => {
    const both = { conf: cluster.conf + nfs('old', '192.0.2.2'), said: cluster.said + onNas('old', ...OTHER_DISKS) };
    const { refusal } = merge({ conf: nfs('nas', 'old.example'), said: onNas('nas', ...OTHER_DISKS) }, both);
    assert.match(refusal, /change its ID to old /);
  });

  test('of a host without guests is not to be added again', () => {
    const advise = (said: string): string | null => {
      const host = { conf: nfs('filer', 'nas.example'), said };
      const own = readStorages(host.conf).at(-1) ?? assert.fail();
      return whyNotAddedAgain(own, readStorages(LOCAL + cluster.conf), factsOf(host, cluster));
    };
    assert.match(advise(onNas('filer', ...DISKS)) ?? '', /^Do not add filer again/);
    assert.match(advise('') ?? '', /only if you know that it is not the cluster's storage nas/);
    assert.equal(advise(onNas('filer', ...OTHER_DISKS)), null);
  });
});

describe('a SAN', () => {
  const lvm = (id: string, said: readonly string[], ...options: string[]): Side => ({
    conf: section(`lvm: ${id}`, 'vgname san', 'content images', ...options),
    said: answer(id, ...said),
  });
  const LUN = ['id AAAA', 'disk 0x6001'];

  test('keeps one ID, and gets the cluster lock', () => {
    const shared = lvm('san', LUN, 'shared 1');
    assert.equal(merge(lvm('san', LUN), shared).refusal, '');
    assert.match(merge(lvm('vms', ['id AAAA']), shared).refusal, /change its ID to san /);
    assert.match(merge(lvm('san', LUN), lvm('san', LUN)).refusal, /pvesm set san --shared 1$/);
    assert.match(merge({ conf: lvm('san', []).conf }, shared).refusal, UNKNOWN);
    const thin = { ...lvm('thin', LUN), conf: section('lvmthin: thin', 'vgname san', 'thinpool data') };
    assert.match(merge(thin, shared).refusal, /a thin pool cannot be shared/);
  });

  test('is not a local volume group of the same name, nor a cloned disk', () => {
    assert.match(merge(lvm('san', ['id BBBB']), lvm('san', LUN, 'shared 1')).refusal, NEW_ID);
    assert.match(merge(lvm('vms', ['id BBBB']), lvm('san', LUN, 'shared 1')).refusal, /pvesm set san --nodes LIST$/);
    for (const clone of [['id AAAA'], ['id AAAA', 'disk 0x6002']])
      assert.equal(merge(lvm('san', clone), lvm('san', LUN)).refusal, '');
  });

  test('is known by its LUNs, and a Ceph pool by its cluster', () => {
    const iscsi = (id: string, portal: string, disk: string): Side => ({
      conf: section(`iscsi: ${id}`, `portal ${portal}`, 'target iqn.2026-01.example:vms', 'content none'),
      said: answer(id, `disk ${disk}`),
    });
    const rbd = (id: string, monitor: string, fsid: string): Side => ({
      conf: section(`rbd: ${id}`, `monhost ${monitor}`, 'pool vms'),
      said: answer(id, `id ${fsid}`),
    });
    for (const side of [iscsi, rbd]) {
      assert.match(merge(side('b', '192.0.2.2', '1'), side('a', '192.0.2.1', '1')).refusal, /change its ID to a /);
      assert.equal(merge(side('b', '192.0.2.2', '2'), side('a', '192.0.2.1', '1')).refusal, '');
    }
  });
});

describe("the cluster's settings", () => {
  const nas = (options: readonly string[], files: Side['files'] = {}, stored = [...DISKS, BACKUP]): Side => ({
    conf: nfs('nas', '192.0.2.1', ...options),
    said: onNas('nas', ...stored),
    files,
  });
  const job = (...options: string[]) => ({ 'jobs.cfg': section('vzdump: all', 'storage nas', ...options) });

  test('must keep as many backups as the host does', () => {
    const keepTwo = nas(['prune-backups keep-last=2']);
    for (const own of [[], ['prune-backups keep-last=1,keep-weekly=4'], ['maxfiles 3'], ['maxfiles 0']])
      assert.match(merge(nas(own), keepTwo).refusal, /but keep-last=2 in the cluster, .* backups of guest 200\./);
    assert.equal(merge(nas(['maxfiles 1']), keepTwo).refusal, '');
    assert.equal(merge(nas([], {}, DISKS), nas(['prune-backups keep-last=2'], {}, DISKS)).refusal, '');
    assert.match(merge({ conf: nas([]).conf }, keepTwo).refusal, /retention keep-all=1 on pve4/);
    const keepAll = nas(['prune-backups keep-all=1']);
    assert.match(
      merge({ ...keepAll, said: `retention keep-last=5\n${keepAll.said}` }, nas([])).refusal,
      /but keep-last=5/,
    );
  });

  test('must not prune them in a job', () => {
    const refusalOf = (files: Side['files'], own: Side['files'] = {}): string =>
      merge(nas([], own), nas([], files)).refusal;
    const prune = 'prune-backups keep-daily=7';
    assert.match(
      refusalOf(job('all 1', 'exclude 105', prune)),
      /pvesh set \/cluster\/backup\/all --all 1 --exclude 105,200$/,
    );
    assert.match(refusalOf(job('vmid 100,200', 'maxfiles 1')), /keep-last=1\. .* --vmid 100$/);
    assert.match(
      refusalOf({ 'vzdump.cron': '0 2 * * * root vzdump --all --storage nas --maxfiles 2\n' }),
      /vzdump\.cron/,
    );
    for (const harmless of ['exclude 200', 'node pve1', 'remove 0'])
      assert.equal(refusalOf(job('all 1', harmless, prune)), '');
    assert.equal(refusalOf(job('all 1', prune), job('all 1', 'prune-backups keep-daily=3')), '');
    const keepTwo = ['prune-backups keep-last=2'];
    assert.match(merge(nas(keepTwo, job('all 1', prune)), nas(keepTwo, job('all 1'))).refusal, /job all would also/);
  });

  test('get a warning if they would prune the backups of a guest that is restored after the join', () => {
    const warn = (cluster: Side, vmids: number[], clusterVmids: number[]): string => {
      const textsOf = ({ conf, files }: Side) => new Map(Object.entries({ 'storage.cfg': conf, ...files }));
      const sides = { host: textsOf(nas([])), cluster: textsOf(cluster), facts: factsOf(nas([]), cluster) };
      return describeOtherBackups({ node: 'pve4', vmids, ...sides }, clusterVmids).join();
    };
    const keepTwo = nas(['prune-backups keep-last=2']);
    for (const cluster of [keepTwo, nas([], job('all 1', 'maxfiles 2'))])
      assert.match(warn(cluster, [], []), /has backups of guest 200\. .* keep-last=2\./);
    assert.deepEqual([warn(nas([]), [], []), warn(keepTwo, [200], []), warn(keepTwo, [], [200])], ['', '', '']);
  });

  test('must allow the backups, and find the snapshots', () => {
    const cluster = nas([]);
    assert.match(
      merge(nas([]), { ...cluster, conf: cluster.conf.replace(',backup', '') }).refusal,
      /--content images,backup$/,
    );
    const chain = nas(['snapshot-as-volume-chain 1']);
    assert.match(merge(chain, cluster).refusal, /snapshot-as-volume-chain on pve4, but not in the cluster/);
    assert.match(merge(cluster, chain).refusal, /snapshot-as-volume-chain in the cluster, but not on pve4/);
  });

  test('must survive on every node that writes storage.cfg', () => {
    const conf = section('drbd: pool', 'resourcegroup vms', 'token a #b');
    const knowing = (...plugins: string[]): string => plugins.map((plugin) => `plugin ${plugin}\n`).join('');
    const refusalOf = (said: string): string => merge({ conf }, { conf: '', said }).refusal;
    assert.match(refusalOf(knowing('dir path')), /type drbd, for which no plugin is installed on pve1/);
    assert.match(refusalOf(''), /unknown whether all members have its plugin/);
    assert.match(refusalOf(knowing('drbd resourcegroup')), /has token, which pve1 does not know/);
    const cluster = { conf: '', said: knowing('drbd resourcegroup token') };
    assert.match(merge({ conf }, cluster).text, /\ttoken a #b\n\tnodes pve4\n$/);
    assert.match(merge({ conf }, { conf: conf.replace('vms', 'ssd') }).refusal, UNKNOWN);
    const facts = factsOf({ conf: '', said: knowing('dir path') }, { conf, said: knowing('dir path', 'drbd token') });
    assert.match(whyHostDrops('pve4', readStorages(conf), facts).join(), /would delete the cluster's storage pool/);
  });
});
