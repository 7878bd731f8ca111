/** The notifications that one receiver has not got yet. They keep their order. Pure. All times are milliseconds. */

export interface Outbox<Message> {
  readonly waiting: readonly Message[];
  readonly failures: number;
  readonly notBeforeMs: number;
}

export const EMPTY_OUTBOX: Outbox<never> = { waiting: [], failures: 0, notBeforeMs: 0 };

const MAX_WAITING = 50;
const FIRST_RETRY_MS = 2000;
const LAST_RETRY_MS = 5 * 60_000;

/** A receiver that is down for long loses the oldest ones, but not the first, which may be on its way. */
export const enqueue = <Message>(outbox: Outbox<Message>, message: Message): Outbox<Message> => ({
  ...outbox,
  waiting: [...outbox.waiting, message].toSpliced(1, outbox.waiting.length < MAX_WAITING ? 0 : 1),
});

export const findDue = <Message>({ notBeforeMs, waiting }: Outbox<Message>, nowMs: number): Message | undefined =>
  nowMs >= notBeforeMs ? waiting[0] : undefined;

export const noteDelivery = <Message>({ waiting }: Outbox<Message>): Outbox<Message> => ({
  ...EMPTY_OUTBOX,
  waiting: waiting.slice(1),
});

export const noteFailure = <Message>({ failures, waiting }: Outbox<Message>, nowMs: number): Outbox<Message> => ({
  waiting,
  failures: failures + 1,
  notBeforeMs: nowMs + Math.min(LAST_RETRY_MS, FIRST_RETRY_MS * 2 ** failures),
});
