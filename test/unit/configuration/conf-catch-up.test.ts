/** Tests when a node replaces its corosync.conf with that of /etc/pve, or the reverse. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfAtRest } from '../../../agent/changes/edit-conf/conf-at-rest.ts';
import type { ConfPartPorts } from '../../../agent/changes/edit-conf/conf-ports.ts';
import type { ConfTrial } from '../../../agent/changes/edit-conf/conf-trial.ts';
import type { Look } from '../../../agent/rollout/follower.ts';
import { isEdited } from '../../../agent/rollout/last-good/choose-conf.ts';
import { withoutVersion } from '../../../agent/rollout/last-good/outdated-conf.ts';

const conf = (version: number): string => `totem {\n  config_version: ${version}\n}\n`;
const SHARED = conf(8);

const pollOnce = (ports: object, seen: object): Promise<boolean> =>
  new ConfAtRest(ports as ConfPartPorts, {} as ConfTrial).look(seen as Look);

/** Resolves to the local file after one poll. */
async function catchUp(local: string, treeWritable: boolean): Promise<string> {
  let onDisk = local;
  const ports = {
    monotonic: () => 0,
    log: () => undefined,
    disk: { readConf: () => onDisk, writeConf: (text: string) => void (onDisk = text) },
    qdevice: { keep: async () => undefined },
    confirmed: { hasGivenUp: () => false, add: async () => undefined },
    startFault: async () => null,
    engine: { kind: () => 'corosync', reload: async () => undefined },
  };
  const change = { kind: 'conf', after: SHARED, version: 8, method: 'reload' };
  const rollout = { id: 'apply', change, outcome: { kind: 'confirmed' } };
  const seen = { treeConf: SHARED, rollout, ring: [3], treeWritable };
  await pollOnce(ports, seen);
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

const cluster = (version: number, token: number): string => `totem {
  config_version: ${version}
  token: ${token}
}
nodelist {
${[1, 2, 3].map((id) => `  node {\n    nodeid: ${id}\n    ring0_addr: 10.0.0.${id}\n  }\n`).join('')}}
`;
const CONFIRMED = cluster(8, 3000);

/** Two of three nodes have `local` on disk, and all run version 8. Resolves to the file in /etc/pve after one poll. */
async function putBack(local: string, shared: string): Promise<string> {
  const files = new Map<string, string>();
  const proven = [{ text: CONFIRMED, engine: 'corosync', started: true }] as const;
  const ports = {
    monotonic: () => 0,
    log: () => undefined,
    digest: String,
    disk: { readConf: () => local },
    qdevice: { keep: async () => undefined },
    confirmed: { isEdited: (text: string) => isEdited({ proven: [...proven] }, text) },
    tree: {
      changeIf: async (_: unknown, file: { path: string; contents: string }) => files.set(file.path, file.contents),
    },
  };
  const facts = new Map(
    [local, local, CONFIRMED].map((digest, index) => [index + 1, { disk: { digest, version: 8 }, running: 8 }]),
  );
  await pollOnce(ports, { treeConf: shared, rollout: null, ring: new Set([1, 2, 3]), treeWritable: true, facts });
  const written = files.get('corosync.conf');
  return written === undefined ? shared : Buffer.from(written, 'base64').toString();
}

test('an edit that a majority has on disk and has not loaded stays out of /etc/pve', async () => {
  assert.equal(await putBack(cluster(8, 9000), CONFIRMED), CONFIRMED);
  assert.equal(await putBack(cluster(8, 9000), cluster(7, 1000)), cluster(7, 1000));
});

test('the running file replaces an older or unversioned edit in /etc/pve', async () => {
  assert.equal(await putBack(CONFIRMED, cluster(7, 1000)), CONFIRMED);
  assert.equal(await putBack(CONFIRMED, cluster(8, 9000)), CONFIRMED);
});
