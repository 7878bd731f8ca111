/** The agent of one node, called over the standard input and output of `ringmaster-agent rpc`. */
import { findVersionGap, VersionMismatch, type VersionGap } from '../../../agent/core/agent-version.ts';
import { createBirpc } from 'birpc';
import { nodeStorages, sharedProof, storedVolume } from '../../../agent/core/guests/storages/schemas.ts';
import { jsonLines } from '../../../agent/os/json-lines.ts';
import { within } from '../../../agent/os/wait.ts';
import { carriedMessage } from '../../../agent/core/result.ts';
import { runSchema } from '../../../agent/core/rolling/stored.ts';
import type { AgentApi, AgentEvents, AgentHello, NodeReport } from '../../../agent/rpc/api.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';
import packageFile from '../../../package.json' with { type: 'json' };
import { runReading } from '../command-scope.ts';
import type { SshConnection } from '../ssh/connection.ts';
import { AGENT_HOME } from './bootstrap.ts';
import {
  LimitExceeded,
  sanitized,
  parseApplyHealth,
  parseDetails,
  parseEvent,
  parseGuests,
  parseLinkSeries,
  parseMaterial,
  parseNumbers,
  parseProbeReports,
  parseReport,
  parseStep,
  parseTasks,
} from './received.ts';

type Remote = {
  readonly [Name in keyof AgentApi]: (
    ...args: Parameters<AgentApi[Name]>
  ) => Promise<Awaited<ReturnType<AgentApi[Name]>>>;
};

/** A failed call rejects with an Error whose message can be shown to the user, also when the connection is lost. */
export interface AgentClient extends Remote {
  readonly greeting: AgentHello;
  /** Null for an agent of this release. Any other is asked only for `ALLOWED`, and the other calls reject with VersionMismatch. */
  readonly gap: VersionGap | null;
  close(): void;
  /** Resolves with the reason when the connection has ended. With LimitExceeded the agent must not be reconnected. */
  readonly closed: Promise<Error>;
}

/** A call that is `quick` must be answered within this time. The others take as long as their procedure does. */
const QUICK_MS = 30_000;
const CALLS: Readonly<Record<keyof AgentApi, 'quick' | 'long'>> = {
  hello: 'quick',
  watch: 'quick',
  reportEvery: 'quick',
  events: 'quick',
  readConf: 'quick',
  planConf: 'quick',
  applyConf: 'long',
  confirmConf: 'long',
  applyHealth: 'quick',
  revertConf: 'long',
  confHistory: 'quick',
  expectVotes: 'long',
  restartEngine: 'long',
  planMove: 'quick',
  dependents: 'quick',
  planRemoval: 'quick',
  belongings: 'quick',
  planArrival: 'long',
  removeNode: 'long',
  standAlone: 'long',
  dissolveCluster: 'long',
  moveEngine: 'long',
  planQDevice: 'quick',
  greetQDevice: 'long',
  addQDevice: 'long',
  removeQDevice: 'long',
  planLiveChange: 'quick',
  changeLive: 'long',
  list: 'quick',
  listPage: 'quick',
  read: 'quick',
  writeFile: 'long',
  removeFile: 'long',
  renameFile: 'long',
  makeFolder: 'long',
  fileHistory: 'quick',
  fileVersion: 'quick',
  setAsideChanges: 'quick',
  setAsideFile: 'quick',
  dismissSetAside: 'long',
  createCluster: 'long',
  preflightJoin: 'quick',
  preflightAdd: 'quick',
  addNode: 'long',
  undoAddNode: 'long',
  installCorosync: 'long',
  joinCluster: 'long',
  guests: 'quick',
  guestDetails: 'quick',
  takenNumbers: 'long',
  guestMaterial: 'quick',
  changeGuest: 'long',
  storages: 'quick',
  storageContent: 'long',
  proveShared: 'long',
  changeStorage: 'long',
  firewall: 'quick',
  applyFirewall: 'long',
  confirmFirewall: 'long',
  undoFirewall: 'long',
  reaches: 'quick',
  haState: 'long',
  planRolling: 'long',
  beginRolling: 'long',
  rollingRun: 'quick',
  resumeRolling: 'quick',
  abortRolling: 'quick',
  planBridge: 'long',
  createBridge: 'long',
  planHa: 'long',
  fenceParameters: 'long',
  addToHa: 'long',
  removeFromHa: 'long',
  setHaRule: 'long',
  standbyHa: 'long',
  markStandby: 'long',
  clearHaError: 'long',
  pauseHa: 'long',
  keepCheckup: 'quick',
  acknowledge: 'quick',
  tasks: 'quick',
  probeNetwork: 'long',
  probeReports: 'quick',
  linkHistory: 'quick',
  cancel: 'long',
};

const QUICK_CHANGES: readonly string[] = ['resumeRolling', 'abortRolling', 'keepCheckup', 'acknowledge'];

/** The other quick calls only read. */
export const mayChange = (call: string): boolean =>
  CALLS[call as keyof AgentApi] !== 'quick' || QUICK_CHANGES.includes(call);

/** Every release answers these calls, and its report has the same basic fields. */
const BASIC: readonly (keyof AgentApi)[] = ['hello', 'watch', 'events'];
const ALLOWED: Readonly<Record<VersionGap, readonly (keyof AgentApi)[]>> = {
  newer: BASIC,
  'too-old': BASIC,
  older: [
    ...BASIC,
    ...(['reportEvery', 'readConf', 'confHistory', 'applyHealth', 'dependents', 'tasks', 'linkHistory'] as const),
    ...(['list', 'listPage', 'read', 'fileHistory', 'fileVersion', 'setAsideChanges', 'setAsideFile'] as const),
    ...(['guests', 'guestDetails', 'guestMaterial', 'storages', 'storageContent'] as const),
    ...(['firewall', 'reaches', 'haState', 'rollingRun'] as const),
    // An open change blocks the upgrade, so it can still be ended.
    ...(['confirmConf', 'revertConf', 'confirmFirewall', 'undoFirewall', 'resumeRolling', 'abortRolling'] as const),
  ],
};

export const AGENT_SESSION = `exec ${AGENT_HOME}/current/ringmaster-agent rpc`;

export const agentSilentOn = (name: string): string => `The agent on ${name} is not responding.`;

export const AGENT_FAILED_SILENTLY = 'The agent failed without an error message.';

interface AgentOptions {
  /** Called for every message. */
  readonly heard?: () => void;
  /** The version that the agent is compared with. */
  readonly version?: string;
}

/** Starts the rpc command of the agent on the host, and checks its version. Rejects with a sentence when that fails. */
export async function openAgent(
  connection: Pick<SshConnection, 'closed' | 'duringCall' | 'open'>,
  events: AgentEvents,
  { heard, version = packageFile.version }: AgentOptions = {},
): Promise<AgentClient> {
  const command = await runReading(() => connection.open(AGENT_SESSION));
  let lastOutput = '';
  command.stderr.setEncoding('utf8');
  command.stderr.on('data', (text: string) => (lastOutput = (lastOutput + text).slice(-2000)));

  let end: (reason: Error) => void = () => undefined;
  const closed = new Promise<Error>((resolve) => (end = resolve));
  const disconnect = (reason: Error | null): void => {
    const said = lastOutput.trim().split('\n').at(-1) ?? '';
    end(reason ?? new Error(said === '' ? 'The agent closed the connection.' : `The agent exited: ${said}`));
    command.close();
  };
  const wire = jsonLines(command.stdout, command.stdin, disconnect);
  const parse = wire.deserialize ?? JSON.parse;
  let readReport = parseReport;
  const own = ownMethods(events, (report) => readReport(report), disconnect);
  const rpc = createBirpc<AgentApi, AgentEvents>(own, {
    ...wire,
    // Invalid messages of an agent must not crash the app.
    deserialize: (line: string): unknown => {
      heard?.();
      try {
        const message = parse(line) as { t?: unknown; a?: unknown } | null;
        if (message !== null && typeof message === 'object' && (message.t !== 'q' || Array.isArray(message.a))) {
          return message;
        }
      } catch {
        // Becomes an answer to an unknown call, which birpc ignores.
      }
      return { t: 's', i: '' };
    },
    timeout: -1,
  });
  void closed.then((reason) => rpc.$close(reason));
  void connection.closed.then((reason) => end(new Error(reason)));

  const call = async (name: keyof AgentApi, args: unknown[]): Promise<unknown> => {
    const ask = (): Promise<unknown> => rpc.$callRaw({ method: name, args });
    const answer = connection.duringCall?.(ask, name) ?? ask();
    try {
      return await (CALLS[name] === 'quick' ? within(answer, QUICK_MS, 'The agent is not responding.') : answer);
    } catch (error) {
      if (rpc.$closed) throw new Error((await closed).message, { cause: error });
      throw new Error(visibleText(carriedMessage(error) ?? AGENT_FAILED_SILENTLY), { cause: error });
    }
  };

  try {
    const greeting = sanitized(await call('hello', [])) as AgentHello;
    const gap = findVersionGap(greeting.version, version);
    const mismatch = gap && new VersionMismatch([{ name: greeting.hostname, version: greeting.version, gap }]);
    const callIfAllowed = (name: keyof AgentApi, args: unknown[]): Promise<unknown> =>
      gap === null || ALLOWED[gap].includes(name) ? call(name, args) : Promise.reject(mismatch);
    const calls = Object.fromEntries(
      Object.keys(CALLS).map((name) => [name, (...args: unknown[]) => callIfAllowed(name as keyof AgentApi, args)]),
    ) as Remote;
    readReport = (given) => {
      try {
        return { ...parseReport(given), ...(gap !== null && { versionGap: gap }) };
      } catch (error) {
        throw error instanceof LimitExceeded ? error : (mismatch ?? error);
      }
    };
    return {
      ...calls,
      gap,
      watch: async () => readReport(await calls.watch()),
      preflightJoin: async (request) => sanitized(await calls.preflightJoin(request)),
      // The arguments are passed on as they came, because JSON would turn a missing one into null.
      preflightAdd: async (...args) => sanitized(await calls.preflightAdd(...args)),
      // The text of the file must not be altered.
      planConf: async (request) => {
        const { text, ...plan } = await calls.planConf(request);
        return { ...sanitized(plan), text };
      },
      applyHealth: async () => parseApplyHealth(await calls.applyHealth()),
      probeNetwork: async (operation, request) => parseProbeReports(await calls.probeNetwork(operation, request)),
      probeReports: async (operation) => parseProbeReports(await calls.probeReports(operation)),
      linkHistory: async (query) => parseLinkSeries(await calls.linkHistory(query)),
      guests: async (nodes) => parseGuests(await calls.guests(nodes)),
      guestDetails: async (vmid, triesSsh) => parseDetails(await calls.guestDetails(vmid, triesSsh)),
      takenNumbers: async () => parseNumbers(await calls.takenNumbers()),
      guestMaterial: async () => parseMaterial(await calls.guestMaterial()),
      changeGuest: async (operation, request) => sanitized(await calls.changeGuest(operation, request)),
      storages: async () => nodeStorages.parse(sanitized(await calls.storages())),
      storageContent: async (id) => storedVolume.array().parse(sanitized(await calls.storageContent(id))),
      proveShared: async (id) => sharedProof.parse(sanitized(await calls.proveShared(id))),
      planRolling: async (request) => sanitized(await calls.planRolling(request)),
      beginRolling: async (request, author) => sanitized(await calls.beginRolling(request, author)),
      rollingRun: async () => {
        const run = await calls.rollingRun();
        return run && runSchema.parse(sanitized(run));
      },
      firewall: async () => sanitized(await calls.firewall()),
      reaches: async (question) => sanitized(await calls.reaches(question)),
      tasks: async (query) => parseTasks(await calls.tasks(query)),
      events: async (limit) => (await calls.events(limit)).slice(-limit).map(parseEvent),
      greeting,
      close: () => disconnect(new Error('The app closed the connection.')),
      closed,
    };
  } catch (error) {
    disconnect(error as Error);
    throw error;
  }
}

/**
 * The four calls that an agent may make; without a prototype, so that `toString` and the like cannot be called. Invalid
 * messages are ignored. An agent that exceeds the limits is disconnected.
 */
function ownMethods(
  events: AgentEvents,
  readReport: (given: unknown) => NodeReport,
  disconnect: (reason: Error) => void,
): AgentEvents {
  const ignoringInvalid = (work: () => void): void => {
    try {
      work();
    } catch (error) {
      // Other errors are ignored, because the next report is complete again.
      if (error instanceof LimitExceeded) disconnect(error);
    }
  };
  const own: AgentEvents = {
    report: (report) => ignoringInvalid(() => events.report(readReport(report))),
    event: (entry) => ignoringInvalid(() => events.event(parseEvent(entry))),
    step: (operation, step) => ignoringInvalid(() => events.step(String(operation), parseStep(step))),
    treeChanged: (path) => ignoringInvalid(() => events.treeChanged(String(path))),
  };
  return Object.assign(Object.create(null) as AgentEvents, own);
}
