/** Collects the trouble that the outputs of one cluster mark, and the trouble that only two of them show together. Pure. */
import type { PrintedTrouble, Topic } from '../../health/observation/printed-trouble.ts';
import type { ToolOutput } from '../../intake/tool-outputs.ts';
import { isOfCluster } from './sent-hosts.ts';
import { fieldOf, type ReadHost } from './sent-nodes.ts';

export interface TroubledHost {
  readonly host: ReadHost;
  /** The name of its node; null if the files do not say where the outputs were made. */
  readonly name: string | null;
  /** The outputs of other hosts are newer, and show another state. */
  readonly isOutdated: boolean;
}

/** Their lines name no node, and are about the one that has printed them. */
const LOCAL_TOPICS: readonly Topic[] = [
  'service-down',
  'service-disabled',
  'logged',
  'loopback',
  'storage',
  'no-quorum',
  'link',
];

const listOwn = ({ troubles }: ToolOutput, name: string | null): PrintedTrouble[] =>
  troubles.map((trouble) =>
    name !== null && trouble.nodes.length === 0 && LOCAL_TOPICS.includes(trouble.topic)
      ? { ...trouble, nodes: [name] }
      : trouble,
  );

export const listUnplacedTrouble = (outputs: readonly ToolOutput[]): PrintedTrouble[] =>
  outputs.flatMap((output) => listOwn(output, output.host));

function listPrinted({ host: { earlier, outputs }, isOutdated, name }: TroubledHost): PrintedTrouble[] {
  return [...new Set([...earlier, ...outputs])].flatMap((output) => {
    const isEarlier = earlier.includes(output) || (isOutdated && showsMembership(output));
    return listOwn(output, name ?? output.host).map((trouble) => (isEarlier ? { ...trouble, isEarlier } : trouble));
  });
}

const showsMembership = (output: ToolOutput): boolean =>
  isOfCluster(output) || output.kind === 'quorum' || output.kind === 'links';

function compareConfigVersions(hosts: readonly TroubledHost[]): PrintedTrouble[] {
  const told = hosts.flatMap(({ host, isOutdated, name }) => {
    const version = isOutdated ? null : fieldOf(host.quorumText, 'Config Version');
    return version === null ? [] : { line: `Config Version: ${version}`, nodes: name === null ? [] : [name] };
  });
  const areEqual = told.every(({ line }) => line === told[0]?.line);
  return areEqual ? [] : told.map((own) => ({ ...own, topic: 'config-versions', tool: 'pvecm' }));
}

function findLoweredVotes({
  host: { earlier, outputs, quorumText },
  isOutdated,
  name,
}: TroubledHost): PrintedTrouble[] {
  const readExpected = (text: string): number => Number(fieldOf(text, 'Expected votes') ?? 0);
  const now = readExpected(quorumText);
  const before = Math.max(
    0,
    ...[...earlier, ...outputs].map(({ kind, text }) => (kind === 'quorum' ? readExpected(text) : 0)),
  );
  if (isOutdated || now === 0 || now >= before) return [];
  return [before, now].map((votes) => ({
    topic: 'lowered-votes',
    tool: 'Corosync',
    line: `Expected votes: ${votes}`,
    nodes: name === null ? [] : [name],
  }));
}

const listAbsences = ({ pacemaker }: ReadHost): PrintedTrouble[] =>
  pacemaker?.output.troubles.filter(
    ({ line, topic }) => (topic === 'offline' || topic === 'unclean') && /offline/i.test(line),
  ) ?? [];

/** Each of two DCs lists the other one as offline. The lines are true even if the outputs are too far apart to prove a split. */
function findMutualAbsence(hosts: readonly TroubledHost[]): PrintedTrouble[] {
  const misses = (a: ReadHost, b: ReadHost): PrintedTrouble[] =>
    a.pacemaker?.dc === b.pacemaker?.dc
      ? []
      : listAbsences(a).filter(({ nodes }) => nodes.includes(b.pacemaker?.dc ?? ''));
  return hosts.flatMap(({ host }) =>
    hosts.flatMap(({ host: other }) =>
      misses(other, host).length === 0
        ? []
        : misses(host, other).map((own) => ({ ...own, topic: 'mutual-absence', nodes: [other.pacemaker?.dc ?? ''] })),
    ),
  );
}

export const listSentTrouble = (hosts: readonly TroubledHost[]): PrintedTrouble[] => [
  ...hosts.flatMap(listPrinted),
  ...hosts.flatMap(findLoweredVotes),
  ...compareConfigVersions(hosts),
  ...findMutualAbsence(hosts),
];
