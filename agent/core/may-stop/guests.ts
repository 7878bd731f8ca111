/** Finds out what happens to the guests and services of a node that stops. Pure. */
import { listed } from '../conf/named-node.ts';
import { formatTargets, type Effect } from '../health/forecast/effects.ts';
import type { StopFacts, StopGuest } from './facts.ts';
import { reportBlockedStops, reportFencing, reportKilledGuests, reportKilledResources } from './killed.ts';
import { reportMigrations } from './migrations.ts';
import { costs, fact, type StopFinding } from './reasons.ts';
import { spread } from './spread.ts';

const MAX_NAMES = 5;

type NamedGuest = Pick<StopGuest, 'name' | 'vmid'>;

const nameOf = ({ name, vmid }: NamedGuest): string => (name === null ? `${vmid}` : `${name} (${vmid})`);

/** "web (101), db (102) and 3 more" */
function formatGuests(guests: readonly NamedGuest[]): string {
  const names = guests.map(nameOf);
  if (names.length <= MAX_NAMES + 1) return listed(names);
  return `${names.slice(0, MAX_NAMES).join(', ')} and ${names.length - MAX_NAMES} more`;
}

const about = (guests: readonly NamedGuest[], note: string, found: StopFinding): StopFinding => ({
  ...found,
  ofGuests: { names: guests.map(nameOf), note: note.trim() },
});

const counted = (guests: readonly StopGuest[]): string =>
  `${guests.length} ${guests.length === 1 ? 'guest' : 'guests'}`;

/** `name`: of the node. `hasQuorum`: the other nodes go on, and can take over its guests. */
export function guestFindings(facts: StopFacts, name: string, hasQuorum: boolean): StopFinding[] {
  const { guests, kind, pacemaker, rooms } = facts;
  const services = pacemaker === null || !(hasQuorum || facts.ignoresQuorum) ? [] : serviceFindings(pacemaker);
  if (kind === 'pause') return services;
  const killed = [...killedGuests(facts, name), ...(kind === 'off' ? killedResources(pacemaker, name) : [])];
  if (guests === null)
    return [
      ...killed,
      ...services,
      costs('unknown', 'its guests are unknown', `The guests on ${name} could not be listed.`),
    ];
  if (kind === 'leave') return [...leavingGuests(guests, name, rooms), ...services];
  const spared = guests.filter(({ vmid }) => !listKilledIds(facts).includes(vmid));
  const migrating =
    facts.migratesAtShutdown && hasQuorum ? spared.filter(({ ha, runs }) => runs && ha !== undefined) : [];
  const rest = spared.filter((guest) => !migrating.includes(guest));
  return [
    ...killed,
    ...reportMigrations(facts, migrating, name, formatGuests),
    ...stoppingGuests(facts, rest, name, hasQuorum),
    ...services,
  ];
}

const listKilledIds = ({ killed }: StopFacts): number[] => (killed?.sids ?? []).map((sid) => Number(sid.split(':')[1]));

/** A node that is cut off from the cluster may still run guests. */
export function killedGuests(facts: StopFacts, node: string): StopFinding[] {
  const { guests, killed, nodeId, nodes, quorum } = facts;
  if (killed === undefined) return [];
  const named = listKilledIds(facts).map(
    (vmid) => guests?.find((guest) => guest.vmid === vmid) ?? { vmid, name: null },
  );
  const isWritable = quorum.quorate && nodes.some((own) => own.nodeId === nodeId && own.state === 'member');
  return [reportKilledGuests(killed, node, formatGuests(named), isWritable)];
}

function killedResources(pacemaker: StopFacts['pacemaker'], node: string): StopFinding[] {
  const effects = typeof pacemaker === 'string' ? [] : (pacemaker ?? []);
  const listIds = (wanted: Effect['unmanaged']): string[] =>
    effects.flatMap(({ name, unmanaged }) => (unmanaged === wanted ? name : []));
  if (listIds('fenced').length > 0) return [reportFencing(listIds('fenced'), node)];
  const ids = listIds('killed');
  const blocked = listIds('blocked');
  if (blocked.length > 0) return [reportBlockedStops(blocked, [...ids, ...listIds('stopped')], node)];
  return ids.length === 0 ? [] : [reportKilledResources(ids, node)];
}

/** Names a guest by its number where it is not in the list. */
export function guestIn({ guests }: Pick<StopFacts, 'guests'>, vmid: number): string {
  const guest = guests?.find((one) => one.vmid === vmid);
  return guest === undefined ? `guest ${vmid}` : nameOf(guest);
}

function leavingGuests(guests: readonly StopGuest[], name: string, rooms: StopFacts['rooms']): StopFinding[] {
  if (guests.length === 0) return [];
  const [leave, their] = guests.length === 1 ? ['leaves', 'it'] : ['leave', 'them'];
  const sentence = `${formatGuests(guests)} ${leave} the cluster with ${name}, unless you migrate ${their} first.`;
  const { left } = spread(guests, rooms);
  return [
    costs('guests', `${counted(guests)} ${leave} with it`, sentence),
    ...unmovableFindings(guests),
    ...(left.length === 0 ? [] : [lack(left)]),
  ];
}

const unmovableFindings = (guests: readonly StopGuest[]): StopFinding[] =>
  guests.flatMap((guest) => {
    const { unchecked, unmovable } = guest;
    if (unmovable !== undefined)
      return about(
        [guest],
        `Cannot be migrated. ${unmovable}`,
        fact('guests', `${nameOf(guest)} cannot be migrated. ${unmovable}`),
      );
    if (unchecked === undefined) return [];
    const contains = `contains ${listed(unchecked)}, which may not work on another node.`;
    return about(
      [guest],
      `The configuration ${contains}`,
      fact('guests', `The configuration of ${nameOf(guest)} ${contains}`),
    );
  });

const lack = (left: readonly StopGuest[]): StopFinding =>
  about(
    left,
    'The other nodes do not have enough memory.',
    fact('room', `The other nodes do not have enough memory for ${formatGuests(left)}.`),
  );

const groupByReason = (guests: readonly StopGuest[]) => Map.groupBy(guests, ({ ha }) => ha?.reason ?? '');

/** `guests`: those that HA would try to recover after a power-off (shutdown_request in src/PVE/HA/LRM.pm). */
function reportReboot(
  { atReboot, ending = 'power-off' }: StopFacts,
  guests: readonly StopGuest[],
  name: string,
): StopFinding[] {
  if (atReboot === undefined || guests.length === 0) return [];
  const names = formatGuests(guests);
  const [it, stop] = guests.length === 1 ? ['it', 'stops'] : ['them', 'stop'];
  if (atReboot === 'recovers')
    return [
      about(
        guests,
        `Started on ${name} again after a reboot of less than about two minutes.`,
        fact('reboot', `If a reboot takes less than about two minutes, HA starts ${names} on ${name} again.`),
      ),
    ];
  const sentence = `At a reboot, ${names} ${stop} until ${name} is back: with the shutdown policy "conditional", HA recovers ${it} only after a power-off.`;
  const remedy = `Put ${name} into maintenance mode first, or set the shutdown policy to "migrate".`;
  const found =
    ending === 'power-off'
      ? fact('reboot', sentence)
      : costs('reboot', `${counted(guests)} ${stop} for a reboot`, sentence, remedy);
  return [about(guests, `Stopped during a reboot of ${name}, because the shutdown policy is "conditional".`, found)];
}

const isBound = ({ ownStorages = [], replicas = [] }: StopGuest): boolean =>
  ownStorages.length > 0 && replicas.length === 0;

function stoppingGuests(
  facts: StopFacts,
  guests: readonly StopGuest[],
  name: string,
  hasQuorum: boolean,
): StopFinding[] {
  const fateOf = (guest: StopGuest): 'moves' | 'stops' | 'unknown' => {
    const fate = hasQuorum && !isBound(guest) ? guest.ha?.fate : undefined;
    return fate === 'moves' || fate === 'unknown' ? fate : 'stops';
  };
  const running = guests.filter(({ runs }) => runs);
  const { atReboot, ending, rooms } = facts;
  const { stops: stopping = [], ...recovered } = Object.groupBy(running, fateOf);
  const { moves = [], unknown = [] } = ending === 'reboot' && atReboot === 'freezes' ? {} : recovered;
  const when = atReboot === 'freezes' ? ' after a power-off' : '';
  const managed = Map.groupBy(moves, ({ ha }) => ha?.by ?? '');
  const explained = hasQuorum ? stopping.filter((guest) => guest.ha?.reason !== undefined && !isBound(guest)) : [];
  return [
    ...(stopping.length === 0
      ? []
      : [
          about(
            stopping,
            `Stopped with ${name}.`,
            costs(
              'guests',
              `${counted(stopping)} ${stopping.length === 1 ? 'stops' : 'stop'}`,
              `${formatGuests(stopping)} ${stopping.length === 1 ? 'stops' : 'stop'} with ${name}.`,
            ),
          ),
          ...[...groupByReason(explained)].map(([reason, some]) =>
            about(
              some,
              `Not recovered by HA. ${reason}`,
              fact('guests', `HA does not recover ${formatGuests(some)}. ${reason}`),
            ),
          ),
          ...unmovableFindings(stopping),
          ...(hasQuorum ? roomFindings(stopping, rooms) : []),
        ]),
    ...[...groupByReason(unknown)].map(([reason, some]) =>
      about(
        some,
        `A restart on another node is uncertain. ${reason}`,
        costs(
          'guests',
          `${counted(unknown)} may not restart`,
          `It is unknown whether HA restarts ${formatGuests(some)} on another node. ${reason}`.trim(),
        ),
      ),
    ),
    ...[...managed].map(([by, some]) =>
      about(
        some,
        `Restarted by ${by} on another node${when}.`,
        fact('guests', `${by} restarts ${formatGuests(some)} on another node${when}.`),
      ),
    ),
    ...reportReboot(facts, Object.values(recovered).flat(), name),
    ...reportDisks(guests, name),
  ];
}

function reportDisks(guests: readonly StopGuest[], name: string): StopFinding[] {
  const replicated = guests.flatMap((guest) => {
    if (guest.replicas === undefined) return [];
    const where = `only on ${guest.replicas.join(' or ')}, using the data from`;
    const found = fact('disks', `${nameOf(guest)} can start ${where} its last replication.`);
    return about([guest], `Can start ${where} the last replication.`, found);
  });
  const bound = guests.filter(isBound);
  if (bound.length === 0) return replicated;
  const it = bound.length === 1 ? 'it' : 'them';
  const sentence = `Only ${name} has the disks of ${formatGuests(bound)}: no other node can start ${it} until ${name} is back.`;
  return [...replicated, about(bound, `Only ${name} has the disks.`, fact('disks', sentence))];
}

function roomFindings(stopping: readonly StopGuest[], rooms: StopFacts['rooms']): StopFinding[] {
  const movable = stopping.filter(({ unmovable }) => unmovable === undefined);
  if (movable.length === 0) return [];
  const { left } = spread(movable, rooms);
  const isKnown = rooms.some(({ free }) => free !== null);
  const them = movable.length === 1 ? 'it' : 'them';
  const which = movable.length === stopping.length ? them : formatGuests(movable);
  if (rooms.length === 0)
    return [about(movable, 'No other node is available now.', fact('room', `No other node can take ${which} now.`))];
  if (left.length > 0) return [lack(left)];
  const found = fact('room', `The other nodes have enough memory for ${which}: migrate ${them} first.`);
  return isKnown ? [about(movable, 'Can be migrated first.', found)] : [];
}

/** `reason` continues the sentence. */
function stoppingServices(ids: readonly string[], reason: string): StopFinding[] {
  if (ids.length === 0) return [];
  const [summary, stop] =
    ids.length === 1 ? [`${listed(ids)} stops`, 'stops'] : [`${ids.length} services stop`, 'stop'];
  return [costs('services', summary, `${listed(ids)} ${stop}${reason}`)];
}

function serviceFindings(pacemaker: NonNullable<StopFacts['pacemaker']>): StopFinding[] {
  if (typeof pacemaker === 'string') return [costs('unknown', 'the effect on the services is unknown', pacemaker)];
  const managed = pacemaker.filter(
    ({ to, unmanaged }) => unmanaged === undefined || (unmanaged === 'stopped' && to.length > 0),
  );
  const named = (wanted: Effect['fate']): string[] =>
    managed.flatMap(({ fate, name }) => (fate === wanted ? name : []));
  const byReason = (wanted: Effect['fate']) =>
    [
      ...Map.groupBy(
        managed.filter(({ fate }) => fate === wanted),
        ({ reason }) => reason,
      ),
    ].map(([reason, same]) => ({ reason, ids: same.map(({ name }) => name) }));
  const unmanaged = pacemaker.flatMap((effect) =>
    effect.unmanaged === 'stopped' && effect.to.length === 0 ? effect.name : [],
  );
  const targets = Map.groupBy(
    managed.filter(({ to }) => to.length > 0),
    ({ fate, to }) => `${fate} ${to.join()}`,
  );
  return [
    ...byReason('stops').flatMap(({ ids, reason }) =>
      stoppingServices(
        ids,
        reason === undefined ? ', because Pacemaker cannot find another suitable node.' : `. ${reason}`,
      ),
    ),
    ...stoppingServices(unmanaged, ', because Pacemaker does not move or restart unmanaged resources.'),
    ...byReason('unknown').map(({ ids, reason = '' }) =>
      costs(
        'services',
        `${ids.length === 1 ? listed(ids) : `${ids.length} services`} may not restart`,
        `It is unknown whether Pacemaker restarts ${listed(ids)} on another node. ${reason}`.trim(),
      ),
    ),
    ...named('demoted').map((id) =>
      costs('services', `${id} has no promoted instance`, `Pacemaker will not promote another instance of ${id}.`),
    ),
    ...[...targets.values()].map((same) => {
      const { fate = 'moves', to = [] } = same[0] ?? {};
      const [verb, where] = fate === 'moves' ? ['moves', 'to'] : [fate === 'promoted' ? 'promotes' : 'restarts', 'on'];
      return fact(
        'services',
        `Pacemaker ${verb} ${listed(same.map(({ name }) => name))} ${where} ${formatTargets(to)}.`,
      );
    }),
  ];
}
