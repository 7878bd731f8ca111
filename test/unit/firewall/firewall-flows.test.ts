/** Tests which flows between nodes the files of a firewall block, and what the editor says of it. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { applyEdits, newConf, setValue, withDevice } from '../../../agent/core/conf/index.ts';
import { diagnoseFirewall } from '../../../agent/core/firewall/conf/index.ts';
import { flowWords, lostNames, proxmoxFlows } from '../../../agent/core/firewall/rules/flows.ts';
import { findInterruptedLinks, warnOfInterruption } from '../../../agent/core/firewall/rules/interrupted-links.ts';
import { judgeFiles } from '../../../agent/core/firewall/rules/judge-files.ts';
import { blockedByFiles, plansOf, shadowedGiven } from '../../../agent/core/firewall/rules/shadowed-given.ts';
import { usualSurroundings } from '../../../agent/core/firewall/rules/surroundings.ts';

const IDS = [1, 2, 3];
const CONF = newConf({
  clusterName: 'virt',
  transport: 'knet',
  secauth: 'on',
  nodes: IDS.map((nodeId) => ({
    name: `pve${nodeId}`,
    nodeId,
    votes: 1,
    addresses: [0, 1].map((link) => ({ link, address: `10.0.${link}.${nodeId}` })),
  })),
});
const around = usualSurroundings({
  nodes: IDS.flatMap((id) => [`10.0.0.${id}`, `10.0.1.${id}`]),
  localNetwork: ['10.0.0.0/24'],
});
const rules = (...lines: readonly string[]): string => `[OPTIONS]\nenable: 1\n[RULES]\n${lines.join('\n')}\n`;
const NO_WAY_OUT = '[OPTIONS]\nenable: 1\npolicy_out: DROP\n';

function blocked(cluster: string, { conf = CONF, datacenter = '', ofPve2 = '' } = {}) {
  const addresses = new Map(IDS.map((id) => [`pve${id}`, [`10.0.0.${id}`, `10.0.9.${id}`]]));
  const named = IDS.map((id) => ({ node: `pve${id}`, address: `10.0.0.${id}` }));
  return blockedByFiles(proxmoxFlows({ conf, datacenter, resolved: [], addresses }, named), (node) => ({
    texts: { cluster, host: node === 'pve2' ? ofPve2 : '' },
    around,
  }));
}
const purposes = (...asked: Parameters<typeof blocked>): string[] => [
  ...new Set(blocked(...asked).map(({ flow }) => flow.purpose)),
];
const warnings = (cluster: string) =>
  shadowedGiven({
    texts: { cluster, host: '' },
    file: 'cluster.fw',
    around,
    proxmox: { node: null, blocked: blocked(cluster) },
  });

const LINK_0 = 'cluster link 0';
const LINK_1 = 'cluster link 1';
const SSH = 'SSH and migration';
const API = 'the Proxmox VE API';

describe('the flows between nodes of Proxmox VE', () => {
  test('are blocked by rules that come before the given ones', () => {
    assert.deepEqual(purposes(rules('IN SSH(ACCEPT)', 'IN DROP', 'OUT DROP')), [LINK_0, LINK_1, SSH, API]);
    assert.deepEqual(purposes(rules('IN SSH(ACCEPT) -source 192.0.2.7', 'IN DROP')), [SSH, API]);
    assert.deepEqual(purposes(rules('OUT DROP -p udp -sport 5406')), [LINK_1]);
    assert.deepEqual(purposes(rules('IN DROP').replace('enable: 1', 'enable: 0')), []);
  });

  test('include link 1 of knet, which has no given rule and lives while both ends may send', () => {
    assert.deepEqual(purposes(rules()), []);
    assert.deepEqual(purposes(NO_WAY_OUT), [LINK_1]);
    const udpu = { conf: setValue(CONF, 'totem', 'transport', 'udpu') };
    assert.deepEqual(purposes(rules('IN DROP -p udp')), []);
    assert.deepEqual(purposes(rules('IN DROP -p udp'), udpu), [LINK_0, LINK_1]);
  });

  test('include the QDevice and the network of migration', () => {
    assert.deepEqual(purposes(NO_WAY_OUT, { conf: withDevice(CONF, '10.0.0.9') }), [LINK_1, 'the QDevice']);
    const datacenter = 'migration: insecure,network=10.0.9.0/24\n';
    assert.equal(
      flowWords(blocked(rules(), { datacenter }).map(({ flow }) => flow)),
      'migration (tcp port 22) and migration (tcp port 60000 to 60050) between pve1, pve2 and pve3',
    );
  });

  test('include the network of replication', () => {
    const words = (datacenter: string): string => flowWords(blocked(rules(), { datacenter }).map(({ flow }) => flow));
    assert.equal(words(' replication: network=10.0.9.0/24'), 'replication (tcp port 22) between pve1, pve2 and pve3');
    assert.match(
      words('replication: insecure\nmigration: network=10.0.9.0/24'),
      /replication \(tcp port 60000 to 60050\)/,
    );
    assert.equal(words('replication: insecure'), '');
  });

  test('meet other given rules on a node with the nftables firewall', () => {
    const conf = setValue(CONF, 'totem', 'transport', 'udpu');
    const toPve2 = (cluster: string, ofPve2: string): string[] => [
      ...new Set(
        blocked(cluster, { conf, ofPve2 }).flatMap(({ flow, refusals }) =>
          refusals.some(({ node }) => node === 'pve2') ? flow.purpose : [],
        ),
      ),
    ];
    const nftables = '[OPTIONS]\nnftables: 1\n';
    assert.deepEqual(toPve2(rules('IN DROP'), ''), [LINK_0, LINK_1, SSH, API]);
    assert.deepEqual(toPve2(rules('IN DROP'), nftables), []);
    assert.deepEqual(toPve2(NO_WAY_OUT, nftables), [LINK_0, LINK_1, SSH, API]);
    const passes = (port: number): boolean => {
      const from = { node: null, address: '10.0.7.1' };
      const to = { node: 'pve2', address: '10.0.7.2' };
      const files = { texts: { cluster: rules(), host: nftables }, around };
      return blockedByFiles([{ purpose: 'a link', from, to, protocol: 'udp', port }], () => files).length === 0;
    };
    assert.deepEqual([5404, 5405, 5412, 5413].map(passes), [false, true, true, false]);
  });

  test('are blocked by the file of one node', () => {
    const found = blocked(rules(), { ofPve2: '[RULES]\nIN SSH(REJECT)\n' });
    assert.equal(flowWords(found.map(({ flow }) => flow)), `${SSH} (tcp port 22) from pve1 and pve3 to pve2`);
  });

  test('do not count as blocked where the files do not tell', () => {
    assert.deepEqual(purposes(rules('IN ACCEPT -i vmbr0', 'IN DROP')), []);
    assert.deepEqual(purposes(rules('IN ACCEPT -source +sdn/inner-all', 'IN DROP')), []);
  });
});

describe('enabling the firewall of Proxmox VE', () => {
  const flows = proxmoxFlows({ conf: CONF, datacenter: '', resolved: [], addresses: new Map() }, []);
  const filesWith = (cluster: string, host: string) => () => ({ texts: { cluster, host }, around });
  const warningsOf = (before: string, after: string, host = '') =>
    warnOfInterruption(
      findInterruptedLinks(flows, plansOf(filesWith(before, host)), plansOf(filesWith(after, host))),
      after,
    );

  test('is announced as an interruption of link 1, and the fix avoids it', () => {
    const [found, ...more] = warningsOf('', rules());
    assert.deepEqual([found?.line, more], [2, []]);
    assert.match(found?.why ?? '', /take cluster link 1 \(udp port 5406\) between pve1, pve2 and pve3 down for a few/);
    const fixed = applyEdits(rules(), found?.fix?.edits ?? []);
    assert.match(fixed, /^IN ACCEPT -source 10\.0\.1\.1,10\.0\.1\.2,10\.0\.1\.3 -p udp -dport 5406 /m);
    assert.deepEqual(warningsOf('', fixed), []);
  });

  test('says so in the trial too', () => {
    const files = { before: filesWith('', ''), after: filesWith(rules(), '') };
    assert.match(judgeFiles({ needed: flows, open: [], silent: [] }, [], files).warnings.join(), /cluster link 1/);
  });

  test('has no fix in cluster.fw against a rule of a node', () => {
    const [found] = warningsOf('', rules(), '[RULES]\nIN DROP -p udp\n');
    assert.match(found?.why ?? '', /cluster link 0 .* and cluster link 1 .* at the top of host\.fw/);
    assert.equal(found?.fix, null);
  });

  test('is not announced for a firewall that is on, for nftables, or for a link that stays down', () => {
    assert.deepEqual(warningsOf(rules(), rules('IN SSH(ACCEPT)')), []);
    assert.deepEqual(warningsOf('', rules(), '[OPTIONS]\nnftables: 1\n'), []);
    assert.deepEqual(warningsOf('', NO_WAY_OUT), []);
  });
});

describe('the editor', () => {
  test('warns at the line that cuts the nodes off, and its fix lets them through', () => {
    for (const [first, line] of [
      [rules('IN SSH(ACCEPT)', 'IN DROP', 'OUT DROP'), 5],
      [NO_WAY_OUT, 3],
    ] as const) {
      assert.ok(warnings(first).some((one) => one.rule === 'cuts-nodes' && one.line === line));
      let text = first;
      for (let turn = 0; turn < 4; turn += 1)
        text = applyEdits(text, warnings(text).find(({ fix }) => fix !== null)?.fix?.edits ?? []);
      assert.deepEqual(purposes(text), [], text);
      assert.deepEqual(diagnoseFirewall(text, { file: 'cluster.fw', cluster: text, onProxmox: true }), []);
    }
  });

  test('names the GROUP line of a rule that shadows a given one', () => {
    const [found, ...more] = warnings(`${rules('GROUP shut')}[group shut]\nIN DROP -p tcp -dport 3128\n`);
    assert.deepEqual([found?.line, found?.rule, more], [4, 'shadows-given', []]);
    assert.match(found?.why ?? '', /tcp port 3128 from 10\.0\.0\.0\/24/);
  });

  test('warns on our own nodes too, unless SSH is allowed for some above', () => {
    const lines = (cluster: string): number[] =>
      shadowedGiven({ texts: { cluster, host: '' }, file: 'cluster.fw', around }).map(({ line }) => line);
    assert.deepEqual(lines(rules('IN DROP')), [4]);
    assert.deepEqual(lines(rules('IN SSH(ACCEPT) -source 192.0.2.7', 'IN SSH(DROP)')), []);
    assert.deepEqual(lines(`${rules('IN SSH(DROP)')}[IPSET management]\n192.0.2.7\n`), [4]);
  });

  test('does not call an option of Proxmox VE useless on Proxmox VE', () => {
    const count = (onProxmox: boolean): number =>
      diagnoseFirewall('[OPTIONS]\nebtables: 1\n', { file: 'cluster.fw', cluster: '', onProxmox }).length;
    assert.deepEqual([count(false), count(true)], [1, 0]);
  });
});

test('a name is lost when it had an address, also when its resolver gives no answer', () => {
  const before = [
    { name: 'a', addresses: ['10.0.0.1'] },
    { name: 'b', addresses: [] },
  ];
  assert.deepEqual([lostNames(before, []), lostNames(before, before)], [['a'], []]);
});
