/**
 * Reads and writes files in the root of a stopped container. Its owner may have put any link there, so each path is resolved as
 * the container would resolve it, and none leads to a file of the node.
 */
import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { err, messageOf, ok, type Result } from '../../../core/result.ts';

/** Linux follows as many links in one path (path_resolution(7)). */
const MAX_LINKS = 40;
/** A container must not be able to fill the memory of the node with a file. */
const MAX_MIB = 16;

/**
 * Paths are those that the container sees. Texts have one character for each byte (latin1), so that the lines which we keep stay
 * the same in any encoding.
 */
export class RootFiles {
  readonly #root: string;

  constructor(root: string) {
    this.#root = realpathSync(root);
  }

  /** Follows links. Null for anything but a file of a usual size. */
  read(path: string): string | null {
    const place = this.#resolve(path);
    const facts = factsOf(place);
    return place !== null && facts?.isFile() === true && !isHuge(facts) ? readFileSync(place, 'latin1') : null;
  }

  /** Follows links. */
  has(path: string): boolean {
    return factsOf(this.#resolve(path)) !== null;
  }

  /** The names in a folder; none when there is no folder. */
  list(folder: string): string[] {
    const place = this.#resolve(folder);
    return place !== null && factsOf(place)?.isDirectory() === true ? readdirSync(place).sort() : [];
  }

  /** The target of a link; null for anything else. */
  linkAt(path: string): string | null {
    const place = this.#entry(path);
    return place !== null && factsOf(place)?.isSymbolicLink() === true ? readlinkSync(place) : null;
  }

  /** People protect a file in this way (pct(1), "Guest Operating System Configuration"). */
  isIgnored(path: string): boolean {
    return this.has(ignoreFileOf(path));
  }

  /** Says why a file must stay as it is, as in "is a link"; null when it may be written. */
  obstacle(path: string): string | null {
    if (this.isIgnored(path)) return `is protected by ${ignoreFileOf(path)}`;
    const place = this.#entry(path);
    if (place === null) return 'cannot be resolved (symbolic link loop)';
    const facts = factsOf(place);
    if (facts === null) return null;
    if (facts.isSymbolicLink()) return 'is a symbolic link';
    if (!facts.isFile()) return 'is not a regular file';
    return isHuge(facts) ? `is larger than ${MAX_MIB} MiB` : null;
  }

  /**
   * Replaces a file in one step, so that a full disk leaves the former one whole. The file keeps its owner and, unless `mode` is
   * given, its mode. Rejects with a sentence.
   */
  write(path: string, text: string, mode?: number): Result<null, string> {
    const obstacle = this.obstacle(path);
    if (obstacle !== null) return err(`${path} in the container ${obstacle} and was not changed`);
    if (this.read(path) === text) return ok(null);
    return this.#change(path, (place) => {
      makeFolder(dirname(place), 0o755);
      const former = factsOf(place);
      const draft = join(dirname(place), `.new-${randomBytes(8).toString('hex')}`);
      try {
        writeFileSync(draft, text, { encoding: 'latin1', flag: 'wx', mode: 0o600, flush: true });
        giveTo(former ?? lstatSync(dirname(place)), draft);
        chmodSync(draft, mode ?? (former === null ? 0o644 : former.mode & 0o777));
        renameSync(draft, place);
      } finally {
        rmSync(draft, { force: true });
      }
    });
  }

  /** Removes a file, or a link itself. */
  remove(path: string): Result<null, string> {
    return this.#change(path, (place) => {
      if (factsOf(place) !== null) unlinkSync(place);
    });
  }

  link(path: string, target: string): Result<null, string> {
    return this.#change(path, (place) => {
      makeFolder(dirname(place), 0o755);
      symlinkSync(target, place);
      giveTo(lstatSync(dirname(place)), place);
    });
  }

  /** Makes a missing folder that only its owner may enter. */
  makePrivateFolder(path: string): Result<null, string> {
    return this.has(path) ? ok(null) : this.#change(path, (place) => makeFolder(place, 0o700));
  }

  /** A full disk or an immutable file (chattr(1)) is no reason to keep the container from starting. */
  #change(path: string, act: (place: string) => void): Result<null, string> {
    const place = this.#entry(path);
    try {
      if (place === null)
        return err(`${path} in the container cannot be resolved (symbolic link loop) and was not changed`);
      act(place);
      return ok(null);
    } catch (error) {
      // Node ends its message with the call and the path on the node.
      const toolError = messageOf(error);
      return err(`${path} in the container could not be changed: ${toolError.replace(/, \w+(?: '.*)?$/s, '')}`);
    }
  }

  /** The path on the node, without following a link in the last part. */
  #entry(path: string): string | null {
    const folder = this.#resolve(dirname(path));
    return folder === null ? null : join(folder, basename(path));
  }

  /** The path on the node, with no link in it. Its last parts may be missing. Null for a loop of links. */
  #resolve(path: string): string | null {
    const done: string[] = [];
    const left: string[] = path.split('/');
    let links = 0;
    for (let part = left.shift(); part !== undefined; part = left.shift()) {
      if (part === '' || part === '.') continue;
      const place = join(this.#root, ...done, part);
      if (part === '..') done.pop();
      else if (factsOf(place)?.isSymbolicLink() !== true) done.push(part);
      else {
        if (++links > MAX_LINKS) return null;
        const target = readlinkSync(place);
        if (target.startsWith('/')) done.length = 0;
        left.unshift(...target.split('/'));
      }
    }
    return join(this.#root, ...done);
  }
}

const ignoreFileOf = (path: string): string => join(dirname(path), `.pve-ignore.${basename(path)}`);

const isHuge = ({ size }: Stats): boolean => size > MAX_MIB * 2 ** 20;

function factsOf(place: string | null): Stats | null {
  try {
    return place === null ? null : lstatSync(place);
  } catch (error) {
    // Any other error could hide a link.
    const code = error instanceof Error && 'code' in error ? error.code : null;
    if (code === 'ENOENT' || code === 'ENOTDIR' || code === 'ENAMETOOLONG') return null;
    throw error;
  }
}

function makeFolder(place: string, mode: number): void {
  const facts = factsOf(place);
  if (facts?.isDirectory() === true) return;
  if (facts === null) makeFolder(dirname(place), 0o755);
  mkdirSync(place);
  chmodSync(place, mode);
  giveTo(lstatSync(dirname(place)), place);
}

/** A new file gets the owner of its folder, because the container's root may be an unprivileged user here. */
const giveTo = ({ gid, uid }: Stats, place: string): void => lchownSync(place, uid, gid);

/** The sentences of the changes that failed. */
export const failuresOf = (...changes: readonly Result<null, string>[]): string[] =>
  changes.flatMap((change) => (change.ok ? [] : change.error));

/** Writes a file unless its owner has protected it: whoever does that needs no reminder at each start. */
export const writeUnlessIgnored = (files: RootFiles, path: string, text: string, mode?: number): string[] =>
  files.isIgnored(path) ? [] : failuresOf(files.write(path, text, mode));
