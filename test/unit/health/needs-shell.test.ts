/** Runs the scripts that read what workloads need, on real files. systemctl and zfs are imitations, which print the formats of their manuals. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { PRINT_SUMMARY, readTransition } from '../../../agent/core/pacemaker/scheduler.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import { HA_TIES_SHELL, readGuestMeans, readHaTies } from '../../../agent/core/read-host/observation/proxmox-needs.ts';
import { BOOTS_SHELL, readBoots } from '../../../agent/core/read-host/observation/boots.ts';
import {
  readResourceSupport,
  RESOURCE_SUPPORT_SHELL,
} from '../../../agent/core/read-host/observation/resource-support.ts';

const root = mkdtempSync(join(tmpdir(), 'ringmaster-needs-'));
after(() => rmSync(root, { recursive: true }));

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text, { mode: 0o755 });
}

const imitate = (program: string, printed: string): void =>
  write(`bin/${program}`, `#!/bin/sh\ncat <<'END'\n${printed}\nEND\n`);

const run = (script: string): string =>
  execFileSync(
    'sh',
    ['-c', script.replaceAll(/\/var\/lib\/|\/etc\/pve|\/usr\/sbin\/|\/run\/systemd\/system/g, `${root}$&`)],
    {
      encoding: 'utf8',
      env: { PATH: `${root}/bin:${process.env['PATH']}` },
    },
  );

const primitive = (id: string, type: string, values: Readonly<Record<string, string>>): string =>
  [
    `<primitive id="${id}" class="ocf" provider="heartbeat" type="${type}">`,
    ...Object.entries(values).map(([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`),
    '</primitive>\n',
  ].join('\n');

test('the devices, definitions and images of resources', () => {
  write('var/lib/containers/storage/overlay-images/images.json', '[{"names":["docker.io/library/nginx:latest"]}]');
  write(
    'var/lib/pacemaker/cib/cib.xml',
    primitive('here', 'Filesystem', { device: '/dev/null' }) +
      primitive('gone', 'Filesystem', { device: 'UUID=0-0' }) +
      primitive('scratch', 'Filesystem', { device: 'tmpfs', fstype: 'tmpfs' }) +
      primitive('vm', 'VirtualDomain', { config: `${root}/a $(b).xml` }) +
      primitive('old', 'podman', { image: 'nginx:1' }) +
      primitive('other', 'docker', { image: 'nginx' }) +
      '<bundle id="web">\n<podman image="nginx"/>\n</bundle>\n',
  );
  const { named = {} } = readResourceSupport(run(RESOURCE_SUPPORT_SHELL));
  assert.deepEqual(
    Object.entries(named).map(([id, { name, state }]) => `${id} ${state} ${name}`),
    [
      'here present /dev/null',
      'gone missing /dev/disk/by-uuid/0-0',
      'scratch present /dev',
      `vm missing ${root}/a $(b).xml`,
      'old missing nginx:1',
      'other unread nginx:latest',
      'web present nginx:latest',
    ],
  );
});

test('the files and bridges of a VM', () => {
  write(
    'vm.xml',
    `<domain><devices><disk><source file='${root}/drbd/disk.raw'/></disk><disk><source\n file="${root}/vm.xml"/></disk>
    <!-- <source file='/old.iso'/> --><disk><source file='/b.iso' startupPolicy='optional'/></disk>
    <disk><source dev='/dev/vg/absent'/></disk><interface><source bridge='absent0'/></interface></devices></domain>`,
  );
  write(
    'var/lib/pacemaker/cib/cib.xml',
    primitive('vm', 'VirtualDomain', { config: `${root}/vm.xml` }) +
      primitive('files', 'Filesystem', { device: '/dev/null', directory: `${root}/drbd/` }),
  );
  assert.deepEqual(readResourceSupport(run(RESOURCE_SUPPORT_SHELL)).named?.['vm']?.sources, [
    { kind: 'file', state: 'missing', name: `${root}/drbd/disk.raw`, isOnMount: true },
    { kind: 'file', state: 'present', name: `${root}/vm.xml` },
    { kind: 'bridge', state: 'missing', name: 'absent0' },
  ]);
});

test('the files without which a unit does not start', () => {
  const start = (path: string, key = 'ExecStart'): string =>
    `${key}={ path=${path} ; argv[]=${path} -p secret ; ignore_errors=no ; pid=0 }`;
  const units = {
    sound: `${start('/bin/sh')}\nEnvironmentFiles=${root}/none (ignore_errors=yes)\nRootDirectory=`,
    program: start(`${root}/none`),
    settings: `${start('/bin/sh')}\nEnvironmentFiles=${root}/shop.env (ignore_errors=no)`,
    folder: `WorkingDirectory=${root}/shop\nUser=nobody`,
    user: 'User=no-such-user',
    prepared: `${start('/bin/sh', 'ExecStartPre')}\n${start(`${root}/none`)}`,
  };
  imitate(
    'systemctl',
    Object.values(units)
      .map((lines) => `${lines}\nLoadState=loaded\n`)
      .join('\n'),
  );
  write(
    'var/lib/pacemaker/cib/cib.xml',
    Object.keys(units)
      .map((id) => `<primitive id="${id}" class="systemd" type="${id}"/>\n`)
      .join(''),
  );
  const printed = run(RESOURCE_SUPPORT_SHELL);
  assert.doesNotMatch(printed, /secret/);
  assert.deepEqual(
    Object.values(readResourceSupport(printed).agents).map((unit) => unit.missingFile ?? unit.missingUser),
    [undefined, `${root}/none`, `${root}/shop.env`, `${root}/shop`, 'no-such-user', undefined],
  );
});

test('a unit needs the services that it requires, unless they are running', () => {
  write('var/lib/pacemaker/cib/cib.xml', '<primitive id="shop" class="systemd" type="shop"/>\n');
  const check = (required: string): string | undefined => {
    const own = 'Requires=system.slice db.service\\nLoadState=loaded';
    write('bin/systemctl', `#!/bin/sh\ncase $* in *shop*) printf '${own}\\n' ;; *) printf '${required}\\n' ;; esac\n`);
    return readResourceSupport(run(RESOURCE_SUPPORT_SHELL)).agents['systemd:shop']?.missingUnit;
  };
  const broken = `LoadState=loaded\\nExecStart={ path=${root}/none ; argv[]=none ; ignore_errors=no ; pid=0 }`;
  assert.deepEqual(['LoadState=loaded', 'LoadState=not-found', broken, `${broken}\\nActiveState=active`].map(check), [
    undefined,
    'db.service',
    'db.service',
    undefined,
  ]);
});

test('the replicas, the CPU type and the used memory of HA guests', () => {
  const nowS = Math.floor(Date.now() / 1000);
  const files = {
    'ha/resources.cfg': 'vm: 100\n\nct: 101\n',
    'storage.cfg': 'zfspool: tank\n\tpool rpool/data\n',
    'replication.cfg': 'local: 100-0\n\ttarget db2\n\nlocal: 101-0\n\ttarget db2\n',
    'nodes/db1/qemu-server/100.conf': 'cpu: x86-64-v3\nscsi0: tank:vm-100-disk-1,size=1G\n',
    'nodes/db1/lxc/101.conf': 'memory: 8192\nrootfs: tank:subvol-101-disk-0,size=1G\n',
    'nodes/db2/lrm_status': '',
    '.rrd': `pve-storage-9.0/db2/tank:${nowS}:9:1\npve-vm-9.0/101:9:web:running:0:${nowS}:2:0.1:${2 ** 33}:${100 * 2 ** 20}:9\n`,
  };
  for (const [path, text] of Object.entries(files)) write(`etc/pve/${path}`, text);
  symlinkSync('nodes/db2', join(root, 'etc/pve/local'));
  imitate('zfs', 'rpool/data/vm-100-disk-10\nrpool/data/subvol-101-disk-0');
  const printed = run(HA_TIES_SHELL);
  const ties = readHaTies(printed);
  assert.deepEqual([ties['vm:100']?.needs?.cpu, ties['ct:101']?.needs?.memory.least], ['x86-64-v3', 128 * 2 ** 20]);
  assert.deepEqual(readGuestMeans(printed).files, { 'tank:vm-100-disk-1': false, 'tank:subvol-101-disk-0': true });
  write('bin/zfs', '#!/bin/sh\nexit 1\n');
  assert.deepEqual(readGuestMeans(run(HA_TIES_SHELL)).files, {});
});

test('the equal scores of Pacemaker 3.0.0, which prints bullets, and of 2.1.5', () => {
  // These lines are from the output of the real crm_simulate.
  const printed = `  * pcmk__primitive_assign: a allocation score on hp1: -INFINITY
  * pcmk__primitive_assign: a allocation score on hp2: 0
  * pcmk__primitive_assign: a allocation score on hp3: 0
  * pcmk__primitive_assign: p allocation score on hp2: 0
  * pcmk__primitive_assign: p allocation score on hp3: 20
  * db:0 promotion score on hp2: 5
  * db:1 promotion score on hp3: 5
  * Start      a       (                        hp2 )
  * Start      p       (                        hp3 )
  * Promote    db:0    ( Unpromoted -> Promoted hp2 )`;
  for (const text of [printed, printed.replaceAll('  * ', '')])
    assert.deepEqual(
      readTransition(run(`printed=${quote(text)}; ${PRINT_SUMMARY}`)).ties,
      ['a', 'db'].map((resource) => ({ resource, nodes: ['hp2', 'hp3'] })),
    );
});

test('a fence agent is a fabric agent by its own declaration', () => {
  const agents = {
    fence_array: 'device_opt = ["ipaddr", "fabric_fencing"]',
    fence_site: '<action name="on" on_target="1" automatic="1"/>',
    fence_pdu: '<action name="on" automatic="0"/>',
  };
  for (const [name, text] of Object.entries(agents)) write(`usr/sbin/${name}`, text);
  const devices = [...Object.keys(agents), 'fence_missing'].map(
    (type) => `<primitive id="${type}" class="stonith" type="${type}"/>\n`,
  );
  write('var/lib/pacemaker/cib/cib.xml', devices.join(''));
  assert.deepEqual(readResourceSupport(run(RESOURCE_SUPPORT_SHELL)).fabricAgents, ['fence_array', 'fence_site']);
});

test('the journal is asked for the boots only within a week of the last one', () => {
  write('run/systemd/system/unit', '');
  imitate('journalctl', '-1 5f0c Mon 2026-01-05 09:00:00 UTC Tue 2026-01-06 10:00:00 UTC');
  const counts = [6, 8].map((days) => {
    imitate('ps', ` ${days * 86_400}`);
    return readBoots(run(BOOTS_SHELL)).past.length;
  });
  assert.deepEqual(counts, [1, 0]);
});
