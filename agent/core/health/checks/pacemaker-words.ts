/** Describes the obstacles and the failed actions of Pacemaker resources, and what removes them. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { quote } from '../../shell-word.ts';
import { withFullStop } from '../../typography.ts';
import { quoteAction } from '../pacemaker/agent-words.ts';
import { ofResources } from '../pacemaker/lookup.ts';
import { OBSTACLES, OPT_IN, type Obstacle } from '../pacemaker/why-stopped.ts';
import { isNodeMonitor, isService, referredToBy, type Workload } from '../pacemaker/workloads.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { withFate, type Evidence, type Finding, type WorkloadFate } from '../finding.ts';
import type { FailedAction } from '../observation/observation.ts';

export const SHOW_STATUS = 'crm_mon --one-shot --inactive --failcounts';
export const SHOW_SCORES = 'crm_simulate --live-check --show-scores --show-utilization';

const MAX_NAMES = 4;

export const distinct = (names: readonly string[]): string[] => [...new Set(names)];

export const listSome = (names: readonly string[]): string =>
  listed(names.length > MAX_NAMES ? [...names.slice(0, MAX_NAMES - 1), `${names.length - MAX_NAMES + 1} more`] : names);

export const idsOf = (workloads: readonly Workload[]): string[] => workloads.map(({ id }) => id);

/** Returns the fate of a resource that does not provide its service. A blocked resource may still be active. */
export const toOutage = ({ id, nodes, state }: Workload): WorkloadFate => ({
  id,
  fate: state === 'blocked' ? 'failing' : nodes.length > 0 ? 'not-promoted' : 'down',
});

/** Returns those of the workloads that are services and are running now. */
export const listUnprotected = (workloads: readonly Workload[]): WorkloadFate[] =>
  withFate(
    idsOf(workloads.filter((workload) => isService(workload) && !isNodeMonitor(workload) && workload.nodes.length > 0)),
    'unprotected',
  );

const NODE_STATES: Readonly<Record<string, string>> = {
  standby: 'in standby',
  maintenance: 'in maintenance mode',
  unclean: 'not fenced yet',
  'on-fail': 'in standby after a failed action',
};

/** crm_simulate adds the agent's exit reason in parentheses. */
const toExitStatus = (output: string): string => output.replace(/ \(.*/, '');

function describeObstacle(
  { detail, kind, resource }: Obstacle,
  nodes: readonly string[],
  lacksPromotion: boolean,
): string {
  const names = listSome(nodes);
  // The constraint may apply only to the promoted role, and the resource may be running there.
  const off = lacksPromotion ? 'from being promoted on' : 'off';
  const clauses = {
    'fail-count': `${resource} has reached its failure limit on ${names}`,
    // eslint-disable-next-line local/no-parsed-sentence -- The detail of a probe is the output of crm_simulate.
    probe: `the probe of ${resource} on ${names} has answered "${toExitStatus(detail)}"`,
    ban: `${resource} is banned from ${names}`,
    condition: `the rule ${detail} keeps ${resource} ${off} ${names}`,
    unavailable: `${names} ${isOrAre(nodes)} ${NODE_STATES[detail] ?? detail}`,
    constraint:
      detail === OPT_IN
        ? `${OPT_IN} is set and no constraint allows ${resource} on ${names}`
        : `constraints keep ${resource} ${off} ${names}`,
  };
  return clauses[kind];
}

/** Obstacles with the same key differ only in their nodes. Permanent constraints count as one, whatever their ids. */
export function keyOfObstacle({ detail, kind, resource }: Obstacle): string {
  if (kind === 'unavailable') return `${kind} ${detail}`;
  // eslint-disable-next-line local/no-parsed-sentence -- The detail of a probe is the output of crm_simulate.
  if (kind === 'probe') return `${kind} ${resource} ${toExitStatus(detail)}`;
  return `${kind} ${resource} ${kind === 'condition' || detail === OPT_IN ? detail : ''}`;
}

/** Returns a clause without a full stop. It begins with the obstacles that are easiest to remove. */
export function describeObstacles(obstacles: readonly Obstacle[], lacksPromotion: boolean): string {
  const sorted = obstacles.toSorted((a, b) => OBSTACLES.indexOf(a.kind) - OBSTACLES.indexOf(b.kind));
  const clauses = [...Map.groupBy(sorted, keyOfObstacle).values()].flatMap((same) =>
    same.slice(0, 1).map((first) => describeObstacle(first, distinct(same.map(({ node }) => node)), lacksPromotion)),
  );
  return clauses.length < 2 ? clauses.join('') : `${clauses.slice(0, -1).join(', ')}, and ${clauses.at(-1)}`;
}

export const findMainObstacle = (obstacles: readonly Obstacle[]): Obstacle['kind'] | undefined =>
  OBSTACLES.find((kind) => obstacles.some((obstacle) => obstacle.kind === kind));

export const listFailures = ({ status }: PacemakerCluster, ids: readonly string[]): FailedAction[] =>
  ofResources(status.failedActions, ids);

export const quoteFailures = ({ nameOf }: PacemakerCluster, failures: readonly FailedAction[]): Evidence[] =>
  failures.map(({ node, operation, reason, resource }) => ({
    node: nameOf(node),
    text: `Failed action: ${resource} ${operation}: ${reason}`,
  }));

/** Pacemaker uses these words for any failure, so they say nothing about the cause. */
const SAYS_NOTHING = /^(error|error occurred|unknown error|failed)$/i;

/**
 * Returns the detail and the quote for the first of these failures. If several nodes have the same failure, the quote may come from any
 * of them.
 */
export function citeFailure(
  cluster: PacemakerCluster,
  failures: readonly FailedAction[],
): Pick<Finding, 'detail' | 'quote'> {
  const [first] = failures;
  if (first === undefined) return {};
  const alike = failures
    .filter(
      ({ operation, reason, resource }) =>
        resource === first.resource && operation === first.operation && reason === first.reason,
    )
    .map((failure) => ({ ...failure, said: quoteAction(cluster, failure) }));
  const { node, operation, reason, resource, said } = alike.find((failure) => failure.said) ?? {
    ...first,
    said: undefined,
  };
  const failed = `The ${operation} of ${resource} on ${node} failed`;
  return {
    detail:
      // eslint-disable-next-line local/no-parsed-sentence -- The reason of a failure is the output of crm_mon.
      said !== undefined && (said.text === reason || SAYS_NOTHING.test(reason))
        ? `${failed}.`
        : `${failed}: ${withFullStop(reason)}`,
    ...(said && { quote: said }),
  };
}

/** Says which log has more than the exit reason of the newest failure. It begins with a space, and is empty without a failure. */
export function pointToLog(cluster: PacemakerCluster, ids: readonly string[]): string {
  const [failure] = listFailures(cluster, ids);
  if (failure === undefined) return '';
  const { agent = '' } = referredToBy(cluster.workloads, [failure.resource])[0] ?? {};
  const unit = /^(?:systemd|service):(.+)/.exec(agent)?.[1] ?? 'pacemaker';
  return ` "journalctl -u ${quote(unit)}" on ${failure.node} has the details.`;
}

export function quoteObstacles(cluster: PacemakerCluster, obstacles: readonly Obstacle[]): Evidence[] {
  const counted = obstacles.flatMap(({ kind, resource }) => (kind === 'fail-count' ? resource : []));
  return [
    ...quoteFailures(cluster, listFailures(cluster, counted)),
    ...obstacles
      .filter(({ kind }) => kind !== 'fail-count' && kind !== 'unavailable')
      .map(({ detail, kind, node, resource }) => ({
        node: cluster.nameOf(node),
        text: kind === 'probe' ? `Probe of ${resource}: ${detail}` : `${detail} keeps ${resource} off this node.`,
      })),
  ];
}
