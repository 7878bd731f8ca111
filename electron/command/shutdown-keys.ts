/**
 * Keeps the host keys that a shutdown has learned from the cluster, until its start. A cluster that is off cannot name them again.
 * Each file in the folder `shutdown-keys` of the settings has the format of known_hosts.
 */
import { copyFileSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Session } from './session.ts';

type Files = Session['files'];

const fileOf = ({ settings }: Files, id: string): string => join(settings, 'shutdown-keys', encodeURIComponent(id));

export function saveKeys(files: Files, id: string): void {
  if (!existsSync(files.clusterKeys)) return;
  mkdirSync(dirname(fileOf(files, id)), { recursive: true, mode: 0o700 });
  copyFileSync(files.clusterKeys, fileOf(files, id));
}

export function loadKeys(files: Files, id: string): void {
  if (existsSync(fileOf(files, id))) copyFileSync(fileOf(files, id), files.clusterKeys);
}

export const deleteKeys = (files: Files, id: string): void => rmSync(fileOf(files, id), { force: true });
