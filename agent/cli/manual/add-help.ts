/** Ends the --help of every command with its examples, notes and exit codes from agent/manual/commands. */
import { createRequire } from 'node:module';
import { Help, type Command } from 'commander';
import type * as fromMarkdown from './help-texts.ts';

/** build/agent-program.ts puts the finished texts here as JSON, so that the agent contains no Markdown library. */
declare const RINGMASTER_HELP_TEXTS: string | undefined;

let texts: fromMarkdown.HelpTexts | undefined;

export function addManualHelp(program: Command): void {
  useCompactLayout(program);
  program.addHelpText('after', `\nRun "${program.name()} --version" to show the agent version.`);
  program.addHelpText('afterAll', ({ command }) => (texts ??= helpTexts())[fullName(command)] ?? '');
}

/** Commander does not wrap descriptions at all when long terms leave them fewer than 40 columns. */
function useCompactLayout(command: Command): void {
  command.configureHelp({
    minWidthToWrap: 24,
    subcommandTerm: (subcommand) => new Help().subcommandTerm(subcommand).replace(' [options]', ''),
  });
  command.commands.forEach(useCompactLayout);
}

/** `pvecm conf apply`. */
export const fullName = (command: Command): string =>
  command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;

function helpTexts(): fromMarkdown.HelpTexts {
  if (typeof RINGMASTER_HELP_TEXTS === 'string') return JSON.parse(RINGMASTER_HELP_TEXTS) as fromMarkdown.HelpTexts;
  // A checkout reads the manual only when somebody asks for help. Commander cannot wait for an import().
  return (createRequire(import.meta.url)('./help-texts.ts') as typeof fromMarkdown).helpTexts();
}
