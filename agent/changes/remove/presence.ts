/** Finds out whether a host is switched off, by trying to reach it for some seconds. */
import { knock } from '../../os/knock.ts';
import { runProgram } from '../../os/run-program.ts';
import { throwIfCancelled, type Say } from '../../procedure.ts';
import { monotonicMs } from '../../os/monotonic.ts';

/** Watch a host for this long: one that reboots answers again within this time. Milliseconds. */
const WATCH_MS = 8_000;
/** On the same network a host that is off is reported after 3 s, because nobody answers to ARP (arp(7)). */
const TRY_MS = 2_000;

export interface Answering {
  readonly address: string;
  readonly to: 'ping' | 'SSH';
}

/** Resolves to what answers first, or to null when nothing does for WATCH_MS. */
export async function whoAnswers(
  addresses: readonly string[],
  signal: AbortSignal,
  say: Say,
): Promise<Answering | null> {
  say(`looking for ${WATCH_MS / 1000} s whether ${addresses.join(', ')} answers to ping or SSH`);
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
  say('nothing answers');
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
