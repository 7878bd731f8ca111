/** Turns the rehearsal of an apply into the list of its commands, and into a script that runs them. Pure. */
import { readScript } from '../../../../../agent/os/read-script.ts';
import { nameVersion } from '../../../../../agent/core/conf/version-words.ts';
import { defineFunctions, quote, withValues } from '../../../../../agent/core/shell-word.ts';
import type { PlannedCommand, PlannedCommands } from '../../../api.ts';
import { formatSshCommand } from '../../../fleet/ssh-command.ts';
import { abbreviateLibraries, LIBRARIES, TIMER_FILES } from '../../../node-scripts/scripts.ts';
import { trimLibraries } from '../../../node-scripts/trim-libraries.ts';
import { readNote } from '../../../task-log/change-notes.ts';
import { describeRearming } from './native-changes.ts';
import type { RehearsedCommand, Rehearsal, Round } from './rehearsal.ts';
import { formatSums, KEY_INPUT } from './trial-host.ts';
import { planTrimming, type TrialNeeds } from './unused-functions.ts';

/** `turns`: the nodes that make a change at the same time, in the order of these groups. */
function describeNodes(turns: readonly (readonly string[])[], nodeCount: number): string {
  const isEverywhere = nodeCount > 1 && turns.flat().length === nodeCount;
  if (isEverywhere && turns.length === 1) return 'all nodes';
  if (isEverywhere && turns.length === nodeCount) return 'each node in turn';
  return turns.map((nodes) => nodes.join(', ')).join(', then ');
}

/** Each change once, with all the nodes that make it. */
function listChanges({ apply, disarmed, nodes }: Rehearsal): PlannedCommand[] {
  const noted = apply.flatMap(({ commands }, round) =>
    commands.flatMap(({ node, script }) => {
      const change = readNote(script);
      return change === null ? [] : { change, node, round };
    }),
  );
  const changes = [...Map.groupBy(noted, ({ change }) => JSON.stringify(change)).values()].flatMap((same) => {
    const turns = [...Map.groupBy(same, ({ round }) => round).values()].map((turn) => turn.map(({ node }) => node));
    return same.slice(0, 1).map(({ change }) => ({ ...change, where: describeNodes(turns, nodes.length) }));
  });
  if (disarmed === null) return changes;
  return [
    ...changes,
    { ...describeRearming(disarmed), where: disarmed.by === 'proxmox-services' ? 'all nodes' : 'any node' },
  ];
}

type Libraries = Readonly<Record<string, string>>;

function trimForTrial({ apply, countdown, keep, needs, renew, rollBack }: Rehearsal): Libraries {
  const callers = [apply, renew, countdown, keep, rollBack]
    .flat()
    .flatMap(({ commands }) => commands.map(({ script }) => script));
  const shell = Object.entries(TIMER_FILES).filter(([name]) => name.endsWith('.sh'));
  const trimmed = trimLibraries(
    Object.fromEntries(shell),
    [...new Set(callers)].map(abbreviateLibraries),
    planTrimming(needs),
  );
  return { ...LIBRARIES, ...trimmed };
}

function trimFiles(
  { sums, ...files }: RehearsedCommand['files'],
  { libraries, needs }: Texts,
): RehearsedCommand['files'] {
  const trim = (name: string, text: string): string =>
    // Only a rolling restart needs the order of the nodes. Without it, nodes with equal votes share one text.
    name === 'settings' && needs.method !== 'rolling-restart'
      ? text.replace(/^earlier=.*\n/m, '')
      : (libraries[name] ?? text);
  const needed = Object.entries(files).filter(([name]) => name !== 'init' || needs.mayLackSystemd);
  const own = Object.fromEntries(needed.map(([name, text]) => [name, trim(name, text)]));
  return sums === undefined ? own : { ...own, sums: formatSums(own) };
}

const comment = (text: string): string => `# ${text.replace(/[^\w .,:/-]/g, ' ')}`;

/** Writes each text once, as a function that prints it. */
class Texts {
  readonly libraries: Libraries;
  readonly needs: TrialNeeds;
  readonly #names = new Map<string, string>();

  constructor(rehearsal: Rehearsal) {
    this.libraries = trimForTrial(rehearsal);
    this.needs = rehearsal.needs;
  }

  /** Returns the command that prints the text. */
  add(purpose: string, text: string): string {
    if (text === '') return ':';
    const base = `text_${purpose.replace(/\W/g, '_')}`;
    const isTaken = [...this.#names.values()].includes(base);
    return this.#names.getOrInsert(text, isTaken ? `${base}_${this.#names.size + 1}` : base);
  }

  format(): string {
    return [...this.#names].map(([text, name]) => `${name}() {\n${formatPrint(text)}\n}\n`).join('\n');
  }
}

// shellcheck allow syntax: The end of the here-document is chosen here.
// shellcheck allow unquoted end: It has only letters and underscores.
function formatPrint(text: string): string {
  if (!text.endsWith('\n')) return `printf %s ${quote(text)}`;
  let end = 'END';
  while (text.includes(end)) end += '_';
  return `cat <<'${end}'\n${text}${end}`;
}

function formatRound({ commands, isWait }: Round, texts: Texts): string {
  const formatInput = ({ files }: RehearsedCommand): string =>
    Object.entries(trimFiles(files, texts))
      .map(([name, text]) => `${name}=${name === KEY_INPUT ? 'print_new_key' : texts.add(name, text)}`)
      .join(' ');
  return [...Map.groupBy(commands, ({ script }) => script)]
    .map(([script, same]) => {
      const parts = abbreviateLibraries(script)
        .split(/^(\. [\w-]+\.sh)\n/m)
        .filter((part) => part.trim() !== '')
        .map((part) => {
          const library = texts.libraries[part.slice(2)];
          return library === undefined ? formatPrint(`${part.trimEnd()}\n`) : texts.add(part.slice(2), library);
        });
      const how = isWait ? 'wait_for' : 'run';
      const starts = [...Map.groupBy(same, formatInput)].flatMap(([input, group]) => [
        ...(input === '' ? [] : [`files=${quote(input)}`]),
        `start ${how} ${group.map(({ node }) => quote(node)).join(' ')}`,
      ]);
      return `script() {\n${parts.join('\n')}\n}\n${starts.join('\n')}`;
    })
    .join('\n')
    .concat('\nfinish');
}

function formatRounds(rounds: readonly Round[], texts: Texts, isAnnounced = true): string {
  return rounds
    .map((round, index) => {
      const isFirst = isAnnounced && round.step !== rounds[index - 1]?.step;
      return `${isFirst ? `echo ${quote(round.step)}\n` : ''}${formatRound(round, texts)}`;
    })
    .join('\n\n');
}

/** The script creates its own key, so that its text holds no secret. */
const CREATE_KEY = `
new_key=$(head -c 256 /dev/urandom | base64)
print_new_key() { printf '%s\\n' "$new_key" | base64 -d; }
`;

const RUN_BY_HAND_SCRIPT = readScript('run-by-hand.sh', import.meta.url);

// shellcheck allow syntax: Each of the cases is a part of a command.
function formatScript(cluster: string, version: number, rehearsal: Rehearsal): string {
  const { apply, countdown, keep, nodes, renew, rollBack } = rehearsal;
  const texts = new Texts(rehearsal);
  const [arm = { step: '', isWait: false, commands: [] }, ...rest] = apply;
  const cases = nodes.map(({ link, name }) => `    ${quote(name)}) ${formatSshCommand(link, "sh -c '$quoted'")} ;;`);
  const steps = defineFunctions({
    arm: formatRounds([arm], texts),
    apply: formatRounds(rest, texts),
    begin_countdown: formatRounds(countdown, texts),
    keep: formatRounds(keep, texts, false),
    roll_back: formatRounds(rollBack, texts, false),
    renew: formatRounds(renew, texts, false),
    log_in: `  case $1 in\n${cases.join('\n')}\n  esac`,
  });
  return `${comment(`Applies ${version === 0 ? 'a new corosync.conf' : `corosync.conf version ${version}`} to the cluster ${cluster}. Run it once, on a machine that can log in to the nodes.`)}
# It starts the same rollback timers as the app, without comments and without the parts that this change does not need.
# It refuses a file that has changed since the plan.
# It checks membership and quorum, but does not compare links and resources. Check those before you keep the change.
(
${steps}
${texts.format()}${rehearsal.needs.createsAuthkey ? CREATE_KEY : ''}
${withValues(RUN_BY_HAND_SCRIPT, { new_version: nameVersion(version) })}
)
`;
}

export const describeRehearsal = (cluster: string, version: number, rehearsal: Rehearsal): PlannedCommands => ({
  note: 'These commands change the cluster. They run as root, between checks. Unless you keep the change, the timers restore the old file.',
  commands: listChanges(rehearsal),
  script: formatScript(cluster, version, rehearsal),
});
