/** Reads every action of a transition that crm_simulate(8) has simulated, on all nodes. Pure. */
import type { Element } from '@xmldom/xmldom';
import type { HaEffect } from '../rolling/ha-forecast.ts';
import { allIn, childOf, childrenOf, valueOf } from './xml.ts';

export interface SimulatedResource {
  readonly agent: string;
  readonly nodes: readonly string[];
  readonly promotedOn: readonly string[];
  readonly isWanted: boolean;
}

/** The copies of a clone have the same id, or their number behind a colon. */
const idOf = (copy: string): string => copy.replace(/:\d+$/, '');

/** The resources before or after the transition, by their ids; `resources` is crm_mon's section. Throws when the answer has no such section. */
export function resourcesIn(
  answer: Element,
  section: 'cluster_status' | 'revised_cluster_status' | 'resources',
): ReadonlyMap<string, SimulatedResource> {
  const status = childOf(answer, section);
  if (status === null) throw new Error(`the output of crm_simulate has no ${section}`);
  const nodesOf = (copies: readonly Element[]): string[] =>
    copies.flatMap((copy) => childrenOf(copy, 'node').map((node) => valueOf(node, 'name')));
  const byId = Map.groupBy(allIn(status, 'resource'), (copy) => idOf(valueOf(copy, 'id')));
  return new Map(
    [...byId].map(([id, copies]) => [
      id,
      {
        agent: copies.map((copy) => valueOf(copy, 'resource_agent'))[0] ?? '',
        nodes: nodesOf(copies),
        promotedOn: nodesOf(copies.filter((copy) => /^(Promoted|Master)$/.test(valueOf(copy, 'role')))),
        isWanted: copies.every((copy) => valueOf(copy, 'target_role').toLowerCase() !== 'stopped'),
      },
    ]),
  );
}

/** These actions interrupt nothing. */
const SILENT = /^(monitor|notify|cancel|delete|clear_failcount|meta-data|reload|reload-agent|migrate_from)$/;
const KNOWN = /^(start|stop|promote|demote|migrate_to)$/;

/** The agents of Debian's resource-agents that run a whole machine, and ours. */
const MACHINES = /:(VirtualDomain|Xen|vmware|ManageVE|ringmaster:guest)$/;

type Effect = Omit<HaEffect, 'resource' | 'when'>;
type NodesOf = (operation: string) => string[];

/** Pairs the nodes that lose something with those that get it. */
function paired(from: readonly string[], to: readonly string[]) {
  const arrivals = to.filter((node) => !from.includes(node));
  const departures = from.filter((node) => !to.includes(node));
  return {
    again: from.filter((node) => to.includes(node)),
    moved: departures.flatMap((node, index) => arrivals.slice(index, index + 1).map((one) => ({ node, to: one }))),
    lost: departures.slice(arrivals.length),
    gained: arrivals.slice(departures.length),
  };
}

function copyEffects(on: NodesOf, before: SimulatedResource, after: SimulatedResource | undefined): Effect[] {
  const migrated = paired(on('migrate_to'), on('migrate_from')).moved;
  // A live migration ends with a stop at its source, which only cleans up.
  const stops = on('stop').filter((node) => !migrated.some((one) => one.node === node));
  const { again, gained, lost, moved } = paired(stops, on('start'));
  const isLast = (after?.nodes.length ?? 0) === 0;
  // The promoted copy gives the service, and `roleEffects` tells of that one.
  const hasRoles = before.promotedOn.length + (after?.promotedOn.length ?? 0) > 0;
  return [
    ...migrated.map((move): Effect => ({ ...move, kind: 'migrates' })),
    ...moved.map((move): Effect => ({ ...move, kind: 'moves' })),
    ...again.map((node): Effect => ({ node, kind: hasRoles ? 'replica-restarts' : 'restarts' })),
    ...lost.map((node): Effect => ({ node, kind: isLast ? 'stops' : 'copy-stops' })),
    ...gained.map((node): Effect => ({ node, kind: 'starts' })),
  ];
}

function roleEffects(on: NodesOf, after: SimulatedResource | undefined, inTurn: string): Effect[] {
  const { again, gained, lost, moved } = paired(on('demote'), on('promote'));
  const hasPromoted = (after?.promotedOn.length ?? 0) > 0;
  return [
    ...[...moved, ...again.map((node) => ({ node, to: node }))].map((move): Effect => ({ ...move, kind: 'switches' })),
    // Of several promoted copies, as with DRBD's two primaries, that on the node in turn may go.
    ...lost.flatMap((node): Effect[] => (hasPromoted && node === inTurn ? [] : [{ node, kind: 'demotes' }])),
    ...gained.map((node): Effect => ({ node, kind: 'promotes' })),
  ];
}

/** `inTurn`: the node whose standby begins or ends. Fence devices are left out: they work without running anywhere. */
export function effectsIn(answer: Element, when: HaEffect['when'], inTurn: string): HaEffect[] {
  const before = resourcesIn(answer, 'cluster_status');
  const after = resourcesIn(answer, 'revised_cluster_status');
  const transition = childOf(answer, 'transition');
  const actions = childrenOf(transition, 'rsc_action').map((action) => ({
    resource: idOf(valueOf(action, 'resource')),
    operation: valueOf(action, 'op'),
    node: valueOf(action, 'node'),
  }));
  const ofResources = [...before]
    .filter(([, { agent, isWanted }]) => isWanted && !agent.startsWith('stonith:'))
    .flatMap(([resource, now]): HaEffect[] => {
      const own = actions.filter((one) => one.resource === resource);
      const on: NodesOf = (wanted) => own.flatMap(({ node, operation }) => (operation === wanted ? node : []));
      const then = after.get(resource);
      const stays = when === 'begin' && then?.nodes.includes(inTurn) === true;
      const roles = roleEffects(on, then, inTurn);
      const effects: Effect[] = [
        ...roles.filter(({ kind }) => kind !== 'promotes'),
        ...copyEffects(on, now, then),
        ...roles.filter(({ kind }) => kind === 'promotes'),
        ...(stays ? [{ node: inTurn, kind: 'stays' } as const] : []),
        ...own
          .filter(({ operation }) => !SILENT.test(operation) && !KNOWN.test(operation))
          .map(({ node, operation }): Effect => ({ node, operation, kind: 'acts' })),
      ];
      return effects.map((effect) => ({
        ...effect,
        resource,
        when,
        ...(MACHINES.test(now.agent) && { isMachine: true }),
      }));
    });
  const fencings = childrenOf(transition, 'fencing_action').map((action): HaEffect => {
    const node = valueOf(action, 'target');
    return { resource: node, when, node, kind: 'acts', operation: `fence ${valueOf(action, 'op')}` };
  });
  return [...ofResources, ...fencings];
}
