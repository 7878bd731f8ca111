/** The facts about itself with which a node checks a corosync.conf before installing it. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ownEnvironment } from '../../../agent/node/own-environment.ts';
import { diagnose, newConf } from '../../../agent/core/conf/index.ts';

test('a key file, an own address and a host name that this node lacks are problems of the file', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-own-'));
  try {
    mkdirSync(join(root, 'etc/corosync/key.d'), { recursive: true });
    writeFileSync(join(root, 'etc/corosync/authkey'), Buffer.alloc(256));
    const layout = { root, hostname: hostname(), authkey: join(root, 'etc/corosync/authkey') };
    const text = newConf({
      clusterName: 'c',
      transport: 'knet',
      secauth: 'on',
      extraTotem: { keyfile: '/etc/corosync/key.d' },
      nodes: [
        { nodeId: 1, name: hostname(), votes: 1, addresses: [{ link: 0, address: '192.0.2.1' }] },
        // Never resolves: RFC 6761.
        { nodeId: 2, name: 'other', votes: 1, addresses: [{ link: 0, address: 'nosuchhost.invalid' }] },
      ],
    });
    const environment = await ownEnvironment(layout, text);
    const rules = diagnose(text, { environment }).map(({ rule }) => rule);
    assert.deepEqual(rules.sort(), ['keyfile', 'local-address-absent', 'unresolvable']);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
});
