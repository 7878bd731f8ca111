/** The questions by which the checks measure outcomes directly, and the facts that they yield. They change nothing. Pure. */
import { readTransfers } from '../../conf/datacenter.ts';
import { GIVEN_UP_S, measureSilence, SILENT_S } from '../../health/cluster/proxmox-node.ts';
import { storageOf } from '../../health/observation/guest-needs.ts';
import {
  valueOf,
  type Fact,
  type Observation,
  type OutcomeFacts,
  type Reading,
} from '../../health/observation/observation.ts';
import { hasSettled } from '../../health/observation/settled.ts';
import { ASK_GUEST_LOCKS, isLeftOver, readGuestLocks } from '../../tool-output/guest-locks.ts';
import { HOST_NAMES_SHELL, readHostNames } from '../../tool-output/host-names.ts';
import { PEER_LOGINS_SHELL, readPeerLogins } from '../../tool-output/peer-logins.ts';
import { isMoving, readManager, runsLrm } from '../../tool-output/proxmox-ha.ts';
import {
  PROCESS_GROUPS_SHELL,
  readGivenUp,
  readPmxcfsView,
  readGuestOwners,
} from '../../tool-output/proxmox-members.ts';
import { MIGRATION_LOG_SHELL, readFailingMigrations } from '../../tool-output/proxmox-migrations.ts';
import { FAILED_TASKS_SHELL, listAskedGuests, readFailedTasks } from '../../tool-output/proxmox-tasks.ts';
import { textOf } from '../../tool-output/sections.ts';
import { SSH_SERVER_SHELL, readSshServer } from '../../tool-output/ssh-server.ts';
import { areBootsDue, BOOTS_SHELL, readBoots } from './boots.ts';
import type { ScheduledQuestion } from './pacemaker-questions.ts';
import { HA_TIES_SHELL, readGuestMeans, readHaTies } from './proxmox-needs.ts';
import { HA_RULES_SHELL, readHaRuleFiles } from './proxmox-rules.ts';
import { isResetLogDue, readResetLog, RESET_LOG_SHELL } from './reset-log.ts';
import { NODE_STATUS_SHELL, readNodeStatus } from './proxmox-status.ts';
import { readUnitLogs, UNIT_LOGS_SHELL } from './unit-logs.ts';

/** Each interval is in seconds. A new value is read again soon, because it counts only once it has lasted. */
const CONFIRM_S = 15;
const RETRY_S = 45;
const SLOW_S = 200;

const countHaGuests = ({ proxmoxHa }: Observation): number => Object.keys(valueOf(proxmoxHa)?.requested ?? {}).length;

/** The HA files are read again at the moment when the last report of this node would be overdue. */
export function haFilesInterval(last: Observation): number {
  const { lrm, manager } = measureSilence(last);
  const oldestS = Math.max(lrm ?? 0, manager ?? 0);
  return countHaGuests(last) === 0 ? SILENT_S : Math.min(SILENT_S, Math.max(8, SILENT_S + 2 - oldestS));
}

/** A storage that is new has no state until pvestatd has made its next rounds. */
function statusInterval({ nodeStatus }: Observation): number {
  const { silentS = null, storages = [] } = valueOf(nodeStatus) ?? {};
  const isReporting = silentS !== null && silentS < SILENT_S;
  return isReporting && storages.some(({ isActive }) => isActive === undefined) ? 4 : 20;
}

/** It reads one file for each HA guest. The files on a storage are tested only once that is active, so they may be due earlier. */
function tiesInterval(last: Observation): number {
  const { guestMeans, haTies, nodeStatus } = last;
  if (countHaGuests(last) === 0) return 600;
  const active = (valueOf(nodeStatus)?.storages ?? []).flatMap(({ id, isActive }) => (isActive ? id : []));
  const isOpen = ({ name }: { readonly name: string }): boolean =>
    valueOf(guestMeans)?.files[name] === undefined && active.includes(storageOf(name));
  const hasOpenFiles = Object.values(valueOf(haTies) ?? {}).some(({ needs }) => needs?.files.some(isOpen));
  return Math.min(SLOW_S, (hasOpenFiles ? 8 : 25) + countHaGuests(last) / 2);
}

/** fail2ban bans an address after five refused logins in ten minutes. */
const BAN = { refusals: 5, windowMs: 600_000 } as const;

const isRefusal = (stderr: string): boolean => stderr.includes('Permission denied');

export const hasRefusedLogin = ({ peerLogins }: Observation): boolean =>
  peerLogins?.state === 'known' && peerLogins.value.some(({ error }) => isRefusal(error ?? ''));

/** `refusedAtMs`: the tests that were refused since the last good one. The schedule leaves one test for "Check again". */
export const mayTestLogins = (refusedAtMs: readonly number[], nowMs: number, isRequested: boolean): boolean =>
  refusedAtMs.filter((atMs) => nowMs - atMs < BAN.windowMs).length < BAN.refusals - (isRequested ? 1 : 2);

/** The members have changed since the last test of the logins, so it may not cover all of them. */
export const hasOutdatedLogins = ({ peerLogins, pmxcfsView }: Observation): boolean =>
  pmxcfsView?.state === 'known' && peerLogins !== undefined && pmxcfsView.sinceMs > peerLogins.atMs;

function loginInterval(last: Observation): number {
  const { atMs, peerLogins, pmxcfsView } = last;
  if (pmxcfsView?.state !== 'known' || peerLogins === undefined) return SLOW_S;
  if (hasOutdatedLogins(last)) return hasSettled(pmxcfsView, CONFIRM_S, atMs) ? CONFIRM_S : SLOW_S;
  const errors = (valueOf(peerLogins) ?? []).flatMap(({ error }) => error ?? []);
  if (peerLogins.state !== 'known') return SLOW_S;
  // Each node tests two others. A login that was too slow has no result, and leaves its target unverified.
  const peers = pmxcfsView.value.nodes.filter(({ address, isOnline }) => isOnline && address !== null).length - 1;
  if (errors.length === 0) return peerLogins.value.length < Math.min(2, peers) ? RETRY_S : SLOW_S;
  if (peerLogins.atMs === peerLogins.sinceMs) return CONFIRM_S;
  return errors.some(isRefusal) ? SLOW_S : RETRY_S;
}

function logInterval(last: Observation): number {
  const { engine, givenUp, pmxcfs, proxmoxHa } = last;
  const hasFailedGuest = valueOf(proxmoxHa)?.manager?.services.some(({ state }) => state === 'error') === true;
  if (hasFailedGuest || (countHaGuests(last) > 0 && (measureSilence(last).manager ?? 0) > SILENT_S)) return 30;
  const status = valueOf(engine);
  const hasGivenUp = status !== null && valueOf(givenUp)?.includes(status.localNode) === true;
  return hasGivenUp || status?.quorum.quorate === false || valueOf(pmxcfs)?.hangs === true ? 30 : 600;
}

/** HA starts no task for a guest in the error state. So the answer holds until other guests are in that state, or none. */
const areFailedTasksDue: ScheduledQuestion['isDue'] = ({ answers, last, nowMs }) => {
  const services = valueOf(last?.proxmoxHa)?.manager?.services;
  if (services === undefined) return false;
  const failed = services.flatMap(({ sid, state }) => (state === 'error' ? sid : []));
  const asked = listAskedGuests(textOf(answers, 'failed-task-log') ?? '');
  const ageS = (nowMs - (answers.get('failed-task-log')?.atMs ?? -Infinity)) / 1000;
  // A guest may also fail again between two readings of the HA status.
  return failed.toSorted().join() === asked.toSorted().join() ? failed.length > 0 && ageS >= 60 : ageS >= 5;
};

/** An answer with failures is renewed until it has none, so that they do not count for a later migration. */
const isMigrationLogDue: ScheduledQuestion['isDue'] = ({ answers, last, nowMs }) => {
  const { master, services = [] } = valueOf(last?.proxmoxHa)?.manager ?? {};
  const isAsked = master === valueOf(last?.pmxcfsView)?.nodeName && services.some(({ state }) => isMoving(state));
  const hasFailures = Object.keys(valueOf(last?.failingMigrations) ?? {}).length > 0;
  return (isAsked || hasFailures) && nowMs - (answers.get('migration-log')?.atMs ?? -Infinity) >= CONFIRM_S * 1000;
};

/** The other lines may have the password of a proxy. */
const TRANSFERS_SHELL = `[ -e /etc/pve/datacenter.cfg ] || exit 0
sed -nE '/^[[:space:]]*(migration|replication)/p' /etc/pve/datacenter.cfg`;

/** The finding about the guests of a former node must go soon after their files were moved or deleted. */
function ownersInterval({ guestOwners, pmxcfsView }: Observation): number {
  const view = valueOf(pmxcfsView);
  if (view === null) return SLOW_S;
  const isMember = (owner: string): boolean => owner === view.nodeName || view.nodes.some(({ name }) => name === owner);
  return Object.values(valueOf(guestOwners) ?? {}).every(isMember) ? SLOW_S : 10;
}

const COSTLY = { isExpensive: true, seconds: 12 } as const;

export const OUTCOME_QUESTIONS = [
  {
    isExpensive: true,
    isInline: true,
    name: 'process-groups',
    command: PROCESS_GROUPS_SHELL,
    after: ['services'],
    everyS: ({ givenUp }: Observation) => (hasSettled(givenUp, GIVEN_UP_S) ? 18 : GIVEN_UP_S / 2),
    needs: 'proxmox',
  },
  {
    name: 'guest-owners',
    command: 'cat /etc/pve/.vmlist',
    after: ['guests', 'pmxcfs'],
    everyS: ownersInterval,
    needs: 'pmxcfs',
  },
  { name: 'tree-transfers', command: TRANSFERS_SHELL, after: ['pmxcfs', 'services'], everyS: 60, needs: 'pmxcfs' },
  { name: 'ha-rules', command: HA_RULES_SHELL, after: ['pmxcfs', 'services'], everyS: 120, needs: 'pmxcfs' },
  { name: 'node-status', command: NODE_STATUS_SHELL, after: ['services'], everyS: statusInterval, needs: 'pmxcfs' },
  {
    ...COSTLY,
    name: 'ha-ties',
    command: HA_TIES_SHELL,
    after: ['pmxcfs'],
    everyS: tiesInterval,
    needs: 'pmxcfs',
  },
  {
    ...COSTLY,
    name: 'tree-guest-locks',
    command: ASK_GUEST_LOCKS,
    after: ['guests'],
    everyS: ({ guestLocks }: Observation) => (valueOf(guestLocks)?.some(isLeftOver) ? 10 : 60),
    needs: 'pmxcfs',
  },
  {
    ...COSTLY,
    name: 'host-names',
    command: HOST_NAMES_SHELL,
    after: ['files', 'services'],
    everyS: ({ hostNames }: Observation) => (hasSettled(hostNames, 1) ? SLOW_S : 5),
  },
  { ...COSTLY, name: 'peer-logins', command: PEER_LOGINS_SHELL, after: [], everyS: loginInterval, seconds: 40 },
  { ...COSTLY, name: 'ssh-server', command: SSH_SERVER_SHELL, after: ['files', 'services'], needs: 'proxmox' },
  // The capture filters the sections whose names end in "log" once more.
  { ...COSTLY, name: 'unit-log', command: UNIT_LOGS_SHELL, after: ['services'], everyS: logInterval, seconds: 30 },
  {
    ...COSTLY,
    name: 'failed-task-log',
    command: FAILED_TASKS_SHELL,
    after: [],
    needs: 'pmxcfs',
    isDue: areFailedTasksDue,
  },
  {
    ...COSTLY,
    name: 'migration-log',
    command: MIGRATION_LOG_SHELL,
    after: [],
    needs: 'proxmox',
    isDue: isMigrationLogDue,
  },
  { ...COSTLY, name: 'reset-log', command: RESET_LOG_SHELL, after: [], needs: 'proxmox', isDue: isResetLogDue },
  { ...COSTLY, name: 'boots', command: BOOTS_SHELL, after: [], isDue: areBootsDue },
] as const;

const listStarts = (status: string): string[] =>
  (readManager(status)?.services ?? []).flatMap(({ isRunning, sid, state }) =>
    (state === 'started' && !isRunning) || state.startsWith('request_start') ? sid : [],
  );

interface FactReader {
  fact<T>(name: string, parse: (text: string) => T | null, key?: string): Fact<T>;
}

/** Sets `isChange` on every known value after the first reading. The caller discards unchanged values, so only real changes keep it. */
export function readOutcomes(answers: FactReader, isFirstReading: boolean): Required<OutcomeFacts> {
  const read = <T>(name: string, parse: (text: string) => T, key = 'outcome'): Reading<T> => {
    const fact = answers.fact(name, parse, key);
    return isFirstReading || fact.state !== 'known' ? fact : { ...fact, isChange: true };
  };
  return {
    pmxcfsView: read('tree-members', readPmxcfsView),
    givenUp: read('process-groups', readGivenUp),
    lrmStart: read('ha-node', runsLrm),
    haRules: read('ha-rules', readHaRuleFiles),
    haTies: read('ha-ties', readHaTies),
    guestMeans: read('ha-ties', readGuestMeans, 'means'),
    nodeStatus: read('node-status', readNodeStatus),
    failingMigrations: read('migration-log', readFailingMigrations),
    haStarts: read('ha-manager', listStarts),
    guestOwners: read('guest-owners', readGuestOwners),
    guestLocks: read('tree-guest-locks', readGuestLocks),
    transfers: read('tree-transfers', readTransfers),
    peerLogins: read('peer-logins', readPeerLogins),
    sshServer: read('ssh-server', readSshServer),
    hostNames: read('host-names', readHostNames),
    unitLogs: read('unit-log', readUnitLogs),
    resetLog: read('reset-log', readResetLog),
    boots: read('boots', readBoots),
    failedTasks: read('failed-task-log', readFailedTasks),
  };
}
