/** Pacemaker's metrics, with the names, labels and meanings of ha_cluster_exporter (its collector/pacemaker). Pure. */
import type { Element } from '@xmldom/xmldom';
import { allIn, childOf, childrenOf, readXml, valueOf } from '../core/pacemaker/xml.ts';
import { gauge, untyped, type Metric, type Sample } from '../core/metrics-text.ts';

const NODE_STATES = 'online standby standby_onfail maintenance pending unclean shutdown expected_up dc'.split(' ');
const RESOURCE_STATES = ['active', 'orphaned', 'blocked', 'failed', 'failure_ignored'];
/** Pacemaker's INFINITY. */
const INFINITE = 1_000_000;

const is = (element: Element | null, name: string): boolean => element !== null && valueOf(element, name) === 'true';

/** `monitor`: what `crm_mon --inactive --output-as=xml` prints in UTC. `cib`: what `cibadmin --query` prints. */
export function pacemakerMetrics(monitor: string, cib: string): Metric[] {
  const root = readXml(monitor, 'the output of crm_mon');
  const summary = childOf(root, 'summary');
  const options = childOf(summary, 'cluster_options');
  const lastChange = childOf(summary, 'last_change');
  const changedS = lastChange === null ? Number.NaN : Date.parse(`${valueOf(lastChange, 'time')} UTC`) / 1000;
  const ofNodes = (section: string, name: string, sample: (element: Element, node: string) => Sample): Sample[] =>
    childrenOf(childOf(root, section), 'node').flatMap((node) =>
      childrenOf(node, name).map((element) => sample(element, valueOf(node, 'name'))),
    );
  const history = (value: (element: Element) => number): Sample[] =>
    ofNodes('node_history', 'resource_history', (one, node) => [{ node, resource: valueOf(one, 'id') }, value(one)]);
  return [
    gauge(
      'ha_cluster_pacemaker_nodes',
      '1 if the node is in the state given by the "status" label, otherwise 0.',
      childrenOf(childOf(root, 'nodes'), 'node').flatMap(nodeSamples),
    ),
    gauge(
      'ha_cluster_pacemaker_node_attributes',
      'The attributes of each node, as labels. The value is always 1.',
      ofNodes('node_attributes', 'attribute', (one, node) => [
        { node, name: valueOf(one, 'name'), value: valueOf(one, 'value') },
        1,
      ]),
    ),
    gauge(
      'ha_cluster_pacemaker_resources',
      '1 if the resource is in the state given by the "status" label, otherwise 0.',
      resourceSamples(childOf(root, 'resources'), { group: '', clone: '' }),
    ),
    gauge(
      'ha_cluster_pacemaker_stonith_enabled',
      'Whether fencing is enabled.',
      is(options, options?.hasAttribute('fencing-enabled') === true ? 'fencing-enabled' : 'stonith-enabled'),
    ),
    gauge(
      'ha_cluster_pacemaker_maintenance_mode_enabled',
      'Whether the whole cluster is in maintenance mode.',
      is(options, 'maintenance-mode'),
    ),
    untyped(
      'ha_cluster_pacemaker_fail_count',
      'The number of failures of a resource on a node.',
      history((one) => scoreOf(valueOf(one, 'fail-count'))),
    ),
    gauge(
      'ha_cluster_pacemaker_migration_threshold',
      'The number of failures after which a resource moves off a node.',
      history((one) => Math.min(INFINITE, scoreOf(valueOf(one, 'migration-threshold')))),
    ),
    untyped(
      'ha_cluster_pacemaker_config_last_change',
      'The time of the last configuration change, in seconds since 1970.',
      Number.isNaN(changedS) ? [] : changedS,
    ),
    gauge(
      'ha_cluster_pacemaker_location_constraints',
      'The score of each location constraint.',
      allIn(readXml(cib, 'the output of cibadmin'), 'rsc_location').map(constraintSample),
    ),
  ];
}

function scoreOf(text: string): number {
  const score = Number(text.replace('INFINITY', 'Infinity')) || 0;
  return Math.abs(score) >= INFINITE ? score * Infinity : score;
}

const nodeSamples = (node: Element): Sample[] =>
  NODE_STATES.map((status) => [
    { node: valueOf(node, 'name'), type: valueOf(node, 'type'), status },
    is(node, status === 'dc' ? 'is_dc' : status),
  ]);

const resourceSamples = (parent: Element | null, within: { group: string; clone: string }): Sample[] =>
  childrenOf(parent, 'resource', 'group', 'clone').flatMap((one): Sample[] => {
    if (one.tagName !== 'resource') return resourceSamples(one, { ...within, [one.tagName]: valueOf(one, 'id') });
    const node = childOf(one, 'node');
    const labels = {
      ...within,
      node: node === null ? '' : valueOf(node, 'name'),
      resource: valueOf(one, 'id'),
      role: valueOf(one, 'role').toLowerCase(),
      managed: is(one, 'managed'),
      agent: valueOf(one, 'resource_agent'),
    };
    return RESOURCE_STATES.map((status) => [{ ...labels, status }, is(one, status)]);
  });

const constraintSample = (one: Element): Sample => [
  {
    constraint: valueOf(one, 'id'),
    node: valueOf(one, 'node'),
    resource: valueOf(one, 'rsc'),
    role: valueOf(one, 'role').toLowerCase(),
  },
  scoreOf(valueOf(one, 'score')),
];
