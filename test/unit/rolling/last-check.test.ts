/** The last check before a reboot exists in TypeScript for the agent, and in shell for other clusters. Both get the same cases. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { lastCheck } from '../../../agent/core/rolling/last-check.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { INSTALLERS_SHELL } from '../../../agent/core/updates/node-shell.ts';
import { rebootScript } from '../../../electron/host/drivers/adopted/rolling/node-scripts.ts';
import { NODE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';

const NODES = [1, 2, 3];
const READY = {
  boot: 'first',
  isRebooting: false,
  guests: [] as number[],
  installers: [] as string[],
  /** Null: the engine does not answer. */
  ring: NODES as number[] | null,
  isQuorate: true,
};

type State = typeof READY;
type Outcome = 'reboots' | 'does nothing' | 'refuses';

const CASES: [what: string, state: Partial<State>, outcome: Outcome][] = [
  ['is empty, in a whole ring', {}, 'reboots'],
  ['has rebooted already, and has its guests again', { boot: 'second', guests: [100] }, 'does nothing'],
  ['has the order already, and has left the ring', { isRebooting: true, ring: null }, 'does nothing'],
  ['has got a guest', { guests: [100] }, 'refuses'],
  ['installs packages', { installers: ['dpkg'] }, 'refuses'],
  ['misses another node, and has quorum', { ring: [1, 2] }, 'refuses'],
  ['is alone', { ring: [1], isQuorate: false }, 'refuses'],
  ['sees all nodes, but too many votes are expected', { isQuorate: false }, 'refuses'],
  ['gets no answer from its engine', { ring: null }, 'refuses'],
];

async function ofAgent({ boot, guests, installers, isQuorate, isRebooting, ring }: State): Promise<Outcome> {
  const members = NODES.map((id) => ({ state: ring?.includes(id) === true ? 'member' : 'absent' }));
  const isDue = await lastCheck('first', {
    name: 'n1',
    boot: async () => boot,
    isRebooting: () => isRebooting,
    guests: async () => guests,
    installers: async () => installers,
    ring: () => ring && { members, quorum: { quorate: isQuorate } },
  });
  return isDue.ok ? (isDue.value ? 'reboots' : 'does nothing') : 'refuses';
}

/** The script runs in a folder of its own, and functions stand in for all programs that would reach this machine. */
function ofShell({ boot, guests, installers, isQuorate, isRebooting, ring }: State): Outcome {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-last-check-'));
  try {
    const files = {
      'run/ringmaster/boot-id': boot,
      'run/systemd/system/unit': '',
      [`run/ringmaster-rolling/${isRebooting ? 'reboot-ordered' : 'lock'}`]: '',
      // The lines of test/fixtures/adopt/knet.quorum-s.txt that ring() reads.
      quorumtool:
        ring === null
          ? ''
          : `Quorate: ${isQuorate ? 'Yes' : 'No'}\n    Nodeid Votes Name\n${ring.map((id) => `  ${id} 1 10.0.0.${id}\n`).join('')}`,
    };
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    const order = { node: 'n1', boot: 'first', nodeIds: NODES, listsGuests: `echo ${guests.join(' ')}` };
    const script = rebootScript(order, { author: 'root', kind: 'reboot' } as Run)
      // The agent runs this same text, and test/unit/may-stop tries it on real locks.
      .replace(INSTALLERS_SHELL, `echo ${installers.join(' ')}`)
      .replaceAll(/(?<=[ =])\/(run|etc)\//g, './$1/');
    const standIns = 'limited() { cat quorumtool; }\nlogger() { :; }\nsystemctl() { echo "$*" > rebooted; }\n';
    const env = { PATH: process.env['PATH'], RINGMASTER_ROOT: root };
    const ran = spawnSync('sh', ['-c', `${NODE_SHELL}${standIns}${script}`], { cwd: root, env, encoding: 'utf8' });
    assert.equal(ran.stderr, '');
    if (existsSync(join(root, 'rebooted'))) return 'reboots';
    return ran.status === 0 ? 'does nothing' : 'refuses';
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

for (const [what, changes, outcome] of CASES)
  test(`a node ${outcome} when it ${what}`, async () => {
    const state = { ...READY, ...changes };
    assert.deepEqual({ agent: await ofAgent(state), shell: ofShell(state) }, { agent: outcome, shell: outcome });
  });
