/**
 * The notifications that one receiver has not got yet. They keep their order, except that one which keeps failing lets the later ones
 * pass. Pure. All times are milliseconds.
 */

interface Waiting<Message> {
  readonly message: Message;
  readonly failures: number;
}

export interface Outbox<Message> {
  readonly waiting: readonly Waiting<Message>[];
  /** The failures since the last delivery. */
  readonly failures: number;
  readonly notBeforeMs: number;
  /** The receiver has asked for a pause until then, which a new notification does not end. */
  readonly pausedUntilMs: number;
  /** The oldest has just failed again, so a later one has the next turn. */
  readonly skipsOldest: boolean;
}

export interface Failure {
  /** `rejected`: the receiver does not want this notification. `throttled`: it wants none at present. */
  readonly kind: 'failed' | 'rejected' | 'throttled';
  readonly retryAfterMs?: number | undefined;
}

export const EMPTY_OUTBOX: Outbox<never> = {
  waiting: [],
  failures: 0,
  notBeforeMs: 0,
  pausedUntilMs: 0,
  skipsOldest: false,
};

const MAX_WAITING = 50;
const FIRST_RETRY_MS = 2000;
const LAST_RETRY_MS = 5 * 60_000;
const LONGEST_PAUSE_MS = 60 * 60_000;
/** A single failure does not change the order. */
const STUCK_AFTER = 2;
/** A proxy may reject requests for a moment while its service restarts. */
const MAX_REJECTIONS = 3;

/** A receiver that is down for long loses the oldest ones, but not the first. */
export const enqueue = <Message>(outbox: Outbox<Message>, message: Message): Outbox<Message> => ({
  ...outbox,
  waiting: [...outbox.waiting, { message, failures: 0 }].toSpliced(1, outbox.waiting.length < MAX_WAITING ? 0 : 1),
  notBeforeMs: outbox.pausedUntilMs,
});

export function findDue<Message>(
  { notBeforeMs, skipsOldest, waiting }: Outbox<Message>,
  nowMs: number,
): Message | undefined {
  if (nowMs < notBeforeMs) return undefined;
  return (skipsOldest ? (waiting.find(({ failures }) => failures < STUCK_AFTER) ?? waiting.at(-1)) : waiting[0])
    ?.message;
}

/** Also drops the earlier notifications that `isOutdated` selects. A problem must not arrive after its own recovery. */
export function noteDelivery<Message>(
  { waiting }: Outbox<Message>,
  delivered: Message,
  isOutdated: (earlier: Message) => boolean,
): Outbox<Message> {
  const place = waiting.findIndex(({ message }) => message === delivered);
  return {
    ...EMPTY_OUTBOX,
    waiting: waiting.filter(({ message }, index) => index > place || (index < place && !isOutdated(message))),
  };
}

export function noteFailure<Message>(
  outbox: Outbox<Message>,
  failed: Message,
  { kind, retryAfterMs = 0 }: Failure,
  nowMs: number,
): Outbox<Message> {
  const waiting = outbox.waiting.flatMap((entry) => {
    if (entry.message !== failed || kind === 'throttled') return entry;
    const failures = entry.failures + 1;
    return kind === 'rejected' && failures >= MAX_REJECTIONS ? [] : { ...entry, failures };
  });
  const [oldest, next] = waiting;
  const isStuck = kind !== 'throttled' && oldest?.message === failed && oldest.failures >= STUCK_AFTER;
  const skipsOldest = isStuck && next !== undefined && retryAfterMs === 0;
  const pausedUntilMs = nowMs + Math.min(LONGEST_PAUSE_MS, retryAfterMs);
  const backoffMs = skipsOldest ? 0 : Math.min(LAST_RETRY_MS, FIRST_RETRY_MS * 2 ** outbox.failures);
  return {
    waiting,
    failures: outbox.failures + Number(!skipsOldest),
    notBeforeMs: Math.max(pausedUntilMs, nowMs + backoffMs),
    pausedUntilMs,
    skipsOldest,
  };
}
