/** Rules for sbd on clusters without our agent, which sets sbd up itself. They follow the checks of crmsh, Trento and pcs. */
import { model, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { isTrue } from '../../conf/watchdogs/pacemaker-values.ts';
import { joinSteps, RESTART_IN_TURN } from '../../conf/watchdogs/timer-advice.ts';
import { distrustsQDevice, findShortMsgwait, outlastsStartTimeout } from '../../conf/watchdogs/timer-limits.ts';
import { fencingTimes } from '../../conf/watchdogs/times.ts';
import { quote } from '../../shell-word.ts';
import { finding, type Finding } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import type { SbdDetails } from '../observation/settings.ts';
import type { CheckupFacts, CheckupRule } from './facts.ts';
import { adviseOnTimers, differsInStartDelay, listSbdNodes, type SbdNode } from './sbd-timers.ts';

const namesOf = (nodes: readonly { readonly name: string }[]): string[] => nodes.map(({ name }) => name);

/** One warning for all these nodes. */
function warnOf<Node extends { readonly name: string }>(
  id: string,
  nodes: readonly Node[],
  describe: (names: string) => string,
  evidenceOf: (node: Node) => string,
  remedy: string | (() => string),
): Finding[] {
  if (nodes.length === 0) return [];
  const evidence = nodes.map((node) => ({ node: node.name, text: evidenceOf(node) }));
  const details = { nodes: namesOf(nodes), evidence, remedy: typeof remedy === 'string' ? remedy : remedy() };
  return [finding(id, 'warning', describe(listed(namesOf(nodes))), details)];
}

/** A restart must not meet timers with which sbd fails to start, or resets its node. */
const withRestart = (facts: CheckupFacts, step: string) => (): string =>
  joinSteps(adviseOnTimers(facts).beforeRestart, `${step}, ${RESTART_IN_TURN}.`);

const sbdMissing: CheckupRule = (facts) => {
  const [example] = listSbdNodes(facts);
  if (example === undefined) return [];
  const lacking = facts.examined.filter(({ observation }) => {
    const { processes, sbd, system } = observation;
    if (sbd.state === 'unreadable' || valueOf(processes)?.includes('corosync') !== true) return false;
    return valueOf(sbd)?.runs !== true || (valueOf(system)?.hasSystemd === true && valueOf(sbd)?.isEnabled !== true);
  });
  return warnOf(
    'sbd-inactive',
    lacking,
    (names) =>
      `The cluster uses sbd, but it is not both running and enabled on ${names}. A node without sbd does not reset itself.`,
    ({ runsSbd }) => (runsSbd ? 'sbd is running, but will not start with the next Corosync.' : 'sbd is not running.'),
    withRestart(
      facts,
      `Give the affected nodes the sbd settings and the drop-ins of sbd.service that ${example.name} has, run "systemctl enable sbd" there`,
    ),
  );
};

/** Device names may differ between nodes. The disks are compared by their UUIDs. */
const PER_NODE = ['SBD_DEVICE', 'SBD_WATCHDOG_DEV', 'SBD_OPTS'];

/** Copying a timeout from one node to another could break the timers that depend on it, so the advice names the values. */
function describeAlignment(facts: CheckupFacts, differing: readonly string[]): string {
  const nodes = listSbdNodes(facts);
  const { beforeRestart, startDelay, watchdog } = adviseOnTimers(facts);
  const setsWatchdog = watchdog !== '' && (differing.includes('SBD_WATCHDOG_TIMEOUT') || beforeRestart === watchdog);
  const steps = setsWatchdog ? watchdog : (differsInStartDelay(nodes) && startDelay) || beforeRestart;
  const rest = differing.filter((name) => !steps.includes(`${name}=`));
  return joinSteps(steps, rest.length === 0 ? '' : `Use the same ${listed(rest)} on all nodes, ${RESTART_IN_TURN}.`);
}

const settingsDiffer: CheckupRule = (facts) => {
  const nodes = listSbdNodes(facts);
  const differing = [...new Set(nodes.flatMap(({ details }) => Object.keys(details.settings)))].filter(
    (name) => !PER_NODE.includes(name) && new Set(nodes.map(({ details }) => details.settings[name])).size > 1,
  );
  return warnOf(
    'sbd-settings-differ',
    differing.length === 0 ? [] : nodes,
    () => `The nodes have different sbd settings: ${listed(differing)}.`,
    ({ details }) => `${differing.map((name) => `${name}=${details.settings[name] ?? '(not set)'}`).join(', ')}.`,
    () => describeAlignment(facts, differing),
  );
};

const ignoresPacemaker: CheckupRule = (facts) =>
  warnOf(
    'sbd-ignores-pacemaker',
    listSbdNodes(facts).filter(({ details }) => !isTrue(details.settings['SBD_PACEMAKER'], true)),
    (names) =>
      `sbd does not watch Pacemaker on ${names}, so it neither notices a lost quorum nor survives the loss of its disks.`,
    ({ details }) => `SBD_PACEMAKER is ${details.settings['SBD_PACEMAKER']}.`,
    withRestart(facts, 'Set SBD_PACEMAKER=yes'),
  );

const MAX_DISKS = 3;

const faultyDisks: CheckupRule = (facts) => {
  const nodes = listSbdNodes(facts).filter(({ details }) => details.disks.length > 0);
  const unreadableOn = ({ details }: SbdNode): string[] =>
    details.disks.flatMap(({ device, header }) => (header === null ? device : []));
  const describeDisks = ({ details }: SbdNode): string =>
    details.disks
      .map(({ header }) => `${header?.uuid} (watchdog ${header?.watchdogS} s, msgwait ${header?.msgwaitS} s)`)
      .sort()
      .join(', ');
  const readable = nodes.filter((node) => unreadableOn(node).length === 0);
  const areShared = new Set(readable.map(describeDisks)).size <= 1;
  const timeouts = readable.flatMap(({ sbd }) =>
    sbd.disks.map(({ msgwaitS, watchdogS }) => `${watchdogS} ${msgwaitS}`),
  );
  const [first] = readable;
  const newHeader = (): string => adviseOnTimers(facts).watchdog;
  const short = first && findShortMsgwait(first.sbd.disks);
  return [
    ...warnOf(
      'sbd-disk-unreadable',
      nodes.filter((node) => unreadableOn(node).length > 0),
      (names) => `The header of an sbd disk cannot be read on ${names}.`,
      (node) => `"sbd dump" fails for ${listed(unreadableOn(node))}.`,
      'Check the connection to the storage, and the path in SBD_DEVICE.',
    ),
    ...warnOf(
      'sbd-disks-differ',
      areShared && new Set(timeouts).size <= 1 ? [] : readable,
      () =>
        areShared
          ? 'The sbd disks have different timeouts in their headers.'
          : 'The nodes do not use the same sbd disks, so a fencing message may not reach its node.',
      (node) => `Its disks: ${describeDisks(node)}.`,
      areShared ? newHeader : withRestart(facts, 'Name the same disks in SBD_DEVICE on all nodes'),
    ),
    ...warnOf(
      'sbd-disk-count',
      nodes.filter(({ details }) => details.disks.length > MAX_DISKS),
      (names) => `sbd supports at most ${MAX_DISKS} disks, and has more on ${names}.`,
      ({ details }) => `SBD_DEVICE names ${details.disks.length} disks.`,
      withRestart(facts, 'Remove the surplus disks from SBD_DEVICE'),
    ),
    ...warnOf(
      'sbd-msgwait',
      first === undefined || short === undefined ? [] : [first],
      () =>
        'msgwait of an sbd disk is less than twice its watchdog timeout. A node may count as fenced while it still runs.',
      () =>
        `The header of ${short?.device} has msgwait ${short?.msgwaitS} s and a watchdog timeout of ${short?.watchdogS} s.`,
      newHeader,
    ),
  ];
};

const disklessQuorum: CheckupRule = (facts) => {
  const nodes = listSbdNodes(facts).filter(({ sbd }) => !sbd.hasDisk);
  const conf = nodes.find((node) => node.conf !== null)?.conf;
  if (typeof conf !== 'string') return [];
  const { nodelist, quorum } = model(parse(conf));
  const { witnessS } = fencingTimes({ conf });
  const lacksTieBreaker = nodelist.length % 2 === 0 && quorum.device === null && !quorum.autoTieBreaker;
  return [
    ...warnOf(
      'sbd-tie-breaker',
      lacksTieBreaker ? nodes.slice(0, 1) : [],
      () => 'sbd has no disk, and nothing breaks a tie. If half of the nodes fail, the watchdog resets the others too.',
      () => `corosync.conf lists ${nodelist.length} nodes, and has neither a QDevice nor auto_tie_breaker.`,
      `Add a node, or add a QDevice in the app, which names the timeouts to raise first. Or stop the cluster, and set "auto_tie_breaker: 1"${quorum.twoNode ? ' in place of "two_node: 1"' : ''} in the quorum section.`,
    ),
    ...warnOf(
      'sbd-qdevice-timeout',
      nodes.filter(({ sbd }) => distrustsQDevice(sbd.watchdogS, witnessS)),
      (names) =>
        `The watchdog timeout on ${names} is shorter than sync_timeout of the QDevice (${witnessS} s), so sbd assumes that quorum is lost.`,
      ({ sbd }) => `The watchdog timeout is ${sbd.watchdogS} s.`,
      () => adviseOnTimers(facts).watchdog,
    ),
  ];
};

const watchdogDevice: CheckupRule = (facts) => {
  const having = (state: SbdDetails['watchdog']): SbdNode[] =>
    listSbdNodes(facts).filter(({ details }) => details.watchdog === state);
  const deviceOf = ({ details }: SbdNode): string => details.settings['SBD_WATCHDOG_DEV'] || '/dev/watchdog';
  return [
    ...warnOf(
      'watchdog-missing',
      having('missing'),
      (names) => `The watchdog device of sbd does not exist on ${names}, so sbd will not start again.`,
      (node) => `${quote(deviceOf(node))} is not a character device.`,
      'Load the driver of the hardware watchdog, or softdog, and list it in /etc/modules-load.d.',
    ),
    ...warnOf(
      'watchdog-not-at-boot',
      having('softdog-until-reboot'),
      (names) => `softdog is not loaded at boot on ${names}, so sbd and Corosync may not start after a reboot.`,
      () => 'The module is loaded, but /etc/modules and modules-load.d do not list it.',
      'Run "echo softdog > /etc/modules-load.d/watchdog.conf" on the affected nodes.',
    ),
    ...warnOf(
      'watchdog-softdog',
      having('softdog'),
      (names) => `The watchdog on ${names} is softdog, which cannot reset a node whose kernel hangs.`,
      () => 'softdog is the only watchdog.',
      'Use a hardware watchdog, or the one of the hypervisor, if there is one.',
    ).map((found): Finding => ({ ...found, severity: 'info' })),
  ];
};

const startTimesOut: CheckupRule = (facts) =>
  warnOf(
    'sbd-start-timeout',
    listSbdNodes(facts).filter(({ sbd }) => outlastsStartTimeout(sbd.startDelayS, sbd.startTimeoutS)),
    (names) => `The cluster will not start again on ${names}: systemd gives up before SBD_DELAY_START has passed.`,
    ({ sbd }) => `sbd sleeps for ${sbd.startDelayS} s, and sbd.service times out after ${sbd.startTimeoutS} s.`,
    () => adviseOnTimers(facts).startTimeout,
  );

export const SBD_RULES = [
  sbdMissing,
  ignoresPacemaker,
  faultyDisks,
  disklessQuorum,
  watchdogDevice,
  startTimesOut,
  settingsDiffer,
];
