/** Serves the files of the built page. */
import { readFile } from 'node:fs/promises';
import { extname, join, normalize, sep } from 'node:path';

interface StaticFile {
  readonly body: Buffer;
  readonly type: string;
  /** The name contains a hash of the contents, so the file never changes. */
  readonly immutable: boolean;
}

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.mjs': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json; charset=utf-8',
  '.map': 'application/json; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.webp': 'image/webp',
  '.ico': 'image/x-icon',
  '.ttf': 'font/ttf',
  '.woff': 'font/woff',
  '.woff2': 'font/woff2',
  '.txt': 'text/plain; charset=utf-8',
};

/** The names that Vite generates: assets/<name>-<hash>.<ext>. */
const HASHED = /^assets[\\/][^\\/]*-[A-Za-z0-9_-]{8,}\.[A-Za-z0-9]+$/;

/** The relative file path of a URL path; null when it is invalid. Pure. */
export function relativePath(urlPath: string): string | null {
  let path: string;
  try {
    path = decodeURIComponent(urlPath);
  } catch {
    return null;
  }
  if (path.includes('\0') || path.includes('\\')) return null;
  const wanted = path.endsWith('/') ? `${path}index.html` : path;
  const parts = wanted.split('/').filter((part) => part !== '');
  // Hidden files are never served; this also excludes `.` and `..`.
  if (parts.length === 0 || parts.some((part) => part.startsWith('.') || part.includes(':'))) return null;
  return parts.join(sep);
}

/** Reads the file of a URL path; null when there is none. */
export async function staticFile(directory: string, urlPath: string): Promise<StaticFile | null> {
  const path = relativePath(urlPath);
  if (path === null) return null;
  const file = normalize(join(directory, path));
  if (!file.startsWith(normalize(directory + sep))) return null;
  const type = TYPES[extname(file).toLowerCase()];
  if (type === undefined) return null;
  try {
    return { body: await readFile(file), type, immutable: HASHED.test(path) };
  } catch {
    return null;
  }
}
