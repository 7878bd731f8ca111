/** Faults in the properties, nodes and fence devices of a Pacemaker that our agent does not manage. */
import { quorumInEffect } from '../../conf/quorum-options.ts';
import { listed } from '../../conf/named-node.ts';
import { propertyName } from '../../conf/watchdogs/fencing-properties.ts';
import { longestDelayS, sbdWaitS, type PacemakerFencing } from '../../conf/watchdogs/fencing-setup.ts';
import { computeTimers, mustNotWaitForWatchdog } from '../../conf/watchdogs/timer-limits.ts';
import { leastWaitS } from '../../conf/watchdogs/times.ts';
import { quote } from '../../shell-word.ts';
import type { FixStep } from '../finding.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { fencingSetupOf } from '../observation/fencing.ts';
import { hasAgent, isQuorateHost, runsDaemon } from '../observation/host-state.ts';
import { STAND_IN_ID } from '../observation/partial-facts.ts';
import { valueOf } from '../observation/observation.ts';
import type { CibFencing } from '../observation/settings.ts';
import { confOf, onDemand, seenOn, type Entry, type Seen } from './on-demand.ts';
import { fixTimers, setProperty } from './sbd-steps.ts';
import { lenientRingS, listEarlyNodes, listSbdNodes, ringSOf } from './sbd-timers.ts';

interface Subject {
  readonly facts: Facts;
  /** The host whose CIB was read. */
  readonly host: HostFacts;
  readonly cib: CibFencing;
  readonly fencing: PacemakerFencing;
}

const onCib = (explanation: string, find: (subject: Subject) => Seen | Seen[]): Omit<Entry, 'fixSummary'> => ({
  explanation,
  find(hosts, facts) {
    for (const host of hosts.filter(({ observation }) => !hasAgent(observation))) {
      const cib = valueOf(host.observation.cib)?.options?.fencing;
      const fencing = fencingSetupOf(host.observation);
      if (cib === undefined || fencing?.manager !== 'pacemaker') continue;
      return [find({ facts, host, cib, fencing })].flat().map((found) => seenOn(host.name, found));
    }
    return [];
  },
});

const setOption = ({ name: node }: HostFacts, id: string, name: string, value: string | null): FixStep => ({
  node,
  title: value === null ? `Delete ${name} of ${id}` : `Set ${name} of ${id}`,
  command: `crm_resource --resource ${quote(id)} ${value === null ? `--delete-parameter ${name}` : `--set-parameter ${name} --parameter-value ${quote(value)}`}`,
});

const nodesDiffer = onCib('Pacemaker’s nodes do not match corosync.conf.', ({ facts, host }) => {
  const known =
    valueOf(host.observation.pacemaker)?.nodes.filter(({ nodeId }) => nodeId !== null && nodeId !== STAND_IN_ID) ?? [];
  const stale = known.filter(({ nodeId }) => !facts.nodes.some((node) => node.nodeId === nodeId));
  // Without a name in corosync.conf, Pacemaker takes the host name.
  const written = confOf(host).nodelist;
  const renamed = known.filter(({ name, nodeId }) =>
    written.some((own) => own.nodeId === nodeId && own.name !== null && own.name.toLowerCase() !== name.toLowerCase()),
  );
  const odd = [...stale, ...renamed];
  if (odd.length === 0) return [];
  const gone = odd.flatMap(({ name, state }) => (state === 'offline' || state === 'unclean' ? name : []));
  return {
    message: `Pacemaker's nodes do not match corosync.conf: ${listed(odd.map(({ name }) => name))}.`,
    detail: 'Pacemaker may try to fence a node that no longer exists.',
    nodes: odd.map(({ name }) => name),
    seen: `crm_mon lists ${listed(odd.map(({ name, nodeId }) => `${name} with ID ${nodeId}`))}.`,
    remedy:
      gone.length === 0
        ? 'Restart Corosync and Pacemaker on that node, so that it takes its name from corosync.conf. Then check again.'
        : {
            text: 'Remove the old names from Pacemaker.',
            confirmation: `No host runs the cluster or its resources as ${listed(gone)} any more.`,
            steps: gone.map((name) => ({
              node: host.name,
              title: `Remove ${name}`,
              command: `crm_node --force --remove ${quote(name)}`,
            })),
          },
  };
});

const dlmPolicy = onCib('DLM runs, but no-quorum-policy is not freeze.', ({ cib, host }) => {
  const policy = cib.properties['no-quorum-policy'] ?? 'stop';
  if (policy === 'freeze' || !(cib.hasDlm || runsDaemon(host.observation, 'dlm_controld'))) return [];
  return {
    message: 'DLM needs no-quorum-policy=freeze.',
    detail: 'Without quorum it cannot stop, and the failed stop fences every node.',
    seen: `no-quorum-policy is ${policy}.`,
    remedy: {
      text: 'Freeze the resources without quorum.',
      steps: [setProperty(host.name, 'no-quorum-policy', 'freeze')],
    },
  };
});

const quorumIgnored = onCib(
  'no-quorum-policy is set to ignore, so a node that is cut off fences the others and starts their resources.',
  ({ cib, facts: { nodes }, host }) => {
    if (cib.properties['no-quorum-policy'] !== 'ignore') return [];
    const { quorum } = confOf(host);
    const isQuorate = isQuorateHost(host.observation);
    const needsBoth = nodes.length === 2 && !quorum.twoNode && quorum.device === null;
    return {
      message:
        'Pacemaker ignores the loss of quorum: a node that is cut off fences the others and starts their resources.',
      // With two_node each of two nodes has quorum alone, so the policy changes little.
      severity: nodes.length > 2 ? 'warning' : 'info',
      seen: 'no-quorum-policy is ignore.',
      remedy: {
        text: `${needsBoth ? 'Set "two_node: 1" or add a QDevice first, so that one node alone keeps quorum. ' : ''}Let a node without quorum stop its resources.`,
        ...(!isQuorate && { doNot: 'Do not change it before the cluster has quorum, or they stop at once.' }),
        steps: [setProperty(host.name, 'no-quorum-policy', 'stop')],
        ...((needsBoth || !isQuorate) && { isManual: true }),
      },
    };
  },
);

const watchdogWait = onCib(
  'stonith-watchdog-timeout (or fencing-watchdog-timeout) does not match the sbd setup, so a node may count as fenced while it is still running.',
  (subject) => {
    const { cib, facts, fencing } = subject;
    const { isEnabled, watchdogWaitS } = fencing;
    const nodes = listSbdNodes(facts).sort((a, b) => b.sbd.watchdogS - a.sbd.watchdogS);
    const [slowest] = nodes;
    if (slowest === undefined || !isEnabled || watchdogWaitS === 0) return [];
    const { hasDisk, watchdogS } = slowest.sbd;
    const name = propertyName(cib, 'watchdog-timeout');
    const seen = `${name} is ${watchdogWaitS} s, and the watchdog timeout on ${slowest.name} is ${watchdogS} s.`;
    const warn = (message: string, detail: string): Seen => ({
      message,
      detail,
      seen,
      remedy: fixTimers(facts, 'watchdogWait', `Adjust ${name} to sbd.`),
    });
    if (mustNotWaitForWatchdog(fencing, hasDisk))
      return warn(
        `${name} is set, although sbd has a disk.`,
        'A node that still reads the disk does not reset itself.',
      );
    const harm = 'A node may count as fenced while it still runs.';
    if (watchdogWaitS < 0)
      return nodes.some(({ sbd }) => sbd.watchdogS !== watchdogS)
        ? warn(`Each node computes ${name} from its own watchdog timeout, and these differ.`, harm)
        : [];
    return watchdogWaitS >= leastWaitS(watchdogS) ? [] : warn(`${name} is less than twice the watchdog timeout.`, harm);
  },
);

const fencingTimeout = onCib(
  'stonith-timeout (or fencing-timeout) is too short, so Pacemaker may give up on fencing before it has finished.',
  ({ facts, fencing, host }) => {
    const { isEnabled, sbd, timeout } = fencing;
    const leastS = computeTimers(lenientRingS(host), fencing).fencingTimeoutS;
    // crmsh also rounds its margin down.
    if (!isEnabled || leastS === null || timeout.seconds >= leastS - 1) return [];
    const waitS = sbd === null ? 0 : (sbdWaitS(fencing, sbd) ?? 0);
    const seen = `${timeout.name} is ${timeout.seconds} s, token and consensus take ${ringSOf(host)} s${waitS === 0 ? '' : `, and sbd needs ${waitS} s`}.`;
    const found = { seen, remedy: fixTimers(facts, 'fencingTimeout', `Raise ${timeout.name}.`) };
    return timeout.seconds <= waitS
      ? {
          ...found,
          message: `${timeout.name} ends before sbd can confirm that a node is fenced.`,
          impact: 'redundancy',
        }
      : { ...found, message: `${timeout.name} leaves less margin than crmsh and SUSE recommend.`, severity: 'info' };
  },
);

const startDelay = onCib(
  'The node is a VM, and SBD_DELAY_START is so short that it can boot and rejoin before its fencing has finished.',
  ({ facts, fencing }) => {
    const early = listEarlyNodes(facts, fencing);
    const [first] = early;
    if (first === undefined || !fencing.isEnabled) return [];
    return {
      message: `A fenced VM can boot before its fencing is confirmed, and Pacemaker then exits there: ${listed(early.map(({ name }) => name))}.`,
      seen: `sbd on ${first.name} delays its start by ${first.sbd.startDelayS} s.`,
      remedy: fixTimers(facts, 'startDelay', 'Delay the start of sbd. That takes effect at the next boot.'),
    };
  },
);

const fenceRace = onCib(
  'A two-node cluster has no fencing delay, so both nodes may fence each other at the same time.',
  ({ fencing, host }) => {
    const { nodelist } = confOf(host);
    const quorum = quorumInEffect(confOf(host));
    const isDelayed = longestDelayS(fencing) > 0 || fencing.priorityDelayS > 0;
    if (nodelist.length !== 2 || !quorum.twoNode || !fencing.isEnabled || fencing.devices.length === 0 || isDelayed)
      return [];
    return {
      message: 'If the link between the two nodes fails, they can fence each other at the same time.',
      seen: 'No fence device has pcmk_delay_max or pcmk_delay_base, and priority-fencing-delay is not set.',
      remedy: {
        text: 'Delay fencing by a random time, or add a QDevice in the app.',
        steps: fencing.devices.map(({ id }) => setOption(host, id, 'pcmk_delay_max', '30s')),
      },
    };
  },
);

const unsafeOptions = onCib(
  'A fence device has the deprecated option action, or has method=cycle, which can report success before the node is off.',
  ({ fencing, host }) =>
    fencing.devices.flatMap(({ id, options }) => {
      const { action, method } = options;
      const isCycle = method === 'cycle';
      if (!action && !isCycle) return [];
      const faults = [
        ...(action ? ['has the deprecated option "action", which overrides what Pacemaker asks for'] : []),
        ...(isCycle ? ['can report success before the node is off'] : []),
      ];
      const steps = [
        // With action=off, a fenced node stays off. pcmk_reboot_action keeps that.
        ...(action === 'off' ? [setOption(host, id, 'pcmk_reboot_action', 'off')] : []),
        ...(action ? [setOption(host, id, 'action', null)] : []),
        ...(isCycle ? [setOption(host, id, 'method', 'onoff')] : []),
      ];
      return {
        message: `The fence device ${id} ${faults.join(', and ')}.`,
        subjects: [id],
        seen: `${listed([...(action ? [`action is ${action}`] : []), ...(isCycle ? ['method is cycle'] : [])])}.`,
        remedy: { text: 'Correct the options of the device.', steps },
      };
    }),
);

const CIB = { check: 'recovery', needs: ['cib'] } as const;

export const PACEMAKER_SETTING_FAULTS = onDemand(CIB, {
  'dlm-quorum-policy': {
    ...dlmPolicy,
    fixSummary: 'Set the cluster property `no-quorum-policy` to `freeze` with the command of the finding.',
    explains: ['quorum-ignored'],
  },
  'quorum-ignored': {
    ...quorumIgnored,
    fixSummary:
      'Set `no-quorum-policy` to `stop` with the command of the finding. With two nodes, first set `two_node: 1` or add a QDevice.',
  },
  'watchdog-wait': {
    ...watchdogWait,
    fixSummary:
      'Run the commands of the finding. Without an sbd disk, the property must be at least twice the watchdog timeout. With a disk, it must not be set.',
  },
  'fencing-timeout': {
    ...fencingTimeout,
    fixSummary:
      'Raise the timeout with the command of the finding. See [Timers that depend on the token](configuration.md#timers-that-depend-on-the-token).',
  },
  'fence-option': {
    ...unsafeOptions,
    fixSummary: 'Run the commands of the finding, which correct the options of the device.',
  },
  'fence-race': {
    ...fenceRace,
    fixSummary:
      'Give the fence devices a random delay with the commands of the finding, or [add a QDevice](guides/add-qdevice.md).',
    severity: 'info',
  },
  'sbd-start-delay': {
    ...startDelay,
    fixSummary: 'Raise `SBD_DELAY_START` with the commands of the finding. It takes effect at the next boot.',
    severity: 'info',
  },
  'manager-nodes': {
    ...nodesDiffer,
    fixSummary:
      'Remove the outdated node names from Pacemaker with the commands of the finding. If a node that Pacemaker knows by a wrong name is online, restart Corosync and Pacemaker there first.',
    healthCheck: 'too',
    during: ['files', 'membership'],
    explains: ['fencing-failed', 'awaiting-fencing'],
  },
});
