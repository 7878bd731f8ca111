/** A program that uses the node's engine as pmxcfs does, for ring-node.ts. It tells the test what the engine tells it. */
import { engineOfPmxcfs } from '../../agent/cli/file-system/pmxcfs.ts';
import type { EngineStatus, Group, DeliveryKind, View } from '../../agent/core/engine/engine.ts';
import type { ServiceVerb } from '../../agent/os/engine-in-pmxcfs.ts';
import { nodeLayout } from '../../agent/os/layout.ts';
import { nodeId } from '../../agent/core/totem/ids.ts';
import { holdLinkReading } from './corosync-link-reading.ts';
import { takeRequests } from './engine-requests.ts';
import { History } from './ring-history.ts';

export type MemberRequest =
  | { readonly do: 'enter' }
  | { readonly do: 'leave' }
  /** Sends one message of each size. `at-once`: sends all of them without waiting in between. */
  | { readonly do: 'say'; readonly sizes: readonly number[]; readonly how: 'one-by-one' | 'at-once' }
  | { readonly do: 'direct'; readonly to: number; readonly text: string }
  | { readonly do: 'expected'; readonly votes: number }
  | { readonly do: 'reload' }
  | { readonly do: 'read-back'; readonly text: string }
  /** For Corosync: answers in the middle of a reading of the links. */
  | { readonly do: 'hold-link-reading' }
  /** For the bundled engine: starts or stops it through the same call as pmxcfs. */
  | { readonly do: 'engine'; readonly verb: ServiceVerb };

export interface Said {
  /** The lines of these messages in the history. */
  readonly lines: readonly string[];
  /** How many messages the engine had accepted when the last one was sent. */
  readonly takenAtOnce: number;
}

export type MemberTold =
  | { readonly kind: 'status'; readonly status: EngineStatus }
  | { readonly kind: 'view'; readonly view: View }
  | { readonly kind: 'heard'; readonly line: string; readonly place: DeliveryKind }
  | { readonly kind: 'direct'; readonly text: string }
  | { readonly kind: 'unreached'; readonly members: readonly number[] }
  | { readonly kind: 'connection'; readonly connected: boolean };

const GROUP = 'talk';

const { engine, changeEngine } = engineOfPmxcfs(nodeLayout());
const tell = (told: MemberTold): void => void process.send?.(told);
let group: Group | null = null;
let serial = 0;

async function enter(): Promise<void> {
  const entered = await engine.group(GROUP, { withDirect: true });
  entered.onConnection((connected) => tell({ kind: 'connection', connected }));
  entered.onDeliver(({ sender, payload, place }) => {
    if (place === 'direct') tell({ kind: 'direct', text: `${sender}: ${Buffer.from(payload).toString()}` });
    else tell({ kind: 'heard', line: History.line(sender, payload), place });
  });
  entered.onUnreached?.((members) => tell({ kind: 'unreached', members }));
  entered.onView((view) => tell({ kind: 'view', view }));
  group = entered;
}

async function say(sizes: readonly number[], how: 'one-by-one' | 'at-once'): Promise<Said> {
  const lines: string[] = [];
  const sent: Promise<void>[] = [];
  let taken = 0;
  const self = engine.status().localNode;
  for (const size of sizes) {
    serial += 1;
    // The number has the process id, so that a restarted process does not repeat a message.
    const payload = History.compose(self, process.pid * 1000 + serial, size);
    lines.push(History.line(self, payload));
    const one = there()
      .multicast(payload)
      .then(() => void (taken += 1));
    // The rejection is awaited below, and must not count as unhandled until then.
    one.catch(() => undefined);
    sent.push(one);
    if (how === 'at-once') continue;
    await one;
    await new Promise((resolve) => setImmediate(resolve));
  }
  await new Promise((resolve) => setImmediate(resolve));
  const takenAtOnce = taken;
  await Promise.all(sent);
  return { lines, takenAtOnce };
}

function there(): Group {
  if (group === null) throw new Error('this process is in no group');
  return group;
}

takeRequests<MemberRequest>(
  (request) => {
    switch (request.do) {
      case 'enter':
        return enter();
      case 'leave':
        return there().leave();
      case 'say':
        return say(request.sizes, request.how);
      case 'direct':
        return there().direct(nodeId(request.to), Buffer.from(request.text));
      case 'expected':
        return engine.setExpectedVotes(request.votes);
      case 'reload':
        return engine.reload();
      case 'read-back':
        return engine.readBack(request.text);
      case 'hold-link-reading':
        return holdLinkReading();
      case 'engine':
        return changeEngine(request.verb);
    }
  },
  () => changeEngine('stop'),
);
engine.onStatus((status) => tell({ kind: 'status', status }));
await enter();
await changeEngine('start');
