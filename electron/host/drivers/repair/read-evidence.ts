/** Turns a host's answers into the evidence for a repair. An answer that did not come is a gap, never a "no". Pure. */
import { hash } from 'node:crypto';
import { listGaps } from '../../../../agent/core/health/observation/host-state.ts';
import { readAddresses, readLookups } from '../../../../agent/core/health/readers/machine-questions.ts';
import { runtimeMembers } from '../../../../agent/core/health/readers/read-cmap.ts';
import { NO_FILE, textOf, type Answers } from '../../../../agent/core/health/readers/sections.ts';
import { UNITS } from '../../../../agent/core/repair/commands.ts';
import { HIDDEN_KEY, hideInlineKey } from '../../../../agent/core/conf/inline-key.ts';
import { runsDaemonOf } from '../../../../agent/core/health/baseline/from-observation.ts';
import type { EngineStatus } from '../../../../agent/core/health/observation/engine-status.ts';
import type { Inspection } from '../../../../agent/core/health/observation/inspection.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import type { HostLogin, NodeEvidence, RingEvidence, ServiceEvidence } from '../../../../agent/core/repair/evidence.ts';
import type { NodeReport } from '../../../../agent/rpc/api.ts';
import { visibleText } from '../../../../agent/core/visible-text.ts';
import { isAtLeast } from '../pacemaker/pcs/facts.ts';
import { readCib, readCopy, readPveStore } from './read-stores.ts';

type State = Pick<NodeEvidence, 'addresses' | 'hasDlm' | 'hasSystemd' | 'ring' | 'services'>;

/** A repair is unsafe without these. */
const ESSENTIAL: Readonly<Record<string, string>> = {
  root: 'its environment',
  digest: 'the checksum of corosync.conf',
  'all-addresses': 'the addresses',
  store: 'config.db',
  'whole-cib': 'the CIB',
  'key-file': 'the authkey',
  names: 'the addresses that the host names resolve to',
  responding: 'whether the missing nodes respond',
};

const outputOf = (answers: Answers, name: string): string => {
  const answer = answers.get(name);
  return answer?.kind === 'said' ? answer.text : '';
};

const linesOf = (text: string): string[] => text.split('\n').filter((line) => line.trim() !== '');

export function findService(facts: Inspection, unit: string): ServiceEvidence | undefined {
  const { boot: state, state: activity } = valueOf(facts.observation.units)?.[unit] ?? {};
  // The HA daemons are Perl programs, which the list of processes does not have.
  const isHa = unit.startsWith('pve-ha-');
  if (isHa && !facts.systemd) return undefined;
  const isRunning = isHa
    ? activity !== 'inactive' && activity !== 'failed' && activity !== undefined
    : runsDaemonOf(facts.observation, unit) === true;
  if (!isRunning && state === undefined) return undefined;
  const boot = state?.startsWith('masked') ? 'masked' : state === 'enabled' || state === 'disabled' ? state : null;
  return { isRunning, boot: facts.systemd ? boot : null, hasFailed: activity === 'failed' };
}

/** Reads the output of `corosync-qnetd-tool -l`. */
export const readQnetdClients = (output: string): number[] =>
  [...output.matchAll(/^\s+Node ID (\d+):/gm)].map(([, nodeId]) => Number(nodeId));

function toRing(engine: EngineStatus | null, cmap: ReadonlyMap<string, string>): RingEvidence | null {
  if (engine === null || engine.state.kind === 'down') return null;
  const { links, localNode, members, quorum } = engine;
  const hasKeys = cmap.has('totem.version');
  const own = runtimeMembers(cmap).find(({ nodeId }) => nodeId === localNode);
  return {
    nodeId: localNode,
    members: members.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : [])).sort((a, b) => a - b),
    isQuorate: quorum.quorate,
    totalVotes: quorum.totalVotes,
    expectedVotes: quorum.expectedVotes,
    hasQDeviceVote: quorum.witness?.members.some(({ nodeId, votes }) => nodeId === localNode && votes) === true,
    // Without knet, Corosync calls every link connected.
    connectedLinks:
      engine.engine === 'corosync' && engine.transport !== 'knet'
        ? []
        : links.flatMap(({ connected, link, peer }) => (connected ? { peer, link } : [])),
    boundAddresses: own?.addresses.map(({ address }) => address) ?? [],
    version: hasKeys && !cmap.has('totem.config_version') ? null : engine.configVersion,
    cmap: hasKeys ? cmap : null,
  };
}

function readState(facts: Inspection, answers: Answers, cmap: ReadonlyMap<string, string>): State {
  const services = Object.entries(UNITS).flatMap(([name, unit]) => {
    const service = findService(facts, unit);
    return service === undefined ? [] : [[name, service] as const];
  });
  return {
    hasSystemd: facts.systemd,
    hasDlm: runsDaemonOf(facts.observation, 'dlm') === true,
    services: Object.fromEntries(services),
    ring: toRing(valueOf(facts.observation.engine), cmap),
    addresses: linesOf(outputOf(answers, 'all-addresses'))
      .filter((line) => !/ scope host | inet6 fe80:/.test(line))
      .flatMap((line) =>
        readAddresses(line).map((address) => ({
          ...address,
          isFloating:
            / (secondary|temporary) /.test(line) || address.prefix === (address.address.includes(':') ? 128 : 32),
        })),
      ),
  };
}

function readAgentState(
  { addresses, engine, services, supervision }: NodeReport,
  facts: Inspection,
  answers: Answers,
  cmap: ReadonlyMap<string, string>,
): State {
  const service = (name: string): ServiceEvidence => ({
    isRunning: services.some((found) => found.name === name && found.state === 'running'),
    boot: null,
  });
  const isUp = engine !== null && engine.state.kind !== 'down';
  const runsPacemaker = facts.running.pacemaker;
  return {
    hasSystemd: supervision === 'systemd',
    hasDlm: false,
    services: {
      corosync: { isRunning: isUp || service('engine').isRunning, boot: null },
      pmxcfs: service('pmxcfs'),
      ...(engine?.engine === 'corosync' && { qdevice: service('qdevice') }),
      ...((runsPacemaker || textOf(answers, 'ha-enabled') !== null) && {
        pacemaker: { isRunning: runsPacemaker, boot: null },
      }),
    },
    addresses: addresses.map(({ address, interface: name, prefix }) => ({
      address,
      interface: name,
      prefix,
      isFloating: false,
    })),
    ring: toRing(engine, cmap),
  };
}

function readKey(answers: Answers, { clockMs, runsForS }: Inspection): NodeEvidence['key'] {
  const [, bytes, changedAt, digest] = /^(\d+) (\d+)\n([0-9a-f]{12})/.exec(textOf(answers, 'key-file') ?? '') ?? [];
  if (digest === undefined) return null;
  // All times are whole seconds, and the age may have been read a moment earlier.
  const isNewerThanProcess = runsForS !== null && clockMs > 0 && Number(changedAt) > clockMs / 1000 - runsForS + 2;
  return { digest, bytes: Number(bytes), changedAt: Number(changedAt), isNewerThanProcess };
}

/** Gives the same digest as sha256sum of the output of `formatReadKeyCommand`. */
function digestInlineKey({ conf, keyDigest }: Inspection): string | null {
  const key = [...(conf ?? '').matchAll(/^[ \t]*key[ \t]*:[ \t]*(\S+)/gm)].at(-1)?.[1];
  // A capture has only the digest.
  if (key === HIDDEN_KEY) return keyDigest;
  return key === undefined ? null : hash('sha256', `${key}\n`).slice(0, 12);
}

export const readCaDigest = (output: string): string | null => /^ca ([0-9a-f]{12})/m.exec(output)?.[1] ?? null;

/** Reads the result of probe_tcp. A node without Perl and bash cannot test a port, which says nothing about that port. */
export function readPortProbe(output: string): boolean | null {
  const result = linesOf(output).at(-1);
  return result === undefined || /not found|No such file/.test(result) ? null : result === 'open';
}

function readPcs({ toolSigns, versions }: Inspection): Pick<NodeEvidence, 'pcs'> {
  if (!toolSigns.includes('pcs') || !isAtLeast(versions.packages.get('pcs') ?? null, '0.10.8')) return {};
  return { pcs: toolSigns.includes('pcs-known-hosts') ? 'in-use' : 'installed' };
}

function readCertificates(answers: Answers): Pick<NodeEvidence, 'certificates'> {
  const answer = answers.get('certificates');
  if (answer?.kind !== 'said') return {};
  if (answer.code === NO_FILE) return { certificates: null };
  return { certificates: { ca: readCaDigest(answer.text), isValid: /^valid$/m.test(answer.text) } };
}

function listMissingAnswers(answers: Answers, asked: readonly string[]): string[] {
  return asked.flatMap((name) => {
    const answer = answers.get(name);
    const subject = ESSENTIAL[name];
    if (subject === undefined || (answer?.kind === 'said' && [0, NO_FILE].includes(answer.code))) return [];
    const reason =
      answer?.kind === 'said'
        ? (linesOf(answer.text).at(-1) ?? `exit code ${answer.code}`)
        : answer?.kind === 'missing'
          ? 'a command is not installed'
          : 'timeout';
    return `Could not read ${subject} (${visibleText(reason.slice(0, 200))}). Regenerate the plan when the node responds.`;
  });
}

/** A repair is unsafe without these facts. */
function listUnreadFacts({ observation }: Inspection, hasAgent: boolean): string[] {
  const gaps = listGaps(observation, hasAgent ? ['diskConf', 'sharedConf'] : ['diskConf', 'processes', 'units']);
  return gaps.map((gap) => `Could not read ${visibleText(gap)} Regenerate the plan when the node responds.`);
}

export interface HostAnswers {
  readonly answers: Answers;
  /** The names of the questions that were sent. */
  readonly asked: readonly string[];
  readonly facts: Inspection;
  /** Null on a host without our agent. */
  readonly report: NodeReport | null;
}

export function readEvidence(
  login: Omit<HostLogin, 'hasSystemd'>,
  { answers, asked, facts, report }: HostAnswers,
): NodeEvidence {
  const { cib, diskConf, engine, guests, pacemaker, proxmoxHa, runningConf, sharedConf } = facts.observation;
  const hostname = report?.hostname ?? facts.hostname;
  const cmap = new Map(Object.entries(valueOf(runningConf) ?? {}));
  const state = report === null ? readState(facts, answers, cmap) : readAgentState(report, facts, answers, cmap);
  const pve = readPveStore(textOf(answers, 'store') ?? '', valueOf(proxmoxHa)?.isWatchdogArmed !== false);
  const data = pve ?? readCib(textOf(answers, 'whole-cib') ?? '', valueOf(pacemaker));
  const hide = (text: string | null): string | null => (text === null ? null : hideInlineKey(text));
  const copy = readCopy(answers.get('copy'), report?.fileSystem?.version);
  const check = answers.get('check');
  const damage = report?.findings?.find(({ id }) => id === 'database-damaged');
  return {
    ...login,
    ...state,
    // Its supervisor starts it again every second.
    ...(damage && {
      databaseDamage: damage.message,
      services: { ...state.services, pmxcfs: { isRunning: false, boot: null } },
    }),
    hostname,
    root: textOf(answers, 'root') ?? '',
    diskConf: valueOf(diskConf),
    // A capture shortens the checksum of a file with hidden parts.
    diskDigest: /^[0-9a-f]{4,64}/.exec(textOf(answers, 'digest') ?? '')?.[0] ?? null,
    sharedConf: report === null ? hide(pve?.sharedConf ?? null) : valueOf(sharedConf),
    backupConf: hide(textOf(answers, 'backup')),
    draftedConf: (facts.conf ?? '').trim() === '' ? (valueOf(cib)?.draftedConf ?? null) : null,
    stagedConf: hide(textOf(answers, 'staged')),
    ...(report !== null && {
      hasRepairedConf: report.hasRepairedConf === true,
      hasOlderAgent: report.hasRepairedConf === undefined,
    }),
    network: null,
    startCheck:
      check?.kind === 'said'
        ? {
            isAccepted: check.code === 0,
            message: visibleText(linesOf(check.text).findLast((line) => !line.includes('Engine exiting')) ?? ''),
          }
        : null,
    corosyncPackage: facts.versions.packages.get('corosync') ?? null,
    resolved: new Map(
      [...readLookups(outputOf(answers, 'names'))].flatMap(([name, [first]]) =>
        first ? [[name, first] as const] : [],
      ),
    ),
    hostsFile: textOf(answers, 'hosts') ?? '',
    key: readKey(answers, facts),
    inlineKeyDigest: digestInlineKey(facts),
    isLocalMode: pve?.isLocalMode === true,
    mountPointFiles: linesOf(textOf(answers, 'mount-point') ?? '').map(visibleText),
    isCorosyncSilent: report === null && engine.state === 'unreadable',
    pausedUnits: Object.values(UNITS).filter((unit) =>
      linesOf(outputOf(answers, 'paused')).includes(`${unit}.service`),
    ),
    ...readCertificates(answers),
    ...readPcs(facts),
    reachesQnetd: readPortProbe(textOf(answers, 'qnetd') ?? ''),
    respondingAddresses: linesOf(outputOf(answers, 'responding')),
    store: data?.store ?? null,
    ...(copy !== null && { copy }),
    ...(report?.fileSystem?.emptied && { emptied: { ...report.fileSystem.emptied, clockMs: report.clockMs } }),
    ha: data?.ha ?? null,
    pacemaker: valueOf(pacemaker),
    haManager: valueOf(proxmoxHa)?.manager ?? null,
    guests: valueOf(guests)?.running ?? [],
    leavingGuests: valueOf(guests)?.leaving ?? [],
    areGuestsUnknown: guests.state === 'unreadable',
    log: linesOf(textOf(answers, 'log') ?? '').map((line) => visibleText(line.slice(0, 400))),
    gaps: [...listUnreadFacts(facts, report !== null), ...listMissingAnswers(answers, asked)],
  };
}
