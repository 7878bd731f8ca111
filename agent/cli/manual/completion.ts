/**
 * Completion for bash and zsh, generated from the commander definitions. An argument or option value completes by its
 * choices or by its name: `<file>` with files, `<node>` with the nodes of corosync.conf, `<nodeid>` with their ids,
 * `<vmid>` with the guests of this node, `<storage>` with the storages.
 */
import { type Command, Help } from 'commander';
import { readScript } from '../../os/read-script.ts';
import { defineFunctions } from '../../core/shell-word.ts';
import { USABLE_KINDS } from '../../core/conf/storage-kinds.ts';
import { MARK } from '../installation/installed-mark.ts';

const COMMON_SCRIPT = readScript('completion.sh', import.meta.url);
const BASH_SCRIPT = readScript('completion-bash.sh', import.meta.url);

export type Shell = 'bash' | 'zsh';

/** Printed by the generated function in place of file names, which the shells complete themselves. */
const FILES = 'FILES';

const GUEST_FOLDERS: Readonly<Record<string, string>> = { qm: 'qemu-server', qmrestore: 'qemu-server', pct: 'lxc' };

// shellcheck allow syntax: The names of the functions and the branches of the tables are values.
// shellcheck allow unquoted name places: They are the names of our own commands.
export function completionScript(program: Command, shell: Shell): string {
  const name = program.name();
  const commands = commandsOf(program, name);
  // A program without subcommands has a single place, which is the program itself.
  const places = commands.slice(commands.length > 1 ? 1 : 0).map(({ place }) => `'${place}'`);
  const optionValues = commands.flatMap(({ command, place }) =>
    new Help()
      .visibleOptions(command)
      .filter(({ required, optional }) => required || optional)
      .map((option) => {
        const value = /[<[]([^.>\]]+)/.exec(option.flags)?.[1] ?? '';
        return `    '${place} ${option.long ?? ''}') values="${valuesOf(name, value, option.argChoices)}" ;;`;
      }),
  );
  // The longest place first, because its pattern also matches that of its group.
  const words = commands.toReversed().map(({ command, place }) => {
    const options = new Help().visibleOptions(command).map(({ long }) => long ?? '');
    return `    '${place} '*) values="${argumentsOf(name, command)}" options='${options.join(' ')}' ;;`;
  });
  const tables = defineFunctions({
    [`_${name}_has_command`]: `  case $1 in ${places.join(' | ')}) ;; *) false ;; esac`,
    [`_${name}_look_up`]: `  case $1 in\n${[...optionValues, ...words].join('\n')}\n  esac`,
  });
  const common = `${tables}\n${COMMON_SCRIPT}\n`;
  return shell === 'bash'
    ? `# ${MARK}\n${common}\n${BASH_SCRIPT}\n_${name}() { _ringmaster_complete ${name} "$2"; }\ncomplete -F _${name} ${name}\n`
    : // shellcheck skip: ShellCheck does not know zsh.
      `#compdef ${name}
# ${MARK}
${common}
_${name}() {
  local offered=$(_ringmaster_candidates ${name} "$PREFIX" "\${(@)words[2,CURRENT-1]}")
  if [[ $offered == ${FILES} ]]; then _files; else compadd -- \${=offered}; fi
}
# This file is either loaded as the function itself, or sourced.
if [[ \${funcstack[1]} == _${name} ]]; then _${name} "$@"; else compdef _${name} ${name}; fi
`;
}

interface PlacedCommand {
  readonly command: Command;
  /** The words that lead to it: `pvecm conf apply`. */
  readonly place: string;
}

function commandsOf(command: Command, place: string): PlacedCommand[] {
  return [{ command, place }, ...command.commands.flatMap((below) => commandsOf(below, `${place} ${below.name()}`))];
}

function argumentsOf(program: string, command: Command): string {
  const below = new Help().visibleCommands(command).map((one) => one.name());
  const values = command.registeredArguments.map((one) => valuesOf(program, one.name(), one.argChoices));
  return [...below, ...values].filter((word) => word !== '').join(' ');
}

// shellcheck allow SC2046: These stand between double quotes.
function valuesOf(program: string, name: string, choices: readonly string[] | undefined): string {
  if (choices !== undefined) return choices.join(' ');
  if (name === 'file') return FILES;
  if (name === 'node') return `$(_ringmaster_nodes name)`;
  if (name === 'storage') return `$(_ringmaster_storages)`;
  if (name === 'type' && program === 'pvesm') return USABLE_KINDS.join(' ');
  if (name === 'vmid') return `$(_ringmaster_guests ${GUEST_FOLDERS[program] ?? 'qemu-server lxc'})`;
  return name === 'nodeid' ? `$(_ringmaster_nodes nodeid)` : '';
}
