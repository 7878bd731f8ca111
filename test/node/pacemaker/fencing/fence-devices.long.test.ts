/**
 * Tests fence devices with Debian's fence_ipmilan against OpenIPMI's simulator, and with Pacemaker's own tools on a file. The file
 * runs itself again in namespaces of its own, which have only loopback and end with it.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { storeDevices, tryDevices } from '../../../../agent/changes/ha/set-up-fencing.ts';
import { readFencing } from '../../../../agent/changes/ha/typed-fencing.ts';
import { lengthenWait, setWait } from '../../../../agent/changes/ha/watchdog-wait.ts';
import { until } from '../../../../agent/os/wait.ts';
import { askDevice, deviceTrier, fenceParameters } from '../../../../agent/pacemaker/fencing/ask-device.ts';
import { fencingOfNewNode } from '../../../../agent/core/pacemaker/fencing/node-devices.ts';
import { fencingTimes } from '../../../../agent/core/conf/watchdogs/times.ts';
import { presentConfiguration, putIntoConfiguration, setProperty } from '../../../../agent/pacemaker/pacemaker.ts';
import { runToolWell } from '../../../../agent/pacemaker/run-command.ts';
import { deviceXml } from '../../../../agent/core/pacemaker/written.ts';
import { TrialHost } from '../../../../electron/host/drivers/adopted/trial/trial-host.ts';
import { storeStep } from '../../../../electron/host/drivers/pacemaker/fence-devices/cib-steps.ts';
import type { SshConnection } from '../../../../electron/host/ssh/connection.ts';
import { fieldsOf, USUAL_PARAMETERS } from '../../../../renderer/features/ha/fence-fields.ts';
import { confOf } from '../../../unit/ha/sbd-cluster.ts';
import { whyNoNamespaces } from '../../namespaces.ts';
import { writeIpmiSim } from './ipmi-sim.ts';

const PASSWORD = "s<ec&'t";

function suite(): void {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-ipmi-'));
  const addresses = ['127.0.0.11', '127.0.0.12'];
  const login = { lanplus: '1', cipher: '3', username: 'admin', password: PASSWORD };
  const part = { askDevice, installFenceAgent: () => Promise.resolve(), ownController: () => Promise.resolve(null) };
  const reached = ['pve1', 'pve2'].map((name) => ({ name, part }));
  const tried = (typed: string) => {
    const read = readFencing(['fence_ipmilan', ...typed.split(' ')]);
    assert.ok(read.ok && read.value.kind === 'agent');
    return tryDevices(reached, { ...read.value, options: { ...login, ...read.value.options } }, () => undefined);
  };
  const stored = async (id: string): Promise<Record<string, string>> =>
    Object.fromEntries((await presentConfiguration()).primitives.find((one) => one.id === id)?.options ?? []);

  before(async () => {
    execFileSync('ip', ['link', 'set', 'lo', 'up']);
    process.env['CIB_file'] = join(folder, 'cib.xml');
    writeFileSync(join(folder, 'cib.xml'), await runToolWell('cibadmin', ['--empty']));
    for (const address of addresses) {
      const own = join(folder, address);
      mkdirSync(own);
      const [program, ...args] = writeIpmiSim(own, address, PASSWORD);
      // The last request is the power state.
      watch(join(own, 'requests'), () =>
        writeFileSync(join(own, 'power'), readFileSync(join(own, 'requests'), 'utf8').trim().slice(-1)),
      ).unref();
      spawn(program, args, { stdio: 'ignore' }).unref();
    }
    for (const ip of addresses) {
      const isOn = async (): Promise<boolean> =>
        (await askDevice('fence_ipmilan', 'pve1', { ...login, ip })).power === 'on';
      assert.ok(await until(isOn, 20_000, 200), `no controller answers at ${ip}`);
    }
  });
  after(() => rmSync(folder, { recursive: true }));

  void test("the fields of a device come from its agent's metadata, and name no flag", async () => {
    for (const [agent, usual] of Object.entries(USUAL_PARAMETERS)) {
      const described = (await fenceParameters(agent)) ?? assert.fail(`${agent} is not installed`);
      for (const { kind, name } of usual)
        assert.equal(described.find((one) => one.name === name)?.kind, kind, `${name} of ${agent}`);
      for (const { hint } of fieldsOf(described, false)) assert.doesNotMatch(hint, /(^|\W)--?[a-z]/i);
    }
    const first = fieldsOf((await fenceParameters('fence_ipmilan')) ?? [], false).filter(
      ({ place }) => place !== 'more',
    );
    assert.deepEqual(
      first.map(({ name, place }) => `${name} ${place}`),
      ['ip node', 'username all', 'password all', 'lanplus all'],
    );
    assert.equal(await fenceParameters('fence_none'), null);
  });

  void test('one controller for all nodes is refused, also with a plug for each', async () => {
    for (const plugs of ['', ' pve1:plug=1 pve2:plug=2'])
      await assert.rejects(
        tried(`ip=127.0.0.11${plugs}`),
        /the fence devices of pve1 and pve2 control the same machine/,
      );
  });

  void test('a device that names a new node counts only when it answers, and not with the machine of a member', async () => {
    const verdict = async (list: string, more: Readonly<Record<string, string>> = {}): Promise<string> => {
      const options = new Map(Object.entries({ ...login, ip: '127.0.0.12', pcmk_host_list: list, ...more }));
      const primitives = [{ id: 'bmc', agent: 'stonith:fence_ipmilan', options, meta: new Map(), group: null }];
      const configuration = { properties: new Map(), primitives, rules: [] };
      const found = await fencingOfNewNode(configuration, 'pve2', ['pve1'], deviceTrier(['pve1']));
      return found.kind === 'none' ? found.faults.join() : found.kind;
    };
    assert.equal(await verdict('pve2'), 'present');
    assert.match(await verdict('pve2', { password: 'wrong' }), /^bmc: the device that fences pve2 is not responding/);
    for (const list of ['pve1 pve2', ''])
      assert.match(await verdict(list), /^the fence device bmc controls the same machine/);
  });

  void test('a controller for each node is accepted, and the stored options switch the right machine off', async () => {
    await storeDevices(await tried('pve1:ip=127.0.0.11 pve2:ip=127.0.0.12'));
    // Pacemaker 3.0.1 adds plug and nodename (make_args in lib/fencing/st_actions.c).
    const options = { ...(await stored('fence-pve2')), plug: 'pve2', nodename: 'pve2', power_wait: '0', action: 'off' };
    const lines = Object.entries(options).filter(([name]) => !name.startsWith('pcmk_'));
    await runToolWell('/usr/sbin/fence_ipmilan', [], lines.map((pair) => `${pair.join('=')}\n`).join(''));
    await assert.rejects(tried('pve1:ip=127.0.0.11 pve2:ip=127.0.0.12'), /the device reports pve2 as off/);
  });

  void test('a wrong password is refused', async () => {
    await assert.rejects(tried('password=wrong pve1:ip=127.0.0.11 pve2:ip=127.0.0.12'), /pve1 is not responding/);
  });

  void test('a plug of an earlier release moves into pcmk_host_map', async () => {
    const device = { node: 'pve3', agent: 'fence_apc', options: { port: '8' } };
    const earlier = deviceXml({ ...device, options: { former: '7' } }).replaceAll('former', 'port');
    await putIntoConfiguration({ resources: [earlier] });
    await storeDevices([device]);
    assert.deepEqual(await stored('fence-pve3'), {
      pcmk_host_map: 'pve3:8',
      pcmk_host_list: 'pve3',
      pcmk_host_check: 'static-list',
    });
  });

  void test('a value that Pacemaker changes is noticed', async () => {
    const device = { node: 'pve4', agent: 'fence_ipmilan', options: { password: 'a\tb' } };
    await assert.rejects(storeDevices([device]), /Pacemaker did not store password as entered/);
  });

  void test('the step of the app restores the former devices, also in an opt-in cluster', async () => {
    const ssh: Pick<SshConnection, 'exec'> = {
      async exec(script, input) {
        const { status, stderr, stdout } = spawnSync('sh', ['-c', script], {
          encoding: 'utf8',
          input: input as Buffer,
        });
        return { code: status ?? 1, stdout, stderr };
      },
    };
    await setProperty('symmetric-cluster', 'false');
    const former = await presentConfiguration();
    const devices = ['pve1', 'pve5'].map((node) => ({ node, agent: 'fence_redfish', options: { password: PASSWORD } }));
    const step = storeStep(new TrialHost('pve1', 1, ssh as SshConnection), devices, former);
    const context = { log: () => undefined, passwords: {} };
    await step.run(context);
    assert.deepEqual(await stored('fence-pve1'), { ...(await stored('fence-pve5')), pcmk_host_list: 'pve1' });
    assert.match(await runToolWell('cibadmin', ['--query', '--scope', 'constraints']), /fence-pve5-allowed/);
    await step.undo?.run(context);
    assert.deepEqual(await presentConfiguration(), former);
  });

  void test('the wait for a watchdog is only lengthened, and only where Pacemaker has one', async () => {
    const times = (askedS: number) => fencingTimes({ conf: confOf(3), askedS });
    const waits = async (): Promise<string> => {
      const { properties } = await presentConfiguration();
      return ['stonith-watchdog-timeout', 'stonith-timeout'].map((name) => properties.get(name)).join();
    };
    await lengthenWait(times(35));
    assert.equal(await waits(), ',');
    await setWait(times(14));
    assert.equal(await waits(), '28s,69s');
    for (const seconds of [35, 14]) await lengthenWait(times(seconds));
    assert.equal(await waits(), '70s,93s');
  });
}

if (process.argv.includes('inside')) void describe('fence devices', suite);
else
  void test('fence_ipmilan and the tools of Pacemaker', { skip: whyNoNamespaces }, () => {
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    const args = [
      '--net',
      '--pid',
      '--kill-child',
      process.execPath,
      '--test-reporter=tap',
      import.meta.filename,
      'inside',
    ];
    const { status, stderr, stdout } = spawnSync('unshare', args, {
      encoding: 'utf8',
      env,
      timeout: 120_000,
      killSignal: 'SIGKILL',
    });
    assert.equal(status, 0, stdout + stderr);
    assert.match(stdout, /^# pass 9$/m);
  });
