import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { observeAgent } from '../../../agent/core/health/observation/from-agent.ts';
import { askScript, readSections, type Answer } from '../../../agent/core/tool-output/sections.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import { bootOf, listUnread, diskConfOf, isActive } from '../../../agent/core/repair/host.ts';
import { COMMAND_PREAMBLE } from '../../../agent/core/repair/script.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import {
  listLookupQuestions,
  listStateQuestions,
  OF_UNWATCHED,
} from '../../../electron/host/drivers/repair/questions.ts';
import { readRepairFacts, completeObservation } from '../../../electron/host/drivers/repair/read-evidence.ts';
import { readCib, readPveStore } from '../../../electron/host/drivers/repair/read-stores.ts';
import { Cabling } from '../../../electron/simulator/cabling.ts';
import { Machine } from '../../../electron/simulator/machine/machine.ts';
import { observe } from '../adopted/recorded-cluster.ts';
import { report } from '../app/node-reports.ts';
import { FAULTS, SimulatedCluster } from './simulated-cluster.ts';

const LOGIN = { id: 'a', isLive: true, sshArguments: [], needsSudo: false };

test('an answer that did not come is a gap, and a missing file is none', () => {
  const units =
    'Id=corosync.service\nLoadState=masked\nUnitFileState=masked-runtime\n\nId=pacemaker.service\nLoadState=not-found\n';
  const facts = observe({ system: 'n1 systemd', running: 'corosync', units, cmap: { kind: 'late' } });
  const answers = new Map<string, Answer>([['key-file', { kind: 'late' }]]);
  const { observation } = facts;
  const host = {
    ...LOGIN,
    observation,
    ...readRepairFacts({ answers, asked: ['key-file', 'whole-cib'], observation, report: null }),
  };
  assert.deepEqual(
    [isActive(host, 'corosync'), bootOf(host, 'corosync'), isActive(host, 'pacemaker')],
    [true, 'masked', null],
  );
  assert.match(listUnread(host).join('\n'), /^Could not read the authkey \(timed out\).*\nCould not read the CIB /);
});

test('a CIB is compared by resources, constraints and properties, without their values', () => {
  const cib = (password: string, version: string): string => `<cib epoch="7" admin_epoch="2"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="v" name="dc-version" value="${version}"/><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<resources><primitive id="power" class="stonith"><instance_attributes id="i"><nvpair id="p" name="password" value="${password}"/></instance_attributes></primitive>
<group id="g"><primitive id="web" class="ocf"/></group></resources>
<constraints><rsc_location id="near" rsc="web"/></constraints></configuration><status/></cib>`;
  const first = readCib(cib('secret', '2'));
  const second = readCib(cib('other', '3'));
  assert.ok(first && second);
  const { counter, entries, generation } = first.store;
  assert.deepEqual(
    [generation, counter, first.ha.hasFencing, first.ha.resources],
    [2, 7, false, [{ id: 'web', nodes: [] }]],
  );
  assert.deepEqual(
    [...entries.keys()],
    ['property stonith-enabled', 'resource power', 'resource g', 'resource web', 'constraint near'],
  );
  assert.deepEqual(
    [...entries].flatMap(([name, { stamp }]) => (second.store.entries.get(name)?.stamp === stamp ? [] : name)),
    ['resource power'],
  );
  assert.doesNotMatch(JSON.stringify([...entries]), /secret/);
});

test('a node that runs only a bundle has its resources stopped with a confirmation', () => {
  const cib = `<cib epoch="7"><configuration><resources><bundle id="shop"><podman image="httpd"/>
<primitive id="httpd" class="ocf"/></bundle></resources></configuration></cib>`;
  // The primitive runs on the bundle's guest node.
  const state = { isFenceDevice: false, isClone: false, needsPromotion: false, isWanted: true, isManaged: true };
  const resources = Object.entries({ httpd: 'shop-0', 'shop-podman-0': 'n3' }).map(([id, node]) => ({
    ...state,
    id,
    state: 'running' as const,
    nodes: [node],
    promotedOn: [],
  }));
  const monitor = { dc: 'n3', isQuorate: false, isPaused: false, nodes: [], resources };
  const cluster = new SimulatedCluster('pacemaker', 3);
  FAULTS['other key'](cluster, cluster.node(2));
  const evidence = cluster.evidence(() => ({ ha: readCib(cib)?.ha ?? null, pacemaker: monitor }));
  assert.match(cluster.plan({}, evidence).confirmations[0]?.text ?? '', /restarts on n3, which stops shop there/);
});

test('the HA resources of Proxmox VE are read with their nodes', () => {
  const file = (path: string, content: string): string => `file ${path}\n${content.replace(/^/gm, ' ')}\n`;
  const status = JSON.stringify({ service_status: { 'vm:100': { node: 'n2', state: 'started' } } });
  const output = `counter 940\n${file('ha/resources.cfg', 'vm: 100\n\tstate started\n\nct: 101\n\tstate disabled\n')}${file('ha/manager_status', status)}`;
  assert.deepEqual(readPveStore(output)?.ha, {
    resources: [{ id: 'vm:100', nodes: ['n2'] }],
    hasFencing: true,
  });
});

test('the simulated shell of the demo answers the questions, and runs the steps that replace files', async () => {
  const machine = new Machine(new Cabling(() => true), {
    id: nodeId(1),
    hostname: 'n2',
    addresses: ['192.0.2.2'],
    cards: ['eth0'],
    agentVersion: '1',
    files: {},
    // A program that does not exit would keep its question waiting for the whole time limit.
    agent: async ({ process }) => process.exit(1),
  });
  machine.boot();
  const run = async (script: string, input = ''): Promise<string> => {
    const started = machine.start(['sh', '-c', `${COMMAND_PREAMBLE}\n${script}`], {}) ?? assert.fail();
    started.stdin.end(input);
    const [stdout, stderr] = await Promise.all([text(started.stdout), text(started.stderr)]);
    assert.deepEqual([(await started.ended).code, stderr], [0, ''], `${script}\n${stdout}`);
    return stdout;
  };
  const cluster = new SimulatedCluster('agent', 2);
  const key = 'k'.repeat(256);
  cluster.node(0).key = key;
  Object.assign(cluster.node(1), { key: null, disk: 'broken' });
  await run('mkdir -p /etc/corosync && printf broken > /etc/corosync/corosync.conf');
  // This machine has no agent to hand the file to. e2e/demo/demo-repair runs that command.
  const { steps } = cluster.plan({}, { ...cluster.evidence(), kind: 'plain', dialect: 'bundled' });
  for (const { action, command, where } of steps)
    if (where === 'n2' && /^(back-up|copy-key|check-file|install-file)$/.test(action.kind))
      await run(command, Buffer.from(key).toString('base64'));
  assert.equal(await run('cat /backups/corosync.conf /etc/corosync/authkey'), `broken${key}`);

  const questions = [
    ...OF_UNWATCHED,
    ...listStateQuestions({ kind: 'agent', dialect: 'bundled' }),
    ...listLookupQuestions({
      keyFile: '/etc/corosync/authkey',
      names: ['n1'],
      silentAddresses: ['192.0.2.1'],
      qnetd: null,
    }),
  ];
  const answers = readSections(await run(askScript(questions, '=mark=', 20)), '=mark=');
  const own = report({ local: 2 });
  const observation = completeObservation(observeAgent(own, 0), answers, own.clockMs);
  const host = {
    ...LOGIN,
    observation,
    ...readRepairFacts({ answers, asked: questions.map(({ name }) => name), observation, report: own }),
  };
  assert.deepEqual(
    [listUnread(host), diskConfOf(host), host.key?.bytes, host.respondingAddresses],
    [[], cluster.conf, 256, []],
  );
  assert.equal(valueOf(observation.keyDigest), host.key?.digest);
});
