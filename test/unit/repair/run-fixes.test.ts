/** Runs the steps of a finding against a recorded capture, which no command can change. */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { test, type TestContext } from 'node:test';
import { findingKey, type Finding } from '../../../agent/core/health/finding.ts';
import { UNWATCHED } from '../../../agent/core/procedure.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { withFixes } from '../../../agent/core/repair/fixes.ts';
import { planRepair } from '../../../agent/core/repair/plan.ts';
import { OpenCaptures } from '../../../electron/host/captures/open-captures.ts';
import { NO_ANSWERS, prepareProcedure } from '../../../electron/host/drivers/adopted/membership/procedure.ts';
import { collectEvidence, listLogins } from '../../../electron/host/drivers/repair/collect-evidence.ts';
import { listFixSteps } from '../../../electron/host/drivers/repair/run-fixes.ts';
import { readSample } from '../app/capture-samples.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';

/** Plans one fix for each of these faults, of which the capture has keys-differ and fencing-disabled. Resolves to the error of the repair. */
async function failRepair(context: TestContext, faults: readonly FaultId[], { missesOnce = false } = {}) {
  const captures = new OpenCaptures(tmpdir(), () => undefined);
  context.after(() => captures.closeAll());
  const clusterId = await captures.open([{ name: 'a.capture', text: readSample('pacemaker') }]);
  const scope = captures.scopeOf('planRepair', [clusterId]) ?? assert.fail();
  const evidence = await collectEvidence(scope.fleet, clusterId);
  const real = evidence.assessment.findings.find(({ fault }) => fault === 'keys-differ') ?? assert.fail();
  const withStep = (fault: FaultId): Finding => ({
    ...real,
    fault,
    fix: 'steps',
    remedy: { text: '', steps: [{ node: 'hp1', title: `Fix ${fault}`, command: `fix-${fault}` }] },
  });
  const findings = faults.map(
    (fault) =>
      evidence.assessment.allFindings.find((found) => found.fault === fault && found.fix === 'steps') ??
      withStep(fault),
  );
  const before = { ...evidence, assessment: { ...evidence.assessment, allFindings: findings } };
  const sources = { findings, news: [], logins: listLogins(scope.fleet, clusterId, evidence) };
  const fixes = Object.fromEntries(findings.map((found) => [findingKey(found), true]));
  const plan = withFixes({ ...planRepair(evidence, {}, '/backup'), causes: [], steps: [] }, sources, { fixes }, before);
  const ran: string[] = [];
  const hosts = context.mock.method(scope.fleet, 'hosts');
  const steps = listFixSteps(scope, {
    clusterId,
    plan,
    before,
    signal: UNWATCHED.signal,
    release: () => undefined,
    timeoutMs: 0,
    probeAgain: () => assert.fail(),
    async runStep({ command }, log) {
      ran.push(command);
      if (missesOnce && ran.length === 1) hosts.mock.mockImplementationOnce(() => []);
      log('Cleaned up all resources');
    },
  });
  const running = prepareProcedure({ tool: null, steps }).run({ ...UNWATCHED, author: '' }, NO_ANSWERS);
  const message = await running.then(() => assert.fail('the repair has succeeded'), messageOf);
  assert.ok(message.includes(real.message), message);
  assert.equal(plan.steps.length, faults.length);
  return { message, ran };
}

test('a step that exits 0 and changes nothing ends as a failure', async (context) => {
  const { message, ran } = await failRepair(context, ['keys-differ']);
  assert.match(message, /^All steps are done, but the check does not pass\..*Output: hp1: Cleaned up all resources/s);
  assert.deepEqual(ran, ['fix-keys-differ']);
});

test('a fix whose fault is gone is not run, and a failure names it', async (context) => {
  const { message, ran } = await failRepair(context, ['keys-differ', 'clock']);
  assert.match(message, /^The check does not pass\. The repair skipped "Fix clock", because/);
  assert.deepEqual(ran, ['fix-keys-differ']);
});

test('a fix is run although one reading has missed its fault', async (context) => {
  const { ran } = await failRepair(context, ['keys-differ', 'fencing-disabled'], { missesOnce: true });
  assert.match(ran.join('\n'), /^fix-keys-differ\n.*stonith-enabled/);
});
