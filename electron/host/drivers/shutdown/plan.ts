/** Plans the shutdown of a whole cluster: its checks, and the steps that node-scripts/shutdown.sh takes. Pure. */
import { listed, listNames } from '../../../../agent/core/conf/named-node.ts';
import { counted, isOrAre } from '../../../../agent/core/counted.ts';
import type { Result } from '../../../../agent/core/result.ts';
import { guestName } from '../../../../agent/core/rolling/facts.ts';
import { formatUnlock, HARMLESS_LOCKS, isLeftOver } from '../../../../agent/core/tool-output/guest-locks.ts';
import type { Check, GuestView, PlannedHostStep, ProcedurePlan, ShutdownRequest } from '../../api.ts';
import type { ProxmoxDisarming } from '../adopted/active-ha.ts';
import type { Features } from '../driver.ts';
import type { NodeFacts } from './facts.ts';
import { describeNeeds, type NamedRules } from './start-needs.ts';

/** With quorum, the start waits this long for missing nodes, and as long again for storage. */
export const WAIT_MINUTES = 15;

export interface ShutdownNode extends NodeFacts {
  readonly name: string;
  readonly nodeId: number;
  readonly hostId: string;
}

export interface ShutdownFacts {
  readonly cluster: string;
  readonly kind: Features['shutdown']['kind'];
  /** The online nodes that have answered. */
  readonly nodes: readonly ShutdownNode[];
  readonly offline: readonly string[];
  /** Sentences that forbid any shutdown now. */
  readonly obstacles: readonly string[];
  /** How HA of Proxmox VE is disarmed, or null without HA. */
  readonly disarming: Result<ProxmoxDisarming | null, string>;
  readonly running: readonly Pick<GuestView, 'kind' | 'name' | 'vmid'>[];
  readonly rules: NamedRules;
}

export const usesPacemaker = ({ nodes }: ShutdownFacts): boolean => nodes.some(({ pacemaker }) => pacemaker !== null);

/** A flag that the administrator has set, or may have set, is left alone. */
export const setsNoout = ({ ceph }: NodeFacts): boolean => ceph?.hasNoout.ok === true && !ceph.hasNoout.value;

/** The startup orders that occur, lowest first. The guests without one form a further step. */
export const listOrders = ({ nodes }: ShutdownFacts): number[] =>
  [...new Set(nodes.flatMap(({ guests }) => guests.flatMap(({ startup }) => startup.order ?? [])))].sort(
    (a, b) => a - b,
  );

/** The job starts these after the boot. pcs enables nothing at boot, and our agent starts its Corosync itself. */
export const listBootUnits = ({ kind }: ShutdownFacts, { disabledUnits }: NodeFacts): string[] =>
  disabledUnits.flatMap(({ isMasked, unit }) =>
    isMasked || (kind === 'agent' && unit.startsWith('corosync')) ? [] : unit,
  );

function listPacemakerObstacles(facts: ShutdownFacts): string[] {
  if (facts.kind !== 'pacemaker' && !usesPacemaker(facts)) return [];
  const without = facts.nodes.filter(({ pacemaker }) => pacemaker === null);
  const status = facts.nodes[0]?.pacemaker;
  if (without.length > 0 || !status) return [`Pacemaker is not running on ${listNames(without)}. Start it first.`];
  if (status.isPaused) return ['Pacemaker is in maintenance mode, and would stop no resource. End that first.'];
  if (status.stopsAll) return ['The cluster property stop-all-resources is set. Remove it first.'];
  const unclean = status.nodes.filter(({ state }) => state === 'unclean');
  const stuck = status.resources.flatMap(({ id, isManaged, state }) =>
    state === 'blocked' || (!isManaged && state !== 'stopped') ? id : [],
  );
  return [
    ...(unclean.length > 0 ? [`Pacemaker is waiting for the fencing of ${listNames(unclean)}.`] : []),
    ...(stuck.length > 0
      ? [`Pacemaker cannot stop ${listed(stuck)}, which ${isOrAre(stuck)} unmanaged or blocked. Fix that first.`]
      : []),
  ];
}

/** `isRisk`: the guest may not shut down cleanly, or not start again. */
function listLocks({ nodes, running }: ShutdownFacts): { text: string; advice?: string; isRisk: boolean }[] {
  return nodes.flatMap(({ locks, name: node }) =>
    locks.flatMap((found) => {
      const { isStale, lock, vmid } = found;
      const guest = running.find((known) => known.vmid === vmid);
      const name = guest === undefined ? `Guest ${vmid}` : guestName(guest);
      if (lock === 'backup' && !isStale)
        return {
          text: `The backup of ${name.replace('Guest', 'guest')} is stopped, and leaves no archive.`,
          isRisk: false,
        };
      if (guest === undefined) return [];
      if (!isStale)
        return {
          text: `${name} is locked by a running task (${lock}).`,
          advice: 'Wait for the end of the task: a shutdown with a time limit interrupts it.',
          isRisk: true,
        };
      if (!isLeftOver(found)) return [];
      const isHarmless = HARMLESS_LOCKS.includes(lock);
      const effect = isHarmless
        ? 'It shuts down cleanly, and the start removes the lock.'
        : `It shuts down cleanly, but will not start again, because its disks may be incomplete. Check them, and run "${formatUnlock(found)}" on ${node}.`;
      return { text: `${name} has a stale lock (${lock}). ${effect}`, isRisk: !isHarmless };
    }),
  );
}

/** The nodes that share a masked unit share its sentence. */
function describeMasked({ nodes }: ShutdownFacts): string[] {
  const masked = nodes.flatMap(({ disabledUnits, name }) =>
    disabledUnits.flatMap(({ isMasked, unit }) => (isMasked ? { name, unit } : [])),
  );
  return [...Map.groupBy(masked, ({ unit }) => unit)].map(
    ([unit, on]) =>
      `${unit} is masked on ${listNames(on)}, and will not start again. Run "systemctl unmask ${unit}" there.`,
  );
}

/** A shutdown with a time limit may be for a failing UPS, so these only warn then. */
function listRisks(facts: ShutdownFacts): string[] {
  const locks = listLocks(facts).filter(({ isRisk }) => isRisk);
  const noout = facts.nodes.flatMap(({ ceph, name }) =>
    ceph?.hasNoout.ok === false ? { name, error: ceph.hasNoout.error } : [],
  );
  return [
    ...[...Map.groupBy(locks, ({ advice }) => advice)].flatMap(([advice, same]) => [
      ...same.map(({ text }) => text),
      ...(advice === undefined ? [] : [advice]),
    ]),
    ...[...Map.groupBy(noout, ({ error }) => error)].map(
      ([error, on]) => `${listNames(on)} cannot set noout in Ceph. ${error}`,
    ),
    ...describeMasked(facts),
  ];
}

const needsOf = ({ kind, nodes, offline, rules }: ShutdownFacts) =>
  describeNeeds(kind, rules, offline, nodes[0]?.fences === true);

function listChecks(facts: ShutdownFacts, { killAfterS }: ShutdownRequest): Check[] {
  const { disarming, obstacles } = facts;
  const check = (id: string, title: string, state: Check['state'], sentences: readonly string[]): Check[] =>
    sentences.length === 0 ? [] : [{ id, title, state, detail: sentences.join(' ') }];
  const refusals =
    obstacles.length > 0 ? obstacles : [...(disarming.ok ? [] : [disarming.error]), ...listPacemakerObstacles(facts)];
  if (refusals.length > 0) return check('ready', 'The cluster cannot be shut down now', 'fail', refusals);
  const { isBlocked, warnings } = needsOf(facts);
  const locks = listLocks(facts).flatMap(({ isRisk, text }) => (isRisk ? [] : text));
  return [
    ...check('risks', 'The shutdown may not be clean', killAfterS === null ? 'fail' : 'warn', listRisks(facts)),
    ...check('locks', 'Guests are locked', 'warn', locks),
    ...check(
      'offline',
      isBlocked ? 'The cluster will not start by itself' : 'Offline nodes take no part',
      'warn',
      warnings,
    ),
  ];
}

function listNotes(facts: ShutdownFacts, { killAfterS }: ShutdownRequest): string[] {
  const { kind, nodes, rules, running } = facts;
  const { containers = {}, nodes: known = [] } = nodes[0]?.pacemaker ?? {};
  const remotes = known.filter(
    ({ name, nodeId, state }) => nodeId === null && state !== 'offline' && !(name in containers),
  );
  const disabled = nodes.filter((node) => listBootUnits(facts, node).length > 0);
  const resources = (nodes[0]?.pacemaker?.resources ?? []).filter((one) => !one.isFenceDevice && one.nodes.length > 0);
  const limit =
    killAfterS === null
      ? 'If a guest does not stop, the nodes wait for your decision.'
      : `A guest that has not stopped after ${killAfterS} s is powered off.`;
  const ofGuests = `The nodes shut down ${counted(running.length, 'guest')} in reverse startup order. ${limit} `;
  const ofResources = `Pacemaker stops ${kind === 'pacemaker' ? counted(resources.length, 'resource') : 'the HA services'} in the order of its constraints. If a stop fails, the nodes ${killAfterS === null ? 'wait for you' : `power off after ${killAfterS} s`}. `;
  const stopping =
    kind === 'pacemaker'
      ? `${ofResources}Anything that Pacemaker does not manage ends with its node. `
      : `${running.length > 0 ? ofGuests : ''}${resources.length > 0 ? ofResources : ''}`;
  return [
    `${stopping}The nodes then power off, even if this app has lost its connection.`,
    ...(remotes.length > 0
      ? [`The remote nodes stay on: ${listNames(remotes)}. They must be running at the start.`]
      : []),
    `At their next boot, the nodes start what was running and resume HA, even if nobody opens this app. Once they have quorum, they wait up to ${WAIT_MINUTES} minutes for missing nodes, and as long for storage.`,
    [
      needsOf(facts).note,
      disabled.length > 0
        ? `The nodes also start the cluster services that are not enabled at boot on ${listNames(disabled)}.`
        : '',
    ]
      .join(' ')
      .trim(),
    `Switch off ${rules.qdevice !== null ? 'the QDevice, ' : ''}external storage and switches after the nodes, and switch them on first.`,
  ].filter((note) => note !== '');
}

function listSteps(facts: ShutdownFacts): PlannedHostStep[] {
  const { kind, disarming, nodes, running } = facts;
  const steps: PlannedHostStep[] = [];
  const add = (title: string, command: string | null, on = nodes): void =>
    void steps.push({
      id: `${steps.length}`,
      title,
      command,
      where: on.length === nodes.length ? 'all nodes' : listNames(on),
    });
  const first = nodes.slice(0, 1);
  const method = disarming.ok ? disarming.value : null;
  const hasPacemaker = usesPacemaker(facts);
  const orderOf = new Map(nodes.flatMap(({ guests }) => guests.map(({ startup, vmid }) => [vmid, startup.order])));
  const groups = [...listOrders(facts), null]
    .map((order) => running.filter(({ vmid }) => (orderOf.get(vmid) ?? null) === order).map(guestName))
    .filter((group) => group.length > 0);
  const flagging = nodes.filter(setsNoout);
  const monitors = nodes.filter(({ ceph }) => ceph?.isMonitor);
  const others = nodes.filter((node) => !monitors.includes(node));

  if (kind !== 'pacemaker') add('Stop backups, and wait for other tasks', null);
  if (method === 'proxmox') add('Disarm HA', 'ha-manager crm-command disarm-ha ignore', first);
  if (method === 'proxmox-services') {
    add('Make HA ignore its resources', 'ha-manager set SID --state ignored', first);
    add('Stop the HA services', 'systemctl stop pve-ha-lrm; systemctl stop pve-ha-crm');
  }
  if (hasPacemaker && kind === 'agent') add('Pause HA', 'crm_attribute --name maintenance-mode --update true', first);
  add('Record what is running, and hold the starts at the next boot', null);
  for (const group of groups.toReversed()) add(`Shut down ${listed(group)}`, null);
  if (hasPacemaker) add('Stop all resources', 'crm_attribute --name stop-all-resources --update true', first);
  if (flagging.length > 0) add('Set noout in Ceph', 'ceph osd set noout', flagging);
  if (hasPacemaker) add('Stop Pacemaker', 'systemctl stop pacemaker');
  if (kind === 'pacemaker') add('Stop pcsd, if it is running', 'systemctl stop pcsd pcsd-ruby');
  for (const group of [others, monitors]) if (group.length > 0) add('Power off', 'systemctl poweroff', group);
  add('After the next boot, wait for all nodes', null);
  if (hasPacemaker) add('Start Pacemaker', 'systemctl start pacemaker');
  if (flagging.length > 0) add('Unset noout in Ceph', 'ceph osd unset noout', flagging);
  if (hasPacemaker)
    add('Start the resources on their former nodes', 'crm_attribute --name stop-all-resources --delete', first);
  if (groups.length > 0) add('Start the guests that were running, in startup order', null);
  if (method === 'proxmox') add('Arm HA', 'ha-manager crm-command arm-ha', first);
  if (method === 'proxmox-services')
    add('Restore the states of the HA resources', 'ha-manager set SID --state STATE', first);
  add('Check that everything keeps running', null);
  return steps;
}

export const planFrom = (facts: ShutdownFacts, request: ShutdownRequest): ProcedurePlan => ({
  tool: null,
  checks: listChecks(facts, request),
  notes: listNotes(facts, request),
  steps: listSteps(facts),
  losses: [],
  tolerance: null,
  confirmations: [
    { id: 'power-off', text: `Power off ${listNames(facts.nodes)}. I can power them on while all guests are off.` },
  ],
  passwords: [],
});
