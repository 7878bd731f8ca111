/** Tests that the app refuses a join that the tools of Proxmox VE would refuse. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import {
  checkJoiningHost,
  type JoiningHost,
  whyLinksRefused,
} from '../../../electron/host/drivers/proxmox/join-rules.ts';
import { findPvecmError } from '../../../electron/host/drivers/proxmox/pvecm-output.ts';
import { reachResult } from '../../../electron/host/drivers/adopted/reach-members.ts';

const nodes = [1, 2, 3].map((id) => {
  return { name: `pve${id}`, nodeId: id, votes: 1, addresses: [{ link: 0, address: `10.0.0.${id}` }] };
});
const conf = newConf({ clusterName: 'virt', transport: 'knet', nodes, secauth: 'on' });

describe('a host that is to join a cluster of Proxmox VE', () => {
  const fresh: JoiningHost = {
    name: 'pve4',
    version: '8.2.4',
    runsCorosync: false,
    isMounted: true,
    paths: [],
    hasAuthkey: false,
    guests: { stale: [], runningTwice: [], doubtful: [], clashing: [], own: [] },
  };
  const failed = (text: string, more: Partial<JoiningHost> = {}): string[] =>
    checkJoiningHost(text, { ...fresh, ...more }).flatMap(({ id, state }) => (state === 'fail' ? [id] : []));

  test('is refused for what pvecm refuses', () => {
    assert.deepEqual(failed(conf), []);
    assert.deepEqual(failed(conf, { version: null }), ['proxmox']);
    assert.deepEqual(failed(conf, { guests: { ...fresh.guests, doubtful: [100] } }), ['guests']);
    assert.deepEqual(failed(conf, { hasAuthkey: true }), ['key']);
    assert.deepEqual(failed(conf, { runsCorosync: true }), ['running']);
  });
  test('is refused while its database is unknown, or could replace that of the cluster', () => {
    assert.deepEqual(failed(conf, { isMounted: false }), ['proxmox']);
    assert.deepEqual(failed(conf, { paths: ['corosync.conf'] }), ['database']);
  });
  test('does not take the place of a node that has its name', () => {
    assert.deepEqual(failed(conf, { name: 'pve2' }), ['name']);
  });
  test('is refused where the links in corosync.conf are not whole', () => {
    assert.equal(whyLinksRefused(conf), null);
    const second = conf.replace('ring0_addr: 10.0.0.1\n', 'ring0_addr: 10.0.0.1\n    ring1_addr: 10.1.0.1\n');
    assert.match(whyLinksRefused(second) ?? '', /pve2 has no address on link 1/);
    const section = conf.replace('totem {\n', 'totem {\n  interface {\n    linknumber: 1\n  }\n');
    assert.match(whyLinksRefused(section) ?? '', /pve1 has no address on link 1/);
    assert.match(whyLinksRefused(section.replace('linknumber: 1', 'linknumber: 0')) ?? 'good', /good/);
  });
  test('is told the reason of pvecm, which ends with 0 also when it refuses', () => {
    const said =
      'detected the following error(s):\n* this host already contains virtual guests\nCheck if node may join a cluster failed!\n';
    assert.equal(findPvecmError(said), 'this host already contains virtual guests');
    assert.equal(findPvecmError("waiting for quorum...OK\nsuccessfully added node 'pve4' to cluster.\n"), null);
  });
});

describe('the members’ addresses, as a new host sees them', () => {
  const expected = [1, 2, 3].map((id) => ({
    address: `10.0.0.${id}`,
    name: `pve${id}`,
    macs: [`02:00:00:00:00:0${id}`],
  }));
  const all = [1, 2, 3].map((id) => `up 10.0.0.${id}\nmac 10.0.0.${id} 02:00:00:00:00:0${id}`).join('\n');
  test('every member answers', () => assert.equal(reachResult('virt', all, expected, false).state, 'pass'));
  test('nobody and another host are told apart', () => {
    const output = 'up 10.0.0.2\nup 10.0.0.3\nmac 10.0.0.3 02:00:00:00:00:99';
    const { state, detail } = reachResult('virt', output, expected, false);
    assert.equal(state, 'warn');
    assert.match(
      detail,
      /^No response from 10\.0\.0\.1, the address of pve1\. A different host may be responding at 10\.0\.0\.3/,
    );
  });
  test('proxy ARP is no fault when the link test has passed', () =>
    assert.equal(reachResult('virt', all.replaceAll(/:0\d$/gm, ':99'), expected, true).state, 'pass'));
});
