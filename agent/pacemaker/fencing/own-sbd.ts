/** Looks at sbd on this node. */
import { existsSync } from 'node:fs';
import { runToolWell } from '../run-command.ts';
import { readSbd, SBD_FILES, SBD_SHELL, type Sbd } from './sbd.ts';

export const ownSbd = async (): Promise<Sbd | null> =>
  SBD_FILES.some((file) => existsSync(file)) ? readSbd(await runToolWell('sh', ['-c', SBD_SHELL])) : null;
