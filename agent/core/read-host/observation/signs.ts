/**
 * Decides which questions are due. A connection to Corosync costs it 10 ms and more, so an idle host is only checked for cheap
 * signs of a change, and a question is asked again when its sign has changed. Pure.
 */
import { findDrift } from '../../conf/running-conf.ts';
import {
  runsCorosync,
  isProxmox,
  hasSystemd,
  hasHungMount,
  corosyncMajorOf,
  runsPacemaker,
  runningKeysOf,
  hasAgent,
  usesBundledEngine,
  usesPacemaker,
} from '../../health/observation/host-state.ts';
import { KEPT_FILE } from '../../health/observation/hold.ts';
import { valueOf, type Observation } from '../../health/observation/observation.ts';
import { TRIAL_DIRECTORY } from '../../health/observation/trial-state.ts';
import type { Answer, Question } from '../../tool-output/sections.ts';
import { SBD_FILES } from '../../pacemaker/fencing/sbd.ts';
import { CONFIGURATION_FILE } from '../../pacemaker/read-cib.ts';
import { quoteAll } from '../../shell-word.ts';
import { AGENT_GUEST_SIGNS } from './agent-guests.ts';
import { CLOCK_QUESTIONS, QUESTIONS, TREE_CONF, UNITS, type Change, type ObservationQuestion } from './questions.ts';
import type { TimedAnswers } from './read-observation.ts';

/** Pacemaker logs every change of the CIB on every node. */
const PACEMAKER_LOG = '/var/log/pacemaker/pacemaker.log';

/** A change of one of these files, or of a file in one of these folders, is a sign. */
const WATCHED: Readonly<Partial<Record<Change, readonly string[]>>> = {
  software: [
    '/var/lib/dpkg/status',
    '/usr/bin',
    '/usr/sbin',
    '/var/lib/ringmaster/current',
    '/var/lib/ringmaster/current/ringmaster-agent',
  ],
  files: [
    '/etc/corosync/*',
    KEPT_FILE,
    `${TRIAL_DIRECTORY}/*`,
    CONFIGURATION_FILE,
    '/etc/hostname',
    '/etc/hosts',
    '/etc/ssh/sshd_config',
    '/etc/ssh/sshd_config.d/*',
    '/var/lib/ringmaster/engine',
    ...SBD_FILES,
    '/var/lib/pcsd/known-hosts',
    '/etc/csync2',
    '/etc/crm/crm.conf',
  ],
  services: [
    ...UNITS.map((unit) => `/run/systemd/units/invocation:${unit}.service`),
    '/etc/systemd/system',
    '/etc/systemd/system/sbd.service.d/*',
    '/etc/systemd/system/multi-user.target.wants',
    '/run/systemd/system',
    '/etc/rc2.d',
    // It appears and disappears when Proxmox VE HA takes up or drops its guests on this node.
    '/run/watchdog-mux.active',
    '/run/corosync.pid',
    // A pmxcfs that is started by hand has no unit.
    '/run/pve-cluster.pid',
  ],
  ring: ['/var/log/corosync/corosync.log', '/var/log/cluster/corosync.log', '/run/corosync.pid'],
  pacemaker: [PACEMAKER_LOG],
  guests: ['/run/qemu-server', '/sys/fs/cgroup/lxc', ...AGENT_GUEST_SIGNS],
};

const FILE_SIGNS: Question = {
  name: 'file-signs',
  isInline: true,
  command: `stat -c '%n %i %h %s %y' ${Object.values(WATCHED).flat().join(' ')} 2>/dev/null
for file in /sys/fs/fuse/connections/*/waiting; do read -r line 2>/dev/null < "$file" && echo "waiting $line"; done
true`,
};

// shellcheck allow undefined limit: askPreamble() sets it.
export const PMXCFS_SIGNS: Question = {
  name: 'pmxcfs-signs',
  isInline: true,
  command: `$limit head -c 1M ${TREE_CONF} /etc/pve/.members /etc/pve/ha/crm_commands /etc/pve/ha/resources.cfg /etc/pve/ha/rules.cfg /etc/pve/ha/groups.cfg /etc/pve/ha/manager_status`,
};

/** A hung pmxcfs leaves a minute until the watchdog resets the node, and the repair must read the node twice in that time. */
const SIGNS_OF_HUNG_PMXCFS: Question = {
  ...PMXCFS_SIGNS,
  command: PMXCFS_SIGNS.command.replace('$limit', '${limit:+timeout -k 1 2}'),
};

export const readsPmxcfs = ({ name }: Question): boolean =>
  QUESTIONS.some((question) => question.name === name && question.needs === 'pmxcfs');

const hasPmxcfs = (host: Observation): boolean => isProxmox(host) || hasAgent(host);

const RING_SIGNS = 'ring-signs';
const COUNTERS = ['operational_entered', 'mcast_retx', 'mcast_rx', 'mcast_tx'].map((name) => `stats.srp.${name}`);

const listKnetLinks = ({ statistics }: Observation) => valueOf(statistics)?.links ?? [];

/** Corosync 2 has no map of statistics, but keeps these counters and the state of its rings among its runtime keys. */
const OLD_COUNTER = /^runtime\.totem\.pg\.mrp\.(srp\.(operational_entered|mcast_(retx|rx|tx))|rrp\.\d+\.faulty)$/;
const listOldCounters = (last: Observation): string[] =>
  [...runningKeysOf(last).keys()].filter((key) => OLD_COUNTER.test(key));

// shellcheck allow undefined limit: askPreamble() sets it.
function ringSigns(last: Observation): Question {
  const connected = listKnetLinks(last).map(({ link, peer }) => `stats.knet.node${peer}.link${link}.connected`);
  const old = listOldCounters(last);
  const keys = old.length > 0 ? `-g ${quoteAll(old)}` : `-m stats -g ${[...COUNTERS, ...connected].join(' ')}`;
  return { name: RING_SIGNS, isInline: true, command: `$limit corosync-cmapctl ${keys}` };
}

function hasOneLink(last: Observation): boolean {
  const links = listKnetLinks(last);
  const rings = listOldCounters(last).filter((key) => key.endsWith('.faulty'));
  return links.length > 0 ? links.every(({ link }) => link === 0) : rings.length === 1;
}

/** Corosync reports a change of membership by itself, but not the failure of a redundant link. Seconds. */
const SIGNS_EVERY_S = 6;
const RARE_SIGNS_EVERY_S = 12;
/** The HA manager works in rounds of ten seconds. */
const PMXCFS_SIGNS_EVERY_S = 9;
/** With an armed watchdog, a hang of pmxcfs resets the node within a minute. */
const ARMED_SIGNS_EVERY_S = 6;
/** "corosync-quorumtool -m" waits for a new membership, so it does not report that somebody has forced quorum. */
const INQUORATE_EVERY_S = 4;
const DEFAULT_EVERY_S = 600;
/** Contacts come at uneven intervals. */
const EARLY_MS = 500;

export interface Contact {
  readonly answers: TimedAnswers;
  /** Null at the first contact. */
  readonly last: Observation | null;
  readonly nowMs: number;
  /** Our agent reports the changes of the ring, the services and /etc/pve, so these need no signs. */
  readonly isReported?: boolean;
}

const isOlder = ({ answers, nowMs }: Contact, name: string, seconds: number): boolean =>
  nowMs - (answers.get(name)?.atMs ?? -Infinity) >= seconds * 1000 - EARLY_MS || !answers.has(name);

/** The first questions of a contact. `isThorough`: everything is read afterwards, so all signs must be taken before. */
export function listSignQuestions(contact: Contact, isThorough: boolean): Question[] {
  const { last } = contact;
  const isDue = (name: string, seconds: number): boolean =>
    isThorough || contact.answers.get(name)?.kind === 'late' || isOlder(contact, name, seconds);
  if (last === null) return [...CLOCK_QUESTIONS, FILE_SIGNS];
  // Our agent reports the changes. A sign is still needed to spare the other questions a frozen program.
  const hasHung = last.sharedConf.state === 'unreadable' || (runsCorosync(last) && last.engine.state === 'unreadable');
  if (contact.isReported === true && !isThorough && !hasHung) return [...CLOCK_QUESTIONS, FILE_SIGNS];
  // Without quorum the votes are read more often, and a redundant link matters less.
  const isLinkUrgent = !hasOneLink(last) && valueOf(last.engine)?.quorum.quorate !== false;
  const checksRing = isDue(RING_SIGNS, isLinkUrgent ? SIGNS_EVERY_S : RARE_SIGNS_EVERY_S);
  const pmxcfsEveryS = valueOf(last.proxmoxHa)?.isWatchdogArmed === true ? ARMED_SIGNS_EVERY_S : PMXCFS_SIGNS_EVERY_S;
  // A pmxcfs that starts in the foreground writes no pid file.
  const checksPmxcfs = isDue(PMXCFS_SIGNS.name, pmxcfsEveryS) || (isProxmox(last) && last.pmxcfs.state === 'absent');
  const pmxcfs = contact.answers.get(PMXCFS_SIGNS.name)?.kind === 'late' ? SIGNS_OF_HUNG_PMXCFS : PMXCFS_SIGNS;
  return [
    ...CLOCK_QUESTIONS,
    FILE_SIGNS,
    ...(runsCorosync(last) && checksRing ? [ringSigns(last)] : []),
    ...(hasPmxcfs(last) && checksPmxcfs ? [pmxcfs] : []),
  ];
}

const textOf = (answer: Answer | undefined): string => (answer?.kind === 'said' ? answer.text : `${answer?.kind}`);

/** `before`: the answers of the last contact. */
export function findChanges(before: TimedAnswers, { answers, isReported, last }: Contact): Set<Change> {
  const differs = (name: string, isRelevant: (line: string) => boolean = () => true): boolean => {
    // The HA manager writes the fields of its status in a random order, and gives each service a new uid in every round.
    const [old, now] = [before, answers].map((all) =>
      textOf(all.get(name))
        .replace(/"timestamp": ?\d+|"uid": ?"[^"]*"/g, '')
        .split(name === PMXCFS_SIGNS.name ? /[\n{},]/ : '\n')
        .filter(isRelevant)
        .sort()
        .join(),
    );
    return old !== now;
  };
  const isOf = (paths: readonly string[]) => (line: string) =>
    paths.some((path) => line.startsWith(path.endsWith('*') ? path.slice(0, -1) : `${path} `));
  const changes = new Set(
    (Object.keys(WATCHED) as Change[]).filter((change) => differs(FILE_SIGNS.name, isOf(WATCHED[change] ?? []))),
  );
  if (changes.has('services')) changes.add('ring');
  const isTraffic = (line: string): boolean => /mcast_[rt]x /.test(line);
  const ring = answers.get(RING_SIGNS);
  // Corosync 1 has no counters to go by.
  const isBlind = ring !== before.get(RING_SIGNS) && (ring?.kind !== 'said' || ring.code !== 0);
  if (isBlind || differs(RING_SIGNS, (line) => !isTraffic(line))) changes.add('ring');
  // An idle Pacemaker sends no messages.
  if (differs(RING_SIGNS, isTraffic)) changes.add('pacemaker');
  // A busy pmxcfs often has a request waiting, but rarely at two contacts in a row.
  const isWaiting = [before, answers].every((all) => /^waiting [1-9]/m.test(textOf(all.get(FILE_SIGNS.name))));
  if (differs(PMXCFS_SIGNS.name) || isWaiting) changes.add('pmxcfs');
  for (const change of last === null ? [] : listUnsettled(last, isReported === true)) changes.add(change);
  return changes;
}

/** These states can end without a sign. */
function listUnsettled(observation: Observation, isReported: boolean): Change[] {
  const { diskConf, engine, pacemaker, processes, sharedConf, units } = observation;
  const isStarting = Object.values(valueOf(units) ?? {}).some(({ state }) => state.endsWith('ing'));
  const holds = {
    services: (!isReported && (!hasSystemd(observation) || isStarting)) || processes.state === 'unreadable',
    files: diskConf.state === 'unreadable',
    ring: engine.state === 'unreadable' && !usesBundledEngine(observation),
    pacemaker: pacemaker.state === 'unreadable',
    pmxcfs: hasHungMount(observation) || sharedConf.state === 'unreadable',
  };
  return (Object.keys(holds) as (keyof typeof holds)[]).filter((change) => holds[change]);
}

function isUseless({ name, needs }: ObservationQuestion, last: Observation, changes: ReadonlySet<Change>): boolean {
  if (changes.has('software')) return false;
  const mayHaveStarted = changes.has('services') || changes.has('ring');
  if (name === 'objects' && corosyncMajorOf(last) !== 1) return true;
  if (name === 'stats' && listOldCounters(last).length > 0) return true;
  if ((needs === 'corosync' || needs === 'pacemaker') && usesBundledEngine(last)) return !changes.has('services');
  if (name === 'links' && listKnetLinks(last).length > 0) return true;
  if (name === 'cib' && isProxmox(last)) return true;
  // A service may still run, or be started, where Pacemaker is stopped.
  if (name === 'resource-support' && usesPacemaker(last)) return false;
  if (needs === 'agent') return !hasAgent(last);
  if (needs === 'corosync') return !runsCorosync(last) && !mayHaveStarted;
  if (needs === 'pacemaker') return isProxmox(last) || (!runsPacemaker(last) && !mayHaveStarted);
  return needs !== undefined && !(name.startsWith('tree-') ? hasPmxcfs(last) : isProxmox(last));
}

/** True if a question must be repeated because its answer can change unnoticed: after a reload, a QDevice vote, a forced quorum or `systemctl reset-failed`. */
function isAwaited({ name }: Question, contact: Contact, last: Observation, isThorough: boolean): boolean {
  const { diskConf, engine, guests, runningConf, standby, units } = last;
  const hasFailedUnit = Object.values(valueOf(units) ?? {}).some(({ state }) => state === 'failed');
  if (name === 'units') return hasFailedUnit && (isThorough || isOlder(contact, name, 60));
  // A guest runs twice only if two readings overlap in time, so a new list is soon confirmed.
  if (name === 'guests' || name === 'agent-guests')
    return guests.state === 'known' && guests.value.running.length > 0 && guests.atMs - guests.sinceMs < 10_000;
  // Some releases of Corosync 2 do not have the state of their rings among the counters.
  if (name === 'links') return listOldCounters(last).length > 0 && !hasOneLink(last) && isOlder(contact, name, 24);
  if (name === 'cib')
    return runsPacemaker(last) && standby.state === 'unreadable' && isOlder(contact, name, SIGNS_EVERY_S);
  if (name === 'cmap') {
    const keys = runningKeysOf(last);
    // The observation has no inline key to compare.
    return (
      diskConf.state === 'known' && keys.size > 0 && findDrift(diskConf.value, keys).some((key) => key !== 'totem.key')
    );
  }
  if (name !== 'quorum' || contact.isReported === true) return false;
  // Reloading corosync.conf can change the votes while the members stay the same, so the votes must be read again.
  if (runningConf.state === 'known' && runningConf.sinceMs > (contact.answers.get(name)?.atMs ?? 0)) return true;
  const { quorate, witness: device } = valueOf(engine)?.quorum ?? {};
  if (quorate === false && isOlder(contact, name, INQUORATE_EVERY_S)) return true;
  return device !== undefined && isOlder(contact, name, device.members.every(({ votes }) => votes) ? 15 : 3);
}

const LIVE: readonly Change[] = ['files', 'services', 'ring', 'pacemaker', 'pmxcfs', 'guests'];

/** The questions that follow the signs. `isThorough`: all but the expensive ones are asked in any case. */
export function listDueQuestions(contact: Contact, changes: ReadonlySet<Change>, isThorough: boolean): Question[] {
  const { answers, last } = contact;
  if (last === null) return QUESTIONS.filter((question) => question.isDue?.(contact) ?? true);
  const assumed = isThorough ? new Set([...changes, ...LIVE]) : changes;
  return QUESTIONS.filter((question) => {
    if (question.isDue !== undefined) return question.isDue(contact);
    const { after, everyS = DEFAULT_EVERY_S, isExpensive = false, name } = question;
    if (isUseless(question, last, assumed)) return false;
    const hasFailed = answers.get(name)?.kind === 'late' || answers.get(name)?.kind === 'cut';
    const isChanged = after.some((change) => (isExpensive ? changes : assumed).has(change));
    return (
      isChanged ||
      isOlder(contact, name, hasFailed ? SIGNS_EVERY_S : typeof everyS === 'number' ? everyS : everyS(last)) ||
      isAwaited(question, contact, last, isThorough)
    );
  });
}

/** The questions that would wait in vain, because the program behind them has not answered its sign. */
export function isBlocked({ name }: Question, signs: readonly Question[], answers: TimedAnswers): boolean {
  const { needs } = QUESTIONS.find((question) => question.name === name) ?? {};
  const sign = needs === 'corosync' ? RING_SIGNS : needs === 'pmxcfs' ? PMXCFS_SIGNS.name : '';
  return signs.some((asked) => asked.name === sign) && answers.get(sign)?.kind === 'late';
}
