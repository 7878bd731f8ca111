/** Validates, fixes and compares the copies of corosync.conf that a repair finds. */
import { changesBetween } from '../conf/difference.ts';
import { configVersionOf, findEngineErrors, parse, plannedChanges } from '../conf/index.ts';
import { syntaxErrorOf, type Diagnostic, type Dialect } from '../conf/index.ts';
import { HIDDEN_KEY } from '../conf/inline-key.ts';
import { recoverRunningConf } from '../conf/running-conf.ts';
import { fixSyntax } from '../health/observation/configured-cluster.ts';
import type { ClusterEvidence, NodeEvidence } from './evidence.ts';

export const splitAtHiddenKey = (text: string): string[] => text.split(/(?<=^[ \t]*key[ \t]*:[ \t]*)\(hidden\)/m);

const listErrors = (text: string, dialect: Dialect): Diagnostic[] => findEngineErrors(text, { dialect });

/** Some of our rules are stricter than Corosync, so a file that `corosync -t` has accepted on a node has no errors. */
export function findErrors(text: string, { dialect, nodes }: ClusterEvidence): Diagnostic[] {
  const isAccepted = nodes.some(
    ({ diskConf, startCheck }) =>
      startCheck?.isAccepted === true && diskConf !== null && haveSameSettings(diskConf, text),
  );
  const errors = listErrors(text, dialect);
  if (isAccepted && syntaxErrorOf(errors) === null) return [];
  return errors.filter(({ line }) => text.split('\n')[line - 1]?.endsWith(HIDDEN_KEY) !== true);
}

export const isValid = (text: string | null, evidence: ClusterEvidence): text is string =>
  text !== null && text.trim() !== '' && findErrors(text, evidence).length === 0;

export const listChanges = (before: string, after: string): ReturnType<typeof changesBetween> =>
  changesBetween(parse(before), parse(after)).filter(
    (change) => !(change.kind === 'value' && change.name === 'config_version'),
  );

/** Ignores comments, layout and config_version. */
export const haveSameSettings = (a: string, b: string): boolean => a === b || listChanges(a, b).length === 0;

/** The copy is valid, and has the settings and the version of `text`. */
export const isCopyOf = (copy: string | null, text: string, evidence: ClusterEvidence): boolean =>
  copy === text ||
  (isValid(copy, evidence) && haveSameSettings(copy, text) && configVersionOf(copy) === configVersionOf(text));

export const describeChanges = (before: string, after: string, dialect: Dialect): string[] =>
  plannedChanges(before, after, dialect).flatMap(({ sentence }) =>
    sentence.includes('config_version') ? [] : sentence,
  );

/** The configuration that each running node has loaded. A node of the bundled engine is missing when no file has its version. */
export function recoverRunningConfs(evidence: ClusterEvidence): ReadonlyMap<NodeEvidence, string> {
  const filesOf = (node: NodeEvidence): string[] => [node.diskConf ?? [], node.sharedConf ?? []].flat();
  const all = evidence.nodes.flatMap(filesOf);
  return new Map(
    evidence.nodes.flatMap((node): [NodeEvidence, string][] => {
      const { ring } = node;
      if (ring === null) return [];
      const texts = [...new Set([...filesOf(node), ...all])].filter((text) => text.trim() !== '');
      const fixed = texts.map((text) => fixSyntax(text, evidence.dialect));
      if (ring.cmap !== null) return [[node, recoverRunningConf(ring.cmap, [...new Set([...texts, ...fixed])])]];
      const found = texts.find((text) => isValid(text, evidence) && configVersionOf(text) === ring.version);
      return found === undefined ? [] : [[node, found]];
    }),
  );
}
