/** Gives generated files, and what the edits of the diagram make of them, to the real `corosync -t`. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { generateForm, generateText } from '../../unit/configuration/cluster-forms.ts';
import { pickEdit } from '../../unit/configuration/diagram-edits.ts';

const COROSYNC = '/usr/sbin/corosync';
const skip = existsSync(COROSYNC) ? false : "Debian's package corosync is not installed";
const FILES = 120;

describe('new files and corosync -t', { skip }, () => {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-new-conf-'));
  after(() => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, 'corosync.conf');
  const keyFile = join(directory, 'authkey');
  writeFileSync(keyFile, randomBytes(256), { mode: 0o400 });

  /** Returns the output of `corosync -t` if it rejects the file. That check needs an authkey, and a node named after this host. */
  function findRefusal(text: string): string | null {
    writeFileSync(file, setValue(text, 'totem', 'keyfile', keyFile).replace(/\bname: .*/, `name: ${hostname()}`));
    const { status, stdout, stderr } = spawnSync(COROSYNC, ['-t', '-c', file], { encoding: 'utf8' });
    return status === 0 ? null : `${stdout}${stderr}`;
  }

  test(`Corosync accepts ${FILES} generated files, and refuses one with a missing address`, () => {
    for (let seed = 1; seed <= FILES; seed += 1)
      assert.equal(findRefusal(generateText(generateForm(seed))), null, `seed ${seed}`);
    assert.notEqual(findRefusal(generateText(generateForm(1)).replace(/^.*ring\d_addr.*\n/gm, '')), null);
  });

  test('Corosync accepts them after edits of nodes and of the QDevice', () => {
    const facts = { dialect: 'corosync3', hasTree: false, running: null } as const;
    for (let seed = 1; seed <= FILES; seed += 1) {
      const chance = seeded(seed);
      let text = generateText(generateForm(seed));
      for (let step = 0; step < 12; step += 1) {
        const { keepsValid, result } = pickEdit(text, facts, chance);
        if (keepsValid && result.ok) text = result.value;
      }
      assert.equal(findRefusal(text), null, `seed ${seed}`);
    }
  });
});
