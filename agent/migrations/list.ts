/**
 * Brings the data that an earlier release stored on this node into today's format. Append to the list, and never remove an entry.
 * Each entry finds out by itself whether it has work to do, because a failed upgrade lets the earlier release run again.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { holdNothing, holdWithQuorum } from '../guests/firewall/held-files.ts';
import type { Node } from '../node/node.ts';
import { hasEnginePreference, preferEngine } from '../os/engine-preference.ts';
import type { NodeLayout } from '../os/layout.ts';
import { hasCorosyncOverride, removeUnit, systemctl } from '../os/services.ts';
import { isPackaged } from '../os/program.ts';
import { DATABASE } from '../pmxcfs/store/backups.ts';
import { moveDatabase } from './move-database.ts';

interface Migration {
  /** Runs during an installation under systemd, before the services restart. */
  atInstall?(layout: NodeLayout): Promise<void> | void;
  /** Runs at each start of pmxcfs, before it opens the database. */
  beforeTree?(layout: NodeLayout, log: Node['log']): void;
  /** Runs at each start of pmxcfs, when /etc/pve is served. It must not wait for quorum. */
  withTree?(layout: NodeLayout, node: Pick<Node, 'log' | 'tree'>): void;
}

const MIGRATIONS: readonly Migration[] = [
  {
    // The bundled engine was a service of its own, which uses the port that pmxcfs needs now.
    async atInstall() {
      const unit = 'ringmaster-engine.service';
      // systemctl fails on a host that never had this service.
      await systemctl('stop', unit).catch(() => undefined);
      if (!isPackaged()) await removeUnit(unit);
    },
  },
  {
    // The choice of the engine was not stored. The bundled engine could not rejoin a cluster that runs Corosync.
    atInstall(layout) {
      if (!hasEnginePreference(layout) && hasCorosyncOverride()) preferEngine(layout, 'corosync');
    },
  },
  { beforeTree: moveDatabase },
  {
    // The firewall files of guests were ignored. A node without a database has no such files.
    beforeTree(layout) {
      if (!existsSync(join(layout.treeState, DATABASE))) holdNothing(layout);
    },
    withTree: holdWithQuorum,
  },
];

export async function migrateAtInstall(layout: NodeLayout): Promise<void> {
  for (const migration of MIGRATIONS) await migration.atInstall?.(layout);
}

export function migrateBeforeTree(layout: NodeLayout, log: Node['log']): void {
  for (const migration of MIGRATIONS) migration.beforeTree?.(layout, log);
}

export function migrateWithTree(layout: NodeLayout, node: Pick<Node, 'log' | 'tree'>): void {
  for (const migration of MIGRATIONS) migration.withTree?.(layout, node);
}
