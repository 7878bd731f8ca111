/** Pacemaker on machines without systemd: the supervisor starts it from the day on when it gets its first resource. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { readScript } from './read-script.ts';
import { replaceFile } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';

/** An empty file: it takes the place of "systemctl enable". */
const fileIn = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'runs-pacemaker');

export const hasPacemakerNote = (layout: Pick<NodeLayout, 'home'>): boolean => existsSync(fileIn(layout));

export function notePacemaker(layout: Pick<NodeLayout, 'home'>, runs: boolean): void {
  if (runs) replaceFile(fileIn(layout), '');
  else rmSync(fileIn(layout), { force: true });
}

const PREPARE = readScript('start-pacemaker.sh', import.meta.url);

export const PACEMAKER_COMMAND: readonly string[] = ['/bin/sh', '-c', PREPARE];
