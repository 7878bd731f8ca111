/** Composes a node's report from its services, its engine and its file system. */
import { createHash } from 'node:crypto';
import { BUNDLED } from '../core/conf/engines.ts';
import { modelOf, versionOf } from '../core/conf/read-model.ts';
import { watchdogOfSbd } from '../core/conf/watchdogs/self-fencing.ts';
import { openApply } from '../changes/edit-conf/apply.ts';
import { readOpenSummaries } from '../changes/set-aside/record.ts';
import type { FirewallTrial } from '../changes/firewall/stored-rules.ts';
import { openFirewallChange } from '../changes/firewall/read-state.ts';
import { messageOf } from '../core/result.ts';
import { findHold } from '../os/hold-file.ts';
import { hasRepairedConf } from '../node/repaired-conf.ts';
import { readStandby } from '../node/standby.ts';
import { nodeLayout } from '../os/layout.ts';
import { networkAddresses } from '../os/network-addresses.ts';
import { agentVersion } from '../os/program.ts';
import { armedWatchdog, recentSbd } from '../pacemaker/fencing/own-sbd.ts';
import type { Node } from '../node/node.ts';
import { healthProblemOf, type HealthProblem } from '../core/health/node/reported.ts';
import { STORE_FAILED } from '../core/health/node/store-fault.ts';
import { readAcknowledged } from '../node/acknowledged.ts';
import { presentStatus } from '../inspect/present-status.ts';
import { isOpen, joiningOf } from '../core/rollout/record.ts';
import { changeUnderWay, lastRollout } from '../rollout/store.ts';
import type { InspectNode } from '../inspect/inspect-node.ts';
import type { EngineStatus } from '../core/engine/engine.ts';
import type { FileSystemStatus } from '../core/pmxcfs/control.ts';
import { quorateWithTree } from '../pmxcfs/quorate.ts';
import type { ConfFile, RejectedConf, NodeReport, ServiceState } from './api.ts';

/** A pmxcfs that takes longer hangs: the report then shows no file system, and does not wait for it. */
const ANSWER_MS = 2_000;
/** A call of systemctl costs more than all the rest of a report. */
const SERVICES_MAX_AGE_MS = 60_000;

/** Quorum as the tree has it. While pmxcfs tells nothing, what the engine says counts. */
function presentEngine(
  status: EngineStatus,
  trouble: HealthProblem | null,
  fileSystem: FileSystemStatus | null,
): EngineStatus {
  const present = presentStatus(status, trouble);
  return fileSystem === null ? present : quorateWithTree(present, fileSystem);
}

/** `latest` is the status that pmxcfs sent last: it sends every change. */
export async function composeReport(
  node: Node,
  latest: FileSystemStatus | null,
  inspect: InspectNode,
  {
    firewallTrial,
    ...measured
  }: Pick<NodeReport, 'load' | 'guests' | 'archivedGuests' | 'guestsWaiting' | 'isChanging'> & {
    firewallTrial(): FirewallTrial | null;
  },
): Promise<NodeReport> {
  const isClustered = latest?.mode === 'cluster';
  const summaries = isClustered ? readOpenSummaries(node.tree).catch(() => null) : null;
  const setAsideRead = summaries && withDeadline(node.clock, summaries);
  const joiningRead = isClustered ? withDeadline(node.clock, listJoining(node)) : null;
  const acknowledgedRead = isClustered
    ? withDeadline(
        node.clock,
        readAcknowledged(node.tree).catch(() => null),
      )
    : null;
  const [apply, firewallChange, underWay, services, standby] = await Promise.all([
    isClustered ? withDeadline(node.clock, openApply(node)) : null,
    isClustered ? withDeadline(node.clock, openFirewallChange(node, firewallTrial())) : null,
    isClustered
      ? withDeadline(
          node.clock,
          changeUnderWay(node.tree).catch(() => null),
        )
      : null,
    node.services.list(SERVICES_MAX_AGE_MS).catch(notSupervised),
    isClustered
      ? withDeadline(
          node.clock,
          readStandby(node.tree).catch(() => null),
        )
      : null,
  ]);
  const setAside = await setAsideRead;
  const joining = await joiningRead;
  const acknowledged = await acknowledgedRead;
  const told = apply === 'late' ? null : latest;
  const status = node.engine.status();
  const findings = await inspect({ status, services, fileSystem: told });
  const trouble = healthProblemOf(findings);
  // Do not report the last status of a process that does not answer now.
  const fileSystem = findings[0]?.id !== STORE_FAILED && isOfPmxcfs(trouble, status, told) ? null : told;
  const watchdog = status !== null && lacksVotes(status) ? await withDeadline(node.clock, armedWatchdog()) : null;
  const recent =
    status?.engine === 'corosync' ? await withDeadline(node.clock, recentSbd(node.clock.monotonic())) : null;
  const armed = watchdogOfSbd(recent === null || recent === 'late' || !recent.ok ? null : recent.value);
  return {
    hostname: nodeLayout().hostname,
    agentVersion: agentVersion(),
    os: node.packages.osName(),
    supervision: node.services.supervision,
    clockMs: Date.now(),
    addresses: networkAddresses(),
    services,
    trouble,
    findings,
    fileSystem,
    engine: status === null ? null : presentEngine(status, trouble, fileSystem),
    localConfigVersion: diskVersionOf(node),
    hasRepairedConf: hasRepairedConf(nodeLayout()),
    hold: findHold(nodeLayout()),
    leftCluster: node.leftCluster(),
    rejectedConf: rejectedConf(node),
    apply: apply === 'late' ? null : apply,
    firewallChange: firewallChange === 'late' ? null : firewallChange,
    underWay: underWay === 'late' ? null : underWay,
    ...(Array.isArray(joining) && joining.length > 0 && { joining }),
    ...(Array.isArray(standby) && { standby }),
    ...(Array.isArray(acknowledged) && acknowledged.length > 0 && { acknowledged }),
    ...(Array.isArray(setAside) && { setAside }),
    ...(watchdog !== null && watchdog !== 'late' && { watchdog }),
    ...(armed !== null && { armedWatchdog: armed }),
    ...measured,
  };
}

async function listJoining({ tree }: Pick<Node, 'tree'>): Promise<number[]> {
  const rollout = await lastRollout(tree).catch(() => null);
  return isOpen(rollout) ? joiningOf(rollout).map(({ nodeId }) => nodeId) : [];
}

/** sbd follows Corosync alone: a /etc/pve that refuses writes for its own reasons resets no node. */
const lacksVotes = ({ engine, quorum, state }: EngineStatus): boolean =>
  engine === 'corosync' && (state.kind === 'down' || !quorum.quorate);

/** pmxcfs does not work: it serves /etc/pve, and has the bundled engine. It can also work without a mount. */
const isOfPmxcfs = (
  trouble: HealthProblem | null,
  status: EngineStatus | null,
  told: FileSystemStatus | null,
): boolean =>
  trouble?.part === 'engine' ? status?.engine === BUNDLED : trouble?.part === 'files' && told?.mount.kind === 'mounted';

async function withDeadline<T>(clock: Node['clock'], answer: Promise<T>): Promise<T | 'late'> {
  const over = new AbortController();
  try {
    return await Promise.race([answer, clock.sleep(ANSWER_MS, over.signal).then(() => 'late' as const)]);
  } finally {
    over.abort();
  }
}

export function rejectedConf(node: Pick<Node, 'rejectedConf' | 'files'>): RejectedConf | null {
  const refused = node.rejectedConf();
  if (refused === null) return null;
  const { version, reason, line, sinceMs } = refused;
  return { version, runs: diskVersionOf(node), reason, line, sinceMs };
}

export const diskVersionOf = (node: Pick<Node, 'files'>): number | null => versionOf(readConfOrNull(node));

function readConfOrNull(node: Pick<Node, 'files'>): string | null {
  try {
    return node.files.readConf();
  } catch {
    return null;
  }
}

/** The services of a node whose supervisor does not answer. */
export function notSupervised(error: unknown): ServiceState[] {
  const reason = messageOf(error);
  return (['engine', 'pmxcfs'] as const).map((name) => ({ name, state: 'failed', pid: null, restarts: 0, reason }));
}

export function confFile(bytes: Buffer): ConfFile {
  const text = bytes.toString('utf8');
  return {
    text,
    digest: createHash('sha256').update(bytes).digest('hex'),
    configVersion: modelOf(text).totem.configVersion,
  };
}
