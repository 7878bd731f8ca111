/** Polls the shell of a host with our agent. The agent reports most changes at once, so the polls are rare, and follow its reports. */
import type { Change } from '../../../agent/core/read-host/observation/questions.ts';
import { interruptibleWait } from './reconnect.ts';

const POLL_MS = 10_000;
/** A ring that keeps changing must not keep its nodes busy with questions. */
const MIN_PAUSE_MS = 1000;
/** A reading that begins before the agent's first report must be repeated. An agent that hangs delays the reading by this much. */
const FIRST_REPORT_MS = 2000;

export interface Polling {
  /** Polls soon, and reads again what these changes concern. */
  announce(changes: readonly Change[]): void;
  stop(): void;
}

/** The changes of a poll that rejects go to the next one. */
export function pollBesideAgent(poll: (changes: readonly Change[]) => Promise<void>): Polling {
  const pause = interruptibleWait();
  const rest = interruptibleWait();
  const pending = new Set<Change>();
  const state = { isStopped: false, hasBegun: false };
  const run = async (): Promise<void> => {
    await pause.wait(FIRST_REPORT_MS);
    state.hasBegun = true;
    while (!state.isStopped) {
      const changes = [...pending];
      pending.clear();
      pause.forget();
      await poll(changes).catch(() => changes.forEach((change) => pending.add(change)));
      if (!(await rest.wait(MIN_PAUSE_MS))) await pause.wait(POLL_MS - MIN_PAUSE_MS);
    }
  };
  void run();
  return {
    announce(changes) {
      for (const change of changes) pending.add(change);
      if (changes.length > 0 || !state.hasBegun) pause.wake();
    },
    stop() {
      state.isStopped = true;
      rest.wake();
      pause.wake();
    },
  };
}
