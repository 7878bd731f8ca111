/** Connected pages: pushes them the state, and serves their validated calls. */
import { createBirpc, type BirpcReturn } from 'birpc';
import type { BackendApi, HostEvent, BackendEvents, Snapshot } from './api.ts';
import { checkedApi } from './calls/guarded-api.ts';
import { asMessage, type RendererChannel } from './renderer-channel.ts';
import { errorAsData } from '../../agent/os/json-lines.ts';

interface Page {
  readonly rpc: BirpcReturn<BackendEvents, BackendApi>;
  readonly busy: () => boolean;
  watching: boolean;
  hidden: boolean;
}

/** Changes within this time are sent as one snapshot, in milliseconds. */
const COALESCE_MS = 50;
/**
 * The pause between two snapshots grows with the number of hosts, because each of them reports every two seconds and every
 * snapshot has all of them: of 64 hosts the page gets one in 0.8 s.
 */
const PAUSE_PER_HOST_MS = 12;
/** Pages that hear nothing for some seconds say that their data is old. */
const BEAT_MS = 1000;
/** A hidden page gets only every fifth beat, and waits longer for it (renderer/shared/connection/freshness.ts). */
const HIDDEN_BEAT_EVERY = 5;
/** New measurements alone reach the page after this time, because drawing them is most of what an idle window costs. */
const MEASURED_MS = 5000;

export class Renderers {
  readonly #pages = new Set<Page>();
  readonly #snapshot: () => Snapshot;
  #timer: NodeJS.Timeout | null = null;
  /** No snapshot is sent before this time, by the monotonic clock. */
  #notBefore = 0;
  #beat: NodeJS.Timeout | null = null;
  #beats = 0;
  #measuredTimer: NodeJS.Timeout | null = null;
  readonly #shown: () => void;

  /** `shown` is called when somebody looks at a page again. */
  constructor(snapshot: () => Snapshot, shown: () => void = () => undefined) {
    this.#snapshot = snapshot;
    this.#shown = shown;
  }

  /** There are pages, and nobody sees any of them. */
  get areHidden(): boolean {
    return this.#pages.size > 0 && [...this.#pages].every(({ hidden }) => hidden);
  }

  get count(): number {
    return this.#pages.size;
  }

  /** Serves a page until the returned function is called. */
  connect(channel: RendererChannel, api: BackendApi): () => void {
    const page: Omit<Page, 'rpc'> = {
      watching: false,
      hidden: false,
      busy: () => channel.busy?.() ?? false,
    };
    const checked = checkedApi(api);
    const watch = checked.watch;
    checked.watch = async (...args) => {
      const snapshot = await watch(...args);
      const wasHidden = page.hidden;
      page.watching = true;
      page.hidden = args[0] === 'hidden';
      if (wasHidden && !page.hidden) this.#shown();
      return snapshot;
    };
    const rpc = createBirpc<BackendEvents, BackendApi>(checked, {
      post: (line: string) => channel.post(line),
      on: (receive: (line: string) => void) => channel.on(receive),
      serialize: (data: unknown) => JSON.stringify(data, errorAsData),
      deserialize: asMessage,
      eventNames: ['beat', 'snapshot', 'event', 'treeChanged'],
      timeout: -1,
    });
    const whole: Page = Object.assign(page, { rpc });
    this.#pages.add(whole);
    this.#beat ??= setInterval(() => this.#tellAlive(), BEAT_MS);
    return () => {
      this.#pages.delete(whole);
      rpc.$close();
    };
  }

  /** Sends a new snapshot to every page soon. */
  changed(): void {
    if (this.#timer !== null || this.#pages.size === 0) return;
    this.#timer = setTimeout(() => this.#flush(), Math.max(COALESCE_MS, this.#notBefore - performance.now()));
  }

  /** Only measurements have changed. Hidden pages do without them. */
  measured(): void {
    if (this.#pages.size === 0 || this.areHidden) return;
    this.#measuredTimer ??= setTimeout(() => this.#flush(), MEASURED_MS);
  }

  event(event: HostEvent): void {
    for (const page of this.#pages) if (page.watching) page.rpc.event(event).catch(ignore);
  }

  treeChanged(clusterId: string, path: string): void {
    for (const page of this.#pages) if (page.watching) page.rpc.treeChanged(clusterId, path).catch(ignore);
  }

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#measuredTimer !== null) clearTimeout(this.#measuredTimer);
    if (this.#beat !== null) clearInterval(this.#beat);
    for (const page of this.#pages) page.rpc.$close();
    this.#pages.clear();
  }

  #tellAlive(): void {
    this.#beats += 1;
    for (const page of this.#pages) {
      const isDue = !page.hidden || this.#beats % HIDDEN_BEAT_EVERY === 0;
      if (isDue && page.watching && !page.busy()) page.rpc.beat().catch(ignore);
    }
  }

  #flush(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    if (this.#measuredTimer !== null) clearTimeout(this.#measuredTimer);
    this.#measuredTimer = null;
    const snapshot = this.#snapshot();
    this.#notBefore = performance.now() + PAUSE_PER_HOST_MS * snapshot.hosts.length;
    let waiting = false;
    for (const page of this.#pages) {
      if (!page.watching) continue;
      if (page.busy()) waiting = true;
      else page.rpc.snapshot(snapshot).catch(ignore);
    }
    if (waiting) this.changed();
  }
}

/** The page is gone. */
const ignore = (): void => undefined;
