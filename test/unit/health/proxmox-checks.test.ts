/** The checks on Proxmox VE. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { predictGuests } from '../../../agent/core/health/forecast/proxmox.ts';
import { describeHa } from '../../../agent/core/health/cluster/ha-scene.ts';
import type { CheckId, Finding } from '../../../agent/core/health/finding.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { QUESTIONS, type Change } from '../../../agent/core/read-host/observation/questions.ts';
import { listDueQuestions } from '../../../agent/core/read-host/observation/signs.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { conf, NAMES, partition, said } from '../adopted/recorded-cluster.ts';
import {
  read,
  see,
  on,
  groups,
  assess,
  haFiles,
  keepSeeing,
  unit,
  members,
  manager,
  addressOf,
  logins,
  lines,
  ties,
  type Scene,
  type Answers,
} from './proxmox-scenes.ts';

const outline = ({ effects = [], fault }: Finding): string =>
  effects.length === 0 ? `${fault}` : `${fault}(${effects.map(outline).join(' ')})`;
const faultsOf = ({ findings }: ClusterState): string[] =>
  findings.filter(({ severity }) => severity !== 'info').map(outline);

function answerOf({ health }: ClusterState, id: CheckId, subject: string): string {
  const results = health.checks.find((check) => check.id === id)?.results ?? [];
  const { answer = 'none', message = '' } = results.find(({ subjects }) => subjects.includes(subject)) ?? {};
  return `${answer} ${message}`.trim();
}

function whatIf(scene: Scene): string {
  const nodes = read(scene).map(({ observation }, index) => ({
    name: `db${index + 1}`,
    nodeId: index + 1,
    isMember: true,
    observation,
  }));
  const loss = { lost: [{ name: 'db1', nodeId: 1 }], isQuorate: true };
  const [effect] = predictGuests(describeHa(nodes) ?? assert.fail(), loss).guests;
  return `${effect?.fate} ${effect?.to.join()} ${effect?.reason ?? ''}`.replace(/ +/g, ' ').trim();
}

test('a healthy cluster passes all six checks, and a recording without the new facts raises no alarm', () => {
  const view = see(() => ({}));
  assert.deepEqual(
    view.health.checks.map(({ answer }) => answer),
    ['yes', 'yes', 'yes', 'yes', 'yes', 'yes'],
  );
  assert.equal(answerOf(view, 'recovery', 'vm:100'), 'yes HA would recover it on db2 or db3.');
  const old = see(() =>
    Object.fromEntries(
      ['process-groups', 'ha-rules', 'ha-ties', 'node-status', 'host-names', 'peer-logins'].map((name) => [name, null]),
    ),
  );
  assert.deepEqual(
    [old.health.label, ...old.health.checks.slice(3).map(({ answer }) => answer)],
    ['Partly verified', 'unknown', 'unknown', 'unknown'],
  );
});

describe('the shared configuration', () => {
  const log =
    'pve-cluster [database] crit: commit transaction failed: database or disk is full\npve-cluster password=hunter22';
  const gaveUp = on('db3', { 'unit-log': log }, { 'process-groups': groups([1, 2]) });

  test('fails where pmxcfs has given up, in its own words, and announces the reset', () => {
    const view = see(gaveUp);
    assert.deepEqual(faultsOf(view), ['pmxcfs-gave-up(watchdog-stalled)']);
    assert.match(view.health.headline, /^pmxcfs has stopped replicating on db3.* db3 will be reset by its watchdog/);
    const evidence = JSON.stringify(view.findings[0]?.evidence);
    assert.match(evidence, /database or disk is full/);
    assert.doesNotMatch(evidence, /hunter22/);
    assert.match(view.findings[0]?.remedy?.text ?? '', /Its log reports a full disk/);
    assert.deepEqual(faultsOf(assess(read(gaveUp), ['db3'])), ['pmxcfs-gave-up']);
  });

  test('waits for a second reading, because a starting pmxcfs joins one group first', () => {
    const first = read(
      gaveUp,
      read(() => ({})),
      1000,
    );
    assert.deepEqual(faultsOf(assess(first)), []);
    assert.match(faultsOf(assess(read(gaveUp, first, 8000))).join(), /^pmxcfs-gave-up/);
  });

  test('fails for an old copy, for writes that work nowhere, and in local mode', () => {
    const idle = { 'ha-node': 'watchdog closed\nlrm running' };
    const stale = on(
      'db3',
      { 'ha-files': haFiles({ db1: 50, db2: 50, db3: 50 }) },
      { ...idle, 'ha-files': haFiles({ db3: 50 }) },
    );
    assert.deepEqual(faultsOf(keepSeeing(stale)), ['tree-stale(lrm-dead no-recovery)']);
    assert.match(
      keepSeeing(() => ({ ...idle, 'ha-files': haFiles({ db1: 40, db2: 40, db3: 40 }) })).health.headline,
      /No node can write/,
    );
    assert.deepEqual(faultsOf(see(on('db3', { 'tree-members': '{"nodename": "db3", "version": 0}' }))), [
      'pmxcfs-local-ha',
      'pmxcfs-local',
    ]);
  });

  test('counts down to the reset while pve-cluster is stopped under an armed watchdog', () => {
    const stopped = {
      running: 'corosync\nwatchdog-mux',
      'tree-mount': said('', 1),
      units: unit('pve-cluster', 'inactive', 'enabled'),
    };
    const view = assess(read(on('db2', stopped), [], 5000), [], 6000);
    assert.deepEqual(view.health.reset?.nodes, ['db2']);
    assert.deepEqual(
      view.members.map(({ resetsAtMs }) => resetsAtMs),
      [undefined, 65_000, undefined],
    );
    const exiting = on('db2', { ...stopped, running: 'corosync\npmxcfs\nwatchdog-mux' });
    const before = read(() => ({ running: 'corosync\npmxcfs\nwatchdog-mux' }));
    assert.equal(assess(read(exiting, before, 42_000), [], 42_000).members[1]?.resetsAtMs, 102_000);
    assert.equal(see(on('db2', { ...stopped, 'ha-node': 'watchdog closed\nlrm running' })).health.reset, null);
    assert.equal(
      see(on('db2', { ...stopped, units: unit('pve-cluster', 'activating', 'enabled') })).health.reset,
      null,
    );
  });

  test('announces the reset of a node with HA guests that the app cannot log in to', () => {
    const resetOf = (ageS: number): string => {
      const offline = members('db2').replace('"id":1,"online":1', '"id":1,"online":0');
      return assess(
        read((name) => ({ 'tree-members': offline.replace('db2', name), 'ha-files': haFiles({ db1: ageS }) })),
        ['db1'],
      ).health.headline;
    };
    assert.match(resetOf(10), /db1 will be reset by its watchdog/);
    assert.doesNotMatch(resetOf(200), /reset/);
  });

  test('counts down when pmxcfs keeps hanging, or the LRM of a node with guests does', () => {
    const hung = on('db2', { 'tree-hangs': 'yes', 'tree-conf': { kind: 'late' } });
    assert.deepEqual(faultsOf(see(hung)).slice(0, 1), ['pmxcfs-hangs(watchdog-stalled tree-hangs)']);
    const waiting = on('db2', { 'tree-hangs': 'yes' });
    assert.equal(see(waiting).health.reset, null, 'a write also waits while a membership forms');
    assert.deepEqual(assess(read(waiting, read(waiting), 12_000)).health.reset?.nodes, ['db2']);
    const silent: Scene = () => ({ 'ha-files': haFiles({ db1: 40 }) });
    assert.deepEqual(faultsOf(see(silent)), [], 'the node may just have regained quorum');
    const view = keepSeeing(silent);
    assert.deepEqual([faultsOf(view), view.members[0]?.resetsAtMs], [['lrm-dead(watchdog-stalled)'], 40_000]);
  });
});

describe('an HA guest', () => {
  const without =
    (service: object, more: Answers = {}): Scene =>
    () => ({ guests: '', 'ha-manager': manager(service), ...more });
  const why = (scene: Scene): string => answerOf(see(scene), 'workloads', 'vm:100');

  test('raises no alarm while it is switched off, starting or migrating', () => {
    for (const [scene, answer] of [
      ...['stopped', 'disabled', 'ignored'].map(
        (state) =>
          [
            without({ state: 'stopped' }, { 'ha-files': haFiles({}, state) }),
            `off Its requested state is "${state}".`,
          ] as const,
      ),
      [without({ state: 'started' }), 'unknown HA is starting it on db1.'],
      [without({ state: 'stopped' }), 'unknown HA is starting it on db1.'],
      [without({ state: 'migrate' }), 'unknown HA is migrating it from db1.'],
    ] as const)
      assert.deepEqual([why(scene), see(scene).health.level], [answer, 'good']);
  });

  test('is drawn with its reason when an administrator has stopped it', () => {
    const listOff = (state: string) =>
      see(without({ state: 'stopped' }, { 'ha-files': haFiles({}, state) })).topology.off;
    assert.deepEqual(listOff('stopped'), [{ ids: ['vm:100'], reason: 'The requested HA state is "stopped".' }]);
    assert.deepEqual([listOff('started'), listOff('ignored')], [[], []]);
  });

  test("is compared with a new status of HA once its process has ended, because that may be a migration's end", () => {
    const last = read(() => ({}))[0]?.observation ?? assert.fail();
    const answers = new Map(QUESTIONS.map(({ name }) => [name, { ...said(''), atMs: 0 }]));
    const listDue = (...changes: Change[]): string[] =>
      listDueQuestions({ answers, last, nowMs: 1000 }, new Set(changes), false).map(({ name }) => name);
    assert.ok(!listDue().includes('ha-manager'));
    assert.deepEqual(
      listDue('guests').filter((name) => name === 'guests' || name === 'ha-manager'),
      ['guests', 'ha-manager'],
    );
  });

  test('is an outage when it is down, with the reason', () => {
    assert.equal(why(without({ state: 'error' })), 'no HA resource vm:100 has failed.');
    assert.match(why(without({ state: 'started', running: 1 })), /^no .* Its process on db1 has ended/);
    assert.equal(see(without({ state: 'started', running: 1 })).health.label, 'Service down');
    const starting = without({ state: 'started' });
    assert.match(
      answerOf(assess(read(starting, read(starting), 301_000)), 'workloads', 'vm:100'),
      /^no .* more than five minutes/,
    );
    const stopped = { 'ha-node': 'watchdog closed' };
    assert.deepEqual(faultsOf(see(on('db1', stopped, without({ state: 'freeze' })('')))), ['ha-frozen(guest-down)']);
  });

  test('of a failed node awaits its fencing, or a node that its rule allows', () => {
    const assessIn = (state: string, rules = ''): ClusterState => {
      const scene: Scene = (name) => ({
        ...without({ state })(name),
        quorum: partition([2, 3], 3, NAMES.indexOf(name) + 1),
        'ha-rules': rules,
      });
      return assess(read(scene), ['db1']);
    };
    const after = (state: string, rules = ''): string => answerOf(assessIn(state, rules), 'workloads', 'vm:100');
    assert.match(after('fence'), /^no vm:100 should be running, but is down\. It is waiting for the fencing of db1/);
    const listCauses = (state: string): string[] => listProblems(assessIn(state)).map(({ cause }) => cause);
    assert.ok(listCauses('fence').includes('db1 is not fenced yet.'));
    assert.ok(listCauses('recovery').includes('HA is recovering vm:100.'));
    assert.match(after('recovery', PINNED), /db1 is fenced, and the HA rules allow none of the online nodes/);
    for (const rules of ['', PINNED]) {
      const { headline } = assessIn('recovery', rules).health;
      assert.match(headline, rules === '' ? /^HA is recovering / : /^The HA rules allow none of the online nodes/);
      assert.equal(headline.match(/db1 is fenced/g)?.length, 1, headline);
    }
  });

  const PINNED = lines('ha/rules.cfg', 'node-affinity: near\n\tnodes db1\n\tresources vm:100\n\tstrict 1');
  const GROUP =
    lines('ha/resources.cfg', 'vm: 100\n\tgroup fast') +
    lines('ha/groups.cfg', 'group: fast\n\tnodes db1:2,db3:1\n\trestricted 1');
  const DISK = ties('db1', 'scsi0: tank:vm-100-disk-0,size=8G');

  test('has the same forecast in the status and in What if', () => {
    const stopped = { 'ha-node': 'watchdog closed' };
    for (const [scene, status, forecast] of [
      [() => ({ 'ha-rules': GROUP }), /^yes .* on db3\.$/, /^moves db3$/],
      [() => ({ 'ha-rules': PINNED }), /^no .*"near" allows none/, /^stops .*"near" allows none/],
      [() => ({ 'ha-rules': `${PINNED}ha/rules.cfg:\tdisable 1\n` }), /^yes/, /^moves db2,db3$/],
      [on('db3', stopped), /^no .*may assign it to db3/, /^unknown HA may assign it to db3/],
      [on('db3', stopped, { 'ha-rules': GROUP }), /^no .*would assign it to db3/, /^stops HA would assign it to db3/],
      [() => ({ 'ha-ties': DISK }), /^no .*local storage: tank/, /^stops .*local storage: tank/],
      [
        () => ({
          'ha-rules': GROUP,
          'ha-ties': `${DISK}${lines('replication.cfg', 'local: 100-0\n\ttarget db3')}found tank:vm-100-disk-0`,
        }),
        /^yes .*replication/,
        /^moves db3/,
      ],
      [
        (name: string) => (name === 'db1' ? {} : { units: unit('pve-ha-crm', 'inactive', 'enabled') }),
        /^no .*pve-ha-crm/,
        /^stops pve-ha-crm/,
      ],
    ] as const) {
      assert.match(answerOf(see(scene), 'recovery', 'vm:100'), status);
      assert.match(whatIf(scene), forecast);
    }
  });

  test('names a command that Proxmox VE 8 has when a group keeps a guest on its node', () => {
    const adviceFor = (rules: string): string =>
      see(() => ({ 'ha-rules': rules })).findings.find(({ fault }) => fault === 'no-recovery')?.remedy?.text ?? '';
    assert.match(adviceFor(GROUP.replace(',db3:1', '')), /^Add .* "ha-manager groupconfig" lists the groups\.$/);
    assert.match(adviceFor(PINNED), /"ha-manager rules config"/);
  });

  test('needs the HA services, which are enabled and not only started', () => {
    const view = see(
      on('db3', {
        'ha-node': 'watchdog closed',
        running: 'corosync\npmxcfs',
        units: unit('pve-ha-lrm', 'inactive', 'disabled'),
      }),
    );
    assert.deepEqual(faultsOf(view), ['lrm-dead(no-watchdog-mux no-recovery ha-not-enabled)']);
    assert.deepEqual(faultsOf(see(on('db3', { units: unit('pve-ha-lrm', 'active', 'disabled') }))), ['ha-not-enabled']);
    assert.match(see(on('db3', { running: 'corosync\npmxcfs' })).health.headline, /db3 cannot be fenced: watchdog-mux/);
  });

  test('that runs twice is named in the headline with all the others', () => {
    const running = { db1: 'vm:100\nvm:101', db2: 'vm:102', db3: 'vm:100\nvm:101\nvm:102' };
    const { headline } = see((name) => ({ guests: running[name as keyof typeof running] })).health;
    assert.match(headline, /vm:100, vm:101 and vm:102 are running twice/);
    assert.doesNotMatch(headline, /more error/);
  });
});

describe('names and SSH', () => {
  test('a renamed host is one finding, with its dead LRM and its guest below it', () => {
    const renamed = {
      system: 'new\nsystemd',
      guests: '',
      'host-names': '/etc/hostname new\nnew 10.243.114.1',
      'tree-members': members('new'),
    };
    const view = see(
      on('db1', { ...renamed, 'ha-node': 'watchdog closed\nlrm running' }, { 'ha-files': haFiles({ db1: 200 }) }),
    );
    assert.deepEqual(faultsOf(view), ['host-renamed(lrm-dead guest-down)']);
    assert.match(view.health.headline, /^The host name of the node db1 is new.*\. vm:100 is down\./);
    assert.doesNotMatch(view.health.headline, /pve-ha-lrm|more error/);
    assert.equal(view.findings[0]?.id, 'hostname');
    const later = see(on('db1', { 'host-names': '/etc/hostname new\ndb1 10.243.114.1' }));
    assert.match(later.health.headline, /^db1 would boot with the host name new/);
  });

  test('the own name must resolve to an own address, and pmxcfs must announce that one', () => {
    const resolving = (address: string): Answers => ({ 'host-names': `/etc/hostname db2\ndb2 ${address}` });
    assert.deepEqual(faultsOf(see(on('db2', resolving('')))), ['own-name-unresolvable']);
    assert.deepEqual(faultsOf(see(on('db2', resolving('127.0.1.1')))), ['own-name-loopback']);
    const moved =
      (code: string): Scene =>
      (name) => ({
        'tree-members': members(name, (node) => (node === 'db2' ? '10.243.114.99' : addressOf(node))),
        'peer-logins': name === 'db2' ? logins(name) : `db2 10.243.114.99 ${code}`,
      });
    const failing = moved('255 ssh: connect to host 10.243.114.99 port 22: No route to host');
    const withHosts =
      (scene: Scene): Scene =>
      (name) => ({ ...scene(name), ...on('db2', resolving('10.243.114.99'))(name) });
    assert.deepEqual(faultsOf(see(withHosts(failing))), ['own-name-foreign(members-address(login-failed))']);
    assert.deepEqual(faultsOf(see(failing)), ['members-address(login-failed)']);
    assert.deepEqual(faultsOf(see(withHosts(moved('0')))), [], 'behind NAT the address works');
  });

  test('a login that keeps failing is shown in the words of ssh', () => {
    const refused: Scene = (name) => ({
      'peer-logins': logins(name, (to) => (to === 'db3' ? 'Host key verification failed.' : '')),
    });
    const first = read(
      refused,
      read(() => ({})),
      1000,
    );
    assert.deepEqual(faultsOf(assess(first)), []);
    const [found] = assess(read(refused, first, 16_000)).findings;
    assert.equal(found?.message, 'db1 and db2 cannot log in to db3 by SSH, so migrations to db3 fail.');
    assert.equal(found.evidence[0]?.text, 'ssh root@10.243.114.3: Host key verification failed.');
  });

  test('a name in corosync.conf must resolve on every node', () => {
    const named = conf.replace('10.243.114.3', 'ring3');
    const view = see((name) => ({
      conf: named,
      'tree-conf': named,
      'host-names': `${name} ${addressOf(name)}\nring3 ${name === 'db2' ? '' : '10.243.114.3'}`,
    }));
    assert.match(
      answerOf(view, 'reboot', 'db2'),
      /^no corosync.conf uses ring3 as an address, but that name does not resolve on db2/,
    );
  });
});

test('a migration or replication network that the nodes have left is not healthy', () => {
  const listMessages = ({ findings }: ReturnType<typeof see>): string =>
    findings.flatMap(({ id, message }) => (id === 'migration-setting' ? message : [])).join();
  const withSetting = (setting: string) => see(() => ({ 'tree-transfers': setting }));
  const stale = withSetting('migration: secure,network=10.0.0.0/24');
  assert.match(listMessages(stale), /migrated to db1, db2 and db3: no address in the migration network 10.0.0.0\/24/);
  assert.match(listMessages(withSetting('replication: network=10.0.0.0/24')), /replicated to db1, db2 and db3/);
  assert.equal(listMessages(withSetting('migration: network=10.243.114.0/24')), '');
  assert.equal(withSetting('migration: secure').health.label, 'Healthy');
  assert.notEqual(stale.health.label, 'Healthy');
});
