/** Looks at this machine, and asks the other nodes, why this one does not take part in its cluster. */
import { entryAt, parse } from '../core/conf/syntax.ts';
import { HELD } from '../core/health/observation/hold.ts';
import { isEncrypted } from '../node/conf-write.ts';
import { findHold } from '../os/hold-file.ts';
import { BUNDLED } from '../core/conf/engines.ts';
import type { EngineStatus } from '../core/engine/engine.ts';
import { STANDS_STILL } from '../engine/corosync/corosync-engine.ts';
import { readKeys } from '../engine/bundled/cipher.ts';
import type { MachineFacts, ProcessFacts } from '../core/health/node/facts.ts';
import { fault, type NodeFinding } from '../core/health/node/fault.ts';
import { failedBackup, nodeFindings } from '../core/health/node/machine.ts';
import { outageOf } from '../core/health/node/outage.ts';
import { endpointFault } from '../core/health/node/ring.ts';
import { readEvents } from '../os/event-log.ts';
import { engineState, lastTurnOfPmxcfs, SILENT_PMXCFS, WITHOUT_PMXCFS } from '../os/engine-in-pmxcfs.ts';
import type { NodeLayout } from '../os/layout.ts';
import { processState } from '../os/process-state.ts';
import type { ServiceState } from '../os/supervisor-control.ts';
import type { FileSystemStatus } from '../core/pmxcfs/control.ts';
import { startFault } from '../rollout/last-good/start-check.ts';
import { messageOf } from '../core/result.ts';
import type { Node } from '../node/node.ts';
import { hasLostLogins } from '../node/ssh/own-ssh.ts';
import { withinOr } from '../os/wait.ts';
import { endpointFacts, whyAlone } from './alone.ts';
import { machineFacts } from './machine.ts';
import { findStoppedTimer } from './stopped-timer.ts';
import { notListed } from './ways-out.ts';

/** pmxcfs renews its sign of life once a second. */
const LATE_MS = 3_500;
/** Some checks ask other nodes, or run Corosync. Their results are kept for this time. Milliseconds. */
const CACHE_MS = 6_000;
/** A program that ends at each start is started again within this time. */
const RECENT_MS = 40_000;
const MAX_EVENTS = 50;
/** A node without any finding looks at its machine too, and should stay idle. */
const MACHINE_CACHE_MS = 20_000;

/** A pmxcfs that hangs must not hold up the findings that tell of it. */
const TREE_MS = 1_000;

interface Look {
  readonly status: EngineStatus | null;
  readonly services: readonly ServiceState[];
  /** Null when pmxcfs has not told it. */
  readonly fileSystem: FileSystemStatus | null;
}

export type InspectNode = (look: Look) => Promise<NodeFinding[]>;

/** The returned function never rejects. It may be called every second. */
export function nodeInspector(layout: NodeLayout, node: Node): InspectNode {
  const keep = keeper(CACHE_MS);
  const keepLong = keeper(MACHINE_CACHE_MS);
  const find = async ({ status, services, fileSystem }: Look): Promise<NodeFinding | null> => {
    if (status === null) return null;
    // node.hostname keeps the last name that the cluster knew, but pmxcfs starts with the name of the machine.
    const machine = { files: node.files, paths: node.paths, hostname: layout.hostname };
    const unlisted = status.state.kind === 'down' ? notListed(machine) : null;
    if (unlisted !== null) return unlisted;
    if (status.state.kind === 'down' && findHold(layout) !== null)
      return fault('engine', 'held', HELD, 'use the Health panel of the app to let it rejoin');
    const isBundled = status.engine === BUNDLED;
    const engine = services.find(({ name }) => name === 'engine') ?? null;
    const pmxcfs = services.find(({ name }) => name === 'pmxcfs') ?? null;
    return outageOf(
      {
        status,
        fileSystem,
        needsMount: !node.rootless,
        pmxcfs: { service: pmxcfs, process: stateOf(pmxcfs), silence: await silenceOfPmxcfs(layout, node.clock.now()) },
        corosync: isBundled ? null : { service: engine, process: stateOf(engine), silence: silenceOfCorosync(status) },
        bundledEngine: isBundled && engine !== WITHOUT_PMXCFS && engine !== SILENT_PMXCFS ? engine : null,
        command: (verb, name) => node.services.command(verb, name),
      },
      {
        whyNotStart: () => keep('start', startsWith(node), () => whyNoStart(layout, node, status)),
        lastError: () => lastError(layout, node.clock.now()),
        whyAlone: () =>
          keep('alone', `${startsWith(node)} ${JSON.stringify([status.ringId, status.members])}`, () =>
            whyAlone(node, status),
          ),
      },
    );
  };
  const lookAtMachine = async (): Promise<MachineFacts | null> => {
    const conf = node.files.readConf();
    // A change on trial renames the machine and its node one after the other, and has its own checks.
    if (conf === null || node.onTrial() !== null) return null;
    return keepLong('machine', `${layout.hostname} ${startsWith(node)}`, async () => ({
      ...(await machineFacts(layout, conf)),
      hasLostLogins: await withinOr(
        hasLostLogins(layout, node.tree).catch(() => false),
        TREE_MS,
        false,
      ),
    }));
  };
  return async (look) => {
    if (look.status === null) return [];
    const [outage, machine] = await Promise.all([find(look).catch(() => null), lookAtMachine().catch(() => null)]);
    const timer = await findStoppedTimer(layout, node, look.services, outage).catch(() => []);
    return [...nodeFindings(outage, machine), ...(outage === null ? failedBackup(look.fileSystem) : []), ...timer];
  };
}

const stateOf = (service: ServiceState | null): ProcessFacts['process'] =>
  service === null || service.pid === null ? null : processState(service.pid);

/** Null while Corosync answers. */
const silenceOfCorosync = ({ state }: EngineStatus): ProcessFacts['silence'] =>
  state.kind === 'down' && state.reason === STANDS_STILL ? { sinceMs: state.silentSinceMs ?? null } : null;

/** Since when pmxcfs has run without answering. Null when it answers, and when it does not run. */
async function silenceOfPmxcfs(layout: NodeLayout, nowMs: number): Promise<ProcessFacts['silence']> {
  const last = lastTurnOfPmxcfs(layout);
  if (last === null || Math.abs(nowMs - last) < LATE_MS) return null;
  // The clock may have jumped, or a process that has crashed has left the file.
  return (await engineState(layout)) === SILENT_PMXCFS ? { sinceMs: last } : null;
}

const usesAuthkey = (conf: string): boolean =>
  isEncrypted(conf, 'corosync') && ['key', 'keyfile'].every((name) => entryAt(parse(conf), 'totem', name) === null);

async function whyNoStart(layout: NodeLayout, node: Node, status: EngineStatus): Promise<NodeFinding | null> {
  const conf = node.files.readConf();
  // Corosync tells the cause to its own log only.
  const refusal =
    conf === null || status.engine === BUNDLED ? null : await startFault(layout, conf, 'corosync').catch(() => null);
  // Both engines say the same of a key.
  const keys = conf !== null && refusal !== null && usesAuthkey(conf) ? readKeys(layout) : null;
  if (keys?.ok === false) return fault('engine', 'bad-key', keys.error);
  if (refusal !== null) return fault('engine', 'failed', refusal.reason);
  return endpointFault(await endpointFacts(node, status));
}

/** Returns the last line that pmxcfs logged before it ended. */
function lastError(layout: NodeLayout, nowMs: number): string | null {
  const errors = readEvents(layout, MAX_EVENTS).filter(
    ({ source, severity, timeMs }) =>
      source === 'pmxcfs' && severity === 'error' && Math.abs(nowMs - timeMs) < RECENT_MS,
  );
  return errors.at(-1)?.message ?? null;
}

/** Returns a text that changes when corosync.conf, the key or an address of this machine changes. */
const startsWith = ({ files, network }: Node): string => {
  const addresses = network.addresses().map(({ address }) => address);
  try {
    return [files.readConf(), files.readAuthkey(), ...addresses].join(' ');
  } catch (error) {
    return [messageOf(error), ...addresses].join(' ');
  }
};

/** Repeats a former answer for some seconds. `about`: what the answer depends on. */
function keeper(cacheMs: number): <T>(name: string, about: string, work: () => Promise<T>) => Promise<T> {
  const kept = new Map<string, { readonly atMs: number; readonly about: string; readonly answer: Promise<unknown> }>();
  return <T>(name: string, about: string, work: () => Promise<T>): Promise<T> => {
    const before = kept.get(name);
    const now = performance.now();
    if (before?.about === about && now - before.atMs < cacheMs) return before.answer as Promise<T>;
    const answer = work();
    kept.set(name, { atMs: now, about, answer });
    return answer;
  };
}
