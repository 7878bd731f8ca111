/** Rules for the state of Pacemaker, which `pvecm ha status` and the HA page show. One node tells it for the whole cluster. */
import { listed } from '../../conf/named-node.ts';
import type { ClusterFacts } from '../cluster/facts.ts';
import { finding, type Finding } from '../finding.ts';

/** The fields of pacemaker/ha-state.ts that the rules read. */
export interface HaFacts {
  readonly isPaused: boolean;
  readonly isQuorate: boolean;
  readonly nodes: readonly { readonly name: string; readonly state: string }[];
  readonly resources: readonly {
    readonly name: string;
    readonly state: string;
    readonly doubt?: string;
    readonly id: string;
    readonly isWanted: boolean;
    readonly isManaged: boolean;
  }[];
  readonly checks: readonly { readonly id: string; readonly state: string; readonly detail: string }[];
}

const MAX_NAMES = 4;

/** The name of any other resource is that of its agent. */
const nameOf = ({ id, name }: HaFacts['resources'][number]): string => (/^(?:vm|ct|service):/.test(name) ? name : id);

/** `known`: the other findings of the check-up, which are not repeated. */
export function haFindings(ha: HaFacts, cluster: ClusterFacts, known: readonly Finding[]): Finding[] {
  if (ha.resources.length === 0 || !ha.isQuorate) return [];
  const fencing = known.filter(({ id }) => id === 'no-fencing');
  const explained = [...fencing, ...known.filter(({ id }) => id === 'pacemaker-stopped')];
  const found = [...stoppedNodes(ha, cluster, explained), ...failedResources(ha), ...stoppedResources(ha)];
  // A trial pauses HA for its duration.
  if (ha.isPaused && cluster.underWay.length === 0) {
    const remedy = 'When maintenance is finished, turn off maintenance mode.';
    found.push(
      finding('ha-paused', 'warning', 'HA is in maintenance mode: it does not recover failed resources.', {
        summary: 'Maintenance mode',
        remedy,
      }),
    );
  }
  // These checks ask every node, so they would only repeat that one is absent.
  if (cluster.nodes.some(({ state }) => state === 'away')) return found;
  const lacking = ha.checks.filter(
    ({ id, state }) => state !== 'pass' && !(fencing.length > 0 && (id === 'nodes' || id === 'fencing')),
  );
  return [
    ...found,
    ...lacking.map(({ detail }) => finding('ha-lacks', 'warning', `The HA setup is incomplete. ${detail}`)),
  ];
}

function stoppedNodes({ nodes }: HaFacts, cluster: ClusterFacts, explained: readonly Finding[]): Finding[] {
  const inRing = (wanted: string): string[] =>
    nodes
      .filter(({ name, state }) => state === wanted && !explained.some(({ nodes: named }) => named.includes(name)))
      .filter(({ name }) => cluster.nodes.some((one) => one.name === name && one.state !== 'away' && !one.inStandby))
      .map(({ name }) => name);
  const found = (names: readonly string[], cause: string): Finding[] => {
    if (names.length === 0) return [];
    const message = `Pacemaker ${cause} on ${listed(names)}, so HA cannot start or recover resources there.`;
    const remedy = { text: 'Find out why the service stopped, and start it.', command: 'systemctl status pacemaker' };
    const evidence = names.map((node) => ({
      node,
      text: 'The node is a cluster member, but HA does not list it as online.',
    }));
    return [finding('ha-stopped', 'warning', message, { nodes: names, evidence, remedy })];
  };
  return [...found(inRing('offline'), 'is not running'), ...found(inRing('pending'), 'has not joined the cluster')];
}

/** A warning, because a constraint may keep a resource stopped on purpose. */
function stoppedResources({ isPaused, resources }: HaFacts): Finding[] {
  if (isPaused) return [];
  const names = resources
    .filter(
      ({ doubt, isManaged, isWanted, state }) => isWanted && isManaged && (state === 'stopped' || doubt === 'unknown'),
    )
    .map(nameOf);
  if (names.length === 0) return [];
  const which = names.length > MAX_NAMES ? `${names.length} resources` : listed(names);
  const remedy = {
    text: 'Check for nodes in the pending state and for constraints that block the resources.',
    command: 'crm_mon --one-shot --inactive',
  };
  const message = `${which} should be running, but Pacemaker does not report ${names.length === 1 ? 'it' : 'them'} on any online node.`;
  const summary = `${which} ${names.length === 1 ? 'is' : 'are'} not running`;
  return [finding('ha-not-running', 'warning', message, { summary, remedy })];
}

function failedResources({ resources }: HaFacts): Finding[] {
  const failed = resources.filter(
    ({ doubt, state }) => doubt === undefined && (state === 'failed' || state === 'blocked'),
  );
  return reportFailed(failed.map(nameOf), 'crm_mon --one-shot --inactive');
}

/** `command` prints the status of HA. */
export function reportFailed(names: readonly string[], command: string): Finding[] {
  if (names.length === 0) return [];
  const many = names.length > MAX_NAMES ? `${names.length} HA resources` : `HA resources ${listed(names)}`;
  const message = names.length === 1 ? `HA resource ${listed(names)} has failed.` : `${many} have failed.`;
  return [finding('ha-failed', 'error', message, { remedy: { text: 'Check the HA status for the cause.', command } })];
}
