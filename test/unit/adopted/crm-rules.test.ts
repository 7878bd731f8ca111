/** The checks, commands and losses of a join and a removal with crmsh. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parseCrmFacts, type CrmFacts } from '../../../electron/host/drivers/pacemaker/crm/facts.ts';
import * as rules from '../../../electron/host/drivers/pacemaker/crm/join-rules.ts';
import { findRemovalProblems } from '../../../electron/host/drivers/pacemaker/crm/removal-rules.ts';
import * as settings from '../../../electron/host/drivers/pacemaker/crm/settings.ts';
import { chooseTool } from '../../../electron/host/read-host/cluster-tool.ts';

/** Shortened from the output of crm-facts.sh on Debian 13 after `crm cluster init`. Later lines override earlier ones. */
const host = (name: string, ...more: string[]): CrmFacts =>
  parseCrmFacts(
    name,
    `hostname ${name}
version 5.0.0
sh-has-arrays yes
hacluster-home /var/lib/pacemaker
hacluster-password yes
active pacemaker
core-hosts root@hp1, root@hp2
csync2-path /etc/csync2.cfg
csync2-file yes
${more.join('\n')}`,
  );

const CSYNC2 = ['active csync2.socket', 'csync2-configured yes'];
const VERSION_4 = ['version 4.4.1', ...CSYNC2];

function conf({ count = 2, quorum = '', totem = '', address = (id: number) => `ring0_addr: 10.0.0.${id}` } = {}) {
  const nodes = [1, 2, 3].slice(0, count).map((id) => `node {\n${address(id)}\nname: hp${id}\nnodeid: ${id}\n}`);
  return `totem {\nversion: 2\n${totem}\n}\nnodelist {\n${nodes.join('\n')}\n}\nquorum {\nprovider: corosync_votequorum\n${quorum}\n}\n`;
}

const qdevice = (tls: string): string => conf({ quorum: `device {\nmodel: net\nnet {\nhost: qnetd\n${tls}\n}\n}` });

const pairs = (values: Record<string, string>): string =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`)
    .join('');

const readCib = (properties = {}, device = {}, defaults = {}): settings.Setting[] =>
  settings.readSettings(`<cib><configuration>
<crm_config><cluster_property_set>${pairs(properties)}</cluster_property_set></crm_config>
<resources><primitive id="power" class="stonith" type="fence_lab"><instance_attributes>${pairs(device)}</instance_attributes></primitive></resources>
<rsc_defaults><meta_attributes>${pairs(defaults)}</meta_attributes></rsc_defaults></configuration></cib>`);

const joining = (crm = host('hp3'), linkAddresses = ['10.0.0.3']): rules.JoiningHost => ({
  crm,
  linkAddresses,
  interfaces: ['10.0.0.3', '10.0.1.3'].map((address) => ({ interface: 'eth0', address, prefix: 24 })),
});

const joinFacts = ({ seed = host('hp1'), ...rest }: Partial<rules.JoinFacts>): rules.JoinFacts => ({
  conf: conf(),
  settings: readCib(),
  seed,
  members: [seed, host('hp2')],
  offline: [],
  joining: [joining()],
  ...rest,
});

describe('a join with crmsh', () => {
  test('crmsh manages only a cluster that it has set up, and in which its join works', () => {
    const choose = (...signs: string[]) => chooseTool('pacemaker', [signs, signs]);
    assert.deepEqual(
      [choose('crm'), choose('crm', 'crm-key'), choose('crm', 'crm-key', 'too-old-crm'), choose('crm', 'pcs')],
      [null, 'crm', null, 'pcs'],
    );
  });

  test('crmsh 5 gets addresses, and crmsh 4 gets NICs', () => {
    assert.equal(rules.buildJoinCommand(host('hp1'), joining()), 'crm cluster join -y -c hp1 -i 10.0.0.3');
    assert.equal(rules.buildJoinCommand(host('hp1', ...VERSION_4), joining()), 'crm cluster join -y -c hp1 -i eth0');
  });

  const old = { seed: host('hp1', ...VERSION_4), joining: [joining(host('hp3', 'version 4.4.1'))] };

  test('an ordinary join passes, also before crmsh is installed on the host', () => {
    for (const facts of [{}, old, { joining: [joining(host('hp3', 'version '))] }])
      assert.equal(rules.checkJoin(joinFacts(facts)).state, 'pass');
  });

  const refusals: [Partial<rules.JoinFacts>, RegExp][] = [
    [{ offline: ['hp2'] }, /hp2 must be online or removed first\. The Health panel/],
    [{ seed: host('hp1', 'locked yes') }, /Another crm command/],
    [{ seed: host('hp1', 'core-hosts alice@hp1, alice@hp2') }, /logs in as alice@hp1 and alice@hp2/],
    [{ seed: host('hp1', 'no-ssh yes') }, /core.no_ssh forbids on hp1/],
    [{ seed: host('hp1', 'unresolved hp3') }, /hp1 cannot resolve hp3/],
    [{ seed: host('hp1', 'hostname hp1.example.com') }, /host name of hp1 is hp1.example.com/],
    [{ seed: host('hp1', 'active csync2.socket') }, /lacks csync2.cfg/],
    [{ joining: [joining(host('hp3', 'sh-has-arrays no'))] }, /a different shell on hp3/],
    [{ joining: old.joining }, /hp3 has crmsh 4, and hp1 has crmsh 5/],
    [{ joining: [joining(host('hp3'), ['10.0.0.3', '10.0.1.3'])] }, /separate NIC/],
    [{ conf: conf({ address: (id) => `ring1_addr: 10.0.0.${id}` }) }, /cluster has link 1/],
    [{ conf: conf({ totem: 'keyfile: /etc/key' }) }, /cluster uses \/etc\/key/],
    [{ conf: conf({ quorum: 'expected_votes: 2' }) }, /does not update expected_votes/],
    [{ conf: qdevice('tls: on') }, /No node has the QDevice certificates/],
    [{ ...old, seed: host('hp1', 'version 4.4.1') }, /needs csync2/],
    [{ ...old, conf: conf({ totem: 'rrp_mode: passive' }) }, /two addresses/],
    [{ ...old, joining: [joining(host('hp3', 'version 4.4.1'), ['10.0.1.3'])] }, /first address of a NIC/],
  ];
  for (const [facts, reason] of refusals)
    test(`it is refused: ${reason.source}`, () => {
      const { detail, state } = rules.checkJoin(joinFacts(facts));
      assert.equal(state, 'fail');
      assert.match(detail, reason);
    });

  test('the app copies the QDevice certificates where crmsh would not', () => {
    const sources = ['tls: on', 'tls: required', '', 'tls: off'].map((tls) =>
      rules.findCertificateSource(qdevice(tls)),
    );
    assert.deepEqual(sources, ['crm', 'copy', 'copy', null]);
    const seeds = [host('hp1'), host('hp2', 'qnetd-certificate old'), host('hp3', 'qnetd-certificate qnetd')];
    assert.deepEqual(
      seeds.map((seed) => rules.canSeed(qdevice('tls: on'), seed)),
      [false, false, true],
    );
  });

  test('the losses name the files that differ, and with csync2 also those of members', () => {
    const files = (lvm: string) => [`digest /etc/lvm/lvm.conf ${lvm}`, 'digest /etc/multipath.conf same'];
    const describeWith = (...more: string[]): string =>
      rules
        .describeJoinLosses(
          joinFacts({
            seed: host('hp1', ...files('a'), 'digest /etc/drbd.d a', ...more),
            members: [host('hp2', ...files('b'))],
            joining: [joining(host('hp3', ...files('c'), 'hacluster-password no'))],
            settings: readCib({ 'no-quorum-policy': 'ignore' }),
          }),
          conf({ count: 3 }),
        )
        .join('\n');
    assert.match(
      describeWith(),
      /On hp3, crmsh replaces \/etc\/lvm\/lvm.conf with[^]*random password[^]*not copy the files in \/etc\/drbd.d[^]*no-quorum-policy/,
    );
    assert.doesNotMatch(describeWith(), /On hp2|multipath/);
    assert.match(describeWith(...CSYNC2), /enables and starts csync2.socket[^]*On hp2, crmsh replaces \/etc\/lvm/);
  });
});

describe('the fencing delays of crmsh', () => {
  const predict = (cib: settings.Setting[], isPair: boolean): string =>
    settings.describeChanges(settings.predictFenceDelays(cib, isPair));
  const pair = readCib({ 'priority-fencing-delay': '60' }, { pcmk_delay_max: '30s' }, { priority: '1' });

  test('two nodes get them, and higher values stay', () => {
    assert.equal(
      predict(readCib(), true),
      'priority-fencing-delay not set → 60, the resource default priority not set → 1, pcmk_delay_max of power not set → 30s',
    );
    assert.equal(
      predict(readCib({ 'priority-fencing-delay': '2min' }, { pcmk_delay_max: '45' }, { priority: '5' }), true),
      '',
    );
  });

  test('other clusters lose them, and a rollback restores them', () => {
    assert.equal(predict(readCib(), false), '');
    assert.equal(
      predict(pair, false),
      'priority-fencing-delay 60 → 0, the resource default priority 1 → 0, pcmk_delay_max of power 30s → not set',
    );
    const changed = readCib({ 'priority-fencing-delay': '60', 'stonith-timeout': '71' }, {}, { priority: '1' });
    assert.deepEqual(settings.findChanges(changed, pair).map(settings.toCommand), [
      'crm_attribute --type crm_config --name stonith-timeout --delete',
      'crm_resource --resource power --set-parameter pcmk_delay_max --parameter-value 30s',
    ]);
  });

  test('a rollback also restores the properties that crmsh 5.1 has replaced by their fencing-* names', () => {
    const changed = readCib({ 'fencing-timeout': '119', 'fencing-watchdog-timeout': '70' });
    assert.deepEqual(settings.findChanges(changed, readCib({ 'stonith-timeout': '60' })).map(settings.toCommand), [
      'crm_attribute --type crm_config --name stonith-timeout --update 60',
      'crm_attribute --type crm_config --name fencing-timeout --delete',
      'crm_attribute --type crm_config --name fencing-watchdog-timeout --delete',
    ]);
  });
});

describe('a removal with crmsh', () => {
  const findProblems = (
    facts: Partial<Parameters<typeof findRemovalProblems>[0]>,
    crm: CrmFacts | null = host('hp2'),
  ) =>
    findRemovalProblems({
      conf: conf({ count: 3 }),
      runner: host('hp1'),
      others: [host('hp3')],
      offline: [],
      leaving: [{ nodeId: 2, name: 'hp2', crm }],
      ...facts,
    }).join(' ');
  const withHosts = (...lines: string[]) => ({
    runner: host('hp1', ...CSYNC2, ...lines.map((line) => `csync2-line ${line}`)),
  });

  test('crmsh removes an online node', () => {
    assert.equal(findProblems({}), '');
    assert.equal(findProblems(withHosts('host hp1;', '\thost hp2;')), '');
    assert.equal(findProblems({ conf: conf({ count: 3, address: (id) => `ring0_addr: hp${id}` }) }), '');
  });

  test('it is not used where it would fail halfway, or damage the list of csync2', () => {
    assert.match(findProblems({}, null), /only a node that is online/);
    assert.match(findProblems({ offline: ['hp3'] }), /including hp3/);
    assert.match(findProblems(withHosts('host hp2;', 'host hp20;')), /also delete "host hp20;" from/);
    assert.match(findProblems({ runner: host('hp1', 'csync2-file no') }), /hp1 has no \/etc\/csync2.cfg/);
    assert.match(findProblems({}, host('hp2', 'sbd yes')), /reset the sbd configuration/);
    assert.match(findProblems({ conf: conf({ count: 3, address: (id) => `ring0_addr: hp${id}-ha` }) }), /ring0_addr/);
  });
});
