/** The pure rules of creation, QDevice and separation on Proxmox VE. hosts/adopted/proxmox runs the procedures. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { cmapOf, newConf, setNodeKey, setValue, withDevice, withoutDevice } from '../../../agent/core/conf/index.ts';
import { renewDevice, whyNotRenewed } from '../../../agent/core/conf/predicted-conf.ts';
import type { Check } from '../../../electron/host/api.ts';
import { NO_ANSWERS, prepareProcedure } from '../../../electron/host/drivers/adopted/membership/procedure.ts';
import * as server from '../../../electron/host/drivers/adopted/qdevice/rules.ts';
import * as creation from '../../../electron/host/drivers/proxmox/creation-rules.ts';
import * as qdevice from '../../../electron/host/drivers/proxmox/qdevice-rules.ts';
import { restoreDeviceSection } from '../../../electron/host/drivers/proxmox/qdevice-steps.ts';
import * as separation from '../../../electron/host/drivers/proxmox/separation-rules.ts';

const failures = (checks: readonly Check[]): string =>
  checks.flatMap(({ detail, state }) => (state === 'fail' ? detail : [])).join(' ');

const confOf = (count: number): string =>
  newConf({
    clusterName: 'virt',
    transport: 'knet',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => ({
      name: `pve${index + 1}`,
      nodeId: index + 1,
      votes: 1,
      addresses: [{ link: 0, address: `192.0.2.${index + 1}` }],
    })),
  }).replace(/^\s*two_node.*\n/m, '');

describe('a QDevice', () => {
  test('is refused where Corosync or corosync-qdevice would reject what pvecm writes', () => {
    assert.equal(failures(qdevice.checkQDeviceConf(confOf(2))), '');
    assert.equal(failures(qdevice.checkQDeviceConf(setValue(confOf(2), 'quorum', 'two_node', '0'))), '');
    assert.match(failures(qdevice.checkQDeviceConf(confOf(1))), /single-node cluster/);
    for (const option of ['two_node', 'last_man_standing', 'auto_tie_breaker', 'allow_downscale', 'expected_votes'])
      assert.match(failures(qdevice.checkQDeviceConf(setValue(confOf(2), 'quorum', option, '1'))), new RegExp(option));
    for (const [count, consequence] of [
      [2, /refuse ffsplit/],
      [3, /at its next start/],
    ] as const) {
      const weighted = setNodeKey(confOf(count), 2, 'quorum_votes', '2');
      assert.ok(weighted.ok);
      assert.match(failures(qdevice.checkQDeviceConf(weighted.value)), consequence);
    }
  });

  test('needs a confirmation only with an odd node count', () => {
    assert.deepEqual(qdevice.confirmOddNodeCount(confOf(4)), []);
    assert.match(qdevice.confirmOddNodeCount(confOf(5))[0]?.text ?? '', /The QDevice is assigned 4 votes/);
  });

  test('shares its host with other clusters, but not with one of the same name', () => {
    const check = (output: string): Check[] => server.checkQnetd('arbiter', server.readQnetd(output), 'virt');
    assert.deepEqual(check('running'), []);
    assert.equal(check('running\ncluster lab')[0]?.state, 'pass');
    assert.match(failures(check('running\ncluster lab\ncluster virt')), /already serves a cluster named virt/);
    assert.equal(check('running\nclusters-unknown')[0]?.state, 'warn');
    assert.match(check('running\ntls-off')[0]?.detail ?? '', /TLS off/);
  });

  test('accepts a refused connection only while corosync-qnetd does not run', () => {
    const state = (result: string, isRunning: boolean): Check['state'] =>
      server.checkQnetdPort(
        { host: '192.0.2.9', port: 5403 },
        [
          { node: 'pve1', result: 'open' },
          { node: 'pve2', result },
        ],
        isRunning,
      ).state;
    assert.deepEqual(
      [state('refused', false), state('refused', true), state('no answer', false)],
      ['pass', 'fail', 'fail'],
    );
  });

  test('names the nodes that pvecm cannot log in to, and no others', () => {
    const output = 'pve1 ok\npve2 Host key verification failed.\npve9 no answer';
    const { detail } = qdevice.checkMemberLogins('pve1', ['pve1', 'pve2', 'pve3'], output);
    assert.match(detail, /log in to pve2 \(Host key verification failed\) and pve3 \(not online/);
    assert.equal(qdevice.checkMemberLogins('pve1', ['pve1'], output).state, 'pass');
  });

  test('is set up again for an even node count, and for an odd one only if it was forced before', () => {
    const isRenewed = (before: number, after: number): boolean =>
      whyNotRenewed(withDevice(confOf(before), '192.0.2.9'), confOf(after)) === null;
    assert.deepEqual(
      [isRenewed(2, 4), isRenewed(3, 2), isRenewed(3, 5), isRenewed(2, 3), isRenewed(3, 1)],
      [true, true, true, false, false],
    );
  });

  test('keeps its settings when it is set up again, but not a tie breaker that has left', () => {
    const setNet = (text: string, name: string, value: string) => setValue(text, 'quorum.device.net', name, value);
    const renew = (tieBreaker: string): string => {
      const three = setNet(withDevice(confOf(3), '192.0.2.9'), 'port', '15403');
      return renewDevice(setNet(three, 'tie_breaker', tieBreaker), confOf(2));
    };
    const pair = setNet(withDevice(confOf(2), '192.0.2.9'), 'port', '15403');
    assert.deepEqual(cmapOf(renew('3')), cmapOf(pair));
    assert.deepEqual(cmapOf(renew('2')), cmapOf(setNet(pair, 'tie_breaker', '2')));
  });

  test('has its custom settings listed, and gets them back from an undo', () => {
    const plain = withDevice(confOf(2), '192.0.2.9');
    const custom = setValue(
      setValue(plain, 'quorum.device.net', 'tls', 'required'),
      'quorum.device',
      'timeout',
      '20000',
    );
    assert.deepEqual(qdevice.listCustomSettings(plain), []);
    assert.deepEqual(qdevice.listCustomSettings(custom).sort(), [
      'quorum.device.net.tls: required',
      'quorum.device.timeout: 20000',
    ]);
    const removed = setValue(withoutDevice(custom), 'totem', 'config_version', '8');
    assert.deepEqual(
      cmapOf(restoreDeviceSection(removed, custom)),
      cmapOf(setValue(custom, 'totem', 'config_version', '8')),
    );
  });
});

describe('pvecm create', () => {
  const host: creation.CreationFacts = { name: 'pve1', version: '9.1.6', isMounted: true, isInCluster: false };
  const refusal = (state: Partial<creation.CreationFacts>): string =>
    failures([creation.checkFirstNode({ ...host, ...state })]);

  test('quotes the name, and passes the links and the node ID', () => {
    const links = [{ link: 1, address: '192.0.2.1', priority: 5 }];
    assert.equal(
      creation.formatCreateCommand({ clusterName: 'a;b', links, nodeId: 3 }),
      "pvecm create 'a;b' --link1 192.0.2.1,priority=5 --nodeid 3",
    );
  });

  test('refuses a host that is not ready', () => {
    assert.equal(refusal({}), '');
    assert.match(refusal({ isMounted: false }), /not mounted/);
    assert.match(refusal({ version: '5.4-3' }), /Corosync 2/);
  });
});

describe('a separation', () => {
  const node: separation.SeparationFacts = {
    name: 'pve3',
    others: ['pve1', 'pve2'],
    guests: [
      { id: '100', node: 'pve1' },
      { id: '300', node: 'pve3' },
    ],
    clusterGuests: [{ id: '300', node: 'pve3' }],
    storageCfg: '',
    replicationCfg: 'local: 100-0\n\ttarget pve2\n',
    haResourcesCfg: 'vm: 100\n',
    cephServices: [],
  };
  const refusal = (change: Partial<separation.SeparationFacts>): string =>
    failures(separation.checkSeparation({ ...node, ...change }));

  test('is refused for HA, Ceph and replication on the node, but not for those of other nodes', () => {
    assert.equal(refusal({}), '');
    assert.match(refusal({ haResourcesCfg: 'ct: 300\n\tstate stopped\n' }), /HA manages guest 300/);
    assert.match(refusal({ haResourcesCfg: 'vm:300\n' }), /HA manages guest 300/);
    assert.match(refusal({ clusterGuests: [{ id: '300', node: 'pve1' }] }), /moved guest 300 to another node/);
    assert.match(refusal({ cephServices: ['osd.3'] }), /osd\.3/);
    assert.match(
      refusal({ replicationCfg: 'local: 100-0\n\ttarget pve3\n\nlocal: 300-1\n\ttarget pve1\n' }),
      /100-0 and 300-1/,
    );
  });

  test('asks for a confirmation only for storages that both sides can write to', () => {
    const storageCfg = [
      'nfs: both\n\tserver nas\n\texport /a',
      'lvm: san\n\tvgname san\n\tshared 1\n\tnodes pve2,pve3',
      'nfs: own\n\tserver nas\n\texport /b\n\tnodes pve3',
      'rbd: theirs\n\tnodes pve1,pve2',
      'cifs: off\n\tdisable',
      'lvmthin: local-lvm\n\tvgname pve',
    ].join('\n\n');
    assert.match(separation.confirmSharedStorages({ ...node, storageCfg })[0]?.text ?? '', /shares both and san with/);
    assert.deepEqual(separation.confirmSharedStorages(node), []);
    assert.deepEqual(separation.confirmSharedStorages({ ...node, storageCfg, others: [] }), []);
  });

  test('names the guests on both sides, the SSH keys and the HA configuration', () => {
    const losses = separation.describeSeparationLosses(node).join('\n');
    for (const loss of [/keeps guest 300/, /cluster's guest 100/, /in both directions/, /HA configuration/])
      assert.match(losses, loss);
  });

  test('deletes the node from the cluster although it was cancelled after the script', async () => {
    const cancel = new AbortController();
    const ran: string[] = [];
    const step = (id: string) => ({
      id,
      title: id,
      where: 'pve1',
      command: null,
      run: () => Promise.resolve(cancel.abort(ran.push(id))),
    });
    const steps = [
      { ...step('separate'), commits: true },
      { ...step('delnode'), ignoresCancel: true },
      { ...step('more'), commits: true },
    ];
    const watch = { onStep: (shown: object) => void structuredClone(shown), signal: cancel.signal, author: '' };
    await assert.rejects(prepareProcedure({ tool: 'pvecm', steps }).run(watch, NO_ANSWERS), /canceled/);
    assert.deepEqual(ran, ['separate', 'delnode']);
  });
});
