/** Finds the attributes of a CIB by which an administrator has switched Pacemaker off for a resource or a node. Pure. */
import type { Element } from '@xmldom/xmldom';
import { intervalSecondsOf, isTrue } from '../conf/watchdogs/pacemaker-values.ts';
import type { CibSettings, Limits, Switch } from '../health/observation/pacemaker-settings.ts';
import { pairsIn } from './configuration.ts';
import { allIn, childOf, childrenOf, valueOf } from './xml.ts';

/** The value of each attribute that switches nothing off. */
const NORMAL = { 'is-managed': true, maintenance: false, standby: false } as const;

function readOwner(scope: Switch['scope'], owner: string, element: Element): Switch[] {
  const isNode = scope === 'node' || scope === 'transient';
  const pairs = pairsIn(element, isNode ? 'instance_attributes' : 'meta_attributes');
  return (['maintenance', isNode ? 'standby' : 'is-managed'] as const).flatMap((name) =>
    isTrue(pairs.get(name), NORMAL[name]) === NORMAL[name] ? [] : { scope, owner, name },
  );
}

/** A clone or group comes before its members. */
export function readSwitches(cib: Element): Switch[] {
  const configuration = childOf(cib, 'configuration');
  const resources = childOf(configuration, 'resources');
  const owners = ['bundle', 'clone', 'master', 'group', 'primitive'].flatMap((tag) =>
    resources === null ? [] : allIn(resources, tag),
  );
  return [
    ...childrenOf(configuration, 'rsc_defaults').flatMap((defaults) => readOwner('defaults', '', defaults)),
    ...owners.flatMap((resource) =>
      readOwner(resource.tagName === 'bundle' ? 'bundle' : 'resource', valueOf(resource, 'id'), resource),
    ),
    ...childrenOf(childOf(configuration, 'nodes'), 'node').flatMap((node) =>
      readOwner('node', valueOf(node, 'uname'), node),
    ),
    ...childrenOf(childOf(cib, 'status'), 'node_state').flatMap((state) =>
      childrenOf(state, 'transient_attributes').flatMap((set) => readOwner('transient', valueOf(state, 'uname'), set)),
    ),
  ];
}

/** Without it, Pacemaker balances the number of resources on the nodes whenever one starts or stops. The filtered CIB lacks its value. */
export const hasDefaultStickiness = (cib: Element): boolean =>
  childrenOf(childOf(cib, 'configuration'), 'rsc_defaults').some((defaults) =>
    pairsIn(defaults, 'meta_attributes').has('resource-stickiness'),
  );

/** "pcs resource unmanage --monitor" disables them all. One that is disabled beside an enabled one is a deliberate choice. */
export function readDisabledMonitors(cib: Element): NonNullable<CibSettings['disabledMonitors']> {
  const resources = childOf(childOf(cib, 'configuration'), 'resources');
  return (resources === null ? [] : allIn(resources, 'primitive')).flatMap((primitive) => {
    const monitors = childrenOf(childOf(primitive, 'operations'), 'op').filter(
      (op) => valueOf(op, 'name') === 'monitor',
    );
    if (monitors.length === 0 || monitors.some((op) => isTrue(valueOf(op, 'enabled') || undefined, true))) return [];
    return { resource: valueOf(primitive, 'id'), operations: monitors.map((op) => valueOf(op, 'id')) };
  });
}

/** Pacemaker adds no monitor by itself. An operation of a resource replaces that of its template for the same role. */
export function listWithoutMonitor(cib: Element): NonNullable<CibSettings['withoutMonitor']> {
  const resources = childOf(childOf(cib, 'configuration'), 'resources');
  const findAll = (...tags: string[]): Element[] => (resources ? tags.flatMap((tag) => allIn(resources, tag)) : []);
  const byId = new Map(findAll('template', 'operations', 'op').map((element) => [valueOf(element, 'id'), element]));
  byId.delete('');
  const follow = (element: Element): Element => byId.get(valueOf(element, 'id-ref')) ?? element;
  const listMonitors = (owner: Element | undefined, role: RegExp): Element[] =>
    childrenOf(owner, 'operations')
      .flatMap((operations) => childrenOf(follow(operations), 'op').map(follow))
      .filter((op) => valueOf(op, 'name') === 'monitor' && role.test(valueOf(op, 'role')));
  const recurs = (op: Element): boolean =>
    isTrue(valueOf(op, 'enabled') || undefined, true) && intervalSecondsOf(valueOf(op, 'interval')) !== 0;
  const listLacking = (primitives: readonly Element[], role: RegExp): string[] =>
    primitives.flatMap((primitive) => {
      const own = listMonitors(primitive, role);
      const monitors = own.length > 0 ? own : listMonitors(byId.get(valueOf(primitive, 'template')), role);
      return monitors.some(recurs) ? [] : valueOf(primitive, 'id');
    });
  const cloned = findAll('clone', 'master', 'bundle').flatMap((clone) => allIn(clone, 'primitive'));
  return {
    started: listLacking(findAll('primitive'), /^(Started|Unpromoted|Slave)?$/i),
    promoted: listLacking(cloned, /^(Promoted|Master)$/i),
  };
}

export function readLimits(cib: Element, properties: ReadonlyMap<string, string>): Limits {
  const configuration = childOf(cib, 'configuration');
  const resources = childOf(configuration, 'resources');
  const findAll = (...tags: string[]): Element[] => (resources ? tags.flatMap((tag) => allIn(resources, tag)) : []);
  const readHealth = (node: Element, owner: Element) =>
    [...pairsIn(owner, 'instance_attributes')]
      .filter(([name, value]) => name.startsWith('#health') && /^(red|yellow|-)/i.test(value))
      .map(([name, value]) => ({ node: valueOf(node, 'uname'), name, value, isTransient: owner !== node }));
  const countsCapacity = (properties.get('placement-strategy') ?? 'default') !== 'default';
  return {
    zeros: findAll('clone', 'master').flatMap((clone) =>
      [...pairsIn(clone, 'meta_attributes')].flatMap(([name, value]) =>
        /^(clone|promoted|master)(-node)?-max$/.test(name) && value === '0'
          ? { owner: valueOf(clone, 'id'), name }
          : [],
      ),
    ),
    sized: (countsCapacity ? findAll('primitive') : []).flatMap((resource) =>
      pairsIn(resource, 'utilization').size > 0 ? valueOf(resource, 'id') : [],
    ),
    health: [
      ...childrenOf(childOf(configuration, 'nodes'), 'node').flatMap((node) => readHealth(node, node)),
      ...childrenOf(childOf(cib, 'status'), 'node_state').flatMap((node) =>
        childrenOf(node, 'transient_attributes').flatMap((set) => readHealth(node, set)),
      ),
    ],
  };
}
