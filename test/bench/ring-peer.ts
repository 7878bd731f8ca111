/**
 * A program that counts the delivered messages of a group and sends as the bench orders. `totem`: with the bundled engine within it, as in
 * pmxcfs. `corosync`: through libcpg, as cpgbench does it: multicast until the answer is "try again", then dispatch.
 */
import { engineOfPmxcfs, type PmxcfsEngine } from '../../agent/cli/file-system/pmxcfs.ts';
import { CS, csError, loadCorosync, type Corosync } from '../../agent/engine/corosync/libraries.ts';
import { preferredEngine } from '../../agent/os/engine-preference.ts';
import { nodeLayout } from '../../agent/os/layout.ts';
import { takeRequests } from '../node/engine-requests.ts';

export type PeerRequest =
  /** Resolves when the group has this many members. */
  | { readonly do: 'join'; readonly members: number }
  | { readonly do: 'count' }
  /** Send messages of this size until `stop`. */
  | { readonly do: 'send'; readonly bytes: number }
  | { readonly do: 'stop' }
  /** Sends each message when the one before it has been delivered here. Resolves to the microseconds that each took. */
  | { readonly do: 'echo'; readonly bytes: number; readonly times: number };

export interface Count {
  /** The performance.now() of this program. */
  readonly at: number;
  readonly messages: number;
  readonly bytes: number;
  readonly sent: number;
}

/** How to send in the group. */
interface Sender {
  multicast(payload: Uint8Array): Promise<void>;
  /** Called when `sending` has changed. */
  pump(): void;
}

const GROUP = 'bench';
/** After this many messages, the program handles deliveries and requests before it sends more. */
const BURST = 64;
const aTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const counted = { messages: 0, bytes: 0, sent: 0 };
let sending: Uint8Array | null = null;
let members = 0;
/** Called after each delivery and view. */
let news = (): void => undefined;

function deliver(payload: Uint8Array): void {
  counted.messages += 1;
  counted.bytes += payload.length;
  news();
}
function view(count: number): void {
  members = count;
  news();
}

async function echo(bytes: number, times: number, { multicast }: Sender): Promise<readonly number[]> {
  const took: number[] = [];
  for (let index = 0; index < times; index += 1) {
    const begun = performance.now();
    const back = new Promise<void>((resolve) => (news = resolve));
    counted.sent += 1;
    await multicast(new Uint8Array(bytes));
    await back;
    took.push((performance.now() - begun) * 1000);
  }
  return took;
}

async function joinTotem({ engine }: PmxcfsEngine): Promise<Sender> {
  const group = await engine.group(GROUP);
  group.onDeliver(({ payload }) => deliver(payload));
  group.onView((seen) => view(seen.members.length));
  let pumping = false;
  const pump = async (): Promise<void> => {
    if (pumping) return;
    pumping = true;
    for (let count = 1; sending !== null; count += 1) {
      counted.sent += 1;
      // Resolves when the ring has room.
      await group.multicast(sending);
      if (count % BURST === 0) await aTurn();
    }
    pumping = false;
  };
  return { multicast: (payload) => group.multicast(payload), pump: () => void pump() };
}

async function joinCorosync(): Promise<Sender> {
  const corosync = loadCorosync();
  const opened = corosync.cpg.open({
    deliver: (_sender, payload) => deliver(payload),
    confchg: (seen) => view(seen.length),
    ring: () => undefined,
  });
  if ('error' in opened) throw new Error(csError(opened.error));
  const code = corosync.cpg.join(opened.handle, GROUP);
  if (code !== CS.ok) throw new Error(csError(code));
  const send = (payload: Uint8Array): boolean => {
    const code = corosync.cpg.mcast(opened.handle, payload);
    if (code !== CS.ok && code !== CS.tryAgain) throw new Error(csError(code));
    return code === CS.ok;
  };
  void follow(corosync, opened, () => {
    for (let burst = 0; burst < BURST && sending !== null && send(sending); burst += 1) counted.sent += 1;
  });
  const multicast = async (payload: Uint8Array): Promise<void> => {
    while (!send(payload)) await aTurn();
  };
  return { multicast, pump: () => undefined };
}

/** Sends and dispatches for ever; waits in poll() when nothing was delivered. */
async function follow(
  corosync: Corosync,
  { handle, fd }: { readonly handle: bigint; readonly fd: number },
  send: () => void,
): Promise<void> {
  for (;;) {
    const before = counted.messages;
    send();
    corosync.cpg.dispatch(handle);
    // A sender tries again after 1 ms. A receiver waits until a message wakes it.
    if (counted.messages === before) await corosync.poll([fd], sending === null ? 20 : 1);
    else await aTurn();
  }
}

const layout = nodeLayout();
const isCorosync = preferredEngine(layout) === 'corosync';
const own = isCorosync ? null : engineOfPmxcfs(layout);
let sender: Sender | null = null;

takeRequests<PeerRequest>(
  async (request) => {
    if (request.do === 'join') {
      const whole = new Promise<void>((resolve) => (news = () => members === request.members && resolve()));
      sender = own === null ? await joinCorosync() : await joinTotem(own);
      return whole;
    }
    if (sender === null) throw new Error('this program is in no group');
    switch (request.do) {
      case 'count':
        return { ...counted, at: performance.now() } satisfies Count;
      case 'send':
        sending = new Uint8Array(request.bytes);
        return sender.pump();
      case 'stop':
        sending = null;
        return;
      case 'echo':
        return echo(request.bytes, request.times, sender);
    }
  },
  () => own?.changeEngine('stop') ?? Promise.resolve(),
);
await own?.changeEngine('start');
