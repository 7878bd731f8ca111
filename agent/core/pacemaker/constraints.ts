/** Reads the constraints of a CIB that can keep a resource from running. Pure. */
import type { Element } from '@xmldom/xmldom';
import type { Constraints, Dependency } from '../health/observation/pacemaker-facts.ts';
import type { Exclusions } from '../health/observation/pacemaker-settings.ts';
import { allIn, childOf, childrenOf, valueOf } from './xml.ts';

interface Party {
  readonly id: string;
  /** A role, or the action of an order. */
  readonly role: string;
}

const isPromotion = ({ role }: Party): boolean => /^(promoted?|master)$/i.test(role);
const isStart = ({ role }: Party): boolean => !/^(stop|demote)$/.test(role);
const isFalse = (text: string): boolean => /^(false|no|n|off|0)$/i.test(text);

const partyOf = (constraint: Element, id: string, role: string): Party => ({
  id: valueOf(constraint, id),
  role: valueOf(constraint, role),
});

const membersOf = (set: Element, role: string): Party[] =>
  childrenOf(set, 'resource_ref').map((ref) => ({ id: valueOf(ref, 'id'), role: valueOf(set, role) }));

/**
 * Returns pairs of a resource and the one that it needs. Within a set each member needs the one before it. Between sets, an order
 * runs forwards and a colocation backwards ("Pacemaker Explained", Resource Sets).
 */
function pairSets(constraint: Element, isOrder: boolean): (readonly [Party, Party])[] {
  const role = isOrder ? 'action' : 'role';
  const sets = childrenOf(constraint, 'resource_set');
  const within = sets
    .filter((set) => !isFalse(valueOf(set, 'sequential')))
    .flatMap((set) =>
      membersOf(set, role).flatMap((member, index, all) =>
        all.slice(Math.max(0, index - 1), index).map((before) => [member, before] as const),
      ),
    );
  const ordered = isOrder ? sets : sets.toReversed();
  const between = ordered.flatMap((set, index) => {
    const before = ordered[index - 1];
    if (before === undefined || isFalse(valueOf(before, 'require-all'))) return [];
    return membersOf(set, role).flatMap((member) => membersOf(before, role).map((needed) => [member, needed] as const));
  });
  return [...within, ...between];
}

function kindOf(constraint: Element): Dependency['kind'] | null {
  const score = valueOf(constraint, 'score');
  if (constraint.tagName === 'rsc_order') {
    const kind = valueOf(constraint, 'kind');
    return kind === 'Mandatory' || (kind === '' && score !== '0') ? 'after' : null;
  }
  if (!/^[+-]?(INFINITY|\d{7,})$/.test(score)) return null;
  return score.startsWith('-') ? 'apart' : 'with';
}

function readDependencies(constraint: Element): Dependency[] {
  const kind = kindOf(constraint);
  if (kind === null) return [];
  const first = partyOf(constraint, 'first', 'first-action');
  const then = partyOf(constraint, 'then', 'then-action');
  const simple =
    kind === 'after'
      ? ([{ ...then, role: then.role || first.role }, first] as const)
      : ([partyOf(constraint, 'rsc', 'rsc-role'), partyOf(constraint, 'with-rsc', 'with-rsc-role')] as const);
  return (simple[0].id === '' ? pairSets(constraint, kind === 'after') : [simple])
    .filter((pair) => pair.every(isStart))
    .map(([own, other]) => ({
      id: valueOf(constraint, 'id'),
      kind,
      resource: own.id,
      other: other.id,
      isPromotedOnly: isPromotion(own),
      needsPromoted: isPromotion(other),
    }));
}

const listParties = (constraint: Element): Party[] =>
  constraint.hasAttribute('rsc')
    ? [partyOf(constraint, 'rsc', 'rsc-role')]
    : childrenOf(constraint, 'resource_set').flatMap((set) => membersOf(set, 'role'));

const listAttributes = (location: Element): string[] =>
  allIn(location, 'expression')
    .map((expression) => valueOf(expression, 'attribute'))
    .filter((name) => !name.startsWith('#'));

const isConditional = (location: Element): boolean =>
  allIn(location, 'date_expression').length > 0 || listAttributes(location).length > 0;

const isTimed = (location: Element): boolean =>
  isConditional(location) && listAttributes(location).length === 0 && !valueOf(location, 'id').startsWith('cli-');

const listIds = (location: Element): string[] =>
  [location, ...childrenOf(location, 'rule')].map((part) => valueOf(part, 'id'));

const isAllowing = (location: Element): boolean =>
  [location, ...childrenOf(location, 'rule')].every((part) => !valueOf(part, 'score').startsWith('-'));

export const readExclusions = (cib: Element): Exclusions =>
  Object.fromEntries(
    childrenOf(childOf(childOf(cib, 'configuration'), 'constraints'), 'rsc_location')
      .filter((location) => !isAllowing(location))
      .flatMap((location) =>
        [location, ...childrenOf(location, 'rule')].map((part) => [
          valueOf(part, 'id'),
          { constraint: valueOf(location, 'id'), attributes: listAttributes(location) },
        ]),
      ),
  );

export function readConstraints(cib: Element): Constraints {
  const configuration = childOf(cib, 'configuration');
  const section = childOf(configuration, 'constraints');
  const locations = childrenOf(section, 'rsc_location');
  const permanent = new Set(
    childrenOf(childOf(configuration, 'nodes'), 'node').flatMap((node) =>
      allIn(node, 'nvpair').map((pair) => valueOf(pair, 'name')),
    ),
  );
  const isLasting = (location: Element): boolean =>
    isConditional(location) && listAttributes(location).every((name) => permanent.has(name));
  return {
    dependencies: childrenOf(section, 'rsc_order', 'rsc_colocation').flatMap(readDependencies),
    tickets: childrenOf(section, 'rsc_ticket').flatMap((constraint) =>
      listParties(constraint).map((party) => ({
        resource: party.id,
        ticket: valueOf(constraint, 'ticket'),
        isPromotedOnly: isPromotion(party),
      })),
    ),
    allowed: locations.filter(isAllowing).flatMap((location) => {
      const ids = location.hasAttribute('rsc-pattern') ? [null] : listParties(location).map(({ id }) => id);
      return ids.map((resource) => ({ resource, node: valueOf(location, 'node') || null }));
    }),
    conditional: locations.filter(isConditional).flatMap(listIds),
    timed: locations.filter(isTimed).flatMap(listIds),
    lasting: locations.filter(isLasting).flatMap(listIds),
    fencingLevels: childrenOf(childOf(configuration, 'fencing-topology'), 'fencing-level').map((level) => ({
      target: valueOf(level, 'target'),
      pattern: valueOf(level, 'target-pattern'),
      devices: valueOf(level, 'devices').split(','),
    })),
  };
}
