/** Faults of sbd on clusters without our agent, which sets sbd up itself. They follow the checks of crmsh, Trento and pcs. */
import { quorumInEffect } from '../../conf/quorum-options.ts';
import { listed } from '../../conf/named-node.ts';
import { isTrue, secondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import type { TimerEdit } from '../../conf/watchdogs/timer-advice.ts';
import { distrustsQDevice, findShortMsgwait, outlastsStartTimeout } from '../../conf/watchdogs/timer-limits.ts';
import { fencingTimes } from '../../conf/watchdogs/times.ts';
import { quote, quoteAll } from '../../shell-word.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { groupsBy, namesOf } from '../cluster/hosts.ts';
import type { Remedy } from '../finding.ts';
import { hasAgent, hasSystemd, runsCorosync } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { Fault, Occurrence } from './fault.ts';
import { confOf, confTextOf, onDemand, withEvidence } from './on-demand.ts';
import { editSettings, fixSbd, fixSettings, fixTimers, loadSoftdogWithSbd, setStartTimeout } from './sbd-steps.ts';
import { adviseOnTimers, differsInStartDelay, listSbdNodes, type SbdNode } from './sbd-timers.ts';

const SBD = { check: 'recovery', needs: ['sbd'] } as const;

/** One occurrence for all sbd nodes for which `read` returns evidence. */
const onSbdNodes =
  (
    read: (node: SbdNode) => string | false,
    describe: (names: string) => string,
    advise: (affected: readonly SbdNode[], facts: Facts) => Remedy | string,
  ) =>
  (_hosts: unknown, facts: Facts): Occurrence[] => {
    const affected = listSbdNodes(facts).filter(read);
    return withEvidence(affected, read, (names) => ({ message: describe(names), remedy: advise(affected, facts) }));
  };

function describeInactive({ observation }: HostFacts): string | false {
  const { isEnabled = false, runs = false } = valueOf(observation.sbd) ?? {};
  if (!runsCorosync(observation)) return false;
  if (!runs) return 'sbd is not running.';
  return hasSystemd(observation) && !isEnabled && 'sbd is running, but will not start with the next Corosync.';
}

/** Device names may differ between nodes. The disks are compared by their UUIDs. */
const PER_NODE = ['SBD_DEVICE', 'SBD_WATCHDOG_DEV', 'SBD_OPTS'];

function activate(affected: readonly HostFacts[], example: SbdNode, facts: Facts): Remedy {
  const { name: source, details, sbd } = example;
  const restarted = affected.filter(({ observation }) => valueOf(observation.sbd)?.runs !== true);
  const lacking = restarted.filter(({ observation }) => valueOf(observation.sbdDetails) === null);
  if (lacking.length > 0)
    return {
      text: `Install sbd on ${listed(namesOf(lacking))}, copy the sbd settings of ${source} there, and check again.`,
    };
  const timers = restarted.length === 0 ? [] : adviseOnTimers(facts).beforeRestart;
  // A node without sbd would miss the timers that these steps change.
  if (timers.length > 0)
    return fixSbd(facts, 'Correct the timers of the other nodes first, and then check again.', timers);
  const copies = restarted.flatMap((host) => {
    const own = valueOf(host.observation.sbdDetails);
    const kept = Object.entries(own?.settings ?? {}).filter(([name, value]) => PER_NODE.includes(name) && value !== '');
    const unset = Object.keys(own?.settings ?? {}).map((name) => [name, undefined] as const);
    const isShort = (own?.startTimeoutS ?? Infinity) < (sbd.startTimeoutS ?? 0);
    return [
      ...editSettings(host, Object.fromEntries([...unset, ...Object.entries(details.settings), ...kept])),
      ...(isShort ? [setStartTimeout(host.name, sbd.startTimeoutS ?? 0)] : []),
    ];
  });
  const enabling = affected.map(({ name }) => ({ node: name, title: 'Enable sbd', command: 'systemctl enable sbd' }));
  const text =
    restarted.length === 0 ? 'Enable sbd.' : `Enable sbd with the settings of ${source}. The node needs a watchdog.`;
  return fixSbd(facts, text, [], { edits: [...copies, ...enabling], restarted });
}

/** Most nodes decide. A node must watch Pacemaker, and a watchdog timeout that Pacemaker does not wait for would end it. */
function chooseValue(nodes: readonly SbdNode[], name: string): string | undefined {
  const values = nodes.map(({ details }) => details.settings[name]);
  if (name === 'SBD_PACEMAKER') return 'yes';
  if (name === 'SBD_WATCHDOG_TIMEOUT') return values.toSorted((a, b) => (secondsOf(a) ?? 0) - (secondsOf(b) ?? 0))[0];
  return [...Map.groupBy(values, (value) => value)].sort((a, b) => b[1].length - a[1].length)[0]?.[0];
}

const TIMER_VARIABLES: Readonly<Partial<Record<TimerEdit['kind'], string>>> = {
  watchdog: 'SBD_WATCHDOG_TIMEOUT',
  'start-delay': 'SBD_DELAY_START',
};

function findDifferingSettings(_hosts: unknown, facts: Facts): Occurrence[] {
  const nodes = listSbdNodes(facts);
  const differing = [...new Set(nodes.flatMap(({ details }) => Object.keys(details.settings)))].filter(
    (name) => !PER_NODE.includes(name) && new Set(nodes.map(({ details }) => details.settings[name])).size > 1,
  );
  if (differing.length === 0) return [];
  // Copying a timeout from one node to another could break the timers that depend on it, so the advice names the values.
  const { beforeRestart, startDelay, watchdog } = adviseOnTimers(facts);
  const setsWatchdog =
    watchdog.length > 0 && (differing.includes('SBD_WATCHDOG_TIMEOUT') || beforeRestart === watchdog);
  const setsDelay = startDelay.length > 0 && differsInStartDelay(nodes);
  const timers = setsWatchdog ? watchdog : setsDelay ? startDelay : beforeRestart;
  const rest = differing.filter((name) => !timers.some(({ edit }) => edit && TIMER_VARIABLES[edit.kind] === name));
  const values = Object.fromEntries(rest.map((name) => [name, chooseValue(nodes, name)]));
  const edits = nodes.flatMap((node) => editSettings(node, values));
  const remedy = fixSettings(facts, 'Use the same settings on all nodes.', edits, timers);
  return withEvidence(
    nodes,
    ({ details }) => `${differing.map((name) => `${name}=${details.settings[name] ?? '(not set)'}`).join(', ')}.`,
    () => ({ message: `The nodes have different sbd settings: ${listed(differing)}.`, remedy }),
  );
}

const MAX_DISKS = 3;

const listUnreadable = ({ details }: SbdNode): string[] =>
  details.disks.flatMap(({ device, header }) => (header === null ? device : []));

const toOptions = (devices: readonly string[]): string => quoteAll(devices.flatMap((device) => ['-d', device]));

const listWithHeaders = (facts: Facts): SbdNode[] =>
  listSbdNodes(facts).filter((node) => node.details.disks.length > 0 && listUnreadable(node).length === 0);

/** The same path may be another disk on another node, so each node first checks the UUIDs. */
function useSameDisks(usual: SbdNode, odd: readonly SbdNode[], facts: Facts): Remedy {
  const { disks, settings } = usual.details;
  const text = `Name the disks of ${usual.name} in SBD_DEVICE on ${listed(namesOf(odd))}. Paths in /dev/disk/by-id are the same on all nodes.`;
  if (odd.some(({ details }) => details.settings['SBD_DEVICE'] === settings['SBD_DEVICE']))
    return { text: `${text} Then restart Corosync there, one node at a time.` };
  const command = disks
    .map(({ device, header }) => `sbd -d ${quote(device)} dump | grep ${quote(header?.uuid ?? '')}`)
    .join(' && ');
  const edits = odd.flatMap((node) => [
    { node: node.name, title: 'Check that these paths are the same disks here, and stop if they are not', command },
    ...editSettings(node, { SBD_DEVICE: settings['SBD_DEVICE'] }),
  ]);
  return fixSettings(facts, text, edits);
}

function findDifferingDisks(_hosts: unknown, facts: Facts): Occurrence[] {
  const nodes = listWithHeaders(facts);
  const describeDisks = ({ details }: SbdNode): string =>
    `Its disks: ${details.disks
      .map(({ header }) => `${header?.uuid} (watchdog ${header?.watchdogS} s, msgwait ${header?.msgwaitS} s)`)
      .sort()
      .join(', ')}.`;
  const timeouts = nodes.flatMap(({ sbd }) => sbd.disks.map(({ msgwaitS, watchdogS }) => `${watchdogS} ${msgwaitS}`));
  const [[, most = []] = []] = groupsBy(nodes, ({ details }) =>
    details.disks
      .map(({ header }) => `${header?.uuid} ${header?.watchdogS} ${header?.msgwaitS}`)
      .sort()
      .join(),
  );
  const usual = nodes.find(({ name }) => most.includes(name));
  const odd = nodes.filter(({ name }) => !most.includes(name));
  if (usual !== undefined && odd.length > 0)
    return withEvidence(nodes, describeDisks, () => ({
      message: 'The nodes do not use the same sbd disks, so a fencing message may not reach its node.',
      impact: 'redundancy',
      remedy: useSameDisks(usual, odd, facts),
    }));
  return withEvidence(new Set(timeouts).size > 1 ? nodes : [], describeDisks, () => ({
    message: 'The sbd disks have different timeouts in their headers.',
    remedy: fixTimers(facts, 'watchdog', 'Write the same timeouts to all disks.'),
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

/** sbd names a slot after the host, in lower case. With SBD_STARTMODE=clean it exits while that slot holds a message (sbd-md.c). */
function findUncleared({ name: node, observation }: HostFacts): Occurrence | [] {
  const { disks = [], settings = {} } = valueOf(observation.sbdDetails) ?? {};
  const slot =
    /(?:^|\s)-n\s*(\S+)/.exec(settings['SBD_OPTS'] ?? '')?.[1] ?? valueOf(observation.system)?.hostname ?? node;
  const held = disks.flatMap(({ device, messages = [] }) =>
    messages.flatMap((own) => (own.node.toLowerCase() === slot.toLowerCase() ? { ...own, device } : [])),
  );
  const sbd = valueOf(observation.sbd);
  if (held[0] === undefined || sbd?.isEnabled !== true || sbd.runs) return [];
  const clear = `sbd ${toOptions(held.map(({ device }) => device))} message ${quote(held[0].node)} clear`;
  return {
    message: `Pacemaker cannot start on ${node}: the node was fenced, and with SBD_STARTMODE=clean sbd waits until its slot is cleared.`,
    summary: `sbd keeps ${node} out after its fencing`,
    nodes: [node],
    evidence: held.map(({ device, message }) => ({
      node,
      text: `"sbd list" shows the message ${message} on ${device}.`,
    })),
    remedy: {
      text: 'Find out why the node was fenced. Then clear its slot, and start the cluster there.',
      confirmation: `The cause of the fencing of ${node} is fixed.`,
      steps: [
        { node, title: 'Clear the slot', command: clear },
        { node, title: 'Start the cluster', command: 'systemctl start corosync pacemaker' },
      ],
    },
  };
}

/** This entry runs live, because a start of Pacemaker fails until the slot is cleared. Corosync does not wait for sbd, so it may run. */
const NOT_CLEARED: Fault = {
  id: 'sbd-not-cleared',
  check: 'quorum',
  needs: ['sbd'],
  severity: 'error',
  impact: 'redundancy',
  explains: ['stopped', 'node-absent', 'pacemaker-stopped', 'ha-stopped', 'sbd-inactive'],
  explanation: 'A fenced node cannot start, because SBD_STARTMODE is clean and its sbd slot still holds the message.',
  fixSummary: 'Find out why the node was fenced. *Repair* then clears its slot and starts the cluster services there.',
  find: (hosts) => hosts.filter(({ observation }) => !hasAgent(observation)).flatMap(findUncleared),
};

const SETUP_FAULTS = onDemand(SBD, {
  'sbd-inactive': {
    impact: 'redundancy',
    explanation: 'The cluster uses sbd, but it is not running or not enabled on a node.',
    fixSummary:
      'Run the commands of the finding. They enable sbd with the settings of the other nodes, and restart the cluster services on that node if necessary.',
    find(hosts, facts) {
      const [example] = listSbdNodes(facts);
      if (example === undefined) return [];
      return withEvidence(hosts, describeInactive, (names) => ({
        message: `The cluster uses sbd, but it is not both running and enabled on ${names}.`,
        detail: 'A node without sbd does not reset itself.',
        remedy: activate(hosts.filter(describeInactive), example, facts),
      }));
    },
  },
  'sbd-ignores-pacemaker': {
    explanation: 'SBD_PACEMAKER is off on a node.',
    fixSummary:
      'Run the commands of the finding. They turn the setting on, and restart the cluster services on one node at a time.',
    find: onSbdNodes(
      ({ details: { settings } }) =>
        !isTrue(settings['SBD_PACEMAKER'], true) && `SBD_PACEMAKER is ${settings['SBD_PACEMAKER']}.`,
      (names) =>
        `sbd does not watch Pacemaker on ${names}, so it neither notices a lost quorum nor survives the loss of its disks.`,
      (nodes, facts) =>
        fixSettings(
          facts,
          'Let sbd watch Pacemaker.',
          nodes.flatMap((node) => editSettings(node, { SBD_PACEMAKER: 'yes' })),
        ),
    ),
  },
  'sbd-disk-unreadable': {
    impact: 'redundancy',
    explanation: 'The header of an sbd disk cannot be read.',
    fixSummary:
      'Restore the connection to the storage, or correct the path in `SBD_DEVICE`. Do not create a new header while other nodes use the disk.',
    find: onSbdNodes(
      (node) => listUnreadable(node).length > 0 && `"sbd dump" fails for ${listed(listUnreadable(node))}.`,
      (names) => `The header of an sbd disk cannot be read on ${names}.`,
      (nodes) => ({
        text: 'Restore the connection to the storage, or correct the path in SBD_DEVICE.',
        doNot: 'Do not create a new header while other nodes use the disk.',
        command: `sbd ${toOptions(nodes.slice(0, 1).flatMap(listUnreadable))} dump`,
      }),
    ),
  },
  'sbd-disks-differ': {
    explanation: 'The nodes use different sbd disks, or the disks have different timeouts.',
    fixSummary:
      'Name the same disks in `SBD_DEVICE` on all nodes, or write the same timeouts to all disks. The finding shows the commands.',
    find: findDifferingDisks,
  },
  'sbd-disk-count': {
    explanation: 'SBD_DEVICE names more disks than sbd supports.',
    fixSummary: 'Keep only three disks in `SBD_DEVICE`, and in the fence device if it names them.',
    find: onSbdNodes(
      ({ details }) => details.disks.length > MAX_DISKS && `SBD_DEVICE names ${details.disks.length} disks.`,
      (names) => `sbd supports at most ${MAX_DISKS} disks, and has more on ${names}.`,
      (nodes, facts) =>
        fixSettings(
          facts,
          `Keep the first ${MAX_DISKS} disks, also in the fence device if it names them.`,
          nodes.flatMap((node) =>
            editSettings(node, {
              SBD_DEVICE: node.details.disks
                .slice(0, MAX_DISKS)
                .map(({ device }) => device)
                .join(';'),
            }),
          ),
        ),
    ),
  },
  'sbd-msgwait': {
    explanation: 'The msgwait of an sbd disk is less than twice its watchdog timeout.',
    fixSummary:
      'Write new disk headers with a longer `msgwait`. The commands of the finding stop the cluster services on all nodes for this, while the resources keep running.',
    find: (_hosts, facts) =>
      withEvidence(listWithHeaders(facts).slice(0, 1), describeShortMsgwait, () => ({
        message: 'msgwait of an sbd disk is less than twice its watchdog timeout.',
        detail: 'A node may count as fenced while it still runs.',
        remedy: fixTimers(facts, 'watchdog', 'Write new headers with a longer msgwait.'),
      })),
  },
  'sbd-tie-breaker': {
    explanation: 'Diskless sbd runs on an even number of nodes, and nothing breaks a tie.',
    fixSummary:
      'Add a node or [a QDevice](guides/add-qdevice.md). Alternatively, stop the cluster and set `auto_tie_breaker: 1` in the `quorum` section.',
    find(_hosts, facts) {
      const node = findDiskless(facts);
      if (node === undefined) return [];
      const { nodelist, quorum } = confOf(node);
      if (nodelist.length % 2 === 1 || quorum.device !== null || quorumInEffect(confOf(node)).autoTieBreaker) return [];
      const text = `corosync.conf lists ${nodelist.length} nodes, and has neither a QDevice nor auto_tie_breaker.`;
      return {
        message: 'sbd has no disk, and nothing breaks a tie.',
        detail: 'If half of the nodes fail, the watchdog resets the others too.',
        nodes: [node.name],
        evidence: [{ node: node.name, text }],
        remedy: `Add a node, or add a QDevice in the app, which names the timeouts to raise first. Or stop the cluster, and set "auto_tie_breaker: 1"${quorum.twoNode ? ' in place of "two_node: 1"' : ''} in the quorum section.`,
      };
    },
  },
  'sbd-qdevice-timeout': {
    explanation: 'The watchdog timeout of diskless sbd is shorter than sync_timeout of the QDevice.',
    fixSummary:
      'Run the commands of the finding in order. They raise the fencing timers first, and then the watchdog timeout.',
    find(_hosts, facts) {
      const node = findDiskless(facts);
      if (node === undefined) return [];
      const { qdeviceS } = fencingTimes({ conf: confTextOf(node) });
      return withEvidence(
        listSbdNodes(facts),
        ({ sbd }) =>
          !sbd.hasDisk && distrustsQDevice(sbd.watchdogS, qdeviceS) && `The watchdog timeout is ${sbd.watchdogS} s.`,
        (names) => ({
          message: `The watchdog timeout on ${names} is shorter than sync_timeout of the QDevice (${qdeviceS} s), so sbd assumes that quorum is lost.`,
          remedy: fixTimers(facts, 'watchdog', 'Raise the watchdog timeout, after the timers that depend on it.'),
        }),
      );
    },
  },
  'watchdog-missing': {
    check: 'reboot',
    impact: 'redundancy',
    explanation: 'The watchdog device of sbd does not exist.',
    fixSummary:
      'Load the driver of the hardware watchdog, or name an existing device in `SBD_WATCHDOG_DEV`. If the server has none, load softdog with the commands of the finding.',
    find: onSbdNodes(
      ({ details: { settings, watchdog } }) =>
        watchdog === 'missing' &&
        `${quote(settings['SBD_WATCHDOG_DEV'] || '/dev/watchdog')} is not a character device.`,
      (names) => `The watchdog device of sbd does not exist on ${names}, so sbd will not start again.`,
      (nodes) =>
        nodes.every(({ details }) => /^(\/dev\/watchdog0?)?$/.test(details.settings['SBD_WATCHDOG_DEV'] ?? ''))
          ? {
              text: 'Load the driver of the hardware watchdog, if there is one. Otherwise use softdog, with these steps.',
              steps: nodes.flatMap(({ name }) => [
                loadSoftdogWithSbd(name),
                { node: name, title: 'Load softdog', command: 'modprobe softdog' },
              ]),
              isManual: true,
            }
          : {
              text: 'Load the driver of that watchdog, or name an existing one in SBD_WATCHDOG_DEV.',
              command: 'ls -l /dev/watchdog*',
            },
    ),
  },
  'watchdog-not-at-boot': {
    check: 'reboot',
    explanation: 'The watchdog is softdog, and nothing seems to load it at boot.',
    fixSummary: 'Run the command of the finding, which makes `sbd.service` load the module.',
    find: onSbdNodes(
      ({ details }) =>
        details.watchdog === 'softdog-until-reboot' &&
        'The module is loaded, but modules-load.d does not list it, or modprobe.d deny-lists it.',
      (names) => `softdog is not loaded at boot on ${names}, so sbd and Corosync may not start after a reboot.`,
      (nodes) => ({
        text: 'Let sbd.service load the module. Unlike modules-load.d, that also works where softdog is deny-listed, as on Ubuntu.',
        steps: namesOf(nodes).map(loadSoftdogWithSbd),
      }),
    ),
  },
  'watchdog-softdog': {
    severity: 'info',
    explanation: 'The only watchdog of a node is softdog.',
    fixSummary:
      'Use a hardware watchdog, or the watchdog of the hypervisor, if there is one. softdog cannot reset a node whose kernel hangs.',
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
    fixSummary: 'Run the commands of the finding, which raise `TimeoutStartSec` of `sbd.service`.',
    find: onSbdNodes(
      ({ sbd: { startDelayS, startTimeoutS } }) =>
        outlastsStartTimeout(startDelayS, startTimeoutS) &&
        `sbd sleeps for ${startDelayS} s, and sbd.service times out after ${startTimeoutS} s.`,
      (names) => `The cluster will not start again on ${names}: systemd gives up before SBD_DELAY_START has passed.`,
      (_nodes, facts) => fixTimers(facts, 'startTimeout', 'Give sbd.service more time to start.'),
    ),
  },
  'sbd-settings-differ': {
    explanation: 'The nodes have different sbd settings.',
    fixSummary:
      'Run the commands of the finding. They give all nodes the same settings, and restart the cluster services on one node at a time.',
    find: findDifferingSettings,
  },
});

export const SBD_FAULTS = [NOT_CLEARED, ...SETUP_FAULTS];
