import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { withDevice } from '../../../agent/core/conf/index.ts';
import { hideInlineKey } from '../../../agent/core/conf/inline-key.ts';
import { unreadable } from '../../../agent/core/health/observation/observation.ts';
import { isMembershipChanging } from '../../../agent/core/health/cluster/partitions.ts';
import { findRemainingFaults } from '../../../agent/core/repair/outcome.ts';
import type { RepairPlan } from '../../../agent/core/repair/plan-types.ts';
import { formatScript } from '../../../agent/core/repair/script.ts';
import { readPortProbe } from '../../../electron/host/drivers/repair/read-evidence.ts';
import { changesOf, FAULTS, SimulatedCluster, withTypo } from './simulated-cluster.ts';
import { qnetdWith, type HostState } from './simulated-host.ts';

const kindsOf = ({ causes }: RepairPlan): string[] => causes.map(({ kind }) => kind);

function deadPeer(kind: 'pacemaker' | 'proxmox' | 'agent'): SimulatedCluster {
  const cluster = new SimulatedCluster(kind, 2);
  cluster.powerOff(cluster.node(1));
  return cluster;
}

test('a typo while Corosync runs is replaced by the running configuration, without a restart', () => {
  const cluster = new SimulatedCluster('proxmox', 2);
  FAULTS['typo while running'](cluster);
  const plan = cluster.plan();
  assert.deepEqual(kindsOf(plan), ['invalid-file']);
  assert.match(plan.causes[0]?.title ?? '', /^corosync\.conf on n1 and n2 has a syntax error in line \d+/);
  assert.equal(plan.conf.text, cluster.conf.replace('config_version: 5', 'config_version: 7'));
  assert.deepEqual(changesOf(plan), ['n1 install-file', 'n2 install-file', 'n1 reload', 'n1 publish-file']);
  assert.deepEqual(plan.nodes.map(({ disk, running, shared }) => [disk?.state, shared?.state, running?.state])[0], [
    'invalid',
    'invalid',
    'same',
  ]);
});

test('a node that has just stopped, and that the others still list, is not counted twice', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  cluster.stop(cluster.node(1));
  cluster.stop(cluster.node(2));
  const settled = cluster.evidence();
  const changing = cluster.evidence(({ ring }) => ({ ring: ring && { ...ring, members: [1, 2] } }));
  for (const evidence of [settled, changing]) {
    const counts = cluster
      .plan({}, evidence)
      .steps.flatMap(({ action }) => (action.kind === 'wait-for-members' ? action.count : []));
    assert.deepEqual(counts, [2, 3]);
    assert.equal(isMembershipChanging(evidence.assessment.reporters), evidence === changing);
  }
});

test('an error without a quick fix blocks the repair until the file is edited, and an older file does not replace it', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  cluster.stop(cluster.node(2));
  const newer = cluster.conf.replace('config_version: 5', 'config_version: 6').replace('3000', '4000');
  cluster.write(cluster.node(0), newer.replace('quorum {', 'oops\nquorum {'));
  cluster.reboot(cluster.nodes.slice(0, 2));
  const blocked = cluster.plan();
  assert.match(blocked.blockers.join(), /Correct the proposed corosync.conf first. Line \d+/);
  assert.deepEqual([blocked.steps, blocked.conf.problems.length], [[], 1]);
  const edited = cluster.plan({ text: newer });
  assert.match(edited.conf.text, /config_version: 7\n.*token: 4000/s);
  assert.ok(changesOf(edited).includes('n3 start corosync'));
});

test('an edit of a healthy cluster is left to the apply, and no edit drops a running node', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  assert.match(cluster.plan({ text: cluster.conf.replace('3000', '4000') }).blockers.join(), /needs no repair/);
  cluster.stop(cluster.node(0));
  const text = cluster.conf.replace(/ {2}node \{\n {4}name: n3[^}]*\}\n/, '');
  assert.match(cluster.plan({ text }).blockers.join(), /no longer lists n3, which is running/);
});

test('a changed address is proposed, a service address is not, and stale lines of /etc/hosts are named', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  FAULTS['one address'](cluster, cluster.node(2));
  const floating = { interface: 'eth0', address: '192.0.2.200', prefix: 24, isTransient: true as const };
  const evidence = cluster.evidence(({ addresses, hostname }) => ({
    addresses: [...addresses, floating],
    hostsFile: hostname === 'n1' ? '127.0.1.1 n1\n192.0.2.2 n2\n192.0.2.3 n3.example n3\n' : '',
  }));
  const plan = cluster.plan({}, evidence);
  assert.match(plan.conf.text, /ring0_addr: 192\.0\.2\.103\n/);
  assert.deepEqual(
    plan.warnings.filter((text) => text.includes('/etc/hosts')),
    ['/etc/hosts on n1 maps n3 to 192.0.2.3, which n3 does not have. Correct that line.'],
  );
  assert.match(
    cluster
      .plan(
        {},
        cluster.evidence(() => ({ hasDlm: true })),
      )
      .blockers.join(),
    /DLM is running/,
  );
});

test("a stranded node's config.db with more writes does not bring its older corosync.conf back", () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  FAULTS['off during a change'](cluster, cluster.node(2));
  for (const { shared, store } of cluster.nodes) store.files.set('corosync.conf', shared ?? '');
  cluster.node(2).store.counter = 900;
  const plan = cluster.plan();
  for (const step of plan.steps) assert.ok(cluster.apply(step, plan), step.id);
  for (const { shared } of cluster.nodes) assert.equal(shared, plan.conf.text);
});

test('a split that nothing explains stays unknown, shows no old log lines, and gets no step', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  cluster.node(2).network = 1;
  cluster.node(0).masked.add('pacemaker');
  const plan = cluster.plan();
  assert.deepEqual([kindsOf(plan), plan.steps, plan.script], [['unknown', 'service-masked'], [], '']);
  assert.doesNotMatch(plan.causes[0]?.details.join() ?? '', /last line/);
});

test('a refusal by Corosync that nothing explains gets no step', () => {
  const cluster = new SimulatedCluster('plain', 1);
  cluster.stop(cluster.node(0));
  const plan = cluster.plan(
    {},
    cluster.evidence(() => ({ startCheck: { isAccepted: false, message: 'bad uidgid' } })),
  );
  assert.deepEqual([plan.causes.map(({ details }) => details), plan.steps], [[['n1: bad uidgid']], []]);
});

test('votes are not lowered while the missing node is seen running, in any of three ways', () => {
  const cluster = deadPeer('proxmox');
  const signs = [
    { ...cluster.evidence(), respondingNodes: [2] },
    cluster.evidence(() => ({ respondingAddresses: ['192.0.2.2'] })),
    cluster.evidence(({ ring }) => ({ ring: ring && { ...ring, connectedLinks: [{ peer: 2, link: 0 }] } })),
  ];
  const alone = cluster.plan({ missingNodes: 'permanent' }).conf.text;
  for (const request of [{ missingNodes: 'temporary' }, { missingNodes: 'permanent' }, { text: alone }] as const) {
    assert.deepEqual(
      cluster.plan(request).confirmations.map(({ id }) => id),
      ['powered-off:n2'],
    );
    for (const evidence of signs) {
      const { blockers, steps } = cluster.plan(request, evidence);
      assert.match(blockers.join(), /^n2 is running/);
      assert.deepEqual(steps, []);
    }
  }
  assert.deepEqual([kindsOf(cluster.plan()), cluster.plan().steps], [['no-majority'], []]);
});

test('a file from which the other nodes were deleted by hand needs the same confirmations', () => {
  const cluster = deadPeer('proxmox');
  cluster.stop(cluster.node(0));
  cluster.node(0).disk = cluster.plan({ missingNodes: 'permanent' }).conf.text;
  assert.deepEqual(
    cluster.plan().confirmations.map(({ id }) => id),
    ['powered-off:n2'],
  );
  const responding = cluster.evidence(() => ({ respondingAddresses: ['192.0.2.2'] }));
  assert.match(cluster.plan({}, responding).blockers.join(), /^n2 is running/);
});

test('a restart that would lose a quorum of lowered votes is refused unless they are lowered again', () => {
  const cluster = deadPeer('pacemaker');
  Object.assign(cluster.node(0).loaded ?? {}, { expected: 1 });
  FAULTS['one address'](cluster, cluster.node(0));
  assert.match(cluster.plan().blockers.join(), /would not regain quorum without n2/);
  assert.ok(changesOf(cluster.plan({ missingNodes: 'temporary' })).includes('n1 expect-votes'));
});

test('the plan says what HA will fence and start', () => {
  const lowered = deadPeer('pacemaker').plan({ missingNodes: 'temporary' });
  assert.match(lowered.warnings.join(), /Pacemaker fences n2/);
  assert.match(lowered.notes.join(), /Pacemaker starts web/);
  const cluster = deadPeer('proxmox');
  const ha = { resources: [{ id: 'vm:100', nodes: ['n2'] }], hasFencing: true };
  const { warnings } = cluster.plan(
    { missingNodes: 'temporary' },
    cluster.evidence(() => ({ ha })),
  );
  assert.match(warnings.join(), /considers n2 fenced and starts vm:100/);
});

test('a cluster with our agent gets a warning about HA only if it has HA', () => {
  const cluster = deadPeer('agent');
  const withHa = cluster.evidence(({ services }) => ({
    services: { ...services, pacemaker: { isRunning: true, boot: null } },
  }));
  assert.match(cluster.plan({ missingNodes: 'temporary' }, withHa).warnings.join(), /HA recovers the resources of n2/);
  assert.doesNotMatch(cluster.plan({ missingNodes: 'temporary' }).warnings.join(), /HA/);
});

test('a cluster starts at boot if Pacemaker alone is enabled, as crmsh leaves it', () => {
  const cluster = deadPeer('pacemaker');
  const mentionsBoot = (boot: 'enabled' | 'disabled'): boolean => {
    const services = { corosync: { isRunning: true, boot: 'disabled' }, pacemaker: { isRunning: true, boot } } as const;
    const plan = cluster.plan(
      { missingNodes: 'temporary' },
      cluster.evidence(() => ({ services })),
    );
    return JSON.stringify(plan).includes('does not start at boot');
  };
  assert.deepEqual([mentionsBoot('disabled'), mentionsBoot('enabled')], [true, false]);
});

test('each kind of cluster gets only its own commands', () => {
  const scriptOf = (kind: 'pacemaker' | 'proxmox' | 'agent'): string =>
    deadPeer(kind).plan({ missingNodes: 'permanent' }).script;
  assert.doesNotMatch(scriptOf('pacemaker'), /pvecm|\/etc\/pve|\/opt\/agent/);
  assert.doesNotMatch(scriptOf('proxmox'), /cibadmin|crm_node|\/opt\/agent/);
  assert.doesNotMatch(scriptOf('agent'), /systemctl|corosync-quorumtool|cibadmin/);
  assert.match(scriptOf('agent'), /pvecm expected 1\n.*pvecm delnode --yes n2\n/s);
});

for (const kind of ['proxmox', 'pacemaker'] as const)
  test(`on ${kind} the data of the quorate partition wins against a higher version, unless the other is chosen`, () => {
    for (const [keepDataOf, kept, lost] of [
      [undefined, 'ours', 'theirs'],
      ['n3', 'theirs', 'ours'],
    ] as const) {
      const cluster = new SimulatedCluster(kind, 3);
      cluster.stop(cluster.node(2));
      for (const { nodeId, store } of cluster.nodes) {
        store.files.set(nodeId === 3 ? 'theirs' : 'ours', 'a');
        store.counter += nodeId === 3 ? 8 : 1;
      }
      const plan = cluster.plan({ keepDataOf });
      const options = plan.keepData?.options ?? [];
      assert.deepEqual(options.map(({ node }) => node).sort(), ['n1', 'n3']);
      // Discarding a partition that is in production begins with its protection.
      if (keepDataOf === undefined) assert.match(plan.confirmations[0]?.text ?? '', /^Discard [^,]*: theirs\. /);
      else assert.deepEqual([plan.protection?.held, options[0]?.side?.changes], [['n1', 'n2'], [lost]]);
      for (const step of plan.steps) assert.ok(cluster.apply(step, plan));
      for (const { store } of cluster.nodes) assert.deepEqual([...store.files.keys()], ['resource web', kept]);
    }
  });

test('a host that was removed while it was off is left alone', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  cluster.stop(cluster.node(2));
  cluster.write(
    cluster.node(0),
    cluster.conf.replace(/ {2}node \{\n {4}name: n3[^}]*\}\n/, '').replace('version: 5', 'version: 6'),
  );
  cluster.reboot(cluster.nodes.slice(0, 2));
  assert.deepEqual([cluster.plan().steps, cluster.plan().causes], [[], []]);
});

test('an open trial, an unread fact, and a member that the app cannot change block the repair', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  FAULTS['typo while running'](cluster);
  const evidence = cluster.evidence();
  for (const [changed, reason] of [
    [{ ...evidence, hasOpenTrial: true }, /waiting for confirmation/],
    [cluster.evidence(() => ({ unread: ['config.db (timeout).'] })), /^n1: Could not read/],
    [
      cluster.evidence(undefined, (hosts) => hosts.slice(1)),
      /^n1 is online and needs the same change, but the app cannot log in/,
    ],
  ] as const) {
    const { blockers, steps } = cluster.plan({}, changed);
    assert.match(blockers.join(), reason);
    assert.deepEqual(steps, []);
  }
});

test('services whose state could not be read are not reported as stopped or not installed', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  const unread = cluster.evidence(() => ({ services: {}, observation: { units: unreadable('timed out', 0) } }));
  const { blockers, causes, steps } = cluster.plan({}, unread);
  assert.deepEqual(
    blockers,
    ['n1', 'n2', 'n3'].map(
      (name) =>
        `${name}: Could not read the state of its services (systemctl): timed out. Correct that, and then check again.`,
    ),
  );
  assert.deepEqual([causes, steps], [[], []]);
});

test('a QDevice that does not vote gets its client started, its votes corrected, or advice', () => {
  const planWith = (edit: (text: string) => string, isRunning: boolean, reachesQnetd: boolean): RepairPlan => {
    const cluster = new SimulatedCluster('plain', 2);
    cluster.write(cluster.node(0), edit(withDevice(cluster.conf, '192.0.2.9')));
    cluster.reboot();
    const change = ({ services }: HostState): Partial<HostState> => ({
      reachesQnetd,
      services: { ...services, qdevice: { isRunning, boot: 'enabled' } },
    });
    return cluster.plan({}, cluster.evidence(change));
  };
  assert.deepEqual(changesOf(planWith(String, false, true)), ['n1 start qdevice', 'n2 start qdevice']);
  assert.match(planWith((text) => text.replace('votes: 1', 'votes: 2'), false, true).conf.text, /votes: 1\n/);
  const closed = planWith(String, true, false);
  assert.deepEqual(
    [closed.steps, closed.causes[0]?.title],
    [[], 'The QDevice server 192.0.2.9 does not accept connections on TCP port 5403'],
  );
});

test('a port that could not be tested is not reported as closed', () =>
  assert.deepEqual(
    ['open\n', 'refused\n', 'no answer\n', 'No route to host\n', 'No such file or directory\n', ''].map(readPortProbe),
    [true, false, false, false, null, null],
  ));

test('a QDevice that cannot vote is removed to lower the votes, unless the missing node is connected to its server', () => {
  const cluster = new SimulatedCluster('plain', 2);
  cluster.write(cluster.node(0), withDevice(cluster.conf, '192.0.2.9'));
  cluster.reboot();
  cluster.powerOff(cluster.node(1));
  const evidence = cluster.evidence(({ services }) => ({
    reachesQnetd: false,
    services: { ...services, qdevice: { isRunning: true, boot: 'enabled' } },
  }));
  assert.match(cluster.plan({}, evidence).conf.text, /device/);
  const lowered = cluster.plan({ missingNodes: 'temporary' }, evidence);
  assert.match(lowered.warnings.join(), /The QDevice is removed/);
  assert.deepEqual(
    [lowered.conf.text.includes('device'), changesOf(lowered).at(-1), lowered.confirmations.map(({ id }) => id)],
    [false, 'n1 expect-votes', ['powered-off:n2']],
  );
  const qnetd = qnetdWith([2], null);
  assert.match(
    cluster.plan({ missingNodes: 'permanent' }, { ...evidence, qnetd }).blockers.join(),
    /^n2 is running: it is connected to the QDevice server/,
  );
  const plan = cluster.plan({ missingNodes: 'permanent' }, evidence);
  assert.deepEqual(changesOf(plan), [
    'n1 install-file',
    'n1 stop qdevice',
    'n1 stop corosync',
    'n1 remove-qdevice-client',
    'n1 start corosync',
  ]);
  assert.doesNotMatch(plan.conf.text, /device/);
});

test('a key inside corosync.conf is hidden, and the placeholder is never installed', () => {
  const secret = 'c2VjcmV0'.repeat(30);
  for (const line of [`key: ${secret}`, `key ${secret}`, `# key = ${secret}`])
    assert.doesNotMatch(hideInlineKey(`totem {\n  ${line}\n}\n`), /c2Vj/);
  const cluster = new SimulatedCluster('plain', 2);
  cluster.write(
    cluster.node(0),
    hideInlineKey(withTypo(cluster.conf).replace('secauth: on', `secauth: on\n  key: ${secret}`)),
  );
  cluster.reboot();
  assert.match(cluster.plan().blockers.join(), /totem\.key could not be read from any node\. Delete the line/);
  const evidence = cluster.evidence(({ hostname }) => ({ inlineKeyDigest: hostname === 'n2' ? 'abc' : null }));
  const uploads = cluster.plan({}, evidence).steps.filter(({ action }) => action.kind === 'check-file');
  assert.deepEqual(
    uploads.map(({ command, input }) => [input?.where, command.includes(`key: '"$key"'`), command.includes('hidden')]),
    Array.from({ length: 2 }, () => ['n2', true, false]),
  );
});

test('Pacemaker without quorum stops until all nodes are online, because it would fence the last one', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  for (const index of [1, 2]) cluster.stop(cluster.node(index));
  assert.deepEqual(changesOf(cluster.plan()), [
    'n1 stop pacemaker',
    'n2 start corosync',
    'n3 start corosync',
    'n1 start pacemaker',
    'n2 start pacemaker',
    'n3 start pacemaker',
  ]);
});

test('lost nodes leave a stopped CIB before they leave the file, so that an interruption cannot keep them there', () => {
  assert.deepEqual(changesOf(deadPeer('pacemaker').plan({ missingNodes: 'permanent' })).slice(0, 3), [
    'n1 stop pacemaker',
    'n1 remove-nodes',
    'n1 install-file',
  ]);
});

test('on our agent, Pacemaker restarts on a node without quorum, and the plan names the commands for any other', () => {
  const cluster = new SimulatedCluster('agent', 3);
  const planWith = (isRunning: boolean, hasSystemd = true): RepairPlan =>
    cluster.plan(
      {},
      cluster.evidence(({ hostname, services }) => ({
        hasSystemd,
        services: { ...services, pacemaker: { isRunning: isRunning || hostname !== 'n3', boot: null } },
      })),
    );
  assert.deepEqual(changesOf(planWith(false)), ['n3 start pacemaker']);
  FAULTS['other key'](cluster, cluster.node(2));
  const { confirmations, script } = planWith(true);
  assert.match(script, /systemctl stop pacemaker\n.*service stop engine\n.*systemctl start pacemaker/s);
  assert.match(confirmations.map(({ text }) => text).join(), /^Pacemaker restarts on n3/);
  assert.match(planWith(true, false).blockers.join(), /on n3, .*First run "\/opt\/agent service stop pacemaker"/);
  cluster.node(0).key = cluster.node(1).key = cluster.node(2).key = null;
  assert.match(planWith(true).blockers.join(), /on n1, .*First run "\/opt\/agent service stop pacemaker"/);
});

test('with quorum our agent gets only a new address, and a file that was put back fails the final check', () => {
  const cluster = new SimulatedCluster('agent', 3);
  const text = cluster.conf.replace('3000', '4000');
  cluster.stop(cluster.node(2));
  assert.match(cluster.plan({ text }).blockers.join(), /has quorum\. Run the repair without the edit/);
  cluster.stop(cluster.node(1));
  const healthy = new SimulatedCluster('agent', 3).evidence().assessment;
  assert.match(
    findRemainingFaults(cluster.plan({ text }), cluster.evidence().assessment, healthy).join(),
    /is not using the/,
  );
  cluster.reboot();
  FAULTS['one address'](cluster, cluster.node(2));
  const moved = cluster.plan({ text: `${cluster.conf.replace('192.0.2.3', '192.0.2.103')}# edited\n` });
  assert.deepEqual(changesOf(moved).slice(-4), [
    'n1 reload',
    'n1 publish-file',
    'n3 install-file',
    'n3 start corosync',
  ]);
});

test('a merge that loses nothing is no warning, and lowered votes warn of the merge that comes later', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  cluster.stop(cluster.node(2));
  const { notes, warnings } = cluster.plan();
  assert.match(notes.join(), /nothing is lost/);
  assert.deepEqual(warnings, []);
  assert.match(
    deadPeer('proxmox').plan({ missingNodes: 'temporary' }).warnings.join(),
    /When n2 is back, the config\.db with the most writes replaces all others/,
  );
});

test(
  'the script passes each command to the node unchanged, and stops at a failure or a missing confirmation',
  { skip: process.platform === 'win32' && 'it needs a POSIX shell' },
  () => {
    const text = `it's "$HOME" \\n \`x\`\nEND\n`;
    const step = (command: string, input: string | null = null) => ({
      id: '',
      title: "it's",
      where: 'n 1',
      hostId: 'a',
      command,
      action: { kind: 'reload' } as const,
      input: input === null ? null : { where: 'n 1', hostId: 'a', command: input },
    });
    const steps = [
      step(`printf %s '${text.replaceAll("'", `'\\''`)}'`),
      step('tr a b', "echo 'aa'"),
      step('false'),
      step('echo late'),
    ];
    const script = formatScript(
      'a\nexit',
      { steps, notes: [], warnings: ['one\nexit'], confirmations: [{ id: '', text: "It's off." }] },
      [{ id: 'a', sshArguments: ['-c'], needsSudo: false }],
    );
    // "sh -c" stands in for ssh, which also hands its last argument to a shell.
    const run = (input: string) =>
      spawnSync('sh', ['-c', script], { input, env: { ...process.env, SSH: 'sh' }, encoding: 'utf8' });
    const prompt = "It's off.\nType yes to confirm: ";
    const { status, stdout } = run('yes\n');
    assert.deepEqual([status, stdout], [1, `${prompt}1. n 1: it's\n${text}2. n 1: it's\nbb\n3. n 1: it's\n`]);
    assert.equal(run('no\n').stdout, prompt);
  },
);

test('an edit that drops the lost nodes leaves no choice about them, and still needs their confirmations', () => {
  const cluster = new SimulatedCluster('agent', 3);
  for (const index of [1, 2]) cluster.powerOff(cluster.node(index));
  const text = cluster.conf.replace(/ {2}node \{\n {4}name: n[23]\n[^}]*\}\n/g, '');
  const { causes, confirmations, missingNodes } = cluster.plan({ text });
  assert.deepEqual(
    [missingNodes, causes.map(({ advice }) => advice), confirmations.map(({ id }) => id)],
    [null, [null], ['powered-off:n2', 'powered-off:n3']],
  );
});
