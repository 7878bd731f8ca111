/** Lists the recent fencings. The cluster only reports that it has fenced a node, so the boots of that node must confirm it. Pure. */
import { intervalSecondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import { readFencingTimeout, readWatchdogWait } from '../../conf/watchdogs/fencing-properties.ts';
import type { Evidence, PastEvent } from '../finding.ts';
import { listBoots } from '../observation/boots.ts';
import { clockOf } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { ReportedFencing } from '../observation/pacemaker-facts.ts';
import { formatEventTime, isSameEvent, RECENT_MS } from '../past-events.ts';
import type { Facts } from './facts.ts';
import { listLiveNodes, type LiveNode } from './live-nodes.ts';

export interface Fencing extends ReportedFencing {
  /** The node whose history or journal has it. */
  readonly reporter: string;
  readonly method: 'pacemaker' | 'ha-manager' | 'watchdog';
  /**
   * `down`: the node has booted since. `isolated`: it kept running, and has a fabric device, which only cuts its access.
   * `ineffective`: it kept running, although its devices should stop it. `unverified`: nothing tells which.
   */
  readonly outcome: 'down' | 'isolated' | 'ineffective' | 'unverified';
  /** The first boot afterwards, by the clock of the fenced node. */
  readonly boot?: { readonly atMs: number; readonly isCurrent: boolean };
  readonly evidence: Evidence;
}

/** The HA manager gets the lock of a node two minutes after the node has lost it. It may first have to win an election. */
const RESET_TO_FENCING_MS = 5 * 60_000;
/** A node that shuts down first waits for its guests. */
const SHUTDOWN_TO_FENCING_MS = 30 * 60_000;
/** A watchdog of Proxmox VE expires a minute after the lock was lost. */
const COUNTDOWN_MS = 2 * 60_000;
/** A fence agent reports its success at most about this long after it has switched the node on again. */
const POWER_ON_MS = 15_000;
/** A server may need this long to boot. */
const BOOT_MS = 15 * 60_000;
/** Allows for clocks that differ. */
export const SKEW_MS = 30_000;

/** These agents block a node at its storage or at a switch. The nodes report any others, but a capture may lack that answer. */
const FABRIC_AGENTS = /^fence_(scsi|mpath|nvme|brocade|cisco_mds|ifmib|mcdata|sanbox2|vixel|aws_vpc_net)$/;

/**
 * Compares a fencing that has ended at `atMs`, and may have begun `durationMs` earlier, with the boots of its node. Null when those do
 * not tell. The node counts as having kept running only if that holds with and without a correction of the two clocks.
 */
function compareWithBoots(victim: LiveNode | undefined, reporter: LiveNode, atMs: number, durationMs: number) {
  const boots = victim === undefined ? [] : listBoots(victim.observation);
  const times = [atMs, atMs + (reporter.host?.clockOffsetMs ?? 0) - (victim?.host?.clockOffsetMs ?? 0)];
  const keptRunning = times.every((timeMs) =>
    boots.some(({ beginMs, endMs }) => beginMs < timeMs - durationMs && endMs > timeMs + SKEW_MS),
  );
  const earliestMs = Math.min(...times);
  const next = boots.find(
    ({ beginMs, endMs, isCurrent }) =>
      beginMs >= earliestMs - durationMs && (isCurrent || endMs > earliestMs + SKEW_MS),
  );
  // The connection to a node that has just lost its power still looks open.
  if (next === undefined) return keptRunning ? { keptRunning } : null;
  const boot = { atMs: next.beginMs, isCurrent: next.isCurrent };
  // Without the boots in between, the node may have kept running until an ordinary reboot.
  const hasGap = next === boots[0] && next.beginMs > Math.max(...times) + BOOT_MS;
  return { keptRunning, boot, hasGap, hasBootedEarly: next.beginMs < earliestMs - POWER_ON_MS };
}

/** Describes the fence devices of a node, or returns null while the CIB is unknown. A node that sbd resets may boot long before the fencer reports the success. */
function describeDevices(live: readonly LiveNode[], node: string) {
  const cib = live.map(({ observation }) => valueOf(observation.cib)).find((own) => own?.options?.fencing);
  const fencing = cib?.options?.fencing;
  if (fencing === undefined) return null;
  const devices = fencing.devices.filter(({ id }) => {
    const { targets = [] } = cib?.fenceDevices?.find((device) => device.id === id) ?? {};
    return targets.length === 0 || targets.some((target) => target.toLowerCase() === node.toLowerCase());
  });
  const timeoutsS = devices.map(({ options }) => intervalSecondsOf(options['pcmk_reboot_timeout']) ?? 0);
  const usesSbd = readWatchdogWait(fencing) !== 0 || devices.some(({ agent }) => agent.endsWith('sbd'));
  const fabric = live.flatMap(({ observation }) => valueOf(observation.resourceSupport)?.fabricAgents ?? []);
  return {
    durationMs: Math.max(readFencingTimeout(fencing), ...timeoutsS) * 1000 + (usesSbd ? RESET_TO_FENCING_MS : 0),
    usesSbd,
    hasFabric: devices.some(({ agent }) => FABRIC_AGENTS.test(agent) || fabric.includes(agent)),
  };
}

/**
 * The history can be cleaned up, and a node does not log its own fencing, so both sources count. They also have nodes that were removed
 * since, and remote nodes.
 */
function listPacemakerFencings(reporter: LiveNode, live: readonly LiveNode[], facts: Facts): Fencing[] {
  const { name, observation } = reporter;
  const { fencings = [], nodes = [] } = valueOf(observation.pacemaker) ?? {};
  const present = [...facts.nodes, ...nodes.filter(({ nodeId, state }) => nodeId !== null || state !== 'offline')];
  const all = [...fencings, ...(valueOf(observation.fencingLog) ?? [])];
  return all
    .filter((event, index) => all.findIndex((other) => isSameEvent(other, event)) === index)
    .filter(({ node }) => present.some((known) => known.name === node))
    .map((event): Fencing => {
      const { atMs, node } = event;
      const devices = describeDevices(live, node);
      const nodeId = nodes.find((known) => known.name === node)?.nodeId;
      const victim = live.find((candidate) => candidate.name === node || candidate.nodeId === nodeId);
      const compared = compareWithBoots(victim, reporter, atMs, devices?.durationMs ?? RESET_TO_FENCING_MS);
      // A slow device may have caused that boot, or the node had just booted for another reason.
      const isOpen = compared?.hasGap === true || (compared?.hasBootedEarly === true && devices?.usesSbd !== true);
      const { boot, keptRunning } = (isOpen ? null : compared) ?? {};
      const ifRunning = devices === null ? 'unverified' : devices.hasFabric ? 'isolated' : 'ineffective';
      return {
        ...event,
        reporter: name,
        method: 'pacemaker',
        outcome: keptRunning === undefined ? 'unverified' : keptRunning ? ifRunning : 'down',
        ...(boot && { boot }),
        evidence: {
          node: name,
          text: `Pacemaker reports a successful fencing of ${node} at ${formatEventTime(atMs)}.`,
        },
      };
    });
}

/**
 * The last lines before a reset may not reach the disk, so the log of the HA manager counts too. But the manager only takes the lock of
 * a node. It also does so after an orderly shutdown, from a node whose watchdog was not armed, and on each side of a split brain.
 */
function listProxmoxFencings(reporter: LiveNode, live: readonly LiveNode[]): Fencing[] {
  const { name, observation } = reporter;
  const { fencings = [], resets = [] } = valueOf(observation.resetLog) ?? {};
  const confirm = ({ atMs, node }: PastEvent, method: Fencing['method'], line: string, durationMs: number) => {
    const victim = live.find((candidate) => candidate.name === node);
    const endMs = method === 'watchdog' ? atMs + COUNTDOWN_MS : atMs;
    const { boot, keptRunning } = compareWithBoots(victim, reporter, endMs, durationMs) ?? {};
    // The journal that has a reset also has the next boot, which may however have come much later.
    if (method === 'watchdog' ? keptRunning && boot : keptRunning !== false) return [];
    const evidence = { node: name, text: `${formatEventTime(atMs)}: ${line}` };
    return { node, atMs, reporter: name, method, outcome: 'down', ...(boot && { boot }), evidence } satisfies Fencing;
  };
  return [
    ...resets.flatMap(({ atMs, line }) => confirm({ node: name, atMs }, 'watchdog', line, COUNTDOWN_MS + SKEW_MS)),
    ...fencings.flatMap(({ atMs, node }) => {
      const own = valueOf(live.find((candidate) => candidate.name === node)?.observation.resetLog);
      const precedes = (timeMs: number, byMs: number): boolean => timeMs > atMs - byMs && timeMs < atMs + SKEW_MS;
      if (
        own === null ||
        own.beginMs >= atMs - SKEW_MS ||
        own.resets.some((reset) => precedes(reset.atMs, RESET_TO_FENCING_MS)) ||
        own.shutdownsMs.some((timeMs) => precedes(timeMs, SHUTDOWN_TO_FENCING_MS))
      )
        return [];
      // The manager has taken the lock that the node got last, so a boot before that is not the result.
      const lockedMs = own.locksMs?.findLast((timeMs) => timeMs < atMs - SKEW_MS) ?? 0;
      const durationMs = Math.min(RESET_TO_FENCING_MS, atMs - Math.max(lockedMs, own.beginMs + SKEW_MS));
      return confirm({ node, atMs }, 'ha-manager', `The HA manager fenced ${node}.`, durationMs);
    }),
  ];
}

/** The newest first. Each node that has recorded a fencing of Pacemaker adds an entry, with the time of its own clock. */
export function listFencings(facts: Facts): Fencing[] {
  const live = listLiveNodes(facts);
  return live
    .flatMap((node) =>
      [...listPacemakerFencings(node, live, facts), ...listProxmoxFencings(node, live)].filter(
        ({ atMs }) => clockOf(node.observation) - atMs < RECENT_MS,
      ),
    )
    .sort((a, b) => b.atMs - a.atMs);
}
