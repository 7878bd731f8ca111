/** A missing or unfinished pid file is no running process, also where kill accepts any word, as that of bash 5.3 does as /bin/sh. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { SBD_SHELL } from '../../../agent/core/pacemaker/fencing/sbd.ts';

const TIMER_SERVICE = readFileSync(
  join(import.meta.dirname, '../../../electron/host/node-scripts/timer-service.sh'),
  'utf8',
);
const LENIENT_SHELL = 'kill() { :; }; pidof() { return 1; }';

const SCRIPTS = {
  sbd: SBD_SHELL.replaceAll('/run/sbd.pid', '"$1"'),
  'the rollback timer': `${TIMER_SERVICE}\ntimer_pid=$1; ! rollback_timer_runs || echo timer-runs`,
};

for (const [name, script] of Object.entries(SCRIPTS))
  test(`${name} runs only if its pid file has a number`, () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-pid-'));
    const file = join(folder.path, 'pid');
    const runs = (text?: string): boolean => {
      if (text !== undefined) writeFileSync(file, text);
      return /-runs$/m.test(
        execFileSync('sh', ['-c', `${LENIENT_SHELL}\n${script}`, 'sh', file], { encoding: 'utf8' }),
      );
    };
    assert.deepEqual([runs(), runs(''), runs('starting\n'), runs('123\n')], [false, false, false, true]);
  });
