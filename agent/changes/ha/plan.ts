/**
 * Plans high availability (HA) for guests and services: which parts it has, which parts the plan adds, and what a person must
 * do first. Pure.
 */
import type { EngineStatus } from '../../core/engine/engine.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { isOn } from '../../core/guests/conf/properties.ts';
import type { Storage } from '../../core/guests/conf/storage-conf.ts';
import { SEE_STATUS } from '../../core/conf/repair-advice.ts';
import { possibleNodes } from '../../guests/ha/where-it-can-run.ts';
import { fencingKind, guestOf, type Configuration } from '../../core/pacemaker/configuration.ts';
import { whyNotOptions } from '../../core/pacemaker/fencing/device-options.ts';
import { devicesOf } from '../../core/pacemaker/fencing/node-devices.ts';
import { SOFTDOG_LIMIT, whyNoSoftdog } from '../../pacemaker/fencing/softdog.ts';
import type { SeenPacemaker } from '../../pacemaker/pacemaker.ts';
import { guestId, serviceId } from '../../core/pacemaker/written.ts';
import type { Check, PlannedStep } from '../../core/procedure.ts';
import { whyNotInHa, type Answers } from './ask-members.ts';
import type { FencingRequest, HaRequest, HaPlan } from './ha-requests.ts';
import type { HaName } from './names.ts';
import type { HaNodeFacts } from './node-part.ts';
import { acceptsSoftdog, planWatchdogs, type WatchdogWork } from './plan-watchdogs.ts';

export interface HaKnown {
  readonly status: EngineStatus;
  /** The cluster's corosync.conf. */
  readonly conf: string;
  /** Why the cluster cannot move to Corosync; null when it can, or runs on it. */
  readonly whyNoMove: string | null;
  readonly nodes: readonly HaNodeFacts[];
  readonly unreached: readonly { readonly node: string; readonly why: string }[];
  /** Null before Pacemaker runs. */
  readonly configuration: Configuration | null;
  readonly guests: readonly GuestFile[];
  readonly storages: readonly Storage[];
  /** Why a guest's storage is not proven to be shared, by its number. */
  readonly unproven?: ReadonlyMap<number, string>;
}

const pass = (id: string, title: string, detail: string): Check => ({ id, title, state: 'pass', detail });
const warn = (id: string, title: string, detail: string): Check => ({ id, title, state: 'warn', detail });
const fail = (id: string, title: string, detail: string): Check => ({ id, title, state: 'fail', detail });

/** The window has fields and buttons in place of the flags of the command. */
const failWithFlags = (id: string, title: string, detailInApp: string, flags: string): Check => ({
  ...fail(id, title, `${detailInApp} ${flags}`),
  detailInApp,
});

export function checkEngine({ engine }: Pick<EngineStatus, 'engine'>, whyNoMove: string | null): Check {
  const title = 'Corosync as the engine';
  if (engine === 'corosync') return pass('engine', title, 'The cluster runs on Corosync.');
  return whyNoMove === null
    ? warn(
        'engine',
        title,
        'Pacemaker requires Corosync, so the cluster is switched to Corosync first. Writes to /etc/pve pause for a moment.',
      )
    : fail(
        'engine',
        title,
        `Pacemaker requires Corosync, but the cluster cannot be switched to that engine: ${whyNoMove}`,
      );
}

export function checkVotes({ members, quorum }: Pick<EngineStatus, 'members' | 'quorum'>): Check {
  const title = 'Quorum survives a node failure';
  const voters = members.filter(({ votes }) => votes > 0).length;
  if (voters >= 3) return pass('votes', title, `${voters} nodes vote.`);
  if (quorum.witness !== undefined) return pass('votes', title, 'The cluster has a QDevice.');
  const text = `With ${voters === 1 ? 'only one voting node' : 'two nodes'} the cluster cannot survive a node failure. Add a node, or add a QDevice`;
  return { ...fail('votes', title, `${text} with "pvecm qdevice setup ADDRESS".`), detailInApp: `${text}.` };
}

const NO_FENCING =
  'An unresponsive node may still be running its guests. They can start elsewhere only after it has been fenced (reliably powered off or restarted): two running copies ' +
  'would corrupt the disk.';

export function checkFencing(
  configuration: Configuration | null,
  request: FencingRequest | null,
  nodes: readonly HaNodeFacts[],
): Check {
  const title = 'Fencing';
  const present = configuration === null ? 'none' : fencingKind(configuration);
  if (request === null) {
    const alone = present === 'devices' && configuration !== null ? withoutDevice(configuration, nodes) : [];
    if (alone.length > 0)
      return failWithFlags('fencing', title, `No fence device is configured for ${listed(alone)}.`, waysToFence(nodes));
    if (present !== 'none')
      return pass(
        'fencing',
        title,
        present === 'watchdog' ? 'Each node has a watchdog.' : 'Each node has a fence device.',
      );
    return failWithFlags('fencing', title, NO_FENCING, waysToFence(nodes));
  }
  if (request.kind === 'agent') {
    const named = Object.keys(request.nodeOptions);
    const stranger = named.find((name) => !nodes.some(({ node }) => node === name));
    if (stranger !== undefined) return fail('fencing', title, `There is no node ${stranger} in this cluster.`);
    const [unfit] = [request.options, ...Object.values(request.nodeOptions)].flatMap((one) => whyNotOptions(one) ?? []);
    if (unfit !== undefined) return fail('fencing', title, `The option ${unfit}.`);
    const without = nodes.filter(({ fenceAgents }) => !fenceAgents.includes(request.agent));
    return without.length === 0
      ? pass('fencing', title, `${request.agent} fences a failed node. Each device is tested before it is used.`)
      : warn(
          'fencing',
          title,
          `${request.agent} will be installed on ${listed(without)}, and each device will be tested.`,
        );
  }
  const bare = nodes.filter(({ hasWatchdog }) => !hasWatchdog);
  const [unable] = bare.flatMap(({ node, watchdog }) => {
    const why = whyNoSoftdog(watchdog);
    return why === null ? [] : ` ${node} ${why}.`;
  });
  if (bare.length > 0 && (unable !== undefined || !acceptsSoftdog(request, nodes)))
    return failWithFlags(
      'fencing',
      title,
      `${listed(bare)} ${bare.length === 1 ? 'has' : 'have'} no /dev/watchdog.${unable ?? ''}`,
      waysToFence(nodes),
    );
  const unsupervised = nodes.filter(({ supervision }) => supervision !== 'systemd');
  if (unsupervised.length > 0)
    return fail(
      'fencing',
      title,
      `sbd must be started with Corosync by systemd, but ${listed(unsupervised)} does not use systemd.`,
    );
  return warn('fencing', title, 'sbd is set up on each node, and resets a node that loses quorum.');
}

const withoutDevice = (configuration: Configuration, nodes: readonly HaNodeFacts[]): HaNodeFacts[] =>
  nodes.filter(({ node }) => devicesOf(configuration, node).length === 0);

/** The nodes of the ring on which Pacemaker does not take part. */
export const outsideHa = ({ members }: Pick<EngineStatus, 'members'>, nodes: SeenPacemaker['nodes']): string[] =>
  members.flatMap(({ name, state }) => {
    const known = nodes.find((one) => one.name.toLowerCase() === name?.toLowerCase())?.state ?? 'pending';
    return state === 'member' && (known === 'pending' || known === 'offline') ? (name ?? []) : [];
  });

/** Holds a running Pacemaker against the members of the cluster, of which it may not know all. */
export function checkMembers(
  { members }: Pick<EngineStatus, 'members'>,
  { configuration, nodes }: Pick<SeenPacemaker, 'configuration' | 'nodes'>,
  answers: Answers = new Map(),
): Check[] {
  const names = members.flatMap(({ name }) => name ?? []);
  const bare =
    fencingKind(configuration) === 'devices' ? names.filter((name) => devicesOf(configuration, name).length === 0) : [];
  const lacking = outsideHa({ members }, nodes);
  const title = 'Pacemaker on every node';
  return [
    bare.length === 0
      ? checkFencing(configuration, null, [])
      : failWithFlags(
          'fencing',
          'Fencing',
          `No fence device is configured for ${bare.join(', ')}.`,
          `Add --fence AGENT ${bare[0]}:OPTION=VALUE to "pvecm ha add".`,
        ),
    lacking.length === 0
      ? pass('nodes', title, 'All online nodes are known to Pacemaker.')
      : fail(
          'nodes',
          title,
          lacking.map((name) => whyNotInHa(name, answers.get(name), fencingKind(configuration))).join(' '),
        ),
  ];
}

const listed = (nodes: readonly HaNodeFacts[]): string => nodes.map(({ node }) => node).join(', ');

const offerOf = (nodes: readonly HaNodeFacts[]): PlannedHa['offer'] => ({
  agents: nodes[0]?.fenceAgents.filter((agent) => nodes.every((one) => one.fenceAgents.includes(agent))) ?? [],
  hasWatchdogs: nodes.length > 0 && nodes.every(({ hasWatchdog }) => hasWatchdog),
  hasSoftdog:
    nodes.some(({ hasWatchdog }) => !hasWatchdog) &&
    nodes.every(({ hasWatchdog, watchdog }) => hasWatchdog || whyNoSoftdog(watchdog) === null),
});

function waysToFence(nodes: readonly HaNodeFacts[]): string {
  const { agents: common, hasSoftdog, hasWatchdogs } = offerOf(nodes);
  const names = nodes.length === 0 || nodes.length > 4 ? ['NODE'] : nodes.map(({ node }) => node);
  const addresses = names.map((name) => `${name}:ip=ADDRESS`).join(' ');
  const ways = [
    ...(hasWatchdogs ? ['--fence watchdog'] : []),
    ...(hasSoftdog ? ['--fence softdog'] : []),
    `--fence fence_ipmilan username=NAME password= ${addresses}`,
  ];
  const others = common.length > 0 && common.length <= 8 ? ` The nodes have ${common.join(', ')}.` : '';
  return `Add ${ways.join(', or ')}.${others}${hasSoftdog ? ` ${SOFTDOG_LIMIT}` : ''}`;
}

function checkNodes({ nodes, status, unreached }: HaKnown): Check {
  const title = 'Pacemaker on every node';
  const away = status.members
    .filter(({ state }) => state !== 'member')
    .map(({ name, nodeId }) => name ?? `node ${nodeId}`);
  if (away.length > 0)
    return fail('nodes', title, `${away.join(', ')} is offline. It must be online or removed first. ${SEE_STATUS}`);
  const [first] = unreached;
  if (first !== undefined) return fail('nodes', title, first.why);
  const missing = nodes.filter(({ hasPacemaker }) => !hasPacemaker);
  const byHand = missing.find(({ whyByHand }) => whyByHand !== null);
  if (byHand !== undefined) return fail('nodes', title, `${byHand.node}: ${byHand.whyByHand ?? ''}`);
  return missing.length === 0
    ? pass('nodes', title, 'Pacemaker is installed on all nodes.')
    : warn('nodes', title, `Pacemaker is missing on ${listed(missing)} and will be installed there.`);
}

/** A guest or a service that HA is to manage. */
export type Item =
  | { readonly kind: 'guest'; readonly id: string; readonly guest: GuestFile; readonly nodes: readonly string[] | null }
  | { readonly kind: 'service'; readonly id: string; readonly unit: string };

export interface PlannedHa extends Required<HaPlan> {
  /** Guests and services that Pacemaker does not control yet. */
  readonly items: readonly Item[];
  /** Null when no node needs sbd set up. */
  readonly watchdogs: WatchdogWork | null;
}

export function planFrom(known: HaKnown, names: readonly HaName[], { fencing }: HaRequest): PlannedHa {
  const { configuration, nodes, status, whyNoMove } = known;
  const judged = names.map((name) => judge(known, name));
  const planned = planWatchdogs(known, fencing);
  const watchdogs = planned?.work ?? null;
  const checks = [
    checkEngine(status, whyNoMove),
    checkVotes(status),
    checkNodes(known),
    checkFencing(configuration, fencing, nodes),
    ...(planned === null ? [] : [planned.check]),
    ...judged.map(({ check }) => check),
  ];
  const items = judged.flatMap(({ item }) => (item === null ? [] : [item]));
  const isPossible = checks.every(({ state }) => state !== 'fail');
  const lacking = nodes.filter(({ hasPacemaker }) => !hasPacemaker);
  const isInstalled = lacking.length === 0 && configuration !== null;
  const step = (isNeeded: boolean, id: string, title: string, command: string | null): PlannedStep[] =>
    isNeeded ? [{ id, title, command }] : [];
  return {
    checks,
    isPossible,
    offer: offerOf(nodes),
    items,
    watchdogs,
    steps: [
      ...step(fencing?.kind === 'agent', 'ha-devices', 'Check that each device fences the correct node', null),
      ...step(status.engine !== 'corosync', 'ha-engine', 'Move the cluster to Corosync', 'pvecm move-engine corosync'),
      ...step(watchdogs !== null, 'ha-watchdog', 'Set up sbd, which feeds the watchdog', 'apt-get install sbd'),
      ...step(
        !isInstalled || fencing !== null || watchdogs !== null,
        'ha-install',
        lacking.length === 0
          ? 'Start Pacemaker on every node'
          : `Install Pacemaker on ${listed(lacking)}, and start it on every node`,
        'apt-get install pacemaker pacemaker-cli-utils',
      ),
      ...step(fencing !== null || watchdogs !== null, 'ha-fencing', 'Enable fencing in Pacemaker', null),
      ...step(
        items.length > 0,
        'ha-resources',
        `Add ${items.map(itemName).join(', ')} to Pacemaker`,
        'cibadmin --modify --allow-create --scope configuration',
      ),
    ],
  };
}

export const itemName = (item: Item): string =>
  item.kind === 'service' ? item.unit : `${item.guest.kind === 'vm' ? 'VM' : 'CT'} ${item.guest.vmid}`;

interface Judged {
  readonly check: Check;
  readonly item: Item | null;
}

function judge(known: HaKnown, name: HaName): Judged {
  return name.kind === 'guest' ? judgeGuest(known, name) : judgeService(known, name.unit);
}

function judgeService({ configuration, nodes }: HaKnown, unit: string): Judged {
  const id = serviceId(unit);
  const title = `The service ${unit}`;
  if (configuration?.primitives.some((one) => one.id === id) === true)
    return { check: pass(id, title, 'Pacemaker already manages it.'), item: null };
  const without = nodes.filter(({ missingServices }) => missingServices.includes(unit));
  return without.length > 0
    ? { check: fail(id, title, `systemd has no such service on ${listed(without)}.`), item: null }
    : {
        check: pass(
          id,
          title,
          'The service is installed on all nodes. Pacemaker runs it on one of them, and systemd no longer starts it.',
        ),
        item: { kind: 'service', id, unit },
      };
}

function judgeGuest(
  { configuration, guests, nodes: facts, status, storages, unproven }: HaKnown,
  { type, vmid }: Extract<HaName, { kind: 'guest' }>,
): Judged {
  const guest = guests.find((one) => one.vmid === vmid);
  const own = guest?.kind === 'container' ? 'ct' : 'vm';
  const id = guestId({ kind: own, vmid });
  const title = `${own === 'vm' ? 'VM' : 'CT'} ${vmid}`;
  if (guest === undefined)
    return { check: fail(id, `Guest ${vmid}`, 'No node has a guest with this VMID.'), item: null };
  if (type !== null && type !== own)
    return {
      check: fail(
        id,
        title,
        `${vmid} is a ${own === 'vm' ? 'virtual machine' : 'container'}: specify it as ${own}:${vmid}.`,
      ),
      item: null,
    };
  if (configuration?.primitives.some((one) => guestOf(one)?.vmid === vmid) === true)
    return { check: pass(id, title, 'Pacemaker already manages it.'), item: null };
  if (isOn(guest.conf.options.get('template')))
    return { check: fail(id, title, 'It is a template, which cannot be started.'), item: null };
  const all = status.members.flatMap(({ name }) => name ?? []);
  const { nodes, why } = possibleNodes(guest, storages, all);
  const unable = facts.find(({ cannotStart, node }) => nodes.includes(node) && cannotStart[vmid] !== undefined);
  if (unable !== undefined)
    return {
      check: fail(id, title, `${unable.node} would not be able to start the guest: ${unable.cannotStart[vmid]}.`),
      item: null,
    };
  if (unproven?.has(vmid) === true)
    return {
      check: fail(
        id,
        title,
        `The guest's storage could not be verified as shared, which HA requires: ${unproven.get(vmid)}.`,
      ),
      item: null,
    };
  if (why === null)
    return {
      check: pass(
        id,
        title,
        'Its disks are available on all nodes, so the guest is restarted on another node if its node fails.',
      ),
      item: { kind: 'guest', id, guest, nodes: null },
    };
  return {
    check: warn(
      id,
      title,
      nodes.length === 1
        ? `HA runs the guest only on ${guest.node}: ${why}. On another node the guest would start with outdated data. To avoid this, use shared storage (storage.cfg).`
        : `HA runs it on ${nodes.join(', ')} only: ${why}.`,
    ),
    item: { kind: 'guest', id, guest, nodes },
  };
}
