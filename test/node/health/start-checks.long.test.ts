/** Runs the tests of whether a resource could start, with the real crm_resource and agents. They read a file in place of a cluster. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { readStartChecks, START_CHECKS_SHELL } from '../../../agent/core/read-host/observation/start-checks.ts';
import { runProgram } from '../../../agent/os/run-program.ts';

const canRun = existsSync('/usr/sbin/crm_resource') && process.getuid?.() === 0;

function primitive(id: string, agent: string, values: Readonly<Record<string, string>> = {}, rule = ''): string {
  const [provider, type] = agent.split(':');
  const pairs = Object.entries(values).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>\n`,
  );
  return `<primitive id="${id}" class="ocf" provider="${provider}" type="${type}">
<instance_attributes id="${id}-values">\n${rule}${pairs.join('')}</instance_attributes>\n</primitive>\n`;
}

describe('the tests of a start', { skip: !canRun && 'needs root and pacemaker-cli-utils' }, () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-starts-'));
  const data = join(root, 'data');
  for (const folder of ['var/lib/pacemaker/cib', 'bin', 'data']) mkdirSync(join(root, folder), { recursive: true });
  after(() => rmSync(root, { recursive: true }));

  /** `before`: commands for the mount namespace around the test, which stands for the node. */
  async function ask(resources: string, before = ''): Promise<string> {
    const empty = await runProgram('/usr/sbin/cibadmin', ['--empty']);
    writeFileSync(
      join(root, 'var/lib/pacemaker/cib/cib.xml'),
      empty.replace('<resources/>', `<resources>\n${resources}</resources>`),
    );
    const script = `PATH=$PATH:/usr/sbin\n${before}\n${START_CHECKS_SHELL}`;
    return runProgram('unshare', ['--mount', 'sh', '-c', script], {
      env: { RINGMASTER_ROOT: root },
      timeoutMs: 60_000,
    });
  }

  test('the real agent passes, names what is missing, and creates no directory', async () => {
    const checkWith = async (values: Readonly<Record<string, string>>) =>
      readStartChecks(await ask(primitive('job', 'heartbeat:anything', values)))?.['job'];
    assert.equal((await checkWith({ binfile: '/bin/true' }))?.state, 'passed');
    assert.deepEqual(await checkWith({ binfile: '/opt/gone' }), {
      state: 'failed',
      command: 'crm_resource --validate --resource job',
      said: 'binfile /opt/gone does not exist or is not executable by root.',
    });
    assert.equal((await checkWith({ binfile: '/bin/true', logfile: `${data}/logs/job.log` }))?.isHindered, true);
    assert.deepEqual(readdirSync(data), []);
  });

  test('clones, resources with rules or tracing, and agents that need devices are not asked', async () => {
    const values = { binfile: '/opt/gone' };
    const rule = '<rule id="r" score="1"><expression id="e" attribute="#uname" operation="eq" value="a"/></rule>\n';
    const resources = [
      `<clone id="all">\n${primitive('cloned', 'heartbeat:anything', values)}</clone>\n`,
      primitive('ruled', 'heartbeat:anything', values, rule),
      primitive('traced', 'heartbeat:anything', { ...values, trace_ra: '1' }),
      primitive('volumes', 'heartbeat:LVM-activate'),
      primitive('first', 'heartbeat:anything', values).replaceAll('primitive', 'template'),
      '<primitive id="derived" template="first"/>\n',
    ];
    assert.deepEqual(Object.keys(readStartChecks(await ask(resources.join(''))) ?? {}), ['derived']);
  });

  test("a site's own agent gets no writable file, network, device or shared storage, and its passwords stay", async () => {
    const name = `ringmaster-start-test-${process.pid}`;
    const files = [root, '/run', '/var/log', '/dev/shm'].map((folder) => join(folder, name));
    const agent = `#!/bin/sh
mount -o remount,bind,rw "$(findmnt -no TARGET -T ${root})" 2>/dev/null
touch ${files.join(' ')}
echo 'The password is hunter2'
echo "ocf-exit-reason:$(grep -c : /proc/net/dev) interface, $(find /dev -type b | wc -l) disks, $(ls ${data} | wc -l) shared files"
exit 5`;
    writeFileSync(join(root, 'bin/crm_resource'), agent, { mode: 0o755 });
    const printed = await ask(
      primitive('data', 'heartbeat:Filesystem', { directory: data }) + primitive('shop', 'site:Shop'),
      `PATH=${root}/bin:$PATH; mount -t tmpfs shared ${data} && touch ${data}/file || exit`,
    );
    const { isCustom, said } = readStartChecks(printed)?.['shop'] ?? {};
    assert.deepEqual([isCustom, said], [true, '1 interface, 0 disks, 0 shared files']);
    assert.doesNotMatch(printed, /hunter2/);
    assert.deepEqual(files.filter(existsSync), []);
  });
});
