/** Reads one status output line by line, with the grammar that its first line belongs to. Pure. */
import type { PrintedTrouble } from '../health/observation/printed-trouble.ts';
import { listNames } from '../tool-output/pacemaker-lines.ts';
import { LINKS, QDEVICE, QUORUM } from './grammars/corosync.ts';
import { MESSAGE, type Grammar, type Groups, type LineForm, type ReadLine, type Trouble } from './grammars/grammar.ts';
import { PACEMAKER } from './grammars/pacemaker.ts';
import { FAILURES, HA, MESSAGES, STANDALONE, UNIT } from './grammars/services.ts';
import { matchLine, prepareForms, prepareQuickTest, type FormSet, type Matching } from './match-line.ts';

const GRAMMARS = [...FAILURES, STANDALONE, QUORUM, LINKS, QDEVICE, PACEMAKER, HA, UNIT, MESSAGES];

const BEGINNINGS = new Map(
  GRAMMARS.flatMap((grammar) => grammar.forms.flatMap((form) => (form.begins ? [[form, grammar] as const] : []))),
);
const FIRST_FORMS = [...BEGINNINGS.keys()];
const mayBegin = prepareQuickTest(FIRST_FORMS);

const formSets = new Map<Grammar | null, Map<string, FormSet>>();

/** The own forms of a grammar in one of its sections, and then those that begin any other output. */
const formsOf = (grammar: Grammar | null, section = ''): FormSet =>
  formSets.getOrInsert(grammar, new Map()).getOrInsertComputed(section, () => {
    const own = grammar === null ? [] : [...grammar.forms.filter(({ below = section }) => below === section), MESSAGE];
    return prepareForms([...new Set([...own, ...FIRST_FORMS])]);
  });

export const OMISSION = /^[[(<#* -]*(?:\.{2,}|…|snip\w*|truncated|省略)[\])>. -]*$/i;
/** A sentence, or a caption such as "On node 2:". */
const PROSE = /^[\p{L}\d'’,-]+(?: [\p{L}\d'’,.-]+){3,}[.:?!]?$|:$/u;
/** An output ends after this many lines in a row that are not its own. */
const MAX_GAP = 5;

export interface StatusOutput {
  readonly grammar: Grammar;
  /** As the tool prints it, but without bullets and with single spaces. "..." stands for lines that are missing or unknown. */
  readonly text: string;
  readonly troubles: readonly PrintedTrouble[];
  /** The indexes of the lines that it has understood. */
  readonly used: readonly number[];
  readonly last: number;
  readonly isFragment: boolean;
}

function rateLine({ form, groups, text }: ReadLine, above: Groups): Trouble | null {
  const topic = typeof form.trouble === 'function' ? form.trouble(groups, above, text) : form.trouble;
  if (topic === undefined) return null;
  const { names, node, resource, toolGuest, toolUnit } = groups;
  const ofUnit = topic === 'logged' ? above['toolUnit'] : toolUnit;
  const subject =
    form.subject ?? resource ?? toolGuest ?? ofUnit ?? (form.inherits === 'clone' ? above['clone'] : undefined);
  const nodes = listNames(names ?? node ?? (form.inherits === 'host' ? above['host'] : undefined));
  // An instance of a clone has a number, and a guest node the name of its host. Pacemaker 1.0 lists stopped instances instead of nodes.
  const own = resource === undefined ? subject : subject?.replace(/:\d+$/, '');
  const hosts = nodes.flatMap((name) => (/^[^:]+:\d+$/.test(name) ? [] : name.replace(/@.*/, '')));
  return { topic, line: text, nodes: hosts, ...(own && { subject: own }) };
}

/** Returns null if the line at `first` begins no status output. */
export function readStatusOutput(matching: Matching, first: number): StatusOutput | null {
  const { isOther, lines } = matching;
  const opening = mayBegin(lines, first) ? matchLine(matching, formsOf(null), first) : null;
  const grammar = opening === null ? undefined : BEGINNINGS.get(opening.form);
  if (grammar === undefined) return null;
  const read: ReadLine[] = [];
  const texts: string[] = [];
  const troubles: Trouble[] = [];
  const used: number[] = [];
  const seen = new Map<LineForm, Set<string>>();
  const above: Record<string, string | undefined> = {};
  let section: string | undefined;
  let place = 0;
  let last = first;
  let gap: string[] = [];
  for (let at = first; at < lines.length && gap.length < MAX_GAP; at += 1) {
    const raw = lines[at]?.trim() ?? '';
    if (raw === '') continue;
    if (at > first && isOther(raw)) break;
    const line = OMISSION.test(raw) ? null : matchLine(matching, formsOf(grammar, section), at);
    if (line === null) {
      gap.push(raw);
      continue;
    }
    const { depth, form, groups, text } = line;
    const key = [groups['kind'], groups['node'] ?? groups['state']].join();
    const isRepeated = form.isSingle === true && seen.get(form)?.has(key) === true;
    const followsProse = gap.some((other) => PROSE.test(other));
    const isBack = form.place === undefined ? followsProse : form.place < place + Number(followsProse);
    const isOwn = form === MESSAGE || grammar.forms.includes(form);
    if (at > first && (!isOwn || isRepeated || (isBack && form.begins))) break;
    if (gap.length > 0) texts.push('...');
    const trouble = rateLine(line, above);
    if (trouble !== null) troubles.push(trouble);
    if (trouble !== null || form.isUnused !== true)
      for (let index = at; index <= line.last; index += 1) used.push(index);
    read.push(line);
    texts.push(grammar === PACEMAKER ? `${' '.repeat(depth)}${text}` : text);
    seen.getOrInsert(form, new Set()).add(key);
    for (const name of ['clone', 'host', 'toolUnit']) above[name] = groups[name] ?? above[name];
    section = form.opens ?? section;
    place = Math.max(place, form.place ?? 0);
    gap = [];
    at = last = line.last;
  }
  if (gap.some((line) => OMISSION.test(line))) texts.push('...');
  const isFragment = texts.includes('...');
  const all = [
    ...(grammar.findTrouble?.(read, isFragment) ?? []),
    ...(grammar.reviseTrouble?.(troubles, read) ?? troubles),
  ];
  const text = `${texts.join('\n')}\n`;
  const saysAnything = all.length > 0 || (grammar.content ?? /./).test(text);
  return {
    grammar,
    text: saysAnything ? text : '',
    troubles: all.map((trouble) => ({ ...trouble, tool: grammar.tool })),
    used,
    last,
    isFragment,
  };
}
