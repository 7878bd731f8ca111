/** The connections to Corosync's services, except those of the groups. Either all are open or none. */
import { CS, csError, type Opened } from './corosync-calls.ts';
import type { Corosync } from './libraries.ts';
import type { CmapConnection, CmapReader } from './library-cmap.ts';
import type { QuorumEvents, VoteInfo } from './library-quorum.ts';

interface ConnectionEvents extends QuorumEvents {
  /** The answer of `voteInfo` may have changed. */
  votes(): void;
  /** Corosync's configuration may have changed: a reload has ended, or a value was set. */
  configuration(): void;
  /** A node has left the ring. Corosync says so before it delivers the last messages of that ring: see MEMBERS. */
  ringEnded(): void;
  /** A link was added or removed, or went up or down. */
  links(): void;
}

/** Our own key in Corosync's configuration: every process of the node sees it, and it goes when Corosync ends. */
const EXPECTED_SET_FOR = 'ringmaster.expected_votes_set_for';
const NOBODY = 'nobody';
/**
 * CPG does not report transitional configurations. But Corosync sets `runtime.members.ID.status` of each lost node when one begins, and
 * only then delivers the messages that may follow a gap (confchg_fn in exec/main.c, memb_state_operational_enter in exec/totemsrp.c).
 * Its one thread writes both to their connections in that order.
 */
const MEMBERS = 'runtime.members.';

export class Connections {
  readonly configuration: CmapConnection;
  readonly statistics: CmapConnection;
  readonly statisticsReader: CmapReader;
  readonly #corosync: Corosync;
  readonly #quorum: Opened;
  readonly #votes: Opened;
  readonly #tracked = new Set<string>();

  private constructor(
    corosync: Corosync,
    quorum: Opened,
    votes: Opened,
    cmap: Pick<Connections, 'configuration' | 'statistics' | 'statisticsReader'>,
  ) {
    this.#corosync = corosync;
    this.#quorum = quorum;
    this.#votes = votes;
    this.configuration = cmap.configuration;
    this.statistics = cmap.statistics;
    this.statisticsReader = cmap.statisticsReader;
  }

  /** Throws with the reason when one of them cannot be opened. */
  static open(corosync: Corosync, events: ConnectionEvents): Connections {
    const opened: Pick<Opened, 'close'>[] = [];
    const keep = <T extends Pick<Opened, 'close'>>(one: T | { readonly error: number }): T => {
      if ('error' in one) throw new Error(csError(one.error));
      opened.push(one);
      return one;
    };
    const check = (code: number): void => {
      if (code !== CS.ok) throw new Error(csError(code));
    };
    try {
      const votes = keep<Opened>(corosync.votes.open(events.votes));
      const configuration = keep<CmapConnection>(
        corosync.cmap.open('configuration', (key) => {
          if (!key.startsWith(MEMBERS)) events.configuration();
          else if (key.endsWith('.status')) events.ringEnded();
        }),
      );
      check(configuration.trackPrefix(MEMBERS, true));
      check(configuration.trackKey('totem.config_version'));
      check(configuration.trackKey(EXPECTED_SET_FOR));
      // config.reload_in_progress goes back to 0 when all services have taken the new file (cmap_keys(8)).
      check(configuration.trackPrefix('config.', true));
      const statistics = keep<CmapConnection>(corosync.cmap.open('statistics', events.links));
      check(statistics.trackPrefix('stats.knet.', false));
      const statisticsReader = keep<CmapReader>(corosync.cmap.openReader('statistics'));
      const quorum = keep<Opened>(corosync.quorum.open(events));
      return new Connections(corosync, quorum, votes, { configuration, statistics, statisticsReader });
    } catch (error) {
      for (const one of opened) one.close();
      throw error;
    }
  }

  get fds(): number[] {
    return [this.#quorum, this.#votes, this.configuration, this.statistics].map(({ fd }) => fd);
  }

  /** The votes of this node, or of another member of the ring. */
  voteInfo(node = 0): VoteInfo | null {
    return this.#corosync.votes.info(this.#votes.handle, node);
  }

  /** The members for which an administrator has set the expected votes on this node; null when nobody has. */
  expectedSetFor(): ReadonlySet<number> | null {
    const text = this.configuration.get(EXPECTED_SET_FOR) ?? NOBODY;
    return text === NOBODY ? null : new Set(text.split(' ').map(Number));
  }

  noteExpectedSetFor(members: readonly number[]): void {
    const code = this.configuration.set(EXPECTED_SET_FOR, members.length === 0 ? NOBODY : members.join(' '));
    if (code !== CS.ok) throw new Error(`${EXPECTED_SET_FOR} was not set: ${csError(code)}`);
  }

  /** Subscribes to changes of these keys, once for each. */
  trackKeys(keys: readonly string[]): void {
    for (const key of keys) {
      if (this.#tracked.has(key)) continue;
      if (this.statistics.trackKey(key) === CS.ok) this.#tracked.add(key);
    }
  }

  /** Handles the events that have arrived. Returns CS.ok, or the error when the connection is lost. */
  dispatch(): number {
    const codes = [
      this.#corosync.votes.dispatch(this.#votes.handle),
      this.configuration.dispatch(),
      this.statistics.dispatch(),
      // Last, so that votes and configuration are up to date when a settled ring is reported.
      this.#corosync.quorum.dispatch(this.#quorum.handle),
    ];
    return codes.find((code) => code !== CS.ok && code !== CS.tryAgain) ?? CS.ok;
  }

  close(): void {
    for (const one of [this.#quorum, this.#votes, this.configuration, this.statistics, this.statisticsReader])
      one.close();
  }
}
