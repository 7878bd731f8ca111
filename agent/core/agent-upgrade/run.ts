/** Carries out the plan of an agent upgrade through ports. A second run continues an interrupted one. */
import { listed } from '../conf/named-node.ts';
import { fullSentence, throwIfCancelled, type Clock, type PlannedStep, type Say } from '../procedure.ts';
import { messageOf } from '../result.ts';
import type { UpgradeNode, UpgradePlan } from './plan.ts';

export interface UpgradePorts {
  readonly clock: Pick<Clock, 'monotonic' | 'sleep'>;
  readonly signal: AbortSignal;
  /** Shows the work as a step on that node. */
  step<T>(node: UpgradeNode, step: PlannedStep, work: (say: Say) => Promise<T>): Promise<T>;
  /** Puts the new version beside the running one. */
  upload(node: UpgradeNode, say: Say): Promise<void>;
  /** Makes a version that is on the node the current one. */
  install(node: UpgradeNode, version: string, say: Say): Promise<void>;
  readVersion(node: UpgradeNode): Promise<string | null>;
  /** A sentence while the node lacks quorum, is not in sync, or does not see one of `peers`; otherwise null. */
  whyNotServing(node: UpgradeNode, peers: readonly UpgradeNode[]): Promise<string | null>;
  /** Runs a command as root, and resolves with any exit code. */
  exec(node: UpgradeNode, command: string): Promise<{ code: number | null; stdout: string; stderr: string }>;
}

/** A node returned after 3 to 8 s on two busy cores (test/node/installation). One that lacks much of /etc/pve needs longer. */
const AGENT_RETURN_MS = 90_000;
const POLL_MS = 500;

/** Pacemaker's own tool is the same under every agent. */
const MAINTENANCE = 'crm_attribute --type crm_config --name maintenance-mode';
/** The shell's code for a missing program, and CRM_EX_DISCONNECT. */
const NO_PACEMAKER: readonly (number | null)[] = [127, 102];
const RESUME = 'pvecm ha resume';
const RESUME_ADVICE = `Run "${RESUME}" on a node when the cluster is healthy.`;

/** Resolves to notes for the result. Rejects with the state in which the nodes are left. */
export async function runUpgrade(plan: UpgradePlan, ports: UpgradePorts): Promise<string[]> {
  const due = plan.rounds.flat();
  for (const node of due) {
    throwIfCancelled(ports.signal);
    const step = { id: 'upload', title: `Copy agent ${plan.version} to ${node.name}`, command: null };
    await ports.step(node, step, (say) => ports.upload(node, say));
  }
  throwIfCancelled(ports.signal);
  const ha = plan.pausesHa ? await pauseHa([...new Set([...plan.serving, ...due])], ports) : null;
  try {
    for (const round of plan.rounds) await upgradeRound(round, plan, ports);
  } catch (error) {
    if (ha?.wasPaused !== false) throw error;
    // HA would fence a node that is not back.
    const isBack = (await findMissing(plan.serving, ports)) === null;
    const isResumed =
      isBack &&
      (await resumeHa(ha.node, ports).then(
        () => true,
        () => false,
      ));
    throw isResumed ? error : new Error(`${fullSentence(error)} HA stays paused. ${RESUME_ADVICE}`, { cause: error });
  }
  if (ha === null) return [];
  if (ha.wasPaused) return [`HA was already paused, and stays paused. ${RESUME_ADVICE}`];
  await resumeHa(ha.node, ports).catch((error: unknown) => {
    throw new Error(`The agents are upgraded, but HA stays paused. ${fullSentence(error)} ${RESUME_ADVICE}`, {
      cause: error,
    });
  });
  return [];
}

async function upgradeRound(round: readonly UpgradeNode[], plan: UpgradePlan, ports: UpgradePorts): Promise<void> {
  const [first] = round;
  if (first === undefined) return;
  const names = listed(round.map(({ name }) => name));
  throwIfCancelled(ports.signal);
  const before = { id: 'others', title: `Check the cluster before ${names} restarts`, command: 'pvecm status' };
  if (round.length === 1) await ports.step(first, before, (say) => awaitService(plan.serving, ports, say, true));
  // All installations end before a failure is handled, so that no rollback races with one.
  const results = await Promise.allSettled(round.map((node) => replaceAgent(node, plan, ports)));
  const failure: unknown = results.find((result) => result.status === 'rejected')?.reason;
  if (failure === undefined) return;
  const broken = await Promise.all(round.map((node) => isBroken(node, plan, ports)));
  const outcomes = await Promise.all(round.filter((_, at) => broken[at]).map((node) => rollBack(node, plan, ports)));
  throw new Error([fullSentence(failure), ...outcomes, 'The upgrade has stopped.'].join(' '), { cause: failure });
}

async function replaceAgent(node: UpgradeNode, { serving, version }: UpgradePlan, ports: UpgradePorts): Promise<void> {
  const install = { id: 'install-agent', title: `Install agent ${version} on ${node.name}`, command: null };
  await ports.step(node, install, (say) => ports.install(node, version, say));
  if (!serving.includes(node)) return;
  const back = { id: 'back', title: `Check that ${node.name} is back and in sync`, command: 'pvecm status' };
  await ports.step(node, back, (say) => awaitService(serving, ports, say));
}

/** A node that serves by itself keeps the new agent: the failure was that of another node. */
async function isBroken(node: UpgradeNode, { serving }: UpgradePlan, ports: UpgradePorts): Promise<boolean> {
  if (!serving.includes(node) || node.version === null) return false;
  if ((await ports.readVersion(node).catch(() => null)) === node.version) return false;
  return (await ports.whyNotServing(node, []).catch(messageOf)) !== null;
}

/** Resolves to a sentence with the outcome. */
async function rollBack(node: UpgradeNode, { serving }: UpgradePlan, ports: UpgradePorts): Promise<string> {
  const former = node.version ?? '';
  const step = { id: 'former', title: `Restore agent ${former} on ${node.name}`, command: null };
  try {
    await ports.step(node, step, async (say) => {
      await ports.install(node, former, say);
      await awaitService(serving, ports, say).catch((error: unknown) => say(messageOf(error)));
    });
    return `${node.name} did not come back with the new agent and was rolled back to ${former}.`;
  } catch (error) {
    return `${node.name} could not be rolled back to ${former}: ${fullSentence(error)}`;
  }
}

async function findMissing(nodes: readonly UpgradeNode[], ports: UpgradePorts): Promise<string | null> {
  const reasons = await Promise.all(nodes.map((node) => ports.whyNotServing(node, nodes).catch(messageOf)));
  return reasons.find((reason) => reason !== null) ?? null;
}

async function awaitService(
  nodes: readonly UpgradeNode[],
  ports: UpgradePorts,
  say: Say,
  isCancellable = false,
): Promise<void> {
  const { clock, signal } = ports;
  const reported = new Set<string>();
  for (const end = clock.monotonic() + AGENT_RETURN_MS; ; await clock.sleep(POLL_MS)) {
    if (isCancellable) throwIfCancelled(signal);
    const missing = await findMissing(nodes, ports);
    if (missing === null) return;
    if (clock.monotonic() > end)
      throw new Error(`Not all nodes were in service within ${AGENT_RETURN_MS / 1000} s: ${missing}`);
    if (!reported.has(missing)) say(missing);
    reported.add(missing);
  }
}

/** Null when Pacemaker runs on none of the nodes. */
async function pauseHa(
  nodes: readonly UpgradeNode[],
  ports: UpgradePorts,
): Promise<{ readonly node: UpgradeNode; readonly wasPaused: boolean } | null> {
  for (const node of nodes) {
    const { code, stderr, stdout } = await ports.exec(node, `${MAINTENANCE} --query --quiet --default false`);
    if (NO_PACEMAKER.includes(code)) continue;
    if (code !== 0) throw new Error(`The state of HA cannot be read on ${node.name}: ${stderr.trim()}`);
    if (/^(?:true|on|yes|y|1)$/i.test(stdout.trim())) return { node, wasPaused: true };
    // The wait lets running migrations end. It may time out on actions that never run.
    const command = `${MAINTENANCE} --update true && { crm_resource --wait --timeout 60s || :; }`;
    await runStep(node, { id: 'pause-ha', title: 'Pause HA', command }, ports);
    return { node, wasPaused: false };
  }
  return null;
}

/** The agent's command first waits until Pacemaker sees all nodes again. */
const resumeHa = (node: UpgradeNode, ports: UpgradePorts): Promise<void> =>
  runStep(node, { id: 'resume-ha', title: 'Resume HA', command: RESUME }, ports);

const runStep = (node: UpgradeNode, step: PlannedStep & { command: string }, ports: UpgradePorts): Promise<void> =>
  ports.step(node, step, async () => {
    const { code, stderr } = await ports.exec(node, step.command);
    if (code !== 0) throw new Error(`"${step.title}" failed on ${node.name}: ${stderr.trim()}`);
  });
