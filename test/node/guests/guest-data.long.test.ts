/**
 * Runs seeded sequences of create, set, backup, restore, migrate and destroy with the real commands. Every disk carries a mark of
 * its own. After each command, some guest must still name every mark that nobody asked to delete. GUEST_SEEDS=20 runs more.
 */
import assert from 'node:assert/strict';
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import * as fc from 'fast-check';
import { HostApp } from '../../../electron/host/app.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { GuestNodes, whyNoGuests } from '../guest-nodes.ts';
import { until } from '../lab-nodes.ts';

interface Disk {
  readonly vmid: number;
  readonly node: string;
  readonly slot: string;
  readonly volume: string;
  readonly isBackedUp: boolean;
  readonly mark: string;
}
interface Backup {
  readonly node: string;
  readonly path: string;
  readonly disks: readonly Disk[];
}
interface Command {
  readonly node: string;
  readonly line: string;
  /** The disks that the person asks to delete or to replace. */
  readonly asked?: readonly Disk[];
  /** The marks that a guest must have afterwards, by their slots. */
  readonly restores?: { readonly vmid: number; readonly disks: readonly Disk[] };
}
interface World {
  readonly disks: readonly Disk[];
  readonly backups: readonly Backup[];
  /** The number of a guest that does not exist. */
  readonly free: number;
  pick<T>(among: readonly T[]): T | undefined;
}

const NEW = 'local:0.001,format=raw';
const STEPS = 44;

const withDisk =
  (isWanted: (disk: Disk) => boolean, command: (disk: Disk, world: World) => Omit<Command, 'node'> | null) =>
  (world: World): Command | null => {
    const disk = world.pick(world.disks.filter(isWanted));
    const found = disk === undefined ? null : command(disk, world);
    return disk === undefined || found === null ? null : { node: disk.node, ...found };
  };
const withBackup =
  (command: (backup: Backup, world: World) => Omit<Command, 'node'> | null) =>
  (world: World): Command | null => {
    const backup = world.pick(world.backups);
    const found = backup === undefined ? null : command(backup, world);
    return backup === undefined || found === null ? null : { node: backup.node, ...found };
  };
const isAttached = ({ slot }: Disk): boolean => slot.startsWith('scsi');
const any = (): boolean => true;

function over({ disks: archived, node, path }: Backup, { disks, pick }: World): Omit<Command, 'node'> | null {
  const here = disks.filter((disk) => disk.node === node);
  // Mostly over the guest of the backup, and sometimes over another one.
  const { vmid } =
    pick([...here, ...here.flatMap((disk) => (disk.vmid === archived[0]?.vmid ? [disk, disk, disk] : []))]) ?? {};
  if (vmid === undefined) return null;
  const isInBackup = (disk: Disk): boolean =>
    archived.some(({ slot, volume }) => slot === disk.slot && volume === disk.volume);
  const asked = here.filter((disk) => disk.vmid === vmid && disk.isBackedUp && isInBackup(disk));
  return { line: `qmrestore ${path} ${vmid} --force`, asked, restores: { vmid, disks: archived } };
}

const COMMANDS = {
  create: ({ free }: World) => ({
    node: 'pve1',
    line: `qm create ${free} --memory 16 --scsi0 ${NEW} --scsi1 ${NEW},backup=0`,
  }),
  replace: withDisk(isAttached, ({ slot, vmid }) => ({ line: `qm set ${vmid} --${slot} ${NEW}` })),
  detach: withDisk(isAttached, ({ slot, vmid }) => ({ line: `qm set ${vmid} --delete ${slot}` })),
  share: withDisk(any, ({ node, volume }, { disks, pick }) => {
    const other = pick(disks.filter((disk) => disk.node === node));
    return other === undefined ? null : { line: `qm set ${other.vmid} --scsi2 ${volume}` };
  }),
  delete: withDisk(
    (disk) => !isAttached(disk),
    (disk) => ({ line: `qm set ${disk.vmid} --delete ${disk.slot}`, asked: [disk] }),
  ),
  backup: withDisk(
    ({ isBackedUp }) => isBackedUp,
    ({ vmid }) => ({ line: `vzdump ${vmid} --dumpdir "$(mktemp -d -p /var/tmp)"` }),
  ),
  restoreOver: withBackup(over),
  restoreBeside: withBackup(({ disks, path }, { free }) => ({
    line: `qmrestore ${path} ${free}`,
    restores: { vmid: free, disks },
  })),
  restoreCutOff: withBackup((backup, world) => {
    const line = over({ ...backup, path: '/var/tmp/cut.vma' }, world)?.line;
    return line === undefined ? null : { line: `head -c -1000 ${backup.path} > /var/tmp/cut.vma && ! ${line}` };
  }),
  migrate: withDisk(any, ({ node, vmid }) => ({ line: `qm migrate ${vmid} ${node === 'pve1' ? 'pve2' : 'pve1'}` })),
  destroy: withDisk(any, ({ vmid }, { disks }) => ({
    line: `qm destroy ${vmid} --destroy-unreferenced-disks`,
    asked: disks.filter((disk) => disk.vmid === vmid),
  })),
} satisfies Record<string, (world: World) => Command | null>;
type Kind = keyof typeof COMMANDS;
const KINDS = Object.keys(COMMANDS) as Kind[];

describe('the data of guests', { skip: whyNoGuests }, () => {
  const lab = new GuestNodes();
  const onHost = (node: string, path: string): string => join(lab.directory, 'nodes', node, path);
  const pathOf = ({ node, volume }: Pick<Disk, 'node' | 'volume'>): string =>
    onHost(node, `var/lib/vz/images/${volume.slice('local:'.length)}`);

  function markOf(disk: Pick<Disk, 'node' | 'volume'>): string {
    assert.ok(existsSync(pathOf(disk)), `a guest names ${disk.volume}, which ${disk.node} does not have`);
    const file = openSync(pathOf(disk), 'r');
    const start = Buffer.alloc(16);
    readSync(file, start);
    closeSync(file);
    return start.toString('latin1');
  }

  /** Reads the files without the product's parser. `node`: the one that has just changed them. */
  const disksOn = (node: string): Disk[] =>
    [
      ...lab
        .run(node, "grep -sH '' /etc/pve/nodes/*/qemu-server/*.conf || true")
        .matchAll(/nodes\/(\w+)\/qemu-server\/(\d+)\.conf:(\w+): (local:[^,\n]+)(.*)/g),
    ].map(([, owner = '', vmid, slot = '', volume = '', parts = '']) => ({
      slot,
      volume,
      node: owner,
      vmid: Number(vmid),
      isBackedUp: slot.startsWith('scsi') && !parts.includes('backup=0'),
      mark: markOf({ node: owner, volume }),
    }));

  let writes = 0;
  /** The guests write, so that no backup and no copy has what a disk holds now. */
  function written(disks: readonly Disk[]): Disk[] {
    for (const disk of disks) {
      const file = openSync(pathOf(disk), 'r+');
      writeSync(file, `mark ${++writes}`.padEnd(16));
      closeSync(file);
    }
    return disks.map((disk) => ({ ...disk, mark: markOf(disk) }));
  }

  let formed: LabStatus;
  before(async () => void (formed = await lab.formed({ nodes: 2 })));
  after(() => lab.remove());

  for (let seed = 1; seed <= Number(process.env['GUEST_SEEDS'] ?? 1); seed++)
    test(`nothing is lost that nobody asked to delete, seed ${seed}`, async () => {
      const dice = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: STEPS * 10 });
      const pick = <T>(among: readonly T[]): T | undefined => among[(dice.pop() ?? 0) % among.length];
      const backups: Backup[] = [];
      const history: string[] = [];
      const worked: Set<Kind> = new Set();
      let disks: Disk[] = written(disksOn('pve1'));
      for (let step = 0; step < STEPS || (worked.size < KINDS.length && step < 3 * STEPS); step++) {
        const missing = KINDS.filter((one) => !worked.has(one));
        const kind =
          (disks.length < 3 ? 'create' : pick([...KINDS, 'restoreOver', 'backup', ...missing] as const)) ?? 'create';
        const command: Command | null = COMMANDS[kind]({ disks, backups, pick, free: seed * 1000 + step });
        if (command === null) continue;
        const { asked = [], line, node, restores } = command;
        const { code, err, out } = lab.on(node, line);
        history.push(`${node}: ${line}${code === 0 ? '' : ` (${err.trim()})`}`);
        const now = disksOn(node);
        const lost = disks.filter(
          (disk) => !(code === 0 && asked.includes(disk)) && !now.some(({ mark }) => mark === disk.mark),
        );
        assert.deepEqual(lost, [], history.join('\n'));
        for (const { mark, slot } of code === 0 ? (restores?.disks ?? []) : [])
          assert.equal(
            now.find((disk) => disk.vmid === restores?.vmid && disk.slot === slot)?.mark,
            mark,
            history.join('\n'),
          );
        const [, path, vmid] = /archive '(\S+qemu-(\d+)-\S+)'/.exec(out) ?? [];
        if (path !== undefined)
          backups.push({ node, path, disks: disks.filter((disk) => disk.vmid === Number(vmid) && disk.isBackedUp) });
        for (const backup of backups) assert.ok(existsSync(onHost(backup.node, backup.path)), backup.path);
        if (code === 0) worked.add(kind);
        disks = written(now);
      }
      assert.deepEqual([...worked].sort(), [...KINDS].sort(), history.join('\n'));
    });

  test('the log of the node has each deleted file', () => {
    lab.run('pve1', `qm create 900 --memory 16 --scsi0 ${NEW} && qm destroy 900`);
    assert.match(
      readFileSync(onHost('pve1', 'var/log/ringmaster/events.jsonl'), 'utf8'),
      /900\/vm-900-disk-0\.raw was deleted: its guest was destroyed/,
    );
  });

  test('a guest with a line that cannot be read is not destroyed, nor one whose protection is indented', () => {
    lab.run('pve1', `qm create 901 --memory 16 --scsi0 ${NEW}`);
    const file = '/etc/pve/qemu-server/901.conf';
    assert.match(
      lab.on('pve1', `echo 'protection 1' >> ${file}; qm destroy 901`).err,
      /"protection 1"\)? cannot be parsed, so nothing was deleted/,
    );
    assert.match(
      lab.on('pve1', `sed -i 's/^protection 1/  protection: 1 # mine/' ${file}; qm destroy 901`).err,
      /protection mode enabled/,
    );
    assert.deepEqual(readdirSync(onHost('pve1', 'var/lib/vz/images/901')), ['vm-901-disk-0.raw']);
  });

  test('a restore that is killed leaves the former guest whole, and unlocked', async () => {
    lab.run('pve1', `qm create 902 --memory 16 --scsi0 ${NEW} && vzdump 902 && mkfifo /var/tmp/slow.vma`);
    const config = (): string => lab.run('pve1', 'qm config 902');
    const was = config();
    const disk = { node: 'pve1', volume: 'local:902/vm-902-disk-0.raw' };
    writeFileSync(pathOf(disk), 'precious'.padEnd(16), { flag: 'r+' });
    const restore = lab.begin('pve1', 'exec qmrestore /var/tmp/slow.vma 902 --force');
    await until('the lock of the restore', 20_000, () => config().includes('lock: create'));
    lab.run('pve1', "kill -9 $(pgrep -f '[q]mrestore /var/tmp/slow.vma')");
    await restore.ended;
    await until('the former file', 30_000, () => config() === was);
    assert.equal(markOf(disk).trim(), 'precious');
  });

  test('the next free number has no disk and no backup on any node', () => {
    lab.run('pve1', 'echo "next-id: lower=300" > /etc/pve/datacenter.cfg');
    lab.run('pve2', `qm create 300 --memory 16 --scsi0 ${NEW} && vzdump 300 && qm destroy 300`);
    lab.run('pve2', "pvesm alloc local 301 '' 1M && qm create 303 --memory 16 && qm destroy 303");
    lab.run('pve1', "pvesm alloc local 302 '' 1M && mkdir /var/lib/vz/images/303");
    for (const node of ['pve1', 'pve2']) assert.equal(lab.run(node, 'pvesh get /cluster/nextid'), '303\n');
  });

  test('the app takes that number too, and leaves the file of a locked guest alone', async () => {
    const { identityFile, knownHostsFile, nodes, user } = formed;
    const settingsDirectory = join(lab.directory, 'settings');
    const bundleDirectory = join(lab.directory, 'no-bundle');
    const app = new HostApp({ settingsDirectory, knownHostsFile, lab: null, bundleDirectory, shell: 'browser' });
    try {
      for (const { address, name, port } of nodes) await app.api.addHost({ name, address, port, user, identityFile });
      const { clusterId, id: hostId } = await until('both agents', 60_000, () => {
        const { hosts } = app.snapshot();
        return hosts.every(({ agent, clusterId: id }) => agent.kind === 'running' && id !== null)
          ? (hosts[0] ?? null)
          : null;
      });
      const request = {
        kind: 'create',
        node: 'pve1',
        guest: 'vm',
        name: 'web',
        options: {},
        storage: null,
        start: false,
      } as const;
      await Promise.all([1, 2].map(() => app.api.changeGuests(clusterId ?? '', request)));
      await until('both guests', 60_000, () => app.snapshot().operations.every(({ state }) => state !== 'running'));
      assert.equal(lab.run('pve1', 'cd /etc/pve/qemu-server && echo 30?.conf'), '303.conf 304.conf\n');
      lab.run('pve1', 'echo "lock: backup" >> /etc/pve/qemu-server/303.conf');
      const refusal = /VM 303 is locked \(backup\)/;
      await assert.rejects(app.api.renameFile(hostId, 'nodes/pve1/qemu-server', 'elsewhere'), refusal);
      const restore = `pvecm history --restore $(pvecm history qemu-server/303.conf | sed -n '2s/ .*//p')`;
      assert.match(lab.on('pve1', `sleep 2; ${restore}`).err, refusal);
      assert.match(lab.run('pve1', `${restore} --skiplock 2>&1`), /bypassed the lock/);
    } finally {
      app.close();
    }
  });

  test('pruning takes the backups of the guest, and none of an earlier guest with its number', () => {
    const backups = (vmid: number): string[] =>
      readdirSync(onHost('pve1', 'var/lib/vz/dump'))
        .filter((name) => name.includes(`-${vmid}-`))
        .sort();
    // The name of a backup has whole seconds.
    const backUp = (vmid: number): string =>
      lab.run('pve1', `sleep 1; vzdump ${vmid} --compress zstd --prune-backups keep-last=1`);
    const makeVm = (): string => lab.run('pve1', `qm create 310 --memory 16 --scsi0 ${NEW}`);
    for (const [vmid, tool, make] of [
      [310, 'qm', makeVm],
      [311, 'pct', () => lab.makeContainer('pve1', 311)],
    ] as const) {
      make();
      backUp(vmid);
      const [earlier] = backups(vmid);
      lab.run('pve1', `${tool} destroy ${vmid}`);
      make();
      assert.match(
        backUp(vmid),
        new RegExp(`${earlier} stays in .*: the backup belongs to an earlier guest that had the same VMID`),
      );
      const [, first] = backups(vmid);
      assert.match(backUp(vmid), new RegExp(`${first} was removed`));
      const [, second] = backups(vmid);
      lab.run('pve1', `${tool} destroy ${vmid}`);
      lab.run(
        'pve1',
        tool === 'qm' ? `qmrestore local:backup/${earlier} 310` : `pct restore 311 local:backup/${earlier}`,
      );
      assert.match(backUp(vmid), new RegExp(`${earlier} was removed`));
      assert.equal(backups(vmid)[0], second);
    }
    // Earlier releases have kept no record.
    lab.run('pve1', 'rm /etc/pve/ringmaster/numbers/310.json');
    const [other, own] = backups(310);
    assert.match(backUp(310), new RegExp(`${other} stays in .* has a different id\n.*${own} was removed`));
  });

  test('a fault in jobs.cfg is in the check-up and in the log of tasks', async () => {
    lab.run(
      'pve1',
      "printf 'vzdump: nightly\\n\\tschedule 2020-01-01\\n\\tall 1\\nstorage nas\\n' > /etc/pve/jobs.cfg",
    );
    lab.run('pve1', 'echo cipassword hunter2 >> /etc/pve/qemu-server/902.conf');
    const { out } = lab.on('pve1', 'pvecm doctor');
    assert.match(out, /Warning: \/etc\/pve\/jobs.cfg has an error.\n.*Line 4 \("storage nas"\) cannot be parsed/);
    assert.match(out, /nodes\/pve1\/qemu-server\/902.conf has an error/);
    assert.doesNotMatch(out, /hunter2/);
    await until('the failed task', 20_000, () => /jobs.cfg[^]*line 4/.test(lab.run('pve1', 'pvecm log failed')));
    lab.run('pve1', 'rm /etc/pve/jobs.cfg');
  });

  test('a folder that both nodes have is named, and loses no disk of the other node, also after its removal', async () => {
    const common = join(lab.directory, 'common');
    mkdirSync(common);
    const mount = `mkdir -p /run/base /var/lib/common && mount --bind / /run/base && mount --bind '/run/base${common}' /var/lib/common`;
    for (const node of ['pve1', 'pve2']) lab.run(node, `${mount} && umount /run/base`);
    assert.doesNotMatch(lab.run('pve1', 'pvesm add dir own --path /var/lib/own'), /shared/);
    assert.match(
      lab.run('pve1', 'pvesm add dir common --path /var/lib/common'),
      /not marked as shared, but pve2 sees .*"pvesm set common --shared 1"/,
    );
    const volumes = ['common', 'own', 'local'].map((id) => `${id}:320/vm-320-disk-0.raw`);
    const [shared = '', own = '', local = ''] = volumes;
    const alloc = (id: string): string => `pvesm alloc ${id} 320 vm-320-disk-0.raw 1M`;
    lab.run('pve2', ['common', 'own', 'local'].map(alloc).join(' && '));
    lab.run('pve2', `qm create 320 --memory 16 ${volumes.map((one, index) => `--scsi${index} ${one}`).join(' ')}`);
    assert.match(lab.on('pve1', `pvesm free ${shared}`).err, /stays: guest 320 on pve2 uses it/);
    assert.match(lab.run('pve1', `${alloc('own')} && pvesm free ${own}`), /Removed volume/);

    lab.good('kill', 'pve2');
    await until('the loss of pve2', 30_000, () => lab.status('pve1')?.quorum.totalVotes === 1);
    lab.run('pve1', 'pvecm delnode pve2 --off --yes');
    await lab.shows(
      'pve1',
      'ls /etc/pve/priv/ringmaster/removed/pve2/qemu-server | grep -x 320.conf',
      '320.conf\n',
      30_000,
    );
    assert.match(lab.on('pve1', 'pvesh get /cluster/nextid --vmid 320').err, /archive of the removed node pve2/);
    assert.match(
      lab.run(
        'pve1',
        `${alloc('local')} && qm create 320 --scsi0 ${local} && qm destroy 320 --destroy-unreferenced-disks 2>&1`,
      ),
      /common.*stays: guest 320 on pve2 may use it/,
    );
    assert.deepEqual(readdirSync(join(common, 'images/320')), ['vm-320-disk-0.raw']);
    assert.ok(!existsSync(pathOf({ node: 'pve1', volume: local })));
  });
});
