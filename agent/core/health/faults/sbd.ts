/** Faults of sbd on clusters without our agent, which sets sbd up itself. They follow the checks of crmsh, Trento and pcs. */
import { listed } from '../../conf/named-node.ts';
import { isTrue } from '../../conf/watchdogs/pacemaker-values.ts';
import { joinSteps, RESTART_IN_TURN } from '../../conf/watchdogs/timer-advice.ts';
import { distrustsQDevice, findShortMsgwait, outlastsStartTimeout } from '../../conf/watchdogs/timer-limits.ts';
import { fencingTimes } from '../../conf/watchdogs/times.ts';
import { quote } from '../../shell-word.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { hasSystemd, runsCorosync } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { Occurrence } from './fault.ts';
import { confOf, confTextOf, onDemand, withEvidence } from './on-demand.ts';
import { adviseOnTimers, differsInStartDelay, listSbdNodes, type SbdNode } from './sbd-timers.ts';

const SBD = { check: 'recovery', needs: ['sbd'] } as const;

/** One occurrence for all sbd nodes for which `read` returns evidence. */
const onSbdNodes =
  (read: (node: SbdNode) => string | false, describe: (names: string) => string, advise: (facts: Facts) => string) =>
  (_hosts: unknown, facts: Facts): Occurrence[] =>
    withEvidence(listSbdNodes(facts), read, (names) => ({ message: describe(names), remedy: advise(facts) }));

/** A restart must not meet timers with which sbd fails to start, or resets its node. */
const withRestart = (facts: Facts, step: string): string =>
  joinSteps(adviseOnTimers(facts).beforeRestart, `${step}, ${RESTART_IN_TURN}.`);

function describeInactive({ observation }: HostFacts): string | false {
  const { isEnabled = false, runs = false } = valueOf(observation.sbd) ?? {};
  if (!runsCorosync(observation)) return false;
  if (!runs) return 'sbd is not running.';
  return hasSystemd(observation) && !isEnabled && 'sbd is running, but will not start with the next Corosync.';
}

/** Device names may differ between nodes. The disks are compared by their UUIDs. */
const PER_NODE = ['SBD_DEVICE', 'SBD_WATCHDOG_DEV', 'SBD_OPTS'];

function findDifferingSettings(_hosts: unknown, facts: Facts): Occurrence[] {
  const nodes = listSbdNodes(facts);
  const differing = [...new Set(nodes.flatMap(({ details }) => Object.keys(details.settings)))].filter(
    (name) => !PER_NODE.includes(name) && new Set(nodes.map(({ details }) => details.settings[name])).size > 1,
  );
  if (differing.length === 0) return [];
  // Copying a timeout from one node to another could break the timers that depend on it, so the advice names the values.
  const { beforeRestart, startDelay, watchdog } = adviseOnTimers(facts);
  const setsWatchdog = watchdog !== '' && (differing.includes('SBD_WATCHDOG_TIMEOUT') || beforeRestart === watchdog);
  const steps = setsWatchdog ? watchdog : (differsInStartDelay(nodes) && startDelay) || beforeRestart;
  const rest = differing.filter((name) => !steps.includes(`${name}=`));
  const remedy = joinSteps(
    steps,
    rest.length === 0 ? '' : `Use the same ${listed(rest)} on all nodes, ${RESTART_IN_TURN}.`,
  );
  return withEvidence(
    nodes,
    ({ details }) => `${differing.map((name) => `${name}=${details.settings[name] ?? '(not set)'}`).join(', ')}.`,
    () => ({ message: `The nodes have different sbd settings: ${listed(differing)}.`, remedy }),
  );
}

const MAX_DISKS = 3;

const listUnreadable = ({ details }: SbdNode): string[] =>
  details.disks.flatMap(({ device, header }) => (header === null ? device : []));

const listWithHeaders = (facts: Facts): SbdNode[] =>
  listSbdNodes(facts).filter((node) => node.details.disks.length > 0 && listUnreadable(node).length === 0);

function findDifferingDisks(_hosts: unknown, facts: Facts): Occurrence[] {
  const nodes = listWithHeaders(facts);
  const describeDisks = ({ details }: SbdNode): string =>
    `Its disks: ${details.disks
      .map(({ header }) => `${header?.uuid} (watchdog ${header?.watchdogS} s, msgwait ${header?.msgwaitS} s)`)
      .sort()
      .join(', ')}.`;
  const timeouts = nodes.flatMap(({ sbd }) => sbd.disks.map(({ msgwaitS, watchdogS }) => `${watchdogS} ${msgwaitS}`));
  if (new Set(nodes.map(describeDisks)).size > 1)
    return withEvidence(nodes, describeDisks, () => ({
      message: 'The nodes do not use the same sbd disks, so a fencing message may not reach its node.',
      impact: 'redundancy',
      remedy: withRestart(facts, 'Name the same disks in SBD_DEVICE on all nodes'),
    }));
  return withEvidence(new Set(timeouts).size > 1 ? nodes : [], describeDisks, () => ({
    message: 'The sbd disks have different timeouts in their headers.',
    remedy: adviseOnTimers(facts).watchdog,
  }));
}

function describeShortMsgwait({ sbd }: SbdNode): string | false {
  const short = findShortMsgwait(sbd.disks);
  return (
    short !== undefined &&
    `The header of ${short.device} has msgwait ${short.msgwaitS} s and a watchdog timeout of ${short.watchdogS} s.`
  );
}

const findDiskless = (facts: Facts): SbdNode | undefined =>
  listSbdNodes(facts).find((node) => !node.sbd.hasDisk && confTextOf(node) !== '');

export const SBD_FAULTS = onDemand(SBD, {
  'sbd-inactive': {
    impact: 'redundancy',
    explanation: 'The cluster uses sbd, but it is not running or not enabled on a node.',
    find(hosts, facts) {
      const [example] = listSbdNodes(facts);
      return withEvidence(example === undefined ? [] : hosts, describeInactive, (names) => ({
        message: `The cluster uses sbd, but it is not both running and enabled on ${names}. A node without sbd does not reset itself.`,
        remedy: withRestart(
          facts,
          `Give the affected nodes the sbd settings and the drop-ins of sbd.service that ${example?.name} has, run "systemctl enable sbd" there`,
        ),
      }));
    },
  },
  'sbd-ignores-pacemaker': {
    explanation: 'SBD_PACEMAKER is off on a node.',
    find: onSbdNodes(
      ({ details: { settings } }) =>
        !isTrue(settings['SBD_PACEMAKER'], true) && `SBD_PACEMAKER is ${settings['SBD_PACEMAKER']}.`,
      (names) =>
        `sbd does not watch Pacemaker on ${names}, so it neither notices a lost quorum nor survives the loss of its disks.`,
      (facts) => withRestart(facts, 'Set SBD_PACEMAKER=yes'),
    ),
  },
  'sbd-disk-unreadable': {
    impact: 'redundancy',
    explanation: 'The header of an sbd disk cannot be read.',
    find: onSbdNodes(
      (node) => listUnreadable(node).length > 0 && `"sbd dump" fails for ${listed(listUnreadable(node))}.`,
      (names) => `The header of an sbd disk cannot be read on ${names}.`,
      () => 'Check the connection to the storage, and the path in SBD_DEVICE.',
    ),
  },
  'sbd-disks-differ': {
    explanation: 'The nodes use different sbd disks, or the disks have different timeouts.',
    find: findDifferingDisks,
  },
  'sbd-disk-count': {
    explanation: 'SBD_DEVICE names more disks than sbd supports.',
    find: onSbdNodes(
      ({ details }) => details.disks.length > MAX_DISKS && `SBD_DEVICE names ${details.disks.length} disks.`,
      (names) => `sbd supports at most ${MAX_DISKS} disks, and has more on ${names}.`,
      (facts) => withRestart(facts, 'Remove the surplus disks from SBD_DEVICE'),
    ),
  },
  'sbd-msgwait': {
    explanation: 'The msgwait of an sbd disk is less than twice its watchdog timeout.',
    find: (_hosts, facts) =>
      withEvidence(listWithHeaders(facts).slice(0, 1), describeShortMsgwait, () => ({
        message:
          'msgwait of an sbd disk is less than twice its watchdog timeout. A node may count as fenced while it still runs.',
        remedy: adviseOnTimers(facts).watchdog,
      })),
  },
  'sbd-tie-breaker': {
    explanation: 'Diskless sbd runs on an even number of nodes, and nothing breaks a tie.',
    find(_hosts, facts) {
      const node = findDiskless(facts);
      if (node === undefined) return [];
      const { nodelist, quorum } = confOf(node);
      if (nodelist.length % 2 === 1 || quorum.device !== null || quorum.autoTieBreaker) return [];
      const text = `corosync.conf lists ${nodelist.length} nodes, and has neither a QDevice nor auto_tie_breaker.`;
      return {
        message:
          'sbd has no disk, and nothing breaks a tie. If half of the nodes fail, the watchdog resets the others too.',
        nodes: [node.name],
        evidence: [{ node: node.name, text }],
        remedy: `Add a node, or add a QDevice in the app, which names the timeouts to raise first. Or stop the cluster, and set "auto_tie_breaker: 1"${quorum.twoNode ? ' in place of "two_node: 1"' : ''} in the quorum section.`,
      };
    },
  },
  'sbd-qdevice-timeout': {
    explanation: 'The watchdog timeout of diskless sbd is shorter than sync_timeout of the QDevice.',
    find(_hosts, facts) {
      const node = findDiskless(facts);
      if (node === undefined) return [];
      const { witnessS } = fencingTimes({ conf: confTextOf(node) });
      return withEvidence(
        listSbdNodes(facts),
        ({ sbd }) =>
          !sbd.hasDisk && distrustsQDevice(sbd.watchdogS, witnessS) && `The watchdog timeout is ${sbd.watchdogS} s.`,
        (names) => ({
          message: `The watchdog timeout on ${names} is shorter than sync_timeout of the QDevice (${witnessS} s), so sbd assumes that quorum is lost.`,
          remedy: adviseOnTimers(facts).watchdog,
        }),
      );
    },
  },
  'watchdog-missing': {
    check: 'reboot',
    impact: 'redundancy',
    explanation: 'The watchdog device of sbd does not exist.',
    find: onSbdNodes(
      ({ details: { settings, watchdog } }) =>
        watchdog === 'missing' &&
        `${quote(settings['SBD_WATCHDOG_DEV'] || '/dev/watchdog')} is not a character device.`,
      (names) => `The watchdog device of sbd does not exist on ${names}, so sbd will not start again.`,
      () => 'Load the driver of the hardware watchdog, or softdog, and list it in /etc/modules-load.d.',
    ),
  },
  'watchdog-not-at-boot': {
    check: 'reboot',
    explanation: 'The watchdog is softdog, and nothing seems to load it at boot.',
    find: onSbdNodes(
      ({ details }) =>
        details.watchdog === 'softdog-until-reboot' &&
        'The module is loaded, but /etc/modules and modules-load.d do not list it.',
      (names) => `softdog is not loaded at boot on ${names}, so sbd and Corosync may not start after a reboot.`,
      () => 'Run "echo softdog > /etc/modules-load.d/watchdog.conf" on the affected nodes.',
    ),
  },
  'watchdog-softdog': {
    severity: 'info',
    explanation: 'The only watchdog of a node is softdog.',
    find: onSbdNodes(
      ({ details }) => details.watchdog === 'softdog' && 'softdog is the only watchdog.',
      (names) => `The watchdog on ${names} is softdog, which cannot reset a node whose kernel hangs.`,
      () => 'Use a hardware watchdog, or the one of the hypervisor, if there is one.',
    ),
  },
  'sbd-start-timeout': {
    check: 'reboot',
    impact: 'redundancy',
    explanation: 'SBD_DELAY_START exceeds the start timeout of sbd.service.',
    find: onSbdNodes(
      ({ sbd: { startDelayS, startTimeoutS } }) =>
        outlastsStartTimeout(startDelayS, startTimeoutS) &&
        `sbd sleeps for ${startDelayS} s, and sbd.service times out after ${startTimeoutS} s.`,
      (names) => `The cluster will not start again on ${names}: systemd gives up before SBD_DELAY_START has passed.`,
      (facts) => adviseOnTimers(facts).startTimeout,
    ),
  },
  'sbd-settings-differ': {
    explanation: 'The nodes have different sbd settings.',
    find: findDifferingSettings,
  },
});
