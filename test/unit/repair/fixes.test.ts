/** The steps of findings in a plan, and the check that tells whether they have worked. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printedFindings } from '../../../agent/cli/health/printed-findings.ts';
import { checkupText } from '../../../agent/cli/health/pvecm-doctor.ts';
import { entryOf } from '../../../agent/core/health/faults/catalogue.ts';
import { annotate, reportFault, type Fault, type Occurrence } from '../../../agent/core/health/faults/fault.ts';
import {
  finding,
  findingKey,
  findingText,
  toFixTarget,
  type Finding,
  type Remedy,
} from '../../../agent/core/health/finding.ts';
import { evaluateFix } from '../../../agent/core/health/fix-outcome.ts';
import { absent, known } from '../../../agent/core/health/observation/observation.ts';
import { withFixes } from '../../../agent/core/repair/fixes.ts';
import type { RepairPlan, RepairRequest } from '../../../agent/core/repair/plan-types.ts';
import { FAULTS, SimulatedCluster } from './simulated-cluster.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';

function createFinding(id: string, check: Fault['check'], more: Partial<Remedy> = {}, own: Partial<Occurrence> = {}) {
  const remedy = { text: 'Do this.', steps: [{ node: 'n2', title: `Fix ${id}`, command: `fix-${id}` }], ...more };
  const entry = {
    id: id as FaultId,
    check,
    needs: [],
    severity: 'error',
    impact: 'service',
    explanation: '',
    fixSummary: '',
  } as const;
  return reportFault(entry, { message: `${id} is broken.`, nodes: ['n2'], remedy, ...own });
}

function plan(
  cluster: SimulatedCluster,
  findings: readonly Finding[],
  request: RepairRequest = {},
  news: Finding[] = [],
) {
  const evidence = cluster.evidence();
  const logins = new Map(evidence.hosts.map((host, index) => [`n${index + 1}`, host]));
  return withFixes(cluster.plan(request, evidence), { findings, news, logins }, request, evidence);
}

const listFixes = ({ steps }: RepairPlan): string[] =>
  steps.flatMap(({ action, command, where }) => (action.kind === 'fix' ? `${where} ${command}` : []));
const choose = (found: Finding, isSelected = true): RepairRequest => ({ fixes: { [findingKey(found)]: isSelected } });

test('Repair runs the steps of the findings, causes first, on every type of cluster', () => {
  const confirmation = 'n3 is powered off.';
  const findings = [
    createFinding('guest', 'workloads', { isTemporary: true }),
    createFinding('fence', 'recovery', { confirmation }),
    createFinding('files', 'configuration'),
  ];
  for (const kind of ['agent', 'pacemaker', 'proxmox'] as const) {
    const made = plan(new SimulatedCluster(kind, 3), findings);
    assert.deepEqual(listFixes(made), ['n2 fix-files', 'n2 fix-fence', 'n2 fix-guest']);
    assert.deepEqual(
      made.confirmations.map(({ text }) => text),
      [confirmation],
    );
    assert.match(made.warnings.join(), /Fix guest.*does not last across a reboot/);
    assert.match(made.script, /n2\) .*ssh[^]*confirm 'n3 is powered off.'[^]*fix-files[^]*fix-fence[^]*fix-guest/);
  }
});

test('a second copy of a workload is stopped before other fixes', () => {
  const findings = [
    createFinding('files', 'configuration'),
    createFinding('twice', 'workloads', {}, { impact: 'data' }),
  ];
  assert.deepEqual(listFixes(plan(new SimulatedCluster('proxmox', 3), findings)), ['n2 fix-twice', 'n2 fix-files']);
});

test('what is switched off on purpose, and advice, is fixed only on request', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  const ban = createFinding('ban', 'workloads');
  for (const impact of ['off', 'advice'] as const) {
    const found = createFinding('paused', 'recovery', { confirmation: 'It is over.' }, { severity: 'warning', impact });
    const unasked = plan(cluster, [found, ban]);
    assert.deepEqual([listFixes(unasked), unasked.confirmations], [['n2 fix-ban'], []]);
    assert.deepEqual(
      unasked.causes.map(({ isSelected }) => isSelected),
      [false, true],
    );
    assert.deepEqual(listFixes(plan(cluster, [found], choose(found))), ['n2 fix-paused']);
    assert.deepEqual(plan(cluster, [], {}, [found]).causes, []);
    assert.deepEqual(listFixes(plan(cluster, [], choose(found), [found])), ['n2 fix-paused']);
  }
  assert.deepEqual(plan(cluster, [ban], choose(ban, false)).steps, []);
});

test('manual steps, and those for a host without a login, are printed and never run', () => {
  const remote = { steps: [{ node: 'remote1', title: 'Start it', command: 'start' }] };
  for (const found of [createFinding('a', 'workloads', { isManual: true }), createFinding('a', 'workloads', remote)]) {
    const { causes, steps } = plan(new SimulatedCluster('pacemaker', 3), [found], choose(found));
    const printed = found.remedy?.steps?.map(({ command, node }) => ({ where: node, command }));
    assert.deepEqual(
      [steps, causes.map(({ commands, isSelected }) => [commands, isSelected])],
      [[], [[printed, undefined]]],
    );
  }
});

test("a fix waits for the planner's steps, follows them on request, and replaces them where it would outdate them", () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  FAULTS['other key'](cluster, cluster.node(2));
  const own = cluster.plan();
  const effect = createFinding('guest', 'workloads');
  assert.deepEqual(plan(cluster, [effect]), own);
  const both = plan(cluster, [effect], choose(effect));
  assert.deepEqual([both.steps.slice(0, -1), listFixes(both)], [own.steps, ['n2 fix-guest']]);
  for (const found of [createFinding('a', 'quorum'), createFinding('a', 'recovery', { confirmation: 'n3 is off.' })]) {
    const { causes, isPartial, steps } = plan(cluster, [found], choose(found));
    assert.equal(isPartial, true);
    assert.deepEqual(
      steps.map(({ command }) => command),
      ['fix-a'],
    );
    assert.match(causes.find(({ kind }) => kind === 'authkey')?.advice ?? '', /after these steps/);
  }
});

test('pvecm doctor prints the steps that Repair runs', () => {
  const findings = [createFinding('a', 'quorum', { confirmation: 'n3 is off.', isTemporary: true })];
  assert.match(
    checkupText({ verdict: 'error', findings, examined: ['n2'], silent: [], unchecked: [] }),
    /Fix: Do this\.\n {2}Confirm this first: n3 is off\.\n {2}On n2:\n {6}fix-a\n {2}This fix does not last.*\n {2}See "a" in man pvecm\./,
  );
  assert.deepEqual(printedFindings(findings)[0]?.remedy?.steps, [{ node: 'n2', title: 'Fix a', command: 'fix-a' }]);
});

test('a place that has only text still gives the commands', () => {
  assert.equal(
    findingText(createFinding('a', 'quorum', { isTemporary: true })),
    'a is broken. Do this. On n2, run "fix-a". This fix does not last across a reboot.',
  );
});

test('a fix has worked only when its finding is gone, its node responds, and its check passes', () => {
  const cluster = new SimulatedCluster('plain', 3);
  const evaluate = (found: Finding) =>
    evaluateFix(toFixTarget(found), { assessment: cluster.evidence().assessment, checkup: null });
  const keys = annotate(finding('keys-differ', 'error', '', { nodes: ['n3'] }), entryOf({ id: 'keys-differ' }));
  const other = { ...keys, fault: 'other' } as const;
  assert.deepEqual([evaluate(keys), evaluate(other)], [{ state: 'fixed' }, { state: 'fixed' }]);
  FAULTS['other key'](cluster, cluster.node(2));
  assert.deepEqual([evaluate(keys).state, evaluate(other).state], ['remains', 'fails']);
  cluster.powerOff(cluster.node(2));
  assert.deepEqual(evaluate(keys), { state: 'unknown', reason: 'The state of n3 is unknown.' });
});

test('a suspended service is no second cause beside the finding that resumes it', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  const healthy = cluster.evidence();
  const hosts = healthy.hosts.map((host, index) => (index === 1 ? { ...host, pausedUnits: ['pve-ha-lrm'] } : host));
  const evidence = { ...healthy, hosts };
  const planned = cluster.plan({}, evidence);
  const [{ command, where: node } = assert.fail()] = planned.causes[0]?.commands ?? [];
  const findings = [createFinding('lrm', 'recovery', { steps: [{ node, title: 'Resume', command }] })];
  const sources = { findings, news: [], logins: new Map(hosts.map((host) => [node, host])) };
  const { causes, steps } = withFixes(planned, sources, {}, evidence);
  assert.deepEqual([causes.map(({ kind }) => kind), steps.length], [['finding'], 1]);
});

test('a fact that a hung service hides is no obstacle beside the fix of that service', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  const evidence = cluster.evidence();
  const blockers = ['n2: Could not read config.db.', 'n3: Could not read the authkey.'];
  const findings = [createFinding('pmxcfs-gave-up', 'configuration')];
  const logins = new Map(evidence.hosts.map((host, index) => [`n${index + 1}`, host]));
  const { notes } = withFixes(
    {
      ...cluster.plan({}, evidence),
      blockers,
      unread: blockers.map((blocker, at) => ({ node: `n${at + 2}`, blocker })),
    },
    { findings, news: [], logins },
    {},
    evidence,
  );
  assert.deepEqual(notes, [`The rest of the repair cannot run yet: ${blockers[1]}`]);
});

test('a node of Proxmox VE whose database cannot be read is not called a standalone host', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  const healthy = cluster.evidence();
  const hosts = healthy.hosts.map((host, index) => {
    const none = absent(0);
    const observation = {
      ...host.observation,
      pmxcfs: none,
      sharedConf: none,
      processes: known(['corosync' as const], 0),
    };
    return index === 2 ? { ...host, observation, store: null, storedConf: null, unread: ['config.db.'] } : host;
  });
  assert.deepEqual(cluster.plan({}, { ...healthy, hosts }).blockers, [
    'n3: Could not read config.db. Correct that, and then check again.',
  ]);
});

test('a fix that several findings share is listed once, with one confirmation', () => {
  const step = (command: string) => ({ node: 'n2', title: command, command });
  const shared = { steps: [step('certs')], confirmation: 'The cause is fixed.' };
  const longer = createFinding('hosts', 'reboot', { ...shared, steps: [step('hosts'), step('certs')] });
  const twins = [createFinding('login', 'management', shared), createFinding('keys', 'management', shared)];
  const cluster = new SimulatedCluster('proxmox', 3);
  assert.deepEqual(listFixes(plan(cluster, twins)), ['n2 certs']);
  const all = plan(cluster, [...twins, longer]);
  assert.deepEqual([listFixes(all), all.confirmations.length], [['n2 hosts', 'n2 certs'], 1]);
  const unconfirmed = createFinding('other', 'quorum', { steps: shared.steps });
  assert.equal(plan(cluster, [unconfirmed, ...twins]).confirmations.length, 1, 'no confirmation is lost');
});

test('the button of a finding plans only its steps', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  FAULTS['other key'](cluster, cluster.node(2));
  const wanted = createFinding('guest', 'workloads');
  const other = createFinding('login', 'management');
  const { isPartial, steps } = plan(cluster, [wanted, other], { ...choose(wanted), onlyFixes: true });
  assert.deepEqual([steps.map(({ command }) => command), isPartial], [['fix-guest'], true]);
});
