/** Decides which hosts are nodes of the cluster, and which file the repair starts from. */
import { chooseConf, type BaseConf } from './choose-conf.ts';
import { isValid, recoverRunningConfs } from './conf-files.ts';
import type { ClusterEvidence, NodeEvidence, ServiceName } from './evidence.ts';
import { findPartitions, selectClusterHosts } from './members.ts';
import { findNameFixes, withNameFixes, type NameFix } from './names.ts';
import { withConfiguredAddresses } from './network/diagnose.ts';
import type { StrayChoice } from './plan-types.ts';
import { listStoppedServices } from './stray-steps.ts';
import { asClearedNode, canRejoin, findStrays, withoutStrays, type Stray } from './strays.ts';
import { findUnloadedEdits, type UnloadedEdit } from './unloaded-edit.ts';

export interface Survey {
  /** Has every reachable host, as it is. */
  readonly all: ClusterEvidence;
  /** Has the nodes of this cluster, as they are once strays are cleared and local faults are fixed. */
  readonly evidence: ClusterEvidence;
  readonly running: ReadonlyMap<NodeEvidence, string>;
  readonly base: BaseConf;
  readonly edits: readonly UnloadedEdit[];
  readonly strays: readonly Stray[];
  readonly rejoining: readonly Stray[];
  /** The services that stop on those. */
  readonly stopped: readonly ServiceName[];
  readonly nameFixes: readonly NameFix[];
}

/** The repair stops pmxcfs in local mode, and starts the service instead. */
function withoutLocalMode(node: NodeEvidence): NodeEvidence {
  const { isLocalMode, services, sharedConf } = node;
  if (!isLocalMode || sharedConf === null || services.pmxcfs === undefined) return node;
  return { ...node, services: { ...services, pmxcfs: { ...services.pmxcfs, isRunning: false } } };
}

export function surveyCluster(all: ClusterEvidence, choice: StrayChoice): Survey {
  const known = { ...all, nodes: all.nodes.map((node) => withConfiguredAddresses(withoutLocalMode(node), all.nodes)) };
  const own = { ...all, nodes: withoutStrays(selectClusterHosts(known), all) };
  const running = recoverRunningConfs(own);
  const partitions = findPartitions(own.nodes, running);
  const base = chooseConf(own, running, partitions);
  const strays = isValid(base.text, own) ? findStrays(base.text, own.nodes, known) : [];
  const rejoining = strays.filter((stray) => choice === 'rejoin' && canRejoin(stray, all));
  const stopped = listStoppedServices(all.nodes.some(({ ha }) => (ha?.resources.length ?? 0) > 0));
  const nodes = [...own.nodes, ...rejoining.map(({ node }) => asClearedNode(node, stopped))];
  const edits = findUnloadedEdits(base, partitions[0], own);
  return { all, evidence: { ...all, nodes }, running, base, edits, strays, rejoining, stopped, nameFixes: [] };
}

/** The names that must resolve depend on the file that is installed. */
export function withNamesOf(text: string, survey: Survey): Survey {
  const nameFixes = findNameFixes(text, survey.evidence);
  if (nameFixes.length === 0) return survey;
  const evidence = { ...survey.evidence, nodes: survey.evidence.nodes.map((node) => withNameFixes(node, nameFixes)) };
  return { ...survey, evidence, running: recoverRunningConfs(evidence), nameFixes };
}
