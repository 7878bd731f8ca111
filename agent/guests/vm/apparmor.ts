/**
 * Lets QEMU receive a live migration under AppArmor. libvirt allows the sockets of a migration only at its source
 * (qemu_migration.c), so the target needs a rule of its own. libvirt reads the rule whenever a machine starts or arrives.
 */
import { existsSync, rmSync } from 'node:fs';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';

const ABSTRACTION = 'abstractions/libvirt-qemu';
const LOCAL = `local/${ABSTRACTION}`;
const OWN = `${ABSTRACTION}.d/ringmaster`;

export const MIGRATION_RULE = '/run/ringmaster/guests/[0-9]*.{memory,disks} rw, # Ringmaster: live migration';

const textOf = (file: string): string => readFileOrNull(file)?.toString('utf8') ?? '';

/** Does nothing on a machine whose libvirt has no rules for AppArmor. */
export function allowMigrations(folder = '/etc/apparmor.d'): void {
  if (!existsSync(`${folder}/${ABSTRACTION}`)) return;
  // Debian 12 has one file for additions. From libvirt 9.7 on there is a folder for them.
  const file = `${folder}/${textOf(`${folder}/${ABSTRACTION}`).includes(`${ABSTRACTION}.d`) ? OWN : LOCAL}`;
  const present = textOf(file);
  if (!present.includes(MIGRATION_RULE))
    replaceFile(file, `${present}${/(?:^|\n)$/.test(present) ? '' : '\n'}${MIGRATION_RULE}\n`);
}

export function removeMigrationRule(folder = '/etc/apparmor.d'): void {
  rmSync(`${folder}/${OWN}`, { force: true });
  const present = textOf(`${folder}/${LOCAL}`);
  if (present.includes(MIGRATION_RULE)) replaceFile(`${folder}/${LOCAL}`, present.replace(`${MIGRATION_RULE}\n`, ''));
}
