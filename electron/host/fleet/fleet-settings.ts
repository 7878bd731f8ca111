/** Keeps the settings of hosts and clusters. A change takes effect only once it is on the disk. */
import { messageOf } from '../../../agent/core/result.ts';
import type { SavedMark } from '../cluster-marks.ts';
import { unusableSecrets, loadSettings, saveSettings, type Saved } from '../settings.ts';
import { withoutDefaultName } from './host-names.ts';

export type ListedHosts = Saved['hosts'];

export class FleetSettings {
  /** Sentences about files that could not be used. */
  readonly warnings: readonly string[];
  /** The hosts of the last start. */
  readonly hosts: ListedHosts;
  marks: readonly SavedMark[];
  /** For each host in standby, the time at which it began, by the host's id. */
  maintenance: Saved['maintenance'];
  readonly #directory: string;
  /** The settings that this app has loaded or saved last. */
  #saved: Saved;
  /** Why the marks could not be saved when their clusters changed; '' when they were. */
  #unsaved = '';

  constructor(directory: string) {
    const { warning, hosts, marks, maintenance } = loadSettings(directory);
    this.#directory = directory;
    this.warnings = [warning, unusableSecrets(directory)].flatMap((one) => one ?? []);
    this.hosts = hosts.map(({ id, host }) => ({ id, host: withoutDefaultName(host) }));
    this.marks = marks;
    this.maintenance = maintenance;
    this.#saved = { hosts: this.hosts, marks, maintenance };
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
    saveSettings(this.#directory, next, this.#saved);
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
