/** Turns a host's answers into the evidence for a repair. An answer that did not come is a gap, never a "no". Pure. */
import { hash } from 'node:crypto';
import { readAddresses } from '../../../../agent/health/readers/machine-questions.ts';
import { knetLinks, readCmap, runtimeMembers } from '../../../../agent/health/readers/read-cmap.ts';
import { textOf, type Answers } from '../../../../agent/health/readers/sections.ts';
import { UNITS } from '../../../../agent/repair/commands.ts';
import { hideInlineKey } from '../../../../agent/conf/inline-key.ts';
import { draftConfFromCib } from '../../../../agent/repair/conf-from-cib.ts';
import type { HostLogin, NodeEvidence, RingEvidence, ServiceEvidence } from '../../../../agent/repair/evidence.ts';
import type { NodeReport } from '../../../../agent/rpc/api.ts';
import { visibleText } from '../../../../agent/visible-text.ts';
import { readQuorumTool } from '../../inspect/read-tools.ts';
import { NO_FILE } from './questions.ts';
import { readCib, readPveStore } from './read-stores.ts';

type State = Pick<NodeEvidence, 'addresses' | 'hasDlm' | 'hasSystemd' | 'ring' | 'services'>;

/** A repair is unsafe without these. */
const ESSENTIAL: Readonly<Record<string, string>> = {
  root: 'its environment',
  conf: '/etc/corosync/corosync.conf',
  digest: 'the checksum of corosync.conf',
  shared: '/etc/pve/corosync.conf',
  services: 'the state of the services',
  addresses: 'the addresses',
  store: 'config.db',
  cib: 'the CIB',
  key: 'the authkey',
  names: 'the addresses that the host names resolve to',
  responding: 'whether the missing nodes respond',
};

const outputOf = (answers: Answers, name: string): string => {
  const answer = answers.get(name);
  return answer?.kind === 'said' ? answer.text : '';
};

const linesOf = (text: string): string[] => text.split('\n').filter((line) => line.trim() !== '');

export function readService(output: string, unit: string): ServiceEvidence | undefined {
  const [, running, installed, state = ''] =
    linesOf(output)
      .find((line) => line.startsWith(`${unit} `))
      ?.split(' ') ?? [];
  if (running !== 'yes' && installed !== 'yes') return undefined;
  const boot = state.startsWith('masked') ? 'masked' : state === 'enabled' || state === 'disabled' ? state : null;
  return { isRunning: running === 'yes', boot };
}

export const hasSystemd = (servicesOutput: string): boolean => servicesOutput.startsWith('systemd\n');

/** Reads the output of `corosync-qnetd-tool -l`. */
export const readQnetdClients = (output: string): number[] =>
  [...output.matchAll(/^\s+Node ID (\d+):/gm)].map(([, nodeId]) => Number(nodeId));

function readRing(answers: Answers, cmap: ReadonlyMap<string, string>): RingEvidence | null {
  const quorum = readQuorumTool(outputOf(answers, 'quorum'));
  const nodeId = quorum?.localNode ?? null;
  if (quorum === null || nodeId === null || !cmap.has('totem.version')) return null;
  const runtime = runtimeMembers(cmap);
  const members = quorum.members.length > 0 ? quorum.members : runtime.filter(({ joined }) => joined);
  const links = knetLinks(readCmap(outputOf(answers, 'stats')), nodeId);
  const version = cmap.get('totem.config_version');
  return {
    nodeId,
    members: members.map((member) => member.nodeId).sort((a, b) => a - b),
    isQuorate: quorum.quorate,
    totalVotes: quorum.votes?.total ?? members.length,
    expectedVotes: quorum.votes?.expected ?? members.length,
    hasQDeviceVote: quorum.members.some(({ device, local }) => local && device?.votes === true),
    connectedPeers: links.flatMap(({ connected, peer }) => (connected && peer !== nodeId ? peer : [])),
    boundAddresses: runtime.find((member) => member.nodeId === nodeId)?.addresses.map(({ address }) => address) ?? [],
    version: version === undefined ? null : Number(version),
    cmap,
  };
}

function readState(answers: Answers, cmap: ReadonlyMap<string, string>): State {
  const output = outputOf(answers, 'services');
  const services = Object.entries(UNITS).flatMap(([name, unit]) => {
    const service = readService(output, unit);
    return service === undefined ? [] : [[name, service] as const];
  });
  return {
    hasSystemd: hasSystemd(output),
    hasDlm: readService(output, 'dlm')?.isRunning === true,
    services: Object.fromEntries(services),
    ring: readRing(answers, cmap),
    addresses: linesOf(outputOf(answers, 'addresses'))
      .filter((line) => !/ scope host | inet6 fe80:/.test(line))
      .flatMap((line) =>
        // A point-to-point address has its prefix after that of the peer.
        readAddresses(line.replace(/ peer [^/]+\//, '/')).map((address) => ({
          ...address,
          isFloating:
            / (secondary|temporary) /.test(line) || address.prefix === (address.address.includes(':') ? 128 : 32),
        })),
      ),
  };
}

function readAgentState(
  { addresses, engine, services, supervision }: NodeReport,
  answers: Answers,
  cmap: ReadonlyMap<string, string>,
): State {
  const service = (name: string): ServiceEvidence => ({
    isRunning: services.some((found) => found.name === name && found.state === 'running'),
    boot: null,
  });
  const isUp = engine !== null && engine.state.kind !== 'down';
  const runsPacemaker = textOf(answers, 'pacemaker') !== null;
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
    ring: isUp
      ? {
          nodeId: engine.localNode,
          members: engine.members.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : [])),
          isQuorate: engine.quorum.quorate,
          totalVotes: engine.quorum.totalVotes,
          expectedVotes: engine.quorum.expectedVotes,
          hasQDeviceVote:
            engine.quorum.witness?.members.some(({ nodeId, votes }) => nodeId === engine.localNode && votes) === true,
          connectedPeers: engine.links.flatMap(({ connected, peer }) => (connected ? peer : [])),
          boundAddresses: [],
          version: engine.configVersion,
          cmap: cmap.has('totem.version') ? cmap : null,
        }
      : null,
  };
}

function readKey(answers: Answers): NodeEvidence['key'] {
  const [, bytes, changedAt, digest] = /^(\d+) (\d+)\n([0-9a-f]{12})/.exec(textOf(answers, 'key') ?? '') ?? [];
  if (digest === undefined) return null;
  const [now, age] = linesOf(textOf(answers, 'started') ?? '').map(Number);
  // Both times are whole seconds.
  const isNewerThanProcess = now !== undefined && age !== undefined && Number(changedAt) > now - age + 2;
  return { digest, bytes: Number(bytes), changedAt: Number(changedAt), isNewerThanProcess };
}

/** Gives the same digest as sha256sum of the output of `formatReadKeyCommand`. */
function digestInlineKey(conf: string): string | null {
  const key = [...conf.matchAll(/^[ \t]*key[ \t]*:[ \t]*(\S+)/gm)].at(-1)?.[1];
  return key === undefined ? null : hash('sha256', `${key}\n`).slice(0, 12);
}

function listGaps(answers: Answers, asked: readonly string[]): string[] {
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

/** Turns a host's answers into evidence. `asked` names the questions that were sent. `report` is null on a host without our agent. */
export function readEvidence(
  login: Omit<HostLogin, 'hasSystemd'>,
  answers: Answers,
  asked: readonly string[],
  report: NodeReport | null,
): NodeEvidence {
  const hostname = report?.hostname ?? outputOf(answers, 'hostname').trim();
  const cmap = new Map([...readCmap(textOf(answers, 'cmap') ?? '')].filter(([key]) => key !== 'totem.key'));
  const state = report === null ? readState(answers, cmap) : readAgentState(report, answers, cmap);
  const pve = readPveStore(textOf(answers, 'store') ?? '');
  const data = pve ?? readCib(textOf(answers, 'cib') ?? '', textOf(answers, 'monitor') ?? '');
  const hide = (text: string | null): string | null => (text === null ? null : hideInlineKey(text));
  const check = answers.get('check');
  const qnetd = answers.get('qnetd');
  const isSilent = report === null && state.services.corosync?.isRunning === true && state.ring === null;
  return {
    ...login,
    ...state,
    hostname,
    root: textOf(answers, 'root') ?? '',
    diskConf: hide(textOf(answers, 'conf')),
    diskDigest: /^[0-9a-f]{64}/.exec(textOf(answers, 'digest') ?? '')?.[0] ?? null,
    sharedConf: hide(pve?.sharedConf ?? textOf(answers, 'shared')),
    backupConf: hide(textOf(answers, 'backup')),
    draftedConf: (textOf(answers, 'conf') ?? '').trim() === '' ? draftConfFromCib(textOf(answers, 'cib') ?? '') : null,
    startCheck:
      check?.kind === 'said'
        ? {
            isAccepted: check.code === 0,
            message: visibleText(linesOf(check.text).findLast((line) => !line.includes('Engine exiting')) ?? ''),
          }
        : null,
    corosyncPackage: /^corosync\s+(\S+)/.exec(textOf(answers, 'package') ?? '')?.[1] ?? null,
    resolved: new Map(
      linesOf(outputOf(answers, 'names')).flatMap((line) => {
        const [name = '', address = ''] = line.split(/\s+/);
        return address === '' ? [] : [[name, address] as const];
      }),
    ),
    hostsFile: textOf(answers, 'hosts') ?? '',
    key: readKey(answers),
    inlineKeyDigest: digestInlineKey(textOf(answers, 'conf') ?? ''),
    isLocalMode: pve?.isLocalMode === true,
    reachesQnetd:
      qnetd === undefined || qnetd.kind === 'missing' || qnetd.kind === 'cut'
        ? null
        : qnetd.kind === 'said' && qnetd.code === 0,
    respondingAddresses: linesOf(outputOf(answers, 'responding')),
    store: data?.store ?? null,
    ha: data?.ha ?? null,
    log: linesOf(textOf(answers, 'log') ?? '').map((line) => visibleText(line.slice(0, 400))),
    gaps: [
      ...listGaps(answers, asked),
      ...(isSilent
        ? [
            'Corosync is running, but not responding. Regenerate the plan in a moment, or stop Corosync on that node first.',
          ]
        : []),
    ],
  };
}
