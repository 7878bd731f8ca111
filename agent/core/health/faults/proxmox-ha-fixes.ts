/** The remedies for the HA of Proxmox VE. None of them kills an HA service, because watchdog-mux would then reset the node. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { quote } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { listReplicating } from '../cluster/guest-owners.ts';
import type { PlacedService } from '../cluster/ha-placement.ts';
import type { HaScene } from '../cluster/ha-scene.ts';
import { listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { haOf } from '../cluster/proxmox-ha.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { listLocalNodes } from './local-mode.ts';
import { listUnmaskSteps } from './pmxcfs-fixes.ts';

const HA_UNITS = ['pve-ha-crm', 'pve-ha-lrm'];

/** The HA services want pve-cluster, which wants Corosync. Only on a member with /etc/pve does that start nothing else. */
const listWorking = (facts: Facts): LiveNode[] =>
  listProxmoxNodes(facts).filter(
    ({ observation, state }) => state === 'member' && observation.pmxcfs.state === 'known',
  );

/** Any working node can run ha-manager. The source of the HA status changes with each reading, and a plan must stay the same. */
const chooseRunner = (facts: Facts, { source }: HaScene): string => (listReplicating(facts)[0] ?? source).name;

/** Enabling a unit that is enabled changes nothing, and a plain start would not last beyond the next boot. */
const listStartSteps = (node: LiveNode): FixStep[] => [
  ...listUnmaskSteps(node, ['watchdog-mux', ...HA_UNITS]),
  {
    node: node.name,
    title: 'Start the HA services, now and at boot',
    command: `systemctl enable --now ${HA_UNITS.join(' ')}`,
  },
];

/** Administrators stop the HA services before work on the network, to keep the watchdogs closed. */
const confirmEnd = (names: readonly string[]): string =>
  `No maintenance is in progress on ${listed(names)}. Once HA is running, the watchdog resets a node that loses quorum.`;

/** Null unless HA could start guests twice, because a node is in local mode. */
function waitForLocalNodes(facts: Facts): Remedy | null {
  const names = listLocalNodes(facts).map(({ name }) => name);
  if (names.length === 0) return null;
  return {
    text: 'The repair starts the HA manager when it ends the local mode.',
    doNot: `Do not start the HA services while pmxcfs is running in local mode on ${listed(names)}.`,
  };
}

export function startHaServices(facts: Facts, names: readonly string[], text: string): Remedy {
  const waiting = waitForLocalNodes(facts);
  if (waiting !== null) return waiting;
  const nodes = listWorking(facts).filter(({ name }) => names.includes(name));
  if (nodes.length === 0) return { text };
  return { text, steps: nodes.flatMap(listStartSteps), confirmation: confirmEnd(nodes.map(({ name }) => name)) };
}

const DO_NOT_KILL = 'Do not kill the process, because the watchdog would reset the node.';

/** The stop command waits for an hour for a process that is suspended (stop_wait_time in Service/pve_ha_lrm.pm). */
export const restartLrm = (node: string): Remedy => ({
  text: `Check the log of pve-ha-lrm on ${node} for a hung task or storage. Guests keep running during a restart.`,
  doNot: DO_NOT_KILL,
  command: 'journalctl -b -u pve-ha-lrm -n 20',
  steps: [
    { node, title: 'Resume pve-ha-lrm if it is suspended', command: 'systemctl kill --signal=CONT pve-ha-lrm' },
    { node, title: 'Restart pve-ha-lrm', command: 'systemctl restart pve-ha-lrm' },
  ],
});

/** A CRM that hangs keeps its lock and its watchdog, so no other one takes over before its node is reset. */
const restartCrm = (node: string): Remedy => ({
  text: `pve-ha-crm is running on ${node}, but has stopped writing its status. If it hangs, the watchdog resets ${node} a minute after its last round. Guests keep running during a restart.`,
  doNot: DO_NOT_KILL,
  command: 'journalctl -b -u pve-ha-crm -n 20',
  steps: [
    { node, title: 'Resume pve-ha-crm if it is suspended', command: 'systemctl kill --signal=CONT pve-ha-crm' },
    { node, title: 'Restart pve-ha-crm', command: 'systemctl restart pve-ha-crm' },
  ],
  averts: 'reset',
});

export function startManager(facts: Facts, { crms, isTakingOver, manager: { master = '' } }: HaScene): Remedy {
  const waiting = waitForLocalNodes(facts);
  if (waiting !== null) return waiting;
  if (isTakingOver)
    return {
      text: `The manager was on ${master}. Another node takes over when its lock expires, two minutes after the failure. No action is needed.`,
      command: 'ha-manager status',
    };
  const isArmed = (node: LiveNode): boolean => node.name === master && haOf(node)?.isWatchdogArmed === true;
  if (crms.includes(master) && listReplicating(facts).some(isArmed)) return restartCrm(master);
  const stopped = facts.nodes.flatMap(({ name }) => (crms.includes(name) ? [] : name));
  const wait = 'A new manager may wait two minutes for the lock of the old one.';
  const remedy = startHaServices(facts, stopped, `At least one node must run pve-ha-crm. ${wait}`);
  return remedy.steps
    ? remedy
    : { text: `Check the log of pve-ha-crm on each node. ${wait}`, command: 'ha-manager status' };
}

/**
 * A node that loses quorum while HA is disarmed is not reset. After "disarm-ha ignore" its guests are not frozen either, so the armed
 * manager would start them a second time.
 */
export function armHa(facts: Facts, ha: HaScene): Remedy {
  const { manager } = ha;
  const exposed = facts.cluster.nodes.filter(
    ({ name, state }) =>
      state !== 'member' && manager.services.some((service) => service.node === name && service.state !== 'freeze'),
  );
  const names = exposed.map(({ name }) => name);
  if (exposed.some(({ isOn, state }) => isOn === true || state !== 'absent'))
    return {
      text: `Before you arm HA, bring ${listed(names)} back into the cluster or switch off the power there. Otherwise HA starts the guests a second time.`,
      needsAbsentNodes: true,
    };
  const working = listWorking(facts);
  const stopped = working.filter(
    (node) => haOf(node)?.runsLrm === false || valueOf(node.observation.units)?.['pve-ha-crm']?.state === 'inactive',
  );
  const arm = { node: chooseRunner(facts, ha), title: 'Arm HA', command: 'ha-manager crm-command arm-ha' };
  const poweredOff = names.length === 0 ? '' : ` ${listed(names)} ${isOrAre(names)} powered off.`;
  return {
    text: 'Arm HA when maintenance is finished.',
    steps: [...stopped.flatMap(listStartSteps), ...(manager.disarm === null ? [] : [arm])],
    confirmation: confirmEnd(['any node']) + poweredOff,
  };
}

/** The manager thaws a guest only when the LRM of its node reports the mode "active" (manage in src/PVE/HA/Manager.pm). */
export const endMaintenance = (facts: Facts, ha: HaScene, name: string): Remedy => ({
  text: `HA neither starts nor recovers these guests until ${name} leaves maintenance mode.`,
  steps: [
    {
      node: chooseRunner(facts, ha),
      title: `End the maintenance mode of ${name}`,
      command: `ha-manager crm-command node-maintenance disable ${quote(name)}`,
    },
  ],
  confirmation: `The maintenance of ${name} is finished, and HA may move guests back to it.`,
});

export const restoreConfiguration = (sid: string): Remedy => ({
  text: 'Restore its configuration from a backup. If the guest was deleted on purpose, remove it from HA.',
  commands: [`ha-manager remove ${quote(sid)}`],
});

/** In the error state, HA accepts no request but "disabled" (ha-manager(1), "Error Recovery"). */
function listRetrySteps(node: string, { sid, wanted }: PlacedService): FixStep[] {
  const wait = `until ha-manager status | grep -q ${quote(`^service ${sid} (.*, disabled)`)}; do sleep 2; done`;
  return [
    { node, title: `Clear the error of ${sid}`, command: `ha-manager set ${quote(sid)} --state disabled` },
    { node, title: `Wait until HA has disabled ${sid}`, command: `timeout 120 sh -c ${quote(wait)}` },
    {
      node,
      title: `Request the state "${wanted}" again`,
      command: `ha-manager set ${quote(sid)} --state ${quote(wanted)}`,
    },
  ];
}

/** `error`: that of the task, if it is known. A backup or snapshot that is interrupted leaves its lock (check_lock in AbstractConfig.pm). */
function adviseOnError(services: readonly PlacedService[], toolError: string | undefined): string {
  if (toolError === undefined) return 'Find the cause in the log of pve-ha-lrm or in the task log, and correct it.';
  const [, kind, lock] = /\b(VM|CT) is locked \(([\w-]+)\)/.exec(toolError) ?? [];
  if (lock === undefined) return 'Correct the cause of this error.';
  const commands = services.map(({ sid }) => `"${kind === 'VM' ? 'qm' : 'pct'} unlock ${sid.slice('vm:'.length)}"`);
  return `If the task that set the lock "${lock}" is no longer running, run ${listed(commands)} on ${services[0]?.node}.`;
}

/** Without a manager the guests would stay disabled. On a node that is only cut off they may still run, with the watchdog closed. */
export function retryGuests(facts: Facts, ha: HaScene, services: readonly PlacedService[], error?: string): Remedy {
  const text = `${adviseOnError(services, error)} HA does not try again by itself.`;
  const away = services.flatMap(({ node }) =>
    node === null || facts.nodes.some(({ name, state }) => name === node && state === 'member') ? [] : node,
  );
  if (away.length > 0)
    return { text: `${text} First bring ${listed([...new Set(away)])} back into the cluster.`, needsAbsentNodes: true };
  if (ha.isDisarmed || !ha.hasManager)
    return { text: `${text} HA must be armed and have a manager to clear the error.` };
  return {
    text,
    steps: services.flatMap((service) => listRetrySteps(chooseRunner(facts, ha), service)),
    confirmation: `The cause of the error is corrected, and HA may shut down ${listed(services.map(({ sid }) => sid))} if still running.`,
  };
}

export const startWatchdogMux = (nodes: readonly LiveNode[]): Remedy => ({
  text: 'The HA services start watchdog-mux at boot. If it fails again, check the watchdog module in /etc/default/pve-ha-manager.',
  steps: nodes.flatMap((node) => [
    ...listUnmaskSteps(node, ['watchdog-mux']),
    { node: node.name, title: 'Start watchdog-mux', command: 'systemctl start watchdog-mux' },
  ]),
});
