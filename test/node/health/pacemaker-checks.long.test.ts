/** Answers the checks of workloads and recovery with the real crm_mon and crm_simulate. They read a file in place of a cluster. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import type { Assessment } from '../../../agent/core/health/cluster/assess.ts';
import { findRemoteNode } from '../../../agent/core/health/topology/remote-nodes.ts';
import { describeTopology } from '../../../agent/core/health/topology/topology.ts';
import { pickQuestions } from '../../../agent/core/read-host/observation/questions.ts';
import { describeScene, forecastLoss, toNodeLoss } from '../../../agent/core/health/forecast/forecast.ts';
import { failureScript, readFailureSimulation } from '../../../agent/core/pacemaker/simulate-failure.ts';
import { runProgram } from '../../../agent/os/run-program.ts';
import { placesAfter, type Imagined } from '../../../agent/pacemaker/simulate.ts';
import { answerOf, assessAnswers, listFaults } from '../../unit/health/pacemaker-answers.ts';

let ids = 0;
const pairs = (set: string, values: Readonly<Record<string, string | number>>): string =>
  `<${set} id="n${ids++}">${Object.entries(values)
    .map(([name, value]) => `<nvpair id="n${ids++}" name="${name}" value="${value}"/>`)
    .join('')}</${set}>`;
const meta = (values: Readonly<Record<string, string | number>>): string => pairs('meta_attributes', values);
const monitors = (id: string): string =>
  `<operations><op id="${id}-monitor" name="monitor" interval="10s"/></operations>`;
const dummy = (id: string, inside = ''): string =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy">${inside}${inside.includes('<operations') ? '' : monitors(id)}</primitive>`;
const location = (id: string, resource: string, node: string, score: string | number): string =>
  `<rsc_location id="${id}" rsc="${resource}" node="${node}" score="${score}"/>`;
const ban = (resource: string, node: string): string =>
  location(`cli-ban-${resource}-on-${node}`, resource, node, '-INFINITY');
const avoid = (resource: string, ...nodes: string[]): string =>
  nodes.map((node) => location(`avoid-${resource}-${node}`, resource, node, '-INFINITY')).join('');
const DISABLED = (): string => meta({ 'target-role': 'Stopped' });
const SERVICE = `<group id="service">${dummy('vip')}${dummy('app')}</group>`;
const ON_DB1 = location('home', 'service', 'db1', 100);
const database = (): string =>
  `<clone id="db-clone">${meta({ promotable: 'true', 'migration-threshold': 1 })}${dummy('db')}</clone>`;
const REMOTE =
  '<primitive id="edge" class="ocf" provider="pacemaker" type="remote">' +
  meta({ 'migration-threshold': 1 }) +
  '</primitive>';

interface Cluster {
  readonly resources: string;
  readonly constraints?: string;
  readonly topology?: string;
  readonly properties?: Readonly<Record<string, string>>;
  /** The nodes that the fence device lists. */
  readonly fenced?: string;
  readonly attributes?: readonly Readonly<Record<string, string | number>>[];
  /** Shell commands that run after the resources have started. `settle` carries out a transition. */
  readonly later?: string;
}

const canRun = existsSync('/usr/sbin/crm_simulate') && process.getuid?.() === 0;

describe('the checks under Pacemaker', { skip: !canRun && 'needs root and pacemaker-cli-utils' }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-cib-'));
  writeFileSync(join(folder, 'pidof'), '#!/bin/sh\n', { mode: 0o755 });
  const file = join(folder, 'cluster.xml');
  const shell = (script: string): Promise<string> =>
    runProgram('sh', ['-c', `PATH=${folder}:$PATH:/usr/sbin\n${script}`], {
      // crm_attribute must find the local node in the CIB.
      env: { CIB_file: file, OCF_RESKEY_CRM_meta_on_node: 'db1' },
      timeoutMs: 120_000,
    });
  after(() => rmSync(folder, { recursive: true }));

  async function assess({
    attributes = [],
    constraints = '',
    fenced = 'db1 db2 db3 edge',
    later = '',
    ...cluster
  }: Cluster) {
    const [head = ''] = (await shell('cibadmin --empty')).split('>');
    const state = (id: number): string =>
      `<node_state id="${id}" uname="db${id}" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="${id}">${pairs('instance_attributes', attributes[id - 1] ?? {})}</transient_attributes></node_state>`;
    const power = `<primitive id="power" class="stonith" type="fence_ipmilan">${pairs('instance_attributes', { pcmk_host_list: fenced })}</primitive>`;
    writeFileSync(
      file,
      `${head} have-quorum="1" dc-uuid="1"><configuration>
      <crm_config>${pairs('cluster_property_set', cluster.properties ?? {})}</crm_config>
      <nodes>${[1, 2, 3].map((id) => `<node id="${id}" uname="db${id}"/>`).join('')}</nodes>
      <resources>${power}${cluster.resources}</resources><constraints>${constraints}</constraints>${cluster.topology ?? ''}
      </configuration><status>${[1, 2, 3].map(state).join('')}</status></cib>`,
    );
    await shell(`set -e
      settle() { crm_simulate --xml-file "$CIB_file" --in-place "$@" >/dev/null; }
      inject() { crm_simulate --xml-file "$CIB_file" --save-input "$CIB_file.new" "$@" >/dev/null; mv "$CIB_file.new" "$CIB_file"; }
      settle; settle; ${later}`);
    return assessAgain();
  }

  /** Runs the steps of all findings. Without pcs, they use Pacemaker's own tools. */
  async function fix({ findings }: Assessment): Promise<Assessment> {
    for (const { command } of findings.flatMap(({ remedy }) => remedy?.steps ?? []))
      // Both need a running cluster.
      if (!/--refresh|--wait/.test(command)) await shell(command);
    await shell('for round in 1 2; do crm_simulate --xml-file "$CIB_file" --in-place >/dev/null; done');
    return assessAgain();
  }

  async function assessAgain(): Promise<Assessment> {
    const answers: Record<string, string> = {};
    for (const { command, name } of pickQuestions('cib', 'monitor', 'scheduler')) answers[name] = await shell(command);
    return assessAnswers(answers);
  }

  async function whatIf(nodeId: number, isQuorate = true): Promise<string[]> {
    const scene = describeScene((await assessAgain()).facts);
    const loss = { nodeIds: [nodeId], counted: { isQuorate, cutOff: [] } };
    const simulation = readFailureSimulation(await shell(failureScript(toNodeLoss(scene.cluster, loss))));
    const effects = forecastLoss(scene, loss, simulation).resources;
    return effects.map(({ fate, name, reason = '', to }) => `${name} ${fate} ${to.join()}${reason}`.trim());
  }

  test('a healthy cluster says where each resource would go, and the simulation leaves no file', async () => {
    const before = readdirSync('/var/lib/pacemaker/cib');
    const cluster = await assess({
      resources: SERVICE + database(),
      constraints: ON_DB1 + location('next', 'service', 'db3', 50),
      attributes: [{ 'master-db': 100 }, { 'master-db': 10 }],
    });
    assert.deepEqual(listFaults(cluster), []);
    assert.equal(answerOf(cluster, 'recovery', 'app'), 'yes: If db1 failed, it would start on db3.');
    assert.equal(answerOf(cluster, 'recovery', 'db'), 'yes: If db1 failed, it would be promoted on db2.');
    assert.deepEqual(await whatIf(1), ['vip moves db3', 'app moves db3', 'db promoted db2']);
    assert.deepEqual(await whatIf(1, false), ['vip stops', 'app stops', 'db stops']);
    assert.deepEqual(readdirSync('/var/lib/pacemaker/cib'), before);
  });

  test('the forecast names every node with the best score, also for the resources that follow another', async () => {
    const follow = (id: string, leader: string, more = ''): string =>
      `<rsc_colocation id="${id}-with" rsc="${id}" with-rsc="${leader}" score="INFINITY" ${more}/>`;
    const cluster = await assess({
      resources: SERVICE + database() + dummy('report') + dummy('writer') + dummy('batch'),
      constraints:
        ON_DB1 +
        follow('report', 'service') +
        follow('writer', 'db-clone', 'with-rsc-role="Promoted"') +
        location('first', 'batch', 'db1', 100) +
        location('second', 'batch', 'db3', 50),
      attributes: [{ 'master-db': 100 }, { 'master-db': 10 }, { 'master-db': 10 }],
    });
    assert.equal(answerOf(cluster, 'recovery', 'app'), 'yes: If db1 failed, it would start on db2 or db3.');
    const tied = ['vip moves', 'app moves', 'db promoted', 'report moves', 'writer moves'];
    assert.deepEqual(await whatIf(1), [...tied.map((effect) => `${effect} db2,db3`), 'batch moves db3']);
  });

  test('what an administrator has switched off raises no alarm', async () => {
    const cluster = await assess({
      resources: `${dummy('old', DISABLED())}${dummy('report')}${dummy('beside')}${dummy('geo')}${dummy('geo-app')}${dummy('last')}
        <group id="batch">${dummy('fs', DISABLED())}${dummy('job')}</group><clone id="cache-clone">${dummy('cache')}</clone>${database()}`,
      constraints: `<rsc_order id="o1" first="old" then="report"/><rsc_colocation id="c1" rsc="beside" with-rsc="batch" score="INFINITY"/>
        <rsc_ticket id="t1" rsc="geo" ticket="site"/><rsc_ticket id="t2" rsc="db-clone" rsc-role="Promoted" ticket="site" loss-policy="demote"/>
        <rsc_order id="o2" first="db-clone" first-action="promote" then="geo-app" then-action="start"/>${avoid('cache-clone', 'db3')}
        <rsc_order id="o3"><resource_set id="s1"><resource_ref id="geo"/><resource_ref id="last"/></resource_set></rsc_order>`,
      attributes: [{ 'master-db': 100 }],
    });
    assert.deepEqual(describeTopology(cluster).stopped, []);
    assert.deepEqual(listFaults(cluster), [
      'info dependency-off: report is stopped, because it depends on old, which is disabled.',
      'info dependency-off: beside and job are stopped, because they depend on fs, which is disabled.',
    ]);
    assert.deepEqual(
      ['report', 'job', 'beside', 'db', 'geo-app', 'last'].map((id) => answerOf(cluster, 'workloads', id)),
      [
        'off: Depends on old, which is disabled.',
        'off: Depends on fs, which is disabled.',
        'off: Depends on fs, which is disabled.',
        'off: Waiting for the ticket site, which this site does not have.',
        'off: Depends on db, which is waiting for the ticket site, which this site does not have.',
        'off: Depends on geo, which is waiting for the ticket site, which this site does not have.',
      ],
    );
  });

  test('a resource outside its time window raises no alarm', async () => {
    const rule =
      '<rule id="by-day" score="-INFINITY"><date_expression id="d" operation="gt" start="2020-01-01"/></rule>';
    const cluster = await assess({
      resources: SERVICE,
      constraints: `<rsc_location id="l" rsc="vip">${rule}</rsc_location>`,
    });
    assert.deepEqual(listFaults(cluster), []);
    assert.match(
      answerOf(cluster, 'workloads', 'app'),
      /^off: Depends on vip, which is kept stopped at this time by the rule/,
    );
  });

  test('a resource that is about to start is no alarm', async () => {
    const cluster = await assess({
      resources: dummy('web', DISABLED()),
      constraints: location('home', 'web', 'db2', 100),
      later: 'crm_resource --resource web --meta --delete-parameter target-role >/dev/null',
    });
    assert.deepEqual(
      [listFaults(cluster), answerOf(cluster, 'workloads', 'web')],
      [[], 'unknown: Pacemaker is starting it on db2.'],
    );
  });

  test('bans and a standby that stop a service are one error, which leads the headline', async () => {
    const cluster = await assess({
      resources: SERVICE,
      constraints: ban('service', 'db1') + ban('service', 'db2'),
      attributes: [{}, {}, { standby: 'on' }],
    });
    const message = 'vip and app are not running: service is banned from db1 and db2, and db3 is in standby.';
    assert.deepEqual(listFaults(cluster), [`error resource-banned: ${message}`]);
    assert.match(cluster.verdict.headline, /^No node can run /);
    assert.equal(cluster.findings[0]?.effects?.[0]?.message, 'app depends on vip.');
    assert.match(answerOf(await fix(cluster), 'workloads', 'app'), /^yes: It is running on db[12]\./);
  });

  test('the fixes without pcs end each way to switch a resource off, in groups, clones and bundles', async () => {
    const off = (name: string): string => meta({ [name]: String(name === 'maintenance') });
    const unmanaged = await assess({
      resources: `<clone id="c">${off('is-managed')}<group id="g">${off('maintenance')}${dummy('a', off('is-managed'))}</group></clone>
        <bundle id="web">${off('is-managed')}<podman image="web"/></bundle>${dummy('b')}`,
      topology: `<rsc_defaults>${off('maintenance')}</rsc_defaults>`,
    });
    assert.match(listFaults(unmanaged).join(), /^info resource-unmanaged: a, web and b /);
    assert.deepEqual(listFaults(await fix(unmanaged)), []);

    const rule = '<rule id="r" score="-INFINITY"><expression id="e" attribute="#uname" operation="defined"/></rule>';
    const barred = await assess({
      resources: SERVICE,
      constraints: `<rsc_location id="l" rsc="vip">${rule}</rsc_location>`,
    });
    assert.equal(barred.findings[0]?.fix, 'commands');
    assert.deepEqual(listFaults(await fix(barred)), []);

    const standby = await assess({ resources: SERVICE, attributes: [1, 2, 3].map(() => ({ standby: 'on' })) });
    assert.deepEqual(listFaults(await fix(standby)), []);
    const stopped = await assess({ resources: SERVICE, properties: { 'stop-all-resources': 'true' } });
    assert.deepEqual(listFaults(await fix(stopped)), []);
  });

  test('a host list is corrected only where the right device and plug are known', async () => {
    const device = (id: string, values: Record<string, string>): string =>
      `<primitive id="${id}" class="stonith" type="fence_apc">${pairs('instance_attributes', values)}</primitive>`;
    const correct = async (fenced: string, devices = ''): Promise<string[]> => {
      const cluster = await assess({ resources: SERVICE + devices, fenced });
      const { steps = [] } =
        cluster.findings.find(({ fault }) => fault === 'node-unfenceable')?.remedy ?? assert.fail();
      if (steps.length > 0) assert.deepEqual(listFaults(await fix(cluster)), []);
      return steps.map(({ command }) => command.replace(/.*--resource (\S+).*--parameter-value/, '$1'));
    };
    assert.deepEqual(await correct('db1.example.org db2.example.org,db3'), ["power 'db1 db2 db3'"]);
    assert.deepEqual(await correct('db1 db2'), ["power 'db1 db2 db3'"]);
    assert.deepEqual(await correct('db1', device('pdu', { pcmk_host_map: 'db2:1,2;old:3' })), ["pdu 'db2:1,2;db3:3'"]);
    assert.deepEqual(await correct('db1', device('ipmi2', { pcmk_host_list: 'db2' })), []);
    assert.deepEqual(await correct('db1', device('pdu', { pcmk_host_map: 'db1:1;db2:2' })), []);
    const both = device('pdu', { pcmk_host_list: 'db2', pcmk_host_map: 'db3:3' });
    assert.deepEqual(listFaults(await assess({ resources: SERVICE + both, fenced: 'db1' })), []);
  });

  test('bans, fail counts and rules prevent a failover, and a permanent constraint is no alarm', async () => {
    const banned = await assess({ resources: SERVICE, constraints: ban('service', 'db2') + ban('service', 'db3') });
    assert.deepEqual(listFaults(banned), [
      'warning failover-banned: vip and app cannot fail over from db1: service is banned from db2 and db3.',
    ]);
    assert.equal((await whatIf(1))[1], 'app stops No other node takes it: service is banned from db2 and db3.');

    const counts = { 'fail-count-app#start_0': 'INFINITY' };
    const failed = await assess({ resources: SERVICE, constraints: ON_DB1, attributes: [{}, counts, counts] });
    assert.match(
      listFaults(failed).join(),
      /^warning failover-fail-count: .*app cannot fail over from db1: app has reached its failure limit on db2 and db3\.$/,
    );

    const rule =
      '<rule id="no-ping" score="-INFINITY"><expression id="e" attribute="pingd" operation="not_defined"/></rule>';
    const cut = await assess({
      resources: SERVICE,
      constraints: `<rsc_location id="ping" rsc="service">${rule}</rsc_location>`,
      attributes: [{ pingd: 1 }],
    });
    assert.match(listFaults(cut).join(), /^warning no-failover: .* the rule \S*ping keeps service off db2 and db3\.$/);

    const pinned = await assess({ resources: SERVICE, constraints: avoid('service', 'db2', 'db3') });
    assert.match(listFaults(pinned).join(), /^info resource-pinned: vip and app cannot fail over from db1/);
    assert.deepEqual([pinned.verdict.haGaps, answerOf(pinned, 'recovery', 'app').split(':')[0]], [[], 'off']);
  });

  test('a cause that no entry knows still fails the check, in the words of the scheduler', async () => {
    const cluster = await assess({
      resources: dummy('big') + dummy('base'),
      constraints: '<rsc_colocation id="c" rsc="big" with-rsc="base" node-attribute="site" score="-INFINITY"/>',
      attributes: [1, 2, 3].map(() => ({ site: 'a' })),
    });
    assert.match(
      listFaults(cluster).join(),
      /^error ha-not-running: big is not running: Pacemaker finds no node for big\./,
    );
    assert.match(cluster.findings[0]?.evidence[0]?.text ?? '', /its scores are db1: -INFINITY, db2: -INFINITY/);
  });

  test('a setting that keeps a resource from running is named, and its fix ends that', async () => {
    const clone = (values: Record<string, string | number>): string =>
      `<clone id="c">${meta(values)}${dummy('app')}</clone>`;
    const order = (first: string, then: string): string =>
      `<rsc_order id="${first}-${then}" first="${first}" then="${then}"/>`;
    const cases: readonly (readonly [RegExp, Cluster])[] = [
      [/app is not running: clone-max of c is 0/, { resources: clone({ 'clone-max': 0 }) }],
      [
        /app is not promoted: promoted-max of c is 0/,
        {
          resources: clone({ promotable: 'true', 'promoted-max': 0 }),
          attributes: [1, 2].map(() => ({ 'master-app': 5 })),
        },
      ],
      [
        /symmetric-cluster=false is set and no constraint allows app on db1.*cannot fence db1/,
        { resources: dummy('app'), properties: { 'symmetric-cluster': 'false' } },
      ],
      [
        /app is not running: db1, db2 and db3 are unhealthy.*off db1, because its node health is red. #health-disk is red/,
        {
          resources: dummy('app'),
          properties: { 'node-health-strategy': 'migrate-on-red' },
          attributes: [1, 2, 3].map(() => ({ '#health-disk': 'red' })),
        },
      ],
      [
        /^error order-loop: vip and app cannot start: their order is a loop/,
        {
          resources: SERVICE,
          constraints: order('app', 'vip'),
          properties: { 'stop-all-resources': 'true' },
          later: 'crm_attribute --name stop-all-resources --delete >/dev/null',
        },
      ],
      [/cannot fence db1, db2 and db3/, { resources: dummy('app'), constraints: avoid('power', 'db1', 'db2', 'db3') }],
    ];
    for (const [expected, cluster] of cases) {
      const broken = await assess(cluster);
      assert.match(listFaults(broken).join(), expected);
      assert.deepEqual(listFaults(await fix(broken)), [], expected.source);
    }
  });

  test('a probe that has answered "not installed" is named, although crm_mon lists no failure', async () => {
    const cluster = await assess({
      resources: `${dummy('app')}<clone id="c">${dummy('cache')}</clone>`,
      constraints: location('home', 'app', 'db1', 100),
      later:
        'inject --op-inject app_monitor_0@db2=5 --op-inject app_monitor_0@db3=5 --op-inject cache_monitor_0@db3=2; settle',
    });
    assert.match(
      listFaults(cluster).join(),
      /cache has failed on db3.*invalid parameter.*app cannot fail over from db1: the probe of app on db2 and db3 has answered "not installed"/,
    );
    assert.deepEqual(
      cluster.findings.flatMap(({ remedy }) => remedy?.steps ?? []).map(({ command }) => command),
      ['cache', 'app'].map((id) => `crm_resource --refresh --resource ${id}`),
    );
  });

  test('a failure that Pacemaker has worked around, or leaves alone, is shown', async () => {
    const afterFailure = async (options: string, first = ''): Promise<string> => {
      const resources = dummy('app', `<operations><op id="m" name="monitor" interval="10s" ${options}/></operations>`);
      const later = `${first}\n${first.includes('is-managed') ? 'inject' : 'settle'} --op-inject app_monitor_10000@db1=1`;
      return listFaults(await assess({ resources, constraints: location('home', 'app', 'db1', 100), later })).join();
    };
    const setMeta = (name: string, value: string): string =>
      `crm_resource -r app --meta -p ${name} -v ${value} >/dev/null`;
    assert.match(
      await afterFailure(''),
      /^info past-failures: app has failed once on db1\. The monitor of app on db1 failed[^,]*$/,
    );
    assert.match(
      await afterFailure('', setMeta('migration-threshold', '1')),
      /^warning past-failures: app has reached its failure limit on db1,/,
    );
    assert.match(
      await afterFailure('on-fail="standby"'),
      /^warning node-excluded: Pacemaker keeps resources off db1, [^,]*$/,
    );
    assert.match(
      await afterFailure('', setMeta('is-managed', 'false')),
      /^warning ha-failed: app has failed on db1, and Pacemaker does not recover it, because it is unmanaged/,
    );
  });

  test('a node that only Pacemaker knows is removed, and no fence device gets its name', async () => {
    const cluster = await assess({
      resources: SERVICE,
      later: `cibadmin --create --scope nodes --xml-text '<node id="9" uname="db9"/>'`,
    });
    assert.deepEqual(
      cluster.findings.flatMap(({ remedy }) => remedy?.steps ?? []).map(({ command }) => command),
      ['crm_node --force --remove db9'],
    );
  });

  test('our agent learns where a standby would move each resource', async () => {
    await assess({ resources: SERVICE, constraints: ON_DB1 + location('next', 'service', 'db3', 50) });
    const cib = await shell('cibadmin --query');
    const findApp = async (imagined: Imagined) => (await placesAfter(cib, imagined)).get('app');
    assert.deepEqual([await findApp({}), await findApp({ standby: { node: 'db1', isOn: true } })], [['db1'], ['db3']]);
  });

  test('a promotable clone needs a promoted instance, and another one that can take over', async () => {
    const alone = await assess({ resources: database(), attributes: [{ 'master-db': 100 }] });
    assert.deepEqual(listFaults(alone), [
      'warning no-failover: db cannot fail over from db1: Pacemaker would promote no other instance of db.',
    ]);
    const none = await assess({
      resources: database() + dummy('vip'),
      constraints: '<rsc_colocation id="c" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>',
    });
    assert.match(listFaults(none).join(), /^error not-promoted: db is not promoted, and vip is not running: [^,]*$/);
    const replica = await assess({
      resources: database(),
      attributes: [{ 'master-db': 100 }, { 'master-db': 10 }],
      later: 'settle --op-inject db_start_0@db3=1',
    });
    assert.match(listFaults(replica).join(), /^warning clone-instance-failed: db has failed on db3/);
  });

  test('a failed stop without fencing is blocked, and not unmanaged', async () => {
    const cluster = await assess({
      resources: SERVICE,
      constraints: ON_DB1,
      properties: { 'stonith-enabled': 'false' },
      later: 'inject --op-inject app_stop_0@db1=1',
    });
    assert.match(cluster.verdict.headline, /^app failed to stop on db1/);
    assert.deepEqual(cluster.findings.map(({ fault }) => fault).slice(0, 2), ['stop-failed', 'fencing-disabled']);
    assert.doesNotMatch(listFaults(cluster).join(), /unmanaged/);
  });

  test('a node that no device or no level covers gets no promise of a failover', async () => {
    const cluster = await assess({ resources: SERVICE, constraints: ON_DB1, fenced: 'db1.example.org DB2 db3' });
    assert.deepEqual(listFaults(cluster), [
      'error node-unfenceable: Pacemaker cannot fence db1, so it would not recover its resources.',
    ]);
    assert.match(answerOf(cluster, 'recovery', 'app'), /^no: /);
    assert.equal(
      (await whatIf(1))[1],
      'app stops Pacemaker cannot fence db1, so it does not recover the resource. No fence device lists db1.',
    );
    const topology =
      '<fencing-topology><fencing-level id="l" index="1" target="db2" devices="power,gone"/></fencing-topology>';
    const [{ message = '', remedy = null } = {}] = (await assess({ resources: SERVICE, topology })).findings;
    assert.match(`${message} ${await shell(remedy?.command ?? '')}`, /cannot fence db2,.*devices="power,gone"/s);
  });

  test('remote nodes, guest nodes and bundles are part of the cluster', async () => {
    const bundle = `<bundle id="web"><podman image="web" replicas="2"/><network control-port="3122"/>${dummy('httpd')}</bundle>`;
    const cluster = await assess({
      resources: REMOTE + dummy('worker') + dummy('vm', meta({ 'remote-node': 'guest' })) + dummy('inner') + bundle,
      constraints:
        location('l1', 'worker', 'edge', 100) +
        location('l2', 'inner', 'guest', 100) +
        location('l3', 'worker', 'db2', 50),
    });
    assert.deepEqual(listFaults(cluster), []);
    assert.deepEqual(
      describeTopology(cluster).remoteNodes?.map(
        ({ container, name, resources }) => `${name} ${container} ${resources.map(({ id }) => id)}`,
      ),
      ['edge null worker', 'guest vm inner', 'web-0 web-podman-0 httpd', 'web-1 web-podman-1 httpd'],
    );
    const findHost = (name: string) => findRemoteNode(describeTopology(cluster), [name])?.name;
    assert.deepEqual(['Edge.example.org', 'db1'].map(findHost), ['edge', undefined]);
    assert.equal(answerOf(cluster, 'recovery', 'worker'), 'yes: If edge failed, it would start on db2.');
    assert.deepEqual(
      ['inner', 'web'].map((id) => answerOf(cluster, 'recovery', id).split(':')[0]),
      ['yes', 'yes'],
    );
  });

  test('a lost remote node is named, with the resources that only it may run', async () => {
    const cluster = await assess({
      resources: REMOTE + dummy('worker'),
      constraints: avoid('worker', 'db1', 'db2', 'db3'),
      later: 'for node in db1 db2 db3; do settle --op-inject edge_start_0@$node=1; done',
    });
    assert.match(listFaults(cluster).join('\n'), /^error remote-node-lost: The remote node edge is offline[^\n]*$/);
    assert.match(cluster.verdict.headline, /^Pacemaker has no connection to the remote node edge\. worker is down/);
  });
});
