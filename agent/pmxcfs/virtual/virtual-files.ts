/** The contents of the virtual files, made on demand. */
import type { Tree } from '../../tree/tree.ts';
import type { VirtualFile } from '../../tree/presentation.ts';
import { Counters } from './counters.ts';
import { GuestLines } from './guest-lines.ts';
import { versionFile, vmlistFile, vmlistLine, type VersionFacts } from './formats.ts';

/** A change of a virtual file. A function makes its text only when somebody reads it. */
export type VirtualPart =
  | {
      readonly kind: 'text';
      readonly name: '.members' | '.clusterlog' | '.rrd';
      readonly text: string | (() => string);
    }
  | { readonly kind: 'facts'; readonly facts: Pick<VersionFacts, 'clusterInfo' | 'keyValues'> }
  | { readonly kind: 'debug'; readonly on: boolean };

const bytes = (text: string): Uint8Array => Buffer.from(text, 'utf8');

export class VirtualFiles {
  readonly #counters = new Counters();
  readonly #texts = new Map<VirtualFile, Uint8Array | (() => string)>([
    ['.clusterlog', bytes('{\n"data": [\n\n]\n}\n')],
    ['.rrd', bytes('')],
  ]);
  readonly #guestLines = new GuestLines((guest) => vmlistLine(guest, this.#counters));
  #facts: VersionFacts;
  #debug = false;
  /** The cached `.vmlist`, and the count of guest changes that it shows. */
  #vmlist: { readonly count: number; readonly contents: Uint8Array } | null = null;

  /** `startTimeS`: seconds since 1970 at which this pmxcfs was started. */
  constructor(startTimeS: number) {
    this.#facts = { startTimeS, clusterInfo: 0, keyValues: {} };
  }

  take(part: VirtualPart): void {
    if (part.kind === 'text') this.#texts.set(part.name, typeof part.text === 'string' ? bytes(part.text) : part.text);
    else if (part.kind === 'facts') this.#facts = { ...this.#facts, ...part.facts };
    else this.#debug = part.on;
  }
  noteChange(tree: Tree, paths: readonly string[]): void {
    for (const vmid of this.#counters.note(tree, paths)) this.#guestLines.changed(vmid);
  }
  noteAll(tree: Tree): void {
    this.#counters.noteAll(tree);
    this.#guestLines.allChanged(tree);
    this.#vmlist = null;
  }

  /** Null when the file does not exist (yet). */
  contents(name: VirtualFile, tree: Tree): Uint8Array | null {
    switch (name) {
      case '.vmlist': {
        const count = this.#counters.guestChanges;
        if (this.#vmlist?.count !== count)
          this.#vmlist = { count, contents: vmlistFile(this.#guestLines.contents(tree), this.#counters) };
        return this.#vmlist.contents;
      }
      case '.version':
        return bytes(versionFile(this.#facts, this.#counters));
      case '.debug':
        return bytes(this.#debug ? '1\n' : '0\n');
      default: {
        const known = this.#texts.get(name) ?? null;
        if (typeof known !== 'function') return known;
        const made = bytes(known());
        this.#texts.set(name, made);
        return made;
      }
    }
  }
}
