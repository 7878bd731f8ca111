/** Checks the commands and options that a page of Markdown names against the real ones. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Help, type Command } from 'commander';
import type { Block, Section, Span } from '../../../agent/cli/manual/sections.ts';

const source = (path: string): string => readFileSync(join(import.meta.dirname, '../../..', path), 'utf8');
const { scripts } = JSON.parse(source('package.json')) as { scripts: Record<string, string> };

export const spansIn = ({ blocks }: Section): Span[] => blocks.flatMap(spansOfBlock);

function spansOfBlock(block: Block): readonly Span[] {
  switch (block.kind) {
    case 'paragraph':
      return block.line;
    case 'code':
      return block.text
        .replace(/\\\n/g, ' ')
        .split('\n')
        .map((line) => ({ kind: 'code', text: line.replace(/^\w+# /, '').replace(/(^|\s)# .*/, '') }));
    case 'list':
      return block.items.flatMap(({ line }) => line);
    case 'terms':
      return block.terms.flatMap(({ meaning, term }) => [term, ...meaning].flat());
  }
}

/** The pvecm of Proxmox VE has these, and ours does not (CLI/pvecm.pm of pve-cluster 9.1.6). Only a section on Proxmox VE may name them. */
const PROXMOX_COMMANDS = ['pvecm updatecerts --force'];

/** A sentence for each fault. An option that stands alone belongs to the command of its section or one below it, or else to any command. */
export function wrongCommands(page: Section, programs: readonly Command[]): string[] {
  const everyCommand = programs.flatMap(withAllBelow);
  const faultsIn = (section: Section, above: readonly Command[]): string[] => {
    const own = commandOf(section.title.split(' '), programs);
    const owners = own === null ? above : withAllBelow(own.command);
    const lines = spansIn(section)
      .flatMap(({ kind, text }) => (kind === 'code' ? text.split(' && ') : []))
      .filter((line) => !(section.title.endsWith('on Proxmox VE') && PROXMOX_COMMANDS.includes(line)));
    return [
      ...lines.flatMap((line) => faultsOf(line.trim().split(/\s+/), programs, owners).map((one) => `${line}: ${one}`)),
      ...section.sections.flatMap((one) => faultsIn(one, owners)),
    ];
  };
  return faultsIn(page, everyCommand);
}

const withAllBelow = (command: Command): Command[] => [command, ...command.commands.flatMap(withAllBelow)];

/** Hidden commands do not count, because they only say that they are not supported. */
function commandOf(words: readonly string[], among: readonly Command[]): { command: Command; rest: string[] } | null {
  const [first, ...rest] = words;
  const command = among.find((one) => one.name() === first);
  return command === undefined ? null : (commandOf(rest, new Help().visibleCommands(command)) ?? { command, rest });
}

function faultsOf(words: readonly string[], programs: readonly Command[], owners: readonly Command[]): string[] {
  const [first = ''] = words;
  if (first === 'npm') return faultsOfNpm(words.slice(1));
  if (first === 'npx') return faultsOf(words.slice(words[1] === '--no-install' ? 2 : 1), programs, owners);
  if (first.startsWith('--'))
    return owners.some((owner) => faultsOfOptions(owner, [first]).length === 0) ? [] : ['no such option'];
  const found = commandOf(words, programs);
  if (found === null) return [];
  const { command, rest } = found;
  // Without a subcommand it opens the window, whose options Commander does not read.
  if (command.name() === 'ringmaster') return [];
  // agent/cli/dispatch.ts answers this for every program.
  if (command.parent === null && rest.join() === '--version') return [];
  const isUnknown = command.commands.length > 0 && /^[a-z]/.test(rest[0] ?? '');
  return isUnknown ? ['no such command'] : faultsOfOptions(command, rest);
}

const faultsOfOptions = (command: Command, words: readonly string[]): string[] =>
  words.flatMap((word, index) => {
    if (!/^--?[a-z]/.test(word) || word === '--help') return [];
    const option = command.options.find(({ long, short }) => word === long || word === short);
    if (option === undefined) return [`no option ${word}`];
    const value = words[index + 1];
    return value === undefined || (option.argChoices?.includes(value) ?? true)
      ? []
      : [`${word} does not take ${value}`];
  });

/** The scripts have no definitions to ask, so their words are looked for in their source. */
function faultsOfNpm([verb = '', ...rest]: readonly string[]): string[] {
  if (verb !== 'run' && verb !== 'start') return [];
  const script = verb === 'run' ? (rest[0] ?? '') : verb;
  // build/ringmaster.cjs hands these two on.
  const launched: Readonly<Record<string, string>> = { start: 'build/start.ts', lab: 'electron/lab/command.ts' };
  const file = /\S+\.ts\b/.exec(launched[script] ?? scripts[script] ?? '')?.[0];
  if (file === undefined) return Object.hasOwn(scripts, script) ? [] : ['no such script'];
  const given = rest.includes('--') ? rest.slice(rest.indexOf('--') + 1) : [];
  // Each bench reads its own options.
  const part =
    script === 'bench' && source(file).includes(`./${given[0]}.ts`) ? source(`test/bench/${given[0]}.ts`) : '';
  const known = new Set(`${source(file)} ${part}`.split(/[^\w-]+/));
  return given
    .filter((word, index) => index === 0 || word.startsWith('--'))
    .filter((word) => !known.has(word) && !known.has(word.replace(/^--/, '')))
    .map((word) => `${file} does not know ${word}`);
}
