/** Writes the steps of a repair as one shell script, for a machine that can log in to the nodes. */
import { readScript } from '../../os/read-script.ts';
import { defineFunctions, quote, quoteAll, withValues } from '../shell-word.ts';
import type { HostLogin } from './evidence.ts';
import type { RepairPlan, RepairStep } from './plan-types.ts';

/** Precedes every command, in the app and in the script. */
export const COMMAND_PREAMBLE = 'export PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin" LC_ALL=C';

const comment = (text: string): string => `# ${text.replace(/\s+/g, ' ')}`;

// shellcheck allow unquoted end: It has only letters and underscores.
function formatRun({ command, where }: Pick<RepairStep, 'command' | 'where'>): string {
  let end = 'END';
  while (command.includes(end)) end += '_';
  return `run ${quote(where)} <<'${end}'\n${command}\n${end}`;
}

function formatStep(step: RepairStep, index: number): string {
  const { command, input, parts = [step], title, where } = step;
  const heading = `echo ${quote(`${index + 1}. ${where}: ${title}`)}`;
  if (input !== null)
    return `${heading}\non ${quote(input.where)} ${quote(input.command)} </dev/null | on ${quote(where)} ${quote(command)}`;
  return [heading, ...parts.map(formatRun)].join('\n');
}

const RUN_STEPS_SCRIPT = readScript('run-steps.sh', import.meta.url);

/** The parentheses keep a failure from closing the terminal that the script was pasted into. */
// shellcheck allow syntax: Each of the cases is a part of a command.
export function formatScript(
  clusterName: string,
  { confirmations, notes, steps, warnings }: Pick<RepairPlan, 'confirmations' | 'notes' | 'steps' | 'warnings'>,
  logins: readonly HostLogin[],
): string {
  if (steps.length === 0) return '';
  const hosts = new Map(
    steps.flatMap((step) => step.parts ?? [step, step.input ?? step]).map(({ hostId, where }) => [where, hostId]),
  );
  const cases = [...hosts].flatMap(([name, hostId]) => {
    const login = logins.find((candidate) => candidate.id === hostId);
    if (login === undefined) return [];
    return `    ${quote(name)}) \${SSH:-ssh} ${quoteAll(login.sshArguments)} "${login.needsSudo ? 'sudo ' : ''}sh -c '$quoted'" ;;`;
  });
  const confirm = `confirm() { printf '%s\\nType yes to confirm: ' "$1"; read -r answer; [ "$answer" = yes ]; }
${confirmations.map(({ text }) => `confirm ${quote(text)}\n`).join('')}`;
  const arm = steps.find(({ action }) => action.kind === 'arm-ha');
  const reminder =
    arm === undefined
      ? ''
      : `remind() { [ $? = 0 ] || echo ${quote(`HA may still be disarmed. When the cluster has quorum, run on ${arm.where}: ${arm.command}`)}; }\ntrap remind EXIT\n`;
  const head = `Repairs the cluster ${clusterName}. Run it on a machine that can log in to the nodes. It stops at the first failure.`;
  return `${[head, ...warnings, ...notes].map(comment).join('\n')}
(
set -e
${defineFunctions({ log_in: `  case $1 in\n${cases.join('\n')}\n  esac` })}${withValues(RUN_STEPS_SCRIPT, { preamble: COMMAND_PREAMBLE })}
${confirmations.length === 0 ? '' : confirm}${reminder}
${steps.map(formatStep).join('\n\n')}
)
`;
}
