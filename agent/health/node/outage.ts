/**
 * Why a node does not take part in its cluster, in one sentence: the command line, the app and the log show the same one. Pure.
 * find-trouble.ts looks at the machine.
 */
import type { EngineStatus } from '../../engine/engine.ts';
import type { ServiceVerb } from '../../node/engine-in-pmxcfs.ts';
import type { ProcessState } from '../../node/process-state.ts';
import type { ServiceName, ServiceState } from '../../node/supervisor-control.ts';
import type { FileSystemStatus } from '../../pmxcfs/control.ts';
import type { MachineFaults } from '../../inspect/machine.ts';

export interface NodeTrouble {
  /**
   * `engine`: it does not run, or does not answer. `ring`: it runs, and does not meet a majority. `files`: only /etc/pve is not
   * served. `machine`: the node takes part, but its name, an address or a disk is not as it needs them.
   */
  readonly part: 'engine' | 'ring' | 'files' | 'machine';
  /** The cause and, after a colon, the step that helps, without a full stop. */
  readonly reason: string;
  /** Milliseconds since 1970, by this node's clock; null when unknown. */
  readonly sinceMs: number | null;
}

/** A process that should run. */
export interface SeenProcess {
  /** Null when its supervisor does not tell. */
  readonly service: ServiceState | null;
  readonly process: ProcessState | null;
  /** It does not answer. `sinceMs`: since when, in milliseconds since 1970; null when unknown. */
  readonly silence: { readonly sinceMs: number | null } | null;
}

export interface Seen {
  readonly status: EngineStatus;
  readonly pmxcfs: SeenProcess;
  /** Null where the engine runs in pmxcfs. */
  readonly corosync: SeenProcess | null;
  /** The engine in pmxcfs; null where the node uses Corosync, and until pmxcfs tells it. */
  readonly ownEngine: ServiceState | null;
  readonly fileSystem: FileSystemStatus | null;
  /** False on a node of a lab without root. */
  readonly needsMount: boolean;
  /** The shell command for a service. */
  command(verb: ServiceVerb, name: ServiceName): string;
}

/** Questions that take time: each is asked only where its answer matters. */
export interface Questions {
  /** What keeps the engine from starting on this machine. */
  whyNotStart(): Promise<string | null>;
  /** The last error that pmxcfs has logged, if that was just now. */
  lastError(): string | null;
  /** Why the engine runs without the others. */
  whyAlone(): Promise<string | null>;
}

export async function troubleOf(seen: Seen, questions: Questions): Promise<NodeTrouble | null> {
  const { status, pmxcfs, corosync, fileSystem } = seen;
  const part = corosync === null ? 'engine' : 'files';
  if (corosync !== null) {
    const engine = await corosyncTrouble(seen, corosync, questions);
    if (engine !== null) return engine;
  }
  const silence = silenceOf('pmxcfs', pmxcfs, seen);
  if (silence !== null) return { part, ...silence };
  const isMissing = corosync === null ? status.state.kind === 'down' : fileSystem === null;
  if (isMissing && pmxcfs.service !== null && pmxcfs.service.state !== 'running')
    return { part, reason: pmxcfsDown(pmxcfs.service, seen, questions), sinceMs: null };
  if (status.state.kind === 'down')
    return { part: 'engine', reason: await ownEngineDown(seen, questions), sinceMs: null };
  const alone = status.quorum.quorate ? null : await questions.whyAlone();
  if (alone !== null) return { part: 'ring', reason: alone, sinceMs: null };
  const reason = whyNoFiles(seen, questions);
  return reason === null ? null : { part: 'files', reason, sinceMs: null };
}

/** Adds the faults of the machine to the trouble of a node. They may be its cause, or its only trouble. */
export function withMachine(trouble: NodeTrouble | null, { conf, own }: MachineFaults): NodeTrouble | null {
  const faults = trouble === null ? [...own, ...conf] : [trouble.reason, ...own];
  if (faults.length === 0) return null;
  return { part: 'machine', sinceMs: null, ...trouble, reason: faults.join('. Also, ') };
}

/** Why /etc/pve is not served although the engine works. Null when it is served. */
function whyNoFiles({ command, fileSystem, needsMount, pmxcfs, status }: Seen, ask: Questions): string | null {
  if (fileSystem === null) return pmxcfs.service?.state === 'running' ? pmxcfsStarts(ask) : null;
  const { mount, synced, writability } = fileSystem;
  if (needsMount && mount.kind === 'none')
    return `/etc/pve is not mounted (${mount.reason}): load the module with "modprobe fuse", then run "${command('restart', 'pmxcfs')}"`;
  // Without quorum it is read-only everywhere, which is no trouble of this node.
  const isOwnFault = status.quorum.quorate && synced && writability.kind === 'read-only';
  return isOwnFault ? writability.reason.replace(/\.$/, '') : null;
}

function pmxcfsStarts({ lastError }: Questions): string {
  const said = lastError();
  return said === null ? `${PMXCFS} is starting` : `${PMXCFS} is started again after it ended: ${said}`;
}

async function corosyncTrouble(seen: Seen, corosync: SeenProcess, ask: Questions): Promise<NodeTrouble | null> {
  const silence = silenceOf('Corosync', corosync, seen);
  if (silence !== null) return { part: 'engine', ...silence };
  const { state } = seen.status;
  if (state.kind !== 'down') return null;
  const { service } = corosync;
  const down = (reason: string): NodeTrouble => ({ part: 'engine', reason, sinceMs: null });
  if (service?.state === 'stopped')
    return down(`Corosync is stopped: start it with "${seen.command('start', 'engine')}"`);
  const why = await ask.whyNotStart();
  if (why !== null) return down(`Corosync does not start: ${why}`);
  if (service?.state === 'running') return down('Corosync is just being started or stopped');
  return down(service?.reason ? `Corosync ${service.reason}` : state.reason);
}

/** Names pmxcfs so that a sentence can begin with it. */
const PMXCFS = 'the program pmxcfs';

/** A process that exists and does not answer. */
function silenceOf(
  name: 'pmxcfs' | 'Corosync',
  { service, process, silence }: SeenProcess,
  { command }: Seen,
): Pick<NodeTrouble, 'reason' | 'sinceMs'> | null {
  if (service?.state !== 'running' || (process !== 'paused' && silence === null)) return null;
  const pid = service.pid ?? '?';
  const restart = command('restart', name === 'pmxcfs' ? 'pmxcfs' : 'engine');
  const why =
    process === 'paused'
      ? `process ${pid} was paused by a signal: "kill -CONT ${pid}" lets it go on`
      : process === 'waits'
        ? `process ${pid} waits for the kernel, as it does when a disk does not answer: "dmesg" names the disk`
        : `process ${pid} runs: restart it with "${restart}"`;
  return { reason: `${name === 'pmxcfs' ? PMXCFS : name} does not answer; ${why}`, sinceMs: silence?.sinceMs ?? null };
}

function pmxcfsDown({ state, reason }: ServiceState, { command }: Seen, { lastError }: Questions): string {
  if (state === 'stopped') return `${PMXCFS} is stopped: start it with "${command('start', 'pmxcfs')}"`;
  // systemd knows the exit code only.
  const said = reason?.includes('exit-code') === true ? lastError() : null;
  if (said !== null) return `${PMXCFS} does not start: ${said}`;
  return `${PMXCFS} ${(reason ?? 'does not run').replace(/: pmxcfs: (error: )?/, ': ')}`;
}

async function ownEngineDown({ command, ownEngine }: Seen, questions: Questions): Promise<string> {
  if (ownEngine === null) return pmxcfsStarts(questions);
  if (ownEngine.state === 'running') return 'the engine is just being started';
  if (ownEngine.state === 'stopped') return `the engine is stopped: start it with "${command('start', 'engine')}"`;
  return (await questions.whyNotStart()) ?? ownEngine.reason ?? 'the engine does not start';
}

/** The status of the engine without its last words, where it does not answer. */
export function presentStatus(status: EngineStatus, trouble: NodeTrouble | null): EngineStatus {
  if (trouble?.part !== 'engine') return status;
  const { members, quorum } = status;
  return {
    ...status,
    state: { kind: 'down', reason: trouble.reason },
    ringId: null,
    members: members.map((one) => ({ ...one, state: 'absent' })),
    links: [],
    quorum: { ...quorum, quorate: false, totalVotes: 0, flags: quorum.flags.filter((flag) => flag !== 'Quorate') },
  };
}
