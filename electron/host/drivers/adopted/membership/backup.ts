/** Saves files on a host before a procedure replaces or deletes them. */
import { readScript } from '../../../../../agent/os/read-script.ts';
import { quote, quoteAll, withValues } from '../../../../../agent/core/shell-word.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import type { HostStep } from './procedure.ts';

export const BACKUP_DIRECTORY = '/var/lib/ringmaster-backups';

const BACKUP_MS = 120_000;

export interface Backup extends HostStep {
  /** The path of the archive, once the step is done and found something to save. */
  archive(): string | null;
}

const BACKUP_SCRIPT = readScript('backup.sh', import.meta.url);

/**
 * `label`: part of the archive's name, such as `before-join`. `paths`: absolute; those that do not exist are left out.
 * Only root can read the archive, because it may hold keys. `tar -xzf ARCHIVE -C /` restores it.
 */
export function backupStep(host: TrialHost, label: string, paths: readonly string[]): Backup {
  const members = paths.map((path) => path.replace(/^\//, ''));
  const script = withValues(BACKUP_SCRIPT, { backup_directory: BACKUP_DIRECTORY, label }, members);
  let archive: string | null = null;
  return {
    id: `backup-${label}-${host.name}`,
    title: `Back up ${paths.join(', ')}`,
    where: host.name,
    command: `tar -czf ${BACKUP_DIRECTORY}/"$(date +%Y%m%d-%H%M%S)"-${quote(label)}.tar.gz -C / ${quoteAll(members)}`,
    archive: () => archive,
    async run({ log }) {
      const output = await host.shell(script, BACKUP_MS);
      archive = output === '' ? null : output;
      log(archive === null ? 'None of these files exists.' : `Saved as ${archive}`);
    },
  };
}

/** A backup whose undo puts these paths back as they were, also those that did not exist. */
export function backupWithUndo(host: TrialHost, label: string, paths: readonly string[]): HostStep {
  const backup = backupStep(host, label, paths);
  let isSaved = false;
  return {
    ...backup,
    async run(context) {
      await backup.run(context);
      isSaved = true;
    },
    undo: {
      id: `undo-${backup.id}`,
      title: `Restore ${paths.join(', ')}`,
      where: host.name,
      command: null,
      async run() {
        if (!isSaved) return;
        const archive = backup.archive();
        const remove = `rm -rf ${quoteAll(paths)}`;
        const file = quoteAll([archive ?? '']);
        await host.shell(archive === null ? remove : `[ -s ${file} ] && ${remove} && tar -xpzf ${file} -C /`, 60_000);
      },
    },
  };
}
