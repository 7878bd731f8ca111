/** Plans a repair from fresh evidence, runs the approved plan as an operation, and checks the result. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { refuseWhileAlive } from '../../../../agent/core/repair/signs-of-life.ts';
import { withFullStop } from '../../../../agent/core/typography.ts';
import { within } from '../../../../agent/os/wait.ts';
import { Procedure, type Say } from '../../../../agent/core/procedure.ts';
import { listCandidates, withAssessedCauses } from '../../../../agent/core/repair/assessed-causes.ts';
import { diagnose, type Diagnosis } from '../../../../agent/core/repair/diagnosis.ts';
import { withFixes } from '../../../../agent/core/repair/fixes.ts';
import { findRemainingFaults } from '../../../../agent/core/repair/outcome.ts';
import { planRepair } from '../../../../agent/core/repair/plan.ts';
import type { ClusterEvidence } from '../../../../agent/core/repair/evidence.ts';
import { COMMAND_PREAMBLE } from '../../../../agent/core/repair/script.ts';
import { planUrgentFixes } from '../../../../agent/core/repair/urgent-plan.ts';
import { describeProtection } from '../../../../agent/core/repair/split-brain/outcome.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { RepairApproval, RepairPlan, RepairRequest, RepairStep, ReviewedRepair } from '../../api.ts';
import { author } from '../../author.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { Executed } from '../../ssh/command.ts';
import { BACKUP_DIRECTORY } from '../adopted/membership/backup.ts';
import { prepareProcedure, type HostStep } from '../adopted/membership/procedure.ts';
import { HaHold } from '../proxmox/disarm.ts';
import { until } from '../adopted/wait.ts';
import type { DriverContext } from '../driver.ts';
import { digestCommands, findApproved } from './approved-plan.ts';
import { collectEvidence, assessAgain, listLogins, recallEvidence } from './collect-evidence.ts';
import { isLiveFinding, listFixSteps, listSelected } from './run-fixes.ts';

/** The commands limit their own waits. Pacemaker's unit allows 30 minutes for a stop, and SBD_DELAY_START delays its start. */
const STEP_MS = 15 * 60_000;
const UNIT_MS = 31 * 60_000;
const SETTLE_MS = 90_000;
const STAMP_LENGTH = 'YYYYMMDD-hhmmss'.length;

const makeStamp = (): string => new Date().toISOString().replace(/[-:]/g, '').replace('T', '-').slice(0, STAMP_LENGTH);

type Readers = Pick<DriverContext, 'checkups' | 'fleet'>;

/** Reads the cluster once. `stamp` names the backup directory, and is part of the id, so that planning again gives the same commands. */
async function review({ checkups, fleet }: Readers, clusterId: string, request: RepairRequest, stamp: string) {
  const evidence = await collectEvidence(fleet, clusterId, request.text);
  const logins = listLogins(fleet, clusterId, evidence);
  const allFindings = refuseWhileAlive(evidence.assessment.allFindings, evidence, logins);
  const findings = refuseWhileAlive(listCandidates(evidence), evidence, logins);
  const cluster = fleet.cluster(clusterId);
  const directory = `${BACKUP_DIRECTORY}/${stamp}-repair`;
  const news = refuseWhileAlive(checkups.stateOf(cluster).last?.news ?? [], evidence, logins);
  const sources = { findings: allFindings, news, logins };
  const complete = (planned: RepairPlan, choices: RepairRequest): ReviewedRepair => {
    const plan = withAssessedCauses(withFixes(planned, sources, choices, evidence), findings, evidence);
    return { ...plan, id: `${stamp}-${digestCommands(plan)}` };
  };
  const planned = planRepair(evidence, request, directory);
  return {
    evidence,
    allFindings,
    findings: [...allFindings, ...sources.news],
    /** For another selection of fixes. */
    planWith: (choices: RepairRequest) => complete(planned, choices),
    planAnew: (choices: RepairRequest) => complete(planRepair(evidence, choices, directory), choices),
  };
}

/** Changes nothing. */
export async function diagnoseCluster(readers: Readers, clusterId: string): Promise<Diagnosis> {
  const { allFindings, evidence, planAnew, planWith } = await review(readers, clusterId, {}, makeStamp());
  return diagnose(evidence, allFindings, planWith({}), planAnew);
}

/** The fixes that run against a clock, without reading the cluster. Null when there are none. */
function reviewUrgent({ fleet }: DriverContext, clusterId: string, request: RepairRequest, stamp: string) {
  const evidence = recallEvidence(fleet, clusterId);
  if (evidence === null) return null;
  const logins = listLogins(fleet, clusterId, evidence);
  const plan = planUrgentFixes(evidence, logins, request, `${BACKUP_DIRECTORY}/${stamp}-repair`);
  return plan && { evidence, plan: { ...plan, id: `${stamp}-${digestCommands(plan)}` } };
}

export async function reviewRepair(
  context: DriverContext,
  clusterId: string,
  request: RepairRequest,
): Promise<ReviewedRepair> {
  const stamp = makeStamp();
  const urgent = reviewUrgent(context, clusterId, request, stamp);
  return urgent?.plan ?? (await review(context, clusterId, request, stamp)).planWith(request);
}

const VERIFY = { id: 'verify', title: 'Check that the cluster has not changed since the plan', command: null };

async function verifyPlan(context: DriverContext, clusterId: string, request: RepairRequest, planId: string) {
  const planAgain = async () => {
    const { evidence, findings, planWith } = await review(context, clusterId, request, planId.slice(0, STAMP_LENGTH));
    return { evidence, plan: findApproved(planId, request, findings, planWith) };
  };
  const urgent = reviewUrgent(context, clusterId, request, planId.slice(0, STAMP_LENGTH));
  let { evidence, plan } = urgent?.plan.id === planId ? urgent : await planAgain();
  // A finding of the last health check may be minutes old.
  if (!listSelected(plan).every((found) => isLiveFinding(found, evidence))) {
    await context.checkups.run(clusterId, { ignoresOperation: true });
    ({ evidence, plan } = await planAgain());
  }
  if (plan.blockers.length > 0) throw new Error(`${plan.blockers.join(' ')} Nothing was changed.`);
  if (plan.id !== planId)
    throw new Error('The cluster has changed since this repair was planned. Nothing was changed. Review the new plan.');
  const [first] = plan.steps;
  if (first === undefined) throw new Error('This plan has no steps. Nothing was changed.');
  return { before: evidence, first, plan };
}

export function startRepair(
  context: DriverContext,
  clusterId: string,
  request: RepairRequest,
  { confirmed, planId }: RepairApproval,
): string {
  const { fleet, operations } = context;
  const { name } = fleet.cluster(clusterId);
  return operations.start(
    {
      kind: 'repair',
      title: `Repair ${name}`,
      result: `The repair of ${name} is complete.`,
      incompleteResult: `All steps are done, but the repair of ${name} is not complete.`,
      cancellable: true,
      locks: [clusterId],
      clusterId,
    },
    async ({ addToResult, release, setResult, signal, step }) => {
      const verifying = new Procedure([VERIFY], { signal, onStep: (state) => step({ ...state, where: name }) });
      const { before, first, plan } = await verifying.step(VERIFY.id, () =>
        verifyPlan(context, clusterId, request, planId),
      );
      const check: HostStep = {
        id: 'health',
        title: 'Check the health of the cluster',
        where: first.where,
        command: null,
        // The steps after the reload can be cancelled too.
        commits: true,
        run: () =>
          until(SETTLE_MS, async () => {
            const faults = findRemainingFaults(plan, before.assessment, await assessAgain(fleet, clusterId));
            return faults.length === 0
              ? null
              : `All steps are done, but the cluster is not healthy. ${faults.join(' ')}`;
          }),
        outcome: () => `Each node has its backups in ${plan.backupDirectory}.`,
      };
      const planned = plan.steps.filter(({ action }) => action.kind !== 'fix');
      const runFix = (fix: RepairStep, log: Say): Promise<void> => runStep(fleet, fix, log);
      const probeAgain = async () => {
        const evidence = await collectEvidence(fleet, clusterId);
        return refuseWhileAlive(evidence.assessment.allFindings, evidence, listLogins(fleet, clusterId, evidence));
      };
      // These are two procedures, so that HA is armed again before the steps of the findings run.
      const parts = [
        planned.length === 0 ? [] : [...toHostSteps(fleet, planned, before), check],
        listFixSteps(context, { clusterId, plan, before, signal, release, probeAgain, runStep: runFix }),
      ];
      if (plan.protection?.rejoins === false) setResult(describeProtection(plan.protection));
      if (plan.isPartial) {
        setResult(`The repair of ${name} has fixed the selected faults.`);
        addToResult('The Health panel shows any faults that remain.');
      }
      try {
        for (const steps of parts.filter(({ length }) => length > 0)) {
          const { run } = prepareProcedure({ tool: null, confirmations: plan.confirmations, steps });
          await run({ onStep: step, onOutcome: addToResult, signal, author: author() }, { confirmed, passwords: {} });
        }
      } finally {
        for (const { id } of before.hosts) fleet.host(id).refresh();
      }
    },
  );
}

/** The order of the nodes does not matter for these. Where Corosync must start on one node at a time, the plan has a wait in between. */
const CONCURRENT =
  /^(back-up|hold|keep-side|check-file|copy-key|install-file|unmask|enable|authenticate-pcs|stop|start|wait-for-(members|pacemaker|qdevice|nodelist))$/;

/** Groups consecutive steps with the same title, so that the nodes can run them in parallel. */
function groupSteps(steps: readonly RepairStep[]): [RepairStep, ...RepairStep[]][] {
  const groups: [RepairStep, ...RepairStep[]][] = [];
  for (const step of steps) {
    const last = groups.at(-1);
    if (last?.[0].title === step.title && CONCURRENT.test(step.action.kind)) last.push(step);
    else groups.push([step]);
  }
  return groups;
}

/** Waits for all nodes even if one fails, so that nothing is still running when the operation ends. */
async function runGroup(fleet: Fleet, group: readonly RepairStep[], log: Say): Promise<void> {
  const results = await Promise.allSettled(
    group.map((step) => runStep(fleet, step, (line) => log(group.length > 1 ? `${step.where}: ${line}` : line))),
  );
  const failure = results.find((result) => result.status === 'rejected');
  if (failure !== undefined) throw failure.reason;
}

function undoOf(fleet: Fleet, group: readonly RepairStep[]): Pick<HostStep, 'undo'> {
  const title = 'Restore the former corosync.conf';
  const steps = group.flatMap((step) =>
    step.undo === undefined ? [] : { ...step, title, command: step.undo, input: null },
  );
  const [first] = steps;
  if (first === undefined) return {};
  const where = listed(steps.map((step) => step.where));
  return {
    undo: {
      id: `${first.id}-undo`,
      title,
      command: first.command,
      where,
      run: ({ log }) => runGroup(fleet, steps, log),
    },
  };
}

/** "Arm HA again" becomes the release of "Disarm HA", so that it also runs after a failure. */
function toHostSteps(fleet: Fleet, steps: readonly RepairStep[], { disarming }: ClusterEvidence): HostStep[] {
  const arm = steps.find(({ action }) => action.kind === 'arm-ha');
  // A cancel between the two reloads would leave a node out of the nodelist.
  const unlisting = steps.findIndex(({ action }) => action.kind === 'unlist-nodes');
  const relisting =
    unlisting < 0 ? [] : steps.slice(unlisting + 1, steps.findLastIndex(({ action }) => action.kind === 'reload') + 1);
  return groupSteps(steps).flatMap((group): HostStep | [] => {
    const [planned] = group;
    const { action } = planned;
    if (planned === arm) return [];
    const { command, id, title } = planned;
    if (action.kind !== 'disarm-ha' || arm === undefined)
      return {
        id,
        title,
        command,
        ...undoOf(fleet, group),
        commits: group.some(({ commits }) => commits),
        ignoresCancel: relisting.includes(planned),
        where: listed(group.map(({ where }) => where)),
        run: ({ log }) => runGroup(fleet, group, log),
      };
    const nodes = action.hostIds.map((id) => fleet.host(id)).map((link) => ({ name: link.entry.name, link }));
    const hold = new HaHold(nodes, disarming?.isPerNode === true ? 'proxmox-services' : 'proxmox');
    return {
      id,
      title,
      command,
      where: planned.where,
      run: ({ log }) => hold.disarm(log),
      release: { ...arm, run: ({ log }) => hold.arm(log) },
    };
  });
}

async function execute(
  fleet: Fleet,
  hostId: string,
  command: string,
  timeoutMs: number,
  input = '',
): Promise<Executed> {
  const { ssh } = fleet.host(hostId);
  if (ssh === null) throw new Error('The SSH connection was lost.');
  return within(ssh.exec(`${COMMAND_PREAMBLE}\n${command}`, Buffer.from(input)), timeoutMs, 'The command timed out.');
}

async function runStep(
  fleet: Fleet,
  { action, command, hostId, input, title, where }: RepairStep,
  log: Say,
): Promise<void> {
  try {
    const source = input === null ? null : await execute(fleet, input.hostId, input.command, STEP_MS);
    // Its standard output is the key.
    if (source !== null && source.code !== 0) throw new Error(`${input?.where}: ${source.stderr.trim()}`);
    const timeoutMs = ['stop', 'start', 'lift-hold'].includes(action.kind) ? UNIT_MS : STEP_MS;
    const { code, stderr, stdout } = await execute(fleet, hostId, command, timeoutMs, source?.stdout);
    const lines = `${stderr}\n${stdout}`.split('\n').filter((line) => line.trim() !== '');
    for (const line of lines) log(line);
    if (code !== 0) throw new Error(lines.slice(-2).join(' ') || `The command exited with ${code}.`);
  } catch (error) {
    const reason = withFullStop(messageOf(error));
    throw new Error(
      `"${title}" failed on ${where}: ${reason} The earlier steps remain in effect, unless they are listed as rolled back. The Health panel shows what remains to be done.`,
      { cause: error },
    );
  }
}
