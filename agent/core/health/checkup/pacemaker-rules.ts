/** Rules for the properties, nodes and fence devices of a Pacemaker that our agent does not manage. */
import { model, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { propertyName } from '../../conf/watchdogs/fencing-properties.ts';
import { longestDelayS, sbdWaitS, type PacemakerFencing } from '../../conf/watchdogs/fencing-setup.ts';
import { describeSetProperty } from '../../conf/watchdogs/timer-advice.ts';
import { computeTimers, mustNotWaitForWatchdog } from '../../conf/watchdogs/timer-limits.ts';
import { leastWaitS } from '../../conf/watchdogs/times.ts';
import { finding, type Finding, type Severity } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { fencingSetupOf } from '../observation/fencing.ts';
import type { CibFencing } from '../observation/settings.ts';
import type { CheckupFacts, CheckupRule, Examination } from './facts.ts';
import { adviseOnTimers, lenientRingS, listEarlyNodes, listSbdNodes, ringSOf } from './sbd-timers.ts';

interface Subject {
  readonly facts: CheckupFacts;
  /** The node whose CIB was read. */
  readonly node: Examination;
  readonly cib: CibFencing;
  readonly fencing: PacemakerFencing;
  found(id: string, severity: Severity, message: string, evidence: string, remedy: string): Finding[];
}

const onCib =
  (rule: (subject: Subject) => Finding[]): CheckupRule =>
  (facts) => {
    for (const node of facts.examined.filter(({ hasAgent }) => !hasAgent)) {
      const cib = valueOf(node.observation.cib)?.options?.fencing;
      const fencing = fencingSetupOf(node.observation);
      if (cib === undefined || fencing?.manager !== 'pacemaker') continue;
      const found: Subject['found'] = (id, severity, message, text, remedy) => [
        finding(id, severity, message, { evidence: [{ node: node.name, text }], remedy }),
      ];
      return rule({ facts, node, cib, fencing, found });
    }
    return [];
  };

const nodesDiffer = onCib(({ facts: { cluster, members }, found, node }) => {
  const known = valueOf(node.observation.pacemaker)?.nodes.filter(({ nodeId }) => nodeId !== null) ?? [];
  const stale = known.filter(({ nodeId }) => !members.some((member) => member.nodeId === nodeId));
  // Without a name in corosync.conf, Pacemaker takes the host name.
  const written = model(parse(node.conf ?? '')).nodelist;
  const renamed = known.filter(({ name, nodeId }) =>
    written.some((own) => own.nodeId === nodeId && own.name !== null && own.name.toLowerCase() !== name.toLowerCase()),
  );
  const odd = [...stale, ...renamed];
  if (odd.length === 0 || cluster.underWay.length > 0) return [];
  return found(
    'manager-nodes',
    'warning',
    `Pacemaker's nodes do not match corosync.conf: ${listed(odd.map(({ name }) => name))}. Pacemaker may try to fence a node that no longer exists.`,
    `crm_mon lists ${listed(odd.map(({ name, nodeId }) => `${name} with ID ${nodeId}`))}.`,
    'If the node was removed or renamed, run "crm_node --force --remove NAME" for its old name.',
  );
});

const quorumPolicy = onCib(({ cib, facts, found, node }) => {
  const policy = cib.properties['no-quorum-policy'] ?? 'stop';
  const evidence = `no-quorum-policy is ${policy}.`;
  const hasDlm = cib.hasDlm || valueOf(node.observation.processes)?.includes('dlm_controld') === true;
  if (hasDlm && policy !== 'freeze')
    return found(
      'dlm-quorum-policy',
      'warning',
      'DLM needs no-quorum-policy=freeze. Without quorum it cannot stop, and the failed stop fences every node.',
      evidence,
      describeSetProperty('no-quorum-policy', 'freeze'),
    );
  if (policy !== 'ignore') return [];
  const { quorum } = model(parse(node.conf ?? ''));
  const needsBoth = facts.members.length === 2 && !quorum.twoNode && quorum.device === null;
  // With two_node each of two nodes has quorum alone, so the policy changes little.
  return found(
    'quorum-ignored',
    facts.members.length > 2 ? 'warning' : 'info',
    'Pacemaker ignores the loss of quorum: a node that is cut off fences the others and starts their resources.',
    evidence,
    `${needsBoth ? 'Set "two_node: 1" or add a QDevice first, so that one node alone keeps quorum. ' : ''}${describeSetProperty('no-quorum-policy', 'stop')}`,
  );
});

const watchdogWait = onCib(({ cib, facts, fencing, found }) => {
  const { isEnabled, watchdogWaitS } = fencing;
  const nodes = listSbdNodes(facts).sort((a, b) => b.sbd.watchdogS - a.sbd.watchdogS);
  const [slowest] = nodes;
  if (slowest === undefined || !isEnabled || watchdogWaitS === 0) return [];
  const { hasDisk, watchdogS } = slowest.sbd;
  const name = propertyName(cib, 'watchdog-timeout');
  const warn = (message: string): Finding[] => {
    const evidence = `${name} is ${watchdogWaitS} s, and the watchdog timeout on ${slowest.name} is ${watchdogS} s.`;
    return found('watchdog-wait', 'warning', message, evidence, adviseOnTimers(facts).watchdogWait);
  };
  if (mustNotWaitForWatchdog(fencing, hasDisk))
    return warn(`${name} is set, although sbd has a disk. A node that still reads the disk does not reset itself.`);
  const harm = 'A node may count as fenced while it still runs.';
  if (watchdogWaitS < 0)
    return nodes.some(({ sbd }) => sbd.watchdogS !== watchdogS)
      ? warn(`Each node computes ${name} from its own watchdog timeout, and these differ. ${harm}`)
      : [];
  return watchdogWaitS >= leastWaitS(watchdogS) ? [] : warn(`${name} is less than twice the watchdog timeout. ${harm}`);
});

const fencingTimeout = onCib(({ facts, fencing, found, node }) => {
  const { isEnabled, sbd, timeout } = fencing;
  const leastS = computeTimers(lenientRingS(node), fencing).fencingTimeoutS;
  // crmsh also rounds its margin down.
  if (!isEnabled || leastS === null || timeout.seconds >= leastS - 1) return [];
  const waitS = sbd === null ? 0 : (sbdWaitS(fencing, sbd) ?? 0);
  const cannotSucceed = timeout.seconds <= waitS;
  return found(
    'fencing-timeout',
    cannotSucceed ? 'warning' : 'info',
    cannotSucceed
      ? `${timeout.name} ends before sbd can confirm that a node is fenced.`
      : `${timeout.name} leaves less margin than crmsh and SUSE recommend.`,
    `${timeout.name} is ${timeout.seconds} s, token and consensus take ${ringSOf(node)} s${waitS === 0 ? '' : `, and sbd needs ${waitS} s`}.`,
    adviseOnTimers(facts).fencingTimeout,
  );
});

const startDelay = onCib(({ facts, fencing, found }) => {
  const early = listEarlyNodes(facts, fencing);
  const [first] = early;
  if (first === undefined || !fencing.isEnabled) return [];
  return found(
    'sbd-start-delay',
    'info',
    `A fenced VM can boot before its fencing is confirmed, and Pacemaker then exits there: ${listed(early.map(({ name }) => name))}.`,
    `sbd on ${first.name} delays its start by ${first.sbd.startDelayS} s.`,
    adviseOnTimers(facts).startDelay,
  );
});

const fenceRace = onCib(({ fencing, found, node }) => {
  const { nodelist, quorum } = model(parse(node.conf ?? ''));
  const isDelayed = longestDelayS(fencing) > 0 || fencing.priorityDelayS > 0;
  if (nodelist.length !== 2 || !quorum.twoNode || !fencing.isEnabled || fencing.devices.length === 0 || isDelayed)
    return [];
  return found(
    'fence-race',
    'info',
    'If the link between the two nodes fails, they can fence each other at the same time.',
    'No fence device has pcmk_delay_max or pcmk_delay_base, and priority-fencing-delay is not set.',
    'Set pcmk_delay_max=30s on the fence device, or add a QDevice in the app.',
  );
});

const unsafeOptions = onCib(({ fencing, found }) =>
  fencing.devices.flatMap(({ id, options }) => [
    ...(options['action']
      ? found(
          'fence-option',
          'warning',
          `The fence device ${id} has the deprecated option "action", which overrides what Pacemaker asks for.`,
          `action is ${options['action']}.`,
          'Remove it, and use pcmk_off_action or pcmk_reboot_action instead.',
        )
      : []),
    ...(options['method'] === 'cycle'
      ? found(
          'fence-option',
          'warning',
          `The fence device ${id} can report success before the node is off.`,
          'method is cycle.',
          'Set method=onoff on the device.',
        )
      : []),
  ]),
);

export const PACEMAKER_RULES = [
  quorumPolicy,
  watchdogWait,
  fencingTimeout,
  unsafeOptions,
  fenceRace,
  startDelay,
  nodesDiffer,
];
