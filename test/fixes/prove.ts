/** Proves fixes on a real cluster: provokes each fault, runs its fix exactly as the app shows it, and asks the cluster's own tools. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entryOf } from '../../agent/core/health/faults/catalogue.ts';
import { DIAGNOSED_FAULTS } from '../../agent/core/health/faults/diagnosed.ts';
import { findingKey, toFixTarget, withEffects, type Finding } from '../../agent/core/health/finding.ts';
import { messageOf } from '../../agent/core/result.ts';
import { quote } from '../../agent/core/shell-word.ts';
import { until } from '../../agent/os/wait.ts';
import type { ClusterView, RepairRequest, ReviewedRepair } from '../../electron/host/api.ts';
import type { HostApp } from '../../electron/host/app.ts';
import type { Ran } from '../../electron/lab/run.ts';
import type { Proof } from './proof.ts';
import type { FaultId } from '../../agent/core/health/finding-ids.ts';

/** The runner needs this much of a rig. A `Host` of the lab and a `TargetNode` both serve as a node. */
export interface ProofRig {
  readonly app: HostApp;
  /** False while `app` must not be read. SbdCluster starts its app only when a test or a proof creates the cluster. */
  readonly hasApp?: boolean;
  /** Every host on which a printed command may run. */
  readonly nodes: readonly { readonly name: string; attempt(script: string): Promise<Ran> }[];
}

const FINDING_MS = 150_000;
const REPAIR_MS = 420_000;
const VERIFY_MS = 60_000;
const MAX_REPAIRS = 3;

const log = (line: string): void => console.log(`${new Date().toISOString().slice(11, 19)} ${line}`);

/** A fault may split the cluster into two for the app. The larger one counts. */
const clusterOf = ({ app }: ProofRig): ClusterView =>
  app.snapshot().clusters.toSorted((a, b) => b.members.length - a.members.length)[0] ??
  assert.fail('the app shows no cluster');

/** The findings that the page shows: those of the cluster, its nodes, its checks, its diagnosis and its last health check. */
function listShown(rig: ProofRig): Finding[] {
  const { checkup, diagnosis, findings, health, members } = clusterOf(rig);
  const ofChecks = health.checks.flatMap(({ results }) => results.flatMap(({ finding }) => finding ?? []));
  const all = [
    ...(diagnosis?.causes ?? []),
    ...findings,
    ...(checkup.last?.news ?? []),
    ...ofChecks,
    ...members.flatMap((node) => node.findings ?? []),
  ];
  return all.filter((found, index) => all.findIndex((other) => findingKey(other) === findingKey(found)) === index);
}

const reports = (found: Finding, faults: readonly FaultId[]): boolean =>
  withEffects(found).some((own) => faults.includes(entryOf(own).id));

/** The findings whose fixes the page offers for these faults. An effect has the fix of its cause. */
function findCauses(rig: ProofRig, faults: readonly FaultId[]): Finding[] {
  const shown = listShown(rig);
  const effects = shown.flatMap((found) => withEffects(found).slice(1)).map(findingKey);
  return shown.filter((found) => reports(found, faults) && !effects.includes(findingKey(found)));
}

const describeShown = (rig: ProofRig): string =>
  listShown(rig)
    .flatMap(withEffects)
    .map((found) => `  ${findingKey(found)}: ${found.message}`)
    .join('\n');

/** Reads all facts as "Check again" does, so that no test waits for the next slow question. */
async function readAgain(rig: ProofRig, faults: readonly FaultId[]): Promise<void> {
  const { api } = rig.app;
  for (const { connection, id } of rig.app.snapshot().hosts)
    if (connection.kind !== 'connected') await api.reconnect(id);
  const fault =
    faults.find((id) => entryOf({ id }).healthCheck !== undefined || DIAGNOSED_FAULTS.includes(entryOf({ id }))) ??
    'other';
  await api.checkAgain(clusterOf(rig).id, { fault, check: null, nodes: [], subjects: [], sources: [] });
}

/** Polls the view often, and reads the nodes again every few seconds. */
async function waitFor(rig: ProofRig, faults: readonly FaultId[], isThere: () => boolean): Promise<boolean> {
  const needsCheckup = faults.some((id) => entryOf({ id }).healthCheck === 'only');
  const look = async (): Promise<boolean> => {
    if (await until(isThere, needsCheckup ? 0 : 1000, 200).catch(() => false)) return true;
    await readAgain(rig, faults).catch((error: unknown) => log(`reading failed: ${messageOf(error)}`));
    return until(isThere, 1000, 200).catch(() => false);
  };
  return until(look, FINDING_MS, 500);
}

const describePlan = ({ blockers, causes, steps }: ReviewedRepair): string =>
  [
    ...causes.map(({ advice, kind, title }) => `  cause ${kind}: ${title}. ${advice ?? ''}`),
    ...blockers.map((text) => `  blocker: ${text}`),
    ...steps.map(({ action, command, title, where }) => `  ${where}: ${action.kind === 'fix' ? command : title}`),
  ].join('\n');

/** Resolves to the error of the operation, or to null. Other findings are deselected, so each proof runs only its own fix. */
async function repair(rig: ProofRig, wanted: readonly Finding[], choices: RepairRequest) {
  const { api } = rig.app;
  const others = listShown(rig).filter(({ fix }) => fix === 'steps');
  const own = wanted.filter(({ fix }) => fix === 'steps');
  const fixes = Object.fromEntries([
    ...others.map((found) => [findingKey(found), false] as const),
    ...own.map((found) => [findingKey(found), true] as const),
  ]);
  const request = { ...choices, fixes };
  const clusterId = clusterOf(rig).id;
  const plan = await api.planRepair(clusterId, request);
  log(`plan:\n${describePlan(plan)}`);
  if (plan.steps.length === 0) return 'Repair has no steps.';
  // Findings that share a fix have its steps only once.
  for (const { command, node } of own.flatMap(({ remedy }) => remedy?.steps ?? []))
    if (!plan.steps.some((step) => step.where === node && step.command === command))
      return `Repair does not have this step of a finding: ${node}# ${command}`;
  const shown = own.flatMap(({ remedy }) => remedy?.steps ?? []).map(({ command }) => command);
  const other = plan.steps.find(
    ({ action, command }) => action.kind === 'fix' && fixes[action.key] === true && !shown.includes(command),
  );
  if (other !== undefined) return `Repair has a step that no finding shows: ${other.command}`;
  const confirmed = plan.confirmations.map(({ id }) => id);
  const { operation } = await api.repair(clusterId, request, { planId: plan.id, confirmed });
  const view = () => rig.app.snapshot().operations.find(({ id }) => id === operation) ?? assert.fail();
  await until(() => view().state !== 'running', REPAIR_MS, 200);
  const { error, state, steps } = view();
  if (state === 'done') return null;
  for (const step of steps) log(`  ${step.state} ${step.where}: ${step.title} ${step.output.join(' | ')}`);
  // Only a plan that has changed nothing may be tried again. A fix must work at its first run.
  assert.match(
    error ?? '',
    /Nothing was changed/,
    `the repair has ${state === 'running' ? 'not ended' : 'failed'}: ${error}`,
  );
  return error;
}

async function runPrinted({ nodes }: ProofRig, { remedy }: Finding, typed?: string): Promise<void> {
  for (const { command, node } of remedy?.steps ?? []) {
    log(`${node}# ${command}`);
    const host = nodes.find(({ name }) => name === node) ?? assert.fail(`the rig has no host named ${node}`);
    const ran = await host.attempt(typed === undefined ? command : `echo ${quote(typed)} | ${command}`);
    assert.equal(ran.code, 0, `${node}# ${command}\n${JSON.stringify(ran)}`);
  }
}

const isRun = ({ fix }: Finding): boolean => fix === 'repair' || fix === 'steps';

async function applyFixes<Rig extends ProofRig>(rig: Rig, proofs: readonly Proof<Rig>[]): Promise<Finding[]> {
  const all = proofs.flatMap(({ faults }) => findCauses(rig, faults));
  const printed = new Set<string>();
  for (const proof of proofs) {
    const causes = findCauses(rig, proof.faults);
    const [first] = causes;
    if (first !== undefined) await proof.byHand?.(rig, first);
    const hasFix = causes.some((found) => isRun(found) || found.remedy?.steps !== undefined);
    assert.ok(first === undefined || hasFix || proof.byHand, `${proof.faults.join()} has neither steps nor byHand`);
    for (const found of causes.filter(({ fix }) => fix === 'commands'))
      if (printed.size < printed.add(findingKey(found)).size) await runPrinted(rig, found, proof.typed);
  }
  // Advice in words may be all that a fault of the planner needs, as with a cable.
  const listDue = (): Finding[] =>
    proofs.flatMap(({ byHand, faults, request }) =>
      findCauses(rig, faults).filter(({ fix }) => fix === 'steps' || (fix === 'repair' && (!byHand || request))),
    );
  const choices = proofs.reduce<RepairRequest>((made, { request }) => ({ ...made, ...request }), {});
  for (let run = 0; run < MAX_REPAIRS; run += 1) {
    let refusal: string | null = null;
    let isMixed = false;
    const hasRepaired = async (): Promise<boolean> => {
      const due = listDue();
      isMixed = new Set(due.map(({ fix }) => fix)).size > 1;
      refusal = due.length === 0 ? null : await repair(rig, due, choices);
      if (refusal !== null) log(refusal);
      return refusal === null;
    };
    assert.ok(await until(hasRepaired, VERIFY_MS, 3000), `${refusal}\n${describeShown(rig)}`);
    // A fix of the quorum or the configuration postpones the planner's steps.
    if (!isMixed) break;
    await readAgain(
      rig,
      proofs.flatMap(({ faults }) => faults),
    );
  }
  return all;
}

async function checkAgain(rig: ProofRig, found: Finding): Promise<void> {
  let outcome = '';
  const isGone = async (): Promise<boolean> => {
    const result = await rig.app.api.checkAgain(clusterOf(rig).id, toFixTarget(found));
    outcome = JSON.stringify(result);
    // "fails" means that this fault is gone, but its check still fails for another reason, such as missing fencing.
    return result.state === 'fixed' || result.state === 'fails';
  };
  assert.ok(await until(isGone, VERIFY_MS, 3000), `"Check again" of ${findingKey(found)} says ${outcome}`);
}

/** Proves these at once, so they must be independent. Throws at the first failure. */
async function prove<Rig extends ProofRig>(rig: Rig, proofs: readonly Proof<Rig>[]): Promise<void> {
  const faults = proofs.flatMap((proof) => proof.faults);
  const listReported = (): string[] => {
    const shown = listShown(rig);
    return faults.filter((id) => shown.some((found) => reports(found, [id])));
  };
  try {
    // The previous proof may have rebooted a node. Repair cannot run commands on it until the app has reconnected.
    const reachesAll = (): boolean => !listShown(rig).some((found) => reports(found, ['unreachable']));
    if (rig.hasApp !== false && !(await waitFor(rig, [], reachesAll)))
      assert.fail(`before the proof, the app does not reach all nodes:\n${describeShown(rig)}`);
    log(`provoking ${faults.join()}`);
    for (const proof of proofs) await proof.provoke(rig);
    if (!(await waitFor(rig, faults, () => listReported().length === faults.length)))
      assert.fail(
        `the app does not report ${faults.filter((id) => !listReported().includes(id)).join()}:\n${describeShown(rig)}`,
      );
    log(`reported:\n${describeShown(rig)}`);
    for (const { command } of listShown(rig).flatMap(({ remedy }) => remedy?.steps ?? []))
      assert.doesNotMatch(command, /\n/, 'pvecm doctor prints each command on one line');
    for (const proof of proofs)
      await assert.rejects(async () => proof.verify(rig), `verify passes before the fix of ${proof.faults.join()}`);

    const fixed = await applyFixes(rig, proofs);
    if (!(await waitFor(rig, faults, () => listReported().length === 0)))
      assert.fail(`after the fix, the app still reports ${listReported().join()}:\n${describeShown(rig)}`);
    // Check all findings in parallel, because the app then queries the nodes only once.
    await Promise.all(fixed.filter((cause) => !isRun(cause)).map((found) => checkAgain(rig, found)));
    for (const proof of proofs) {
      const passes = (): Promise<boolean> =>
        proof.verify(rig).then(
          () => true,
          () => false,
        );
      if (!(await until(passes, VERIFY_MS, 1500))) await proof.verify(rig);
    }
    log(`proved ${faults.join()}`);
  } catch (error) {
    // The reporter prints failures only at its end, which a run that times out never reaches.
    log(`failed: ${messageOf(error)}`);
    throw error;
  } finally {
    for (const proof of proofs.toReversed()) await proof.restore?.(rig);
  }
}

/** Adds a test for each proof, or for each list of independent proofs. `FIXES_ONLY=id,id` selects proofs by their faults. */
export function testProofs<Rig extends ProofRig>(
  getRig: () => Rig | Promise<Rig>,
  groups: readonly (Proof<Rig> | readonly Proof<Rig>[])[],
): void {
  const only = process.env['FIXES_ONLY']?.split(',');
  for (const group of groups) {
    const all: readonly Proof<Rig>[] = 'faults' in group ? [group] : group;
    const proofs = all.filter(({ faults }) => only === undefined || faults.some((id) => only.includes(id)));
    if (proofs.length > 0)
      test(`the fix works: ${proofs.flatMap(({ faults }) => faults).join(', ')}`, async () =>
        prove(await getRig(), proofs));
  }
}
