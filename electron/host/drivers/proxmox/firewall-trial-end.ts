/** The end of a trial of the firewall on Proxmox VE: the rules stay, or every node rolls back. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { withFullStop } from '../../../../agent/core/typography.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { checkGateAgain } from '../check-gate.ts';
import { type Survey, type SurveyedNode, surveyCluster } from '../adopted/survey.ts';
import { onAll } from '../adopted/on-nodes.ts';
import { confirmTrial } from '../adopted/trial/trial-end.ts';
import type { TrialState } from '../../../../agent/core/health/observation/trial-state.ts';
import { oneLine } from '../adopted/trial/trial-host.ts';
import { NOT_YET_ON_EVERY_NODE, wouldRollBackAlone } from '../adopted/trial/trial.ts';
import { whyNoNewLogin } from '../../fleet/new-connection.ts';

/** Nodes to which the app logs in at the same time. */
const AT_ONCE = 8;
/** A node may wait for its ring, and then for pve-firewall, in milliseconds. */
const ROLLBACK_WAIT_MS = 90_000;

/** An open connection goes on working under rules that let nobody in again (conntrack). So only a new one proves anything. */
export async function logInAnew(nodes: readonly SurveyedNode[]): Promise<void> {
  for (let from = 0; from < nodes.length; from += AT_ONCE) {
    const tried = await Promise.all(
      nodes.slice(from, from + AT_ONCE).map(async ({ link, name }) => ({ name, why: await whyNoNewLogin(link) })),
    );
    const shut = tried.filter(({ why }) => why !== null);
    const why = shut[0]?.why;
    if (why)
      throw new Error(
        `With the new rules this computer cannot log in to ${listed(shut.map(({ name }) => name))}. ${withFullStop(why)}`,
      );
  }
}

/** Has every node roll back now. Resolves to what the nodes report. */
export async function rollBackTrial(id: string, reason: string, nodes: readonly SurveyedNode[]): Promise<string> {
  const byReport = new Map<string, string[]>();
  const failures: string[] = [];
  const results = await Promise.allSettled(nodes.map(({ host }) => host.rollBack(id, reason, ROLLBACK_WAIT_MS)));
  for (const [index, { link, name }] of nodes.entries()) {
    const result = results[index];
    if (result?.status !== 'fulfilled') {
      failures.push(`${messageOf(result?.reason)}.`);
      continue;
    }
    // The report begins with the reason, which the caller knows.
    const why = valueOf((await link.inspect().catch(() => null))?.observation.trial)?.why ?? '';
    const report = result.value.replace(why === oneLine(reason) ? why : '', '').trim();
    byReport.getOrInsert(report, []).push(name);
  }
  await Promise.allSettled(nodes.map(({ host }) => host.release(id)));
  return [...[...byReport].map(([report, names]) => `${names.join(', ')}: ${report}`), ...failures].join(' ');
}

/** The trial that waits on the nodes, whoever began it. */
async function openTrial(
  fleet: Fleet,
  clusterId: string,
): Promise<{ survey: Survey; trial: TrialState; nodes: SurveyedNode[] }> {
  const survey = await surveyCluster(fleet, clusterId);
  const trials = survey.nodes.flatMap(({ facts }) => valueOf(facts.observation.trial) ?? []);
  const trial = trials.find(({ decided, meta }) => decided === 'open' && meta.firewall !== undefined);
  if (trial === undefined)
    throw new Error('No rules are waiting for confirmation: they have already been kept or rolled back.');
  return {
    survey,
    trial,
    nodes: survey.nodes.filter(({ facts }) => valueOf(facts.observation.trial)?.meta.id === trial.meta.id),
  };
}

/** Keeps the rules, if every node of the trial still has them and lets this computer in anew. */
export async function confirmFirewallTrial(fleet: Fleet, clusterId: string): Promise<string> {
  const { survey, trial, nodes } = await openTrial(fleet, clusterId);
  const { meta, phase } = trial;
  if (phase === 'effect') throw new Error(NOT_YET_ON_EVERY_NODE);
  const silent = meta.nodes.filter((id) => !nodes.some(({ nodeId }) => nodeId === id));
  const nameOf = (id: number): string => survey.view.members.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  if (silent.length > 0) throw new Error(wouldRollBackAlone(silent.map(nameOf)));
  await logInAnew(nodes);
  await onAll(nodes, ({ host }) => host.seeFirewallFiles(meta.id));
  checkGateAgain(fleet, clusterId);
  await confirmTrial(meta.id, nodes);
  await Promise.allSettled(nodes.map(({ link }) => link.inspect()));
  return `The new rules are confirmed. A new SSH connection to ${listed(nodes.map(({ name }) => name))} succeeded.`;
}

export async function rollBackFirewall(fleet: Fleet, clusterId: string, by: string): Promise<string> {
  const { trial, nodes } = await openTrial(fleet, clusterId);
  return rollBackTrial(trial.meta.id, `${by} rolled it back.`, nodes);
}

/** How the trial has ended, from the app's last look at the nodes; null while it has not, or no node answers. */
export function endOfTrial(
  fleet: Fleet,
  clusterId: string,
  id: string,
): { readonly outcome: 'gone' } | { readonly outcome: 'reverted'; readonly report: string } | null {
  const hosts = fleet.adoptedMembers(clusterId);
  const trials = hosts
    .flatMap(({ adopted }) => valueOf(adopted?.observation.trial) ?? [])
    .filter(({ meta }) => meta.id === id);
  const report = trials.find(({ outcome }) => outcome !== '' && !outcome.startsWith('waits '))?.outcome;
  if (report !== undefined) return { outcome: 'reverted', report };
  return hosts.length > 0 && trials.every(({ decided }) => decided === 'confirmed') ? { outcome: 'gone' } : null;
}
