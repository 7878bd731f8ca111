/** Watches the nodes that are off on purpose, and ends their marks. */
import type { OffMarks } from '../../fleet/off-marks.ts';
import type { DriverContext } from '../driver.ts';

const DELAY_MS = 500;

type Context = Pick<DriverContext, 'fleet' | 'history' | 'operations'> & {
  readonly offMarks: OffMarks;
  changed(): void;
};

export class ReturningNodes {
  readonly #context: Context;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(context: Context) {
    this.#context = context;
  }

  changed(): void {
    if (this.#isClosed || this.#context.offMarks.isEmpty) return;
    this.#timer ??= setTimeout(() => this.#poll(), DELAY_MS).unref();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #poll(): void {
    this.#timer = undefined;
    const { fleet, offMarks } = this.#context;
    if (offMarks.follow(fleet.clusters(), Date.now())) {
      fleet.reassess();
      this.#context.changed();
    }
  }
}
