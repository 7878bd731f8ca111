/** The contents of the virtual files, made on demand. */
import type { Tree, Guest } from '../../core/tree/tree.ts';
import type { VirtualFile } from '../../core/tree/presentation.ts';
import { Counters } from './counters.ts';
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

/** VMIDs of one block. */
const BLOCK = 256;
const SEPARATOR = Buffer.from(',\n');

/** The guests' lines of `.vmlist`, kept in blocks of neighbouring VMIDs: a change of one guest writes only its own block anew. */
class GuestLines {
  readonly #lineOf: (guest: Guest) => string;
  /** The lines of each block; null until they are written. */
  #blocks = new Map<number, Buffer | null>();

  constructor(lineOf: (guest: Guest) => string) {
    this.#lineOf = lineOf;
  }

  changed(vmid: number): void {
    this.#blocks.set(Math.floor(vmid / BLOCK), null);
  }
  allChanged(tree: Tree): void {
    this.#blocks = new Map(tree.guests().map(({ vmid }) => [Math.floor(vmid / BLOCK), null]));
  }

  /** The lines are sorted by VMID. The list is empty without guests. */
  contents(tree: Tree): Buffer {
    const parts: Buffer[] = [];
    for (const [block, known] of [...this.#blocks].sort(([left], [right]) => left - right)) {
      const lines = known ?? Buffer.from(this.#write(tree, block));
      if (lines.length === 0) this.#blocks.delete(block);
      else {
        this.#blocks.set(block, lines);
        parts.push(...(parts.length === 0 ? [lines] : [SEPARATOR, lines]));
      }
    }
    return Buffer.concat(parts);
  }

  #write(tree: Tree, block: number): string {
    const lines: string[] = [];
    for (let vmid = block * BLOCK; vmid < (block + 1) * BLOCK; vmid += 1) {
      const guest = tree.guest(vmid);
      if (guest !== undefined) lines.push(this.#lineOf(guest));
    }
    return lines.join(',\n');
  }
}
