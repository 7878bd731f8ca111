/** Backs up the database of pmxcfs, which holds all of /etc/pve. */
import { PROXMOX_DATABASE_SHELL } from '../../node-scripts/scripts.ts';
import { BACKUP_DIRECTORY, type Backup } from '../adopted/membership/backup.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';

const BACKUP_MS = 120_000;

/** `label`: part of the archive's name. With pve-cluster stopped, `tar -xzf ARCHIVE -C /` restores the database. */
export function backupDatabaseStep(host: TrialHost, label: string): Backup {
  const name = `${BACKUP_DIRECTORY}/"$(date +%Y%m%d-%H%M%S)"-${label}-database.tar.gz`;
  let archive: string | null = null;
  return {
    id: `backup-database-${label}-${host.name}`,
    title: 'Back up the database of /etc/pve',
    where: host.name,
    command: `tar -czf ${name} -C / var/lib/pve-cluster/config.db var/lib/pve-cluster/config.db-wal`,
    archive: () => archive,
    async run({ log }) {
      const script = `${PROXMOX_DATABASE_SHELL}\narchive=${name}\nback_up_database "$archive" && echo "$archive"`;
      archive = await host.shell(script, BACKUP_MS);
      log(`Saved as ${archive}`);
    },
  };
}
