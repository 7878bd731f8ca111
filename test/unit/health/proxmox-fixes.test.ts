/** The conditions under which a fix for Proxmox VE gets other steps, or none. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, test } from 'node:test';
import { cmapOf } from '../../../agent/core/conf/cmap.ts';
import { removeNode, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { listHostsSteps } from '../../../agent/core/health/faults/name-fixes.ts';
import type { Finding } from '../../../agent/core/health/finding.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { conf, NAMES, partition, said, STOPPED } from '../adopted/recorded-cluster.ts';
import {
  assess,
  groups,
  haFiles,
  logins,
  manager,
  members,
  on,
  read,
  see,
  unit,
  type Answers,
  type Scene,
} from './proxmox-scenes.ts';

const find = ({ findings }: ClusterState, fault: string): Finding =>
  findings.find((found) => found.fault === fault) ?? assert.fail(JSON.stringify(findings));

const stepsOf = (view: ClusterState, fault: string): string =>
  (find(view, fault).remedy?.steps ?? []).map(({ command, node }) => `${node}: ${command}`).join('\n');

/** db1 has left the partition. */
const withoutDb1 =
  (all: Answers): Scene =>
  (name) => ({
    ...all,
    guests: '',
    quorum: name === 'db1' ? partition([1], 3) : partition([2, 3], 3, NAMES.indexOf(name) + 1),
  });

describe('a restart of pve-cluster', () => {
  const hung = { 'tree-hangs': 'yes', 'tree-conf': { kind: 'late' }, 'ha-node': 'watchdog closed' } as const;

  test('comes after everything that would keep it from starting', () => {
    const broken = { ...hung, 'host-names': '/etc/hostname db2\ndb2', units: unit('pve-cluster', 'active', 'masked') };
    assert.match(
      stepsOf(see(on('db2', broken)), 'pmxcfs-hangs'),
      /^db2: .*'\$a 10\.243\.114\.2 db2' \/etc\/hosts\ndb2: systemctl unmask pve-cluster\ndb2: systemctl restart pve-cluster$/,
    );
  });

  test('starts no Corosync that is stopped, because its file may be outdated', () => {
    const stopped = { ...STOPPED, running: 'pmxcfs' };
    assert.match(stepsOf(see(on('db2', { ...stopped, ...hung })), 'pmxcfs-hangs'), /--job-mode=ignore-requirements/);
    const absent = find(see(on('db2', { ...stopped, running: '', 'tree-mount': said('', 1) })), 'no-tree');
    assert.equal(absent.fix, 'repair');
    assert.doesNotMatch(absent.remedy?.text ?? '', /systemctl/);
  });

  test('is left to the console where the app is locked out', () => {
    const { fix, remedy } = find(
      assess(
        read(() => ({ 'process-groups': groups([1, 2]) })),
        ['db3'],
      ),
      'pmxcfs-gave-up',
    );
    assert.deepEqual([fix, remedy?.steps?.at(-1)?.node], ['commands', 'db3']);
    assert.match(remedy?.text ?? '', /root's password/);
  });
});

test('the correction of /etc/hosts keeps the domain, the aliases and the other hosts', () => {
  const [step] = listHostsSteps('db1', 'db1', '192.0.2.1', ['127.0.0.1', '192.0.2.9']);
  const command = step?.command.replace(' -i.bak', '').replace(' /etc/hosts', '') ?? assert.fail();
  const lines = {
    '127.0.0.1 localhost db1': '127.0.0.1 localhost',
    '192.0.2.9\tdb1.example.com db1 pvelocalhost': '192.0.2.1\tdb1.example.com db1 pvelocalhost',
    '192.0.2.9 db10 db1 backup': '192.0.2.9 db10 backup',
    '192.0.2.99 db1-ipmi': '192.0.2.99 db1-ipmi',
    '2001:db8::1 db1': '2001:db8::1 db1',
    '# 192.0.2.9 db1': '# 192.0.2.9 db1',
    '  192.0.2.9 db1': '  192.0.2.1 db1',
    '\t127.0.0.1 localhost DB1': '\t127.0.0.1 localhost',
    '192.0.2.9 DB1.example.com': '192.0.2.1 DB1.example.com',
    '192.0.2.9 db1# old': '192.0.2.1 db1# old',
    '127.0.0.1 localhost db1#added': '127.0.0.1 localhost#added',
    '127.0.0.1 localhost db1 # was db1 once': '127.0.0.1 localhost # was db1 once',
    '127.0.0.1 localhost # not db1': '127.0.0.1 localhost # not db1',
  };
  const output = execFileSync('sh', ['-c', command], { input: Object.keys(lines).join('\n'), encoding: 'utf8' });
  assert.deepEqual(output.split('\n'), Object.values(lines));
});

test('a renamed host gets its name back before any service restarts, and no restart if the name is not in use yet', () => {
  const renamed = {
    system: 'new\nsystemd',
    'host-names': '/etc/hostname new\nnew 10.243.114.1',
    'tree-members': members('new'),
  };
  assert.match(
    stepsOf(see(on('db1', renamed)), 'host-renamed'),
    /10\.243\.114\.1 db1.*set-hostname db1.*restart pve-cluster.*restart pve-ha-crm.*restart pve-ha-lrm$/s,
  );
  const moved = { 'guest-owners': '"200": { "node": "new", "type": "lxc", "version": 1 }' };
  assert.match(
    stepsOf(see(on('db1', renamed, moved)), 'host-renamed'),
    /^db1: mv \/etc\/pve\/nodes\/new\/lxc\/200.conf \/etc\/pve\/nodes\/db1\/lxc\/200.conf$/m,
  );
  const later = on('db1', { 'host-names': '/etc/hostname new\ndb1 10.243.114.1' });
  assert.equal(stepsOf(see(later), 'host-renamed'), 'db1: hostnamectl set-hostname db1');
});

test('a new host key is published only after a confirmation', () => {
  const refused: Scene = (name) => ({
    'peer-logins': logins(name, (to) => (to === 'db3' ? 'Host key verification failed.' : '')),
  });
  assert.equal(stepsOf(see(refused), 'login-failed'), 'db3: pvecm updatecerts');
  assert.match(find(see(refused), 'login-failed').remedy?.confirmation ?? '', /replaced on purpose/);
});

test('a failed login gets the fix that its error and the state of sshd call for', () => {
  const failing = (error: string, own: Answers = {}): ClusterState =>
    see((name) => ({ 'peer-logins': logins(name, (to) => (to === 'db3' ? error : '')), ...on('db3', own)(name) }));
  const adviceOf = (view: ClusterState): string =>
    stepsOf(view, 'login-failed') || `${find(view, 'login-failed').remedy?.text}`;
  const denied = 'root@10.243.114.3: Permission denied (publickey,password).';
  const refused = 'ssh: connect to host 10.243.114.3 port 22: Connection refused';
  const running = unit('ssh', 'active', 'enabled');
  for (const [view, advice] of [
    [failing(denied, { 'ssh-server': 'port 22' }), /^db3: pvecm updatecerts/],
    [failing(denied, { 'ssh-server': 'port 22\npermitrootlogin no' }), /^db3: .*Address .*114\.1,.*prohibit-password/],
    [failing(refused, { units: unit('ssh', 'inactive', 'masked') }), /unmask ssh\n.*enable --now ssh$/],
    [failing(refused, { units: running, 'ssh-server': 'port 2222' }), /^sshd on db3 listens on port 2222/],
    [failing(refused, { units: running, 'ssh-server': 'port 22' }), /^sshd is running on db3, so a firewall/],
    [failing(refused.replace('refused', 'timed out')), /^The connection does not reach sshd on db3/],
    [failing('/root/.ssh/config: terminating, 1 bad configuration options'), /^The app does not know the cause/],
  ] as const)
    assert.match(adviceOf(view), advice);
});

test('a node whose key no other accepts is one finding, with one step', () => {
  const view = see(on('db1', { 'peer-logins': logins('db1', () => 'root@db: Permission denied (publickey).') }));
  assert.deepEqual(
    [
      view.findings.flatMap(({ fault, message }) => (fault === 'login-failed' ? message : [])),
      stepsOf(view, 'login-failed'),
    ],
    [['db1 cannot log in to db2 and db3 by SSH, so migrations from db1 fail.'], 'db1: pvecm updatecerts'],
  );
});

test('a damaged database is replaced only where the node can fetch the current one', () => {
  const failed = (error: string, more: Answers = {}): ClusterState =>
    see(
      on('db2', {
        running: 'corosync\nwatchdog-mux',
        'tree-mount': said('', 1),
        units: unit('pve-cluster', 'failed', 'enabled'),
        'unit-log': `pve-cluster [database] crit: unable to set WAL mode: ${error}`,
        ...more,
      }),
    );
  const fault = 'pmxcfs-database-damaged';
  assert.match(stepsOf(failed('file is not a database'), fault), /mv \S+config\.db\*.*restart pve-cluster$/s);
  assert.equal(stepsOf(failed('file is not a database', { ...STOPPED, running: '' }), fault), '');
  assert.equal(failed('disk I/O error').findings[0]?.fault, 'no-tree');
});

test('a node without its directory in /etc/pve is no target of a recovery', () => {
  const view = see(() => ({ 'ha-files': `${haFiles()}nodes/db1/qemu-server\nnodes/db2/qemu-server\n` }));
  assert.match(stepsOf(view, 'pve-directory-missing'), /^db3: pvecm updatecerts\n/);
  assert.match(
    find(view, 'pve-directory-missing').effects?.[0]?.message ?? '',
    /may assign it to db3, where the directory/,
  );
});

test('the API services are unmasked, started and enabled', () => {
  const units = [
    unit('pveproxy', 'inactive', 'masked'),
    unit('pvedaemon', 'activating', 'enabled'),
    unit('pvestatd', 'failed', 'enabled'),
  ];
  assert.equal(
    stepsOf(see(on('db2', { units: units.join('\n') })), 'pve-service-stopped'),
    'db2: systemctl unmask pveproxy\ndb2: systemctl enable --now pveproxy pvestatd',
  );
});

test('a node whose Corosync is stopped is also reported for an address that it lacks', () => {
  const addresses = '2: eth0    inet 10.243.114.33/24 brd 10.243.114.255 scope global eth0\n';
  const view = see(on('db3', { ...STOPPED, running: 'pmxcfs', addresses }));
  assert.match(find(view, 'address').message, /lists 10\.243\.114\.3 for db3 on link 0/);
});

describe('HA', () => {
  test('needs no action while the lock of a failed manager expires, and a restart of one that is silent', () => {
    const silent = { 'ha-manager': manager({ state: 'started', running: 1 }, 90) };
    const failed = assess(read(withoutDb1(silent)), ['db1']);
    for (const fault of ['no-ha-manager', 'guest-down'])
      assert.match(find(failed, fault).remedy?.text ?? '', /No action is needed/);
    assert.match(
      stepsOf(
        see(() => silent),
        'no-ha-manager',
      ),
      /^db1: .*CONT pve-ha-crm\ndb1: systemctl restart pve-ha-crm$/,
    );
  });

  test('gets a second CRM, which can take over', () => {
    const stopped: Scene = (name) => (name === 'db1' ? {} : { units: unit('pve-ha-crm', 'inactive', 'enabled') });
    assert.match(stepsOf(see(stopped), 'no-recovery'), /^db2: systemctl enable --now pve-ha-crm .*\ndb3: /);
  });

  test('cannot start or recover a guest without a configuration', () => {
    const lost = { 'guest-owners': '{}' };
    const never = see(() => ({ ...lost, guests: '', 'ha-manager': manager({ state: 'request_start', node: null }) }));
    assert.deepEqual(find(never, 'guest-down').remedy?.commands, ['ha-manager remove vm:100']);
    assert.match(
      find(
        see(() => lost),
        'no-recovery',
      ).message,
      /no configuration in \/etc\/pve/,
    );
  });

  test('quotes the log of the LRM for a guest in the error state', () => {
    const view = see(
      on('db1', { 'unit-log': 'pve-ha-lrm VM is locked (backup)' }, { 'ha-manager': manager({ state: 'error' }) }),
    );
    assert.equal(find(view, 'guest-failed').evidence.at(-1)?.text, 'pve-ha-lrm.service: VM is locked (backup)');
  });

  test('services are unmasked and enabled, and not only started', () => {
    const masked = on('db3', { 'ha-node': 'watchdog closed', units: unit('pve-ha-lrm', 'inactive', 'masked') });
    assert.equal(
      stepsOf(see(masked), 'lrm-dead'),
      'db3: systemctl unmask pve-ha-lrm\ndb3: systemctl enable --now pve-ha-crm pve-ha-lrm',
    );
  });

  test('is not armed while a node that is cut off may run guests that are not frozen', () => {
    const ignoring = manager({ state: 'started' }).replace('{', '{"disarm":{"mode":"ignore","state":"disarmed"},');
    const hosts = read(withoutDb1({ 'ha-manager': ignoring, 'ha-node': 'watchdog closed\nlrm running' }));
    assert.equal(stepsOf(assess(hosts), 'ha-disarmed'), '');
    const { confirmation = '', steps = [] } = find(assess(hosts, ['db1']), 'ha-disarmed').remedy ?? {};
    assert.deepEqual([/db1 is powered off/.test(confirmation), steps.length], [true, 1]);
  });

  test('gives a guest in the error state its former request, and leaves it alone on a node that is away', () => {
    const failed = { 'ha-manager': manager({ state: 'error' }), 'ha-files': haFiles({}, 'stopped') };
    assert.match(
      stepsOf(
        see(() => failed),
        'guest-failed',
      ),
      /--state disabled\n.*until.*\n.*--state stopped$/,
    );
    assert.equal(stepsOf(assess(read(withoutDb1(failed)), ['db1']), 'guest-failed'), '');
  });
});

test('of a guest that runs twice, the copy without the configuration stops, unless a node has an /etc/pve of its own', () => {
  const twice = { guests: 'vm:100', 'guest-owners': '"100": { "node": "db2", "type": "qemu", "version": 1 }' };
  assert.deepEqual(
    find(
      see(() => twice),
      'running-twice',
    ).remedy?.steps?.map(({ node }) => node),
    ['db1', 'db3'],
  );
  const outdated = { 'guest-owners': twice['guest-owners'].replace('db2', 'db1') };
  const gaveUp = on('db1', outdated, { ...twice, 'process-groups': groups([2, 3]) });
  assert.match(stepsOf(see(gaveUp), 'running-twice'), /^db1: .*\ndb3: /);
  const local = on('db3', { 'tree-members': '{"nodename": "db3", "version": 0}' }, twice);
  assert.equal(stepsOf(see(local), 'running-twice'), '');
});

test('a node that was deleted while running can be separated, and added again while the cluster has its directory', () => {
  const removed = removeNode(conf, 3);
  const text = setConfigVersion(removed.ok ? removed.value : assert.fail(), 99);
  const seeDeleted = (all: Answers, own: Answers = {}): Finding => {
    const rest = (name: string): Answers => ({
      conf: text,
      'tree-conf': text,
      cmap: [...cmapOf(text)].map(([key, value]) => `${key} (str) = ${value}`).join('\n'),
      quorum: partition([1, 2], 2, NAMES.indexOf(name) + 1),
    });
    return find(
      see((name) => ({ ...all, ...(name === 'db3' ? { ...STOPPED, running: 'pmxcfs', ...own } : rest(name)) })),
      'node-deleted',
    );
  };
  const action = { kind: 'separate-node', nodeId: 3, name: 'db3' };
  assert.deepEqual(seeDeleted({}).remedy?.action, { ...action, canRejoin: true });
  const cleanedUp = seeDeleted({ 'ha-files': haFiles().replace(/.*db3.*/, '') });
  assert.deepEqual(cleanedUp.remedy?.action, { ...action, canRejoin: false });
  const ownedBy = (node: string): Answers => ({ 'guest-owners': `"200": { "node": "${node}", "type": "lxc" }` });
  const { remedy } = seeDeleted(ownedBy('db1'), ownedBy('db3'));
  assert.deepEqual([remedy?.action?.kind, remedy?.task?.kind], ['rejoin-node', 'power-off']);
  assert.equal(seeDeleted(ownedBy('db3'), ownedBy('db3')).remedy?.action?.kind, 'separate-node');
});
