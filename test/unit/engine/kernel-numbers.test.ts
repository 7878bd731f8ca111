/** Compares numbers of Linux and of Corosync in our code with their headers. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { csError } from '../../../agent/engine/corosync/corosync-calls.ts';
import { mayRename } from '../../../agent/pmxcfs/fuse/callers.ts';
import { ERRNO, FOPEN, OPCODE, SETATTR } from '../../../agent/pmxcfs/fuse/protocol.ts';

/** This header is in Debian's linux-libc-dev. */
const HEADER = '/usr/include/linux/fuse.h';

/** Makes names comparable: `directIo` is DIRECT_IO, and `noFlush` is NOFLUSH. */
const plain = (name: string): string => name.replaceAll('_', '').toLowerCase();

describe('linux/fuse.h', { skip: existsSync(HEADER) ? false : `there is no ${HEADER}` }, () => {
  const header = existsSync(HEADER) ? readFileSync(HEADER, 'utf8') : '';
  /** Lines such as `#define FATTR_MODE (1 << 0)` and `FUSE_LOOKUP = 1,`. */
  const numbers = new Map(
    [...header.matchAll(/^(?:#define)?\s+([A-Z]+_\w+)\s+(?:\(1 << (\d+)\)|= (\d+),)/gm)].map(
      ([, name = '', bit, value]) => [plain(name), bit === undefined ? Number(value) : 2 ** Number(bit)],
    ),
  );
  for (const [prefix, ours] of [
    ['FUSE', OPCODE],
    ['FOPEN', FOPEN],
    ['FATTR', SETATTR],
  ] as const)
    test(`${prefix}_*`, () => {
      const theirs = Object.keys(ours).map((name) => [name, numbers.get(plain(`${prefix}_${name}`))]);
      assert.deepEqual(Object.fromEntries(theirs), ours);
    });
});

test('errno(3)', () => {
  const theirs: Readonly<Record<string, number>> = constants.errno;
  for (const [name, value] of Object.entries(ERRNO)) if (name in theirs) assert.equal(theirs[name], value, name);
});

test('cs_error_t (corotypes.h): 21 is CS_ERR_FAILED_OPERATION, 100 is CS_ERR_SECURITY', () => {
  assert.deepEqual(
    [csError(21), csError(100)],
    ['the operation failed', 'security error: root privileges are required'],
  );
});

/** This program waits in io_uring_enter(2) for a completion that never comes. */
const WAITS_IN_RING = `
  my $ring = syscall(425, 1, my $parameters = "\\0" x 120);
  $| = 1; print $ring < 0 ? "no" : "yes";
  syscall(426, $ring, 0, 1, 1, 0, 0);`;

test('a thread that waits in io_uring_enter may be in a rename', async (context) => {
  const child = spawn('perl', ['-e', WAITS_IN_RING], { stdio: ['ignore', 'pipe', 'ignore'] });
  context.after(() => child.kill());
  const [said] = await Promise.race([once(child.stdout, 'data'), once(child, 'error')]);
  if (String(said) !== 'yes' || child.pid === undefined) return context.skip('io_uring or perl is missing here');
  while (!readFileSync(`/proc/${child.pid}/stat`, 'latin1').includes(' (perl) S ')) await sleep(5);
  assert.equal(mayRename(child.pid), true);
});
