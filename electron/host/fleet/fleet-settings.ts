/** Keeps the settings of hosts and clusters. A change takes effect only once it is on the disk. */
import { randomBytes } from 'node:crypto';
import { messageOf } from '../../../agent/core/result.ts';
import type { HostAddress } from '../api.ts';
import type { SavedMark } from '../cluster-marks.ts';
import { EMPTY, loadSettings, saveSettings, type Saved } from '../settings.ts';
import { withoutDefaultName } from './host-names.ts';

export type ListedHosts = Saved['hosts'];

/**
 * A run of the `ringmaster` command, possibly beside an open app. It connects only to the hosts that it adds, saves neither hosts nor
 * marks, and continues no work that the app has begun.
 */
export interface Visit {
  readonly saved: Saved;
  /** Has the host keys that a cluster knows for its other nodes. They count for this run only. */
  readonly clusterKeysFile: string;
  /** Only `change` allows the calls that change a cluster. Only `watch` runs health checks by itself. */
  readonly purpose: 'read' | 'watch' | 'change';
}

/**
 * The most hosts that the app keeps, because each has a connection of its own. A cluster of Corosync has at most 384 nodes.
 */
const MAX_HOSTS = 1000;

export class FleetSettings {
  /** The hosts of the last start. */
  readonly hosts: ListedHosts;
  marks: readonly SavedMark[];
  /** For each host in standby, the time at which it began, by the host's id. */
  maintenance: Saved['maintenance'];
  readonly #directory: string;
  readonly #visit: Visit | undefined;
  /** The settings that this app has loaded or saved last. */
  #saved: Saved;
  /** Why the marks could not be saved when their clusters changed; '' when they were. */
  #unsaved = '';

  constructor(directory: string, visit?: Visit) {
    const { hosts, marks, maintenance } =
      visit === undefined ? loadSettings(directory) : { ...visit.saved, hosts: EMPTY.hosts };
    this.#visit = visit;
    this.#directory = directory;
    this.hosts = hosts.map(({ id, host }) => ({ id, host: withoutDefaultName(host) }));
    this.marks = marks;
    this.maintenance = maintenance;
    this.#saved = { hosts: this.hosts, marks, maintenance };
  }

  /** Returns the id for a new host. A visit takes the app's id for that address, because marks and rolling runs refer to it. */
  chooseId({ address, jump, port }: HostAddress, listed: ListedHosts): string {
    if (listed.length >= MAX_HOSTS)
      throw new Error(`The list has ${MAX_HOSTS} hosts, which is the maximum. Remove one that you do not need.`);
    const unused = this.#visit?.saved.hosts.filter(({ id }) => !listed.some((other) => other.id === id));
    const same = unused?.find(({ host }) => host.address === address && host.port === port && host.jump === jump);
    return same?.id ?? `host-${randomBytes(6).toString('hex')}`;
  }

  /** `hosts`: those of the list, without the nodes of a lab. Throws a sentence, and then nothing has changed. */
  save(hosts: ListedHosts, change: Partial<Pick<Saved, 'marks' | 'maintenance'>> = {}): void {
    const { marks, maintenance } = { marks: this.marks, maintenance: this.maintenance, ...change };
    const ids = new Set(hosts.map(({ id }) => id));
    const next: Saved = {
      hosts,
      // Leave out a mark of another lab, whose nodes have the same ids.
      marks: marks.filter((mark) => mark.hosts.some((id) => ids.has(id))),
      maintenance: Object.fromEntries(Object.entries(maintenance).filter(([id]) => ids.has(id))),
    };
    if (this.#visit === undefined) saveSettings(this.#directory, next, this.#saved);
    this.#saved = next;
    this.marks = marks;
    this.maintenance = maintenance;
  }

  /**
   * Saves the marks when their clusters have changed. This happens without a request of the user, so it returns the reason of a
   * failure instead of throwing it, and only once.
   */
  follow(hosts: ListedHosts, marks: readonly SavedMark[]): string | null {
    this.marks = marks;
    const before = this.#unsaved;
    try {
      this.save(hosts);
      this.#unsaved = '';
    } catch (error) {
      this.#unsaved = messageOf(error);
    }
    return this.#unsaved === before || this.#unsaved === '' ? null : this.#unsaved;
  }
}
