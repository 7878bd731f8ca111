/** Corosync's libraries are not thread-safe: two threads on one connection can get each other's answers, which crashes the process. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Connections } from '../../../agent/engine/corosync/connections.ts';
import { CS, type Handle, type Library } from '../../../agent/engine/corosync/corosync-calls.ts';
import type { Corosync } from '../../../agent/engine/corosync/libraries.ts';
import { cmapOf } from '../../../agent/engine/corosync/library-cmap.ts';
import type { Koffi } from '../../../agent/os/native-calls.ts';

const ignore = (): void => undefined;

test('no call uses a connection while a thread of the pool reads from it', async () => {
  const open = new Set<Handle>();
  const busy = new Set<Handle>();
  const func = (signature: string) => {
    const call = (handle: Handle | [Handle]): number => {
      if (Array.isArray(handle)) open.add((handle[0] = BigInt(open.size + 1)));
      else assert.ok(!busy.has(handle), `${signature} ran beside another thread`);
      if (signature.includes('finalize')) open.delete(handle as Handle);
      return signature.includes('cmap_get(') ? CS.notExist : CS.ok;
    };
    const onThread = (handle: Handle, ...rest: unknown[]): void => {
      const code = call(handle);
      busy.add(handle);
      setImmediate(() => {
        busy.delete(handle);
        (rest.at(-1) as (error: null, code: number) => void)(null, code);
      });
    };
    return Object.assign(call, { async: onThread });
  };
  const koffi = { struct: ignore, proto: ignore, register: ignore, unregister: ignore } as unknown as Koffi;
  const service = { open: () => ({ handle: 0n, fd: 0, close: ignore }), dispatch: () => CS.ok };
  const corosync = { cmap: cmapOf(koffi, { func } as unknown as Library), votes: service, quorum: service };
  const connections = Connections.open(corosync as unknown as Corosync, {} as never);

  const readings = [['a', 'b'], ['c']].map((keys) => connections.statisticsReader.values(keys));
  while (busy.size === 0) await Promise.resolve();
  // These are the calls after a reload that adds a link, and after a membership change.
  connections.trackKeys(['stats.knet.node2.link1.connected']);
  connections.statistics.get('stats.srp.consensus_timeouts');
  connections.dispatch();
  connections.close();
  await Promise.all(readings);
  await new Promise(setImmediate);
  assert.deepEqual([...open], []);
});
