/** `vzdump`: backups of guests, with the options of Proxmox VE's vzdump(1). */
import { Option, type Command } from 'commander';
import { runBackupJob } from '../changes/guests/backup-job.ts';
import { isOn } from '../guests/conf/properties.ts';
import { onOff, wordsOf } from '../guests/conf/tables/checks.ts';
import { JOB_TABLE, VZDUMP_TABLE } from '../guests/conf/tables/job-table.ts';
import { STORAGE_TABLE } from '../guests/conf/tables/storage-table.ts';
import type { NodeLayout } from '../node/layout.ts';
import { guestNumber, guestProgram, runGuestProgram, type GuestContext } from './guest-context.ts';
import { EXIT_CODES, GUEST_FILES, tableBlocks } from './guest-manual.ts';
import { manual } from './manual.ts';
import { complain, print } from './terminal.ts';

export const run = (args: string[], layout: NodeLayout): Promise<number> =>
  runGuestProgram(args, layout, vzdumpProgram);

export function vzdumpProgram(context: GuestContext): Command {
  const program = guestProgram('vzdump', 'back guests up, also while they run').argument(
    '[vmid...]',
    'numbers of the guests',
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
  manual(
    program,
    {
      Examples: [
        'vzdump 100 101 --storage local --compress zstd --prune-backups keep-last=3,keep-daily=7',
        ['vzdump --all --mode stop', 'Every guest of this node, each off while its disks are read.'],
      ],
      ...EXIT_CODES,
    },
    {
      'What a backup is': [
        'Virtual machines: an archive (.vma) that Proxmox VE restores too, with the state of all disks at one moment. The copy of a running one needs room beside the backup until it is written.',
        'Containers: the tar of Proxmox VE. Folders have no snapshots, so a running container is paused while its files are read.',
        'A backup that fails leaves no file, and the guest as it was. A file NAME.protected beside a backup keeps it for ever.',
      ],
      Schedule: [
        'Jobs of the type "vzdump" in /etc/pve/jobs.cfg run on every node for its own guests: schedule sat 18:15, mon..fri 02:00, 0/15 or daily, in the time of the node.',
        'While a line of jobs.cfg or storage.cfg cannot be read, backups are made and none is removed.',
      ],
      'Options in jobs.cfg': tableBlocks(JOB_TABLE),
      'Options in storage.cfg': tableBlocks(STORAGE_TABLE),
      ...GUEST_FILES,
    },
  );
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
