/** Stores each drill as one file in the settings folder. The desktop app and the command may use the same folder. */
import { join } from 'node:path';
import { drillSchema, type Drill } from '../../../agent/core/drill/drill.ts';
import type { ClusterState } from '../api.ts';
import { isOfDemo } from '../fleet/demo-runs.ts';
import { decodeJson } from '../stores/formats.ts';
import { listFolder, readStore, updateStore, type Store } from '../stores/store.ts';

type Cluster = Pick<ClusterState, 'members' | 'name' | 'simulated'>;

/** A command gives a host that the app has not saved a new id each time, so a node's name and address count too. */
export const listHostMarks = ({ members, simulated }: Cluster): string[] =>
  members.flatMap(({ addresses: [first], hostId, name }) => [
    ...(hostId === null ? [] : [hostId]),
    ...(simulated || first === undefined ? [] : [`${name} ${first.address}`]),
  ]);

export const DRILL_FOLDER = 'drills';

export const drillStore = (name: string): Store<Drill> => ({
  name,
  loss: 'That drill is not listed. A newer version of Ringmaster may have written it.',
  staysDamaged: true,
  decode: decodeJson(drillSchema),
});

export class DrillFiles {
  readonly #directory: string;
  readonly #known = new Map<string, Drill>();

  constructor(settingsDirectory: string) {
    this.#directory = settingsDirectory;
    this.reload();
  }

  /** As they were last read, the newest first. */
  of(cluster: Cluster): Drill[] {
    const marks = listHostMarks(cluster);
    return [...this.#known.values()]
      .filter((drill) => drill.cluster === cluster.name && drill.hosts.some((mark) => marks.includes(mark)))
      .sort((a, b) => b.startedMs - a.startedMs);
  }

  get(id: string): Drill | undefined {
    return this.#known.get(id);
  }

  get hasOpen(): boolean {
    return [...this.#known.values()].some(({ outcome }) => outcome === null);
  }

  reload(): void {
    for (const name of listFolder(this.#directory, DRILL_FOLDER).names) {
      if (!/^[0-9a-z-]+\.json$/.test(name)) continue;
      const drill = readStore(this.#directory, drillStore(join(DRILL_FOLDER, name))).value;
      if (drill !== null) this.#known.set(name.slice(0, -'.json'.length), drill);
    }
  }

  /** Stores what `change` makes of the present record, which another process may have written. Throws a sentence. */
  update(drill: Drill, change: (present: Drill) => Drill = (present) => present): Drill {
    const keep = (next: Drill): Drill => (this.#known.set(next.id, next), next);
    // The demo leaves nothing on the disk.
    if (drill.hosts.some(isOfDemo)) return keep(change(this.#known.get(drill.id) ?? drill));
    let next = drill;
    const store = drillStore(join(DRILL_FOLDER, `${drill.id}.json`));
    updateStore(this.#directory, store, ({ value }) => (next = change(value ?? drill)));
    return keep(next);
  }
}
