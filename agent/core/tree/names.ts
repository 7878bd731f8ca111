/** File names and paths: their encoding, and which names are valid. */
import { err, ok, type Result } from '../result.ts';
import { decodeText, encodeText } from '../totem/bytes.ts';
import { LIMITS, type Errno } from './types.ts';

/** Every name can be converted to bytes and back, even if it is not valid UTF-8. */
export { decodeText as decodeName, encodeText as encodeName };

/** Null if `name` is valid as one path component, otherwise the errno. */
export function nameFault(name: string): Errno | null {
  if (name === '' || name === '.' || name === '..') return 'EINVAL';
  if (name.includes('/') || name.includes('\0')) return 'EINVAL';
  // A UTF-16 unit is at least one byte.
  if (name.length > LIMITS.name) return 'ENAMETOOLONG';
  if (!name.isWellFormed()) {
    const bytes = encodeText(name);
    if (bytes.length > LIMITS.name) return 'ENAMETOOLONG';
    // Two strings for the same bytes would be two entries here and one on disk.
    return decodeText(bytes) === name ? null : 'EINVAL';
  }
  return name.length * 3 > LIMITS.name && encodeText(name).length > LIMITS.name ? 'ENAMETOOLONG' : null;
}

type Components = Result<readonly string[], Errno>;

/** One write asks several times for the components of its path. */
let last: { readonly path: string; readonly components: Components } = { path: '', components: ok([]) };

/** The components of a path; the root ('') has none. */
export function splitPath(path: string): Components {
  if (path !== last.path) last = { path, components: componentsOf(path) };
  return last.components;
}

function componentsOf(path: string): Components {
  if (path === '') return ok([]);
  const names = path.split('/');
  for (const name of names) {
    const fault = nameFault(name);
    if (fault !== null) return err(fault);
  }
  return ok(names);
}

export const joinPath = (parent: string, name: string): string => (parent === '' ? name : `${parent}/${name}`);
