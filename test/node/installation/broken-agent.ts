/**
 * Makes copies of the agent with another version, for upgrades that fail: one works, and one does not work on a certain node.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { project, versionOf } from '../../../build/project.ts';

export const OTHER_VERSION = `${versionOf(project)}-other`;
export const BROKEN_VERSION = `${versionOf(project)}-broken`;

/** Seconds that the guard of an upgrade gives to its leader, and then to the node (build/units/upgrade-guard.sh). */
interface GuardTimes {
  readonly leader: number;
  readonly own: number;
}

/** Makes a copy of the agent in `folder` that works like the original. Returns the path of the copy. */
export const otherAgent = (bundle: string, folder: string, version = OTHER_VERSION): string =>
  changed(bundle, folder, version, {});

/** Makes a broken copy of the agent: its pmxcfs exits at once on `hostname`. To save time, its `pvecm upgrade` gives up after 20 s. */
export const brokenAgent = (bundle: string, folder: string, hostname: string, guard?: GuardTimes): string =>
  changed(bundle, folder, BROKEN_VERSION, {
    'agent.mjs': (text) => `import { hostname as ownName } from 'node:os';
if (process.argv[2] === 'pmxcfs' && ownName() === '${hostname}') process.exit(1);\n${text}`,
    'commands.js': withShortWait,
    ...(guard && { 'units/upgrade-guard.sh': (text) => withTimes(text, guard) }),
  });

/** Patches `pvecm upgrade` to wait 20 s for a node instead of 90 s. Throws if it cannot find the 90 s timeout in the code. */
function withShortWait(program: string): string {
  const wait = /\b(AGENT_RETURN_MS = )9e4\b/;
  assert.ok(wait.test(program), 'the agent does not wait for 90 s');
  return program.replace(wait, (_, name: string) => `${name}2e4`);
}

/** Maps the path of a file in program.tar.gz to a function that changes its text. */
type Edits = Readonly<Record<string, (text: string) => string>>;

function changed(bundle: string, folder: string, version: string, edits: Edits): string {
  const copy = join(folder, version);
  cpSync(bundle, copy, { recursive: true });
  const unpacked = mkdtempSync(join(folder, 'program-'));
  const archive = join(copy, 'program.tar.gz');
  execFileSync('tar', ['-xzf', archive, '-C', unpacked]);
  for (const [path, edit] of Object.entries(edits))
    writeFileSync(join(unpacked, path), edit(readFileSync(join(unpacked, path), 'utf8')));
  const change = (file: string, more: object): void => {
    const manifest = JSON.parse(readFileSync(file, 'utf8')) as object;
    writeFileSync(file, JSON.stringify({ ...manifest, version, ...more }));
  };
  change(join(unpacked, 'manifest.json'), {});
  execFileSync('tar', ['-czf', archive, '-C', unpacked, '.']);
  const bytes = readFileSync(archive);
  const sha256 = createHash('sha256').update(bytes).digest('hex');
  change(join(copy, 'manifest.json'), { program: { file: 'program.tar.gz', bytes: bytes.length, sha256 } });
  return copy;
}

/** Returns the script of the guard with other time limits. */
export function withTimes(script: string, { leader, own }: GuardTimes): string {
  const text = script
    .replace(/^leader_time=.*$/m, `leader_time=${leader}`)
    .replace(/^own_time=.*$/m, `own_time=${own}`);
  assert.ok(text.includes(`\nleader_time=${leader}\nown_time=${own}\n`), 'the guard has no such times');
  return text;
}
