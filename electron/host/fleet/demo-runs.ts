/**
 * Starts and ends the demo. The ids of its hosts and clusters begin with a name of its run, so that nothing of one run, such as an
 * event, a draft or a mark, is taken for the next one's or for a real host's.
 */
import { randomBytes } from 'node:crypto';
import { Demo } from '../../demo/demo.ts';
import type { ClusterState } from '../api.ts';

/** renderer/routing/address.ts knows this form too. */
const RUN = /^demo-[0-9a-f]{6}(?=:)/;

export const isOfDemo = (id: string): boolean => RUN.test(id);

/** Throws a sentence when some of these hosts and clusters are simulated and others are real. */
export function refuseMixing(ids: readonly string[]): void {
  if (new Set(ids.map(isOfDemo)).size > 1) throw new Error('Simulated and real hosts cannot be in one cluster.');
}

export class DemoRuns {
  readonly #directory: string | null;
  present: { readonly name: string; readonly demo: Demo; isStarting: boolean } | null = null;

  /** `directory`: dist/demo; null where the app offers no demo. */
  constructor(directory: string | null) {
    this.#directory = directory;
  }

  get isOffered(): boolean {
    return this.#directory !== null;
  }

  /** A demo that runs is replaced by a new one. */
  start(): void {
    if (this.#directory === null) throw new Error('This app has a lab, and so it has no demo.');
    const demo = new Demo(this.#directory);
    this.end();
    this.present = { name: `demo-${randomBytes(3).toString('hex')}`, demo, isStarting: true };
  }

  end(): void {
    this.present?.demo.close();
    this.present = null;
  }

  hasEnded(id: string): boolean {
    return isOfDemo(id) && RUN.exec(id)?.[0] !== this.present?.name;
  }

  /** The demo is starting until its cluster has been whole once. */
  noteClusters(clusters: readonly ClusterState[]): void {
    const isWhole = ({ id, members, writability }: ClusterState): boolean =>
      isOfDemo(id) && writability === 'writable' && members.every(({ state }) => state === 'member');
    if (this.present?.isStarting === true && clusters.some(isWhole)) this.present.isStarting = false;
  }
}
