/**
 * Reproduces a Corosync bug: a node that has exited stays in the CPG member list of the others, as a "ghost member". The app
 * refuses a change with an absent node unless Corosync has Proxmox's fix for it.
 *
 * A node with an old config_version sends its CPG members and then exits. If another node needs two token rotations to send its own
 * members, the synchronization is aborted, and the entries of the first node remain.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { hasGhostMemberBug } from '../../../agent/core/health/cluster/missed-change.ts';
import { must } from '../../../electron/lab/run.ts';
import { CorosyncHosts } from '../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';

const NAMES = ['n1', 'n2', 'n3'];
const ATTEMPTS = 4;

/** Joins a process group, as pmxcfs and Pacemaker do. It ends with its Corosync. */
const CLIENT = `import ctypes, struct, time
cpg, handle = ctypes.CDLL('libcpg.so.4'), ctypes.c_uint64()
while cpg.cpg_initialize(ctypes.byref(handle), None) != 1: time.sleep(0.1)
while cpg.cpg_join(handle, struct.pack('I128s', 4, b'test')) != 1: time.sleep(0.1)
cpg.cpg_dispatch(handle, 3)
`;
const START_CLIENT = 'timeout 300 python3 /root/client.py </dev/null >/dev/null 2>&1 &';

describe('a node that returns with an old corosync.conf', { skip: whyNoCorosyncLab, timeout: 300_000 }, () => {
  let hosts: CorosyncHosts;
  let old = '';

  const listGroup = async (name: string): Promise<string> =>
    (await hosts.on(name, `timeout 5 corosync-cpgtool -e | awk '/\\(/ { print $2 }' | sort | xargs`)).stdout.trim();
  const listRing = async (): Promise<string> =>
    (await hosts.on('n2', `corosync-quorumtool -l -i | awk '/^ +[0-9]/ { print $1 }' | xargs`)).stdout.trim();

  /** Its link comes up only after its client has joined, as with a slow switch port. */
  async function startReturning(text: string): Promise<void> {
    await hosts.cut(['n3']);
    writeFileSync(hosts.path('n3', 'etc/corosync/corosync.conf'), text);
    await hosts.run('n3', `service corosync start; ${START_CLIENT}`);
    await until('the client on n3', 30_000, async () => (await listGroup('n3')) === '3');
    await hosts.cut([]);
  }

  before(async () => {
    hosts = await CorosyncHosts.make(NAMES);
    old = setConfigVersion(hosts.conf('ghost', NAMES, 3000), 1);
    const changed = setValue(
      setValue(setConfigVersion(old, 2), 'totem', 'max_messages', '1'),
      'totem',
      'netmtu',
      '1000',
    );
    for (const name of NAMES) writeFileSync(hosts.path(name, 'root/client.py'), CLIENT);
    await hosts.startCorosync(NAMES, changed);
    await hosts.run('n3', 'service corosync stop');
    for (const name of ['n1', 'n2']) await hosts.run(name, START_CLIENT);
    await until('two clients', 30_000, async () => (await listGroup('n2')) === '1 2');
    // A slow link keeps the token away from n3 until that has exited.
    const device = `$(ip -o addr show to ${hosts.address('n1')} | awk '{ print $2 }')`;
    await hosts.run('n1', `tc qdisc replace dev ${device} root tbf rate 300kbit burst 1600 latency 1s`);
  });
  after(() => hosts?.remove());

  test('exits and leaves a ghost member, unless Corosync has the fix', async () => {
    const groups: string[] = [];
    while (groups.length < ATTEMPTS && !groups.includes('1 2 3')) {
      await startReturning(old);
      await until('the exit of n3', 60_000, async () => (await hosts.on('n3', 'pidof corosync')).stdout === '');
      await until('a ring of two', 60_000, async () => (await listRing()) === '1 2' && (await listGroup('n2')) !== '');
      groups.push(await listGroup('n2'));
    }
    const installed = await must('dpkg-query', ['-W', '-f', '${Version}', 'corosync']);
    assert.equal(groups.at(-1), hasGhostMemberBug(installed) ? '1 2 3' : '1 2', `${installed}: ${groups.join(', ')}`);
  });

  test('stays a member if its file has no version', async () => {
    await startReturning(old.replace(/^.*config_version.*\n/m, ''));
    await until(
      'a ring of three',
      60_000,
      async () => (await listRing()) === '1 2 3' && (await listGroup('n3')) === '1 2 3',
    );
  });
});
