/** Plans rolling reboots with the answers of the real crm_simulate. Pacemaker's tools read a file in place of a cluster. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { runProgram } from '../../../agent/os/run-program.ts';
import { readStandbyForecast, standbyForecastScript } from '../../../agent/core/pacemaker/standby-forecast.ts';
import { failureScript } from '../../../agent/core/pacemaker/simulate-failure.ts';
import { CRM_MON } from '../../../agent/core/pacemaker/scheduler.ts';
import { sceneOf } from '../../unit/health/pacemaker-answers.ts';
import { readEffects, shutdownOfNode } from '../../unit/health/simulated-loss.ts';
import { ok } from '../../../agent/core/result.ts';
import type { Question } from '../../../agent/core/rolling/facts.ts';
import { makePlan } from '../../../agent/core/rolling/lead.ts';
import type { RollingRequest } from '../../../agent/core/rolling/plan.ts';
import { REQUEST } from '../../sim/rolling/runs.ts';
import { World } from '../../sim/rolling/world.ts';

let ids = 0;
const pairs = (set: string, values: Readonly<Record<string, string | number>>): string =>
  `<${set} id="n${ids++}">${Object.entries(values)
    .map(([name, value]) => `<nvpair id="n${ids++}" name="${name}" value="${value}"/>`)
    .join('')}</${set}>`;
const meta = (values: Readonly<Record<string, string | number>>): string => pairs('meta_attributes', values);
const primitive = (id: string, type: string, inside = ''): string =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="${type}">${inside}</primitive>`;
const machine = (id: string, inside = ''): string => primitive(id, 'VirtualDomain', inside);
const LIVE = (): string => meta({ 'allow-migrate': 'true' });
const likes = (id: string, node: string, score: number | string = 100): string =>
  `<rsc_location id="n${ids++}" rsc="${id}" node="${node}" score="${score}"/>`;

interface Cluster {
  readonly resources: string;
  readonly constraints?: string;
  readonly properties?: Readonly<Record<string, string>>;
  readonly stickiness?: number;
  /** The contents of each node's entry in the configuration, and its attributes in the status. */
  readonly inNode?: () => string;
  readonly attributes?: readonly Readonly<Record<string, number>>[];
}

describe(
  'a plan under Pacemaker',
  { skip: !(existsSync('/usr/sbin/crm_simulate') && process.getuid?.() === 0) && 'needs root and pacemaker-cli-utils' },
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-cib-'));
    const file = join(folder, 'cluster.xml');
    const shell = (script: string): Promise<string> =>
      runProgram('sh', ['-c', `PATH=${folder}:$PATH:/usr/sbin\n${script}`], { env: { CIB_file: file } });
    after(() => rmSync(folder, { recursive: true }));

    /** Pacemaker calls the nodes host1 and host2, and we call them pve1 and pve2. It starts the resources in a first simulation. */
    async function form({
      attributes = [],
      constraints = '',
      inNode = () => '',
      properties,
      resources,
      stickiness = 0,
    }: Cluster) {
      const [head = ''] = (await shell('cibadmin --empty')).split('>');
      const state = (id: number): string =>
        `<node_state id="${id}" uname="host${id}" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="${id}">${pairs('instance_attributes', attributes[id - 1] ?? {})}</transient_attributes></node_state>`;
      writeFileSync(
        file,
        `${head} have-quorum="1" dc-uuid="1"><configuration>
      <crm_config>${pairs('cluster_property_set', { 'stonith-enabled': 'false', 'no-quorum-policy': 'ignore', ...properties })}</crm_config>
      <nodes>${[1, 2].map((id) => `<node id="${id}" uname="host${id}">${inNode()}</node>`).join('')}</nodes>
      <resources>${resources}</resources><constraints>${constraints}</constraints>
      <rsc_defaults>${meta({ 'resource-stickiness': stickiness })}</rsc_defaults></configuration>
      <status>${state(1)}${state(2)}</status></cib>`,
      );
      await shell(`crm_simulate -x ${file} -S -O ${file}.next && mv ${file}.next ${file}`);
    }

    async function plan(request: Partial<RollingRequest> = {}, answers: Record<string, string> = {}) {
      const scene = sceneOf(await shell(CRM_MON), answers);
      const world = new World({ nodes: 2, hasHa: true });
      const before = readFileSync(file, 'utf8');
      const resources = [...before.matchAll(/<primitive id="([^"]+)"/g)].map(([, id = '']) => id);
      world.services.push(...resources.map((id) => ({ id, node: 'pve2', onlyOn: null })));
      const names = new Map(world.nodes.map(({ name, nodeId }) => [nodeId, name]));
      const idOf = (name: string): number => world.node(name).nodeId;
      const ask = async (question: Question) => {
        if (question.kind !== 'forecast') return world.ask(question);
        const printed = await shell(standbyForecastScript(idOf(question.node), question.after.map(idOf)));
        return readStandbyForecast(printed, idOf(question.node), names, scene);
      };
      const made = await makePlan({ look: async () => world.look(), ask }, { ...REQUEST, nodes: ['pve1'], ...request });
      assert.deepEqual([made.obstacles, readFileSync(file, 'utf8')], [[], before]);
      const questions = made.stuck.map(({ choices, id, node }) => `${id} ${node}: ${choices.join(' ')}`);
      return { questions, isPossible: made.isPossible, steps: made.nodes.flatMap(({ haSteps = [] }) => haSteps) };
    }
    const withoutPve1 = async (): Promise<string[]> => {
      const loss = shutdownOfNode('pve1', 1);
      const effects = readEffects(await shell(failureScript(loss)), loss) ?? assert.fail();
      return effects.map(({ fate, name, to }) => [name, fate, ...to].join(' '));
    };

    const database = (): string =>
      `<clone id="db-clone">${meta({ promotable: 'true' })}${primitive('db', 'pgsql')}</clone>`;

    test('a promotable database changes its primary, and that is a question when no replica may be promoted', async () => {
      await form({ resources: database(), attributes: [{ 'master-db': 1000 }, { 'master-db': 100 }] });
      const switched = await plan();
      assert.deepEqual(switched.questions, []);
      assert.ok(switched.steps.includes('HA demotes db on pve1, and promotes it on pve2.'), switched.steps.join('\n'));
      await form({ resources: database(), attributes: [{ 'master-db': 1000 }] });
      const lost = await plan();
      assert.deepEqual([lost.isPossible, lost.questions], [false, ['db pve1: shut-down skip-node']]);
      assert.equal(lost.steps[0], 'HA demotes db on pve1, and promotes no other instance.');
      assert.ok((await plan({ shutDown: ['db'] })).isPossible);
      assert.deepEqual(await withoutPve1(), ['db demoted']);
    });

    test('a service does not move to a node that lacks its agent, and the plan says when that is unknown', async () => {
      await form({ resources: primitive('web', 'apache'), constraints: likes('web', 'host1') });
      assert.equal((await plan()).steps[0], 'HA stops web on pve1, and starts it on pve2.');
      const lacking = await plan({}, { 'resource-support': 'script ocf:heartbeat:apache /apache missing\nunits\n' });
      assert.deepEqual([lacking.isPossible, lacking.questions], [false, ['web pve1: skip-node']]);
      assert.match(lacking.steps[0] ?? '', /That would fail: db2 does not have the resource agent/);
      const unread = await plan({}, { 'resource-support': '' });
      assert.deepEqual(unread.questions, []);
      assert.match(unread.steps[0] ?? '', /That may fail\. It is unknown whether db2 has ocf:heartbeat:apache/);
    });

    test('a service that has failed on the node is a question, because the reboot clears that failure', async () => {
      const failed = { 'fail-count-web#start_0': 1_000_000 };
      await form({ resources: primitive('web', 'apache'), constraints: likes('web', 'host1') });
      const cib = readFileSync(file, 'utf8');
      writeFileSync(file, cib.replace(/<transient_attributes id="1">/, `$&${pairs('instance_attributes', failed)}`));
      await shell(`crm_simulate -x ${file} -S -O ${file}.next && mv ${file}.next ${file}`);
      const { questions, steps } = await plan();
      assert.deepEqual(questions, ['web pve1: shut-down skip-node']);
      assert.match(steps.join(), /HA may stop web on pve2 and try it on pve1 again/);
    });

    test('a machine that makes room on the other node is a question', async () => {
      const sized = (priority: number): string =>
        meta({ 'allow-migrate': 'true', priority }) + pairs('utilization', { memory: 6 });
      await form({
        resources: machine('vm1', sized(10)) + machine('vm2', sized(1)),
        constraints: likes('vm1', 'host1') + likes('vm2', 'host2'),
        properties: { 'placement-strategy': 'utilization' },
        inNode: () => pairs('utilization', { memory: 8 }),
      });
      const { questions, steps } = await plan();
      assert.deepEqual(questions, ['vm2 pve1: shut-down skip-node']);
      assert.deepEqual(steps, [
        'HA migrates vm1 live from pve1 to pve2.',
        'HA stops vm2 on pve2.',
        'When the node leaves standby, HA migrates vm1 live from pve2 to pve1.',
        'When the node leaves standby, HA starts vm2 on pve2.',
      ]);
      assert.deepEqual(await withoutPve1(), ['vm1 moves host2', 'vm2 stops']);
    });

    test('a machine without allow-migrate is rebooted, also in the next turn, and an address just moves', async () => {
      const resources = machine('vm1') + primitive('address', 'Dummy');
      await form({ resources, constraints: likes('vm1', 'host1', 1) + likes('address', 'host1', 1), stickiness: 100 });
      const { questions, steps } = await plan({ nodes: ['pve1', 'pve2'] });
      assert.deepEqual(questions, ['vm1 pve1: shut-down skip-node', 'vm1 pve2: shut-down skip-node']);
      assert.deepEqual(steps, [
        'HA shuts vm1 down on pve1, and boots it on pve2.',
        'HA stops address on pve1, and starts it on pve2.',
        'HA shuts vm1 down on pve2, and boots it on pve1.',
        'HA stops address on pve2, and starts it on pve1.',
      ]);
    });

    test('ordered clones without interleave restart a machine on the other node when the standby ends', async () => {
      for (const interleave of ['false', 'true']) {
        const clone = (id: string): string =>
          `<clone id="${id}-clone">${meta({ interleave })}${primitive(id, 'Dummy')}</clone>`;
        const order = (first: string, then: string): string =>
          `<rsc_order id="n${ids++}" first="${first}" then="${then}"/>`;
        await form({
          resources: clone('dlm') + clone('files') + machine('vm2', LIVE()),
          constraints: order('dlm-clone', 'files-clone') + order('files-clone', 'vm2') + likes('vm2', 'host2'),
          stickiness: 1,
        });
        const { questions, steps } = await plan();
        const restarts = steps.includes('When the node leaves standby, HA restarts vm2 on pve2.');
        const expected = ['files pve1: shut-down skip-node', 'vm2 pve1: shut-down skip-node'];
        assert.deepEqual(
          [restarts, questions],
          interleave === 'true' ? [false, []] : [true, expected],
          steps.join('\n'),
        );
      }
    });

    test('nobody can agree to a resource that would stay on the node', async () => {
      await form({ resources: machine('vm1'), constraints: likes('vm1', 'host1') });
      await shell('crm_resource --resource vm1 --meta --set-parameter is-managed --parameter-value false');
      const { isPossible, questions } = await plan({ shutDown: ['all'] });
      assert.deepEqual([isPossible, questions], [false, ['vm1 pve1: skip-node']]);
      await shell(
        `crm_simulate -x ${file} --op-inject vm1_asyncmon_0@host1=1 -I ${file}.next && mv ${file}.next ${file}`,
      );
      assert.match(await shell('crm_mon --one-shot'), /vm1.*FAILED/);
      assert.deepEqual((await plan({ shutDown: ['all'] })).questions, ['vm1 pve1: skip-node']);
    });

    test('Pacemaker 2.0, whose tools have no --output-as, answers too', async () => {
      await form({ resources: machine('vm1', LIVE()), constraints: likes('vm1', 'host1') });
      const tools = ['crm_mon', 'crm_simulate'].map((tool) => join(folder, tool));
      for (const tool of tools) {
        const script = `#!/bin/sh\ncase "$*" in *--output-as*) exit 64 ;; esac\nexec /usr/sbin/${basename(tool)} "$@"\n`;
        writeFileSync(tool, script, { mode: 0o755 });
      }
      try {
        assert.equal((await plan()).steps[0], 'HA migrates vm1 live from pve1 to pve2.');
        assert.deepEqual(await withoutPve1(), ['vm1 moves host2']);
      } finally {
        for (const tool of tools) rmSync(tool);
      }
    });

    test("the simulated end of a standby leaves an administrator's own", async () => {
      await form({ resources: machine('vm1', LIVE()), constraints: likes('vm1', 'host1') });
      await shell(`crm_attribute --type nodes --node host1 --name standby --update on &&
      crm_simulate -x ${file} -S -O ${file}.next && mv ${file}.next ${file}`);
      assert.deepEqual((await plan()).steps, []);
      const printed = await shell(standbyForecastScript(1, []));
      const scene = sceneOf(await shell(CRM_MON));
      assert.deepEqual(readStandbyForecast(printed, 1, new Map(), scene), ok({ choices: [], effects: [] }));
      assert.equal(readStandbyForecast(printed.replace(/\f[^]*/, '\ffailed'), 1, new Map(), scene).ok, false);
      assert.equal(readStandbyForecast(await shell(standbyForecastScript(7, [])), 7, new Map(), scene).ok, false);
    });
  },
);
