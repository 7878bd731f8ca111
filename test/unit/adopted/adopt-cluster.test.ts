/** An adopted cluster as a picture: reports from answers, findings by comparison, plans. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { cmapOf, removeNode, rrpToKnet, setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { managerOfHost, isCorosyncHost } from '../../../agent/core/health/observation/host-state.ts';

import { statusOf } from '../../../agent/core/health/observation/observation.ts';
import { adoptedCluster } from '../../../electron/host/read-host/adopted-cluster.ts';
import { planAdopted } from '../../../electron/host/drivers/adopted/plan.ts';
import { whyNotChanged, type Survey } from '../../../electron/host/drivers/adopted/survey.ts';
import { whyNotRemoved } from '../../../electron/host/drivers/proxmox/removal-rules.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { toReading, type HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { conf, digest, facts, NAMES, NO_SUCH_FILE, observe, recorded, reportOf, said } from './recorded-cluster.ts';

function adopted(nodes: readonly { readonly name: string; readonly facts: HostReading; readonly live?: boolean }[]) {
  const asked = nodes.map(({ name, facts: own, live = true }) => ({ hostId: `host-${name}`, name, facts: own, live }));
  const reporters = asked.map(({ hostId, facts: own, live }) => reportOf(hostId, own, live));
  const view = clusterView('payroll', 'payroll', reporters, [], null, 0);
  assert.ok(view !== null);
  const cluster = adoptedCluster(asked, view.members);
  assert.ok(cluster !== null);
  return { view, cluster };
}

const FINDINGS = (nodes: Parameters<typeof adopted>[0]): string[] =>
  adopted(nodes).view.findings.map(({ message }) => message);

describe('a host without an agent', () => {
  test('reports as an agent would: members, votes, ring id, links', () => {
    const { view } = adopted([{ name: 'db1', facts: facts('db1') }]);
    assert.equal(view.summary, 'Quorate: 3 of 3 votes, 2 needed.');
    assert.equal(view.ringId, '1.d');
    assert.deepEqual(
      view.members.map(({ name, state }) => [name, state]),
      NAMES.map((name) => [name, 'member']),
    );
    assert.deepEqual(
      view.links.map(({ peer, connected }) => [peer, connected]),
      [
        [2, true],
        [3, true],
      ],
    );
  });
  test('on udpu has a link to every other node, though Corosync prints another one’s address as its own', () => {
    const udpu = facts('db1', { stats: said(''), links: said(recorded('udpu.cfg-s')) });
    assert.deepEqual(
      statusOf(udpu.observation)?.links.map(({ peer }) => peer),
      [2, 3],
    );
  });
  test('without Corosync and without its file is none', () => {
    assert.equal(isCorosyncHost(observe({}).observation), false);
  });
  test('with the file that Debian ships belongs to no cluster', () => {
    const shipped = conf.replaceAll(/10\.243\.114\.\d/g, '127.0.0.1');
    assert.equal(statusOf(observe({ system: 'db1', conf: shipped }).observation), null);
  });
  test('whose Corosync has stopped says so, and knows itself by its address', () => {
    const gone = {
      cmap: said('Failed', 1),
      stats: said('', 1),
      quorum: said('Cannot initialize', 1),
      links: null,
      running: said(''),
    };
    const engine = statusOf(facts('db1', gone).observation);
    assert.deepEqual([engine?.state.kind, engine?.localNode], ['down', 1]);
    assert.match(FINDINGS([{ name: 'db1', facts: facts('db1', gone) }])[0] ?? '', /Corosync is not running on db1/);
  });
  test('whose file has lost a brace, or is empty or missing, stays in its cluster and gets a finding', () => {
    const stopped = { cmap: said('Failed', 1), quorum: said('Cannot initialize', 1), running: said('') };
    const nodes = NAMES.map((name, index) => `<node id="${index + 1}" uname="${name}"/>`).join('\n');
    const cib = said(`<nvpair id="a" name="cluster-name" value="payroll"/>\n${nodes}`);
    for (const [answers, message] of [
      [{ conf: said(conf.replace('}\n', '')) }, /corosync.conf on db1 has a syntax error in line \d+/],
      [{ conf: said(''), cib }, /corosync.conf on db1 is empty/],
      [{ conf: NO_SUCH_FILE, cib }, /corosync.conf on db1 is missing/],
    ] as const) {
      const own = facts('db1', { ...stopped, ...answers });
      const engine = statusOf(own.observation);
      assert.deepEqual([engine?.clusterName, engine?.members.map(({ name }) => name)], ['payroll', NAMES]);
      assert.match(FINDINGS([{ name: 'db1', facts: own }]).join(), message);
    }
  });
  test('that answers in part shows that part, and says what is missing', () => {
    const partly = facts('db1', { stats: { kind: 'late' }, links: { kind: 'missing' } });
    const { view } = adopted([{ name: 'db1', facts: partly }]);
    assert.equal(view.quorum.quorate, true);
    const gap = view.findings.find(({ id, nodes }) => id === 'gaps' && nodes.join() === 'db1')?.message ?? '';
    assert.match(gap, /statistics .*timed out/);
    assert.match(gap, /corosync-cfgtool\): the command is not installed/);
  });
});

describe('what is said of an adopted cluster', () => {
  test('a whole ring that keeps sending its messages again is no "All nodes are online", and one burst is', () => {
    const headlineAfter = (...counts: number[]): string => {
      let last: HostReading | undefined;
      for (const [index, count] of counts.entries()) {
        const stats = said(recorded('knet.stats').replace(/(mcast_retx \(u64\) =) 0/, `$1 ${count}`));
        last = facts('db1', { stats, now: said(`1700000000\n${1000 + 3 * index} 3\n`) }, last, 3000 * index);
      }
      return adopted([{ name: 'db1', facts: last ?? assert.fail() }]).view.health.headline;
    };
    assert.match(headlineAfter(0, 40, 70), /^The cluster keeps retransmitting messages/);
    assert.match(headlineAfter(0, 400, 400), /^All nodes are online/);
  });
  test('nothing of a node that was removed and is off', () => {
    const removed = removeNode(conf, 3);
    assert.ok(removed.ok);
    const smaller = said(setConfigVersion(removed.value, 2));
    const cmap = said(recorded('knet.cmap').replace(/^nodelist\.node\.2\..*\n/gm, ''));
    const two = { conf: smaller, cmap, quorum: said(recorded('knet-two.quorum-s')) };
    const staying = { name: 'db1', facts: facts('db1', two) };
    const gone = { name: 'db3', facts: facts('db3'), live: false };
    assert.doesNotMatch(FINDINGS([staying, gone]).join(' '), /db3/);
  });
  const three = (change: (name: string) => HostReading) => NAMES.map((name) => ({ name, facts: change(name) }));
  test('nothing, when all is as it should be', () => assert.deepEqual(FINDINGS(three(facts)), []));
  test('files that differ at one version', () => {
    const other = said(setValue(conf, 'totem', 'token', '9000'));
    const found = FINDINGS(three((name) => facts(name, name === 'db3' ? { conf: other } : {})));
    assert.ok(
      found.includes('db3 has a different corosync.conf than db1 and db2: both are version 1.'),
      found.join('\n'),
    );
  });
  test('an address that its node does not have, and not a fault of the network', () => {
    const moved = conf.replace('ring0_addr: 10.243.114.1\n', 'ring0_addr: 10.243.114.11\n');
    const stats = recorded('knet.stats').replace(/(node2\.link0\.connected .* = )1/, '$10');
    const cmap = said(
      recorded('knet.cmap').replace('ring0_addr (str) = 10.243.114.1\n', 'ring0_addr (str) = 10.243.114.11\n'),
    );
    // Without its address, db1 reaches neither peer on that link.
    const alone = said(stats.replace(/(node3\.link0\.connected .* = )1/, '$10'));
    const found = FINDINGS([{ name: 'db1', facts: facts('db1', { conf: said(moved), cmap, stats: alone }) }]);
    assert.equal(found[0], 'corosync.conf lists 10.243.114.11 for db1 on link 0, but db1 does not have that address.');
    assert.doesNotMatch(found.join(' '), /Link 0 /);
    const [down] = FINDINGS([{ name: 'db1', facts: facts('db1', { stats: said(stats) }) }]);
    assert.equal(down, 'Link 0 is down on db2.', 'db1 reaches db3 on it');
  });
  test('an interface that is down, and not a missing address', () => {
    const addresses = said('3: eth1    inet 192.0.2.1/24 scope global eth1\n');
    const findWith = (flags: readonly string[]): string | undefined => {
      const eth0 = { ifname: 'eth0', flags, addr_info: [{ local: '10.243.114.1', scope: 'global' }] };
      return FINDINGS([{ name: 'db1', facts: facts('db1', { addresses, cabling: said(JSON.stringify([eth0])) }) }])[0];
    };
    assert.equal(findWith([]), 'The interface eth0 on db1 is down, so link 0 cannot use 10.243.114.1.');
    // This cabling was read before the address was removed.
    assert.match(findWith(['UP', 'LOWER_UP']) ?? '', /does not have that address/);
  });
  test('a file that lies on the disk and was never loaded', () => {
    const newer = said(setConfigVersion(conf, 2));
    const found = FINDINGS(three((name) => facts(name, { conf: newer })));
    assert.ok(
      found.includes('Corosync on db2 is running version 1, but the file on disk is version 2.'),
      found.join('\n'),
    );
  });
  test('mixed versions within one release are a note; of two releases nothing is changed', () => {
    const version = (text: string) => said(`Corosync Cluster Engine, version '${text}'`);
    const near = three((name) => facts(name, name === 'db3' ? { 'corosync-version': version('3.1.8') } : {}));
    assert.match(FINDINGS(near)[0] ?? '', /different Corosync versions: 3\.1\.7 on db1 and db2 and 3\.1\.8 on db3/);
    const far = three((name) => facts(name, name === 'db3' ? { 'corosync-version': version('2.4.5') } : {}));
    assert.match(FINDINGS(far)[0] ?? '', /releases are incompatible/);
    assert.match(adopted(far).cluster.readOnly ?? '', /different releases/);
  });
  test('nodes that are in the nodelist and no host are offered', () => {
    const { cluster } = adopted([{ name: 'db1', facts: facts('db1') }]);
    assert.deepEqual(
      cluster.offers.map(({ name, address }) => [name, address]),
      [
        ['db2', '10.243.114.2'],
        ['db3', '10.243.114.3'],
      ],
    );
  });
  test('Corosync 2 is read-only, also when only its package tells the version', () => {
    const byProgram = { 'corosync-version': said("Corosync Cluster Engine, version '2.4.6'") };
    const byPackage = (version: string) => ({
      'corosync-version': null,
      packages: said(`corosync ${version} installed\n`),
    });
    for (const more of [byProgram, byPackage('2.4.6-150300.12.10.1'), byPackage('1:2.4.4-3')]) {
      const own = facts('db1', more);
      const { cluster, view } = adopted([{ name: 'db1', facts: own }]);
      assert.match(cluster.readOnly ?? '', /runs Corosync 2, so it is read-only.* Use pcs or crmsh/);
      assert.equal(cluster.dialect, 'corosync2');
      // An apply, a join and a removal all begin with this.
      const survey = {
        view,
        manager: managerOfHost(own.observation),
        status: statusOf(own.observation),
        nodes: [{ name: 'db1', facts: own }],
      };
      assert.equal(whyNotChanged(survey as unknown as Survey), cluster.readOnly);
    }
  });
  test('a change is refused after a reload without the quorum provider, and the refusal leads to the repair', () => {
    const refusalWith = (cmap: string): string | null => {
      const nodes = NAMES.map((name) => ({ name, facts: facts(name, name === 'db2' ? { cmap: said(cmap) } : {}) }));
      const manager = 'plain' as const;
      const status = statusOf(facts('db1').observation);
      const survey = { manager, status, nodes: nodes.map((node, index) => ({ ...node, nodeId: index + 1 })) };
      return whyNotChanged(survey as unknown as Survey);
    };
    assert.equal(refusalWith(recorded('knet.cmap')), null);
    const refusal = refusalWith(recorded('knet.cmap').replace(/^quorum\.provider .*\n/m, ''));
    assert.match(refusal ?? '', /db2 has reloaded a file without a quorum provider.*repair/);
  });
  test('a host that is off and last ran Corosync 2 does not make a cluster read-only', () => {
    const old = facts('db2', { 'corosync-version': said("Corosync Cluster Engine, version '2.4.6'") });
    const { cluster } = adopted([
      { name: 'db1', facts: facts('db1') },
      { name: 'db2', facts: old, live: false },
    ]);
    assert.equal(cluster.readOnly, undefined);
  });
  test('Corosync 1 is shown and not changed', () => {
    const old = facts('db1', { 'corosync-version': said("Corosync Cluster Engine, version '1.4.8'") });
    const { cluster } = adopted([{ name: 'db1', facts: old }]);
    assert.equal(cluster.dialect, 'corosync2');
    assert.match(cluster.readOnly ?? '', /this cluster is read-only here/);
  });
});

describe('a node of Proxmox VE', () => {
  const PVE = {
    'pve-version': said('pve-manager/8.2.4/faa83925c9641325 (running kernel: 6.8.8-2-pve)\n'),
    packages: said('corosync 3.1.7-pve3 install ok installed\npve-cluster 8.0.7 install ok installed\n'),
    running: said('corosync\npmxcfs\n'),
    'tree-mount': said('/dev/fuse /etc/pve fuse rw,nosuid,nodev,relatime 0 0\n'),
    'tree-conf': said(conf),
  };
  test('is known as one, with its versions, and its tree’s file is the cluster’s', () => {
    const { cluster, view } = adopted([{ name: 'db1', facts: facts('db1', PVE) }]);
    assert.deepEqual([view.facts.hasFiles, view.facts.deciding], [true, 'corosync']);
    assert.equal(adopted([{ name: 'db1', facts: facts('db1') }]).view.facts.hasFiles, false);
    assert.equal(cluster.manager, 'proxmox');
  });
  test('whose pve-cluster has stopped is loud, with how to start it', () => {
    const own = facts('db1', { ...PVE, 'tree-mount': said('', 1), 'tree-conf': said('', 1) });
    const { view } = adopted([{ name: 'db1', facts: own }]);
    assert.deepEqual(view.members[0]?.trouble, {
      part: 'files',
      reason: 'pve-cluster is not running.',
    });
    const [first] = view.findings;
    assert.deepEqual([first?.id, first?.nodes, first?.severity], ['no-tree', ['db1'], 'error']);
    assert.equal(first?.remedy?.commands?.at(-1), 'systemctl start pve-cluster');
  });
  test('whose own file lags behind the tree’s is named', () => {
    const own = { ...PVE, 'tree-conf': said(setConfigVersion(conf, 5)) };
    const found = FINDINGS([{ name: 'db1', facts: facts('db1', own) }]);
    assert.ok(
      found.includes('On db1 /etc/corosync/corosync.conf is older than /etc/pve/corosync.conf (version 1 and 5).'),
      found.join('\n'),
    );
  });
});

describe('a change of an adopted cluster', () => {
  const survey = (own: HostReading, present = conf) => {
    const status = statusOf(own.observation);
    assert.ok(status !== null);
    const nodes = NAMES.map((name, index) => ({
      name,
      nodeId: index + 1,
      facts: toReading({ ...own.observation, addresses: facts(name).observation.addresses }),
    }));
    return { manager: managerOfHost(own.observation), nodes, status, present };
  };
  const wanted = (text: string) => ({ text, baseDigest: digest(conf), editedMs: null });
  test('is planned by the rules of the agent: version raised, effect named', () => {
    const plan = planAdopted(survey(facts('db1')), wanted(setValue(conf, 'totem', 'token', '9000')), [], digest);
    assert.ok(plan.ok);
    assert.deepEqual([plan.value.method, plan.value.version], ['reload', 2]);
  });
  test('says before it is applied that an edit by hand waits for a restart of Corosync', () => {
    const present = setValue(conf, 'totem', 'ip_version', 'ipv4');
    const edit = { ...wanted(setValue(present, 'totem', 'token', '9000')), baseDigest: digest(present) };
    const plan = planAdopted(survey(facts('db1'), present), edit, [], digest);
    assert.ok(plan.ok);
    assert.equal(plan.value.method, 'whole-restart');
    assert.match(plan.value.warnings.join(' '), /wait(s|ing) for Corosync to be restarted on db1, db2 and db3/);
  });
  test('that restarts Corosync under Pacemaker says what becomes of the resources', () => {
    const own = facts('db1', { running: said('corosync\npacemakerd\n') });
    const plan = planAdopted(survey(own), wanted(setValue(conf, 'quorum', 'auto_tie_breaker', '1')), [], digest);
    assert.ok(plan.ok);
    assert.match(plan.value.warnings.join(' '), /maintenance mode/);
  });
  test('of Proxmox VE waits for nodes that are off, and renames none', () => {
    const own = survey(facts('db1'));
    const proxmox = { ...own, manager: 'proxmox' as const };
    const [first, ...others] = own.status.members;
    assert.ok(first !== undefined);
    const status = { ...own.status, members: [...others, { ...first, state: 'absent' as const }] };
    const token = wanted(setValue(conf, 'totem', 'token', '9000'));
    const late = planAdopted({ ...proxmox, status }, token, [], digest);
    assert.match(late.ok ? '' : late.error, /is offline and could not rejoin after this change/);
    const [name = ''] = NAMES;
    const renamed = planAdopted(proxmox, wanted(conf.replace(`name: ${name}\n`, 'name: other\n')), [], digest);
    assert.match(renamed.ok ? '' : renamed.error, /cannot be renamed here/);
    const device =
      'quorum {\n  device {\n    model: net\n    votes: 1\n    net {\n      host: 10.243.114.9\n    }\n  }\n';
    const withQDeviceVote = planAdopted(proxmox, wanted(conf.replace('quorum {\n', device)), [], digest);
    assert.match(withQDeviceVote.ok ? '' : withQDeviceVote.error, /run "pvecm qdevice setup 10\.243\.114\.9"/);
  });
  test('is refused where it gives a node an address that the node does not have', () => {
    const own = facts('db1');

    const moved = conf.replace('ring0_addr: 10.243.114.2', 'ring0_addr: 10.243.114.22');
    const plan = planAdopted(survey(own), wanted(moved), [], digest);
    assert.match(
      plan.ok ? '' : plan.error,
      /ring0_addr 10\.243\.114\.22 is not assigned to any interface of db2\. db2 has 10\.243\.114\.2 \(line \d+\)/,
    );
  });
});

describe('the redundant rings of the chapter', () => {
  const seed = `totem {
  cluster_name: tweak
  config_version: 9
  ip_version: ipv4
  rrp_mode: passive
  secauth: on
  version: 2
  interface {
    bindnetaddr: 10.10.10.1
    ringnumber: 0
  }
  interface {
    bindnetaddr: 10.10.20.1
    ringnumber: 1
  }
}
nodelist {
  node {
    name: pvecm1
    nodeid: 1
    quorum_votes: 1
    ring0_addr: 10.10.10.1
    ring1_addr: 10.10.20.1
  }
}
quorum {
  provider: corosync_votequorum
}
`;
  test('become links of knet, each step explained', () => {
    const made = rrpToKnet(seed);
    assert.ok(made.ok);
    assert.doesNotMatch(made.value.text, /rrp_mode|ringnumber|bindnetaddr/);
    assert.match(made.value.text, /linknumber: 1[\s\S]*ring1_addr: 10\.10\.20\.1/);
    assert.ok(made.value.notes.length >= 2);
  });
  for (const [version, words] of [
    ['2.4.5', /upgrade to Corosync 3, convert them/],
    ['3.1.7', /click Convert/],
  ] as const) {
    test(`are pointed out on Corosync ${version}, with what to do`, () => {
      const own = facts('db1', {
        conf: said(seed),
        'corosync-version': said(`Corosync Cluster Engine, version '${version}'`),
      });
      const found = adopted([{ name: 'db1', facts: own }]).view.findings.find(({ id }) => id === 'old-dialect');
      assert.match(found?.remedy?.text ?? '', words);
    });
  }
});

describe('a node of Proxmox VE that is off', () => {
  const newer = setConfigVersion(conf, 9);
  const proxmox = (text: string) => ({
    'pve-version': said('pve-manager/8.2.4/faa83925c9641325\n'),
    'tree-mount': said('/dev/fuse /etc/pve fuse rw 0 0\n'),
    'tree-conf': said(text),
    conf: said(text),
  });
  const without = (ids: string): Answer =>
    said(recorded('knet.quorum-s').replace(new RegExp(`^ +[${ids}] +1 .*\n`, 'gm'), ''));
  const cmapFor = (text: string): Answer =>
    said([...cmapOf(text)].map(([key, value]) => `${key} (str) = ${value}\n`).join(''));
  const stranded = (own: string, clusters: string, more: Readonly<Record<string, Answer | null>> = {}): string[] => {
    const stopped = { running: said('pmxcfs\n'), cmap: null, stats: null, quorum: null, links: null };
    return adopted([
      { name: 'db1', facts: facts('db1', { ...proxmox(clusters), cmap: cmapFor(clusters), quorum: without('3') }) },
      { name: 'db3', facts: facts('db3', { ...proxmox(own), ...stopped, ...more }) },
    ]).view.findings.flatMap(({ id, nodes }) => (id === 'stranded' ? nodes : []));
  };

  test('is stranded only with an older file of the same cluster, which still lists it', () => {
    assert.deepEqual(stranded(conf, newer), ['db3']);
    const nameless = (text: string): string =>
      text.replace(/name: db3(\s+)([^}]*)ring0_addr: \S+/, '$2ring0_addr: db3');
    assert.doesNotMatch(nameless(conf), /name: db3/);
    assert.deepEqual(stranded(nameless(conf), nameless(newer)), ['db3']);
    assert.deepEqual(stranded(newer, newer), []);
    assert.deepEqual(stranded(newer, conf), []);
    assert.deepEqual(stranded(setValue(conf, 'totem', 'cluster_name', 'other'), newer), []);
    const removed = removeNode(newer, 3);
    assert.ok(removed.ok);
    assert.deepEqual(stranded(conf, removed.value), []);
  });

  test('is not offered the file of the others while it has a quorum of its own', () => {
    assert.deepEqual(
      stranded(conf, newer, { running: said('corosync\npmxcfs\n'), cmap: cmapFor(conf), quorum: without('12') }),
      [],
    );
  });

  test('keeps another node from being removed', () => {
    const refusal = (absent: string, nodeIds = [3]): string | null => {
      const status = statusOf(facts('db1', { ...proxmox(conf), quorum: without(absent) }).observation) ?? assert.fail();
      return whyNotRemoved({ nodes: [], status, present: conf }, nodeIds);
    };
    assert.equal(refusal('3'), null);
    assert.match(refusal('23') ?? '', /^db2 is offline too.*remove the others together\. The Health panel/);
    assert.equal(refusal('23', [2, 3]), null);
    const status = statusOf(facts('db1', { ...proxmox(conf), quorum: without('23') }).observation) ?? assert.fail();
    const whileOn = whyNotRemoved({ nodes: [{ nodeId: 2 }], status, present: conf }, [3]);
    assert.match(whileOn ?? '', /Some nodes are still running: [^:]*$/);
  });
});

describe('a node that runs Corosync without Pacemaker', () => {
  const packages = said('corosync 3.1.7-1 install ok installed\npacemaker 2.1.5-1 install ok installed\n');
  const stopped = { packages };
  const monitor = said(
    '<pacemaker-result><summary><current_dc present="true" name="db1" with_quorum="true"/></summary></pacemaker-result>',
  );
  const running = { packages, monitor, running: said('corosync\npacemakerd\n') };
  const healthOf = (...answers: Record<string, Answer | null>[]) =>
    adopted(NAMES.map((name, index) => ({ name, facts: facts(name, answers[index]) }))).view.health;

  test('puts the cluster at risk without a health check', () => {
    assert.equal(healthOf(running, running, running).label, 'Partly verified');
    assert.equal(healthOf(running, stopped, running).headline, 'Pacemaker is not running on db2.');
    const configured = {
      packages,
      cib: said('<cib><configuration><resources><primitive id="web"/></resources></configuration></cib>'),
    };
    assert.equal(
      healthOf(configured, configured, configured).headline,
      'Pacemaker is not running on db1, db2 and db3.',
    );
  });

  test('is no fault where Pacemaker is only installed, and unknown where the node has not told what runs', () => {
    assert.equal(healthOf(stopped, stopped, stopped).label, 'Partly verified');
    assert.equal(healthOf(running, { packages, running: { kind: 'late' } }, running).label, 'Unknown');
  });
});
