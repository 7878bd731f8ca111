/** Validates, fixes and compares the copies of corosync.conf that a repair finds. */
import { engineErrorsOf } from '../conf/diagnose.ts';
import { changesBetween } from '../conf/difference.ts';
import { applyEdits, configVersionOf, diagnose, model, parse, plannedChanges, setNodeKey } from '../conf/index.ts';
import { syntaxErrorOf, type Diagnostic, type Dialect } from '../conf/index.ts';
import { HIDDEN_KEY } from '../conf/inline-key.ts';
import { recoverRunningConf } from '../conf/running-conf.ts';
import { fixSyntax, shortName } from '../health/observation/configured-cluster.ts';
import { hostnameOf } from '../health/observation/observation.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { diskConfOf, sharedConfOf, engineOf, loadedKeysOf } from './host.ts';
import { rosterOf } from './roster.ts';

/** The first line of a file from which a repair has taken nodes for a moment (restarts.ts). */
export const UNLISTED_NOTE = '# A repair is in progress. The full nodelist is in corosync.conf.repair.\n';

export const splitAtHiddenKey = (text: string): string[] => text.split(/(?<=^[ \t]*key[ \t]*:[ \t]*)\(hidden\)/m);

/** Corosync starts without a quorum provider, but Pacemaker and pmxcfs then never get quorum. */
const findMissingProvider = (text: string, { dialect, kind }: ClusterEvidence): Diagnostic[] =>
  (kind !== 'pacemaker' && kind !== 'proxmox') || model(parse(text)).quorum.provider !== null
    ? []
    : diagnose(text, { dialect }).filter(({ rule }) => rule === 'no-quorum');

/** Some of our rules are stricter than Corosync, so a file that `corosync -t` has accepted on a node has no errors. */
export function findErrors(text: string, evidence: ClusterEvidence): Diagnostic[] {
  const { dialect, hosts } = evidence;
  const isAccepted = hosts.some(
    (host) =>
      host.startCheck?.isAccepted === true &&
      diskConfOf(host) !== null &&
      haveSameSettings(diskConfOf(host) ?? '', text),
  );
  const found = engineErrorsOf(text, dialect);
  const errors =
    isAccepted && syntaxErrorOf(found) === null
      ? []
      : found.filter(({ line }) => text.split('\n')[line - 1]?.endsWith(HIDDEN_KEY) !== true);
  return errors.length > 0 ? errors : findMissingProvider(text, evidence);
}

const MAX_FIXES = 20;

/** The editor cannot know the name that a node has lost. The host that has the node's address does. */
function restoreName(text: string, { hosts }: ClusterEvidence): { text: string; fix: string } | null {
  const names = model(parse(text)).nodelist.flatMap(({ name }) => name ?? []);
  const nameless = rosterOf(text, hosts).members.find(({ entry }) => entry.name === null);
  if (nameless === undefined || names.length === 0) return null;
  const hostname = hostnameOf(nameless.node.observation);
  const name = names.some((other) => other.includes('.')) ? hostname : shortName(hostname);
  const named = setNodeKey(text, nameless.nodeId, 'name', name);
  return named.ok ? { text: named.value, fix: `Name node ${nameless.nodeId} after its host, ${name}` } : null;
}

/** Corosync ignores a misspelled name, and the error is then about what is missing. Returns the warning whose fix ends an error. */
function findTypo(text: string, errors: readonly Diagnostic[], evidence: ClusterEvidence): Diagnostic | undefined {
  if (errors.length === 0) return undefined;
  return diagnose(text, { dialect: evidence.dialect }).find(
    ({ fix, rule }) =>
      (rule === 'unknown-section' || rule === 'unknown-key') &&
      fix !== null &&
      findErrors(applyEdits(text, fix.edits), evidence)
        .map(({ message }) => message)
        .join() !== errors.map(({ message }) => message).join(),
  );
}

/** Applies the editor's quick fixes, one at a time. `fixes`: what they have changed besides the syntax. */
export function fixErrors(text: string, evidence: ClusterEvidence): { text: string; fixes: string[] } {
  let fixed = fixSyntax(text, evidence.dialect);
  const fixes: string[] = [];
  while (fixes.length < MAX_FIXES && fixed.trim() !== '') {
    const errors = findErrors(fixed, evidence);
    const typo = syntaxErrorOf(errors) === null ? findTypo(fixed, errors, evidence) : undefined;
    const named = errors.length > 0 && syntaxErrorOf(errors) === null && !typo ? restoreName(fixed, evidence) : null;
    if (named !== null) {
      fixed = named.text;
      fixes.push(named.fix);
      continue;
    }
    const { fix = null, line } = syntaxErrorOf(errors) ?? typo ?? errors.find((error) => error.fix !== null) ?? {};
    if (fix === null) break;
    fixed = applyEdits(fixed, fix.edits);
    fixes.push(`${fix.title} (line ${line})`);
  }
  return { text: fixed, fixes };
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
  plannedChanges(before, after, dialect).flatMap(({ sentence, series }) => (series === 'version' ? [] : sentence));

/** The configuration that each running host has loaded, by its id. A node of the bundled engine is missing when no file has its version. */
export function recoverRunningConfs(evidence: ClusterEvidence): ReadonlyMap<string, string> {
  const filesOf = (node: RepairHost): string[] => [diskConfOf(node) ?? [], sharedConfOf(node) ?? []].flat();
  const all = evidence.hosts.flatMap(filesOf);
  return new Map(
    evidence.hosts.flatMap((node): [string, string][] => {
      const engine = engineOf(node);
      if (engine === null) return [];
      const texts = [...new Set([...filesOf(node), ...all])].filter((text) => text.trim() !== '');
      const fixed = texts.map((text) => fixSyntax(text, evidence.dialect));
      const keys = loadedKeysOf(node);
      if (keys.size > 0) return [[node.id, recoverRunningConf(keys, [...new Set([...texts, ...fixed])])]];
      const found = texts.find((text) => isValid(text, evidence) && configVersionOf(text) === engine.configVersion);
      return found === undefined ? [] : [[node.id, found]];
    }),
  );
}
