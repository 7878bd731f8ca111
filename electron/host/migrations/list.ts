/**
 * Brings the settings that an earlier release stored into today's format. Append to the list, and never remove an entry. Each entry
 * finds out by itself whether it has work to do, because an earlier release may run again. Every command runs the list, so that
 * test must be cheap.
 */
import { withoutFullStop } from '../../../agent/core/typography.ts';
import { reasonOf } from '../saving.ts';
import { takeOver } from './former-folders.ts';
import { migrateHosts } from './hosts-format-1.ts';
import { migrateDrills, migrateRollingRuns, migrateShutdowns } from './operation-records.ts';

/** May return sentences about the data that it could not migrate. */
type Migration = (directory: string, formerFolders: readonly string[]) => readonly string[] | undefined;

const MIGRATIONS: readonly Migration[] = [
  migrateHosts,
  (directory, formerFolders) => formerFolders.flatMap((folder) => takeOver(folder, directory)),
  migrateDrills,
  migrateRollingRuns,
  migrateShutdowns,
];

/** Returns a sentence for each failure. A migration that has failed is tried again at the next start. */
export const migrateSettings = (directory: string, formerFolders: readonly string[]): string[] =>
  MIGRATIONS.flatMap((migrate) => {
    try {
      return migrate(directory, formerFolders) ?? [];
    } catch (error) {
      return `The settings in ${directory} could not be migrated: ${withoutFullStop(reasonOf(error))}.`;
    }
  });
