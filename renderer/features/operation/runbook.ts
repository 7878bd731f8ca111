/**
 * An operation as a shell script that can be pasted into a terminal: its commands, with titles and output as comments. Names
 * and output are the words of other people and machines, and nothing in them may run. Pure.
 */
import type { HostAddress, HostView, OperationView } from '../../../electron/host/api.ts';
import { quote, quoteAll } from '../../../agent/core/shell-word.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';

type PlacedStep = OperationView['steps'][number];

export function runbook(operation: OperationView, hosts: readonly HostView[]): string {
  const { steps, title } = operation;
  const [place, ...others] = new Set(steps.flatMap(({ command, where }) => (command === null ? [] : where)));
  // Pasted as a whole, it would otherwise stop or empty the wrong node.
  const isSpread = others.length > 0;
  const where = isSpread
    ? ['Run this script on your own computer. It logs in to each host.']
    : place === undefined
      ? []
      : [`Run this script as root on ${place}.`];
  const parts = steps.map((step) => {
    const found = (step.checks ?? []).map((check) => `${check.state}: ${check.title}. ${check.detail}`);
    return [
      comment(`${step.where}: ${step.title}: ${step.state}`),
      ...(step.command === null
        ? []
        : [commandOf(step, step.command, isSpread ? hostOf(step, operation, hosts) : null)]),
      ...[...found, ...step.output].map((line) => comment(line, '  ')),
    ].join('\n');
  });
  return `${[[title, ...where].map((line) => comment(line)).join('\n'), ...parts].join('\n\n')}\n`;
}

/** `host`: null where the script runs on the step's host; undefined when it is not known how to reach that. */
function commandOf({ where }: PlacedStep, command: string, host: HostAddress | null | undefined): string {
  // A terminal obeys control characters before the shell sees the quotation marks around them.
  if (host === undefined || visibleText(command) !== command) return comment(`Run manually on ${where}: ${command}`);
  return host === null ? command : overSsh(host, command);
}

function overSsh({ address, identityFile, jump, port, user }: HostAddress, command: string): string {
  const isRoot = user === '' || user === 'root';
  return quoteAll([
    // Without -n it would read the rest of the script.
    'ssh',
    isRoot ? '-n' : '-t',
    ...(port === 22 ? [] : ['-p', String(port)]),
    ...(identityFile === null ? [] : ['-i', identityFile]),
    ...(jump === undefined || jump === '' ? [] : ['-J', jump]),
    `${isRoot ? 'root' : user}@${address}`,
    isRoot ? command : `sudo sh -c ${quote(command)}`,
  ]);
}

function hostOf(
  { hostId, where }: PlacedStep,
  { clusterId, hostIds: changed }: OperationView,
  hosts: readonly HostView[],
): HostAddress | undefined {
  const known = hosts.find(({ id }) => id === hostId);
  if (known !== undefined) return known.host;
  // Names are unique within a cluster only.
  const named = hosts.filter(
    ({ clusterId: of, host, id, report }) =>
      (changed.includes(id) || (of !== null && of === clusterId)) && (report?.hostname ?? host.name) === where,
  );
  return named.length === 1 ? named[0]?.host : undefined;
}

/** Characters that no shell gives a meaning to. zsh(1) runs what stands behind a # that is typed: it has no comments there. */
const PLAIN = /^[\p{L}\p{N} _.,:@%+/-]*$/u;

const quoteUnlessPlain = (line: string): string => (PLAIN.test(line) ? line : quote(line));

const comment = (text: string, indent = ''): string =>
  visibleText(text)
    .split('\n')
    .map((line) => `# ${indent}${quoteUnlessPlain(line)}`)
    .join('\n');
