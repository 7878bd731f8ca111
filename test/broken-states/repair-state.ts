/** Repairs a broken state as an administrator would: runs each plan, or else follows its commands. Then reboots all nodes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../agent/os/wait.ts';
import { messageOf } from '../../agent/core/result.ts';
import { findContradiction } from '../node/repair/status-agrees.ts';
import { GUESTS, NODES, type ClusterType } from './cluster.ts';
import { readTools, type Log } from './drive-cluster.ts';
import type { FreshApp } from './fresh-app.ts';
import { findDoubleStarts, findProblems, hasSplitBrain } from './oracle.ts';
import {
  describePlan,
  fixApplications,
  followCommands,
  MAX_ACTIONS,
  MAX_FAILURES,
  planRepair,
  runPlan,
  type RepairReport,
} from './repair-plan.ts';
import type { BrokenState } from './states.ts';
import type { Target } from './target.ts';
import type { NodeReading } from './tool-output.ts';

/** How long the test waits for the cluster to recover. On Proxmox VE, a stale HA manager lock takes 120 s to expire. */
const IDLE_MS = { pcs: 45_000, proxmox: 170_000 } as const;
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

const runsHaGuests = (nodes: readonly NodeReading[]): boolean =>
  GUESTS.every(({ isHa, vmid }) => !isHa || nodes.some(({ running }) => running.includes(`vm:${vmid}`)));

const isHealthy = (type: ClusterType, nodes: readonly NodeReading[]): boolean =>
  nodes.every(({ corosync, timedOut }) => timedOut.length === 0 && corosync?.members.length === NODES.length) &&
  findProblems(type, nodes).length === 0 &&
  (type === 'pcs' || runsHaGuests(nodes));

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
    if (hasSteps) await fixApplications(target, state, found.plan, log);
    const outcome = hasSteps ? await runPlan(session, found) : null;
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
