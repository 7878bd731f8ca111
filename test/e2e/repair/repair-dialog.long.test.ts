/** The repair dialog and the ways to it, with the real planner on a simulated cluster. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Locator } from 'playwright-core';
import { reportFault } from '../../../agent/core/health/faults/fault.ts';
import { toFixTarget, type Finding, type FixTarget } from '../../../agent/core/health/finding.ts';
import type { FixOutcome } from '../../../agent/core/health/fix-outcome.ts';
import { withFixes } from '../../../agent/core/repair/fixes.ts';
import type {
  ClusterView,
  OperationView,
  RepairApproval,
  RepairRequest,
  Snapshot,
} from '../../../electron/host/api.ts';
import { FAULTS, SimulatedCluster } from '../../unit/repair/simulated-cluster.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { snapshotOfType } from '../invented-types.ts';
import { inAllLooks } from '../looks.ts';
import { serveInvented } from '../serve-invented.ts';
import { withRepairOffer } from '../invented-checkup.ts';
import { repairButtonIn, repairButtonOfAlarm } from './repair-button.ts';

const CONTINUE = 'Continue without pve2 and pve3…';
const noQuorum = withRepairOffer(snapshotOfType('proxmox', { off: [2, 3] }), CONTINUE);
const started: [RepairRequest, RepairApproval][] = [];
let simulated = new SimulatedCluster('proxmox', 3);
let respondingNodes: number[] = [];
let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;

before(async () => {
  served = await serveInvented(noQuorum);
  served.api.planRepair = async (_, request) => ({
    ...simulated.plan(request, { ...simulated.evidence(), respondingNodes }),
    id: '20260101-120000-0123456789abcdef',
  });
  served.api.repair = async (_, request, approval) => {
    started.push([request, approval]);
    return { operation: 'repair' };
  };
  view = await openPage(served.address());
});
after(async () => {
  await view?.close();
  await served?.close();
});

const at = (id: string): Locator => view.page.getByTestId(id);
const onAlarm = (): Locator => repairButtonOfAlarm(view.page);
const planned = (): Promise<void> => at('repair-dialog').locator('.views[aria-busy="false"]').waitFor();
const withCluster = (snapshot: Snapshot, change: (cluster: ClusterView) => Partial<ClusterView>): Snapshot => ({
  ...snapshot,
  clusters: snapshot.clusters.map((cluster) => ({ ...cluster, ...change(cluster) })),
});

async function load(snapshot: Snapshot, screen = 'topology'): Promise<void> {
  served.show(snapshot);
  await view.page.evaluate(`location.hash = '#/${screen}'`);
  await view.page.reload();
  await at('open-palette').waitFor();
}

test('the review has the steps for two causes and the state of each node, and the steps can be copied', async () => {
  FAULTS['typo while running'](simulated);
  FAULTS['other key'](simulated, simulated.node(2));
  await load(withRepairOffer(snapshotOfType('proxmox', { apart: [3] }), 'Copy the key to pve3 (+1 fix)', () => true));
  await inAllLooks(view, 'repair-alarm');
  await onAlarm().click();
  await at('repair-steps').getByText('Replace /etc/corosync/corosync.conf').first().waitFor();
  assert.doesNotMatch(await at('repair-dialog').innerText(), /different cluster key/, 'the Health panel has the cause');
  await inAllLooks(view, 'repair-causes');
  assert.deepEqual(await accessibilityProblems(view.page), []);
  await view.page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await at('repair-copy').click();
  await at('repair-copy').getByText('Copied').waitFor();
  assert.equal(await view.page.evaluate('navigator.clipboard.readText()'), simulated.plan().script);
  await at('repair-steps').getByText('Copy the authkey from n1').click();
  await at('repair-steps').getByText('base64 -d').waitFor();
  await inAllLooks(view, 'repair-steps');
  await at('repair-nodes-tab').click();
  assert.match(await at('repair-node-n1').innerText(), /Quorate\s+Invalid\s+Invalid\s+As proposed/);
  assert.match(await at('repair-differences').innerText(), /On disk: n1, n2, n3 · In \/etc\/pve: .*Line 17: /s);
  await inAllLooks(view, 'repair-nodes');
  assert.deepEqual(await accessibilityProblems(view.page), []);
});

test('an edit of the proposed file must be planned, and is refused while it has an error', async () => {
  const { keyboard } = view.page;
  await at('repair-file-tab').click();
  await at('repair-dialog').locator('.view-line').first().click();
  await keyboard.press('Control+End');
  await keyboard.insertText('typo');
  for (let presses = 0; presses < 2; presses++) await keyboard.press('Escape');
  await at('repair-confirm').waitFor({ state: 'detached' });
  assert.ok(await at('repair-copy').isDisabled());
  await at('repair-replan').click();
  await at('repair-file-error').waitFor();
  assert.ok(await at('repair-confirm').isDisabled());
  await inAllLooks(view, 'repair-file');
  await at('repair-dialog').locator('.view-line').getByText('typo').click();
  await keyboard.press('Home');
  await keyboard.insertText('# no ');
  await at('repair-replan').click();
  await at('repair-own-file').waitFor();
  await at('repair-confirm').click();
  await at('repair-dialog').waitFor({ state: 'detached' });
  assert.match(started.pop()?.[0].text ?? '', /^# no typo/m);
});

test('no way of closing the dialog loses an edit without a question', async () => {
  const { keyboard, mouse } = view.page;
  const question = at('discard-question');
  const button = (name: string): Locator => at('repair-dialog').getByRole('button', { name, exact: true });
  await onAlarm().click();
  await planned();
  await at('repair-file-tab').click();
  await at('repair-dialog').locator('.view-line').first().click();
  await keyboard.press('Control+Home');
  await keyboard.insertText('# mine\n');
  await at('repair-replan').waitFor();
  await mouse.click(5, 300);
  for (const close of [() => button('Close').click(), () => button('Cancel').click()]) {
    await close();
    await question.waitFor();
    await inAllLooks(view, 'repair-discard');
    await button('Keep editing').click();
    await at('repair-dialog').locator('.view-line').getByText('# mine').waitFor();
  }

  // The file exists only in the dialog, also after it has been planned.
  await at('repair-replan').click();
  await at('repair-own-file').waitFor();
  await keyboard.press('Escape');
  await question.waitFor();
  await keyboard.press('Escape');
  await question.waitFor({ state: 'detached' });
  await at('repair-own-file').waitFor();
  await button('Cancel').click();
  await button('Discard').click();
  await at('repair-dialog').waitFor({ state: 'detached' });
  assert.deepEqual(started, []);
});

test('fewer votes need a confirmation for each node, and are refused while one of them runs', async () => {
  simulated = new SimulatedCluster('proxmox', 3);
  for (const index of [1, 2]) simulated.powerOff(simulated.node(index));
  respondingNodes = [2];
  await load(noQuorum);
  await onAlarm().click();
  await planned();
  assert.ok(await at('repair-confirm').isDisabled());
  await at('missing-temporary').click();
  assert.match(await at('repair-blocker').innerText(), /n2 is running.*split brain/);
  await inAllLooks(view, 'repair-refused');
  assert.ok(await at('repair-confirm').isDisabled());
  respondingNodes = [];
  await at('repair-refresh').click();
  const boxes = at('repair-confirmation');
  await boxes.first().check();
  assert.ok(await at('repair-confirm').isDisabled());
  await boxes.last().check();
  await inAllLooks(view, 'repair-votes');
  await at('missing-permanent').click();
  await planned();
  assert.ok(await at('repair-confirm').isDisabled(), 'another plan needs new confirmations');
  for (const box of await boxes.all()) await box.check();
  await at('repair-confirm').click();
  await at('repair-dialog').waitFor({ state: 'detached' });
  assert.deepEqual(
    started.map(([request, { confirmed }]) => [request, confirmed]),
    [[{ missingNodes: 'permanent' }, ['powered-off:n2', 'powered-off:n3']]],
  );
});

const FAILED = {
  check: 'workloads',
  needs: [],
  severity: 'error',
  impact: 'service',
  explanation: '',
  fixSummary: '',
} as const;
const failedGuest = reportFault(
  { ...FAILED, id: 'guest-failed' },
  {
    message: 'vm:101 is in the error state.',
    nodes: ['pve2'],
    evidence: [{ node: 'pve2', text: 'service vm:101 (pve2, error)' }],
    remedy: {
      text: 'Correct the cause first. HA accepts only "disabled" for a guest in this state.',
      steps: [
        { node: 'pve1', title: 'Disable vm:101', command: 'ha-manager set vm:101 --state disabled' },
        { node: 'pve1', title: 'Start vm:101', command: 'ha-manager set vm:101 --state started' },
      ],
    },
  },
);
const wrongMtu = reportFault(
  { ...FAILED, id: 'mtu', check: 'quorum', severity: 'warning' },
  {
    message: 'The MTU of eth1 on pve3 differs from that of the other nodes.',
    nodes: ['pve3'],
    evidence: [{ node: 'pve3', text: 'eth1: mtu 1400' }],
    remedy: {
      text: 'Set the MTU in the network configuration too.',
      steps: [{ node: 'pve3', title: 'Set the MTU', command: 'ip link set eth1 mtu 1500' }],
      isManual: true,
      isTemporary: true,
    },
  },
);
const stoppedPcsd = reportFault(
  { ...FAILED, id: 'pcsd-unauthenticated', check: 'management' },
  {
    message: 'pcsd does not respond on pve2.',
    nodes: ['pve2'],
    remedy: { text: '', steps: [{ node: 'pve2', title: 'Restart pcsd', command: 'systemctl restart pcsd' }] },
  },
);
const withFindings = (...findings: Finding[]): Snapshot =>
  withCluster(snapshotOfType('proxmox', {}), () => ({ findings }));

test('"Check again" under printed commands says that the check still fails, or that the fault is fixed', async () => {
  let outcome: FixOutcome = { state: 'remains', finding: wrongMtu };
  const targets: FixTarget[] = [];
  served.api.checkAgain = async (_, target) => {
    targets.push(target);
    if (outcome.state === 'fixed') served.show(withFindings(failedGuest));
    return outcome;
  };
  await load(withFindings(failedGuest, wrongMtu));
  await at('health-quorum').getByText(wrongMtu.message).click();
  const shown = at('finding-mtu');
  assert.match(await shown.innerText(), /pve3 # ip link set eth1 mtu 1500[^]*does not last across a reboot/);
  assert.equal(await repairButtonIn(shown).count(), 0);
  await shown.getByRole('button', { name: 'Check again' }).click();
  assert.match(await at('check-result').innerText(), /^The check still fails\.\s+pve3: eth1: mtu 1400$/);
  await inAllLooks(view, 'fix-still-fails');
  assert.deepEqual(await accessibilityProblems(view.page), []);
  outcome = { state: 'fixed' };
  await shown.getByRole('button', { name: 'Check again' }).click();
  await view.page.getByText(`No longer found: ${wrongMtu.message}`, { exact: true }).waitFor();
  await shown.waitFor({ state: 'detached' });
  assert.deepEqual(targets, [toFixTarget(wrongMtu), toFixTarget(wrongMtu)]);
  await inAllLooks(view, 'fix-fixed');
});

test('a finding opens its entry in the manual', async () => {
  await load(withFindings(failedGuest));
  await at('finding-guest-failed').getByTestId('finding-manual').click();
  const heading = at('manual').getByRole('heading', { name: 'guest-failed', exact: true });
  await heading.waitFor();
  const top = (await heading.boundingBox())?.y ?? -1;
  assert.ok(top > 0 && top < 200, `the heading is at ${top}`);
  await inAllLooks(view, 'finding-manual');
  await at('help').getByRole('button', { name: 'Close help' }).click();
});

test('the button of a finding opens only its own steps, and says so if they are no longer needed', async () => {
  const { planRepair } = served.api;
  const healthy = new SimulatedCluster('proxmox', 3);
  const partial = healthy.evidence(undefined, (hosts) => hosts.slice(0, 2));
  const logins = new Map(partial.hosts.map((host, index) => [`pve${index + 1}`, host]));
  let findings = [failedGuest, wrongMtu, stoppedPcsd];
  served.api.planRepair = async (_, request) => ({
    ...withFixes(healthy.plan({}, partial), { findings, news: [], logins }, request, partial),
    id: '20260101-120000-0123456789abcdef',
  });
  await load(withFindings(failedGuest));
  await repairButtonIn(at('finding-guest-failed')).getByText('Disable vm:101 (+1 step)').click();
  await at('repair-steps').getByText('Disable vm:101').waitFor();
  assert.doesNotMatch(await at('repair-dialog').innerText(), /eth1|Restart pcsd/);
  await inAllLooks(view, 'repair-commands');
  assert.deepEqual(await accessibilityProblems(view.page), []);
  await view.page.keyboard.press('Escape');
  await load(withFindings(failedGuest, stoppedPcsd));
  await onAlarm().getByText('(+1 fix)').click();
  await at('repair-steps').getByText('Restart pcsd', { exact: true }).waitFor();
  await view.page.getByRole('checkbox', { name: 'Restart pcsd on pve2' }).click();
  await at('repair-steps').getByText('Restart pcsd', { exact: true }).waitFor({ state: 'detached' });
  findings = [];
  await at('repair-refresh').click();
  await at('repair-nothing').waitFor();
  assert.ok(await at('repair-confirm').isDisabled());
  served.api.planRepair = planRepair;
});

test('the card on the overview opens the repair of its cluster', async () => {
  const clusters = [
    { name: 'prod', nodes: 3 },
    { name: 'branch', nodes: 3, off: [2, 3] },
  ];
  await load(withRepairOffer(inventedSnapshot(clusters), CONTINUE), 'overview');
  await at('repair-branch').waitFor();
  assert.equal(await at('repair-prod').count(), 0);
  await inAllLooks(view, 'repair-overview');
  await at('repair-branch').click();
  await view.page.getByRole('dialog', { name: 'Repair branch' }).waitFor();
});

test('a running repair hides the button, and a failed one offers to plan again', async () => {
  const running: OperationView = {
    id: 'repair',
    kind: 'repair',
    title: 'Repair prod',
    clusterId: noQuorum.clusters[0]?.id ?? null,
    hostIds: [],
    state: 'running',
    startedMs: Date.now(),
    endedMs: null,
    steps: [],
    result: '',
    error: null,
    cancellable: true,
    canRetry: false,
  };
  await load({ ...noQuorum, operations: [running] });
  await at('cluster-trouble').waitFor();
  assert.equal(await onAlarm().count(), 0);
  const error = 'The cluster has changed since this repair was planned.';
  served.show({ ...noQuorum, operations: [{ ...running, state: 'failed', endedMs: Date.now(), error }] });
  await at('repair-again').waitFor();
  await at('operations-open').click();
  await inAllLooks(view, 'repair-failed');
  const result = 'All steps are done, but the repair of prod is not complete. vm:102 should be running, but is not.';
  served.show({
    ...noQuorum,
    operations: [{ ...running, state: 'done', endedMs: Date.now(), result, isIncomplete: true }],
  });
  await view.page.getByRole('alert').getByText(result).waitFor();
  await inAllLooks(view, 'repair-incomplete');
  await at('repair-again').click();
  await planned();
});

test('a cluster of Corosync 2 is offered no repair', async () => {
  const readOnly = 'Corosync 2 is read-only.';
  await load(
    withCluster(noQuorum, ({ adopted }) => ({ adopted: adopted && { ...adopted, readOnly } })),
    'configuration',
  );
  await at('cluster-trouble').waitFor();
  await at('apply').waitFor();
  assert.equal(await repairButtonIn(view.page).count(), 0);
});

test('Configuration offers the repair when the file cannot be opened', async () => {
  served.api.openConf = () => Promise.reject(new Error('corosync.conf is empty.'));
  await load(noQuorum, 'configuration');
  await view.page.getByText('corosync.conf could not be opened').waitFor();
  await inAllLooks(view, 'repair-unopened');
  await at('conf-repair').click();
  await planned();
  assert.deepEqual(view.complaints, []);
});
