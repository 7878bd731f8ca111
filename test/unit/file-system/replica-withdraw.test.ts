/** An operation whose caller no longer waits (EIO or EINTR at the mount) is not sent again. */
import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import { describe, test } from 'node:test';
import type { Delivery, EngineStatus, Group, GroupEngine, View } from '../../../agent/core/engine/engine.ts';
import { ok } from '../../../agent/core/result.ts';
import { TreeService } from '../../../agent/pmxcfs/tree-service.ts';
import { FRESH_IMAGE } from '../../../agent/core/replica/types.ts';
import { nodeId, type RingId } from '../../../agent/core/totem/ids.ts';

const SELF = nodeId(1);

/** A ring of one node. The test decides when messages are delivered, or lost. */
class Ring {
  readonly sent: Uint8Array[] = [];
  readonly #handlers: { deliver?: (message: Delivery) => void; view?: (view: View) => void } = {};
  #ringId: RingId = { sequence: 0, representative: SELF };

  readonly engine: GroupEngine = {
    status: () => this.#status(),
    group: (name) => Promise.resolve(this.#group(name)),
    onStatus: () => () => undefined,
    setExpectedVotes: () => Promise.reject(new Error('nobody asks for it')),
    reload: () => Promise.reject(new Error('nobody asks for it')),
    treeInSync: () => undefined,
    readBack: () => Promise.resolve([]),
    close: () => Promise.resolve(),
  };

  /** Forms a new ring. Undelivered messages of the previous ring are lost. */
  form(): void {
    this.sent.length = 0;
    this.#ringId = { sequence: this.#ringId.sequence + 4, representative: SELF };
    this.#handlers.view?.({ ringId: this.#ringId, members: [SELF], joined: [], left: [] });
  }
  /** Delivers all messages, and the replies to them. */
  async settle(): Promise<void> {
    for (let quiet = 0; quiet < 5; quiet += 1) {
      for (let payload = this.sent.shift(); payload !== undefined; payload = this.sent.shift()) {
        this.#handlers.deliver?.({ sender: SELF, payload, place: 'ordered' });
        quiet = 0;
      }
      await turn();
    }
  }

  #status(): EngineStatus {
    const member = { nodeId: SELF, name: 'pve1', votes: 1, addresses: [], state: 'member', local: true } as const;
    const votes = { expectedVotes: 1, highestExpected: 1, totalVotes: 1, quorum: 1, flags: [] };
    return {
      engine: 'totem',
      state: { kind: 'operational' },
      clusterName: 'lab',
      configVersion: 1,
      transport: 'udpu',
      localNode: SELF,
      ringId: this.#ringId,
      members: [member],
      links: [],
      quorum: { quorate: true, ...votes },
    };
  }
  #group(name: string): Group {
    return {
      name,
      multicast: (payload) => {
        this.sent.push(payload);
        return Promise.resolve();
      },
      direct: () => undefined,
      onDeliver: (handler) => {
        this.#handlers.deliver = handler;
        return () => undefined;
      },
      onView: (handler) => {
        this.#handlers.view = handler;
        return () => undefined;
      },
      onConnection: () => () => undefined,
      leave: () => Promise.resolve(),
    };
  }
}

describe('an operation whose message was lost with its ring', () => {
  /** Submits a mkdir, loses its message, and forms the next ring. Returns the outcome. */
  async function lost(withdrawn: boolean): Promise<{ answer: string; isThere: boolean }> {
    const ring = new Ring();
    const service = new TreeService({
      store: {
        run: (_, done) => queueMicrotask(() => done(ok({ aside: [] }))),
        hasSpace: () => Promise.resolve(true),
      },
      image: FRESH_IMAGE,
      self: SELF,
      engine: ring.engine,
      events: {
        changed: () => undefined,
        replaced: () => undefined,
        status: () => undefined,
        log: () => undefined,
        fault: (reason) => assert.fail(reason),
      },
    });
    try {
      await service.start();
      ring.form();
      await ring.settle();
      let answer = 'none';
      const withdraw = service.submit({ kind: 'mkdir', path: 'd' }, (errno) => (answer = errno ?? 'done'));
      assert.ok(ring.sent.length > 0, 'it is under way');
      if (withdrawn) withdraw();
      assert.equal(answer, 'none', 'it may yet be done');
      ring.form();
      await ring.settle();
      return { answer, isThere: service.tree.find('d').ok };
    } finally {
      await service.close();
    }
  }

  test('is sent again in the next ring if its caller waits', async () => {
    assert.deepEqual(await lost(false), { answer: 'done', isThere: true });
  });
  test('is not sent again if it was withdrawn', async () => {
    assert.deepEqual(await lost(true), { answer: 'EIO', isThere: false });
  });
});
