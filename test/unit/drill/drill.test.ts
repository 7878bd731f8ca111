/** The plan, the measurement and the result of a drill. The log lines are invented, in the words of Corosync 3.1 and Pacemaker 3.0. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { drillSchema, NOT_MEASURED, type Drill, type Fault } from '../../../agent/core/drill/drill.ts';
import { evaluateDrill, type Sight } from '../../../agent/core/drill/evaluate.ts';
import { DLM_SETTINGS_SHELL, listDlmHazards } from '../../../agent/core/drill/hazards.ts';
import { measureDrill } from '../../../agent/core/drill/measure.ts';
import { planDrill, toLoss, type DrillScene } from '../../../agent/core/drill/plan.ts';
import { formatDrillReport } from '../../../agent/core/drill/report.ts';
import { describeVictim, listMissing } from '../../../agent/core/drill/workloads.ts';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { describeScene, forecastLoss, reportForecast } from '../../../agent/core/health/forecast/forecast.ts';
import { conf, said } from '../adopted/recorded-cluster.ts';
import { formatCib, formatMonitor, type Invented } from '../health/invented-pacemaker.ts';
import { assessAnswers } from '../health/pacemaker-answers.ts';
import { read } from '../health/proxmox-scenes.ts';

const RESOURCES: Invented[] = [
  { id: 'power', agent: 'stonith:fence_ipmilan', node: 'db3' },
  { id: 'web', agent: 'ocf:heartbeat:Dummy' },
];
const ANSWERS = {
  monitor: formatMonitor(RESOURCES),
  cib: formatCib(RESOURCES),
  scheduler: `= next\n= loss db1\n * Fence (reboot) db1 'peer is no longer part of the cluster'\n * Move       web      ( db1 -> db2 )\n= times\n`,
};
const { facts } = assessAnswers(ANSWERS);
const ISOLATE = { kind: 'isolate', node: 'db1' } as const;
const POWER = { kind: 'power', node: 'db1' } as const;

function plan(fault: Fault, changes: Partial<DrillScene> = {}) {
  const scene = describeScene(facts);
  const forecast = reportForecast(scene, forecastLoss(scene, toLoss(facts.cluster, fault)));
  const given = { facts, checks: [], forecast, obstacles: [], warnings: [], ...changes };
  return planDrill(given, { fault, guests: null, watch: null });
}

const START_MS = Date.UTC(2027, 0, 5);
type Line = readonly [seconds: number, program: string, text: string, node?: string];

const BEGUN: Line = [0, 'ringmaster', 'The failure drill d-1 has begun'];
const LOST: Line[] = [
  BEGUN,
  [3.5, 'corosync', '[TOTEM ] A processor failed, forming new configuration: token timed out (3650ms)'],
  [7.9, 'corosync', '[TOTEM ] A new membership (2.1a) was formed. Members left: 1'],
];
const fenced = (seconds: number, result = 'OK (complete)'): Line => [
  seconds,
  'pacemaker-fenced',
  `notice: Operation 'reboot' targeting db1 by db3 for pacemaker-controld.7@db2: ${result}`,
];
const started = (seconds: number, node = 'db2'): Line => [
  seconds,
  'pacemaker-controld',
  `notice: Result of start operation for web on ${node}: OK`,
  node,
];
const BACK: Line = [60, 'corosync', '[TOTEM ] A new membership (1.1f) was formed. Members joined: 1'];

function measure(lines: readonly Line[], fault: Fault = ISOLATE): Drill {
  const subject = { id: 'd-1', plan: plan(fault), request: { fault, guests: null, watch: null } };
  const logged = lines.map(([seconds, program, text, node = 'db2']) => ({
    time: new Date(START_MS + seconds * 1000).toISOString(),
    node,
    program,
    text,
  }));
  return drillSchema.parse({
    ...subject,
    format: 1,
    cluster: 'db',
    author: 'ann@laptop',
    appVersion: '1',
    startedMs: START_MS,
    faultMs: START_MS,
    endedMs: null,
    outages: [],
    wasUnattended: false,
    waitsFor: null,
    outcome: null,
    uncleaned: [],
    away: [],
    measured: measureDrill(subject, logged) ?? NOT_MEASURED,
  });
}

function decide(lines: readonly Line[], sight: Partial<Sight> = {}, fault: Fault = ISOLATE): string {
  const elapsedS = lines.at(-1)?.[0] ?? 0;
  const decision = evaluateDrill(measure(lines, fault), {
    elapsedS,
    hasAllLogs: true,
    missing: [],
    runningTwice: [],
    ...sight,
  });
  return 'outcome' in decision
    ? `${decision.outcome.kind}: ${[...decision.outcome.reasons, decision.outcome.wayOut].join(' ')}`
    : `${decision.isBlocked ? 'blocked' : 'free'}: ${decision.waitsFor}`;
}

test('a failed fencing quotes the fence agent, or else the fencer, and no secret', () => {
  const stderr = (text: string): Line => [
    9,
    'pacemaker-fenced',
    `warning: fence_ipmilan[77] stderr: [ ${text} ]`,
    'db3',
  ];
  const result: Line = [
    9,
    'pacemaker-fenced',
    "error: Operation 'reboot' [77] targeting db1 using power returned 1",
    'db3',
  ];
  const failed = fenced(10, 'Error occurred (complete)');
  const lines = [
    stderr('ERROR: Connection timed out'),
    stderr('ERROR: failed: ipmitool -P x password=hunter2'),
    stderr(''),
  ];
  assert.match(
    decide([...LOST, ...lines, result, failed]),
    /^failed: The fencing of db1 failed\. fence_ipmilan on db3 reports: "ERROR: Connection timed out" Without/,
  );
  assert.match(decide([...LOST, failed]), /failed\. Pacemaker reports: "Error occurred"/);
});

test('a drill does not pass while a resource is starting', () => {
  const drill = measure([...LOST, fenced(9), started(10), BACK]);
  const monitor = ANSWERS.monitor.replace('<resource id="web"', '<resource id="web" role="Started" pending="Starting"');
  assert.deepEqual(listMissing(drill, facts), []);
  assert.ok(listMissing(drill, assessAnswers({ ...ANSWERS, monitor }).facts).includes('web is starting.'));
});

test('the result tells of the watchdog that has reset the victim, and not of an earlier reset', () => {
  const NOW_S = 1_700_000_000;
  const log = [
    'begin 0',
    `${NOW_S - 660}.0 db1 pve-ha-lrm[8]: status change active => lost_agent_lock`,
    `${NOW_S - 610}.0 db1 watchdog-mux[9]: client watchdog expired - disable watchdog updates`,
    '-- Boot 5f0c1d0f6f5a4a0e8d1c2b3a49586776 --',
  ].join('\n');
  const readings = read((name) => ({ now: said(`${NOW_S}\n560 3\n`), 'reset-log': name === 'db1' ? log : 'begin 0' }));
  const hosts = readings.map(({ observation }, index) => ({
    id: `db${index + 1}`,
    name: `db${index + 1}`,
    isLive: true,
    observation,
  }));
  const seen = assessCluster({ hosts }) ?? assert.fail();
  const drill = measure(LOST);
  const describe = (ageS: number): string => {
    const failure = { ...(drill.measured.failure ?? assert.fail()), atMs: (NOW_S - ageS) * 1000 };
    return describeVictim({ ...drill, measured: { ...drill.measured, failure } }, seen.facts).join(' ');
  };
  assert.match(describe(670), /^db1 was reset by its watchdog at .* db1 booted at /);
  assert.equal(describe(100), '');
});

test('an isolation blocks both ends, and outlasts the forecast', () => {
  const { blockS, blocks, forecast, refusals } = plan(ISOLATE);
  assert.deepEqual(refusals, []);
  const [own = 0, ...others] = blocks.map(({ sources }) => sources.length);
  assert.deepEqual(others, [own / 2, own / 2]);
  assert.deepEqual(forecast.interrupted, [{ name: 'web', isPromotion: false, to: ['db2'] }]);
  assert.ok(forecast.steps.length === 4 && forecast.steps.every(({ latestS }) => latestS < blockS));
  assert.deepEqual(plan(POWER).blocks, []);
});

test('a drill is refused unless the checks pass, the votes hold, and every workload is recovered', () => {
  const refusalOf = (fault: Fault, changes: Partial<DrillScene>): string => plan(fault, changes).refusals.join(' ');
  const withCluster = (changes: Partial<typeof facts.cluster>) => ({
    facts: { ...facts, cluster: { ...facts.cluster, ...changes } },
  });
  const results = [{ check: 'recovery', answer: 'unknown', subjects: ['web'] }] as const;
  assert.match(refusalOf(POWER, { checks: [{ id: 'recovery', answer: 'unknown', results }] }), /has no answer/);
  const effects = [{ name: 'web', fate: 'unknown', to: [] } as const];
  const forecast = { isQuorate: true, resets: [], effects, basis: '' };
  assert.match(refusalOf(POWER, { forecast }), /does not recover web/);
  assert.match(refusalOf(POWER, withCluster({ underWay: ['An apply is running.'] })), /An apply is running/);
  const { quorum } = facts.cluster;
  assert.match(refusalOf(POWER, withCluster({ quorum: { ...quorum, quorum: 3 } })), /would lose quorum/);
  assert.match(refusalOf(ISOLATE, withCluster({ quorum: { ...quorum, quorum: 1 } })), /either side could fence/);
  assert.match(refusalOf({ kind: 'link', link: 0, node: 'db3' }, withCluster({ links: [0] })), /db3 would be cut off/);
});

const refusalsWith = (fault: Fault, answers: Readonly<Record<string, string>>): string =>
  plan(fault, { facts: assessAnswers({ ...ANSWERS, ...answers }).facts }).refusals.join(' ');

test('a check that the cluster does not use refuses no drill', () => {
  const checks = (['workloads', 'recovery'] as const).map((id) => ({ id, answer: 'unknown' as const, results: [] }));
  for (const fault of [POWER, ISOLATE]) assert.deepEqual(plan(fault, { checks }).refusals, []);
});

test('a node that could fence the others without quorum is not isolated, but its power may be cut', () => {
  const withPolicy = (policy: string) => ({ cib: formatCib(RESOURCES, { 'no-quorum-policy': policy }) });
  for (const policy of ['ignore', 'Ignore', 'IGNORE']) {
    assert.match(refusalsWith(ISOLATE, withPolicy(policy)), /no-quorum-policy is ignore, so db1 could fence/);
    assert.equal(refusalsWith(POWER, withPolicy(policy)), '');
  }
  for (const policy of ['stop', 'freeze', 'demote', 'fence'])
    assert.equal(refusalsWith(ISOLATE, withPolicy(policy)), '');
  assert.match(refusalsWith(ISOLATE, { cib: '<damaged' }), /no-quorum-policy could not be read/);
  const withRemote = (node: string) => {
    const resources = [...RESOURCES, { id: 'far', agent: 'ocf:pacemaker:remote', node }];
    return { monitor: formatMonitor(resources), cib: formatCib(resources) };
  };
  assert.match(refusalsWith(ISOLATE, withRemote('db1')), /db1 could fence far/);
  assert.doesNotMatch(refusalsWith(ISOLATE, withRemote('db2')), /could fence/);
});

test('a node whose DLM fences without quorum is not isolated', () => {
  const ask = (isRunning: boolean, ...settings: string[]): string => {
    const programs = `pidof() { ${isRunning}; }; dlm_tool() { printf '%s\\n' ${settings.join(' ')}; }`;
    const printed = execFileSync('sh', ['-c', `${programs}\n${DLM_SETTINGS_SHELL}`], { encoding: 'utf8' });
    return listDlmHazards('db1', printed).join();
  };
  assert.match(ask(true, 'enable_fencing=1', 'enable_quorum_fencing=0'), /^DLM on db1 .* could fence the other nodes/);
  assert.equal(ask(true, 'enable_fencing=1', 'enable_quorum_fencing=1', 'enable_quorum_lockspace=0'), '');
  assert.equal(ask(true, 'enable_fencing=0', 'enable_quorum_fencing=0'), '');
  assert.equal(ask(false, 'enable_quorum_fencing=0'), '');
});

test('a node that keeps the quorum of Corosync is not isolated', () => {
  const quorum = { quorate: true, expectedVotes: 2, totalVotes: 2, quorum: 1, flags: ['2Node'] };
  // With our agent, /etc/pve stays writable only on the node with the lower id.
  for (const deciding of ['corosync', 'tree'] as const) {
    const cluster = { ...facts.cluster, nodes: facts.cluster.nodes.slice(0, 2), quorum, deciding };
    const { refusals } = plan({ kind: 'isolate', node: 'db2' }, { facts: { ...facts, cluster } });
    assert.match(refusals.join(' '), /db2 would keep quorum too/);
  }
  const device = 'device {\nmodel: net\nnet {\nhost: 10.0.0.9\nalgorithm: lms\n}\n}';
  const withLms = conf.replace('quorum {', `$&\n${device}`);
  assert.doesNotMatch(refusalsWith(ISOLATE, { conf: withLms }), /could fence/);
  assert.match(refusalsWith(ISOLATE, { conf: setValue(withLms, 'quorum', 'wait_for_all', '1') }), /may keep the votes/);
});

test('one of two nodes is isolated only if a fixed delay favors the other', () => {
  const planPair = (devices: Record<string, Record<string, string>>, properties = {}, waitForAll = '1') => {
    const resources = [
      ...Object.entries(devices).map(([id, parameters]) => ({ id, agent: 'stonith:fence_ipmilan', parameters })),
      ...RESOURCES.slice(1),
    ];
    const pair = assessAnswers({
      ...ANSWERS,
      monitor: formatMonitor(resources).replace(/<node name="db3"[^>]*>/, ''),
      cib: formatCib(resources, properties),
      conf: setValue(conf, 'quorum', 'wait_for_all', waitForAll),
    }).facts;
    const quorum = { quorate: true, expectedVotes: 2, totalVotes: 2, quorum: 1, flags: ['2Node'] };
    const cluster = { ...pair.cluster, nodes: pair.cluster.nodes.slice(0, 2), quorum };
    return plan(ISOLATE, { facts: { ...pair, cluster } });
  };
  const each = (first = {}, second = {}) => ({
    one: { pcmk_host_list: 'db1', ...first },
    two: { pcmk_host_list: 'db2', ...second },
  });
  const favoring = each({}, { pcmk_delay_base: '15s' });
  for (const devices of [favoring, each({}, { delay: '15' }), { both: { pcmk_delay_base: 'db1:1s;DB2:16s' } }]) {
    const { forecast, refusals, warnings } = planPair(devices);
    assert.deepEqual(refusals, []);
    assert.match(warnings.join(), /gives db2 a lead of 15 s/);
    assert.doesNotMatch(forecast.basis, /delay of up to 1[56] s/);
  }
  assert.match(planPair(each({ pcmk_delay_base: '15s' })).refusals.join(), /Isolate db2 instead/);
  for (const { refusals } of [
    planPair(each()),
    planPair(each({}, { pcmk_delay_base: '5s' })),
    planPair(each({}, { pcmk_delay_max: '60s' })),
    planPair({ both: { pcmk_delay_base: '30s' } }),
    planPair({ ...favoring, spare: { pcmk_host_list: 'db2' } }),
    planPair(favoring, { 'priority-fencing-delay': '30s' }),
  ])
    assert.match(refusals.join(), /either side could fence the other/);
  assert.match(planPair(favoring, {}, '0').refusals.join(), /wait_for_all is off/);
});

test('a drill is refused when Corosync would not log it', () => {
  const withLogging = (key: string, value: string) => ({ conf: setValue(conf, 'logging', key, value) });
  const link = { kind: 'link', link: 0, node: null } as const;
  assert.match(refusalsWith(POWER, withLogging('to_syslog', 'no')), /could not be measured.*to_syslog: no/);
  assert.match(refusalsWith(ISOLATE, withLogging('syslog_priority', 'warning')), /could not be measured/);
  assert.match(refusalsWith(link, withLogging('syslog_priority', 'notice')), /could not be measured/);
  assert.equal(refusalsWith(ISOLATE, withLogging('syslog_priority', 'notice')), '');
});

test('without the logs, no drill asks for a power cut', () => {
  for (const fault of [{ kind: 'link', link: 0, node: null }, ISOLATE, POWER] as const)
    assert.match(decide([], { hasAllLogs: false }, fault), /^blocked: Waiting for the logs/);
});

test('the block stays until the workloads run, and the drill passes when the node is back', () => {
  const recovered = [...LOST, fenced(10), started(11)];
  assert.match(decide([...LOST, fenced(10)]), /^blocked/);
  assert.match(decide(recovered), /^free: Waiting for db1 to rejoin/);
  assert.match(decide([...recovered, BACK], { missing: ['web is not running.'] }), /^free: web is not running/);
  assert.match(decide([...recovered, BACK], { hasAllLogs: false }), /^free: Waiting for the logs/);
  assert.match(decide([...recovered, BACK, started(65, 'db3')]), /^passed: .* after 11\.0 s/);
  assert.match(decide(recovered, { elapsedS: 1000 }), /^failed: db1 has not rejoined/);
});

test('every surprise fails the drill', () => {
  assert.match(decide([...LOST, fenced(9, 'Error occurred')]), /^failed: The fencing of db1 failed\..*fix the fence/);
  assert.match(decide([...LOST, fenced(40)]), /^failed: "Node fenced" came after 40\.0 s/);
  assert.match(decide(LOST, { elapsedS: 40 }), /^failed: "Node fenced" did not happen/);
  assert.match(decide(LOST, { elapsedS: 40, hasAllLogs: false }), /^blocked/);
  assert.match(decide([...LOST, fenced(10), started(11, 'db3')]), /^failed: web was recovered on db3/);
  assert.match(decide([...LOST, BACK]), /^failed: db1 rejoined before it was fenced/);
  assert.match(decide(LOST, { runningTwice: ['web'] }), /^failed: web ran on two nodes/);
  assert.match(decide([...LOST, fenced(10), started(11, 'db3')], {}, POWER), /^failed: .* Power db1 on/);
  const shutDown: Line = [5, 'corosync', '[CFG   ] Node 1 was shut down by sysadmin'];
  assert.match(decide([BEGUN, shutDown], {}, POWER), /^failed: db1 was shut down cleanly/);
});

test('the times of a power cut count from one token timeout before its detection', () => {
  const later = [...LOST.slice(1), fenced(10), started(11)].map(([seconds, ...rest]): Line => [seconds + 200, ...rest]);
  assert.match(decide([BEGUN], { elapsedS: 300 }, POWER), /^blocked: Cut the power of db1/);
  assert.match(decide([BEGUN], { elapsedS: 700 }, POWER), /^stopped/);
  assert.match(decide([BEGUN, ...later], {}, POWER), /^free: Power db1 on/);
  const {
    measured,
    plan: { forecast },
  } = measure([BEGUN, ...later], POWER);
  const [{ earliestS, latestS } = assert.fail()] = forecast.steps;
  const detectedS = (measured.recovered[0]?.atS ?? 0) - 7.5;
  assert.ok(earliestS < detectedS && detectedS < latestS);
});

test('lines before the drill count for nothing, and the report keeps text as text', () => {
  assert.deepEqual(measure([fenced(-5, 'Error occurred'), BEGUN]).measured.surprises, []);
  const html = formatDrillReport({ ...measure([...LOST, fenced(9, '<img src=x>')]), cluster: '<b>' });
  assert.doesNotMatch(html, /<img|<b>/);
  assert.match(html, /&#60;img src=x&#62;/);
});
