/** The procedures that create a cluster, add a node and join, with their checks and their rollback. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import { requestRollback, untilRolledBack } from '../../../agent/rollout/run-rollout.ts';
import { lastRollout } from '../../../agent/rollout/store.ts';
import { diagnose, isOldDialect, parse, setConfigVersion, withDevice } from '../../../agent/core/conf/index.ts';
import { withLink, withoutLink } from '../../../agent/core/conf/link-edits.ts';
import { readLinkPolicy } from '../../../agent/core/conf/link-policy.ts';
import { linksOf } from '../../../agent/core/conf/model.ts';
import { engineSettings } from '../../../agent/core/engine/settings.ts';
import type { Result } from '../../../agent/core/result.ts';
import { addNodeToCluster, undoAddNode } from '../../../agent/changes/join/add-node.ts';
import { createCluster } from '../../../agent/changes/create/create.ts';
import { installConf } from '../../../agent/changes/edit-conf/install-conf.ts';
import { joinCluster } from '../../../agent/changes/join/join.ts';
import { preflightAdd, preflightJoin } from '../../../agent/changes/join/preflight.ts';
import type { Node } from '../../../agent/node/node.ts';
import type { CreateRequest, JoinTicket } from '../../../agent/rpc/api.ts';
import { type MemoryNode, memoryNode, stepWatcher } from './memory-node.ts';

const create: CreateRequest = {
  clusterName: 'lab',
  engine: 'totem',
  links: [],
  linkMode: null,
  nodeId: null,
  votes: 1,
};
const at = (...addresses: string[]) => addresses.map((address, link) => ({ link, address, priority: null }));

async function member(): Promise<MemoryNode> {
  const node = memoryNode('pve1');
  await createCluster(node.ports, create, stepWatcher());
  node.calls.length = 0;
  return node;
}

const addPve2 = {
  name: 'pve2',
  addresses: [],
  offered: [{ address: '10.0.0.2', prefix: 24 }],
  nodeId: null,
  votes: 1,
};

describe('creating a cluster', () => {
  test('writes corosync.conf to /etc/corosync and the tree, starts the engine before pmxcfs, and ends with quorum', async () => {
    const node = memoryNode('pve1');
    const watcher = stepWatcher();
    await createCluster(node.ports, create, watcher);
    const conf = modelOf(node.conf ?? '');
    assert.equal(conf.totem.clusterName, 'lab');
    assert.equal(conf.totem.transport, 'knet');
    assert.equal(conf.totem.secauth, 'on');
    assert.equal(node.authkey, 'a2V5');
    assert.deepEqual(conf.nodelist, [
      { nodeId: 1, name: 'pve1', votes: 1, addresses: [{ link: 0, address: '10.0.0.1' }] },
    ]);
    assert.equal(node.tree?.get('corosync.conf'), node.conf);
    assert.ok(node.calls.indexOf('restart engine') < node.calls.indexOf('restart pmxcfs'));
    assert.deepEqual(
      watcher.states(),
      ['check', 'key', 'tree', 'conf', 'engine', 'pmxcfs', 'quorum'].map((id) => `${id} done`),
    );
  });

  test('removes the records of a former cluster, while pmxcfs writes new ones', async () => {
    const node = memoryNode('pve1');
    const { tree } = node.ports;
    node.tree?.set('ringmaster/rollout.json', 'of the former cluster');
    const { remove } = tree;
    const writing: typeof remove = async (path, ...former) => {
      if (path === 'ringmaster') node.tree?.set('ringmaster/tasks/pve1.json', 'new');
      await remove(path, ...former);
    };
    Object.assign(tree, { remove: writing });
    await createCluster(node.ports, create, stepWatcher());
    assert.deepEqual([...(node.tree?.keys() ?? [])].sort(), ['corosync.conf', 'ringmaster/tasks/pve1.json']);
  });

  test('a second link raises no warning, and can be preferred and removed', async () => {
    const node = memoryNode('pve1');
    await createCluster(node.ports, create, stepWatcher());
    const unwrap = (made: Result<string, string>): string => (made.ok ? made.value : assert.fail(made.error));
    const text = unwrap(withLink(node.conf ?? '', 1, new Map([[1, '10.10.20.1']])));
    const rulesOf = (conf: string): string[] => diagnose(conf, { dialect: 'bundled' }).map(({ rule }) => rule);
    assert.deepEqual(rulesOf(text), rulesOf(node.conf ?? ''));
    assert.equal(isOldDialect(text), false);
    assert.equal(readLinkPolicy(parse(text), 'bundled').mode, 'priority');
    for (const link of [0, 1]) assert.deepEqual(linksOf(unwrap(withoutLink(text, link, 'bundled'))), [1 - link]);
  });

  test('the second ring of the Proxmox VE chapter becomes a second link, with a warning about rrp_mode', async () => {
    const node = memoryNode('pve1');
    await createCluster(node.ports, create, stepWatcher());
    const text = (node.conf ?? '')
      .replace('linknumber: 0', 'bindnetaddr: 10.0.0.1\nringnumber: 0')
      .replace('ring0_addr: 10.0.0.1', '$&\nring1_addr: 10.10.20.1')
      .replace('secauth: on', 'interface {\nbindnetaddr: 10.10.20.1\nringnumber: 1\n}\nrrp_mode: passive\n$&');
    const problems = diagnose(text, { dialect: 'bundled' }).filter(({ severity }) => severity !== 'info');
    assert.deepEqual(
      problems.map(({ rule, severity }) => `${severity} ${rule}`),
      ['warning rrp-ignored'],
    );
    const settings = engineSettings(text);
    assert.deepEqual(settings.ok && settings.value.links.map(({ port }) => port), [5405, 5406]);
  });

  test('on Corosync makes a key and uses the transport knet', async () => {
    const node = memoryNode('pve1');
    await createCluster(node.ports, { ...create, engine: 'corosync' }, stepWatcher());
    assert.equal(node.authkey, 'a2V5');
    assert.equal(node.choice, 'corosync');
    const { totem } = modelOf(node.conf ?? '');
    assert.deepEqual([totem.transport, totem.secauth], ['knet', 'on']);
  });

  for (const [engine, priority, linkMode, expected] of [
    ['totem', null, null, /link_mode: passive[^]*transport: knet/],
    ['totem', null, 'passive', /transport: udpu[^]*rrp_mode: passive/],
    ['totem', 20, null, /knet_link_priority: 20[^]*link_mode: passive[^]*transport: knet/],
    ['corosync', null, null, /link_mode: passive[^]*transport: knet/],
  ] as const) {
    test(`with two links on ${engine}${priority === null ? '' : ' and a priority'}${linkMode === null ? '' : ' and a mode'} has both networks in its file`, async () => {
      const node = memoryNode('pve1');
      node.owns.push('10.10.20.1');
      const links = at('10.0.0.1', '10.10.20.1').map((one) => ({ ...one, priority }));
      await createCluster(node.ports, { ...create, engine, links, linkMode }, stepWatcher());
      assert.match(node.conf ?? '', /ring0_addr: 10\.0\.0\.1\n +ring1_addr: 10\.10\.20\.1\n/);
      assert.match(node.conf ?? '', expected);
    });
  }

  for (const [what, change, reason] of [
    ['a name of 16 characters', { clusterName: 'abcdefghijklmnop' }, /16 characters; the maximum is 15/],
    ['a name with a space', { clusterName: 'my lab' }, /letters, digits and hyphens/],
    ['a name that begins with a hyphen', { clusterName: '-lab' }, /letters, digits and hyphens/],
    ['no votes', { votes: 0 }, /at least one vote/],
    ['an address of another host', { links: at('10.0.0.9') }, /not an address of this node/],
    ['the same address on two links', { links: at('10.0.0.1', '10.0.0.1') }, /both would fail together/],
    ['a mode of two links for one', { linkMode: 'passive' }, /specify a second address/],
    ['a loopback address', { links: at('127.0.1.1') }, /loopback/],
  ] as const) {
    test(`refuses ${what} and changes nothing`, async () => {
      const node = memoryNode('pve1');
      await assert.rejects(createCluster(node.ports, { ...create, ...change }, stepWatcher()), reason);
      assert.deepEqual(node.calls, []);
      assert.equal(node.conf, null);
    });
  }

  test('refuses a host name that resolves to a loopback address, and says what to do', async () => {
    const node = memoryNode('pve1');
    node.addresses['pve1'] = ['127.0.1.1'];
    await assert.rejects(createCluster(node.ports, create, stepWatcher()), /127\.0\.1\.1.*\/etc\/hosts.*--link0/);
  });

  test('refuses a host that belongs to other software and changes nothing; so does a join', async () => {
    const node = memoryNode('pve1');
    const ports = { ...node.ports, whyForeign: () => 'this host belongs to Proxmox VE' };
    await assert.rejects(createCluster(ports, create, stepWatcher()), /belongs to Proxmox VE/);
    const ticket = { clusterName: 'lab', engine: 'totem', nodeId: 2, conf: '', authkey: null } as const;
    await assert.rejects(joinCluster(ports, ticket, stepWatcher()), /belongs to Proxmox VE/);
    assert.deepEqual(node.calls, []);
  });

  test('refuses a node that is already in a cluster', async () => {
    const node = await member();
    await assert.rejects(createCluster(node.ports, create, stepWatcher()), /already in the cluster lab/);
    assert.deepEqual(node.calls, []);
  });

  test('begins without the records of a cluster from which the node was separated', async () => {
    const node = memoryNode('pve1');
    node.tree?.set('ringmaster/rollout.json', '{}');
    node.tree?.set('note', 'kept');
    await createCluster(node.ports, create, stepWatcher());
    assert.deepEqual([...(node.tree?.keys() ?? [])].sort(), ['corosync.conf', 'note']);
  });

  test('restores the node when the engine cannot be started', async () => {
    const node = memoryNode('pve1');
    node.failing.add('restart engine');
    const watcher = stepWatcher();
    await assert.rejects(createCluster(node.ports, create, watcher), /restart engine failed/);
    assert.equal(node.conf, null);
    assert.equal(node.tree?.has('corosync.conf'), false);
    assert.equal(node.running.pmxcfs, true);
    assert.deepEqual(watcher.states().slice(-4), ['engine failed', 'pmxcfs skipped', 'quorum skipped', 'undo done']);
  });
});

describe('adding a node, on a member', () => {
  test('takes the next node id, raises config_version and returns the new file', async () => {
    const node = await member();
    const ticket = await addNodeToCluster(node.ports, addPve2, stepWatcher());
    assert.equal(ticket.nodeId, 2);
    assert.equal(ticket.authkey, 'a2V5');
    const conf = modelOf(ticket.conf);
    assert.deepEqual(
      conf.nodelist.map((entry) => entry.name),
      ['pve1', 'pve2'],
    );
    const shared = node.tree?.get('corosync.conf') ?? '';
    assert.equal(modelOf(shared).totem.configVersion, 2);
    assert.equal(node.runningVersion, 2);
    // Until the new file is confirmed, the bundled engine announces the version before it, and expects that version from
    // others.
    assert.equal(ticket.conf, setConfigVersion(shared, 1));
    assert.equal(node.tree?.has('corosync.conf.new'), false);
  });

  for (const [what, change, reason] of [
    ['a name that is taken', { name: 'pve1' }, /named pve1 is already in the cluster/],
    ['an address that is taken', { addresses: [{ link: 0, address: '10.0.0.1' }] }, /already belongs to pve1/],
    ['a node id that is taken', { nodeId: 1 }, /node id 1 is taken/],
    ['a name that is no host name', { name: 'pve 2' }, /node name/],
    ['a link that no member uses', { addresses: [{ link: 1, address: '10.10.20.2' }] }, /does not use link 1/],
  ] as const) {
    test(`refuses ${what} and changes nothing`, async () => {
      const node = await member();
      await assert.rejects(addNodeToCluster(node.ports, { ...addPve2, ...change }, stepWatcher()), reason);
      assert.deepEqual(node.calls, []);
    });
  }

  test('refuses without quorum', async () => {
    const node = await member();
    node.expected = 5;
    await assert.rejects(addNodeToCluster(node.ports, addPve2, stepWatcher()), /no quorum: 1 of 3 needed votes/);
  });

  test('removes the new node again when the engine does not load the new version', async () => {
    const node = await member();
    node.takesReloads = false;
    await assert.rejects(
      addNodeToCluster(node.ports, addPve2, stepWatcher()),
      /did not load version 2 within 45 s: the cluster engine is running configuration version 1\. Version 1 is running again on all nodes\./,
    );
    assert.deepEqual(modelOf(node.tree?.get('corosync.conf') ?? '').nodelist.length, 1);
  });

  test('rolled back, removes the node and restores the quorum that its missing vote had cost', async () => {
    const node = await member();
    const ticket = await addNodeToCluster(node.ports, addPve2, stepWatcher());
    assert.equal(node.ports.engine.status()?.quorum.quorate, false);
    assert.equal(await undoAddNode(node.ports, ticket.nodeId, stepWatcher()), true);
    assert.ok(node.calls.includes('expected 1'));
    assert.deepEqual(
      modelOf(node.conf ?? '').nodelist.map((entry) => entry.nodeId),
      [1],
    );
    assert.equal(node.ports.engine.status()?.quorum.quorate, true);
    assert.equal(await undoAddNode(node.ports, ticket.nodeId, stepWatcher()), false);
  });

  test('that the cluster rolls back is not called a member, though the ring still has it', async () => {
    const node = await member();
    await addNodeToCluster(node.ports, addPve2, stepWatcher());
    node.others = [2];
    const join = await lastRollout(node.ports.tree);
    await requestRollback(node.ports, join?.id ?? '', { by: 'pve1', reason: 'pve2 did not join in time' });
    await undoAddNode(node.ports, 2, stepWatcher());
    assert.equal(modelOf(node.tree?.get('corosync.conf') ?? '').nodelist.length, 1);
  });

  test('a command that stood still past its deadline still reads how the rollout has ended', async () => {
    const { ports } = await member();
    await addNodeToCluster(ports, addPve2, stepWatcher());
    await ports.engine.setExpectedVotes(1);
    const id = (await lastRollout(ports.tree))?.id ?? '';
    const sleep = async (): Promise<void> => {
      await ports.clock.sleep(600_000);
      await requestRollback(ports, id, { by: 'pve1', reason: 'pve2 did not join in time' });
    };
    const said = await untilRolledBack({ tree: ports.tree, clock: { ...ports.clock, sleep } }, id);
    assert.equal(said, 'Version 1 is running again on all nodes.');
  });

  test('cannot be rolled back once the node has joined', async () => {
    const node = await member();
    await addNodeToCluster(node.ports, addPve2, stepWatcher());
    node.others = [2];
    await assert.rejects(undoAddNode(node.ports, 2, stepWatcher()), /pve2 has joined the cluster/);
    await assert.rejects(undoAddNode(node.ports, 1, stepWatcher()), /cannot remove itself/);
  });
});

describe('joining, on the new node', () => {
  async function ticketFor(name: string): Promise<JoinTicket> {
    return addNodeToCluster((await member()).ports, { ...addPve2, name }, stepWatcher());
  }

  test('keeps the old tree aside and ends as a member with the cluster’s tree', async () => {
    const node = memoryNode('pve2');
    node.tree?.set('datacenter.cfg', 'old');
    node.others = [1];
    const ticket = await ticketFor('pve2');
    await joinCluster(node.ports, ticket, stepWatcher());
    assert.equal(node.conf, ticket.conf);
    assert.equal(node.authkey, 'a2V5');
    assert.deepEqual(
      [...node.setAside.values()].map((tree) => tree?.get('datacenter.cfg')),
      ['old'],
    );
    assert.ok(node.calls.indexOf('restart engine') < node.calls.indexOf('start pmxcfs'));
  });

  test('warns when the QDevice does not vote for the new pair, and stays a member', async () => {
    const node = memoryNode('pve2');
    const watcher = stepWatcher();
    const ticket = await ticketFor('pve2');
    node.others = [1];
    await joinCluster(node.ports, { ...ticket, conf: withDevice(ticket.conf, '10.0.0.9') }, watcher);
    assert.equal(watcher.states().at(-1), 'witness done');
    assert.match(
      node.events.join('\n'),
      /pve2 has joined, but the QDevice 10\.0\.0\.9 did not vote for it.* TCP port 5403/,
    );
  });

  test('restores the node when no member is heard, and says so', async () => {
    const node = memoryNode('pve2');
    node.tree?.set('datacenter.cfg', 'old');
    const watcher = stepWatcher();
    await assert.rejects(
      joinCluster(node.ports, await ticketFor('pve2'), watcher),
      /No other member has responded\. Check that UDP port 5405 is open.*restored to its state before the join/,
    );
    assert.equal(node.conf, null);
    assert.equal(node.tree?.get('datacenter.cfg'), 'old');
    assert.equal(node.setAside.size, 0);
    assert.deepEqual(node.running, { engine: false, pmxcfs: true });
    assert.deepEqual(watcher.states().slice(-4), ['member failed', 'sync skipped', 'arrival skipped', 'undo done']);
  });

  /** A node whose pmxcfs needs this long to stop. */
  function slowNode(stopMs: number): { readonly node: MemoryNode; readonly ports: Readonly<Node> } {
    const node = memoryNode('pve2');
    const { clock, services } = node.ports;
    const stop: typeof services.stop = (name) => clock.sleep(stopMs).then(() => services.stop(name));
    return { node, ports: { ...node.ports, services: { ...services, stop } } };
  }

  test('that was too slow for members that hear no calls says so, and does not suspect the network', async () => {
    const failure = await joinCluster(slowNode(40_000).ports, await ticketFor('pve2'), stepWatcher()).catch(String);
    assert.match(`${failure}`, /This node took 40 s to start\. .* no progress reports wait only 25 s/);
    assert.doesNotMatch(`${failure}`, /5405|firewall/);
  });

  test('ends as soon as all members say that they have rolled back, with their reason', async () => {
    const { node, ports } = slowNode(0);
    const waits = { rolledBack: null };
    const gone = { rolledBack: 'pve3: its disk is full' };
    const begun = ports.clock.monotonic();
    node.answers = () => [gone, ports.clock.monotonic() - begun < 3_000 ? waits : gone];
    const failure = await joinCluster(ports, await ticketFor('pve2'), stepWatcher()).catch(String);
    assert.match(
      `${failure}`,
      /rolled back the join: pve3: its disk is full\. No other member has responded\. This node was restored/,
    );
    assert.equal(ports.clock.monotonic() - begun, 3_000);
  });

  test('waits for the tree as long as the members wait for a node in their ring', async () => {
    const { node, ports } = slowNode(0);
    node.others = [1];
    const syncedAt = ports.clock.monotonic() + 100_000;
    const status: typeof ports.tree.status = async () => {
      const found = await ports.tree.status();
      return found && { ...found, synced: ports.clock.monotonic() >= syncedAt };
    };
    await joinCluster({ ...ports, tree: { ...ports.tree, status } }, await ticketFor('pve2'), stepWatcher());
    assert.notEqual(node.conf, null);
  });

  test('restores the node when it is cancelled', async () => {
    const node = memoryNode('pve2');
    const controller = new AbortController();
    const inner = stepWatcher(controller.signal);
    const watcher = {
      signal: controller.signal,
      onStep: (step: Parameters<typeof inner.onStep>[0]) => {
        inner.onStep(step);
        if (step.id === 'conf' && step.state === 'done') controller.abort();
      },
    };
    await assert.rejects(joinCluster(node.ports, await ticketFor('pve2'), watcher), /canceled.*restored to its state/);
    assert.equal(node.conf, null);
    assert.deepEqual(inner.states().filter((state) => state.endsWith('skipped')).length, 5);
  });

  test('names the place of the old tree when the node cannot be restored', async () => {
    const node = memoryNode('pve2');
    node.failing.add('restore tree');
    await assert.rejects(
      joinCluster(node.ports, await ticketFor('pve2'), stepWatcher()),
      /kept in \/var\/lib\/ringmaster\/tree/,
    );
  });

  test('refuses a ticket for another host, one without this node, and one without the key', async () => {
    const node = memoryNode('pve3');
    const ticket = await ticketFor('pve2');
    await assert.rejects(
      joinCluster(node.ports, ticket, stepWatcher()),
      /the join information is for pve2, but this host is named pve3/,
    );
    await assert.rejects(joinCluster(node.ports, { ...ticket, nodeId: 9 }, stepWatcher()), /has no node 9/);
    const own = memoryNode('pve2');
    await assert.rejects(
      joinCluster(own.ports, { ...ticket, authkey: null }, stepWatcher()),
      /does not include the cluster key/,
    );
    assert.deepEqual(node.calls, []);
  });
});

describe('the preflight', () => {
  test('passes a healthy member, and warns that one vote will be missing until the new node has joined', async () => {
    const node = await member();
    const { checks, place } = await preflightAdd(node.ports, addPve2);
    assert.deepEqual(place, { nodeId: 2, addresses: [{ link: 0, address: '10.0.0.2' }] });
    assert.deepEqual(
      checks.map((check) => `${check.id} ${check.state}`),
      ['writable pass', 'nodelist pass', 'version pass', 'route pass', 'quorum warn', 'ssh-follows pass'],
    );
  });

  test('fails a host that is in a cluster', async () => {
    const node = await member();
    const checks = await preflightJoin(node.ports, { clusterName: 'other', memberAddresses: ['10.0.0.7'] });
    assert.equal(checks.find((check) => check.id === 'alone')?.state, 'fail');
  });

  test('passes a fresh host', async () => {
    const node = memoryNode('pve9');
    const checks = await preflightJoin(node.ports, { clusterName: 'lab', memberAddresses: ['10.0.0.7'] });
    assert.deepEqual(
      checks.filter((check) => check.state !== 'pass'),
      [],
    );
  });
});

describe('a corosync.conf that is installed without quorum', () => {
  /** pve1 has a guest and waits for pve2. Its new file renames it. Resolves to the lines of all steps. */
  async function installed(change: (node: MemoryNode) => void): Promise<string> {
    const node = await member();
    node.tree?.set('nodes/pve1/qemu-server/100.conf', 'name: web\n');
    await addNodeToCluster(node.ports, addPve2, stepWatcher());
    const text = setConfigVersion((node.conf ?? '').replace('name: pve1', 'name: pve9'), 9);
    change(node);
    const lines = new Set<string>();
    await installConf(
      node.ports,
      {
        repaired: { read: () => null, write: () => undefined, remove: () => undefined },
        lastGood: { read: () => ({ proven: [], refused: null, starts: null }), write: () => undefined },
        startFault: async () => null,
        endOverdueTrial: () => undefined,
      },
      { text, author: 'me', clusterVersion: 9 },
      {
        signal: new AbortController().signal,
        onStep: ({ output }) => output.forEach((line) => lines.add(line)),
      },
    );
    assert.equal(node.conf, text);
    return [...lines].join('\n');
  }

  test('names the checks that it skips, and the dependents that it overrules', async () => {
    const said = await installed(() => undefined);
    assert.match(said, /^The file is not validated on the other nodes, and there is no confirmation period\.$/m);
    assert.match(
      said,
      /^warning: Guests: an apply would reject the file for this reason\. Editing the file does not move the guests of pve1 /m,
    );
  });

  test('goes on when the tree does not answer, and does not call the guests unconcerned', async () => {
    const said = await installed((node) => (node.running.pmxcfs = false));
    assert.match(said, /^warning: Guests: This check is skipped: pmxcfs is not running on this node\.$/m);
    assert.doesNotMatch(said, /^Not affected: .*Guests/m);
  });
});

test('a spread of a node lacks its name for the compiler, because it would miss a renaming', () => {
  const node: Node = memoryNode('pve1').ports;
  // @ts-expect-error -- The type check fails here when such a copy compiles again.
  const copy: Node = { ...node };
  assert.equal(copy.hostname, 'pve1');
});
