/** What "pvecm conf install" writes on its node, and what it refuses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { installConf, type InstallRequest } from '../../../agent/changes/edit-conf/install-conf.ts';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import type { ConfRecord } from '../../../agent/node/conf-record.ts';
import type { Node } from '../../../agent/node/node.ts';
import type { RepairedConf } from '../../../agent/node/repaired-conf.ts';
import { UNWATCHED } from '../../../agent/core/procedure.ts';
import { memoryNode } from '../members/memory-node.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const OLD = new SimulatedCluster('agent', 3).conf;
const EDITED = setConfigVersion(OLD.replace('3000', '4000'), 9);

/** A node with a stopped engine. `proven`: its last good files. */
function stoppedNode(...proven: string[]) {
  const memory = memoryNode('n1');
  memory.conf = proven[0] ?? null;
  const state = {
    repaired: null as RepairedConf | null,
    lastGood: {
      proven: proven.map((text) => ({ text, engine: 'totem', started: true })),
      refused: null,
      starts: null,
    } as ConfRecord,
    fault: null as string | null,
  };
  const install = (request: Partial<InstallRequest>, node: Partial<Node> = {}) =>
    installConf(
      { ...memory.ports, ...node },
      {
        repaired: { read: () => state.repaired, write: (next) => (state.repaired = next), remove: () => assert.fail() },
        lastGood: { read: () => state.lastGood, write: (next) => (state.lastGood = next) },
        startFault: async () =>
          state.fault === null ? null : { kind: 'cannot-start', reason: state.fault, line: null },
        endOverdueTrial: () => undefined,
      },
      { text: EDITED, author: 'ann', ...request },
      UNWATCHED,
    );
  return { memory, state, install };
}

test('the file is installed under the version that last worked, and the record has the one that it asks for', async () => {
  const { install, memory, state } = stoppedNode(OLD);
  await install({});
  assert.deepEqual([memory.conf, state.repaired?.text], [setConfigVersion(EDITED, 5), EDITED]);
});

test("a last good file above the cluster's version is forgotten", async () => {
  const { install, memory, state } = stoppedNode(setConfigVersion(OLD, 8), OLD);
  await install({ clusterVersion: 5 });
  assert.equal(memory.conf, setConfigVersion(EDITED, 5));
  assert.deepEqual(
    state.lastGood.proven.map(({ text }) => text),
    [OLD],
  );
});

test('a refused file changes nothing', async () => {
  const { install, memory, state } = stoppedNode(OLD);
  await assert.rejects(install({ text: `${EDITED}}\n` }), /corosync\.conf has an error/);
  await assert.rejects(install({ text: EDITED.replace(/.*config_version.*\n/, '') }), /no config_version/);
  await assert.rejects(install({}, { onTrial: () => ({ id: 'a', leftMs: 1 }) }), /waiting for confirmation/);
  state.fault = 'the address is not local';
  await assert.rejects(install({ force: true }), /could not start with the file: the address is not local/);
  assert.deepEqual([memory.conf, state.repaired], [OLD, null]);
  await assert.rejects(stoppedNode().install({}), /not in a cluster/);
});
