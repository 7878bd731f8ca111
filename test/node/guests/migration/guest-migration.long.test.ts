/**
 * Tests how guests migrate between nodes: live, stopped, on shared storage, and as containers. Then it interrupts each step of a
 * migration in each way: in the end exactly one copy must run, and no old disk may stay. test/sim/guests tests the same with
 * thousands of orders of events.
 */
import assert from 'node:assert/strict';
import { mkdirSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { tinyDisk, type Pulse } from '../../../../electron/lab/guests/tiny-guests.ts';
import { GuestNodes, whyNoGuests } from '../../guest-nodes.ts';
import { until, type Outcome } from '../../lab-nodes.ts';
import { MigrationCuts, type MigratedGuest, type Moment } from './migration-cuts.ts';

const AGENT = '/var/lib/ringmaster/current/ringmaster-agent';
const NODES = ['pve1', 'pve2', 'pve3'];
const LIVE: MigratedGuest = { vmid: 100, kind: 'vm', runs: true };
const STOPPED: MigratedGuest = { vmid: 101, kind: 'vm', runs: false };
const CONTAINER: MigratedGuest = { vmid: 102, kind: 'container', runs: true };
/** In this time a node that was switched off boots, joins the ring, and asks the other node. Milliseconds. */
const HEALED_MS = 100_000;

describe('guests that migrate', { skip: whyNoGuests }, () => {
  const lab = new GuestNodes();
  const cuts = new MigrationCuts(lab, NODES);
  const disk = (node: string, name: string): string => join(lab.directory, 'nodes', node, 'var/lib/vz/images', name);
  const migrate = ({ kind, runs, vmid }: MigratedGuest, from: string, to: string): Promise<Outcome> => {
    const [program, how] = kind === 'vm' ? ['qm', '--online'] : ['pct', '--restart'];
    return lab.begin(from, `${AGENT} ${program} migrate ${vmid} ${to} ${runs ? how : ''}`).ended;
  };
  const good = async (migrated: Promise<Outcome>): Promise<void> => {
    const { code, err, out } = await migrated;
    assert.equal(code, 0, out + err);
  };
  /** Waits until the guest has counted further than this. */
  const goesOn = (node: string, { beats, boots }: Pulse): Promise<Pulse> =>
    until(`more beats of the guest on ${node}`, 20_000, () => {
      const now = lab.pulse(node, LIVE.vmid);
      return now !== null && (now.boots > boots || now.beats > beats) ? now : null;
    });

  before(async () => {
    await lab.formed();
    lab.makeVm('pve1', LIVE.vmid);
    lab.makeVm('pve1', STOPPED.vmid);
    lab.makeContainer('pve1', CONTAINER.vmid);
    truncateSync(disk('pve1', '101/vm-101-disk-0.raw'), 2 ** 30);
    lab.run('pve1', 'cd /var/lib/vz/images/102/* && touch owned && chown 1234:567 owned && chmod 4711 owned');
    lab.run('pve1', `${AGENT} qm start ${LIVE.vmid}`);
    lab.run('pve1', `${AGENT} pct start ${CONTAINER.vmid}`);
    await goesOn('pve1', { boots: 1, beats: 1 });
  });
  after(() => lab.remove());

  test('a virtual machine runs on, a stopped one stays sparse, a container keeps its owners', async () => {
    const live = LIVE;
    const stopped = STOPPED;
    const container = CONTAINER;
    const was = lab.pulse('pve1', live.vmid) ?? assert.fail('it has no disk');
    await Promise.all([live, stopped, container].map((guest) => good(migrate(guest, 'pve1', 'pve2'))));
    for (const guest of [live, stopped, container]) assert.equal(await cuts.ended(guest, 5_000), 'pve2');
    assert.equal((await goesOn('pve2', was)).boots, was.boots, 'it was started anew');
    assert.equal(statSync(disk('pve2', '100/vm-100-disk-0.raw')).mode & 0o007, 0, 'everybody can read its disk');
    const { blocks, size } = statSync(disk('pve2', '101/vm-101-disk-0.raw'));
    assert.deepEqual([size, blocks * 512 < 2 ** 21], [2 ** 30, true]);
    assert.equal(lab.run('pve2', 'stat -c "%u %g %a" /var/lib/vz/images/102/*/owned'), '1234 567 4711\n');
  });

  test('a guest that cannot go stays, and the reason is a sentence', async () => {
    const refusal = async (migrated: Promise<Outcome>): Promise<string> => (await migrated).err;
    const asOff = { ...LIVE, runs: false };
    assert.equal(await refusal(migrate(asOff, 'pve2', 'pve1')), "can't migrate running VM without --online\n");
    assert.equal(await refusal(migrate(LIVE, 'pve2', 'pve2')), 'target is local node.\n');
    mkdirSync(disk('pve3', '100'), { recursive: true });
    writeFileSync(disk('pve3', '100/vm-100-disk-0.raw'), 'precious');
    assert.match(await refusal(migrate(LIVE, 'pve2', 'pve3')), /^scsi0: \S+ already exists on pve3\./);
    assert.equal(lab.run('pve3', 'cat /var/lib/vz/images/100/*; rm -r /var/lib/vz/images/100'), 'precious');
    assert.equal(await cuts.ended(LIVE, 5_000), 'pve2');
  });

  test('a migration that is cancelled leaves the guest where it runs', async () => {
    const was = lab.pulse('pve2', LIVE.vmid) ?? assert.fail('it has no disk');
    const migrated = migrate(LIVE, 'pve2', 'pve3');
    assert.ok(await cuts.at('the target has noted the migration', LIVE.vmid, 'pve2', 'pve3', migrated));
    lab.run('pve2', `pkill -INT -f '[q]m migrate ${LIVE.vmid}'`);
    assert.notEqual((await migrated).code, 0);
    assert.equal(await cuts.ended(LIVE, 5_000), 'pve2');
    assert.equal((await goesOn('pve2', was)).boots, was.boots);
  });

  test('a firewall is in force before its guest starts or arrives, or the guest stays away', async () => {
    const [vm, container] = [
      { vmid: 110, kind: 'vm', runs: true },
      { vmid: 111, kind: 'container', runs: true },
    ] as const;
    const on = ['[OPTIONS]', 'enable: 1'];
    const tables = (node: string): string => lab.on(node, 'nft list table bridge ringmaster-guests').out;
    // Nothing listens in the container. Its kernel refuses a connection that reaches it.
    const reached = (node: string, port: number): boolean =>
      lab.on(node, `timeout 1 bash -c ': < /dev/tcp/10.88.0.2/${port}'`).err.includes('refused');
    for (const node of ['pve1', 'pve2']) {
      lab.run(node, 'ip link add vmbr1 up type bridge && ip address add 10.88.0.1/24 dev vmbr1');
      lab.writeConf(`nodes/${node}/host.fw`, 'pve1', ['[OPTIONS]', 'enable: 0']);
    }
    lab.writeConf('nodes/pve3/host.fw', 'pve1', ['[OPTIONS]', 'enable: 0']);
    lab.writeConf('firewall/cluster.fw', 'pve1', on);
    lab.writeConf('firewall/110.fw', 'pve1', on);
    lab.writeConf('firewall/111.fw', 'pve1', [...on, '[RULES]', 'IN HTPS(ACCEPT)']);
    lab.makeVm('pve1', 110, 'net0: virtio,bridge=vmbr1,firewall=1');
    lab.makeContainer('pve1', 111, 'net0: name=eth0,bridge=vmbr1,hwaddr=02:00:00:00:01:11,ip=10.88.0.2/24,firewall=1');
    assert.match(lab.on('pve1', `${AGENT} pct start 111`).err, /cannot be loaded on pve1: firewall\/111\.fw line 4/);
    assert.match(lab.on('pve1', 'pvecm firewall check').out, /^firewall\/111\.fw:4:4: error/);
    lab.writeConf('firewall/111.fw', 'pve1', [...on, '[RULES]', 'IN HTTPS(ACCEPT)']);
    lab.run('pve1', `${AGENT} pct start 111 && ${AGENT} qm start 110`);
    assert.deepEqual([reached('pve1', 443), reached('pve1', 3306)], [true, false]);

    lab.run('pve2', 'mount --bind /bin/false /usr/sbin/nft');
    assert.match((await migrate(vm, 'pve1', 'pve2')).err, /the firewall of guest 110 cannot be loaded on pve2/);
    assert.equal(await cuts.ended(vm, 5_000), 'pve1');
    lab.run('pve2', 'umount /usr/sbin/nft');
    await Promise.all([vm, container].map((guest) => good(migrate(guest, 'pve1', 'pve2'))));
    assert.match(tables('pve2'), /chain tap110i0-in/);
    assert.deepEqual([reached('pve2', 443), reached('pve2', 3306)], [true, false]);
    await until('the end of the rules on pve1', 15_000, () => tables('pve1') === '');

    lab.run(
      'pve1',
      `printf '[OPTIONS]\\nenable: 1\\n[RULES]\\nIN MySQL(ACCEPT)\\n' > /root/111.fw; pvecm firewall apply /root/111.fw`,
    );
    assert.equal(reached('pve2', 3306), true);
    assert.equal(lab.run('pve1', 'pvecm firewall reaches 10.88.0.1 111 3306'), 'Yes: line 4 of 111.fw.\n');
    lab.run('pve1', 'pvecm firewall undo');
    await until('the old rules', 15_000, () => !reached('pve2', 3306));
    lab.run('pve2', 'nft flush ruleset');
    await until('the rules after a flush', 20_000, () => tables('pve2') !== '');
    assert.match(lab.run('pve1', 'pvecm firewall status'), /^guest 111 on pve2 {2}on$/m);
    lab.run(
      'pve2',
      `${AGENT} qm stop 110 && ${AGENT} pct stop 111 && ${AGENT} qm destroy 110 && ${AGENT} pct destroy 111`,
    );
    await until('the end of the rules on pve2', 15_000, () => tables('pve2') === '');
  });

  test('on shared storage only the memory migrates', async () => {
    const shared = join(lab.directory, 'shared');
    mkdirSync(join(shared, 'images/103'), { recursive: true });
    writeFileSync(join(shared, 'images/103/vm-103-disk-0.raw'), tinyDisk());
    // In the nodes of this lab, its folder is below another mount.
    const mount = `mkdir -p /run/base /var/lib/shared && mount --bind / /run/base && mount --bind '/run/base${shared}' /var/lib/shared`;
    for (const node of ['pve1', 'pve2'])
      lab.run(node, `${mount} && umount /run/base && test -d /var/lib/shared/images`);
    lab.writeConf('storage.cfg', 'pve1', ['dir: common', '\tpath /var/lib/shared', '\tshared 1']);
    lab.writeConf('nodes/pve1/qemu-server/103.conf', 'pve1', ['memory: 16', 'scsi0: common:103/vm-103-disk-0.raw']);
    lab.run('pve1', `${AGENT} qm start 103`);
    await good(migrate({ vmid: 103, kind: 'vm', runs: true }, 'pve1', 'pve2'));
    assert.deepEqual(cuts.runningOn({ kind: 'vm', vmid: 103 }), ['pve2']);
    assert.ok(statSync(join(shared, 'images/103/vm-103-disk-0.raw')).size > 0);
    lab.run('pve2', `${AGENT} qm stop 103 && rm /etc/pve/nodes/pve2/qemu-server/103.conf`);
  });

  test('a disk that left the file of a running machine moves with what the machine writes', async () => {
    lab.run(
      'pve1',
      'qm create 104 --memory 16 --scsihw virtio-scsi-pci --scsi1 local:0.05 --start && qm set 104 --delete scsi1',
    );
    const write = (node: string, pattern: number): Outcome =>
      lab.on(
        node,
        `virsh qemu-monitor-command vm-104 --hmp 'qemu-io -d /machine/peripheral/scsi0-0-1-0 "write -P ${pattern} 64k 64k"'`,
      );
    assert.equal(write('pve1', 1).code, 0);
    await good(migrate({ vmid: 104, kind: 'vm', runs: true }, 'pve1', 'pve2'));
    const read = (pattern: number): string =>
      lab.run('pve2', `qemu-io -U -r -c 'read -P ${pattern} 64k 64k' /var/lib/vz/images/104/*`);
    assert.doesNotMatch(read(1), /verification failed/);
    assert.equal(write('pve2', 2).code, 0);
    lab.run('pve2', 'qm stop 104');
    assert.doesNotMatch(read(2), /verification failed/);
  });

  /** `keepsMemory`: the guest must go on without a new boot. */
  const CUTS: readonly (readonly [what: Cut, moment: Moment, keepsMemory: boolean])[] = [
    ['the leading process is killed', 'the target has noted the migration', true],
    ['the leading process is killed', 'the machine of the source is gone', true],
    ['the leading process is killed', 'the source knows of the whole copy', true],
    ['libvirt of the source is killed', 'the target has noted the migration', true],
    ['libvirt of the target is killed', 'the machine of the source is gone', true],
    ['the source is switched off', 'the machine of the source is gone', false],
    ['the target is switched off', 'the target has the whole copy', false],
    ['the cable of the target is out', 'the target has the whole copy', true],
  ];
  type Cut = keyof typeof ways;
  const boot = (node: string) => (): void => void lab.good('start', node);
  /**
   * Ways to interrupt a migration. Each returns a function that repairs the damage, and that a person would carry out some seconds
   * later; or null.
   */
  const ways = {
    'the leading process is killed': (source: string): RemedyLink => (cuts.kill(source, 'qm migrate'), null),
    'libvirt of the source is killed': (source: string): RemedyLink => (cuts.kill(source, 'libvirtd'), null),
    'libvirt of the target is killed': (_: string, target: string): RemedyLink => (cuts.kill(target, 'libvirtd'), null),
    'the source is switched off': (source: string): RemedyLink => (cuts.powerOff(source), boot(source)),
    'the target is switched off': (_: string, target: string): RemedyLink => (cuts.powerOff(target), boot(target)),
    'the cable of the target is out': (_: string, target: string): RemedyLink => {
      cuts.cable(target, 'down');
      return () => cuts.cable(target, 'up');
    },
  };
  type RemedyLink = (() => void) | null;

  for (const [what, moment, keepsMemory] of CUTS) {
    test(`${what} when ${moment}`, async () => {
      const source = await cuts.ended(LIVE, HEALED_MS);
      const target = source === 'pve1' ? 'pve2' : 'pve1';
      const was = lab.pulse(source, LIVE.vmid) ?? assert.fail('it has no disk');
      const migrated = migrate(LIVE, source, target);
      assert.ok(await cuts.at(moment, LIVE.vmid, source, target, migrated), 'the migration ended before');
      const mend = ways[what](source, target);
      if (mend !== null) {
        await sleep(5_000);
        mend();
      }
      await migrated;
      const now = await goesOn(await cuts.ended(LIVE, HEALED_MS), was);
      if (keepsMemory) assert.equal(now.boots, was.boots, 'it was started anew');
    });
  }

  const other = (node: string): string => (node === 'pve1' ? 'pve2' : 'pve1');
  /** Migrates the running machine to the other node, and counts the kilobytes that each card of the source has sent. */
  const counted = async (options = ''): Promise<{ readonly said: string; readonly sent: Record<string, number> }> => {
    const source = await cuts.ended(LIVE, HEALED_MS);
    const was = lab.pulse(source, LIVE.vmid) ?? assert.fail('it has no disk');
    const cards = ['eth0', 'ring1', 'data'];
    const read = (): number[] =>
      cards.map((card) => Number(lab.run(source, `cat /sys/class/net/${card}/statistics/tx_bytes`)));
    const before = read();
    const said = lab.run(source, `qm migrate ${LIVE.vmid} ${other(source)} --online ${options} 2>&1`);
    const sent = read().map((bytes, at) => [cards[at], Math.round((bytes - (before[at] ?? 0)) / 1024)]);
    assert.equal((await goesOn(other(source), was)).boots, was.boots, 'it was started anew');
    return { said, sent: Object.fromEntries(sent) as Record<string, number> };
  };
  const busiest = (sent: Record<string, number>): string | undefined =>
    Object.entries(sent).sort(([, one], [, next]) => next - one)[0]?.[0];

  test('with link 0 down a machine migrates, and the check-up reaches every node', async (context) => {
    cuts.addNetwork('ring1', '10.77.1');
    cuts.addNetwork('data', '10.77.2');
    await until('three votes', HEALED_MS, () => NODES.every((node) => lab.quorate(node, 3)));
    lab.run('pve1', 'pvecm link add 1 pve1=10.77.1.1 pve2=10.77.1.2 pve3=10.77.1.3');
    cuts.cable('pve2', 'down');
    await until(
      'link 0 is down',
      10_000,
      () => lab.status('pve1')?.links.some(({ state }) => state === 'down') === true,
    );
    const { sent } = await counted();
    context.diagnostic(JSON.stringify(sent));
    assert.equal(busiest(sent), 'ring1');
    assert.doesNotMatch(lab.on('pve1', 'pvecm doctor').out, /All checks on/);
    cuts.cable('pve2', 'up');
  });

  test('the data takes the migration network, also through a closed firewall, or the guest stays', async (context) => {
    lab.writeConf('datacenter.cfg', 'pve1', ['migration: insecure,network=10.77.2.0/24']);
    lab.run('pve1', 'rm -f /etc/pve/nodes/*/host.fw');
    lab.writeConf('firewall/cluster.fw', 'pve1', ['[OPTIONS]', 'enable: 1', 'policy_out: DROP', '[RULES]', 'IN DROP']);
    for (const node of ['pve1', 'pve2'])
      await until(`the rules on ${node}`, 40_000, () => lab.on(node, 'nft list ruleset').out.includes('10.77.2.3'));
    const { said, sent } = await counted();
    context.diagnostic(JSON.stringify(sent));
    assert.equal(busiest(sent), 'data');
    assert.match(
      said,
      /the insecure migration setting in datacenter\.cfg has no effect[^]*sending the data to 10\.77\.2\.\d in the migration network/,
    );

    const source = await cuts.ended(LIVE, 5_000);
    const refusal = (options = ''): string =>
      lab.on(source, `qm migrate ${LIVE.vmid} ${other(source)} --online ${options}`).err;
    assert.match(
      refusal('--migration_network 10.77.9.0/24'),
      /has no address in the migration network 10\.77\.9\.0\/24/,
    );
    cuts.cable(other(source), 'down', 'data');
    assert.match(refusal(), /cannot be reached in the migration network .*--migration_network/);
    assert.equal(busiest((await counted('--migration_network 10.77.1.0/24')).sent), 'ring1');
  });
});
