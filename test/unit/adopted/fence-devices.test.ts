/** The plan for the fence devices of a Pacemaker cluster, against hosts whose fence agent is invented. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deviceXml } from '../../../agent/core/pacemaker/written.ts';
import { findSecrets } from '../../../electron/host/command-scope.ts';
import { TrialHost } from '../../../electron/host/drivers/adopted/trial/trial-host.ts';
import { planFenceDevices } from '../../../electron/host/drivers/pacemaker/fence-devices/plan-devices.ts';
import { readPresentFencing } from '../../../electron/host/drivers/pacemaker/fence-devices/present-fencing.ts';
import { listSbdRecipes } from '../../../electron/host/drivers/pacemaker/fence-devices/sbd-commands.ts';
import type { SshConnection } from '../../../electron/host/ssh/connection.ts';

const PASSWORD = 'hunter2';
const METADATA = '<resource-agent><parameter name="ip"/><parameter name="password"/></resource-agent>';

/** Its agent repeats a wrong password in the error, as a careless one would. */
function inventHost(name: string, index: number): TrialHost {
  const ssh: Pick<SshConnection, 'exec'> = {
    async exec(script, stdin) {
      assert.doesNotMatch(script, /hunter/);
      const input = Buffer.isBuffer(stdin) ? stdin.toString() : '';
      const password = /^password=(.*)$/m.exec(input)?.[1] ?? PASSWORD;
      if (password !== PASSWORD) return { code: 1, stdout: '', stderr: `cannot log in with ${password}` };
      return { code: 0, stdout: input.includes('action=metadata') ? METADATA : 'fence_ipmilan\nipmitool', stderr: '' };
    },
  };
  return new TrialHost(name, index + 1, ssh as SshConnection);
}

const pairs = (values: Readonly<Record<string, string>>): string =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`)
    .join('');

const foreign = (id: string, options: Readonly<Record<string, string>>, type = 'fence_ipmilan'): string =>
  `<primitive id="${id}" class="stonith" type="${type}"><instance_attributes>${pairs(options)}</instance_attributes></primitive>`;

interface Scene {
  readonly nodes?: readonly string[];
  readonly properties?: Readonly<Record<string, string>>;
  readonly featureSet?: string;
  readonly resources?: string;
  readonly topology?: string;
  readonly password?: string;
}

const readPresent = ({
  featureSet = '3.20.1',
  nodes = ['n1', 'n2'],
  properties = {},
  resources = '',
  topology = '',
}: Scene) =>
  readPresentFencing(
    `<cib crm_feature_set="${featureSet}"><configuration><crm_config><cluster_property_set>${pairs(properties)}</cluster_property_set></crm_config>
<resources>${resources}</resources><fencing-topology>${topology}</fencing-topology></configuration></cib>`,
    nodes.map((name, index) => ({ name, nodeId: index + 1 })),
  );

async function plan(scene: Scene) {
  const { nodes = ['n1', 'n2'], password = PASSWORD } = scene;
  const nodeOptions = Object.fromEntries(nodes.map((node) => [node, { ip: `bmc-${node}` }]));
  const request = { kind: 'agent', agent: 'fence_ipmilan', options: { password }, nodeOptions } as const;
  const { checks, configure } = await planFenceDevices(nodes.map(inventHost), request, readPresent(scene));
  return {
    failures: checks.flatMap(({ detail, state }) => (state === 'fail' ? detail : [])).join('\n'),
    titles: configure.map(({ title }) => title).join('\n'),
    commands: configure.map(({ command }) => command).join('\n'),
  };
}

test('fencing is enabled last, under each name that switches it off', async () => {
  const enabled = async (properties: Record<string, string>, featureSet = '3.20.5') =>
    (await plan({ properties, featureSet })).commands.match(/\w+-enabled --update \w+/g)?.join();
  assert.equal(await enabled({}), undefined);
  assert.equal(await enabled({ 'stonith-enabled': 'false' }), 'stonith-enabled --update true');
  assert.equal(await enabled({ 'fencing-enabled': 'no', 'stonith-enabled': 'true' }), 'fencing-enabled --update true');
  assert.equal(await enabled({ 'fencing-enabled': 'true', 'stonith-enabled': 'false' }), undefined);
  assert.equal(
    await enabled({ 'fencing-enabled': 'false', 'stonith-enabled': 'false' }, '3.20.1'),
    'stonith-enabled --update true,fencing-enabled --update true',
  );
  assert.match((await plan({ properties: { 'stonith-enabled': 'false' } })).titles, /Enable fencing$/);
});

test('only two nodes without a delay get one', async () => {
  assert.match((await plan({})).commands, /--resource fence-n1 --set-parameter pcmk_delay_base --parameter-value 15s/);
  const own = deviceXml({ node: 'n2', agent: 'fence_ipmilan', options: { pcmk_delay_max: '20' } });
  for (const scene of [
    { nodes: ['n1', 'n2', 'n3'] },
    { properties: { 'priority-fencing-delay': '30s' } },
    { resources: own },
  ])
    assert.doesNotMatch((await plan(scene)).commands, /pcmk_delay/);
  const shared = foreign('pdu', { pcmk_host_map: 'n1:1;n2:2' });
  assert.match(
    (await plan({ resources: shared })).commands,
    /^crm_resource --resource pdu --set-parameter pcmk_delay_max/,
  );
});

test('a node keeps the power device of another tool, which counts in the tests', async () => {
  const withDevice = (id: string, options: Record<string, string>, type?: string) =>
    plan({ resources: foreign(id, { pcmk_host_list: 'n1', ...options }, type) });
  for (const id of ['bmc', 'fence-n1'])
    assert.match((await withDevice(id, { ip: 'bmc-n1' })).titles, /^Save fence-n2$/m);
  assert.match((await withDevice('bmc', { ip: 'bmc-n2' })).failures, /control the same machine/);
  assert.match((await withDevice('dump', {}, 'fence_kdump')).titles, /^Save fence-n1 and fence-n2$/m);
  assert.match((await withDevice('fence-n2', { ip: 'bmc-n1' })).failures, /Another resource has the name fence-n2/);
});

test('a device that the fencing levels leave out is refused', async () => {
  const level = (devices: string) => ({ topology: `<fencing-level target="n2" index="1" devices="${devices}"/>` });
  assert.match((await plan(level('dump'))).failures, /^n2 has fencing levels/);
  assert.equal((await plan(level('fence-n2'))).failures, '');
});

test("an agent's error loses the password, and the command log knows each secret option", async () => {
  assert.match((await plan({ password: 'hunter3' })).failures, /not responding: cannot log in with \*\*\*\. Check/);
  const options = { community: 'a', snmp_priv_passwd: 'b', hexadecimal_kg: 'c', username: 'd' };
  assert.deepEqual(findSecrets([{ nodeOptions: { n1: options } }]), ['a', 'b', 'c']);
});

test('the commands for sbd use the property names of the cluster, and two nodes need a disk or a QDevice', () => {
  const present = readPresent({ featureSet: '3.20.5', properties: { 'fencing-enabled': 'false' } });
  const commands = (hasQDevice: boolean): string => JSON.stringify(listSbdRecipes('pcs', present, hasQDevice));
  assert.match(commands(true), /fencing-watchdog-timeout=10","pcs property set fencing-enabled=true/);
  assert.match(commands(false), /^(?!.*watchdog).*pcmk_delay_max/);
});
