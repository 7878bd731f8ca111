/**
 * Runs seeded sequences of create, set, backup, restore, migrate and destroy with the real commands. Every disk carries a mark of
 * its own. After each command, some guest must still name every mark that nobody asked to delete. GUEST_SEEDS=20 runs more.
 */
import assert from 'node:assert/strict';
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import fc from 'fast-check';
import { GuestNodes, whyNoGuests } from './guest-nodes.ts';
import { until } from './lab-nodes.ts';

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
    const [file, start] = [openSync(pathOf(disk), 'r'), Buffer.alloc(16)];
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

  before(() => lab.formed({ nodes: 2 }));
  after(() => lab.remove());

  for (let seed = 1; seed <= Number(process.env['GUEST_SEEDS'] ?? 1); seed++)
    test(`nothing is lost that nobody asked to delete, seed ${seed}`, () => {
      const dice = fc.sample(fc.noBias(fc.nat()), { seed, numRuns: STEPS * 10 });
      const pick = <T>(among: readonly T[]): T | undefined => among[(dice.pop() ?? 0) % among.length];
      const [backups, history, worked]: [Backup[], string[], Set<Kind>] = [[], [], new Set()];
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
      /900\/vm-900-disk-0\.raw was deleted: its guest is destroyed/,
    );
  });

  test('a guest with a line that cannot be read is not destroyed, nor one whose protection is indented', () => {
    lab.run('pve1', `qm create 901 --memory 16 --scsi0 ${NEW}`);
    const file = '/etc/pve/qemu-server/901.conf';
    assert.match(
      lab.on('pve1', `echo 'protection 1' >> ${file}; qm destroy 901`).err,
      /"protection 1"\)? cannot be read, so nothing is deleted/,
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
    const [was, disk] = [config(), { node: 'pve1', volume: 'local:902/vm-902-disk-0.raw' }];
    writeFileSync(pathOf(disk), 'precious'.padEnd(16), { flag: 'r+' });
    const restore = lab.begin('pve1', 'exec qmrestore /var/tmp/slow.vma 902 --force');
    await until('the lock of the restore', 20_000, () => config().includes('lock: create'));
    lab.run('pve1', "kill -9 $(pgrep -f '[q]mrestore /var/tmp/slow.vma')");
    await restore.ended;
    await until('the former file', 30_000, () => config() === was);
    assert.equal(markOf(disk).trim(), 'precious');
  });
});
