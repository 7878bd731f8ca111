/** Records a failed task when a file that this node reads gets a fault. Few people read the log of a node, and `pvecm log` shows tasks. */
import { guestFile, hostFile } from '../../core/firewall/conf/paths.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import { CLUSTER_FILES, faultsOfFile, fileBehind } from '../../core/guests/conf/unreadable-files.ts';
import { guestsOf } from '../guests.ts';
import type { GuestPorts } from '../guest-ports.ts';

const KIND = 'read-file';

export class UnreadableFiles {
  readonly #ports: Pick<GuestPorts, 'node' | 'tasks' | 'tree'>;
  /** The last look at each file, by its path. */
  #seen = new Map<string, { readonly texts: string; readonly faults: string }>();
  #hasChanged = true;

  constructor(ports: Pick<GuestPorts, 'node' | 'tasks' | 'tree'>) {
    this.#ports = ports;
  }

  /** '' stands for all paths. */
  noteChange(path: string): void {
    this.#hasChanged ||= path === '' || /\.(?:cfg|conf|fw)$/.test(path);
  }

  async look(): Promise<void> {
    if (!this.#hasChanged) return;
    this.#hasChanged = false;
    try {
      await this.#readAll();
    } catch (error) {
      this.#hasChanged = true;
      throw error;
    }
  }

  async #readAll(): Promise<void> {
    const { node, tree } = this.#ports;
    const ofGuests = (await guestsOf(tree, node)).flatMap(({ type, vmid }) => [
      `nodes/${node}/${type}/${vmid}.conf`,
      guestFile(vmid),
    ]);
    const paths = [...CLUSTER_FILES, hostFile(node), ...ofGuests];
    for (const path of this.#seen.keys()) if (!paths.includes(path)) this.#seen.delete(path);
    for (const path of paths) {
      const text = (await readOrNull(tree, path)) ?? '';
      const other = fileBehind(path);
      const behind = text === '' || other === null ? '' : ((await readOrNull(tree, other)) ?? '');
      const before = this.#seen.get(path);
      const texts = `${text}\0${behind}`;
      if (before?.texts === texts) continue;
      const faults = faultsOfFile(path, text, behind).join('; ');
      if (faults !== '' && faults !== (before?.faults ?? this.#lastRecorded(path))) await this.#record(path, faults);
      this.#seen.set(path, { texts, faults });
    }
  }

  /** A restart of the service does not repeat the entry. */
  #lastRecorded(path: string): string | undefined {
    return this.#ports.tasks.search({ text: `${KIND} /etc/pve/${path}`, most: 1 })[0]?.detail;
  }

  async #record(path: string, faults: string): Promise<void> {
    await this.#ports.tasks
      .record({ kind: KIND, title: `Read /etc/pve/${path}` }, UNWATCHED, () => Promise.reject(new Error(faults)))
      .catch(() => undefined);
  }
}
