/** Stores each drill as one file in the settings folder. The desktop app and the command may use the same folder. */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { drillSchema, type Drill } from '../../../agent/core/drill/drill.ts';
import { replaceFile } from '../../../agent/os/durable-file.ts';
import type { ClusterState } from '../api.ts';
import { isOfDemo } from '../fleet/demo-runs.ts';
import { oneAtATime, saving } from '../saving.ts';

type Cluster = Pick<ClusterState, 'members' | 'name' | 'simulated'>;

/** A command gives a host that the app has not saved a new id each time, so a node's name and address count too. */
export const listHostMarks = ({ members, simulated }: Cluster): string[] =>
  members.flatMap(({ addresses: [first], hostId, name }) => [
    ...(hostId === null ? [] : [hostId]),
    ...(simulated || first === undefined ? [] : [`${name} ${first.address}`]),
  ]);

export class DrillFiles {
  readonly #folder: string;
  readonly #warn: (message: string) => void;
  readonly #known = new Map<string, Drill>();
  readonly #unreadable = new Set<string>();

  constructor(settingsDirectory: string, warn: (message: string) => void) {
    this.#folder = join(settingsDirectory, 'drills');
    this.#warn = warn;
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
    for (const name of existsSync(this.#folder) ? readdirSync(this.#folder) : [])
      if (/^[0-9a-z-]+\.json$/.test(name)) this.#read(name.slice(0, -'.json'.length));
  }

  /** Stores what `change` makes of the present record, which another process may have written. Throws a sentence. */
  update(drill: Drill, change: (present: Drill) => Drill = (present) => present): Drill {
    const file = this.#fileOf(drill.id);
    const keep = (next: Drill): Drill => (this.#known.set(next.id, next), next);
    // The demo leaves nothing on the disk.
    if (drill.hosts.some(isOfDemo)) return keep(change(this.#known.get(drill.id) ?? drill));
    saving(file, () => mkdirSync(this.#folder, { recursive: true, mode: 0o700 }));
    return oneAtATime(file, () => {
      const next = change(this.#read(drill.id) ?? drill);
      saving(file, () => replaceFile(file, `${JSON.stringify(next)}\n`, 0o600));
      return keep(next);
    });
  }

  #read(id: string): Drill | null {
    const file = this.#fileOf(id);
    if (!existsSync(file)) return null;
    try {
      const drill = drillSchema.parse(JSON.parse(readFileSync(file, 'utf8')));
      this.#known.set(id, drill);
      return drill;
    } catch {
      if (!this.#unreadable.has(id))
        this.#warn(`${file} is damaged or was written by a newer version of the app, so that drill is not listed.`);
      this.#unreadable.add(id);
      return null;
    }
  }

  #fileOf(id: string): string {
    return join(this.#folder, `${id}.json`);
  }
}
