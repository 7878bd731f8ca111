/** Shell prompts and code fences, which come along when a file is copied from a terminal or a forum. */
import { deletionOfLines } from '../edits.ts';
import { lineRange, type ConfDocument } from '../syntax.ts';
import type { Diagnostic } from './report.ts';

const PASTED = [
  // root@n1:~# and [root@n1 ~]#
  ['shell prompt', /^(?:\(\S+\) )?\[?[\w.-]+@[\w.-]+[^#$%>]*[#$%>](?:\s|$)/],
  // n1:~ # on SUSE
  ['shell prompt', /^[\w.-]+:[~/]\S* ?[#$>](?:\s|$)/],
  ['shell prompt', /^(?:(?:ba)?sh-[\d.]+[#$]|(?:[~/]\S* ?)?\$|[~/]\S* ?#)(?:\s|$)/],
  ['shell command', /^(?:sudo )?(?:cat|less|more|nano|vim?) \S/],
  ['code block marker', /^(?:(?:```|~~~)\w*|\[\/?code[^\]]*\]|code:)$/i],
] as const;

/** Replaces all findings on such lines with one, which keeps the rule and the severity of the worst. */
export function explainByPastedLines(document: ConfDocument, found: Diagnostic[]): Diagnostic[] {
  const outside = new Set(document.root.entries.map(({ line }) => line));
  const pasted = new Map(
    document.lines.flatMap(({ kind, line, text }) => {
      if (kind !== 'bad' && !outside.has(line)) return [];
      const name = PASTED.find(([, pattern]) => pattern.test(text.trim().slice(0, 200)))?.[0];
      return name === undefined ? [] : [[line, name] as const];
    }),
  );
  const isCaused = ({ line, rule }: Diagnostic): boolean => pasted.has(line) && CAUSED_RULES.includes(rule);
  const caused = found.filter(isCaused).sort((a, b) => a.line - b.line);
  const errors = caused.filter(({ severity }) => severity === 'error');
  const worst = errors.find(({ rule }) => rule === 'not-a-line') ?? errors[0] ?? caused[0];
  if (worst === undefined) return found;
  const effect = worst.severity === 'error' ? 'Corosync rejects the file.' : 'Corosync ignores the line.';
  const explained: Diagnostic = {
    ...worst,
    ...lineRange(document, worst.line),
    message: `This line is a ${pasted.get(worst.line)}, not part of corosync.conf.`,
    why: `The line was probably copied along with the file. ${effect}`,
    fix: {
      title: pasted.size === 1 ? 'Remove the line' : `Remove all ${pasted.size} copied lines`,
      edits: [...pasted.keys()].map((line) => deletionOfLines(line)),
    },
  };
  return [explained, ...found.filter((finding) => !isCaused(finding))];
}

const CAUSED_RULES = [
  'not-a-line',
  'name-not-stored',
  'key-outside-section',
  'trailing-comment',
  'repeated-key',
  'proxmox-words',
];
