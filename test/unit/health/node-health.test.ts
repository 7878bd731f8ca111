/** Tests the sentence in which a node says why it does not take part in its cluster. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import type { ownerOfUdpPort } from '../../../agent/os/port-owner.ts';
import { socketsOn } from '../../../agent/os/port-owner.ts';
import type { ServiceState } from '../../../agent/os/supervisor-control.ts';
import { whyAlone } from '../../../agent/inspect/alone.ts';
import { toServiceState } from '../../../agent/os/unit-states.ts';
import type { Greeting } from '../../../agent/rollout/news/exchange.ts';
import type { ProgramFacts } from '../../../agent/core/health/node/facts.ts';
import { fault } from '../../../agent/core/health/node/fault.ts';
import { outageOf, type Questions } from '../../../agent/core/health/node/outage.ts';
import { healthProblemOf } from '../../../agent/core/health/node/reported.ts';
import { presentStatus } from '../../../agent/inspect/present-status.ts';
import { memoryNode } from '../members/memory-node.ts';

const CONF = `totem {
  version: 2
  cluster_name: lab
  config_version: 3
  transport: udpu
}
nodelist {
${[1, 2, 3].map((id) => `  node {\n    name: pve${id}\n    nodeid: ${id}\n    ring0_addr: 10.0.0.${id}\n  }`).join('\n')}
}
`;

/** Makes pve1, alone in its ring. */
function aloneNode(): { node: ReturnType<typeof memoryNode>; status: EngineStatus } {
  const node = memoryNode('pve1');
  node.conf = CONF;
  node.running.engine = true;
  node.owns = ['10.0.0.1'];
  const status = node.ports.engine.status();
  assert.ok(status !== null);
  return { node, status };
}

const service = (name: ServiceState['name'], state: ServiceState['state'], reason: string | null = null) =>
  ({ name, state, pid: state === 'running' ? 77 : null, restarts: 0, reason }) satisfies ServiceState;

const works = { process: 'lives', silence: null } as const;
const nothing: Questions = {
  whyNotStart: () => Promise.resolve(null),
  lastError: () => null,
  whyAlone: () => Promise.resolve(null),
};

/** Returns the trouble that a node with a stopped engine reports. `change`: replaces single facts about the node. */
async function said(change: Partial<ProgramFacts>, questions: Partial<Questions> = {}): Promise<string | null> {
  const { status } = aloneNode();
  const seen: ProgramFacts = {
    status: { ...status, state: { kind: 'down', reason: 'the connection ended' } },
    pmxcfs: { service: service('pmxcfs', 'running'), ...works },
    corosync: null,
    bundledEngine: service('engine', 'running'),
    fileSystem: null,
    needsMount: true,
    command: (verb, name) => `${verb} ${name}`,
    ...change,
  };
  const outage = await outageOf(seen, { ...nothing, ...questions });
  const trouble = healthProblemOf(outage === null ? [] : [outage]);
  return trouble === null ? null : `${trouble.part}: ${trouble.reason}`;
}

describe('the health of a node', () => {
  test('is the reason why the bundled engine does not start', async () => {
    const bundledEngine = service('engine', 'failed', '/etc/corosync/authkey is missing');
    assert.equal(await said({ bundledEngine }), 'engine: /etc/corosync/authkey is missing');
    const whyNotStart = () => Promise.resolve(fault('ring', 'port-taken', 'the program nc has UDP port 5405'));
    assert.equal(await said({ bundledEngine }, { whyNotStart }), 'engine: the program nc has UDP port 5405');
  });
  test('is the local mode of a pmxcfs that was started by hand, and not that of the service', async () => {
    const fileSystem = {
      mode: 'local',
      pid: 81,
      mount: { kind: 'mounted' },
      synced: true,
      writability: { kind: 'writable' },
    } as const;
    const byHand = { service: service('pmxcfs', 'stopped'), ...works };
    assert.match((await said({ fileSystem, pmxcfs: byHand })) ?? '', /running in local mode, .*: end process 81/);
    assert.doesNotMatch((await said({ fileSystem })) ?? '', /local mode/);
  });
  test('is no stopped service while systemd is still starting it', async () => {
    const starting = toServiceState('pmxcfs', 'ringmaster-pmxcfs.service', new Map([['ActiveState', 'activating']]));
    assert.equal(await said({ pmxcfs: { service: starting, ...works } }), 'engine: the program pmxcfs is starting');
  });
  test('is a damaged database, also while systemd is starting pmxcfs again', async () => {
    const lastError = () => '/tree/config.db is damaged (page 2). Run "pmxcfs check" for details.';
    for (const state of ['stopped', 'failed', 'running'] as const)
      assert.match(
        (await said({ pmxcfs: { service: service('pmxcfs', state), ...works } }, { lastError })) ?? '',
        /because \/tree\/config\.db is damaged \(page 2\): .*"stop pmxcfs", "pmxcfs restore --from-cluster" and "start pmxcfs"$/,
      );
    const corosync = { service: service('engine', 'stopped'), process: null, silence: null };
    assert.match((await said({ corosync }, { lastError })) ?? '', /config\.db is damaged/);
  });
  test('names the command that starts what somebody has stopped', async () => {
    assert.match(
      (await said({ bundledEngine: service('engine', 'stopped') })) ?? '',
      /the engine is stopped: .*"start engine"/,
    );
    const pmxcfs = { service: service('pmxcfs', 'stopped'), process: null, silence: null };
    assert.match((await said({ pmxcfs, bundledEngine: null })) ?? '', /^engine: .*pmxcfs is stopped: .*"start pmxcfs"/);
  });
  test('is no guess while pmxcfs starts; the error with which it ended before is one fact', async () => {
    assert.match((await said({ bundledEngine: null })) ?? '', /is starting$/);
    assert.match(
      (await said({ bundledEngine: null }, { lastError: () => 'config.db is damaged' })) ?? '',
      /exited: config.db is damaged$/,
    );
  });
  test('is a process that does not answer, with the state in which the kernel has it', async () => {
    const of = (process: 'paused' | 'waits' | 'lives') =>
      said({ pmxcfs: { service: service('pmxcfs', 'running'), process, silence: { sinceMs: 5 } } });
    assert.match(
      (await of('paused')) ?? '',
      /pmxcfs is not responding; process 77 was paused by a signal: resume it with "kill -CONT 77"/,
    );
    assert.match((await of('waits')) ?? '', /is not responding; process 77 is blocked in the kernel/);
    assert.match((await of('lives')) ?? '', /is not responding; .*"restart pmxcfs"/);
  });
  test('of Corosync leaves /etc/pve alone, and the other way round', async () => {
    const { status } = aloneNode();
    const corosync = { service: service('engine', 'running'), ...works };
    assert.match(
      (await said({ status, corosync: { ...corosync, process: 'paused' }, bundledEngine: null })) ?? '',
      /^engine: Corosync is not responding/,
    );
    const pmxcfs = {
      service: service('pmxcfs', 'failed', 'ended with exit code 5: pmxcfs: error: no disk'),
      process: null,
      silence: null,
    };
    assert.equal(
      await said({ status, corosync, pmxcfs, bundledEngine: null }),
      'files: the program pmxcfs ended with exit code 5: no disk',
    );
    const unasked = { ...pmxcfs, service: service('pmxcfs', 'failed', 'the supervisor does not answer') };
    assert.equal(
      await said({ status, corosync, pmxcfs: unasked, bundledEngine: null }),
      'files: the program pmxcfs is not running: the supervisor does not answer',
    );
  });
  test('is a disk on which /etc/pve cannot be written, while the others can', async () => {
    const { status } = aloneNode();
    const reason = 'This node has stopped writing: the disk is full.';
    const fileSystem = {
      mode: 'cluster',
      pid: 1,
      synced: true,
      version: { epoch: 1, index: 1 },
      entries: 1,
      bytes: 1,
      limits: { entries: 1, bytes: 1 },
      mount: { kind: 'mounted', at: '/etc/pve' },
      writability: { kind: 'read-only', reason },
    } as const;
    assert.equal(await said({ status, fileSystem }), null, 'without quorum nobody can write');
    const quorate = { ...status, quorum: { ...status.quorum, quorate: true } };
    assert.equal(await said({ status: quorate, fileSystem }), `files: ${reason.slice(0, -1)}`);
  });
  test('replaces the last words of an engine that does not answer', () => {
    const { status } = aloneNode();
    const present = presentStatus(status, { part: 'engine', reason: 'it was paused', sinceMs: null });
    assert.deepEqual(present.state, { kind: 'down', reason: 'it was paused' });
    assert.ok(present.members.every(({ state }) => state === 'absent'));
    assert.deepEqual([present.ringId, present.quorum.quorate, present.quorum.totalVotes], [null, false, 0]);
    assert.equal(presentStatus(status, { part: 'files', reason: '', sinceMs: null }), status);
  });
});

describe('a node that runs without the others', () => {
  const silent: Greeting = { kind: 'silent' };
  const member = (conf: string): Greeting => ({
    kind: 'news',
    news: { kind: 'member', engine: 'totem', conf, from: 'pve2', key: null },
  });
  const why = async (
    greeting: Greeting,
    change: (alone: ReturnType<typeof aloneNode>) => void = () => undefined,
    owner: ReturnType<typeof ownerOfUdpPort> = 'unknown',
  ) => {
    const alone = aloneNode();
    change(alone);
    const found = await whyAlone(alone.node.ports, alone.status, {
      ask: () => Promise.resolve(greeting),
      owner: () => owner,
    });
    return found?.summary ?? null;
  };
  test('has another key', async () => {
    assert.match(
      (await why({ kind: 'other-key' })) ?? '',
      /^the cluster key on this node differs from the one on pve2: copy .*authkey/,
    );
  });
  test('has another corosync.conf with the same version', async () => {
    const theirs = CONF.replace(
      'transport: udpu',
      'transport: udpu\n  interface {\n    linknumber: 0\n    mcastport: 5999\n  }',
    );
    assert.match(
      (await why(member(theirs))) ?? '',
      /corosync.conf on this node differs from the one on pve2 \(.*5999.*\)/,
    );
  });
  test('has lost its address', async () => {
    assert.match((await why(silent, ({ node }) => (node.owns = []))) ?? '', /^no active interface has 10\.0\.0\.1/);
  });
  test('has no port to hear with', async () => {
    const other = await why(silent, () => undefined, { pid: 7, program: 'nc' });
    assert.match(other ?? '', /^the program nc \(process 7\) is using UDP port 5405/);
    assert.match(
      (await why(silent, () => undefined, null)) ?? '',
      /^the cluster engine is not listening on its UDP port 5405/,
    );
    assert.match((await why(silent, () => undefined, { pid: 8, program: 'corosync' })) ?? '', /^no response from/);
  });
  test('hears nobody, or does not know more', async () => {
    assert.match((await why(silent)) ?? '', /^no response from pve2, pve3/);
    assert.equal(await why({ kind: 'closed' }), null);
    assert.equal(await why(member(CONF)), null, 'the links are not down: the ring may just be forming');
  });
});

test('a port of this machine belongs to who listens on the address, or on all of them', () => {
  const table = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode ref pointer drops
  10: 0100007F:151D 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        0 41 2 0 0
  11: 0200000A:151D 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        0 42 2 0 0
  12: 00000000:0035 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        0 43 2 0 0
`;
  assert.deepEqual(socketsOn(table, '10.0.0.2', 5405), ['42']);
  assert.deepEqual(socketsOn(table, '10.0.0.2', 53), ['43']);
  const six = 'sl\n 1: B80D0120000000000000000001000000:151D 0:0 07 0:0 0:0 0 0 0 44 2\n';
  assert.deepEqual(socketsOn(six, '2001:db8::1', 5405), ['44']);
  assert.deepEqual(socketsOn(six, '2001:db8::2', 5405), []);
});
