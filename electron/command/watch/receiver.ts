/** Delivers the notifications of `watch` to one webhook or command, and tries again after a failure. */
import { messageOf } from '../../../agent/core/result.ts';
import { withFullStop } from '../../../agent/core/typography.ts';
import { progress } from '../output.ts';
import type { Report } from '../report.ts';
import type { Alert } from './alerts.ts';
import { EMPTY_OUTBOX, enqueue, findDue, noteDelivery, noteFailure, type Failure, type Outbox } from './outbox.ts';

export type Notification = Alert &
  Report & {
    /** A repeated delivery has the same one. */
    readonly id: string;
    readonly time: string;
    /** One line. */
    readonly text: string;
  };

export const DELIVERY_MS = 30_000;

/** Any other error of a delivery counts as `failed`. */
export class DeliveryError extends Error {
  readonly failure: Failure;

  constructor(message: string, failure: Failure) {
    super(message);
    this.failure = failure;
  }
}

export class Receiver {
  readonly #name: string;
  readonly #send: (notification: Notification) => Promise<unknown>;
  #outbox: Outbox<Notification> = EMPTY_OUTBOX;
  #isSending = false;

  constructor(name: string, send: (notification: Notification) => Promise<unknown>) {
    this.#name = name;
    this.#send = send;
  }

  add(notification: Notification): void {
    this.#update(enqueue(this.#outbox, notification), null);
  }

  /** Never rejects. */
  async deliverDue(): Promise<void> {
    const due = findDue(this.#outbox, performance.now());
    if (due === undefined || this.#isSending) return;
    this.#isSending = true;
    try {
      await this.#send(due);
      const isOfSameCluster = ({ targets }: Notification): boolean =>
        targets.every((name) => due.targets.includes(name));
      this.#update(noteDelivery(this.#outbox, due, isOfSameCluster), due);
    } catch (error) {
      const failure = error instanceof DeliveryError ? error.failure : ({ kind: 'failed' } as const);
      const outbox = noteFailure(this.#outbox, due, failure, performance.now());
      const seconds = Math.ceil((outbox.notBeforeMs - performance.now()) / 1000);
      const next = outbox.waiting.length === 0 ? '' : ` The next attempt is in ${Math.max(1, seconds)} s.`;
      progress(`${this.#name} has failed: ${withFullStop(messageOf(error))}${next}`);
      this.#update(outbox, null);
    }
    this.#isSending = false;
  }

  #update(outbox: Outbox<Notification>, delivered: Notification | null): void {
    for (const { message } of this.#outbox.waiting)
      if (message !== delivered && !outbox.waiting.some((entry) => entry.message === message))
        progress(`${this.#name} has not taken the notification of ${message.time}, which is dropped.`);
    this.#outbox = outbox;
  }
}
