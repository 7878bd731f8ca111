/** The rule for a change of corosync.conf while nodes are off on purpose. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newConf, setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { whyUnsafeWhileOff } from '../../../agent/core/conf/refusals/off-nodes.ts';
import { seeded, type Chance } from '../../../electron/simulator/chance.ts';

interface Design {
  readonly votes: readonly number[];
  /** The third part of the addresses of each link; null for a link that does not exist. */
  readonly networks: readonly (number | null)[];
  readonly option?: string;
  readonly hasQDevice?: boolean;
  readonly isEncrypted?: boolean;
  readonly version?: number;
}

function write({ hasQDevice, isEncrypted = true, networks, option, version = 4, votes }: Design): string {
  const nodes = votes.map((own, index) => ({
    name: `n${index + 1}`,
    nodeId: index + 1,
    votes: own,
    addresses: networks.flatMap((network, link) =>
      network === null ? [] : { link, address: `10.0.${network}.${index + 1}` },
    ),
  }));
  const made = newConf({ clusterName: 'lab', transport: 'knet', nodes, secauth: isEncrypted ? 'on' : 'off' });
  const plain = setConfigVersion(made, version)
    .replace(/^.*two_node.*\n/m, '')
    .replace(/^.*config_version: 0\n/m, '');
  const device = 'device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.0.9.9\nalgorithm: ffsplit\n}\n}\n';
  return plain.replace(/^quorum \{\n/m, `$&${option ? `${option}: 1\n` : ''}${hasQDevice ? device : ''}`);
}

function judge(
  old: string | null,
  text: string,
  off: readonly number[],
  online: readonly number[],
  unfixed: string[] = [],
) {
  const nodes = off.map((nodeId) => ({ nodeId, name: `n${nodeId}`, conf: old }));
  return whyUnsafeWhileOff({ text, dialect: 'corosync3', off: nodes, online, unfixed }) ?? 'allowed';
}

const THREE: Design = { votes: [1, 1, 1], networks: [0, 1] };
const withToken = (design: Design): string => setValue(write({ ...design, version: 5 }), 'totem', 'token', '5000');
const judgeToken = (design: Design, off: number[], online: number[], unfixed: string[] = []): string =>
  judge(write(design), withToken(design), off, online, unfixed);

test('a reload is allowed where the online nodes have the fix, or the old file has no version', () => {
  assert.equal(judgeToken(THREE, [3], [1, 2]), 'allowed');
  assert.match(judgeToken(THREE, [3], [1, 2], ['n2']), /ghost member.*3\.1\.10-pve3.*n2 is not known to have it/);
  assert.equal(judgeToken({ ...THREE, version: 0 }, [3], [1, 2], ['n1', 'n2']), 'allowed');
  assert.match(judge(null, withToken(THREE), [3], [1, 2]), /its corosync\.conf is unknown/);
});

test('a change is refused where the absent nodes could have quorum, with the true cause', () => {
  const networks = [0];
  assert.match(
    judgeToken({ votes: [1, 1, 3], networks }, [3], [1, 2]),
    /^n3 could .* with 3 votes, where quorum needs 3/,
  );
  assert.equal(judgeToken({ votes: [1, 0], networks }, [2], [1]), 'allowed');
  assert.match(judgeToken({ votes: [1, 1], networks, option: 'two_node' }, [2], [1]), /two_node is set.*wait_for_all/);
  assert.match(judgeToken({ votes: [1, 1], networks, hasQDevice: true }, [2], [1]), /if the QDevice votes/);
  assert.equal(judgeToken({ votes: [1, 1, 1, 1], networks, hasQDevice: true }, [4], [1, 2, 3]), 'allowed');
  // n3 has failed, and may return together with n4.
  assert.match(judgeToken({ votes: [1, 1, 1, 1], networks, hasQDevice: true }, [4], [1, 2]), /^n3 and n4 could/);
  assert.match(judgeToken({ ...THREE, option: 'last_man_standing' }, [3], [1, 2]), /last_man_standing is set/);
  assert.equal(judgeToken({ ...THREE, option: 'wait_for_all' }, [3], [1, 2]), 'allowed');
});

test('a change is refused where the old file would not bring the node back', () => {
  const to = (text: string, old = write(THREE)): string => judge(old, text, [3], [1, 2]);
  assert.equal(to(write({ ...THREE, networks: [null, 1] })), 'allowed');
  assert.match(to(write({ ...THREE, networks: [0, 1, 2] })), /10\.0\.2\.3 on link 2, which cannot be checked/);
  assert.match(to(write(THREE).replace(/10\.0\.(\d)\.1\b/g, '10.0.$1.9')), /would have no link to n1/);
  assert.match(to(write({ ...THREE, isEncrypted: false })), /the encryption or the key differs/);
  assert.match(to(write({ ...THREE, option: 'wait_for_all' })), /needs a restart/);
  assert.match(to(write(THREE).replace('cluster_name: lab', 'cluster_name: other')), /restart|another name/);
  assert.match(to(write(THREE).replace('name: n3', 'name: n9')), /cannot be renamed/);
  assert.equal(to(write({ ...THREE, votes: [1, 1] })), 'allowed');
});

const pick = <T>(chance: Chance, values: readonly T[]): T => values[chance.below(values.length)] as T;

/** Counts as votequorum(5) describes it, for one group that has run since it last had quorum. */
function hasQuorum({ hasQDevice, option, votes }: Design, group: readonly number[], getsQDevice: boolean): boolean {
  const own = group.reduce((sum, id) => sum + (votes[id - 1] ?? 0), Number(getsQDevice));
  const expected = votes.reduce((sum, one) => sum + one, Number(hasQDevice));
  if (option === 'two_node' || option === 'last_man_standing') return own >= 1;
  return own * 2 > expected || (option === 'auto_tie_breaker' && own * 2 === expected && group.includes(1));
}

test('after an allowed change, no group of absent nodes has quorum, each reaches the others, and none leaves a ghost', () => {
  const counts = { allowed: 0, refused: 0 };
  for (let seed = 1; seed <= 600; seed += 1) {
    const chance = seeded(seed);
    const ids = Array.from({ length: 2 + chance.below(5) }, (_, index) => index + 1);
    const option = pick(chance, ['', '', '', '', 'two_node', 'last_man_standing', 'auto_tie_breaker', 'wait_for_all']);
    const old: Design = {
      votes: ids.map(() => pick(chance, [0, 1, 1, 1, 2])),
      networks: [0, pick(chance, [1, null])],
      option,
      hasQDevice: chance.happens(0.3),
      isEncrypted: true,
      version: pick(chance, [0, 4, 4]),
    };
    const next: Design = {
      ...old,
      version: 5,
      ...(chance.happens(0.3) && { votes: ids.map(() => chance.below(3)) }),
      ...(chance.happens(0.3) && { networks: pick(chance, [[0], [null, 1], [2, 1], [0, 1], [null, null, 2]]) }),
      ...(chance.happens(0.1) && { isEncrypted: false }),
    };
    const absent = ids.filter((id) => id === ids.length || (id > 1 && chance.happens(0.25)));
    const off = absent.filter((id) => id === ids.length || chance.happens(0.5));
    const unfixed = chance.happens(0.25) ? ['n1'] : [];
    const online = ids.filter((id) => !absent.includes(id));
    const isAllowed = judge(write(old), write(next), off, online, unfixed) === 'allowed';
    counts[isAllowed ? 'allowed' : 'refused'] += 1;
    if (!isAllowed) continue;
    for (let subset = 1; subset < 2 ** absent.length; subset += 1) {
      const group = absent.filter((_, place) => subset & (1 << place));
      assert.ok(!hasQuorum(old, group, old.hasQDevice === true), `seed ${seed}: ${group.join()} have quorum`);
    }
    const sharesLink = old.networks.some((network, link) => network !== null && next.networks[link] === network);
    assert.ok(sharesLink && next.isEncrypted, `seed ${seed}: the node cannot reach the others`);
    assert.ok(unfixed.length === 0 || old.version === 0, `seed ${seed}: a ghost member is possible`);
  }
  assert.ok(counts.allowed > 100 && counts.refused > 100, JSON.stringify(counts));
});
