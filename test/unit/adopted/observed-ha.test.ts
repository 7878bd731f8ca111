/** Runs the questions about the CIB and the guests on files in a folder, and checks what the observation makes of them. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { valueOf, statusOf } from '../../../agent/core/health/observation/observation.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import { pickQuestions } from '../../../agent/core/read-host/observation/questions.ts';
import { READ_CIB, summarizeCib } from '../../../agent/core/pacemaker/read-cib.ts';
import { facts, observe, pacemaker, proxmox, said } from './recorded-cluster.ts';

const CIB_PATH = 'var/lib/pacemaker/cib/cib.xml';

/** The standby attributes are as cibadmin 2.1.5 printed them after crm_attribute had set them. The rest is written by hand. */
const CONFIGURATION = `<configuration>
  <crm_config><cluster_property_set id="o"><nvpair id="c" name="cluster-name" value="payroll"/></cluster_property_set></crm_config>
  <nodes>
    <node id="1" uname="a">
      <instance_attributes id="nodes-1">
        <nvpair id="nodes-1-standby" name="standby" value="on"/>
        <nvpair id="nodes-1-ringmaster-standby" name="ringmaster-standby" value="on"/>
      </instance_attributes>
    </node>
    <node id="2" uname="b"/>
    <node id="4" uname="d">
      <instance_attributes id="nodes-4">
        <nvpair id="nodes-4-standby" name="standby" value="TRUE"/>
      </instance_attributes>
    </node>
  </nodes>
  <resources>
    <primitive id="fence" class="stonith" type="fence_ipmilan">
      <instance_attributes id="f"><nvpair id="f-1" name="password" value="secret-1"/><nvpair id="f-2"
        value='secret-2' name="passwd"/></instance_attributes>
    </primitive>
    <!-- secret-4 <nvpair id="secret-5" name="ip" value="secret-6"/>
         secret-7 -->
    <bundle id="shop" description="secret-8 id='secret-9' > secret-10">
      <podman image="ann:secret-11@registry/shop" options="-e DB_PASSWORD=secret-12" run-command = '/bin/shop id="secret-13"'/>
    </bundle>
  </resources>
  <alerts><alert id="a" path="/bin/true"><recipient id="r" value="https://example.org/secret-3"/></alert></alerts>
</configuration>`;
const ON_DISK = `<cib epoch="1">${CONFIGURATION}</cib>`;
const RUNNING = `<cib epoch="2">${CONFIGURATION}<status><node_state id="3">
  <transient_attributes id="3">
    <instance_attributes id="status-3">
      <nvpair id="status-3-standby" name="standby" value="on"/>
    </instance_attributes>
  </transient_attributes>
  <lrm id="3"><lrm_resources><lrm_resource id="fence"><lrm_rsc_op id="x"/></lrm_resource></lrm_resources></lrm>
</node_state></status></cib>`;

/** A folder with these files. Those in bin/ replace the programs of this machine. */
function hostWith(t: TestContext, files: Readonly<Record<string, string>>) {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-observed-'));
  t.after(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text, { mode: 0o755 });
  };
  for (const [path, text] of Object.entries({ 'bin/pidof': 'exit 1', ...files })) write(path, text);
  const run = (script: string): Answer & { kind: 'said' } => {
    const env = { PATH: `${root}/bin:${process.env['PATH']}`, RINGMASTER_ROOT: root };
    const { status, stdout } = spawnSync('sh', ['-c', script], { env, encoding: 'utf8' });
    return { kind: 'said', code: status ?? 1, text: stdout };
  };
  return { root, write, run };
}

const commandOf = (name: string): string => pickQuestions(name)[0]?.command ?? assert.fail(name);
const withPacemaker = (cibadmin: string) => ({ 'bin/pidof': 'echo 7', 'bin/cibadmin': cibadmin, [CIB_PATH]: ON_DISK });

test('the CIB comes from a running Pacemaker, and otherwise from the disk', (t) => {
  const epochOn = (files: Record<string, string>) => /epoch="(\d)"/.exec(hostWith(t, files).run(READ_CIB).text)?.[1];
  assert.equal(epochOn(withPacemaker(`cat <<'END'\n${RUNNING}\nEND`)), '2');
  assert.equal(epochOn(withPacemaker('echo \'<cib epoch="3"\'; exit 102')), '1');
  assert.equal(epochOn({ [CIB_PATH]: ON_DISK }), '1');
  assert.equal(observe({ cib: hostWith(t, {}).run(commandOf('cib')) }).observation.cib.state, 'absent');
});

test('Pacemaker has a standby of the app, of an administrator, and until a reboot. No password leaves the host', (t) => {
  const cib = hostWith(t, withPacemaker(`cat <<'END'\n${RUNNING}\nEND`)).run(commandOf('cib'));
  assert.doesNotMatch(cib.text, /secret|lrm/);
  assert.match(cib.text, /<bundle id="shop">\n<podman\/>/);
  const standby = valueOf(observe({ ...pacemaker(), cib }).observation.standby);
  assert.deepEqual(
    standby?.map(({ isForeign, nodeId }) => `${nodeId} ${isForeign}`),
    ['1 false', '4 true', '3 true'],
  );
});

test('a damaged tag of the CIB shows no password, and the CIB still counts as damaged', (t) => {
  const cib = hostWith(t, { [CIB_PATH]: ON_DISK.replace('secret-1"', 'secret-1') }).run(commandOf('cib'));
  assert.doesNotMatch(cib.text, /secret/);
  assert.throws(() => summarizeCib(cib.text), /not valid XML/);
});

test('the CIB on the disk does not tell the standby, but still names the cluster of a host without corosync.conf', (t) => {
  const cib = hostWith(t, withPacemaker('exit 102')).run(commandOf('cib'));
  const host = observe({ ...pacemaker(), cib, key: '0123456789ab' });
  assert.deepEqual(
    [host.observation.standby.state, statusOf(host.observation)?.clusterName],
    ['unreadable', 'payroll'],
  );
  assert.equal(statusOf(observe({ cib, key: 'missing' }).observation), null);
});

test('Proxmox VE has the requests for maintenance in the status of its manager', () => {
  const standbyIn = (status: string) =>
    valueOf(facts('db1', { ...proxmox(), 'ha-manager': said(status) }).observation.standby);
  // flush_master_status in src/PVE/HA/Manager.pm writes this field.
  assert.deepEqual(standbyIn('{"node_request":{"db1":{},"db2":{"maintenance":1}}}'), [
    { nodeId: 2, sinceMs: null, by: null },
  ]);
  assert.deepEqual(standbyIn(''), []);
  assert.equal(standbyIn('{"node_req'), null);
});

/** The files are written by hand after qemu-server, pve-container and pve-common. */
test('a guest runs while it has a process, and is leaving only while its migration runs', async (t) => {
  const task = (vmid: number): string => `UPID:db1:0000A1B2:0001C2D3:6A000000:qmigrate:${vmid}:root@pam:`;
  const { root, run, write } = hostWith(t, {
    'sys/fs/cgroup/lxc/200/cgroup.events': 'populated 1\nfrozen 0\n',
    'sys/fs/cgroup/lxc/201/cgroup.events': 'populated 0\nfrozen 0\n',
    'var/log/pve/tasks/active': `${task(100)} 0\n${task(101)} 1 6A000010 WARNINGS: 1\n${task(102)} 1 6A000010 OK\n`,
  });
  const start = async (name: string): Promise<string> => {
    const qemu = spawn('sh', ['-c', 'echo; read -r _', 'kvm', '-pidfile', `/var/run/qemu-server/${name}.pid`]);
    t.after(() => qemu.kill());
    await once(qemu.stdout, 'data');
    return `${qemu.pid}\n`;
  };
  // The storage daemon of a VM and the probe for CPU flags have their pid files in the same folder.
  for (const name of ['100', 'qsd-103', '-1']) write(`run/qemu-server/${name}.pid`, await start(name));
  // 101 has lost its pid file. 102 and 104 were killed, and their pids have gone to another program and to another VM.
  const pid = await start('101');
  write('sys/fs/cgroup/qemu.slice/101.scope/cgroup.procs', pid);
  write('run/qemu-server/102.pid', `${process.pid}\n`);
  write('run/qemu-server/104.pid', pid);
  const guests = run(commandOf('guests').replaceAll(/(?<=[ '])\/(?=run|sys|var)/g, `${root}/`));
  assert.deepEqual(valueOf(observe({ ...proxmox(), guests }).observation.guests), {
    running: ['vm:100', 'vm:101', 'ct:200'],
    leaving: ['vm:100'],
  });
});
