/**
 * Regains the quorum that a removal needs. Without quorum, corosync.conf cannot be changed. When the missing votes are those of
 * the nodes that are to be removed, the other nodes are told to expect fewer votes. That is safe only while the removed nodes
 * do not run (pvecm manual: "If the command failed, because the remaining node in the cluster lost quorum").
 */
import type { EngineStatus } from '../../core/engine/engine.ts';
import { readTreeConf } from '../../node/conf-write.ts';
import { listed } from '../../core/conf/named-node.ts';
import type { Node } from '../../node/node.ts';
import { type Say, throwIfCancelled } from '../../core/procedure.ts';
import { engineStatus } from '../../node/wait-for.ts';
import { quoteAll } from '../../core/shell-word.ts';
import { writableConf } from '../edit-conf/writable-conf.ts';
import { knock } from '../../os/knock.ts';
import { runProgram } from '../../os/run-program.ts';
import { monotonicMs } from '../../os/monotonic.ts';
import type { RemovalPlan } from './plan.ts';

/** The status and the tree's corosync.conf, which can be read without quorum; null where nothing but quorum may be missing. */
export async function withoutQuorum(
  node: Node,
): Promise<{ readonly status: EngineStatus; readonly present: string } | null> {
  const status = await engineStatus(node);
  if (status === null || status.state.kind === 'down' || status.quorum.quorate) return null;
  const present = await readTreeConf(node).catch(() => null);
  return present === null ? null : { status, present };
}

/** Resolves when the tree can be changed. Rejects when one of the nodes still answers, unless `isOff`. */
export async function regainQuorum(
  self: Node,
  { nodes = [] }: RemovalPlan,
  isOff: boolean,
  signal: AbortSignal,
  say: Say,
): Promise<void> {
  const members = self.engine.status()?.members ?? [];
  const names = nodes.map(({ name }) => name);
  const addressesOf = (id: number): string[] =>
    members.flatMap(({ nodeId, addresses }) => (nodeId === id ? addresses.map(({ address }) => address) : []));
  const alive = isOff
    ? null
    : await whoAnswers(
        nodes.flatMap(({ nodeId }) => addressesOf(nodeId)),
        signal,
        say,
      );
  if (alive !== null) {
    const name = nodes.find(({ nodeId }) => addressesOf(nodeId).includes(alive.address))?.name ?? alive.address;
    throw new Error(
      `${name} still responds (${alive.to} at ${alive.address}), and the cluster has no quorum without it: that node and the rest of the cluster could keep running ` +
        'independently (split brain). Make sure that neither its cluster engine nor a guest runs there. Power it off, or add --off if you are sure: ' +
        `pvecm delnode ${quoteAll(names)} --off`,
    );
  }
  const votes = members.filter(({ state }) => state === 'member').reduce((sum, one) => sum + one.votes, 0);
  await self.engine.setExpectedVotes(votes);
  say(
    `expected votes set to ${votes}, because ${listed(names)} ${names.length === 1 ? 'is' : 'are'} assumed to be off`,
  );
  await writableConf(self, signal, say);
}

/** Watch a host for this long: one that reboots answers again within this time. Milliseconds. */
const WATCH_MS = 8_000;
/** On the same network a host that is off is reported after 3 s, because nobody answers to ARP (arp(7)). */
const TRY_MS = 2_000;

interface Answering {
  readonly address: string;
  readonly to: 'ping' | 'SSH';
}

/**
 * Finds out whether a host is switched off, by trying to reach it for some seconds.
 * Resolves to what answers first, or to null when nothing does for WATCH_MS.
 */
async function whoAnswers(addresses: readonly string[], signal: AbortSignal, say: Say): Promise<Answering | null> {
  say(`checking for ${WATCH_MS / 1000} s whether ${addresses.join(', ')} responds to ping or SSH`);
  for (const end = monotonicMs() + WATCH_MS; monotonicMs() < end;) {
    throwIfCancelled(signal);
    const answers = await Promise.all(
      addresses.flatMap((address) => [
        answersToPing(address).then((is) => (is ? ({ address, to: 'ping' } as const) : null)),
        answersToSsh(address).then((is) => (is ? ({ address, to: 'SSH' } as const) : null)),
      ]),
    );
    const found = answers.find((one) => one !== null);
    if (found !== undefined) return found;
  }
  say('no response');
  return null;
}

/** False also where ping is not installed: then SSH decides. */
const answersToPing = (address: string): Promise<boolean> =>
  runProgram('ping', ['-c', '1', '-W', String(TRY_MS / 1000), address], { timeoutMs: TRY_MS * 2 }).then(
    () => true,
    () => false,
  );

/** A refused connection is an answer too: the host is on. */
const answersToSsh = async (address: string): Promise<boolean> => (await knock(address, 22, TRY_MS)) !== 'silent';
