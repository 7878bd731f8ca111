/** `vzdump`: backups of guests, with the options of Proxmox VE's vzdump(1). */
import { Option, type Command } from 'commander';
import { runBackupJob } from '../../guests/backup/backup-job.ts';
import { isOn } from '../../core/guests/conf/properties.ts';
import { onOff, wordsOf } from '../../core/guests/conf/tables/checks.ts';
import { VZDUMP_TABLE } from '../../core/guests/conf/tables/job-table.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { guestNumber, guestProgram, runGuestProgram, type GuestContext } from './guest-context.ts';
import { addManualHelp } from '../manual/add-help.ts';
import { complain, print } from '../terminal.ts';

export const run = (args: string[], layout: NodeLayout): Promise<number> =>
  runGuestProgram(args, layout, vzdumpProgram);

export function vzdumpProgram(context: GuestContext): Command {
  const program = guestProgram('vzdump', 'back up running or stopped guests').argument(
    '[vmid...]',
    'IDs of the guests to back up',
    (text: string, former: readonly number[] = []) => [...former, ...wordsOf(text).map(guestNumber)],
  );
  const typed = new Map<string, string>();
  for (const [name, { check, handling, meaning, value = 'value' }] of Object.entries(VZDUMP_TABLE)) {
    const option = new Option(`--${name} ${check === onOff ? '[0|1]' : `<${value}>`}`, meaning).hideHelp(
      handling !== 'carried out',
    );
    program.addOption(check?.words === undefined ? option : option.choices(check.words));
    program.on(`option:${name}`, (text: string | null | undefined) => {
      const former = name === 'exclude-path' ? (typed.get(name) ?? []) : [];
      typed.set(name, [former, text ?? '1'].flat().join('\n'));
    });
  }
  program.action((vmids: readonly number[] | undefined) => backUpAll(context, vmids ?? [], typed));
  addManualHelp(program);
  return program;
}

async function backUpAll(
  { node, ports, signal }: GuestContext,
  vmids: readonly number[],
  typed: ReadonlyMap<string, string>,
): Promise<void> {
  const line = (level: string, text: string): void => {
    if (level !== 'INFO') complain(`${level}: ${text}\n`);
    else if (!isOn(typed.get('quiet'))) print(`INFO: ${text}\n`);
  };
  const failures = await runBackupJob(node, ports, vmids, typed, { signal, line });
  line('INFO', failures === 0 ? 'Backup job finished successfully' : 'Backup job finished with errors');
  if (failures > 0) throw new Error('job errors');
}
