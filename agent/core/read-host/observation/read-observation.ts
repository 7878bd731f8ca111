/** Turns the answers of a host into its observation. An answer that did not come makes a fact unreadable, never absent. Pure. */
import { readBuilds } from '../../updates/corosync-builds.ts';
import { hideInlineKey } from '../../conf/inline-key.ts';
import { readAddressChange } from '../../health/observation/address-change.ts';
import { readConfiguredCluster } from '../../health/observation/configured-cluster.ts';
import { readHold } from '../../health/observation/hold.ts';
import { hasLostProvider } from '../../health/observation/host-state.ts';
import {
  absent,
  known,
  knownOrAbsent,
  NOT_COLLECTED,
  NOT_INSTALLED,
  TIMED_OUT,
  unreadable,
  valueOf,
} from '../../health/observation/observation.ts';
import type { Fact, Observation, Software, Unit } from '../../health/observation/observation.ts';
import { readTrialState } from '../../health/observation/trial-state.ts';
import { majorOf, packageVersions, proxmoxVersion } from '../../health/observation/versions.ts';
import {
  loadBetween,
  NO_KEY,
  readAddresses,
  readKeyBytes,
  readKeyDigest,
  readLoadCounters,
} from '../../tool-output/machine-questions.ts';
import { readProxmoxHa } from '../../tool-output/proxmox-ha.ts';
import { readCabling } from './read-cabling.ts';
import { knetLinks, missedSchedules, readCmap, readObjects, ringStatistics } from '../../tool-output/read-cmap.ts';
import { NO_FILE, textOf, outputOf, type Answer } from '../../tool-output/sections.ts';
import { readSbd } from '../../pacemaker/fencing/sbd.ts';
import { summarizeCib } from '../../pacemaker/read-cib.ts';
import { readSchedulerForecast } from '../../pacemaker/scheduler.ts';
import { readAgentGuests } from './agent-guests.ts';
import { readFailureLog } from './failure-log.ts';
import { FENCE_LOGINS, readFenceLogins } from './fence-logins.ts';
import { readFencingLog } from './fencing-log.ts';
import { readGuestSupport } from '../../guests/reports/guest-support.ts';
import { readResourceSupport } from './resource-support.ts';
import { readStartChecks } from './start-checks.ts';
import { readPcsdStates } from './pacemaker-questions.ts';
import { readPacemakerStatus } from '../../pacemaker/status.ts';
import { draftConfFromCib } from '../../repair/conf-from-cib.ts';
import { messageOf } from '../../result.ts';
import { readInstallation, adaptToAgent } from './installation.ts';
import { findLinksInUse } from './link-traffic.ts';
import { readOutcomes } from './outcomes.ts';
import { LOCAL_PMXCFS } from './questions.ts';
import { findLocalNode, readEngine } from './read-engine.ts';
import { readOperationMark } from './read-operation-mark.ts';
import { readCfgTool, readQuorumTool } from './read-tools.ts';
import { readHostSettings, readSbdDetails } from './settings.ts';

/** An answer without a time is from now. */
export type TimedAnswers = ReadonlyMap<string, Answer & { readonly atMs?: number }>;

/** The reason why an answer is of no use, as a clause. */
export function whyFailed(answer: Answer | undefined): string {
  if (answer === undefined) return NOT_COLLECTED;
  if (answer.kind === 'late') return TIMED_OUT;
  if (answer.kind === 'cut') return 'the connection was lost';
  if (answer.kind === 'missing') return NOT_INSTALLED;
  return answer.text.trim().split('\n').at(-1)?.slice(0, 200) || `exit code ${answer.code}`;
}

/** Most answers stay the same for many contacts. */
const parsed = new WeakMap<Answer, Map<string, unknown>>();

class Reader {
  readonly answers: TimedAnswers;
  readonly nowMs: number;

  constructor(answers: TimedAnswers, nowMs: number) {
    this.answers = answers;
    this.nowMs = nowMs;
  }

  timeOf(name: string): number {
    return this.answers.get(name)?.atMs ?? this.nowMs;
  }

  text(name: string): string | null {
    return textOf(this.answers, name);
  }

  failure(name: string): Fact<never> {
    return unreadable(whyFailed(this.answers.get(name)), this.timeOf(name));
  }

  isLate(name: string): boolean {
    return this.answers.get(name)?.kind === 'late';
  }

  hasEnded(name: string): boolean {
    return this.answers.get(name)?.kind === 'said';
  }

  /** `parse` returns null for a fact that is absent, and throws on a text that it cannot read. `key` tells two facts of one answer apart. */
  fact<T>(name: string, parse: (text: string) => T | null, key = name): Fact<T> {
    const answer = this.answers.get(name);
    if (answer?.kind === 'said' && answer.code === NO_FILE) return absent(this.timeOf(name));
    if (answer?.kind !== 'said' || answer.code !== 0) return this.failure(name);
    try {
      const results = parsed.getOrInsert(answer, new Map<string, unknown>());
      if (!results.has(key)) results.set(key, parse(answer.text));
      return knownOrAbsent(results.get(key) as T | null, this.timeOf(name));
    } catch (error) {
      return unreadable(messageOf(error), this.timeOf(name));
    }
  }
}

const readCibSummary = (read: Reader) => read.fact('cib', summarizeCib, 'cib-summary');

const words = (text: string | null): string[] => (text ?? '').split(/\s+/).filter((word) => word !== '');

/** `previous`: the last observation of this host, for rates and for the time since which each value holds. */
export function readObservation(
  answers: TimedAnswers,
  nowMs: number,
  previous: Observation | null = null,
): Observation {
  const read = new Reader(answers, nowMs);
  const host = readHost(read, previous);
  const files = readFiles(read, host);
  const corosync = readCorosync(read, host, previous);
  const settings = {
    keyBytes: read.fact('key', readKeyBytes, 'key-bytes'),
    sbdDetails: read.fact('sbd-details', readSbdDetails),
    hostSettings: read.fact('host-settings', readHostSettings),
    hold: read.fact('hold', readHold),
    ...(answers.has('kept-ring') && { keptRing: read.fact('kept-ring', (text) => text.trim()) }),
    ...(answers.has('operation-mark') && { operationMark: read.fact('operation-mark', readOperationMark) }),
    cabling: read.fact('cabling', readCabling),
    addressChange: withTimerState(read, read.fact('trial', readAddressChange, 'address-change')),
    scheduler: read.fact('scheduler', readSchedulerForecast),
    resourceSupport: read.fact('resource-support', readResourceSupport),
    startChecks: read.fact('start-checks', readStartChecks),
    guestSupport: read.fact('guest-support', readGuestSupport),
    pcsd: read.fact('pcsd', readPcsdStates),
    ...(answers.has(FENCE_LOGINS) && { fenceLogins: read.fact(FENCE_LOGINS, readFenceLogins) }),
    failureLog: read.fact('failure-log', readFailureLog),
    fencingLog: read.fact('fencing-log', readFencingLog),
    ...readOutcomes(read, previous === null),
  };
  const installation = read.fact('installation', readInstallation);
  // The /etc/pve of our agent has no HA of Proxmox VE.
  const ha = readHa(read, {
    ...host,
    ...files,
    ...corosync,
    ...(installation.state === 'known' && { pmxcfs: absent(nowMs) }),
  });
  const guests = installation.state === 'known' ? read.fact('agent-guests', readAgentGuests) : ha.guests;
  const found = { ...host, ...files, ...corosync, ...settings, ...ha, guests, installation, agent: absent(nowMs) };
  const facts = { ...found, ...adaptToAgent(found) };
  const withAges = Object.entries(facts).map(([name, fact]) => {
    const before = previous?.[name as keyof typeof facts];
    const isSame =
      before?.state === 'known' &&
      fact.state === 'known' &&
      (before.value === fact.value || JSON.stringify(before.value) === JSON.stringify(fact.value));
    const isNewFile =
      before?.state === 'known' && fact.state === 'known' && (name === 'diskConf' || name === 'sharedConf');
    return [name, isSame ? { ...before, atMs: fact.atMs } : isNewFile ? { ...fact, isChange: true } : fact];
  });
  return { version: 1, source: 'shell', atMs: nowMs, ...facts, ...Object.fromEntries(withAges) };
}

/** The texts with their inline key, for the procedures that write them. An observation never holds these. */
export interface Secrets {
  readonly conf: string | null;
  readonly treeConf: string | null;
  readonly totemKey: string | null;
}

export const readSecrets = (answers: TimedAnswers): Secrets => ({
  conf: textOf(answers, 'conf'),
  treeConf: textOf(answers, 'tree-mount') === null ? null : textOf(answers, 'tree-conf'),
  totemKey: /^totem\.key \(str\) = (.*)$/m.exec(textOf(answers, 'cmap') ?? '')?.[1] ?? null,
});

type Host = Pick<
  Observation,
  'addresses' | 'clock' | 'load' | 'pmxcfs' | 'processes' | 'software' | 'system' | 'units'
>;

function readHost(read: Reader, previous: Observation | null): Host {
  const [seconds = Number.NaN, uptimeThen = 0] = words(read.text('now')).map(Number);
  const uptimeS = Number(words(read.text('uptime'))[0] ?? uptimeThen);
  const counters = readLoadCounters(read.text('load') ?? '');
  const former = previous === null ? null : valueOf(previous.clock)?.counters;
  const [hostname = '', systemd] = words(read.text('system'));
  const processes = read.fact('running', (text) =>
    [...new Set(words(text))].filter((name) => name !== LOCAL_PMXCFS).sort(),
  );
  // The mount of a pmxcfs that has died stays, and has no files. pidof does not find the pmxcfs of our agent.
  const isDead =
    valueOf(processes)?.includes('pmxcfs') === false &&
    !read.isLate('tree-members') &&
    (read.text('tree-conf') ?? read.text('tree-members')) === null;
  const isMounted = read.text('tree-mount') !== null && !isDead;
  const members = [...(read.text('tree-members') ?? '').matchAll(/"id": *(\d+), *"online": *(\d)/g)];
  const offline = members.flatMap(([, id, online]) => (online === '0' ? Number(id) : []));
  const serviceIps = valueOf(readCibSummary(read))?.serviceAddresses ?? [];
  const pmxcfs = {
    hangs: read.text('tree-hangs')?.trim() === 'yes',
    offline: members.length > 0 ? offline : null,
    ...(words(read.text('running')).includes(LOCAL_PMXCFS) && { isLocal: true as const }),
  };
  return {
    system:
      hostname === ''
        ? read.failure('system')
        : known(
            {
              hostname,
              os: read.text('os')?.trim() ?? '',
              hasSystemd: systemd !== undefined,
              ...(read.text('stopping')?.trim() === 'stopping' && { isStopping: true }),
            },
            read.timeOf('system'),
          ),
    clock: Number.isFinite(seconds + uptimeS)
      ? known(
          { nowMs: Math.round((seconds + Math.max(0, uptimeS - uptimeThen)) * 1000), uptimeS, counters },
          read.nowMs,
        )
      : read.failure('now'),
    // The counters begin again at a boot.
    load:
      former && counters && counters.wholeMs > former.wholeMs
        ? known(loadBetween(former, counters), read.nowMs)
        : unreadable(NOT_COLLECTED, read.nowMs),
    software: read.hasEnded('packages') ? known(readSoftware(read), read.timeOf('packages')) : read.failure('packages'),
    addresses: read.fact('addresses', (text) => readAddresses(text, serviceIps), `addresses ${serviceIps.join()}`),
    processes,
    units: read.fact('units', readUnits),
    pmxcfs: read.hasEnded('tree-mount')
      ? knownOrAbsent(isMounted ? pmxcfs : null, read.timeOf('tree-members'))
      : read.failure('tree-mount'),
  };
}

/** `signs`: the output of TOOL_SIGNS. Before version 5, crmsh adds a node to corosync.conf only with the udpu transport. */
export const readToolSigns = (signs: string | null, crmVersion: string | null): string[] => [
  ...words(signs),
  ...(/^\D*[1-4]\./m.test(crmVersion ?? '') && !words(signs).includes('udpu') ? ['too-old-crm'] : []),
];

function readSoftware(read: Reader): Software {
  const builds = readBuilds(read.text('corosync-version') ?? '');
  return {
    corosync: builds?.installed.version ?? null,
    ...(builds !== null && { builds }),
    proxmox: proxmoxVersion(read.text('pve-version') ?? ''),
    packages: Object.fromEntries(packageVersions(read.text('packages') ?? '')),
    missingTools: words(read.text('trial-tools')),
    toolSigns: readToolSigns(read.text('tool-signs'), read.text('crm-version')),
  };
}

const readUnits = (text: string): Record<string, Unit> =>
  Object.fromEntries(
    text.split(/\n\n+/).flatMap((block) => {
      const value = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(block)?.[1] ?? '';
      const unit = { state: value('ActiveState'), boot: value('UnitFileState') };
      return ['', 'not-found'].includes(value('LoadState')) ? [] : [[value('Id').replace(/\.service$/, ''), unit]];
    }),
  );

function majorIn({ software }: Host): number | null {
  const { corosync, packages } = valueOf(software) ?? {};
  return majorOf(corosync ?? packages?.['corosync'] ?? null);
}

const isStopped = ({ processes }: Host, daemon: string): boolean => valueOf(processes)?.includes(daemon) === false;

const isTimerDown = (read: Reader): boolean => read.text('trial-timer')?.trim() === 'down';

const withTimerState = <T extends { readonly isTimerDown?: true }>(read: Reader, fact: Fact<T>): Fact<T> =>
  fact.state === 'known' && isTimerDown(read) ? known({ ...fact.value, isTimerDown: true }, fact.atMs) : fact;

type Files = Pick<Observation, 'cib' | 'configured' | 'diskConf' | 'keyDigest' | 'sharedConf' | 'trial'>;

function readFiles(read: Reader, host: Host): Files {
  const diskConf = read.fact('conf', hideInlineKey);
  const sharedConf = host.pmxcfs.state === 'absent' ? host.pmxcfs : read.fact('tree-conf', hideInlineKey);
  const keyDigest = read.fact('key', (text) => {
    const digest = readKeyDigest(text);
    if (digest === null) throw new Error('the key cannot be read');
    return digest === NO_KEY ? null : digest;
  });
  // A node that has left its cluster may still have the CIB, but has neither corosync.conf nor the authkey.
  const hasLeft = diskConf.state === 'absent' && keyDigest.state === 'absent';
  // The first two values also come from a CIB that is damaged.
  const parseCib = (text: string) => {
    const summary = valueOf(readCibSummary(read));
    return {
      hasResources: text.includes('<primitive '),
      draftedConf: hasLeft ? null : draftConfFromCib(text),
      ...(summary?.standby && {
        options: summary.options,
        fenceDevices: summary.fenceDevices,
        constraints: summary.constraints,
      }),
    };
  };
  const cib = read.fact('cib', parseCib, `cib ${hasLeft}`);
  const texts = [valueOf(sharedConf), valueOf(diskConf), valueOf(cib)?.draftedConf ?? null];
  const cluster = readConfiguredCluster(
    texts.filter((text) => text !== null),
    {
      hostname: valueOf(host.system)?.hostname ?? '',
      addresses: (valueOf(host.addresses) ?? []).map(({ address }) => address),
      major: majorIn(host),
    },
  );
  return {
    diskConf,
    sharedConf,
    cib,
    configured: cluster === null && diskConf.state === 'unreadable' ? diskConf : knownOrAbsent(cluster, diskConf.atMs),
    keyDigest,
    trial: withTimerState(read, read.fact('trial', readTrialState)),
  };
}

type Corosync = Pick<Observation, 'engine' | 'engineAgeS' | 'ringFaults' | 'runningConf' | 'statistics'>;

function readCorosync(read: Reader, host: Host, previous: Observation | null): Corosync {
  const withoutKey = (keys: ReadonlyMap<string, string>): Record<string, string> =>
    Object.fromEntries([...keys].filter(([key]) => key !== 'totem.key'));
  const runningConf =
    read.text('cmap') === null && read.text('objects') !== null
      ? read.fact('objects', (text) => withoutKey(readObjects(text)))
      : read.fact('cmap', (text) => withoutKey(readCmap(text)));
  const engineAgeS = read.fact('runs-for', (text) => Number.parseInt(text, 10) || null);
  if (runningConf.state !== 'known') {
    const none = isStopped(host, 'corosync') ? absent(read.timeOf('running')) : runningConf;
    return { runningConf: none, engine: none, statistics: none, ringFaults: none, engineAgeS };
  }
  const major = majorIn(host);
  const cmap = new Map(Object.entries(runningConf.value));
  // corosync-quorumtool exits with 2 without quorum.
  const tool = readQuorumTool(outputOf(read.answers, 'quorum'));
  const stats = read.fact('stats', readCmap);
  const keys = valueOf(stats) ?? new Map<string, string>();
  const knet = knetLinks(keys, findLocalNode(cmap, tool) ?? 0);
  const ring = ringStatistics(keys, cmap);
  const atS = Math.floor((valueOf(host.clock)?.uptimeS ?? 0) - (read.nowMs - stats.atMs) / 1000);
  const earlier = (previous === null ? null : valueOf(previous.statistics))?.retransmits ?? [];
  const isNew = stats.atMs !== previous?.statistics.atMs && ring !== null;
  const retransmits = isNew
    ? [...earlier.filter((old) => old.atS < atS).slice(-2), { atS, count: ring.retransmits }]
    : earlier;
  const linksInUse = findLinksInUse(previous, runningConf.value, knet, stats.atMs);
  const tools = read.fact('links', readCfgTool);
  const toolLinks = valueOf(tools) ?? [];
  const { packages = {} } = valueOf(host.software) ?? {};
  const isManaged = host.pmxcfs.state === 'known' || 'pve-cluster' in packages || !isStopped(host, 'pacemakerd');
  // Before Corosync 2, Pacemaker counts the votes itself.
  const needsProvider = major !== 1 && (isManaged || 'pacemaker' in packages);
  const isCounted = hasLostProvider(cmap) ? read.hasEnded('quorum') : Boolean(tool?.votes);
  const isSilent = !isCounted && cmap.has('runtime.votequorum.this_node_id');
  const faults = toolLinks.flatMap(({ fault, link }) => (fault === null ? [] : { link, fault }));
  return {
    runningConf,
    engineAgeS,
    engine: isSilent
      ? read.failure('quorum')
      : knownOrAbsent(readEngine({ cmap, tool, knet, toolLinks, major, needsProvider }), read.timeOf('quorum')),
    // Only Corosync 3 has the map of statistics.
    statistics:
      stats.state === 'unreadable' && major !== 1 && major !== 2
        ? stats
        : known(
            { links: knet, ring, pauses: missedSchedules(keys), retransmits, ...(linksInUse && { linksInUse }) },
            stats.atMs,
          ),
    ringFaults: tools.state === 'unreadable' && knet.length === 0 ? tools : known(faults, tools.atMs),
  };
}

/** A capture of version 0.3.0 has "vm:" before each ID. */
const listVms = (text: string): string[] =>
  [...new Set(text.match(/(?<=^(vm:)?)\d+$/gm))].sort((a, b) => Number(a) - Number(b)).map((id) => `vm:${id}`);

type Ha = Pick<Observation, 'guests' | 'pacemaker' | 'proxmoxHa' | 'sbd' | 'standby'>;

function readHa(read: Reader, facts: Corosync & Files & Host): Ha {
  const sbd = read.fact('sbd', readSbd);
  const { packages = {}, proxmox = null } = valueOf(facts.software) ?? {};
  if (facts.pmxcfs.state !== 'known' && proxmox === null && !('pve-cluster' in packages)) {
    const none = absent(read.timeOf('running'));
    const isOff = isStopped(facts, 'pacemakerd');
    const cib = readCibSummary(read);
    return {
      sbd,
      proxmoxHa: none,
      guests: none,
      pacemaker: isOff ? none : read.fact('monitor', readPacemakerStatus),
      standby: isOff
        ? none
        : cib.state !== 'known'
          ? cib
          : cib.value.standby
            ? known(cib.value.standby, cib.atMs)
            : unreadable('Pacemaker is not responding', cib.atMs),
    };
  }
  // The scripts print nothing both for a file that does not exist and for a mount that does not work.
  const isServed = facts.pmxcfs.state === 'known' && (read.text('tree-conf') ?? read.text('tree-members')) !== null;
  const fromTree = (name: string): string | null => (isServed ? read.text(name) : null);
  const ha = readProxmoxHa(read.text('ha-node'), fromTree('ha-files'), fromTree('ha-manager'));
  const maintained = ha?.manager?.maintained;
  const standby = (valueOf(facts.engine)?.members ?? []).flatMap(({ name, nodeId }) =>
    maintained?.includes(name ?? '') === true ? { nodeId, sinceMs: null, by: null } : [],
  );
  return {
    sbd,
    pacemaker: absent(read.nowMs),
    proxmoxHa:
      ha === null
        ? read.failure('ha-node')
        : known({ ...ha, hasTimer: ha.hasTimer && !isTimerDown(read) }, read.timeOf('ha-manager')),
    guests: read.fact('guests', (text) => ({
      running: [...listVms(text), ...(text.match(/^ct:\d+$/gm) ?? [])],
      leaving: text.match(/(?<=^leaving )vm:\d+$/gm) ?? [],
    })),
    standby: maintained === undefined ? read.failure('ha-manager') : known(standby, read.timeOf('ha-manager')),
  };
}
