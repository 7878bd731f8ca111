/** The links that a finding is about, and what is left beside them. Pure. */
import type { Finding } from '../../agent/core/health/finding.ts';
import type { ClusterView } from '../../electron/host/api.ts';

export const listLinksOf = ({ subjects = [] }: Finding): number[] =>
  subjects.flatMap((subject) => (/^link \d+$/.test(subject) ? Number(subject.slice('link '.length)) : []));

interface LostLinks {
  /** The one node that all broken paths have in common; null when there is none. */
  readonly node: string | null;
  /** The links that work between all of these nodes. */
  readonly spare: readonly number[];
}

/** Null unless a link of the finding is down between members. */
export function findLostLinks(found: Finding, { facts, members }: ClusterView): LostLinks | null {
  const paths = facts.linksDown.filter(({ link }) => listLinksOf(found).includes(link));
  if (paths.length === 0) return null;
  const common = members.filter(({ nodeId }) => paths.every(({ nodes }) => nodes.includes(nodeId)));
  const broken = facts.linksDown.filter((down) => paths.some(({ nodes }) => nodes.join() === down.nodes.join()));
  const links = new Set(members.flatMap(({ addresses }) => addresses.map(({ link }) => link)));
  return {
    node: common.length === 1 ? (common[0]?.name ?? null) : null,
    spare: [...links].filter((link) => !broken.some((down) => down.link === link)),
  };
}
