/** Tests when a node that was offline installs the corosync.conf from its copy of /etc/pve. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfAtRest } from '../../../agent/changes/edit-conf/conf-at-rest.ts';
import type { ConfPartPorts } from '../../../agent/changes/edit-conf/conf-ports.ts';
import type { ConfTrial } from '../../../agent/changes/edit-conf/conf-trial.ts';
import type { Look } from '../../../agent/rollout/follower.ts';
import { withoutVersion } from '../../../agent/rollout/last-good/outdated-conf.ts';

const conf = (version: number): string => `totem {\n  config_version: ${version}\n}\n`;
const SHARED = conf(8);

/** Resolves to the local file after one poll. */
async function catchUp(local: string, treeWritable: boolean): Promise<string> {
  let onDisk = local;
  const ports = {
    monotonic: () => 0,
    log: () => undefined,
    disk: { readConf: () => onDisk, writeConf: (text: string) => void (onDisk = text) },
    witness: { keep: async () => undefined },
    confirmed: { hasGivenUp: () => false, add: async () => undefined },
    startFault: async () => null,
    engine: { kind: () => 'corosync', reload: async () => undefined },
  };
  const change = { kind: 'conf', after: SHARED, version: 8, method: 'reload' };
  const rollout = { id: 'apply', change, outcome: { kind: 'confirmed' } };
  const seen = { treeConf: SHARED, rollout, ring: [3], treeWritable };
  await new ConfAtRest(ports as unknown as ConfPartPorts, {} as ConfTrial).look(seen as unknown as Look);
  return onDisk;
}

test('a node that has dropped its config_version gets none back before it has joined', async () => {
  const local = withoutVersion(SHARED);
  assert.equal(await catchUp(local, false), local);
  assert.equal(await catchUp(local, true), SHARED);
});

test('a node with an older version installs the confirmed file even without quorum', async () => {
  assert.equal(await catchUp(conf(7), false), SHARED);
});
