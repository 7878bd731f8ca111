/** Installs packages with apt-get. A person sees a few of its lines, and its failures are told in one sentence. */
import { monotonicMs } from '../../os/monotonic.ts';
import { Cancelled, throwIfCancelled, type Say } from '../../core/procedure.ts';
import { APT_TROUBLES, KEEP_CONFIGURATION } from '../../core/updates/node-shell.ts';
import type { Packages } from '../node.ts';

export interface Wanted {
  /** The packages. */
  readonly names: readonly string[];
  /** The name by which a person knows these packages. */
  readonly what: string;
}

/** A background update holds dpkg's lock for a minute or so; a process that holds it longer hangs. Seconds. */
const LOCK = ['-o', 'DPkg::Lock::Timeout=60'];
export const APT_OPTIONS = [
  '-y',
  '--no-install-recommends',
  ...LOCK,
  ...KEEP_CONFIGURATION.flatMap((option) => ['-o', `Dpkg::Options::=${option}`]),
];
const UPDATE = ['update', ...LOCK];

export const installLine = (names: readonly string[]): readonly string[] => ['install', ...APT_OPTIONS, ...names];

export const asTyped = (args: readonly string[]): string => `DEBIAN_FRONTEND=noninteractive apt-get ${args.join(' ')}`;

/** Rejects with a sentence. `signal` cancels the download; packages that are being unpacked are not left half installed. */
export async function installByApt(
  packages: Packages,
  wanted: Wanted,
  say: Say,
  signal: AbortSignal | null,
): Promise<void> {
  if (!packages.hasProgram('apt-get'))
    throw new Error(
      `${wanted.what} cannot be installed automatically on ${packages.osName()}: manually install the equivalent of the Debian ${listed(wanted.names)}`,
    );
  await download(packages, wanted, say, signal);
  await aptGetOrThrow(packages, installLine(wanted.names), wanted, say, null);
  say(`installed the ${listed(wanted.names)}`);
}

export async function download(
  packages: Packages,
  wanted: Wanted,
  say: Say,
  signal: AbortSignal | null,
): Promise<void> {
  say(`installing the ${listed(wanted.names)} with apt-get, which logs to /var/log/apt`);
  // One repository that refuses (an expired subscription) does not mean that no other has the package.
  const update = await aptGet(packages, UPDATE, say, signal);
  if (update.code !== 0) say('some package lists could not be updated; continuing with the existing ones');
  const line = ['install', ...APT_OPTIONS, '--download-only', ...wanted.names];
  // When no list has the package, the cause may be in the output of the update.
  await aptGetOrThrow(packages, line, wanted, say, signal, update.output);
  if (signal !== null) throwIfCancelled(signal);
}

type Ended = Awaited<ReturnType<Packages['aptGet']>>;

/** Errors, warnings, and the size of a download. */
const TELLING = /^([EW]: |Need to get [1-9])/;
/** One other line is shown in this time, so that a person sees a long installation go on. */
const PROGRESS_MS = 30_000;

async function aptGet(
  packages: Packages,
  args: readonly string[],
  say: Say,
  signal: AbortSignal | null,
): Promise<Ended> {
  let saidAt = monotonicMs();
  const sayFew: Say = (line) => {
    if (!TELLING.test(line) && monotonicMs() - saidAt < PROGRESS_MS) return;
    saidAt = monotonicMs();
    say(line);
  };
  const ended = await packages.aptGet(args, sayFew, signal);
  if (signal?.aborted === true) throw new Cancelled();
  return ended;
}

export async function aptGetOrThrow(
  packages: Packages,
  args: readonly string[],
  wanted: Wanted,
  say: Say,
  signal: AbortSignal | null,
  printedBefore = '',
): Promise<void> {
  const { code, output } = await aptGet(packages, args, say, signal);
  if (code === 0) return;
  const why = whyFailed(`${printedBefore}\n${output}`, asTyped(args), code, wanted.names);
  throw new Error(`${wanted.what} could not be installed on ${packages.osName()}: ${why}`);
}

/** Causes by what apt-get and dpkg print with LC_ALL=C. The first match counts. */
const CAUSES: readonly (readonly [printed: RegExp, sentence: (names: readonly string[]) => string])[] = [
  ...Object.values(APT_TROUBLES).map(([printed, sentence]) => [printed, () => sentence] as const),
  [/dpkg was interrupted/, () => 'an earlier installation was interrupted. Run "dpkg --configure -a", then try again.'],
  [
    /unmet dependencies|held broken packages/,
    (names) =>
      `the required packages conflict with installed packages. Run "apt-get install ${names.join(' ')}" for details. The usual cause is a held package or a mix of releases.`,
  ],
  [
    /Temporary failure resolving|Could not resolve|Could not connect|Failed to fetch|Unable to fetch|Network is unreachable|connection timed out/i,
    (names) =>
      `no package repository is reachable. Check the network, DNS and proxy settings of this node, or install the ${listed(names)} from local media.`,
  ],
  [
    /Unable to locate package|has no installation candidate/,
    (names) =>
      `no configured repository provides the ${listed(names)}. Enable the "main" component on Debian or "universe" on Ubuntu in /etc/apt/sources.list, and check the output of "apt-get update".`,
  ],
  [/Permission denied|are you root/, () => 'root privileges are required.'],
];

const listed = (names: readonly string[]): string => `package${names.length === 1 ? '' : 's'} ${names.join(', ')}`;

export function whyFailed(output: string, command: string, code: number | null, names: readonly string[]): string {
  const known = CAUSES.find(([printed]) => printed.test(output));
  if (known !== undefined) return known[1](names);
  const last = output.trim().split('\n').slice(-3).join(' / ');
  return `"${command}" exited with code ${code ?? 'unknown'}${last === '' ? '' : `: ${last}`}`;
}
