/** Explains the rollbacks of corosync.conf to the person who edits it next. Pure. */
import { changesBetween, sentenceOf, type Change } from '../../../agent/core/conf/difference.ts';
import { parse, type Diagnostic } from '../../../agent/core/conf/index.ts';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { nameVersion, nameVersionFirst } from '../../../agent/core/conf/version-words.ts';
import { rollbackCauseIn } from '../../../agent/core/health/older-findings.ts';
import { withFullStop, withoutFullStop } from '../../../agent/core/typography.ts';
import type { EndedApply } from '../../../electron/host/api.ts';

type Ended = Pick<EndedApply, 'after' | 'before' | 'cause' | 'incomplete' | 'outcome' | 'reason' | 'version'>;

export interface ExplainedRollback {
  readonly version: number;
  /** For a banner: `Version 5 was rolled back because it was not confirmed in time.` */
  readonly sentence: string;
  /** Warnings on the lines of the draft; none where no line is to blame. */
  readonly diagnostics: readonly Diagnostic[];
}

/**
 * Why the last apply was not kept. Null when it was kept, and when the draft has none of its changes any more.
 * `history`: the newest first. `isRestored`: the cluster is as healthy as before the apply.
 */
export function rollbackCause(history: readonly Ended[], draft: string, isRestored = true): ExplainedRollback | null {
  const [last] = history;
  if (last === undefined || last.outcome === 'confirmed') return null;
  const { outcome, reason, version } = last;
  const tried = new Set(changesOf(last.before, last.after).map(wordsOf));
  const kept = changesOf(last.before, draft).filter((change) => tried.has(wordsOf(change)));
  if (kept.length === 0) return null;

  const undone = isRestored && last.incomplete === undefined ? 'rolled back' : 'not kept';
  const ended = `${nameVersionFirst(version)} was ${outcome === 'refused' ? 'refused' : undone}`;
  const said = `${ended}: ${withoutFullStop(reason)}.`;
  const { code, keys = [], rejected } = rollbackCauseIn(last);
  if (code === 'person') return { version, sentence: isRestored ? said : `${ended}.`, diagnostics: [] };
  if (code === 'unconfirmed')
    return { version, sentence: `${ended} because it was not confirmed in time.`, diagnostics: [] };

  if (rejected !== undefined) {
    const at = sameLineIn(draft, last.after, rejected.line);
    const own = withFullStop(rejected.reason);
    const diagnostics = at === null ? [] : [warning('rollback-cause', at, `${ended} because of this line.`, own)];
    return { version, sentence: `${ended}: ${own}`, diagnostics };
  }

  const isRing = outcome === 'reverted' && code === 'membership';
  if (!isRing && code !== 'not-in-effect') return { version, sentence: said, diagnostics: [] };
  // A suspect is chosen among all changes that were tried: mending the likely one does not make another likely.
  const suspects = new Set(suspectsAmong(changesOf(last.before, last.after), keys).map(wordsOf));
  const message = isRing
    ? `This change, applied in ${nameVersion(version)}, may have broken cluster communication.`
    : `This change may have prevented ${nameVersion(version)} from taking effect.`;
  return {
    version,
    sentence: isRing ? `${ended} after cluster communication was interrupted.` : said,
    diagnostics: kept
      .filter((change) => suspects.has(wordsOf(change)))
      .map((change) => warning('rollback-suspect', change.at, message, `${wordsOf(change)} ${hintOf(change)}`.trim())),
  };
}

const MAX_ROLLBACKS = 3;

/** Describes the applies that had one of the draft's changes and were not kept, also if other applies came after them. */
export function describeRollbacks(history: readonly Ended[], current: string, draft: string): string | null {
  const wanted = new Set(changesOf(current, draft).map(wordsOf));
  const sentences = history
    .filter(({ after, before }) => changesOf(before, after).some((change) => wanted.has(wordsOf(change))))
    .flatMap((ended) => rollbackCause([ended], draft)?.sentence ?? []);
  if (sentences.length === 0) return null;
  const times = ['once', 'twice'][sentences.length - 1] ?? `${sentences.length} times`;
  return [`This edit, or a part of it, was tried ${times} before.`, ...sentences.slice(0, MAX_ROLLBACKS)].join(' ');
}

const changesOf = (before: string, after: string): Change[] =>
  changesBetween(parse(before), parse(after)).filter(
    (change) => change.kind !== 'value' || change.name !== 'config_version',
  );

const wordsOf = (change: Change): string => sentenceOf(change);

type Place = Change['at'];

const warning = (rule: string, at: Place, message: string, why: string): Diagnostic => ({
  ...at,
  rule,
  severity: 'warning',
  key: null,
  message,
  why,
  fix: null,
  timeBomb: false,
});

/** The line of `draft` that stands for this line of `tried`; null when it was edited since. */
function sameLineIn(draft: string, tried: string, line: number): Place | null {
  const numbersOf = (text: string): number[] =>
    text.split('\n').flatMap((one, index) => (one.trim() === wanted ? [index + 1] : []));
  const wanted = tried.split('\n')[line - 1]?.trim() ?? '';
  const before = numbersOf(tried);
  const now = numbersOf(draft);
  const found = wanted === '' || now.length !== before.length ? undefined : now[before.indexOf(line)];
  if (found === undefined) return null;
  const column = (draft.split('\n')[found - 1] ?? '').indexOf(wanted) + 1;
  return { line: found, column, endLine: found, endColumn: column + wanted.length };
}

/** The keys of totem that decide where packets go and whether the receiver can read them (corosync.conf(5)). */
const OF_PACKETS =
  /^(mcast(port|addr)|bindnetaddr|broadcast|ttl|(knet_)?transport|ip_version|netmtu|knet_mtu|secauth|crypto_.*|key(file)?|cluster_name|knet_compression_model)$/;

/** The changes of the keys that did not take effect; else those of packets and members; else those of timers and votes. */
function suspectsAmong(changes: readonly Change[], keys: readonly string[]): readonly Change[] {
  const ranks: readonly ((change: Change) => boolean)[] = [
    (change) =>
      change.kind === 'value' &&
      keys.some((key) => key.startsWith(`${change.section}.`) && key.endsWith(`.${change.name}`)),
    (change) =>
      change.kind === 'value'
        ? change.section.startsWith('totem') && OF_PACKETS.test(change.name)
        : change.kind !== 'votes' && change.kind !== 'node-renamed',
    (change) => change.kind !== 'value' || /^(totem|quorum)/.test(change.section),
  ];
  return ranks.map((holds) => changes.filter(holds)).find((found) => found.length > 0) ?? [];
}

function hintOf(change: Change): string {
  if (change.kind === 'address' && change.after !== null)
    return `Check that the other nodes can reach ${change.after} over UDP.`;
  if (change.kind !== 'value' || change.after === null) return '';
  if (change.name === 'mcastport') return `Check that the network and all firewalls allow UDP port ${change.after}.`;
  return change.name === 'mcastaddr' || (change.name === 'transport' && change.after === 'udp')
    ? 'Check that the switches forward multicast traffic.'
    : '';
}

/** Why the version after `present` is `next`, and not one more; null when it skips no number. */
export function whyVersionSkips(
  history: readonly Pick<Ended, 'outcome' | 'version'>[],
  present: number,
  next: number,
): string | null {
  if (next <= present + 1) return null;
  const skipped = history.filter(({ version }) => present < version && version < next);
  const sentences = (['reverted', 'refused'] as const).flatMap((outcome) => {
    const versions = [...new Set(skipped.filter((one) => one.outcome === outcome).map(({ version }) => version))];
    if (versions.length === 0) return [];
    const numbers = versions.sort((a, b) => a - b).map(String);
    const subject =
      numbers.length === 1
        ? `Version ${listed(numbers)} was`
        : numbers.length > 4
          ? `${numbers.length} versions were`
          : `Versions ${listed(numbers)} were`;
    return [`${subject} ${outcome === 'refused' ? 'refused' : 'rolled back'}.`];
  });
  const isExplained = skipped.some(({ outcome, version }) => version === next - 1 && outcome !== 'confirmed');
  return [...sentences, ...(isExplained ? [] : [`Version ${next - 1} has already been used.`])].join(' ');
}
