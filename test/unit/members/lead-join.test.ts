/** Tests a join of several hosts: what the person is told, and what the members are asked for. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { leadJoin, type JoinPorts, type JoiningHost } from '../../../agent/core/changes/join/lead-join.ts';
import type { Check, Step } from '../../../agent/core/procedure.ts';

const TICKET = { clusterName: 'c', engine: 'totem', conf: '', authkey: null } as const;

class Played {
  readonly calls: string[] = [];
  readonly steps: Step[] = [];
  /** For each host that does not become a member, the reason. */
  readonly reasons = new Map<string, string>();
  voters: readonly number[] = [1, 2, 3, 4];
  checks: Check[] = [];
  isTogether = true;
  engine: 'totem' | 'corosync' = 'totem';
  #now = 0;

  #host(name: string): JoiningHost {
    return {
      request: { name, addresses: [], offered: [], nodeId: null, votes: 1 },
      installCorosync: async () => void this.calls.push(`install ${name}`),
      join: async ({ nodeId }) => {
        this.calls.push(`join ${name} ${nodeId}`);
        const reason = this.reasons.get(name);
        if (reason !== undefined) throw new Error(reason);
      },
    };
  }

  lead(names: readonly string[], change: Partial<JoinPorts> = {}): Promise<string | null> {
    let next = 2;
    return leadJoin({
      member: {
        name: 'pve1',
        addNode: async (first, more) => {
          this.calls.push(`add ${[first, ...more].map(({ name }) => name).join(' ')}`);
          const nodeId = next++;
          return { ...TICKET, nodeId, more: more.map(({ name }) => ({ name, nodeId: next++ })) };
        },
        undoAddNode: async (nodeId) => void this.calls.push(`undo ${nodeId}`),
      },
      hosts: names.map((name) => this.#host(name)),
      check: async () => ({ checks: this.checks, engine: this.engine, isTogether: this.isTogether }),
      onlookers: [{ name: 'pve1', voters: async () => this.voters }],
      clock: { now: () => this.#now, monotonic: () => this.#now, sleep: async (ms) => void (this.#now += ms) },
      onStep: (_where, step) => void this.steps.push(step),
      signal: new AbortController().signal,
      ...change,
    });
  }
}

describe('a join of several hosts', () => {
  test('asks a member once for all, and starts each with its own number', async () => {
    const played = new Played();
    await played.lead(['a', 'b', 'c']);
    assert.deepEqual(played.calls, ['add a b c', 'join a 2', 'join b 3', 'join c 4']);
    assert.deepEqual(played.steps.at(-1)?.output, ['pve1 sees a, b and c']);
  });

  test('installs Corosync on each before the members wait for them', async () => {
    const played = new Played();
    played.engine = 'corosync';
    await played.lead(['a', 'b']);
    assert.deepEqual(played.calls.slice(0, 3), ['install a', 'install b', 'add a b']);
  });

  test('changes nothing when a check fails', async () => {
    const played = new Played();
    played.checks = [{ id: 'x', title: 'b: Belongs to no cluster yet', state: 'fail', detail: 'it is in another' }];
    await assert.rejects(played.lead(['a', 'b']), /^Error: b: Belongs to no cluster yet: it is in another$/);
    assert.deepEqual(played.calls, []);
  });

  test('names the host whose failure has rolled it back for all', async () => {
    const played = new Played();
    // The other hosts fail later than b, and because of it.
    const later = async (ticket: { readonly nodeId: number }): Promise<void> => {
      while (!played.calls.includes('undo 3')) await new Promise((resolve) => setImmediate(resolve));
      throw new Error(`${ticket.nodeId} rolled back`);
    };
    const host = (name: string): JoiningHost => ({
      request: { name, addresses: [], offered: [], nodeId: null, votes: 1 },
      installCorosync: async () => undefined,
      join: name === 'b' ? async () => Promise.reject(new Error('no other member was heard')) : later,
    });
    await assert.rejects(
      played.lead([], { hosts: ['a', 'b', 'c'].map(host) }),
      /^Error: b: no other member was heard\. None of the hosts has joined: the cluster is unchanged\.$/,
    );
    assert.deepEqual(played.calls, ['add a b c', 'undo 3', 'undo 2', 'undo 4']);
  });

  test('goes one after the other where the members know no other way, and says who has joined', async () => {
    const played = new Played();
    played.isTogether = false;
    played.reasons.set('b', 'The ring did not form.');
    await assert.rejects(played.lead(['a', 'b', 'c']), /^Error: b: The ring did not form\. a has joined\.$/);
    assert.deepEqual(played.calls, ['add a', 'join a 2', 'add b', 'join b 3', 'undo 3']);
  });

  test('says which member does not see them all', async () => {
    const played = new Played();
    played.voters = [1, 2];
    await assert.rejects(
      played.lead(['a', 'b']),
      /^Error: The join of a and b is not confirmed: pve1 does not report a vote for all of them\. Run "pvecm status" there to check the membership\.$/,
    );
    assert.deepEqual(played.steps.at(-1)?.output, ['pve1 does not see b']);
  });

  test('does not take the silence of a member for its answer', async () => {
    const onlookers = [{ name: 'pve1', voters: async () => null }];
    await assert.rejects(new Played().lead(['a'], { onlookers }), /of a is not confirmed: pve1 could not be queried\./);
  });

  test('asks a member again that has missed a query', async () => {
    const answers = [null, [1], null, [1, 2]];
    const onlookers = [{ name: 'pve1', voters: async () => answers.shift() ?? null }];
    assert.equal(await new Played().lead(['a'], { onlookers }), null);
  });

  test('does not fail for a silent member when the others see the new node', async () => {
    const played = new Played();
    const onlookers = [
      { name: 'pve1', voters: async () => [1, 2] },
      { name: 'pve9', voters: async () => null },
    ];
    assert.match((await played.lead(['a'], { onlookers })) ?? '', /^pve9 could not be queried\. Run "pvecm status"/);
    assert.equal(played.steps.at(-1)?.state, 'done');
  });

  test('of one host speaks of that host', async () => {
    const played = new Played();
    played.reasons.set('a', 'The ring did not form.');
    await assert.rejects(played.lead(['a']), /^Error: The ring did not form\. The cluster is unchanged\.$/);
  });
});
