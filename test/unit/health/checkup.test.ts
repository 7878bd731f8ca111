/**
 * Tests the rules of the check-up that no lab provokes. The answers of Corosync and Pacemaker are recorded ones. The files of
 * Proxmox VE follow pvesm(1) and datacenter.cfg(5), and the lines of ha-manager follow src/PVE/API2/HA/Status.pm.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { leftFlagsScript } from '../../../agent/core/ceph/noout.ts';
import { newConf, setValue } from '../../../agent/core/conf/index.ts';
import { uncheckedWords, verdictWords, type Checkup } from '../../../agent/core/health/full-check/checkup.ts';
import { flappingLinks, type LinkEnd } from '../../../agent/core/health/cluster/flaps.ts';
import { withEffects } from '../../../agent/core/health/finding.ts';
import { questionsFor } from '../../../agent/core/read-host/full-check/questions.ts';
import { foundIn } from '../../node/provoked-faults.ts';
import { CephNode, osdDump } from '../ceph/ceph-node.ts';
import { partition } from '../adopted/recorded-cluster.ts';
import { checked, CMAP, CONF, ids, listed, NOW_MS, proxmox, recorded, STATS } from './checked-cluster.ts';

test('a healthy cluster has notes only, also Proxmox VE with HA and one card for the ring and the guests', () => {
  assert.deepEqual(
    [ids(checked()), checked().verdict, verdictWords(checked())],
    [['info one-link'], 'healthy', 'No warnings, 1 note'],
  );
  const storage =
    'dir: local\nnfs: nas\n\tserver 10.60.0.9\npbs: backup\n\tserver 10.243.114.9\nnfs: old\n\tdisable\n\tserver 10.243.114.8\n';
  const usual = checked((id) => proxmox({ storage, resources: 2 }, { names: `db${id} 10.243.114.${id}` })());
  assert.deepEqual(ids(usual), ['info migration', 'info one-link']);
});

test('a file with which two parts can both have quorum is an error', () => {
  const withQuorum = (name: string, value: string): Checkup =>
    checked(() => ({ conf: setValue(CONF, 'quorum', name, value) }));
  assert.ok(ids(withQuorum('expected_votes', '1')).includes('error two-quorums'));
  assert.ok(ids(withQuorum('two_node', '1')).includes('error two-quorums'));
  assert.ok(!ids(withQuorum('expected_votes', '3')).includes('error two-quorums'));
});

test('a node that does not answer and a check that cannot be made are named', () => {
  const checkup = checked((id) => (id < 3 ? { pings: { kind: 'missing' } } : {}), listed(), [
    { name: 'db4', reason: 'it is off' },
  ]);
  assert.equal(checkup.verdict, 'incomplete');
  assert.equal(uncheckedWords(checkup)[0], 'All checks on db4: it is off.');
  assert.ok(uncheckedWords(checkup).includes('On db1 and db2, large packets: ping is not installed.'));
});

test('the files of /etc/pve are read as people type and save them', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-checkup-'));
  context.after(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'etc/pve'), { recursive: true });
  const files = {
    'corosync.conf': CONF,
    'storage.cfg': '\uFEFF iscsi : san\r\n  portal 10.50.0.9:3260 # old\r\n  password secret\r\n',
    'ceph.conf': '[global]\n  public-network = 10.243.114.1/24 ; front\n#cluster network = 10.1.0.0/24\n',
    'datacenter.cfg': 'keyboard: de\r  migration: secure,network=10.50.0.0/24\r',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, 'etc/pve', name), text);
  const node = { nodeId: 1, name: 'pve1', addresses: [] };
  const question = questionsFor({ node, members: [], hasAgent: false, usesCorosync: true }).find(
    ({ name }) => name === 'tree',
  );
  const tree = execFileSync('sh', ['-c', question?.command ?? ''], {
    env: { ...process.env, RINGMASTER_ROOT: root },
    encoding: 'utf8',
  });
  assert.doesNotMatch(tree, /secret/);
  const checkup = checked(proxmox({}, { tree }));
  assert.match(foundIn(checkup, 'storage', 'warning'), /as well as the storage san \(10.50.0.9\) and Ceph/);
  assert.match(foundIn(checkup, 'migration', 'warning'), /as well as the migration network 10.50.0.0\/24/);
});

test('storage and migration share the card of the ring through a VLAN on its bridge', () => {
  const checkup = checked(
    proxmox({
      storage: 'iscsi: san\n\tportal 10.50.0.9:3260\n',
      ceph: '\tpublic_network = 10.243.114.1/24\n',
      datacenter: 'migration: secure,network=10.50.0.0/24\n',
    }),
  );
  assert.match(
    foundIn(checkup, 'storage', 'warning'),
    /eno1 carries link 0 as well as the storage san \(10.50.0.9\) and Ceph/,
  );
  assert.match(
    foundIn(checkup, 'migration', 'warning'),
    /eno1 carries link 0 as well as the migration network 10.50.0.0\/24/,
  );
  assert.deepEqual(ids(checked(proxmox({ datacenter: 'migration: network=10.60.0.0/24\n' }))), ['info one-link']);
});

test('the note on a shared card goes when the free link has the higher priority', () => {
  const members = listed().map((one) => ({
    ...one,
    addresses: [...one.addresses, { link: 1, address: `10.60.0.${one.nodeId}` }],
  }));
  const plain = newConf({ clusterName: 'payroll', transport: 'knet', nodes: members, secauth: 'on' });
  const hasNote = (conf: string): boolean =>
    ids(checked(proxmox({ datacenter: 'migration: network=10.50.0.0/24\n' }, { conf }), members)).includes(
      'info migration',
    );
  assert.deepEqual([plain, plain.replace('linknumber: 1', 'linknumber: 1\n    knet_link_priority: 9')].map(hasNote), [
    true,
    false,
  ]);
});

test('on our nodes a migration setting that would refuse, or has no effect, is named', () => {
  const found = (datacenter: string): string[] =>
    checked(() => ({ tree: ['0', '', '', datacenter].join('\f') }), listed(), [], true)
      .findings.filter(({ id }) => id === 'migration-setting')
      .map(({ message, severity }) => `${severity}: ${message}`);
  assert.deepEqual(found('migration: network=10.60.0.0/24'), []);
  assert.match(
    found('migration: network=10.70.0.0/24').join(),
    /^warning: .* to db1, db2 and db3: no address in the migration network/,
  );
  assert.match(found('migration: network=storage').join(), /^warning: .*write the network in CIDR notation/);
  assert.match(found('migration_unsecure: 1').join(), /^info: .*has no effect/);
});

test('names in corosync.conf that do not resolve, mean loopback or differ are errors', () => {
  const names = [
    'ring1 127.0.1.1\nring2 10.0.0.2\nring3 10.0.0.3',
    'ring1 10.0.0.1\nring2 10.0.0.2\nring3',
    'ring1 10.0.0.1\nring2 10.0.9.2\nring3 10.0.0.3',
  ];
  const checkup = checked(
    (id) => ({ names: names[id - 1] ?? '', conf: CONF.replaceAll('10.243.114.', 'ring') }),
    listed((id) => `ring${id}`),
  );
  assert.match(foundIn(checkup, 'local-address-loopback', 'error'), /ring1 .* loopback address on db1/);
  assert.match(foundIn(checkup, 'unresolvable', 'error'), /ring3 .* does not resolve on db2/);
  assert.match(foundIn(checkup, 'name-differs', 'error'), /ring2 .* resolves differently on db3 than on db1/);
});

test('HA of Proxmox VE with a token timeout that outlasts the watchdog', () => {
  const cmap = CMAP.replace('token (u32) = 1650', 'token (u32) = 30000').replace('= 1980', '= 36000');
  assert.match(foundIn(checked(proxmox({ resources: 1 }, { cmap })), 'token-long', 'error'), /for 66 s.* after 60 s/);
  assert.ok(!ids(checked(proxmox({}, { cmap }))).includes('error token-long'));
});

test('Pacemaker without fencing, with a device that does not run, and with a node that no device names', () => {
  const cib = recorded('pacemaker/mixed-cib.xml');
  const monitor = recorded('pacemaker/mixed-monitor.xml');
  const withCib = (text: string): Checkup => checked(() => ({ running: 'corosync\npacemakerd\n', cib: text, monitor }));
  assert.match(foundIn(withCib(cib), 'no-fencing', 'error'), /stonith-enabled is false/);
  const enabled = cib.replace('name="stonith-enabled" value="false"', 'name="stonith-enabled" value="true"');
  assert.match(foundIn(withCib(enabled), 'no-fencing', 'warning'), /The fence device f1 is not working/);
  const device = /<primitive id="f1"[^]*?<\/primitive>/;
  assert.match(foundIn(withCib(enabled.replace(device, '')), 'no-fencing', 'error'), /no way to fence/);
  const other =
    '<primitive id="f1" class="stonith" type="fence_ipmilan"><instance_attributes><nvpair name="pcmk_host_list" value="other"/></instance_attributes></primitive>';
  assert.match(foundIn(withCib(enabled.replace(device, other)), 'no-fencing', 'error'), /Pacemaker cannot fence \w+/);
  const mapped = other.replace('pcmk_host_list" value="other', 'pcmk_host_map" value="PVE1=1');
  assert.ok(!ids(withCib(enabled.replace(device, mapped))).includes('error no-fencing'));
  const templated = `${other.replaceAll('primitive', 'template').replace('"f1"', '"ipmi"')}<primitive id="f1" template="ipmi"/>`;
  assert.match(foundIn(withCib(enabled.replace(device, templated)), 'no-fencing', 'error'), /cannot fence \w+/);
});

test('fencing counts as not checked when the process list is missing', () => {
  const lacksFencing = ({ unchecked }: Checkup): boolean => unchecked.some(({ check }) => check === 'fencing');
  assert.deepEqual([checked(), checked(() => ({ running: { kind: 'late' } }))].map(lacksFencing), [false, true]);
});

test('the advice on a pause raises consensus with the token, and only to a stall that an edit may have', () => {
  const adviseOn = (name: string, value: string): string | undefined =>
    checked(() => ({
      conf: CONF.replace('token: 1000', `$&\n  ${name}: ${value}`),
      stats: `${STATS}stats.schedmiss.0.delay (flt) = 10399.5\nstats.schedmiss.0.timestamp (u64) = ${NOW_MS}\n`,
    })).findings.find(({ id }) => id === 'token-short')?.remedy?.text;
  assert.match(adviseOn('consensus', '2000') ?? '', /raise token to 13000 and consensus to 16380 /);
  assert.match(adviseOn('token_coefficient', '20000') ?? '', /impractical/);
});

test('a pause is a warning for a day, retransmits while they last, and a disk before it is full', () => {
  const paused = (agoMs: number): Checkup =>
    checked(() => ({
      stats: `${STATS}stats.schedmiss.0.delay (flt) = 10399.5\nstats.schedmiss.0.timestamp (u64) = ${NOW_MS - agoMs}\n`,
    }));
  assert.match(foundIn(paused(60_000), 'token-short', 'warning'), /paused for 10.4 s/);
  assert.equal(paused(2 * 86_400_000).verdict, 'healthy');
  assert.match(
    foundIn(
      checked(() => ({ retransmits: [0, 30, 47].map((count) => `stats.srp.mcast_retx (u64) = ${count}\n`).join('') })),
      'retransmits',
      'warning',
    ),
    /rising by 17 per second/,
  );
  const withFree = (blocks: number): Checkup =>
    checked((id) => (id === 2 ? { disks: `64768 4096 1000000 ${blocks} 9000 800 rw /var/lib/corosync` } : {}));
  assert.match(
    foundIn(withFree(0), 'disk-full', 'warning'),
    /^On db2, the disk that holds \/var\/lib\/corosync is full/,
  );
  assert.doesNotMatch(JSON.stringify(withFree(0).findings), /nearly full/);
  assert.match(foundIn(withFree(20_000), 'disk-low', 'warning'), /78 of 3906 MiB/);
  assert.equal(withFree(100_000).verdict, 'healthy');
});

test('a link flaps only as often as no restart and no pause explains', () => {
  const end = (nodeId: number, downs: number, more: Partial<LinkEnd> = {}): LinkEnd => ({
    nodeId,
    name: `db${nodeId}`,
    links: [{ peer: 3 - nodeId, link: 0, downs }],
    pauses: [],
    runsForS: 600,
    isKnet: true,
    returnsOf: () => 0,
    ...more,
  });
  const found = (...ends: LinkEnd[]): string[] =>
    flappingLinks(ends, (id) => `db${id}`).map(({ severity }) => severity);
  const pauses = [1, 2, 3].map((atMs) => ({ atMs, ms: 10_000 }));
  assert.deepEqual(found(end(1, 3), end(2, 3)), ['warning']);
  assert.deepEqual(found(end(1, 9), end(2, 0)), []);
  assert.deepEqual(found(end(1, 3), end(2, 3, { pauses })), []);
  assert.deepEqual([found(end(1, 3)), found(end(1, 3, { returnsOf: () => 3 }))], [['warning'], []]);
  assert.deepEqual(found(end(1, 3, { runsForS: 9e6 }), end(2, 3, { runsForS: 9e6 })), ['info']);
  const listResets = (...ends: LinkEnd[]) => flappingLinks(ends, String)[0]?.remedy?.steps?.map(({ node }) => node);
  assert.deepEqual(listResets(end(1, 3), end(2, 3)), ['db1', 'db2']);
  assert.equal(listResets(end(1, 3, { isKnet: false }), end(2, 3, { isKnet: false })), undefined);
});

test('machines that a node cannot run are found, also before its upgrade to Debian 13', () => {
  const machines = {
    100: ['bios: ovmf', 'efidisk0: local:100/vm-100-disk-1.raw,size=128K'],
    101: ['bios: ovmf', 'efidisk0: local:101/vm-101-disk-1.raw,size=528K', 'cpu: EPYC-Rome'],
    102: ['machine: pc-i440fx-2.3'],
    103: ['ostype: win10'],
    104: ['cpu: EPYC-Rome-v2'],
  };
  const files = Object.entries(machines)
    .flatMap(([vmid, lines]) => lines.map((line) => `local/qemu-server/${vmid}.conf:${line}\n`))
    .join('');
  const found = (...releases: number[]): string[] =>
    checked(
      (id) => ({
        'vm-support': `${recorded(`vm-support-debian-${releases[id - 1]}.txt`)}features aes\n`,
        files: id === 1 ? files : '',
      }),
      listed(),
      [],
      true,
    ).findings.flatMap(({ id, message, severity }) => (/^(?:vm|debian)-/.test(id) ? `${severity}: ${message}` : []));
  assert.deepEqual(found(12, 12, 12), [
    'error: VM 104 cannot start, because of cpu.',
    'warning: VM 100 will not start after an upgrade to Debian 13, because of efidisk0.',
    'warning: VM 102 will be assigned a different machine type on Debian 13 and cannot be live-migrated there.',
    'info: Windows in VM 103 may detect different hardware after an upgrade to Debian 13.',
    'info: VM 104 cannot migrate to some nodes because of cpu.',
  ]);
  assert.deepEqual(found(13, 12, 12), [
    'error: VM 100 cannot start, because of efidisk0.',
    'info: VM 104 cannot migrate to some nodes because of cpu.',
  ]);
});

/**
 * No Proxmox VE wrote these files. They follow its source: PVE/UPID.pm and active_workers in PVE/RESTEnvironment.pm of pve-common,
 * exec_backup in PVE/VZDump.pm of pve-manager, and PVE/VZDump/Plugin.pm and PVE/ReplicationState.pm of pve-guest-common.
 */
test('failed backups and failed replication of Proxmox VE are warnings, until they succeed', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-checkup-'));
  context.after(() => rmSync(root, { recursive: true }));
  const write = (node: number, path: string, text: string): void => {
    mkdirSync(dirname(join(root, `${node}`, path)), { recursive: true });
    appendFileSync(join(root, `${node}`, path), text);
  };
  function task(
    node: number,
    hoursAgo: number,
    id: string,
    status: string,
    storage: string | null,
    lines: readonly string[],
  ): string {
    const time = (NOW_MS / 1000 - hoursAgo * 3600 + node).toString(16).toUpperCase();
    const upid = `UPID:db${node}:00001F40:0A3B5C7D:${time}:vzdump:${id}:root@pam:`;
    const begun =
      storage === null ? [] : [`INFO: starting new backup job: vzdump ${id} --storage ${storage} --quiet 1`];
    write(node, `var/log/pve/tasks/${hoursAgo > 100 ? 'index.1' : 'index'}`, `${upid} ${time} ${status}\n`);
    write(node, `var/log/pve/tasks/${time.at(-1)}/${upid}`, [...begun, ...lines, 'TASK OK\n'].join('\n'));
    return upid;
  }
  const done = (vmid: number): string => `INFO: Finished Backup of VM ${vmid} (00:01:02)`;
  const failed = (vmid: number): string => `ERROR: Backup of VM ${vmid} failed - write error - No space left on device`;
  const examine = (): Checkup =>
    checked((id) => {
      const subject = {
        node: { nodeId: id, name: '', addresses: [] },
        members: [],
        hasAgent: false,
        usesCorosync: true,
      };
      const env = { ...process.env, RINGMASTER_ROOT: join(root, `${id}`) };
      const own = questionsFor(subject).filter(
        ({ name }) => name === 'proxmox-backups' || name === 'proxmox-replication',
      );
      const answers = own.map(
        ({ command, name }) => [name, execFileSync('sh', ['-c', command], { env, encoding: 'utf8' })] as const,
      );
      return proxmox({}, Object.fromEntries(answers))();
    });
  const messages = (): string[] =>
    examine().findings.flatMap(({ id, message }) => (id.endsWith('-failed') ? message : []));
  for (const node of [1, 2]) for (const vmid of [100, 101, 102]) write(node, `etc/pve/nodes/db1/lxc/${vmid}.conf`, '');
  // One failure is too old, and guest 109 was destroyed since its own.
  task(1, 1000, '102', 'job errors', 'nas', [failed(102)]);
  task(1, 30, '', 'WARNINGS: 1', 'nas', [done(100), done(101)]);
  task(1, 29, '109', 'job errors', 'nas', [failed(109)]);
  assert.deepEqual(messages(), []);
  const upid = task(1, 6, '', 'job errors', 'nas', [done(100), failed(101)]);
  const [found] = examine().findings;
  assert.deepEqual([found?.severity, found?.message], ['warning', 'The backup of guest 101 failed on db1.']);
  assert.match(found?.evidence[0]?.text ?? '', /^Guest 101 to nas, 2027-01-15 02:00 UTC: write error - No space/);
  assert.equal(found?.remedy?.command, `pvenode task log ${upid}`);
  task(1, 5, '101', 'OK', 'local', [done(101)]);
  task(2, 5, '', "could not activate storage 'pbs': pbs: error fetching datastores", null, []);
  assert.deepEqual(messages().sort(), ['A backup job failed on db2.', 'The backup of guest 101 failed on db1.']);
  // The guest has migrated meanwhile.
  task(2, 4, '101', 'OK', 'nas', [done(101)]);
  assert.deepEqual(messages(), ['A backup job failed on db2.']);
  task(2, 3, '', 'OK', 'pbs', [done(101), done(102)]);
  assert.deepEqual(messages(), []);

  const job = (vmid: number, more = ''): string => `local: ${vmid}-0\n\ttarget db2\n\tsource db1\n${more}\n`;
  write(1, 'etc/pve/replication.cfg', job(100) + job(101) + job(102, '\tdisable\n'));
  const broken = {
    'local/db2': { fail_count: 3, last_sync: NOW_MS / 1000 - 3600, last_try: 1, error: 'out of space' },
  };
  const states = { 100: broken, 101: { 'local/db2': { fail_count: 0, last_sync: 5 } }, 102: broken, 103: broken };
  write(1, 'var/lib/pve-manager/pve-replication-state.json', JSON.stringify(states));
  assert.match(messages().join(), /^The replication of guest 100 from db1 to db2 is failing/);
  assert.equal(
    examine().findings[0]?.evidence[0]?.text,
    'Job 100-0 has failed 3 times, and last succeeded at 2027-01-15 07:00 UTC: out of space.',
  );
  write(1, 'var/lib/pve-manager/pve-replication-state.json', '{');
  assert.ok(uncheckedWords(examine()).includes('On db1, replication: pve-replication-state.json cannot be read.'));
});

test('a flag of Ceph that was left behind is one finding, however many nodes tell it', async (context) => {
  const node = new CephNode(context).withDaemons(0);
  node.answer('osd dump', osdDump({}, { crush_node_flags: { h1: ['noout'] } }));
  const ceph = await node.shell(leftFlagsScript(20));
  const checkup = checked(() => ({ ceph }));
  assert.match(
    foundIn(checkup, 'ceph-noout', 'warning'),
    /^Ceph has the noout flag set on h1, although its OSDs are up/,
  );
  assert.deepEqual(
    checkup.findings.flatMap(({ id, remedy }) => (id === 'ceph-noout' ? remedy?.steps : [])),
    [{ node: 'db1', title: 'Unset noout', command: 'ceph osd unset-group noout h1' }],
  );
  const late = await node.answer('osd dump', '', 124).shell(leftFlagsScript(20));
  assert.match(uncheckedWords(checked(() => ({ ceph: late }))).join(), /Ceph flags: "ceph osd dump" timed out/);
});

test('nodes that differ in kernel, Corosync or QEMU are notes, and a node without QEMU does not differ', () => {
  const told = (...versions: string[]) =>
    checked((id) => ({
      versions: versions[id - 1] ?? '',
      'corosync-version': `Corosync Cluster Engine, version '${/corosync (.*)/.exec(versions[id - 1] ?? '')?.[1]}'`,
    }));
  const usual = 'kernel 6.1.0-28-amd64\ncorosync 3.1.7\n';
  assert.deepEqual(ids(told(usual, usual, `${usual}qemu 7.2.22\n`)), ['info one-link']);
  const mixed = told(usual, `${usual}qemu 7.2.22\n`, 'kernel 6.1.0-30-amd64\ncorosync 3.1.9\nqemu 10.0.2\n');
  assert.deepEqual(ids(mixed), ['info mixed-corosync', 'info one-link', 'info mixed-kernel', 'info mixed-qemu']);
  assert.equal(
    mixed.findings[2]?.message,
    'The nodes have different kernel versions: 6.1.0-28-amd64 on db1 and db2 and 6.1.0-30-amd64 on db3.',
  );
  assert.equal(mixed.verdict, 'healthy');
});

test('an address that the resolver does not answer for is pinged as it is written', () => {
  const member = (nodeId: number) => ({
    nodeId,
    name: `n${nodeId}`,
    addresses: [{ link: 0, address: `fd00::${nodeId}` }],
  });
  const subject = { node: member(1), members: [member(1), member(2)], hasAgent: false, usesCorosync: true };
  const { command } = questionsFor(subject).find(({ name }) => name === 'pings') ?? assert.fail();
  // These functions stand in for the programs, so nothing is sent.
  const standIns = `getent() { return 2; }
ip() { echo "$4 dev card0 src fd00::1"; }
cat() { echo 1500; }
ping() { case "$*" in *'-W 1 fd00::2' | *'-M do -s 1452 fd00::2') ;; *) return 2 ;; esac; }`;
  assert.equal(execFileSync('sh', ['-c', `${standIns}\n${command}`], { encoding: 'utf8' }), 'fd00::2 1500 all\n');
});

test('a link that is down has the cause and the command that Repair shows', () => {
  const DROP = '*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp -m udp --dport 5405 -j DROP\nCOMMIT';
  const { findings } = checked((id) => ({
    stats: id === 1 ? STATS.replace(/(node2\.link0\.connected \(u8\) = )1/, '$10') : STATS,
    'network-nics': '4: vmbr0: <UP,LOWER_UP> mtu 1500',
    'network-sockets': `UNCONN 0 0 10.243.114.${id}:5405 0.0.0.0:* users:(("corosync",pid=9,fd=27))`,
    ...(id === 1 && { 'network-iptables': DROP }),
  }));
  const { fix, remedy } = findings.find(({ id }) => id === 'link-down') ?? assert.fail();
  assert.match(remedy?.text ?? '', /^The firewall drops incoming packets to UDP port 5405 on db1\. /);
  assert.deepEqual(
    [fix, remedy?.steps?.map(({ command, node }) => `${node}: ${command}`)],
    ['commands', ['db1: iptables -I INPUT -p udp -s 10.243.114.0/24 --dport 5405 -j ACCEPT']],
  );
});

test('a node that is cut off has the cause and the command that Repair shows, unless its quorum is forced', () => {
  const DROP = '*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp -m udp --dport 5405 -j DROP\nCOMMIT';
  const adviseWith = (expectedVotes: number) =>
    checked((id) => ({
      quorum: id === 1 ? partition([1], expectedVotes) : partition([2, 3], 3, id),
      stats: id === 1 ? STATS.replace(/(node[23]\.link0\.connected \(u8\) = )1/g, '$10') : STATS,
      'network-nics': '4: vmbr0: <UP,LOWER_UP> mtu 1500',
      'network-sockets': `UNCONN 0 0 10.243.114.${id}:5405 0.0.0.0:* users:(("corosync",pid=9,fd=27))`,
      ...(id === 1 && { 'network-iptables': DROP }),
    }))
      .findings.flatMap(withEffects)
      .find(({ id }) => id === 'node-absent')?.remedy ?? assert.fail();
  const { steps, text } = adviseWith(3);
  assert.match(text, /^The firewall drops incoming packets to UDP port 5405 on db1\. /);
  assert.deepEqual(
    steps?.map(({ command, node }) => `${node}: ${command}`),
    ['db1: iptables -I INPUT -p udp -s 10.243.114.0/24 --dport 5405 -j ACCEPT'],
  );
  const forced = adviseWith(1);
  assert.equal(forced.doNot, 'Do not reconnect or restart any node yet.');
  assert.match(forced.text, /^First choose the side to keep/);
  assert.equal(forced.steps, undefined);
});

test('the advice to add a QDevice has a button only where the app can add one', () => {
  const adviseWith = (signs: string): string => {
    const members = listed().slice(0, 2);
    const conf = newConf({ clusterName: 'payroll', transport: 'knet', nodes: members, secauth: 'on' });
    const { remedy } =
      checked(() => ({ conf, 'tool-signs': signs }), members).findings.find(({ id }) => id === 'no-witness') ?? {};
    return `${remedy?.action?.kind} ${remedy?.text}`;
  };
  assert.match(adviseWith('pcs\n'), /^add-qdevice .*"pcs quorum device add/);
  assert.match(adviseWith('crm\ncrm-hosts\n'), /^undefined .*"crm cluster init qdevice/);
  assert.match(adviseWith(''), /^undefined .*corosync-qdevice\(8\)/);
});

test('the MTU of the majority is chosen only if its packets pass', () => {
  const listSteps = (passes: string): string[] | undefined =>
    checked((id) => ({
      interfaces: `4: vmbr0: <UP,LOWER_UP> mtu ${id === 3 ? 1500 : 9000} state UP`,
      pings: id === 1 ? `10.243.114.2 9000 ${passes}\n10.243.114.3 9000 small` : '',
    }))
      .findings.find(({ id }) => id === 'mtu')
      ?.remedy?.steps?.map(({ command, node }) => `${node} ${command.split(' ').at(-1)}`);
  assert.deepEqual([listSteps('all'), listSteps('small')], [['db3 9000'], ['db1 1500', 'db2 1500']]);
});
