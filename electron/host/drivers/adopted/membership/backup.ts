/** Saves files on a host before a procedure replaces or deletes them. */
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import type { HostStep } from './procedure.ts';

export const BACKUP_DIRECTORY = '/var/lib/ringmaster-backups';

const BACKUP_MS = 120_000;

export interface Backup extends HostStep {
  /** The path of the archive, once the step is done and found something to save. */
  archive(): string | null;
}

/**
 * `label`: part of the archive's name, such as `before-join`. `paths`: absolute; those that do not exist are left out.
 * Only root can read the archive, because it may hold keys. `tar -xzf ARCHIVE -C /` restores it.
 */
export function backupStep(host: TrialHost, label: string, paths: readonly string[]): Backup {
  const members = paths.map((path) => quote(path.replace(/^\//, ''))).join(' ');
  const name = `${BACKUP_DIRECTORY}/"$(date +%Y%m%d-%H%M%S)"-${quote(label)}`;
  // tar exits with 1 when a file changed while it was read. The archive is then complete, but may be inconsistent.
  const script = `umask 077
cd / && mkdir -p ${BACKUP_DIRECTORY} || exit
set --
for path in ${members}; do [ ! -e "$path" ] || set -- "$@" "$path"; done
[ $# -gt 0 ] || exit 0
archive=${name}.tar.gz
[ ! -e "$archive" ] || archive=\${archive%.tar.gz}-$$.tar.gz
for _ in 1 2 3; do
  if errors=$(tar -czf "$archive" "$@" 2>&1); then durable "$archive"; echo "$archive"; exit 0; fi
done
rm -f "$archive"; echo "The backup failed: $errors"; exit 1`;
  let archive: string | null = null;
  return {
    id: `backup-${label}-${host.name}`,
    title: `Back up ${paths.join(', ')}`,
    where: host.name,
    command: `tar -czf ${name}.tar.gz -C / ${members}`,
    archive: () => archive,
    async run({ log }) {
      const output = await host.shell(script, BACKUP_MS);
      archive = output === '' ? null : output;
      log(archive === null ? 'None of these files exists.' : `Saved as ${archive}`);
    },
  };
}
