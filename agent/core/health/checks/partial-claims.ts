/**
 * Decides what the rules may say about a partial capture. They were written for complete readings, where a thing that is not listed does
 * not exist. So a rule is silent here unless this file admits it, and no check passes. Pure.
 */
import { isOrAre } from '../../counted.ts';
import type { Facts } from '../cluster/facts.ts';
import { entryOf } from '../faults/catalogue.ts';
import { CHECK_IDS, type Finding } from '../finding.ts';
import type { FaultId } from '../finding-ids.ts';
import { valueOf, type FactName } from '../observation/observation.ts';
import type { CheckResult } from './answers.ts';
import { listSome, SHOW_SCORES } from './pacemaker-words.ts';
import { FIND_SCORES } from './trouble-topics.ts';

/** A partial capture has each of these facts completely or not at all, so a rule that needs one is as right as on a live node. */
const WHOLE_FACTS: readonly FactName[] = ['diskConf', 'cib', 'addresses', 'cabling', 'ringFaults', 'units'];

/** These rules rest on lines that an output has, and not on lines that it lacks. */
const ADMITTED = new Set<FaultId | undefined>([
  ...(['state-unknown', 'unverified', 'no-quorum', 'node-absent', 'split-brain', 'forced-quorum'] as const),
  ...(['witness-no-vote', 'link-down', 'link-cause', 'one-link', 'stopped', 'pacemaker-stopped', 'no-tree'] as const),
  ...(['ring-name-loopback', 'own-name-loopback', 'own-name-foreign', 'name-differs', 'migration-setting'] as const),
  ...(['mixed-majors', 'mixed-corosync', 'mixed-proxmox', 'mixed-pacemaker', 'not-enabled', 'ha-not-enabled'] as const),
  ...(['no-dc', 'ha-stopped', 'ha-paused', 'all-resources-stopped', 'resource-unmanaged', 'dependency-off'] as const),
  ...(['ha-failed', 'stop-failed', 'fail-count', 'past-failures', 'clone-instance-failed', 'node-excluded'] as const),
  ...(['ha-not-running', 'not-promoted', 'dependency-down', 'resource-banned', 'no-eligible-node'] as const),
  ...(['running-twice', 'remote-node-lost', 'order-loop', 'monitor-disabled', 'unit-enabled-at-boot'] as const),
  ...(['awaiting-fencing', 'fencing-failed', 'last-fencing-failed', 'fence-device-failed'] as const),
  ...(['fencing-disabled', 'node-unfenceable', 'storage-inactive', 'pve-service-stopped'] as const),
  ...([
    'guest-failed',
    'guest-down',
    'lrm-dead',
    'no-ha-manager',
    'ha-frozen',
    'frozen-offline',
    'ha-disarmed',
  ] as const),
]);

const isAdmitted = (found: Finding): boolean =>
  ADMITTED.has(found.fault) || entryOf(found).needs.some((name) => WHOLE_FACTS.includes(name));

/** The live advice assumes that the app has seen the processes, the scores and the time. */
const advise = (found: Finding, text: string): Finding => ({ ...found, fix: 'remedy', remedy: { text } });

const restate = ({ cause: _cause, detail: _detail, ...found }: Finding, lead: string): Finding => ({
  ...found,
  lead,
  message: lead,
});

/** Without subjects, the finding would take the lines of every resource. */
const nameDevices = (found: Finding, { hosts }: Facts): Finding => ({
  ...found,
  subjects: hosts
    .flatMap(({ observation }) => valueOf(observation.pacemaker)?.resources ?? [])
    .flatMap(({ id, isFenceDevice, state }) => (isFenceDevice && state === 'failed' ? id : [])),
});

/** Only the node's own corosync.conf tells a forced quorum from a shorter nodelist. */
function doubtForcing(found: Finding, { hosts }: Facts): Finding {
  const own = hosts.filter(({ name }) => found.nodes.includes(name));
  if (own.some(({ observation }) => (valueOf(observation.diskConf) ?? valueOf(observation.sharedConf)) !== null))
    return found;
  const lead = `Corosync on ${listSome(found.nodes)} expects fewer votes than the other outputs show.`;
  const detail = 'Quorum was forced there, or its corosync.conf lists fewer nodes.';
  const remedy = { text: 'Compare corosync.conf on all nodes, before you reconnect any of them.' };
  return {
    ...found,
    lead,
    detail,
    message: `${lead} ${detail}`,
    summary: 'Expected votes differ',
    fix: 'remedy',
    remedy,
  };
}

/** Two outputs are never from the same moment. */
function doubtDoubleStart({ workloads = [], ...found }: Finding): Finding {
  const nodes = listSome([...new Set(workloads.flatMap((workload) => workload.nodes ?? []))]);
  const role = workloads.every(({ fate }) => fate === 'promoted-twice') ? 'promoted' : 'running';
  return advise(
    restate(found, `The outputs show ${listSome(workloads.map(({ id }) => id))} ${role} twice: on ${nodes}.`),
    'Unless the outputs are from different times, such as the steps of a failover test, decide which copy to keep. Stop the other one or power off its node at once.',
  );
}

const REWORDINGS: Partial<Record<FaultId, (found: Finding, facts: Facts) => Finding>> = {
  'lrm-dead': (found) =>
    advise(
      restate(
        found,
        `HA has no recent report from ${listSome(found.nodes)}, so it cannot start or recover resources there.`,
      ),
      `Check that ${listSome(found.nodes)} is online and has quorum. If pve-ha-lrm is stopped or disabled there, run "systemctl enable --now pve-ha-lrm". If it is running, read its log.`,
    ),
  'no-ha-manager': (found) =>
    advise(
      found,
      'After a node failure, another node takes over in about two minutes. If this lasts longer, check "journalctl -b -u pve-ha-crm" on the nodes with quorum.',
    ),
  'not-promoted': (found) => (found.severity === 'warning' ? advise(found, FIND_SCORES) : found),
  'ha-stopped': (found) =>
    advise(
      found,
      `Check "journalctl -b -u pacemaker" on ${listSome(found.nodes)}. If the service is stopped by mistake, run "systemctl start pacemaker" there.`,
    ),
  'fence-device-failed': nameDevices,
  'forced-quorum': doubtForcing,
  'running-twice': doubtDoubleStart,
};

/** Without the constraints, nothing tells which of these resources waits for which. */
function joinUnexplained(same: readonly Finding[]): Finding[] {
  const [first] = same;
  if (first === undefined) return [];
  const subjects = same.flatMap((found) => found.subjects ?? []);
  const summary = `${listSome(subjects)} ${isOrAre(subjects)} not running`;
  const lead = `${summary}.`;
  const detail = 'No known cause was found.';
  const text =
    'Fix the other findings first, because a stopped resource may depend on a failed one. Then check its constraints.';
  const { cause: _cause, effects: _effects, resource: _resource, ...rest } = first;
  const workloads = same.flatMap((found) => found.workloads ?? []);
  return [
    {
      ...rest,
      lead,
      detail,
      message: `${lead} ${detail}`,
      summary,
      subjects,
      workloads,
      remedy: { text, command: SHOW_SCORES },
    },
  ];
}

export function keepShownFindings(findings: readonly Finding[], facts: Facts): Finding[] {
  const { shown = [], unexplained = [] } = Object.groupBy(
    findings.filter(isAdmitted),
    ({ fault, resource, severity }) =>
      fault === 'ha-not-running' && severity === 'warning' && resource !== undefined ? 'unexplained' : 'shown',
  );
  return [
    ...shown.map((found) => REWORDINGS[found.fault ?? 'other']?.(found, facts) ?? found),
    ...joinUnexplained(unexplained),
  ];
}

/** The type has no "yes", and no "off", which would say that something is not in use. */
type OpenResult = CheckResult & { readonly answer: 'unknown' };

export const leaveChecksOpen = (answers: readonly CheckResult[]): OpenResult[] => [
  ...answers.filter((result): result is OpenResult => result.answer === 'unknown'),
  ...CHECK_IDS.map(
    (check) => ({ check, answer: 'unknown', subjects: [], message: 'The files do not show this.' }) as const,
  ),
];
