/** Finds the one reason why a node does not take part in its cluster. The command line, the app and the log show the same one. */
import { withoutFullStop } from '../../typography.ts';
import { damageIn, serviceEndIn } from '../older-findings.ts';
import { ACTIVATING, type ProcessFacts, type ProgramFacts, type ServiceFacts } from './facts.ts';
import { fault, type NodeFinding } from './fault.ts';
import { storeFinding } from './store-fault.ts';

/** Questions that take time: each is asked only where its answer matters. */
export interface Questions {
  /** The fault that keeps the engine from starting on this machine. */
  whyNotStart(): Promise<NodeFinding | null>;
  /** The last error that pmxcfs has logged, if that was just now. */
  lastError(): string | null;
  /** Why the engine runs without the others. */
  whyAlone(): Promise<NodeFinding | null>;
}

type Part = NodeFinding['part'];

/** Names pmxcfs so that a sentence can begin with it. */
const PMXCFS = 'the program pmxcfs';

export async function outageOf(facts: ProgramFacts, questions: Questions): Promise<NodeFinding | null> {
  const { status, pmxcfs, corosync, fileSystem } = facts;
  const part = corosync === null ? 'engine' : 'files';
  const local = localMode(part, facts);
  if (local !== null) return local;
  const isMissing = corosync === null ? status.state.kind === 'down' : fileSystem === null;
  const damage = isMissing && fileSystem === null ? damagedDatabase(part, facts, questions) : null;
  // A repair sees that Corosync is stopped, but only this finding tells it of the database.
  if (damage !== null && corosync?.service?.state === 'stopped') return damage;
  if (corosync !== null) {
    const engine = await corosyncOutage(facts, corosync, questions);
    if (engine !== null) return engine;
  }
  const silence = silenceOf(part, 'pmxcfs', pmxcfs, facts);
  if (silence !== null) return silence;
  if (damage !== null) return damage;
  if (isMissing && pmxcfs.service !== null && pmxcfs.service.state !== 'running')
    return pmxcfsDown(part, pmxcfs.service, facts, questions);
  if (status.state.kind === 'down') return bundledEngineDown(facts, questions);
  return (status.quorum.quorate ? null : await questions.whyAlone()) ?? whyNoFiles(facts, questions);
}

/** The service also runs in local mode for a moment, until a cluster is created or joined. */
function localMode(part: Part, { command, fileSystem, pmxcfs }: ProgramFacts): NodeFinding | null {
  const { mode, pid } = fileSystem ?? {};
  if (mode !== 'local' || pid === undefined || pmxcfs.service?.state === 'running') return null;
  const stop = `start-stop-daemon --stop --retry 30 --pid ${pid}`;
  const start = command('start', 'pmxcfs');
  const cause = `${PMXCFS} is running in local mode, so /etc/pve is separate from that of the cluster`;
  return fault(part, 'local-mode', cause, `end process ${pid}, then run "${start}"`, {
    localFix: {
      text: 'End the local mode when your work there is done. If the cluster has changed files meanwhile, its copy wins, and the local changes are set aside.',
      steps: [
        { title: 'Stop pmxcfs in local mode', command: stop },
        { title: 'Start pmxcfs', command: start },
      ],
      confirmation: 'The work in local mode is done, and the node may return to the cluster.',
    },
  });
}

/** Why /etc/pve is not served although the engine works. Null when it is served. */
function whyNoFiles(facts: ProgramFacts, ask: Questions): NodeFinding | null {
  const { command, fileSystem, needsMount, pmxcfs, status } = facts;
  if (fileSystem === null) return pmxcfs.service?.state === 'running' ? pmxcfsStarts('files', ask) : null;
  const { mount, stores, synced, writability } = fileSystem;
  const storeFault = stores?.faults.find(({ nodeId }) => nodeId === status.localNode);
  if (storeFault !== undefined) return storeFinding(storeFault);
  if (needsMount && mount.kind === 'none') {
    const step = `load the module with "modprobe fuse", then run "${command('restart', 'pmxcfs')}"`;
    const steps = [
      { title: 'Load the FUSE module', command: '[ -c /dev/fuse ] || modprobe fuse' },
      { title: 'Restart pmxcfs', command: command('restart', 'pmxcfs') },
    ];
    const text = 'pmxcfs needs /dev/fuse when it starts. In a container, allow FUSE on the host first.';
    return fault('files', 'not-mounted', `/etc/pve is not mounted (${mount.reason})`, step, {
      localFix: { text, steps },
    });
  }
  // Without quorum it is read-only everywhere, which is no fault of this node.
  const isOwnFault = status.quorum.quorate && synced && writability.kind === 'read-only' && !stores?.faults.length;
  return isOwnFault ? fault('files', 'read-only', withoutFullStop(writability.reason)) : null;
}

/** pmxcfs exits at each start, so the state of its service changes all the time and tells nothing. */
function damagedDatabase(part: Part, { command }: ProgramFacts, { lastError }: Questions): NodeFinding | null {
  const cause = damageIn(lastError() ?? '');
  if (cause === undefined) return null;
  const step = `to resynchronize from the other nodes, run "${command('stop', 'pmxcfs')}", "pmxcfs restore --from-cluster" and "${command('start', 'pmxcfs')}"`;
  return fault(part, 'database-damaged', `${PMXCFS} does not start, because ${cause}`, step);
}

const starting = (part: Part, cause: string): NodeFinding =>
  fault(part, 'starting', cause, null, {
    localFix: {
      text: 'Wait a minute. If this lasts, "journalctl -b -e" on that node shows what delays the start.',
      steps: [],
    },
  });

function pmxcfsStarts(part: Part, { lastError }: Questions): NodeFinding {
  const said = lastError();
  const cause = said === null ? `${PMXCFS} is starting` : `${PMXCFS} is restarting after it exited: ${said}`;
  return starting(part, cause);
}

async function corosyncOutage(
  facts: ProgramFacts,
  corosync: ProcessFacts,
  ask: Questions,
): Promise<NodeFinding | null> {
  const silence = silenceOf('engine', 'Corosync', corosync, facts);
  if (silence !== null) return silence;
  const { state } = facts.status;
  if (state.kind !== 'down') return null;
  const { service } = corosync;
  const isStarting = service?.state === 'running' || service?.reason === ACTIVATING;
  if (service?.state === 'stopped' && !isStarting)
    return fault('engine', 'stopped', 'Corosync is stopped', `start it with "${facts.command('start', 'engine')}"`);
  const why = await ask.whyNotStart();
  if (why !== null) {
    const lead = 'Corosync does not start.';
    const sentences = { lead, detail: why.message, message: `${lead} ${why.message}` };
    const clauses = { ...why.clauses, cause: `Corosync does not start: ${why.clauses.cause}` };
    return { ...why, ...sentences, part: 'engine', summary: `Corosync does not start: ${why.summary}`, clauses };
  }
  if (isStarting) return starting('engine', 'Corosync is starting or stopping');
  return fault('engine', 'failed', service?.reason ? `Corosync ${service.reason}` : state.reason);
}

/** A process that exists and does not answer. */
function silenceOf(
  part: Part,
  name: 'pmxcfs' | 'Corosync',
  { service, process: state, silence }: ProcessFacts,
  { command }: ProgramFacts,
): NodeFinding | null {
  if (service?.state !== 'running' || (state !== 'paused' && silence === null)) return null;
  const pid = service.pid ?? '?';
  const restart = command('restart', name === 'pmxcfs' ? 'pmxcfs' : 'engine');
  const [why, step] =
    state === 'paused'
      ? ['was paused by a signal', `resume it with "kill -CONT ${pid}"`]
      : state === 'waits'
        ? ['is blocked in the kernel, usually because a disk is not responding', 'check "dmesg" for the disk']
        : ['is running', `if this persists, restart it with "${restart}"`];
  const cause = `${name === 'pmxcfs' ? PMXCFS : name} is not responding; process ${pid} ${why}`;
  const resume = {
    text: 'It continues where it was stopped, and catches up with the other nodes.',
    steps: [{ title: `Resume ${name}`, command: `kill -CONT ${pid}` }],
  };
  const replace = {
    text: 'An overloaded node recovers by itself. If this lasts, restart the process.',
    steps: [{ title: `Restart ${name}`, command: restart }],
    confirmation: `Restart ${name}. The node leaves the cluster for a moment, and HA may fence it.`,
  };
  // No signal ends a process that waits for a disk.
  const localFix = state === 'waits' ? undefined : state === 'paused' ? resume : replace;
  const found = fault(part, 'silent', cause, step, localFix && { localFix });
  return { ...found, silentProgram: name, sinceMs: silence?.sinceMs ?? null };
}

function pmxcfsDown(part: Part, { state, reason }: ServiceFacts, facts: ProgramFacts, ask: Questions): NodeFinding {
  if (reason === ACTIVATING) return pmxcfsStarts(part, ask);
  if (state === 'stopped')
    return fault(part, 'stopped', `${PMXCFS} is stopped`, `start it with "${facts.command('start', 'pmxcfs')}"`);
  const { hasOnlyCode, predicate } = serviceEndIn(reason ?? '');
  const said = hasOnlyCode ? ask.lastError() : null;
  if (said !== null) return fault(part, 'failed', `${PMXCFS} does not start: ${said}`);
  return fault(part, 'failed', `${PMXCFS} ${predicate ?? `is not running${reason === null ? '' : `: ${reason}`}`}`);
}

async function bundledEngineDown({ command, bundledEngine }: ProgramFacts, ask: Questions): Promise<NodeFinding> {
  if (bundledEngine === null) return pmxcfsStarts('engine', ask);
  if (bundledEngine.state === 'running') return starting('engine', 'the engine is starting');
  if (bundledEngine.state === 'stopped')
    return fault('engine', 'stopped', 'the engine is stopped', `start it with "${command('start', 'engine')}"`);
  const why = await ask.whyNotStart();
  if (why !== null) return { ...why, part: 'engine' };
  return fault('engine', 'failed', bundledEngine.reason ?? 'the cluster engine fails to start');
}
