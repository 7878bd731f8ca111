/** The keys of the nodes in /etc/pve/priv: what is entered for a node, and what its removal takes away. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { listedNodes } from '../../../agent/core/engine/settings.ts';
import { forgetNodeKeys, HOSTS, LOGINS, publishNodeKeys, renameNodeKeys } from '../../../agent/node/ssh/node-keys.ts';
import { memoryNode } from './memory-node.ts';

const hp1 = { name: 'hp1', addresses: ['10.0.0.1', '10.10.10.1'] };
const hp4 = { name: 'hp4', addresses: ['10.0.0.4', '10.10.10.4'] };
const keysOf = (name: string) => ({ login: `ssh-ed25519 AAAAlogin${name}`, hosts: [`ssh-ed25519 AAAAhost${name}`] });

async function twoNodes(): Promise<ReturnType<typeof memoryNode>> {
  const node = memoryNode('hp1');
  node.tree?.set(LOGINS, 'ssh-rsa AAAAadmin alice@laptop');
  node.tree?.set(HOSTS, 'backup,10.0.0.4 ssh-rsa AAAAshared\n# a remark on hp4\n');
  for (const one of [hp1, hp4]) await publishNodeKeys(node.ports.tree, one, keysOf(one.name));
  return node;
}

describe('the keys of the nodes', () => {
  test('have a line for each node, after the lines of the administrator', async () => {
    const { tree } = await twoNodes();
    assert.equal(
      tree?.get(LOGINS),
      'ssh-rsa AAAAadmin alice@laptop\nssh-ed25519 AAAAloginhp1 root@hp1\nssh-ed25519 AAAAloginhp4 root@hp4\n',
    );
    assert.match(tree?.get(HOSTS) ?? '', /^hp4,10\.0\.0\.4,10\.10\.10\.4 ssh-ed25519 AAAAhosthp4 root@hp4$/m);
  });

  test('are not written again when they are there', async () => {
    const node = await twoNodes();
    node.calls.length = 0;
    await publishNodeKeys(node.ports.tree, hp4, keysOf('hp4'));
    assert.deepEqual(node.calls, []);
  });

  test('are replaced when the node has new ones', async () => {
    const { ports, tree } = await twoNodes();
    await publishNodeKeys(ports.tree, hp1, keysOf('new'));
    assert.doesNotMatch(`${tree?.get(LOGINS)}${tree?.get(HOSTS)}`, /AAAA(login|host)hp1/);
    assert.match(tree?.get(LOGINS) ?? '', /AAAAloginnew root@hp1\n$/);
  });

  test('of a removed node go, and all other lines stay as they were', async () => {
    const { ports, tree } = await twoNodes();
    const removed = await forgetNodeKeys(ports.tree, hp4);
    assert.equal(tree?.get(LOGINS), 'ssh-rsa AAAAadmin alice@laptop\nssh-ed25519 AAAAloginhp1 root@hp1\n');
    assert.equal(
      tree?.get(HOSTS),
      'backup ssh-rsa AAAAshared\n# a remark on hp4\nhp1,10.0.0.1,10.10.10.1 ssh-ed25519 AAAAhosthp1 root@hp1\n',
    );
    assert.equal(removed.length, 2);
    assert.match(removed[0] ?? '', /^\/etc\/pve\/priv\/authorized_keys: ssh-ed25519 SHA256:\S{43} root@hp4$/);
  });

  test('name the node as it is called and reached after a change, and as before when that is rolled back', async () => {
    const { ports, tree } = await twoNodes();
    const logins = tree?.get(LOGINS);
    const hosts = tree?.get(HOSTS);
    const listed = (nodes: string): Parameters<typeof renameNodeKeys>[1] =>
      listedNodes(`nodelist {\n${nodes}}\n`).nodes;
    const before = listed('node {\nname: hp4\nnodeid: 4\nring0_addr: 10.0.0.4\nring1_addr: 10.10.10.4\n}\n');
    const after = listed('node {\nname: hp5\nnodeid: 4\nring0_addr: 10.9.0.4\nring1_addr: 10.10.10.4\n}\n');
    await renameNodeKeys(ports.tree, before, after);
    assert.match(tree?.get(HOSTS) ?? '', /^hp5,10\.9\.0\.4,10\.10\.10\.4 ssh-ed25519 AAAAhosthp4 root@hp5$/m);
    assert.match(tree?.get(LOGINS) ?? '', /^ssh-ed25519 AAAAloginhp4 root@hp5$/m);
    await renameNodeKeys(ports.tree, after, before);
    assert.deepEqual([tree?.get(LOGINS), tree?.get(HOSTS)], [logins, hosts]);
  });

  test('of a node whose name only begins alike stay', async () => {
    const { ports, tree } = await twoNodes();
    const before = [tree?.get(LOGINS), tree?.get(HOSTS)];
    assert.deepEqual(await forgetNodeKeys(ports.tree, { name: 'hp', addresses: ['10.0.0'] }), []);
    assert.deepEqual([tree?.get(LOGINS), tree?.get(HOSTS)], before);
  });
});
