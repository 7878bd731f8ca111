/** Says what a change of the cluster means to HA, to its fence devices and to sbd. changes/ha/follow-members.ts carries it out. Pure. */
import { deviceOf, model, parse } from '../../core/conf/index.ts';
import { listed, nameOrId } from '../../core/conf/named-node.ts';
import { isTrue } from '../../core/conf/watchdogs/pacemaker-values.ts';
import { fencingKind, guestOf, isDevice, nameOfResource } from '../../core/pacemaker/configuration.ts';
import { devicesOf, fencingOfNewNode, ownDeviceOf } from '../../core/pacemaker/fencing/node-devices.ts';
import { restartRisk } from '../../core/conf/watchdogs/quorum-risk.ts';
import { isArmed, judgeSelfFencing, whyNotBeside, type SbdState } from '../../core/conf/watchdogs/self-fencing.ts';
import { quote, quoteAll } from '../../core/shell-word.ts';
import type { ChangeKind, ShapeChange } from '../../core/changes/dependents/change.ts';
import { follows, refuses, unconcernedBy, warns } from './dependent.ts';
import type { Answering, Dependent, Facts, HaFacts, Said } from './dependent.ts';

interface Ha extends HaFacts {
  /** The names of the guests and services that Pacemaker manages. */
  readonly managed: readonly string[];
  readonly isPaused: boolean;
}

const underHa =
  <Kind extends ChangeKind>(
    answer: (change: ShapeChange<Kind>, ha: Ha, facts: Facts) => Said[] | Promise<Said[]>,
  ): Answering<Kind> =>
  async (change, facts) => {
    const ha = await facts.ha();
    if (ha === null) return [];
    const { primitives, properties } = ha.configuration;
    const managed = primitives.filter((one) => !isDevice(one)).map(nameOfResource);
    return answer(change, { ...ha, managed, isPaused: isTrue(properties.get('maintenance-mode'), false) }, facts);
  };

const isActing = ({ isPaused, managed }: Ha): boolean => managed.length > 0 && !isPaused;
const some = (names: readonly string[]): string =>
  names.length > 4 ? `${names.length} guests and services` : names.join(', ');

/** Pacemaker would stop all resources, or fence the node. `what`: the event that takes Corosync away. */
function needsPause(what: string, ha: Ha): Said[] {
  if (ha.managed.length === 0) return [];
  return ha.isPaused
    ? warns('HA is in maintenance mode. Run "pvecm ha resume" after this change.')
    : refuses(
        `${what}, and Pacemaker manages ${some(ha.managed)} on it. Run "pvecm ha pause" first, and "pvecm ha resume" after the change.`,
      );
}

const silent = ({ self }: Facts): Said[] =>
  refuses(
    `HA is set up, but Pacemaker is not responding on ${self}. Start Pacemaker on that node, or make this change on a node where "pvecm ha status" works.`,
  );

const endsHa = ({ managed }: Ha): Said[] =>
  managed.length > 0
    ? refuses(`Pacemaker manages ${some(managed)} and needs Corosync: remove these resources with "pvecm ha remove".`)
    : warns('Pacemaker manages no resources. It is stopped on all nodes, and its fencing configuration is removed.');

/** With these votes the loss of one node ends the quorum, and HA recovers nothing. */
function tooFewVotes(ha: Ha, what: string, wayOut: string): Said[] {
  if (ha.managed.length === 0) return [];
  const harm = `${what}, HA cannot recover ${some(ha.managed)} when a node fails.`;
  return ha.isPaused ? warns(harm) : refuses(`${harm} ${wayOut} To continue anyway, run "pvecm ha pause" first.`);
}

async function removal({ after, nodes }: ShapeChange<'remove'>, ha: Ha, facts: Facts): Promise<Said[]> {
  const { configuration, seen } = ha;
  if (seen === null) return silent(facts);
  const names = nodes.map(({ name }) => name);
  const unclean = seen.nodes.find(({ name, state }) => names.includes(name) && state === 'unclean');
  if (unclean !== undefined && isActing(ha)) {
    const { name } = unclean;
    const wayOut = nodes.some((one) => one.name === name && one.state === 'member')
      ? 'The node is online and may be running its guests: start Pacemaker there, or power the node off.'
      : `If the fence device cannot fence the node, make sure that ${name} is powered off, not just unreachable. Then run "stonith_admin --confirm ${quote(name)}", which lets its guests start on other nodes immediately.`;
    return refuses(`Pacemaker has not fenced ${name} yet. Wait for this to finish. ${wayOut}`);
  }
  const bound = seen.resources.find(({ onlyOn }) => onlyOn?.every((node) => names.includes(node)) === true);
  if (bound !== undefined)
    return refuses(
      `Pacemaker runs ${bound.name} on that node, and no other node has the guest's disks: run "pvecm ha remove ${bound.name}" first.`,
    );
  const there = (await facts.guests()).filter(({ node }) => names.includes(node));
  const handedOver = (id: string, node: string): boolean =>
    !ha.isPaused &&
    nodes.some(({ name, state }) => name === node && state === 'member') &&
    seen.resources.some((one) => one.id === id && one.isManaged && one.state === 'running');
  const staying = configuration.primitives
    .filter((one) => there.some(({ node, vmid }) => guestOf(one)?.vmid === vmid && !handedOver(one.id, node)))
    .map(nameOfResource);
  if (staying.length > 0)
    return refuses(
      `HA has not moved ${listed(staying)} away from ${listed(names)} and would lose access to the guest configuration. Use HA to start each affected guest on another node, or run "pvecm ha remove ${quoteAll(staying)}".`,
    );
  const moves = follows(
    `Pacemaker moves its guests and services to other nodes, and removes ${listed(names)} from its configuration.`,
  );
  const voters = model(parse(after)).nodelist.filter(({ votes }) => votes > 0).length;
  if (voters >= 3 || (voters === 2 && deviceOf(after) !== null)) return moves;
  // A node that is away has no vote to lose, so its removal makes nothing worse.
  const isWorse = nodes.some(({ state }) => state === 'member');
  const wayOut =
    'Add another node first. Alternatively, if this removal follows immediately, add a QDevice: pvecm qdevice setup ADDRESS --force.';
  return [...moves, ...tooFewVotes({ ...ha, isPaused: ha.isPaused || !isWorse }, `Without ${listed(names)}`, wayOut)];
}

function renaming({ to }: ShapeChange<'rename-node'>, { seen }: Ha, facts: Facts): Said[] {
  if (seen === null) return silent(facts);
  const busy = seen.resources.find(({ state }) => /^(starting|stopping|moving)$/.test(state));
  if (busy !== undefined)
    return refuses(`Pacemaker is starting, stopping or moving ${busy.name}. Wait for this to finish.`);
  const away = facts.status.members.filter(({ state }) => state !== 'member').map(nameOrId);
  if (away.length > 0)
    return refuses(
      `Pacemaker must restart, and would then fence ${listed(away)}. Start that node first, or remove it.`,
    );
  return follows(
    `HA is in maintenance mode while Pacemaker restarts on all nodes. HA guests keep running, and HA rules are updated to refer to ${to}.`,
  );
}

/** Pacemaker knows a node by its name, and takes one with another name for a stranger. */
function conf({ after, before, restarts }: ShapeChange<'conf'>, ha: Ha): Said[] {
  if (restarts) return needsPause('Corosync restarts', ha);
  const next = model(parse(after)).nodelist;
  const renamed = model(parse(before)).nodelist.find(
    ({ name, nodeId }) => name !== null && next.some((one) => one.nodeId === nodeId && one.name !== name),
  );
  return renamed !== undefined && isActing(ha)
    ? refuses(
        `Pacemaker would lose track of ${renamed.name}. Run "pvecm rename-node" on a node where Pacemaker is running.`,
      )
    : [];
}

export const HA: Dependent = {
  id: 'ha',
  title: 'HA',
  to: {
    ...unconcernedBy('addresses', 'key'),
    upgrade: underHa(() =>
      follows(
        'Under systemd, Pacemaker keeps running. On a node without systemd it restarts, and moves its resources away first unless HA is paused.',
      ),
    ),
    // "conf" answers for the restart.
    ...unconcernedBy('rename-cluster'),
    conf: underHa(conf),
    join: underHa(({ names }, { seen }, facts) =>
      seen === null
        ? silent(facts)
        : follows(`Pacemaker starts on ${listed(names)} as soon as fencing is set up there.`),
    ),
    remove: underHa(removal),
    dissolve: underHa((_change, ha) => endsHa(ha)),
    'leave-alone': underHa((_change, { managed }) =>
      managed.length === 0
        ? follows('Pacemaker stops on this host, and its configuration is deleted.')
        : warns(
            `Pacemaker and all its resources stop on this host. Do not start the following here, because the cluster continues to manage them: ${some(managed)}.`,
          ),
    ),
    engine: underHa(({ to }, ha) => (to === 'corosync' ? [] : endsHa(ha))),
    'rename-node': underHa(renaming),
    'edit-nodes': underHa(({ added, removed }, ha) => {
      const names = [...added, ...removed];
      if (names.length === 0) return [];
      const harm = `Adding or removing ${listed(names)} by editing corosync.conf does not update Pacemaker.`;
      return isActing(ha)
        ? refuses(`${harm} Use "pvecm add" and "pvecm delnode", or run "pvecm ha pause" first.`)
        : warns(`${harm} See "pvecm ha status" afterwards.`);
    }),
    // Pacemaker ends with a Corosync that has failed, and this restart is the repair.
    restart: underHa((_change, ha) => (ha.seen === null ? [] : needsPause('Corosync restarts', ha))),
    qdevice: underHa(({ host }, ha, { status }) =>
      host !== null || status.members.filter(({ votes }) => votes > 0).length >= 3
        ? []
        : tooFewVotes(ha, 'Without the QDevice', 'Add a third node first.'),
    ),
    bridge: underHa(({ cards }, ha) =>
      needsPause(`This change interrupts the network on ${listed(Object.keys(cards))}`, ha),
    ),
  },
};

async function deviceOfNewNode(name: string, ha: Ha, facts: Facts): Promise<Said[]> {
  const members = facts.status.members.flatMap((one) => one.name ?? []);
  const fencing = await fencingOfNewNode(ha.configuration, name, members, (device) => facts.tryDevice(device));
  if (fencing.kind === 'new')
    return follows(`${name} is assigned a ${fencing.device.agent} fence device, like the other nodes.`);
  const faults = fencing.faults.join('; ');
  if (fencing.kind === 'present') {
    const works = `The fence device ${fencing.id} for ${name} is responding.`;
    return faults === '' ? follows(works) : warns(`${works} Pacemaker may try another fence device first: ${faults}.`);
  }
  const agent = ha.configuration.primitives.find(isDevice)?.agent.replace('stonith:', '');
  const lack = `${name} needs a fence device of its own${faults === '' ? '' : `: ${faults}`}.`;
  const give = `"pvecm ha add --fence ${agent} ${name}:OPTION=VALUE"`;
  return isActing(ha)
    ? refuses(
        `${lack} HA cannot recover resources while it cannot fence a node. Run "pvecm ha pause", join ${name}, add its fence device with ${give}, and run "pvecm ha resume".`,
      )
    : warns(`${lack} After the join, run ${give} to add the device and start Pacemaker on the new node.`);
}

const withDevices = <Kind extends ChangeKind>(answer: Parameters<typeof underHa<Kind>>[0]): Answering<Kind> =>
  underHa((change, ha, facts) => (fencingKind(ha.configuration) === 'devices' ? answer(change, ha, facts) : []));

export const FENCE_DEVICES: Dependent = {
  id: 'fence-devices',
  title: 'Fence devices',
  to: {
    // A device has an address of its own, which is none of the ring.
    ...unconcernedBy('addresses', 'bridge', 'conf', 'dissolve', 'engine', 'key', 'rename-cluster'),
    ...unconcernedBy('restart', 'upgrade', 'qdevice'),
    // HA answers for these edits.
    ...unconcernedBy('edit-nodes'),
    join: withDevices<'join'>(async ({ names }, ha, facts) =>
      (await Promise.all(names.map((name) => deviceOfNewNode(name, ha, facts)))).flat(),
    ),
    remove: withDevices<'remove'>(({ nodes }, { configuration }) =>
      nodes.flatMap(({ name }) =>
        ownDeviceOf(configuration, name) ? follows(`The fence device of ${name} is removed.`) : [],
      ),
    ),
    'leave-alone': withDevices<'leave-alone'>(({ as }, { configuration }, { self }) =>
      as === 'member' && devicesOf(configuration, self).length > 0
        ? warns(`The cluster may reset this host through its fence device until ${self} is removed from the cluster.`)
        : [],
    ),
    'rename-node': withDevices<'rename-node'>(async ({ from, to }, { configuration }, facts) => {
      const device = ownDeviceOf(configuration, from);
      const foreign = devicesOf(configuration, from).find(({ id }) => id !== device?.id);
      if (foreign !== undefined)
        return refuses(
          `The device ${foreign.id} was not created by Ringmaster and would not recognize the name ${to}. Replace it with "pvecm ha add --fence" first.`,
        );
      if (device === null) return [];
      const tried = await facts.tryDevice(device);
      return tried.ok
        ? follows(
            `The fence device of ${from} is reassigned to the new node name ${to} and still controls the same server.`,
          )
        : refuses(
            `The fence device of ${from} must work before the node is renamed, but ${tried.error}. Fix it first.`,
          );
    }),
  },
};

/** Only the advice for an armed sbd needs the CIB, and a refusal must not depend on reading it. */
const readCibBeside = async (sbd: SbdState | null, facts: Facts) =>
  isArmed(sbd) ? (await facts.ha().catch(() => null))?.configuration : undefined;

/** `harm`: a sentence that says how a node would lose its quorum. */
async function besideSbd(facts: Facts, harm: string): Promise<Said[]> {
  const sbd = await facts.sbd();
  const refusal = whyNotBeside(sbd, harm, await readCibBeside(sbd, facts));
  return refusal === null ? [] : refuses(refusal);
}

export const SBD: Dependent = {
  id: 'sbd',
  title: 'sbd',
  to: {
    // "conf" answers for these, by their effect on the votes and the timeouts.
    ...unconcernedBy('addresses', 'edit-nodes', 'remove', 'rename-cluster', 'qdevice'),
    // An upgrade leaves Corosync running.
    ...unconcernedBy('upgrade'),
    conf: async (step, facts) => {
      const sbd = await facts.sbd();
      const nodes = [{ node: facts.self, sbd }];
      const cib = await readCibBeside(sbd, facts);
      const { refusal, warnings } = judgeSelfFencing(facts.status, step, { keeper: 'agent', nodes, cib });
      return refusal === null ? warnings.flatMap(warns) : refuses(refusal);
    },
    join: underHa(({ names }, { configuration }) =>
      fencingKind(configuration) === 'watchdog'
        ? follows(
            `sbd is set up on ${listed(names)} with the same timeout as on the other nodes. It requires /dev/watchdog or softdog.`,
          )
        : [],
    ),
    'rename-node': underHa((_change, _ha, facts) => besideSbd(facts, 'Pacemaker must restart on all nodes.')),
    dissolve: (_change, facts) => besideSbd(facts, 'The nodes that stop last would lose quorum.'),
    // The Corosync of a removed node has stopped already.
    'leave-alone': ({ as }, facts) =>
      as === 'removed' ? [] : besideSbd(facts, 'sbd would reset this node when Corosync stops.'),
    engine: ({ to }, facts) => (to === 'corosync' ? [] : besideSbd(facts, 'Corosync would stop on all nodes.')),
    // Corosync knows one key only, and that stage has no rollback.
    key: (_change, facts) =>
      facts.status.engine === 'corosync'
        ? besideSbd(
            facts,
            'A new key may cause a loss of quorum: a node that misses the reload cannot communicate with the others.',
          )
        : [],
    restart: (_change, facts) => {
      const risk = restartRisk(facts.status, facts.conf, facts.status.localNode);
      return risk === null ? [] : besideSbd(facts, `The other nodes would lose quorum without this node: ${risk}.`);
    },
    bridge: ({ cards }, facts) =>
      besideSbd(facts, `Quorum is lost on ${listed(Object.keys(cards))} while the network is interrupted.`),
  },
};
