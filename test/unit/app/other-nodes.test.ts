/** Tests the ways to the other nodes of a cluster, and the keys that the cluster knows of them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import ssh2 from 'ssh2';
import { judgeByCluster, keysOfNode, readClusterKeys } from '../../../electron/host/fleet/other-nodes/cluster-keys.ts';
import { waysTo } from '../../../electron/host/fleet/other-nodes/ways.ts';
import { parseConfig } from '../../../electron/host/ssh/config-file.ts';
import { resolveTarget } from '../../../electron/host/ssh/user-config.ts';

const newKey = (): string => ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256 }).public.trim();

test('the file of a node decides before the common one, and a revoked key is never confirmed', async () => {
  const own = newKey();
  const old = newKey();
  const verdict = async (key: string, name: string, more = ''): Promise<string> => {
    const keys = readClusterKeys(
      `\f/etc/pve/.members\n\f/etc/pve/nodes/pve2/ssh_known_hosts\npve2 ${own}\r\n\f/etc/pve/priv/known_hosts\npve2,pve3 ${old}${more}`,
    );
    return judgeByCluster(await keysOfNode(keys, [name], [22]), Buffer.from(key.split(' ')[1] ?? '', 'base64')).kind;
  };
  assert.equal(await verdict(own, 'pve2'), 'confirmed');
  assert.equal(await verdict(old, 'pve2'), 'differs');
  assert.equal(await verdict(old, 'pve3'), 'confirmed');
  assert.equal(await verdict(own, 'pve4'), 'unknown');
  assert.equal(await verdict(own, 'pve2', `\n@revoked * ${own}`), 'differs');
});

test('another node gets the login that ~/.ssh/config gives the first, unless the file has one for it', () => {
  const config = parseConfig(
    'Host one\n HostName 192.0.2.1\n User admin\n Port 2222\n IdentityFile /keys/a\n ProxyJump gate\n' +
      'Host three\n HostName 10.0.0.3\n User other\n IdentityFile /keys/b\n',
  );
  const entered = { name: '', address: 'one', port: 22, user: '', identityFile: null };
  const resolved = resolveTarget(entered, config);
  assert.ok(typeof resolved !== 'string');
  const first = { entered, resolved, name: 'pve1', machine: undefined };
  const same = { name: '', address: '10.0.0.2', port: 2222, user: 'admin', identityFile: '/keys/a' };
  const { direct, throughFirst } = waysTo('pve2', ['10.0.0.2'], first, config);
  assert.deepEqual(direct, [
    { ...same, jump: 'gate:22' },
    { ...same, port: 22, jump: 'gate:22' },
  ]);
  assert.deepEqual(throughFirst[0], { ...same, jump: 'one:22' });
  const [alias] = waysTo('pve3', ['10.0.0.3'], first, config).direct;
  assert.deepEqual([alias?.address, alias?.user, alias?.identityFile], ['three', '', null]);
});

test('an address that known_hosts would take for a pattern is no way to a node', () => {
  const config = parseConfig('');
  const entered = { name: '', address: '192.0.2.1', port: 22, user: 'root', identityFile: null };
  const resolved = resolveTarget(entered, config);
  assert.ok(typeof resolved !== 'string');
  const first = { entered, resolved, name: 'pve1', machine: undefined };
  const { direct, throughFirst } = waysTo('pve2', ['*', '192.0.2.?', 'a,b', '192.0.2.2'], first, config);
  assert.deepEqual(
    [...direct, ...throughFirst].map(({ address }) => address),
    ['192.0.2.2', '192.0.2.2'],
  );
});
