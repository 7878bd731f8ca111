/**
 * Prints fixtures/corosync-builds.json: the verdicts of `corosync -t` on the files of build-files.ts, for each program that is given.
 *
 *     node test/node/conf/record-builds.ts /usr/sbin/corosync DEFAULT-3.2 UDPU-3.2 > test/fixtures/corosync-builds.json
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildFile } from './build-files.ts';

const FILES = 800;

using folder = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-builds-'));
const file = join(folder.path, 'corosync.conf');
const keyFile = join(folder.path, 'authkey');
writeFileSync(keyFile, randomBytes(256), { mode: 0o400 });

const recorded = process.argv.slice(2).map((program) => ({
  version: execFileSync(program, ['-v'], { encoding: 'utf8' }),
  // One letter for each seed from 1 on: y where the file is accepted.
  verdicts: Array.from({ length: FILES }, (_, index) => {
    writeFileSync(file, buildFile(index + 1, hostname(), keyFile));
    return spawnSync(program, ['-t', '-c', file]).status === 0 ? 'y' : 'n';
  }).join(''),
}));
console.log(JSON.stringify(recorded, null, 2));
