/** Another name for a node: its line in /etc/hosts, and its files in the tree. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Renaming } from '../../../agent/changes/addresses-and-names/renaming.ts';
import type { TreeAccess } from '../../../agent/node/node.ts';
import { withHostName } from '../../../agent/os/host-name.ts';
import { newsFor } from '../../../agent/rollout/news/news.ts';
import { findRivalLines, withFormerAddresses } from '../../../agent/core/conf/renamed-host.ts';
import { newConf } from '../../../agent/core/conf/index.ts';

const NAMES = { from: 'pve3', to: 'web3', addresses: ['10.0.0.3'] };

describe('a new host name in /etc/hosts', () => {
  test('comes before the old one, which goes on to work, and keeps the domain and the comment', () => {
    assert.equal(
      withHostName('127.0.0.1 localhost\n10.0.0.3  pve3.lan pve3 # rack 2\n10.0.0.33 pve33\n', NAMES),
      '127.0.0.1 localhost\n10.0.0.3  web3.lan web3 pve3.lan pve3 # rack 2\n10.0.0.33 pve33\n',
    );
  });

  test('is not given to another machine, such as the BMC', () => {
    assert.equal(
      withHostName('10.9.0.3 pve3.ipmi.lan\n127.0.1.1 pve3\n', NAMES),
      '10.9.0.3 pve3.ipmi.lan\n127.0.1.1 web3 pve3\n',
    );
  });

  test('is added to a line with the former address of the node, so that the old name can return', () => {
    const before = '127.0.1.1 pve3\n10.1.0.3 pve3.lan pve3\n10.9.0.3 pve3.ipmi.lan\n';
    const after = withHostName(before, withFormerAddresses(before, NAMES));
    assert.equal(after, '127.0.1.1 web3 pve3\n10.1.0.3 web3.lan web3 pve3.lan pve3\n10.9.0.3 pve3.ipmi.lan\n');
    const back = withFormerAddresses(after, { ...NAMES, from: 'web3', to: 'pve3' });
    assert.deepEqual(findRivalLines(after.split('\n'), back), []);
  });

  test('is not given to a namesake while the node has a line with its present address', () => {
    const hosts = '10.0.0.3 pve3\n10.8.0.3 pve3.site2.lan pve3\n';
    assert.equal(withHostName(hosts, withFormerAddresses(hosts, NAMES)), hosts.replace('pve3', 'web3 pve3'));
  });

  test('that cannot be set fails the stage, so that the rename is rolled back', () => {
    const change = (): never => {
      throw new Error('EROFS');
    };
    const host = { known: 'pve3', whyFixed: () => null, change, changeBack: change, restartPmxcfs: change };
    const renaming = new Renaming({ self: { nodeId: 3 }, tree: {} as TreeAccess, host, log: () => undefined });
    assert.deepEqual(renaming.carryOut({ rename: { ...NAMES, nodeId: 3 } }), {
      state: 'failed',
      detail: 'the host name cannot be changed: EROFS',
    });
  });

  test('is not added twice', () => {
    const once = withHostName('10.0.0.3 pve3\n', NAMES);
    assert.equal(withHostName(once, NAMES), once);
  });
});

test('a node that missed its new name is told that it is a member, and not that it was removed', () => {
  const conf = newConf({
    clusterName: 'c',
    transport: 'udpu',
    secauth: 'off',
    nodes: [{ nodeId: 3, name: 'web3', votes: 1, addresses: [{ link: 0, address: '10.0.0.3' }] }],
  });
  const state = { engine: 'totem', conf, from: 'pve1', key: null, rollout: null, removal: null } as const;
  const asker = { nodeId: 3, name: 'pve3' };
  assert.equal(newsFor(asker, { ...state, formerNames: ['pve3'] }).kind, 'member');
  assert.equal(newsFor(asker, { ...state, formerNames: [] }).kind, 'removed');
});
