/** Runs the command that stops a guest against processes of this test, with the node's folders moved into a temporary one. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { formatGuestStops } from '../../../agent/core/repair/guests.ts';
import { COMMAND_PREAMBLE } from '../../../agent/core/repair/script.ts';

function createNode(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-guest-stop-'));
  t.after(() => rmSync(root, { recursive: true }));
  const write = (path: string, contents: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), contents, { mode: 0o755 });
  };
  const startVm = async (vmid: number, prelude = ''): Promise<ChildProcess> => {
    const pidFile = `/run/qemu-server/${vmid}.pid`;
    const vm = spawn('sh', ['-c', `${prelude} echo; read -r _`, 'kvm', '-pidfile', `/var${pidFile}`, '-daemonize']);
    t.after(() => vm.kill('SIGKILL'));
    await once(vm.stdout, 'data');
    write(pidFile, `${vm.pid}\n`);
    return vm;
  };
  const stop = async (...ids: string[]): Promise<string> => {
    const script = formatGuestStops(ids)
      .replaceAll(/ \/(?=run|sys)/g, ` ${root}/`)
      .replaceAll('TERM/10', 'TERM/1')
      .replaceAll(/timeout \d+/g, 'timeout 0.5');
    const env = { PATH: `${root}/bin:${process.env['PATH']}` };
    const shell = spawn('sh', ['-c', `${COMMAND_PREAMBLE}\n${script}`], { env, stdio: ['ignore', 'pipe', 'ignore'] });
    const [output] = await Promise.all([text(shell.stdout), once(shell, 'close')]);
    return `${shell.exitCode} ${output}`.trim();
  };
  return { root, startVm, stop, write };
}

test('a VM ends although it ignores SIGTERM, is suspended or has lost its pid file', async (t) => {
  const { root, startVm, stop, write } = createNode(t);
  const vms = await Promise.all([
    startVm(100),
    startVm(101, "trap '' TERM;"),
    startVm(102, 'trap exit TERM;'),
    startVm(103),
    startVm(1000),
  ]);
  vms[2].kill('SIGSTOP');
  rmSync(join(root, 'run/qemu-server/103.pid'));
  write('sys/fs/cgroup/qemu.slice/103.scope/cgroup.procs', `${vms[4].pid}\n${vms[3].pid}\n`);
  assert.equal(await stop('vm:100', 'vm:101', 'vm:102', 'vm:103'), '0');
  assert.deepEqual(
    vms.map(({ signalCode }) => signalCode),
    ['SIGTERM', 'SIGKILL', 'SIGKILL', 'SIGTERM', null],
  );
  assert.equal(await stop('vm:100', 'vm:101'), '0', 'it can run again');
});

test('a pid that another VM has reused is left alone', async (t) => {
  const { startVm, stop, write } = createNode(t);
  const other = await startVm(1100);
  write('run/qemu-server/100.pid', `${other.pid}\n`);
  assert.equal(await stop('vm:100'), '0');
  assert.deepEqual([other.signalCode, other.exitCode], [null, null]);
});

test('a guest that keeps its processes fails the step, and the others are still stopped', async (t) => {
  const { root, startVm, stop, write } = createNode(t);
  write('bin/lxc-stop', '#!/bin/sh\n');
  write('sys/fs/cgroup/lxc/200/cgroup.events', 'populated 1\nfrozen 0\n');
  const vm = await startVm(100);
  assert.match(await stop('ct:200', 'vm:100'), /^1 Still running after SIGKILL: ct:200\. /);
  assert.equal(readFileSync(join(root, 'sys/fs/cgroup/lxc/200/cgroup.kill'), 'utf8'), '1\n');
  assert.equal(vm.signalCode, 'SIGTERM');
  // Exit code 2 means that the process has outlived the schedule: start-stop-daemon(8).
  write('bin/start-stop-daemon', '#!/bin/sh\nexit 2\n');
  await startVm(101);
  assert.match(await stop('vm:101'), /^1 Still running after SIGKILL: vm:101\. /);
});

test('a container without processes counts as stopped, although lxc-stop hangs or fails', async (t) => {
  const { stop, write } = createNode(t);
  write('sys/fs/cgroup/lxc/200/cgroup.events', 'populated 0\nfrozen 0\n');
  for (const body of ['exec sleep 20', 'exit 2']) {
    write('bin/lxc-stop', `#!/bin/sh\n${body}\n`);
    assert.equal(await stop('ct:200', 'ct:201'), '0');
  }
});
