/** The checks and steps that every removal from a Pacemaker or plain Corosync cluster has, whichever tool removes the node. */
import { describeScene } from '../../../../../agent/core/health/forecast/forecast.ts';
import { model, parse } from '../../../../../agent/core/conf/index.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import { runsPacemaker } from '../../../../../agent/core/health/observation/host-state.ts';
import { removalWord } from '../../../../../agent/core/pacemaker/configuration.ts';
import { describeNodeReferences } from '../../../../../agent/core/pacemaker/node-references.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { Check, ProcedurePlan } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { MEMBERSHIP_SHELL } from '../../../node-scripts/scripts.ts';
import { onNodeWithHa } from '../../adopted/fencing.ts';
import { BACKUP_DIRECTORY, backupStep } from '../../adopted/membership/backup.ts';
import { guardHealth } from '../../adopted/membership/health-guard.ts';
import type { PreparedRemoval } from '../../adopted/membership/operations.ts';
import type { HealthGuard, HostStep } from '../../adopted/membership/procedure.ts';
import { describeRemoval, findLeaving } from '../../adopted/membership/removal-plan.ts';
import { compareTolerance } from '../../adopted/membership/tolerance.ts';
import { checkWatchdogs } from '../../adopted/self-fencing.ts';
import { surveyMembers, whyNotChanged, type Survey, type SurveyedNode } from '../../adopted/survey.ts';
import { CIB_DIRECTORY, CLUSTER_FILES, scriptStep } from './host-steps.ts';
import type { PacemakerTool } from './member-facts.ts';
import { predictRemoval } from '../../../../../agent/core/conf/predicted-conf.ts';
import { checkRemovalQuorum, checkTwoNode } from './quorum-checks.ts';
import { assessFacts } from '../../../read-host/ask-forecast.ts';
import { forecastResources, removalScript, unknownForecast } from './resource-forecast.ts';
import { checkTieBreaker, findClusterSbd } from './sbd-checks.ts';
import { queryCib } from './standby-steps.ts';

export interface LeavingNode {
  readonly nodeId: number;
  readonly name: string;
  readonly state: 'member' | 'absent';
  /** Null when the app cannot reach it. */
  readonly node: SurveyedNode | null;
}

export interface RemovalGuards extends Pick<ProcedurePlan, 'checks' | 'confirmations' | 'losses' | 'tolerance'> {
  readonly survey: Survey;
  readonly leaving: readonly LeavingNode[];
  /** The reachable nodes that stay, the best informed first. Never empty. */
  readonly staying: readonly SurveyedNode[];
  /** corosync.conf after the removal. */
  readonly after: string;
  readonly removal: PreparedRemoval['removal'];
  /** For how long sbd may hold up Pacemaker when a rollback starts a leaving node again (SBD_DELAY_START). */
  readonly startDelayMs: number;
  readonly health: HealthGuard;
  /** In this order. The nodes are stopped and removed after `backup`. */
  readonly steps: Readonly<Record<'backup' | 'forget' | 'clear', readonly HostStep[]>>;
}

/** What the rollback needs to start a leaving node again. */
export interface Restart extends Pick<RemovalGuards, 'startDelayMs'> {
  readonly staying: readonly Pick<SurveyedNode, 'host'>[];
}

const SIMULATE_MS = 180_000;
const FORGET_MS = 180_000;

export async function prepareRemovalGuards(
  fleet: Fleet,
  clusterId: string,
  nodeIds: readonly number[],
  tool: PacemakerTool | null,
): Promise<RemovalGuards> {
  const survey = await surveyMembers(fleet, clusterId);
  const leaving = findLeaving(survey, nodeIds).map((node) => ({
    ...node,
    node: survey.nodes.find(({ nodeId }) => nodeId === node.nodeId) ?? null,
  }));
  const ids = leaving.map(({ nodeId }) => nodeId);
  const staying = survey.nodes.filter(({ nodeId }) => !ids.includes(nodeId));
  const [leader] = staying;
  if (leader === undefined)
    throw new Error('No reachable node would remain in the cluster, so its configuration cannot be changed.');
  const predicted = predictRemoval(survey.present, ids);
  if (!predicted.ok) throw new Error(predicted.error);
  const after = predicted.value;
  const pacemaker = survey.nodes.find(({ facts }) => runsPacemaker(facts.observation))?.host ?? null;
  const cib = pacemaker === null ? null : await queryCib(pacemaker);
  const forecast = await pacemaker
    ?.shell(removalScript(ids), SIMULATE_MS)
    .then((output) => forecastResources(output, leaving, describeScene(assessFacts(fleet.observed(clusterId)))))
    .catch((error: unknown) => unknownForecast(messageOf(error).slice(0, 200), leaving));
  const clusterSbd = findClusterSbd(survey.nodes.map(({ facts }) => valueOf(facts.observation.sbd)));
  // Dropping a dead node from the list makes the cluster no more fragile than it is, but pcs refuses that too.
  const needsTieBreaker = tool === 'pcs' || leaving.some(({ state }) => state === 'member');
  const reachable = leaving.flatMap(({ node }) => node ?? []);
  const hasPacemaker = staying.some(({ facts }) => runsPacemaker(facts.observation));
  const delaysMs = await Promise.all(reachable.map(({ host }) => host.sbdStartDelayMs()));
  const removal = describeRemoval(survey, ids, after);
  const twoNode = checkTwoNode(survey.running, after, cib);
  // The page folds the checks that have passed.
  const effects = [
    ...(forecast?.moves ?? []),
    ...twoNode.flatMap(({ detail, state }) => (state === 'pass' ? detail : [])),
  ];
  return {
    survey,
    leaving,
    staying,
    after,
    removal: { ...removal, sentences: [...removal.sentences, ...effects] },
    startDelayMs: Math.max(0, ...delaysMs),
    checks: [
      checkMembers(survey),
      checkRemovalQuorum(survey, leaving, after, pacemaker !== null),
      ...twoNode,
      ...(forecast?.checks ?? []),
      ...checkTieBreaker(clusterSbd, after, needsTieBreaker ? 'fail' : 'warn'),
      ...(await checkWatchdogs(survey, { before: survey.running, after, restarts: false })),
    ],
    confirmations: forecast?.confirmations ?? [],
    losses: leaving.flatMap((node) => [
      ...(cib === null ? [] : describeNodeReferences(cib, node.nodeId, node.name)),
      describeOwnFiles(node, survey.manager === 'pacemaker'),
    ]),
    tolerance: compareTolerance(survey, survey.running, after),
    health: guardHealth(survey, { after, accepted: forecast?.accepted ?? [] }),
    steps: {
      backup: [
        backupStep(leader.host, 'before-removal', [`${CIB_DIRECTORY}/cib.xml`, '/etc/corosync/corosync.conf']),
        ...reachable.map(({ host }) => backupStep(host, 'before-removal', [CIB_DIRECTORY, ...CLUSTER_FILES])),
      ],
      forget: hasPacemaker ? leaving.map((node) => forgetStep(staying, survey.present, node)) : [],
      clear: reachable.map(({ host, name }) =>
        scriptStep(host, {
          id: `remove-cib-${name}`,
          title: `Remove the copy of the CIB from ${name}`,
          command: `rm -f ${CIB_DIRECTORY}/cib*`,
          script: 'remove_cib',
        }),
      ),
    },
  };
}

function checkMembers(survey: Survey): Check {
  const check = { id: 'members', title: `${survey.view.name} can be changed` };
  const reason = whyNotChanged(survey);
  return reason === null
    ? { ...check, state: 'pass', detail: 'The cluster is quorate.' }
    : { ...check, state: 'fail', detail: reason };
}

function describeOwnFiles({ name, node }: LeavingNode, hasCib: boolean): string {
  const files = hasCib ? 'corosync.conf, keys and copy of the CIB' : 'corosync.conf and key';
  return node === null
    ? `${name} is unreachable, so its ${files} cannot be removed. Delete them before Corosync starts there again.`
    : `The ${files} are removed from ${name}. A backup is kept in ${BACKUP_DIRECTORY} on that node.`;
}

/** Without a name in corosync.conf Pacemaker uses the host name, so the node is then given by its id. */
function formatNode(conf: string, nodeId: number): string {
  const name = model(parse(conf)).nodelist.find((node) => node.nodeId === nodeId)?.name ?? null;
  return quote(String(name === null ? nodeId : removalWord(name, nodeId)));
}

export const forgetCommand = (conf: string, nodeId: number): string =>
  `crm_node -R ${formatNode(conf, nodeId)} --force`;

/** The node has left the cluster by now, so a failure is reported in the result and does not end the procedure. */
function forgetStep(staying: readonly SurveyedNode[], conf: string, { name, nodeId }: LeavingNode): HostStep {
  const command = forgetCommand(conf, nodeId);
  const script = `${MEMBERSHIP_SHELL}\nforget_node ${nodeId} ${formatNode(conf, nodeId)}`;
  let outcome: string | null = null;
  return {
    id: `forget-${nodeId}`,
    title: `Remove ${name} from Pacemaker`,
    where: staying.find(({ facts }) => runsPacemaker(facts.observation))?.name ?? '',
    command,
    outcome: () => outcome,
    async run({ log }) {
      try {
        await onNodeWithHa({ manager: 'pacemaker', nodes: staying }, ({ host }) => host.shell(script, FORGET_MS));
      } catch (error) {
        outcome = `Pacemaker still lists ${name} (${messageOf(error)}). Make sure that Pacemaker no longer runs there, and run on another node: ${command}`;
        log(outcome);
      }
    },
  };
}
