/** Writes the command log as text for a change record. Pure. */
import { visibleLine } from '../../../agent/core/visible-text.ts';
import packageFile from '../../../package.json' with { type: 'json' };
import type { LoggedCommand } from '../api.ts';
import { LIBRARIES, listLibraries } from '../node-scripts/scripts.ts';

const KINDS = { command: 'Command', terminal: 'Console (input not recorded)', 'agent-call': 'Request to the agent' };

const indent = (text: string): string => text.trimEnd().replace(/^/gm, '    ');

function formatEntry(entry: LoggedCommand): string {
  const { by, command, count = 1, exitCode, host, inputBytes, kind, operation, output, startedMs } = entry;
  const facts = [
    new Date(startedMs).toISOString(),
    host,
    `exit code ${exitCode ?? 'unknown'}`,
    `by ${by}`,
    ...(count > 1 ? [`${count} times`] : []),
    ...(operation === null ? [] : [operation]),
  ];
  return [
    `== ${visibleLine(facts.join(' | '))}`,
    `${KINDS[kind]}:\n${indent(command)}`,
    ...(inputBytes === undefined ? [] : [`Input: ${inputBytes} bytes, not recorded`]),
    ...(output === '' ? [] : [`Output:\n${indent(output)}`]),
  ].join('\n');
}

export function formatCommandLog(entries: readonly LoggedCommand[]): string {
  const libraries = new Set(entries.flatMap(({ command }) => listLibraries(command)));
  return `${[
    'Commands that Ringmaster has run as root. Keys and passwords are removed.',
    ...entries.map(formatEntry),
    ...[...libraries].map(
      (name) => `== ${name}, as in Ringmaster ${packageFile.version}\n${indent(LIBRARIES[name] ?? '')}`,
    ),
  ].join('\n\n')}\n`;
}
