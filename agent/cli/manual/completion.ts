/**
 * Completion for bash and zsh, generated from the commander definitions. An argument or option value completes by its
 * choices or by its name: `<file>` with files, `<node>` with the nodes of corosync.conf, `<nodeid>` with their ids,
 * `<vmid>` with the guests of this node, `<storage>` with the storages.
 */
import { type Command, Help } from 'commander';
import { USABLE_KINDS } from '../../core/conf/storage-kinds.ts';
import { MARK } from '../installation/installed-mark.ts';

export type Shell = 'bash' | 'zsh';

/** Printed by the generated function in place of file names, which the shells complete themselves. */
const FILES = 'FILES';

const GUEST_FOLDERS: Readonly<Record<string, string>> = { qm: 'qemu-server', qmrestore: 'qemu-server', pct: 'lxc' };

// shellcheck allow SC2195: The patterns are the names of commands, for which the check has only one stand-in.
// shellcheck allow SC2221: The same reason.
// shellcheck allow SC2222: The same reason.
// shellcheck allow SC2207: The bash of macOS has no mapfile.
// shellcheck allow unquoted name place places option options: They are the names of our own commands and options.
// shellcheck allow undefined COMP_WORDS: bash sets it.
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
  const common = `# Prints what may stand in place of the word $1, after the other words.
_${name}_candidates() {
  local current=$1 place=${name} word='' values='' options=''
  shift
  for word; do
    case "$place $word" in
      ${places.join(' | ')})
        place="$place $word" ;;
    esac
  done
  case "$place $word" in
${[...optionValues, ...words].join('\n')}
  esac
  case $current in
    -*) echo "$options" ;;
    *) echo "\${values:-$options}" ;;
  esac
}

# Prints the values of a key of the nodelist.
_${name}_nodes() {
  sed -n "s/^[[:space:]]*$1:[[:space:]]*//p" "\${RINGMASTER_ROOT:-}/etc/corosync/corosync.conf" 2> /dev/null | tr '\n' ' '
}

# Prints the names of the storages.
_${name}_storages() {
  { echo local; sed -n 's/^[a-z]*:[[:space:]]*\\([[:alnum:]_.-]*\\).*/\\1/p' "\${RINGMASTER_ROOT:-}/etc/pve/storage.cfg" 2> /dev/null; } | sort -u | tr '\n' ' '
}

# Prints the numbers of guests, from these folders of the tree.
_${name}_guests() {
  for folder; do ls "\${RINGMASTER_ROOT:-}/etc/pve/$folder" 2> /dev/null; done | sed -n 's/[.]conf$//p' | tr '\n' ' '
}
`;
  return shell === 'bash'
    ? `# ${MARK}
# shellcheck shell=bash
${common}
_${name}() {
  local offered
  offered=$(_${name}_candidates "$2" "\${COMP_WORDS[@]:1:COMP_CWORD-1}")
  if [ "$offered" = ${FILES} ]; then
    local IFS=$'\\n'
    compopt -o filenames
    COMPREPLY=($(compgen -f -- "$2"))
  else
    COMPREPLY=($(compgen -W "$offered" -- "$2"))
  fi
}
complete -F _${name} ${name}
`
    : // shellcheck skip: ShellCheck does not know zsh.
      `#compdef ${name}
# ${MARK}
${common}
_${name}() {
  local offered=$(_${name}_candidates "$PREFIX" "\${(@)words[2,CURRENT-1]}")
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

// shellcheck allow unquoted values: They are the names of our own commands and options.
function argumentsOf(program: string, command: Command): string {
  const below = new Help().visibleCommands(command).map((one) => one.name());
  const values = command.registeredArguments.map((one) => valuesOf(program, one.name(), one.argChoices));
  return [...below, ...values].filter((word) => word !== '').join(' ');
}

// shellcheck allow unquoted program choices: They are the names of our own commands and options.
function valuesOf(program: string, name: string, choices: readonly string[] | undefined): string {
  if (choices !== undefined) return choices.join(' ');
  if (name === 'file') return FILES;
  if (name === 'node') return `$(_${program}_nodes name)`;
  if (name === 'storage') return `$(_${program}_storages)`;
  if (name === 'type' && program === 'pvesm') return USABLE_KINDS.join(' ');
  if (name === 'vmid') return `$(_${program}_guests ${GUEST_FOLDERS[program] ?? 'qemu-server lxc'})`;
  return name === 'nodeid' ? `$(_${program}_nodes nodeid)` : '';
}
