/** Pacemaker on machines without systemd: the supervisor starts it from the day on when it gets its first resource. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';

/** An empty file: it takes the place of "systemctl enable". */
const fileIn = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'runs-pacemaker');

export const hasPacemakerNote = (layout: Pick<NodeLayout, 'home'>): boolean => existsSync(fileIn(layout));

export function notePacemaker(layout: Pick<NodeLayout, 'home'>, runs: boolean): void {
  if (runs) replaceFile(fileIn(layout), '');
  else rmSync(fileIn(layout), { force: true });
}

/** On other machines the package and systemd make these folders. Pacemaker runs without its log too. */
const PREPARE = `set -e
data=/var/lib/pacemaker
mkdir -p /run/crm /run/resource-agents $data/blackbox $data/cib $data/cores $data/pengine
chown hacluster:haclient /run/crm $data/blackbox $data/cib $data/cores $data/pengine
{ mkdir -p /var/log/pacemaker && chown hacluster:haclient /var/log/pacemaker; } || :
exec pacemakerd`;

export const PACEMAKER_COMMAND: readonly string[] = ['/bin/sh', '-c', PREPARE];
