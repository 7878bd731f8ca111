/** Tests what guests, HA and the other dependents answer to changes of a cluster. node/changes/pairs carries these changes out. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { withRenamedNode } from '../../../agent/changes/addresses-and-names/node-lists.ts';
import { answerLines } from '../../../agent/core/changes/dependents/answer-words.ts';
import { changesOfEdit, type ShapeChange } from '../../../agent/core/changes/dependents/change.ts';
import type { Facts } from '../../../agent/changes/dependents/dependent.ts';
import { answersTo } from '../../../agent/changes/dependents/list.ts';
import { formerNodesIn } from '../../../agent/changes/ha/former-nodes.ts';
import { checkMembers } from '../../../agent/changes/ha/plan.ts';
import { changeLink, newConf, removeNode, setNodeKey, setValue, withDevice } from '../../../agent/core/conf/index.ts';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import type { PublishedLock } from '../../../agent/guests/reports/published-guests.ts';
import { readConfiguration } from '../../../agent/core/pacemaker/configuration.ts';
import type { HaNode, HaResource } from '../../../agent/core/pacemaker/ha-state.ts';
import { deviceXml, guestXml } from '../../../agent/core/pacemaker/written.ts';
import { err, ok, type Result } from '../../../agent/core/result.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

const sure = (made: Result<string, string>): string => (made.ok ? made.value : assert.fail(made.error));

const confOf = (count: number): string =>
  newConf({
    clusterName: 'c',
    transport: 'knet',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => ({
      nodeId: index + 1,
      name: `pve${index + 1}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${index + 1}` }],
    })),
  });

interface Cluster {
  readonly conf?: string;
  /** The text of each guest's file, by its node and number. */
  readonly guests?: Readonly<Record<`${string}/${number}`, string>>;
  readonly files?: Readonly<Record<string, string>>;
  readonly firewallOn?: readonly string[];
  readonly metrics?: string;
  /** Pacemaker manages vm:100 on pve2. */
  readonly ha?: {
    readonly optionsOf?: (node: string) => Record<string, string>;
    readonly isPaused?: boolean;
    readonly isSilent?: boolean;
    /** A device for a node that is no member. */
    readonly deviceFor?: string;
    readonly states?: Readonly<Record<string, HaNode['state']>>;
    readonly guest?: Partial<HaResource>;
  };
  readonly deviceFails?: boolean;
  /** The operations that have noted their locks. */
  readonly locks?: PublishedLock[];
}

function statusOf(conf: string): EngineStatus {
  const members = modelOf(conf).nodelist.map(({ addresses, name }, index) => ({
    nodeId: nodeId(index + 1),
    name,
    votes: 1,
    addresses,
    local: index === 0,
    state: 'member' as const,
  }));
  const votes = members.length;
  return {
    engine: 'corosync',
    state: { kind: 'operational' },
    clusterName: 'c',
    configVersion: 1,
    transport: 'knet',
    localNode: nodeId(1),
    ringId: null,
    members,
    links: [],
    quorum: { quorate: true, expectedVotes: votes, highestExpected: votes, totalVotes: votes, quorum: 2, flags: [] },
  };
}

function pacemakerOf(names: readonly string[], ha: NonNullable<Cluster['ha']>) {
  const { guest = {}, isPaused = false, optionsOf = () => ({}), states = {} } = ha;
  const devices = [...names, ...(ha.deviceFor === undefined ? [] : [ha.deviceFor])].map((node) =>
    deviceXml({ node, agent: 'fence_x', options: optionsOf(node) }),
  );
  const configuration = readConfiguration(`<cib><configuration><crm_config><cluster_property_set>
    <nvpair name="maintenance-mode" value="${isPaused}"/></cluster_property_set></crm_config>
    <resources>${devices.join('')}${guestXml({ kind: 'vm', vmid: 100, downS: 60 })}</resources></configuration></cib>`);
  const resource: HaResource = {
    id: 'vm-100',
    name: 'vm:100',
    vmid: 100,
    group: null,
    state: 'running',
    nodes: ['pve2'],
    isWanted: true,
    isManaged: true,
    onlyOn: null,
    failures: [],
    ...guest,
  };
  const nodes = names.map((name) => ({ name, state: states[name] ?? 'online' }));
  const fencing = { kind: 'devices', devices: [], resets: [] } as const;
  return { configuration, isPaused, isQuorate: true, nodes, resources: [resource], rules: [], fencing };
}

function factsOf({
  conf = confOf(3),
  deviceFails,
  files = {},
  firewallOn = [],
  guests = {},
  ha,
  locks = [],
  metrics,
}: Cluster): Facts {
  const status = statusOf(conf);
  const names = status.members.map(({ name }) => name ?? '');
  const firewall = { sinceMs: 1, refusal: null, sshPorts: [22], isWitness: false, loggedIn: [], addresses: [] };
  const seen = ha === undefined ? null : pacemakerOf(names, ha);
  return {
    status,
    conf,
    self: 'pve1',
    guests: async () =>
      Object.entries(guests).map(([path, text]) => {
        const [node = '', vmid] = path.split('/');
        return { node, vmid: Number(vmid), kind: 'vm', path, text, conf: readGuest(text) };
      }),
    published: async () => ({ format: 1, epoch: 1, guests: {}, locks }),
    nodes: async () =>
      names.map((name, index) => ({
        nodeId: index + 1,
        name,
        disk: null,
        running: 1,
        interfaces: [`10.0.0.${index + 1}/24`, `10.5.0.${index + 1}/24`, `10.6.0.${index + 1}/24`],
        firewall: { ...firewall, isOn: firewallOn.includes(name) },
        ...(index === 0 && metrics !== undefined && { metrics }),
      })),
    text: async (path) => files[path] ?? '',
    firewallFiles: async () => Object.keys(files).filter((path) => path.endsWith('.fw')),
    ha: async () => seen && { configuration: seen.configuration, seen: ha?.isSilent === true ? null : seen },
    sbd: async () => null,
    tryDevice: async ({ node }) => (deviceFails === true ? err(`the device has no "${node}"`) : ok(null)),
  };
}

/** A line for each dependent that is concerned: "ha refuses: ...". */
const ask = async (cluster: Cluster, ...changes: readonly ShapeChange[]): Promise<string> =>
  (await answersTo(changes, factsOf(cluster)))
    .flatMap(({ detail, id, verdict }) => (verdict === 'unconcerned' ? [] : `${id} ${verdict}: ${detail}`))
    .join('\n');

const RENAME = { kind: 'rename-node', from: 'pve2', to: 'pve9' } as const;
const JOIN = { kind: 'join', names: ['pve4'] } as const;
const removal = (count: number, state: 'member' | 'absent', ...names: string[]): ShapeChange => ({
  kind: 'remove',
  nodes: names.map((name) => ({ name, state })),
  after: names.reduce((text, name) => sure(removeNode(text, Number(name.slice(3)))), confOf(count)),
});
const edit = (after: string, restarts = false): ShapeChange[] => changesOfEdit({ before: confOf(3), after, restarts });

void test('every dependent answers, and those that are not concerned share a line', async () => {
  const answers = await answersTo([{ kind: 'key' }], factsOf({ ha: {} }));
  assert.equal(new Set(answers.map(({ id }) => id)).size, 12);
  assert.match(
    answerLines(answers).join('\n'),
    /^Not affected: Guests, HA, Fence devices, sbd, .* and Ringmaster's services\.$/,
  );
});

void test('no node that runs leaves during a migration, and a dead one still may', async () => {
  const cluster = { guests: { 'pve1/100': 'lock: migrate\n' } };
  for (const change of [removal(3, 'member', 'pve3'), { kind: 'dissolve' } as const])
    assert.match(await ask(cluster, change), /^guests refuses: Guest 100 is locked \(migrate\)/m);
  assert.doesNotMatch(await ask(cluster, removal(3, 'absent', 'pve3')), /refuses/);
});

void describe('a new name for a node', () => {
  void test('is followed by guests, HA, the fence device, storages and backup jobs', async () => {
    const files = {
      'storage.cfg': 'dir: fast\n\tpath /fast\n\tnodes pve2\n',
      'jobs.cfg': 'vzdump: night\n\tall 1\n\tnode pve2\n',
    };
    const said = await ask({ files, guests: { 'pve2/100': '' }, ha: {} }, RENAME);
    for (const id of ['guests', 'ha', 'fence-devices', 'storages', 'backup-jobs'])
      assert.match(said, new RegExp(`^${id} follows: .*pve9`, 'm'));
    assert.doesNotMatch(said, /refuses/);
  });

  void test('waits for an operation that has the old name', async () => {
    assert.match(
      await ask({ guests: { 'pve2/100': 'lock: backup' } }, RENAME),
      /guests refuses: .*Wait.*qm unlock 100/,
    );
    const locks = [{ vmid: 100, word: 'backup', process: '1' }];
    for (const cluster of [
      { guests: { 'pve2/100': 'lock: backup' }, locks },
      { guests: { 'pve1/101': 'lock: migrate' } },
    ])
      assert.match(await ask(cluster, RENAME), /guests refuses: .*Wait for that operation to finish\.$/m);
    assert.doesNotMatch(await ask({ guests: { 'pve1/101': 'lock: backup' } }, RENAME), /refuses/);
  });

  void test('is refused while Pacemaker or the device does not answer', async () => {
    assert.match(await ask({ ha: { isSilent: true } }, RENAME), /ha refuses: .*is not responding on pve1/);
    assert.match(await ask({ ha: {}, deviceFails: true }, RENAME), /fence-devices refuses/);
  });

  void test('is refused as an edit, which nothing follows', async () => {
    const said = await ask(
      { guests: { 'pve2/100': '' }, ha: {} },
      ...edit(sure(setNodeKey(confOf(3), 2, 'name', 'pve9'))),
    );
    assert.match(said, /guests refuses: .*pvecm rename-node pve2 pve9.*\nha refuses: /);
  });

  void test('changes that word of a list, and no other byte', () => {
    const file = (nodes: string): Buffer =>
      Buffer.from(
        `# pve2 \xe4\r\ndir: a\r\n\tpath /pve2\r\n\tnodes ${nodes} # pve2\r\n\r\ndir: b\r\n\tnodes pve22\r\n`,
        'latin1',
      );
    assert.deepEqual(withRenamedNode(file('pve1,pve2'), 'nodes', 'pve2', 'pve9'), file('pve1,pve9'));
  });
});

void describe('a join under HA', () => {
  const ownAddress = (node: string) => ({ ip: `bmc-${node}` });

  void test('gives the node a device where one device knows all machines by name', async () => {
    assert.match(await ask({ ha: {} }, JOIN), /^fence-devices follows: pve4 is assigned a fence_x fence device/m);
    const oneRenamed = (node: string): Record<string, string> => (node === 'pve1' ? { plug: 'old' } : {});
    assert.match(await ask({ ha: { optionsOf: oneRenamed } }, JOIN), /^fence-devices follows/m);
  });

  void test('is refused where the node could not be fenced, except in maintenance mode', async () => {
    const wayOut = /fence-devices refuses: .*pvecm ha pause.*pvecm ha add --fence fence_x pve4:/;
    assert.match(await ask({ ha: { optionsOf: ownAddress } }, JOIN), wayOut);
    assert.match(await ask({ ha: { optionsOf: (plug) => ({ plug }) } }, JOIN), wayOut);
    assert.match(await ask({ ha: {}, deviceFails: true }, JOIN), wayOut);
    assert.match(await ask({ ha: { optionsOf: ownAddress, isPaused: true } }, JOIN), /^fence-devices warns/m);
  });

  void test('asks a device whose list names the node already', async () => {
    const ha = { optionsOf: ownAddress, deviceFor: 'pve4' };
    assert.match(
      await ask({ ha }, JOIN),
      /^fence-devices follows: The fence device fence-pve4 for pve4 is responding/m,
    );
    assert.match(
      await ask({ ha, deviceFails: true }, JOIN),
      /^fence-devices refuses: .*fence-pve4: the device has no/m,
    );
  });

  void test('HA is not ready while a member has no device or no Pacemaker', () => {
    const failed = (count: number): string[] =>
      checkMembers(statusOf(confOf(count)), pacemakerOf(['pve1', 'pve2', 'pve3'], {}))
        .filter(({ state }) => state === 'fail')
        .map(({ detail }) => detail.split(/[.,]/)[0] ?? '');
    assert.deepEqual(failed(3), []);
    assert.deepEqual(failed(4), ['No fence device is configured for pve4', 'Pacemaker has had no contact with pve4']);
  });
});

void describe('a removal', () => {
  const four = { conf: confOf(4), guests: { 'pve2/100': '' } };

  void test('offers to confirm a fencing only for a node that is not in the ring', async () => {
    const cluster = { ...four, ha: { states: { pve2: 'unclean' } } } as const;
    assert.match(await ask(cluster, removal(4, 'absent', 'pve2')), /sure that pve2 is powered off.*--confirm pve2/);
    assert.match(await ask(cluster, removal(4, 'member', 'pve2')), /^ha refuses: (?!.*--confirm).*The node is online/m);
  });

  void test('says where the guests go', async () => {
    assert.match(await ask(four, removal(4, 'absent', 'pve2')), /guest 100\. "pvecm restore-files pve2"/);
    assert.match(await ask(four, removal(4, 'member', 'pve2')), /guest 100\. Migrate them to another node first/);
  });

  void test('names the leaving nodes whose firewall is on', async () => {
    const cluster = { conf: confOf(7), firewallOn: ['pve1', 'pve2', 'pve3'] };
    assert.match(
      await ask(cluster, removal(7, 'member', 'pve1')),
      /pve1 loses its firewall .* all of its ports are open/,
    );
    assert.match(
      await ask(cluster, removal(7, 'member', 'pve2', 'pve3', 'pve4')),
      /: pve2 and pve3 lose their firewall/,
    );
    assert.doesNotMatch(await ask(cluster, removal(7, 'member', 'pve4', 'pve5')), /firewall/);
    assert.match(await ask(cluster, { kind: 'dissolve' }), /pve1, pve2 and pve3 lose their firewall .* their ports/);
  });

  void test('is found again in the nodes of Pacemaker, which leaves remote nodes alone', () => {
    // The first line is from Pacemaker 2.1.5.
    const cib = `<node id="1" uname="pve1"/><node id="3" uname="pve3"/>
      <node type="remote" id="7" uname="7"/><node id="far" uname="far"/><node_state id="5" uname="pve5"/>`;
    assert.deepEqual(formerNodesIn(cib, [1, 2]), ['pve3']);
  });

  void test('never takes a guest of HA along', async () => {
    assert.doesNotMatch(await ask({ ...four, ha: {} }, removal(4, 'member', 'pve2')), /refuses/);
    const stays = /ha refuses: HA has not moved vm:100/;
    assert.match(await ask({ ...four, ha: { guest: { state: 'stopped' } } }, removal(4, 'member', 'pve2')), stays);
    assert.match(await ask({ ...four, ha: { isPaused: true } }, removal(4, 'member', 'pve2')), stays);
    assert.match(await ask({ ...four, ha: {} }, removal(4, 'absent', 'pve2')), stays);
    const unclean = { states: { pve2: 'unclean' } } as const;
    assert.match(await ask({ ...four, ha: unclean }, removal(4, 'absent', 'pve2')), /not fenced pve2.*--confirm pve2/);
  });

  void test('of a running node is refused when HA would be left with two votes', async () => {
    assert.match(await ask({ ha: {} }, removal(3, 'member', 'pve3')), /ha refuses: .*cannot recover vm:100.*QDevice/);
    assert.match(await ask({ ha: {} }, removal(3, 'absent', 'pve3')), /ha warns: .*cannot recover vm:100/);
    assert.doesNotMatch(await ask({ ha: { isPaused: true } }, removal(3, 'member', 'pve3')), /refuses/);
  });
});

void test('a restart of Corosync needs maintenance mode, also when Pacemaker does not answer', async () => {
  const restart = edit(setValue(confOf(3), 'totem', 'netmtu', '1400'), true);
  assert.match(await ask({ ha: {} }, ...restart), /ha refuses: Corosync restarts.*pvecm ha pause/);
  assert.match(await ask({ ha: { isSilent: true } }, ...restart), /ha refuses/);
  assert.match(await ask({ ha: { isPaused: true } }, ...restart), /ha warns: .*pvecm ha resume/);
  assert.equal(await ask({ ha: { isSilent: true } }, { kind: 'restart' }), '', 'the repair of one engine');
});

void test('a QDevice refuses another engine and another name of the cluster', async () => {
  const conf = withDevice(confOf(2), '10.0.0.9');
  const renamed = changesOfEdit({ before: conf, after: setValue(conf, 'totem', 'cluster_name', 'd'), restarts: true });
  assert.match(await ask({ conf }, ...renamed), /witness refuses: .*pvecm qdevice remove/);
  assert.match(await ask({ conf }, { kind: 'engine', to: 'totem' }), /witness refuses: .*only with Corosync/);
  assert.match(await ask({ conf, ha: {} }, { kind: 'qdevice', host: null }), /ha refuses: Without the QDevice/);
});

void test('a node that leaves alone learns what it loses, and what the cluster may still do to it', async () => {
  const files = {
    'storage.cfg': 'nfs: nas\n\tserver 10.0.0.9\n\texport /x\n',
    'jobs.cfg': 'vzdump: night\n\tall 1\n\tstorage nas\n\nvzdump: day\n\tall 1\n\tstorage local\n',
  };
  const cluster = { files, firewallOn: ['pve1'], guests: { 'pve1/100': '', 'pve2/101': '' }, ha: {} };
  const said = await ask(cluster, { kind: 'leave-alone', as: 'member' });
  assert.match(said, /^guests warns: pve1 keeps guest 100\./m);
  assert.match(said, /^ha warns: .*manage them: vm:100/m);
  assert.match(said, /^fence-devices warns: The cluster may reset this host/m);
  assert.match(said, /^firewall warns: pve1 loses its firewall/m);
  assert.match(said, /^storages warns: This host disables nas and/m);
  assert.match(said, /^backup-jobs warns: night writes/m);
  assert.doesNotMatch(await ask(cluster, { kind: 'leave-alone', as: 'removed' }), /fence-devices/);
});

void test('new addresses name all that keeps an old one', async () => {
  const files = {
    'firewall/cluster.fw': '[IPSET peers]\n10.0.0.1\n10.0.0.11 # not 10.0.0.1\n',
    'firewall/100.fw': '[RULES]\nIN ACCEPT -source 10.0.0.7,10.0.0.1/32\n',
    'storage.cfg': 'nfs: nas\n\tserver 10.0.0.1\n\texport /x\n',
  };
  const said = await ask(
    { files, metrics: '10.0.0.1' },
    ...edit(sure(changeLink(confOf(3), 0, new Map([[1, '10.1.0.1']])))),
  );
  assert.match(said, /^firewall warns: .*: firewall\/cluster\.fw line 2\.$/m);
  assert.match(said, /^guest-firewall warns: .*: firewall\/100\.fw line 2\.$/m);
  assert.match(said, /^storages warns: nas stays mounted from 10\.0\.0\.1/m);
  assert.match(said, /^metrics warns: pve1 .*10\.0\.0\.1/m);
});

void test('a link that moves to the subnet of an NFS server gets a warning', async () => {
  const files = { 'storage.cfg': 'nfs: nas\n\tserver 10.5.0.9\n\texport /x\n' };
  const moveTo = (network: string): Promise<string> =>
    ask({ files }, ...edit(sure(changeLink(confOf(3), 0, new Map([1, 2, 3].map((id) => [id, `${network}.${id}`]))))));
  assert.match(
    await moveTo('10.5.0'),
    /^storages warns: Link 0 would share its subnet with 10\.5\.0\.9, the NFS server of nas/m,
  );
  assert.doesNotMatch(await moveTo('10.6.0'), /^storages/m);
});

void test('a removal warns of the shared storages that the node can use, and of no others', async () => {
  const files = { 'storage.cfg': 'nfs: nas\n\tserver 10.0.0.9\n\texport /x\n\tnodes pve1,pve2\n' };
  assert.match(await ask({ files }, removal(3, 'member', 'pve2')), /^storages warns: pve2 keeps its access to nas\./m);
  assert.doesNotMatch(await ask({ files }, removal(3, 'member', 'pve3')), /^storages/m);
});
