/** Formats the answer of may-stop for a terminal: one line for each guest and each other reason, and each piece of advice once. Pure. */
import { distinct, listNames } from '../health/presenter/names.ts';
import { formatRemedy } from '../health/presenter/remedy-lines.ts';
import { visibleLine } from '../visible-text.ts';
import type { StopAnswer } from './may-stop.ts';
import type { StopFinding } from './reasons.ts';

const MAX_NAMES = 6;

/** Guests with the same fate share a line. */
function formatGuests(findings: readonly StopFinding[]): string[] {
  const notes = new Map<string, string[]>();
  for (const { names, note } of findings.flatMap(({ ofGuests }) => ofGuests ?? []))
    for (const name of names) notes.getOrInsert(name, []).push(note);
  return [...Map.groupBy(notes, ([, own]) => distinct(own).join(' '))].map(
    ([fate, same]) =>
      `${listNames(
        same.map(([name]) => name),
        MAX_NAMES,
      )}: ${fate}`,
  );
}

/** Findings with the same advice share it, and it follows the last of them. */
const formatReasons = (findings: readonly StopFinding[]): string[] =>
  [...Map.groupBy(findings, (found) => found.remedy?.text ?? found).values()].flatMap((same) => {
    const remedy = same[0]?.remedy ?? null;
    const commands = distinct(same.flatMap((found) => found.remedy?.commands ?? []));
    return [
      ...same.flatMap(({ message, ofGuests }) => (ofGuests === undefined ? message : [])),
      ...formatRemedy(remedy && { ...remedy, commands }),
    ];
  });

export function answerText({ findings, headline }: StopAnswer): string {
  const { errors = [], others = [] } = Object.groupBy(findings, ({ severity }) =>
    severity === 'error' ? 'errors' : 'others',
  );
  const lines = [...formatReasons(errors), ...formatGuests(findings), ...formatReasons(others)];
  return [`${headline}.`, ...lines.map((line) => `  ${line}`)].map((line) => `${visibleLine(line)}\n`).join('');
}
