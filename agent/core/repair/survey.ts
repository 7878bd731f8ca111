/** Decides which file the repair starts from, and which strays it brings back. */
import { listReporters } from '../health/cluster/identify.ts';
import { rankPartitions } from '../health/cluster/partitions.ts';
import { chooseConf, type BaseConf } from './choose-conf.ts';
import { isValid, recoverRunningConfs } from './conf-files.ts';
import type { ClusterEvidence, ServiceName } from './evidence.ts';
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
  /** The configuration that each host has loaded, by its id. */
  readonly running: ReadonlyMap<string, string>;
  readonly base: BaseConf;
  readonly edits: readonly UnloadedEdit[];
  readonly strays: readonly Stray[];
  readonly rejoining: readonly Stray[];
  /** The services that stop on those. */
  readonly stopped: readonly ServiceName[];
  readonly nameFixes: readonly NameFix[];
}

export function surveyCluster(all: ClusterEvidence, choice: StrayChoice): Survey {
  const known = { ...all, hosts: all.hosts.map((host) => withConfiguredAddresses(host, all.hosts)) };
  const own = { ...all, hosts: withoutStrays(known) };
  const running = recoverRunningConfs(own);
  const partitions = rankPartitions(listReporters(own.hosts));
  const base = chooseConf(own, running, partitions);
  const strays = isValid(base.text, own) ? findStrays(base.text, own.hosts, known) : [];
  const rejoining = strays.filter((stray) => choice === 'rejoin' && canRejoin(stray, all));
  const stopped = listStoppedServices(all.hosts.some(({ ha }) => (ha?.resources.length ?? 0) > 0));
  const hosts = [...own.hosts, ...rejoining.map(({ node }) => asClearedNode(node, stopped))];
  const edits = findUnloadedEdits(base, partitions[0], own);
  return { all, evidence: { ...all, hosts }, running, base, edits, strays, rejoining, stopped, nameFixes: [] };
}

/** The names that must resolve depend on the file that is installed. */
export function withNamesOf(text: string, survey: Survey): Survey {
  const nameFixes = findNameFixes(text, survey.evidence);
  if (nameFixes.length === 0) return survey;
  const evidence = { ...survey.evidence, hosts: survey.evidence.hosts.map((node) => withNameFixes(node, nameFixes)) };
  return { ...survey, evidence, nameFixes };
}
