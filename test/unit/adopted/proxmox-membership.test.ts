/** The pure parts of joins and removals on Proxmox VE. The contents of /etc/pve are written for these tests. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { newConf, setValue, withDevice } from '../../../agent/core/conf/index.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { NO_ANSWERS, prepareProcedure } from '../../../electron/host/drivers/adopted/membership/procedure.ts';
import { whyQuorumAtRisk } from '../../../electron/host/drivers/proxmox/join-forecast.ts';
import { planRejoin } from '../../../electron/host/drivers/proxmox/join-former-node.ts';
import { describeHostLosses } from '../../../electron/host/drivers/proxmox/join-losses.ts';
import { reportProgress } from '../../../electron/host/drivers/proxmox/join-progress.ts';
import { formatAddCommand } from '../../../electron/host/drivers/proxmox/join-steps.ts';
import type { HostState } from '../../../electron/host/drivers/proxmox/pve-contents.ts';
import {
  describeLeftBehind,
  describeStaleVotes,
  planDeletions,
  whyQuorumIsLost,
} from '../../../electron/host/drivers/proxmox/removal-rules.ts';

const toNode = (id: number) => ({
  name: `pve${id}`,
  nodeId: nodeId(id),
  votes: 1,
  addresses: [{ link: 0, address: `10.0.0.${id}` }],
});

/** Nodes 1 to `online` of `total` are members. */
function clusterOf(online: number, total: number, { hasQDevice = false, isQuorate = false } = {}) {
  const nodes = Array.from({ length: total }, (_, index) => toNode(index + 1));
  const conf = newConf({ clusterName: 'virt', transport: 'knet', nodes, secauth: 'on' });
  const totalVotes = online + Number(hasQDevice);
  const expectedVotes = total + Number(hasQDevice);
  const quorum = Math.floor(expectedVotes / 2) + 1;
  const members = nodes.map((node) => {
    return { ...node, local: node.nodeId === 1, state: node.nodeId <= online ? 'member' : 'absent' } as const;
  });
  return {
    present: hasQDevice ? withDevice(conf, '10.0.0.99') : conf,
    status: {
      members,
      quorum: {
        quorate: isQuorate || totalVotes >= quorum,
        totalVotes,
        expectedVotes,
        highestExpected: expectedVotes,
        quorum,
        flags: [],
      },
    },
  };
}

function stateOf(files: Readonly<Record<string, string>>, publicKeys = ''): HostState {
  const texts = new Map(Object.entries(files));
  return {
    isMounted: true,
    hasAuthkey: false,
    isCorosyncMasked: false,
    paths: [...texts.keys()],
    texts,
    publicKeys,
    runningGuests: [],
  };
}

const keyOf = (name: string, comment: string): string => `ssh-rsa AAAA${name.padEnd(30, 'x')} ${comment}`;

describe('a join', () => {
  test('names the storages, accounts, files and SSH keys that the cluster lacks', () => {
    const local = 'dir: local\n\tpath /var/lib/vz\n\tcontent iso\n\n';
    const cluster = stateOf({
      'storage.cfg': `${local}lvmthin: local-lvm\n\tvgname pve\n`,
      'priv/authorized_keys': keyOf('admin', 'admin@desk'),
    });
    const own = keyOf('own', 'root@pve4');
    const files = {
      'storage.cfg': `${local.replace('iso', 'backup')}lvmthin: local-lvm\n\tvgname fast\n\nzfspool: tank\n\tpool tank\n`,
      'user.cfg': 'user:root@pam:1:0::::::\nuser:operator@pve:1:0::::::\ntoken:root@pam!backup:0:1::\n',
      'priv/authorized_keys': [keyOf('admin', 'other comment'), own, keyOf('monitor', 'monitor@nms')].join('\n'),
      'vzdump.cron': '# schedule\nPATH="/bin"\n',
      'nodes/pve4/': '',
      'nodes/pve4/pve-ssl.pem': '',
      'nodes/pve4/host.fw': '',
      'priv/tfa.cfg': '',
    };
    assert.deepEqual(describeHostLosses('pve4', stateOf(files, own), cluster).slice(1), [
      'pve4 loses its storage definitions: local-lvm (the cluster defines it differently) and tank. The data stays on the disks. Add these storages to the cluster afterwards, restricted to this node.',
      'pve4 loses these user.cfg entries and their permissions: users operator@pve; API tokens root@pam!backup.',
      'pve4 loses these files in /etc/pve: nodes/pve4/host.fw and priv/tfa.cfg.',
      'These SSH keys can no longer log in as root on pve4: monitor@nms.',
    ]);
    const withJob = stateOf({ 'vzdump.cron': '0 2 * * * root vzdump --all 1\n' });
    assert.match(describeHostLosses('pve4', withJob, cluster).join(), /files in \/etc\/pve: vzdump\.cron/);
  });

  test('passes every link to pvecm, in the syntax of its version', () => {
    const addresses = [0, 2].map((link) => ({ link, address: `10.${link}.0.4` }));
    const format = (version: string): string =>
      formatAddCommand({ addresses, version, nodeId: 4, memberAddress: '10.0.0.1' });
    assert.equal(format('9.1.6'), 'pvecm add 10.0.0.1 --nodeid 4 --link0 10.0.0.4 --link2 10.2.0.4 --use_ssh 1');
    assert.match(format('5.4'), / -ring0_addr 10\.0\.0\.4 /);
  });

  test('says which hosts have joined, and that the QDevice is gone, when a later host fails', async () => {
    const failAt = (failing: string): Promise<void> => {
      const parts = ['pve3', 'pve4'].map((name) => {
        const run = (): Promise<void> =>
          name === failing ? Promise.reject(new Error('It failed.')) : Promise.resolve();
        return { name, steps: [{ id: name, title: name, where: name, command: null, commits: true, run }] };
      });
      const { steps, wrap } = reportProgress(parts, true);
      const watch = { onStep: () => undefined, signal: new AbortController().signal, author: 'root' };
      return wrap(prepareProcedure({ tool: 'pvecm', steps })).run(watch, NO_ANSWERS);
    };
    await assert.rejects(failAt('pve3'), { message: 'It failed.' });
    await assert.rejects(failAt('pve4'), /It failed\. pve3 has joined the cluster\. The QDevice was removed/);
  });

  test('needs HA disarmed only where one pvecm add can cost the quorum', () => {
    assert.match(whyQuorumAtRisk(clusterOf(1, 1), [2, 3].map(toNode)) ?? '', /2 votes are needed/);
    assert.equal(whyQuorumAtRisk(clusterOf(2, 2, { hasQDevice: true }), [3, 4, 5].map(toNode)), null);
  });
});

describe('a host with the name of a former node', () => {
  const keys = { 'priv/authorized_keys': [keyOf('old', 'root@pve3'), keyOf('first', 'root@pve1')].join('\n') };
  const withFolder = stateOf({ ...keys, 'nodes/pve3/': '' });
  const plan = (contents: HostState, keysInUse: string, silent: readonly string[] = []) =>
    planRejoin({ name: 'pve1', shell: () => assert.fail('planning runs nothing') }, 'pve3', contents, {
      members: ['pve1', 'pve2'],
      keysInUse,
      silent,
    });

  test('has the former root key revoked', () =>
    assert.equal(plan(withFolder, keyOf('new', 'root@pve3')).steps.length, 1));
  test('keeps a key that it or a member still uses', () =>
    assert.deepEqual(plan(withFolder, keyOf('old', 'root@pve2')).steps, []));
  test('keeps a key when only its comment names the host', () => assert.deepEqual(plan(stateOf(keys), '').steps, []));
  test('keeps the key and warns while the keys of a member are unknown', () => {
    const { checks, steps } = plan(withFolder, '', ['pve2']);
    assert.deepEqual(steps, []);
    assert.match(checks[0]?.detail ?? '', /keys of pve2 could not be compared/);
  });
});

describe('a removal', () => {
  const listExpected = (cluster: ReturnType<typeof clusterOf>, ids: readonly number[]): (number | null)[] =>
    planDeletions(cluster, ids).deletions.map(({ expectedVotes }) => expectedVotes);

  test('lowers the expected votes before each deletion that would have no quorum', () => {
    assert.deepEqual(listExpected(clusterOf(3, 5), [4, 5]), [null, null]);
    assert.deepEqual(listExpected(clusterOf(1, 2), [2]), [1]);
    assert.deepEqual(listExpected(clusterOf(2, 4), [3, 4]), [2, null]);
    assert.deepEqual(listExpected(clusterOf(1, 3), [2, 3]), [1, 1]);
    assert.deepEqual(listExpected(clusterOf(1, 3, { isQuorate: true }), [2, 3]), [null, 1]);
    assert.deepEqual(listExpected(clusterOf(2, 4, { hasQDevice: true }), [3, 4]), [null, null]);
  });

  test('releases the lock of pvecm only after one of its own deletions has cost the quorum', () => {
    const listStale = (online: number, total: number): boolean[] =>
      planDeletions(clusterOf(online, total), [total - 1, total]).deletions.map(({ hasStaleLock }) => hasStaleLock);
    assert.deepEqual(listStale(1, 3), [false, true]);
    assert.deepEqual(listStale(2, 4), [false, false]);
  });

  test('needs HA disarmed where it passes through a state without quorum', () => {
    const judge = (cluster: ReturnType<typeof clusterOf>, ids: readonly number[]): string | null =>
      whyQuorumIsLost(planDeletions(cluster, ids));
    assert.match(judge(clusterOf(1, 3), [2, 3]) ?? '', /between one node removal and the next/);
    assert.match(judge(clusterOf(1, 2, { hasQDevice: true }), [2]) ?? '', /while its QDevice is removed/);
    assert.equal(judge(clusterOf(1, 2), [2]), null);
    assert.equal(judge(clusterOf(2, 4, { hasQDevice: true }), [3, 4]), null);
  });

  test('warns of an expected_votes that pvecm leaves too high', () => {
    const { present } = clusterOf(2, 2);
    assert.deepEqual(describeStaleVotes(setValue(present, 'quorum', 'expected_votes', '2')), []);
    assert.match(
      describeStaleVotes(setValue(present, 'quorum', 'expected_votes', '3')).join(),
      /keeps "expected_votes: 3"/,
    );
  });

  test('names the files that still list the node', () => {
    const contents = stateOf({
      'ha/groups.cfg': 'group: fast\n\tnodes pve1:2,pve3:1\n',
      'storage.cfg': 'dir: scratch\n\tnodes pve30\n',
      'ceph.conf': '[mon.pve3]\n',
    });
    assert.match(
      describeLeftBehind(contents, 'pve3').join(' '),
      /still refer to pve3: ha\/groups\.cfg and ceph\.conf\./,
    );
  });
});
