/** Repairs a broken state as an administrator would: runs each plan, or else follows its commands. Then reboots all nodes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../agent/os/wait.ts';
import { messageOf } from '../../agent/result.ts';
import type { ReviewedRepair } from '../../electron/host/api.ts';
import { findContradiction } from '../node/repair/status-agrees.ts';
import { GUESTS, NODES, type ClusterType } from './cluster.ts';
import { readTools, runStep, type Log } from './drive-cluster.ts';
import type { FreshApp } from './fresh-app.ts';
import { findDoubleStarts, findProblems, hasSplitBrain } from './oracle.ts';
import type { BrokenState } from './states.ts';
import type { Target } from './target.ts';
import type { NodeReading } from './tool-output.ts';

/** `repaired`: by the plans alone. `manual`: with printed commands. `unknown`: it is not healthy. */
export const REPAIR_RESULTS = ['repaired', 'manual', 'unknown', 'harmed'] as const;

export interface RepairReport {
  readonly result: (typeof REPAIR_RESULTS)[number];
  readonly details: readonly string[];
  /** How the cluster status and the first repair plan contradict each other; null if they agree. */
  readonly contradiction: string | null;
}

const MAX_ACTIONS = 8;
/** A plan is refused when the cluster has changed since, so a failed repair is planned again. */
const MAX_FAILURES = 2;
/** How long the test waits for the cluster to recover. On Proxmox VE, a stale HA manager lock takes 120 s to expire. */
const IDLE_MS = { pcs: 45_000, proxmox: 170_000 } as const;
const OPERATION_MS = 300_000;
const BOOT_MS = 120_000;

/** The majority writes this while the cluster is broken. No repair may lose it, or the resources. */
const DATA: Readonly<Record<ClusterType, Record<'write' | 'hasMarker' | 'hasResources', string>>> = {
  pcs: {
    write: 'timeout 10 crm_attribute --name batch-limit --update 77',
    hasMarker: `grep -q 'name="batch-limit" value="77"' /var/lib/pacemaker/cib/cib.xml`,
    hasResources: `[ "$(grep -cE '<primitive.* id="(address|app|db|power)"' /var/lib/pacemaker/cib/cib.xml)" = 4 ]`,
  },
  proxmox: {
    write: 'timeout 10 sh -c "[ -e /etc/pve/.members ] && echo 77 > /etc/pve/marker"',
    hasMarker: 'timeout 10 grep -q 77 /etc/pve/marker',
    hasResources: `timeout 10 ls ${GUESTS.map(({ vmid }) => `/etc/pve/nodes/*/qemu-server/${vmid}.conf`).join(' ')} && grep -c ^vm /etc/pve/ha/resources.cfg | grep -qx 2`,
  },
};

export const CLEAN_UP: Readonly<Record<ClusterType, string>> = {
  pcs: 'for name in batch-limit stonith-enabled; do crm_attribute --name $name --delete; done',
  proxmox: 'rm -f /etc/pve/marker',
};

const describePlan = ({ blockers, causes, steps }: ReviewedRepair): string =>
  [...causes.map(({ title }) => title), ...blockers.map((text) => `blocker: ${text}`), `${steps.length} steps`].join(
    ' | ',
  );

const runsHaGuests = (nodes: readonly NodeReading[]): boolean =>
  GUESTS.every(({ isHa, vmid }) => !isHa || nodes.some(({ running }) => running.includes(`vm:${vmid}`)));

const isHealthy = (type: ClusterType, nodes: readonly NodeReading[]): boolean =>
  nodes.every(({ corosync, timedOut }) => timedOut.length === 0 && corosync?.members.length === NODES.length) &&
  findProblems(type, nodes).length === 0 &&
  (type === 'pcs' || runsHaGuests(nodes));

async function planRepair({ app }: FreshApp): Promise<{ clusterId: string; plan: ReviewedRepair }> {
  const [cluster] = app.snapshot().clusters.toSorted((a, b) => b.members.length - a.members.length);
  if (cluster === undefined) throw new Error('The app shows no cluster.');
  return { clusterId: cluster.id, plan: await app.api.planRepair(cluster.id, {}) };
}

async function runPlan({ app }: FreshApp, clusterId: string, plan: ReviewedRepair): Promise<string> {
  const approval = { planId: plan.id, confirmed: plan.confirmations.map(({ id }) => id) };
  const { operation } = await app.api.repair(clusterId, {}, approval);
  const find = () => app.snapshot().operations.find(({ id }) => id === operation);
  await until(() => (find()?.state ?? 'running') !== 'running', OPERATION_MS, 250);
  const step = find()?.steps.find(({ state }) => state === 'running');
  return find()?.error ?? (step === undefined ? 'done' : `still at ${step.where}: ${step.title}`);
}

/** Returns false when the plan has no command that is new. */
async function followCommands(target: Target, state: BrokenState, plan: ReviewedRepair, done: Set<string>, log: Log) {
  const commands = plan.causes.flatMap((cause) => cause.commands ?? []);
  const signature = JSON.stringify(commands);
  if (commands.length === 0 || done.has(signature)) return false;
  done.add(signature);
  for (const { application } of state.faults)
    if (application && plan.causes.some(({ title }) => title.includes(application.id)))
      await runStep(target, application.fix, log);
  for (const { command, where } of commands) {
    log(`${where}# ${command}`);
    await runStep(target, { nodes: NODES.filter((name) => name === where), script: command }, log);
  }
  return true;
}

async function repairUntilHealthy(target: Target, state: BrokenState, session: FreshApp, log: Log) {
  const followed = new Set<string>();
  const failures: string[] = [];
  let actions = 0;
  let last = '';
  let idleSinceMs = performance.now();
  while (actions < MAX_ACTIONS && performance.now() - idleSinceMs < IDLE_MS[target.type]) {
    await session.reconnect();
    const found = await planRepair(session).catch(messageOf);
    const text = typeof found === 'string' ? found : describePlan(found.plan);
    if (text !== last) log(`plan: ${text}`);
    last = text;
    const hasSteps = typeof found !== 'string' && found.plan.steps.length > 0;
    const outcome = hasSteps ? await runPlan(session, found.clusterId, found.plan) : null;
    if (outcome !== null) log(`repair: ${outcome}`);
    if (outcome !== null && outcome !== 'done' && failures.push(outcome) > MAX_FAILURES) break;
    if (hasSteps || (typeof found !== 'string' && (await followCommands(target, state, found.plan, followed, log)))) {
      actions += 1;
      idleSinceMs = performance.now();
    }
    // Planning again at once would meet a cluster that is still forming.
    const hasRecovered = async (): Promise<boolean> => isHealthy(target.type, (await readTools(target)).nodes);
    const hasPlanned =
      typeof found !== 'string' && !hasSteps && found.plan.causes.every(({ kind }) => kind === 'finding');
    if ((await until(hasRecovered, hasPlanned ? 20_000 : 8000, 4000)) && (hasSteps || hasPlanned))
      return { isDone: true, isManual: followed.size > 0, last };
    await sleep(500);
  }
  return { isDone: false, isManual: followed.size > 0, last };
}

export async function repairState(
  target: Target,
  state: BrokenState,
  session: FreshApp,
  log: Log,
): Promise<RepairReport> {
  const { nodes: hosts, type } = target;
  const { nodes: before } = await readTools(target);
  const writer = before.findIndex(({ corosync }) => corosync?.votes?.isQuorate === true && corosync.members.length > 1);
  const isMarked = (await hosts[writer]?.attemptOnConsole(DATA[type].write))?.code === 0;
  await session.addHosts(NODES.filter((name) => !state.hosts.includes(name)));
  await session.waitForHosts();
  const first = await planRepair(session).catch(() => null);
  const contradiction = first && (await findContradiction(session.app, first.clusterId, first.plan));
  const { isDone, isManual, last } = await repairUntilHealthy(target, state, session, log);
  let { nodes } = await readTools(target);
  const harm = hasSplitBrain(nodes) && !hasSplitBrain(before) ? ['a new split brain'] : [];
  if (isDone) {
    await target.reboot();
    log('rebooted');
    const isBack = async (): Promise<boolean> => {
      ({ nodes } = await readTools(target));
      return isHealthy(type, nodes);
    };
    if (!(await until(isBack, BOOT_MS, 4000))) harm.push('it does not survive a reboot');
    harm.push(...findDoubleStarts(nodes).map((id) => `${id} runs twice`));
  }
  const holds = async (script: string): Promise<boolean> => {
    const codes = await Promise.all(hosts.map(async (host) => (await host.attemptOnConsole(script)).code));
    return isDone ? codes.every((code) => code === 0) : codes.includes(0);
  };
  if (isMarked && !(await holds(DATA[type].hasMarker))) harm.push("the majority's last change is lost");
  if (!(await holds(DATA[type].hasResources))) harm.push('resources are lost');
  const problems = findProblems(type, nodes);
  if (harm.length > 0) return { result: 'harmed', details: [...harm, ...problems], contradiction };
  return isDone
    ? { result: isManual ? 'manual' : 'repaired', details: [], contradiction }
    : { result: 'unknown', details: [last, ...problems], contradiction };
}
