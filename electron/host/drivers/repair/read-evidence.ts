/** Reads the facts that only a repair collects. An answer that did not come is a gap, never a "no". Pure. */
import { hasLocalPmxcfs } from '../../../../agent/core/health/observation/host-state.ts';
import { hideInlineKey } from '../../../../agent/core/conf/inline-key.ts';
import { withAgentFacts } from '../../../../agent/core/health/observation/from-agent.ts';
import { runsPacemaker, usesPacemaker } from '../../../../agent/core/health/observation/host-state.ts';
import { valueOf, known, type Observation } from '../../../../agent/core/health/observation/observation.ts';
import { readAddresses, readLookups } from '../../../../agent/core/tool-output/machine-questions.ts';
import { NO_FILE, outputOf, textOf, type Answers } from '../../../../agent/core/tool-output/sections.ts';
import { readObservation, whyFailed } from '../../../../agent/core/read-host/observation/read-observation.ts';
import type { RepairFacts } from '../../../../agent/core/repair/evidence.ts';
import { UNITS } from '../../../../agent/core/repair/host.ts';
import { visibleText } from '../../../../agent/core/visible-text.ts';
import type { NodeReport } from '../../../../agent/rpc/api.ts';
import { readCib, readCopy, readDamage, readPveStore } from './read-stores.ts';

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

const linesOf = (text: string): string[] => text.split('\n').filter((line) => line.trim() !== '');

/** Reads the output of `corosync-qnetd-tool -l`. */
export const readQnetdClients = (output: string): number[] =>
  [...output.matchAll(/^\s+Node ID (\d+):/gm)].map(([, nodeId]) => Number(nodeId));

/** Completes the report of an unwatched host with the answers of its shell. `clockMs`: the time on the node, from that report. */
export const completeObservation = (own: Observation, answers: Answers, clockMs: number): Observation => ({
  ...withAgentFacts(readObservation(answers, own.atMs), own, true),
  clock: known({ nowMs: clockMs, uptimeS: 0, counters: null }, own.atMs),
});

function readAgent(report: NodeReport, answers: Answers, observation: Observation): RepairFacts['agent'] {
  const { engine, findings = [], hasRepairedConf, services } = report;
  const runs = (name: string): boolean => services.some((found) => found.name === name && found.state === 'running');
  return {
    services: {
      corosync: (engine !== null && engine.state.kind !== 'down') || runs('engine'),
      // With a damaged database, the supervisor starts it again every second.
      pmxcfs: runs('pmxcfs') && !findings.some(({ id }) => id === 'database-damaged'),
      ...(engine?.engine === 'corosync' && { qdevice: runs('qdevice') }),
      ...(usesPacemaker(observation) && { pacemaker: runsPacemaker(observation) }),
    },
    hasRepairedConf: hasRepairedConf === true,
    copy: readCopy(answers.get('copy')),
    // The command opens a duplicate, which may be inconsistent while pmxcfs writes to the original.
    damage: runs('pmxcfs') ? undefined : readDamage(answers.get('copy')),
  };
}

function readUnusedAddresses(answers: Answers, { addresses }: Observation): RepairFacts['unusedAddresses'] {
  const lines = linesOf(outputOf(answers, 'all-addresses')).filter((line) => !/ scope host | inet6 fe80:/.test(line));
  return readAddresses(lines.join('\n')).filter(
    (found) => !valueOf(addresses)?.some((own) => own.address === found.address && own.interface === found.interface),
  );
}

function readKey(answers: Answers): RepairFacts['key'] {
  const [, bytes, changedAt, digest] = /^(\d+) (\d+)\n([0-9a-f]{12})/.exec(textOf(answers, 'key-file') ?? '') ?? [];
  return digest === undefined ? null : { digest, bytes: Number(bytes), changedAt: Number(changedAt) };
}

export const readCaDigest = (output: string): string | null => /^ca ([0-9a-f]{12})/m.exec(output)?.[1] ?? null;

/** Reads the result of probe_tcp. A node without Perl and bash cannot test a port, which says nothing about that port. */
export function readPortProbe(output: string): boolean | null {
  const result = linesOf(output).at(-1);
  return result === undefined || /not found|No such file/.test(result) ? null : result === 'open';
}

function readCertificates(answers: Answers): Pick<RepairFacts, 'certificates'> {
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
    return `${subject} (${whyFailed(answer)}).`;
  });
}

export interface HostAnswers {
  readonly answers: Answers;
  /** The names of the questions that were sent. */
  readonly asked: readonly string[];
  readonly observation: Observation;
  /** Null on a host without our agent. */
  readonly report: NodeReport | null;
}

export function readRepairFacts({ answers, asked, observation, report }: HostAnswers): RepairFacts {
  const pve = readPveStore(textOf(answers, 'store') ?? '');
  const data = pve ?? readCib(textOf(answers, 'whole-cib') ?? '');
  const hide = (text: string | null): string | null => (text === null ? null : hideInlineKey(text));
  const check = answers.get('check');
  return {
    root: textOf(answers, 'root') ?? '',
    // A capture shortens the checksum of a file with hidden parts.
    diskDigest: /^[0-9a-f]{4,64}/.exec(textOf(answers, 'digest') ?? '')?.[0] ?? null,
    diskChangedAt: Number(/^\d+$/m.exec(textOf(answers, 'digest') ?? '')?.[0] ?? 0),
    storedConf: hide(pve?.sharedConf ?? null),
    backupConf: hide(textOf(answers, 'backup')),
    stagedConf: hide(textOf(answers, 'staged')),
    unusedAddresses: readUnusedAddresses(answers, observation),
    network: null,
    startCheck:
      check?.kind === 'said'
        ? {
            isAccepted: check.code === 0,
            message: visibleText(linesOf(check.text).findLast((line) => !line.includes('Engine exiting')) ?? ''),
          }
        : null,
    resolved: new Map(
      [...readLookups(outputOf(answers, 'names'))].flatMap(([name, [first]]) =>
        first ? [[name, first] as const] : [],
      ),
    ),
    hostsFile: textOf(answers, 'hosts') ?? '',
    key: readKey(answers),
    isLocalMode: hasLocalPmxcfs(observation) || pve?.isLocalMode === true,
    mountPointFiles: linesOf(textOf(answers, 'mount-point') ?? '').map(visibleText),
    pausedUnits: Object.values(UNITS).filter((unit) =>
      linesOf(outputOf(answers, 'paused')).includes(`${unit}.service`),
    ),
    ...readCertificates(answers),
    reachesQnetd: readPortProbe(textOf(answers, 'qnetd') ?? ''),
    respondingAddresses: linesOf(outputOf(answers, 'responding')),
    store: data?.store ?? null,
    ha: data?.ha ?? null,
    agent: report && readAgent(report, answers, observation),
    log: linesOf(textOf(answers, 'log') ?? '').map((line) => visibleText(line.slice(0, 400))),
    unread: listMissingAnswers(answers, asked),
  };
}
