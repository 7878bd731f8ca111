/**
 * The manual pages, completions and alert rules that build/agent-bundle.ts puts into the agent, and that its installation copies to
 * /usr/local/share. The pages are made from agent/manual, and the completions from the definitions of the commands.
 */
import type { Command } from 'commander';
import { alertRules } from '../../metrics/alert-rules.ts';
import { completionScript } from './completion.ts';
import { MARK } from '../installation/installed-mark.ts';
import { manPage } from './man-page.ts';
import { Manual, readSources } from './manual.ts';
import { allPrograms } from './programs.ts';

/** Texts by their paths below /usr/local. */
export function sharedFiles(): Readonly<Record<string, string>> {
  const manual = new Manual(readSources());
  const ofPrograms = Object.fromEntries(
    allPrograms().flatMap((program) =>
      program.name() === 'pmxcfs'
        ? [['share/man/man8/pmxcfs.8', manPage(manual, program, 8)] as const]
        : [[`share/man/man1/${program.name()}.1`, manPage(manual, program, 1)] as const, ...completionsOf(program)],
    ),
  );
  return { ...ofPrograms, 'share/ringmaster/alerts.yml': `# ${MARK}\n${alertRules()}` };
}

const completionsOf = (program: Command): (readonly [path: string, text: string])[] => [
  [`share/bash-completion/completions/${program.name()}`, completionScript(program, 'bash')],
  [`share/zsh/site-functions/_${program.name()}`, completionScript(program, 'zsh')],
];
