/**
 * Installs the agent on a host over SSH: detects the host, uploads missing parts, verifies their hashes there, unpacks
 * them beside the running version, and lets the agent install itself. Concurrent runs are safe: each has its own
 * directory, and parts are renamed into place.
 */
import { randomBytes } from 'node:crypto';
import { findVersionGap, whyOtherVersion } from '../../../agent/core/agent-version.ts';
import { foreignSoftware, readSigns, refusal, SIGNS_SCRIPT } from '../../../agent/os/foreign-software.ts';
import type { ForeignSoftware } from '../../../agent/os/foreign-software.ts';
import { messageOf, err, ok, type Result } from '../../../agent/core/result.ts';
import type { Executed, SshConnection } from '../ssh/connection.ts';
import { runReading } from '../command-scope.ts';
import { author } from '../author.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';

/** The agent's directory, as a shell expression. A rootless lab node has a root of its own. */
export const AGENT_HOME = '"${RINGMASTER_ROOT:-}/var/lib/ringmaster"';

/** From `uname -m` to the name of the runtime in the manifest. */
const ARCHITECTURES: Readonly<Record<string, 'x64' | 'arm64'>> = {
  x86_64: 'x64',
  amd64: 'x64',
  aarch64: 'arm64',
  arm64: 'arm64',
};

/** Adds the runtime for a processor to the bundle. Only an app that npm has installed has one: the others contain all runtimes. */
export type FetchRuntime = (arch: 'x64' | 'arm64') => Promise<unknown>;

interface InstalledAgent {
  readonly system: string;
  readonly machine: string;
  /** The installed version; null when there is none. */
  readonly version: string | null;
  /** The Debian package ringmaster-agent owns it. */
  readonly packaged?: boolean;
  /** It is a lab node that shares the processes and the files of its machine. */
  readonly isRootless?: true;
  /** Software that manages the host, such as Proxmox VE. The agent is never installed beside it. */
  readonly foreign: ForeignSoftware | null;
}

/** A line of agent/cli/installation/install.ts. */
const NOTE = /^install: note: (.*)\n/gm;

/** Separates the two parts of the output. */
const SIGNS = 'signs of other software:';

/** Detects the system, the installed agent and other cluster software. Rejects when the connection is lost. */
export async function detectAgent(connection: SshConnection): Promise<InstalledAgent> {
  const { stdout } = await runReading(() =>
    connection.exec(
      `uname -s; uname -m; readlink ${AGENT_HOME}/current && test -x ${AGENT_HOME}/current/ringmaster-agent && echo usable
[ -z "\${RINGMASTER_ROOT:-}" ] || echo rootless
echo ${SIGNS}
${SIGNS_SCRIPT}`,
    ),
  );
  const [about = '', signs = ''] = stdout.split(`${SIGNS}\n`);
  const [system = '', machine = '', target = '', usable = ''] = about.split('\n').map((line) => line.trim());
  const version = usable === 'usable' ? (target.split('/').at(-1) ?? '') : '';
  const found = readSigns(signs);
  if (found === null) throw new Error('Could not check whether other software manages this host.');
  return {
    system,
    machine,
    version: version === '' ? null : version,
    packaged: target.includes('usr/lib/ringmaster/'),
    ...(about.endsWith('rootless\n') && { isRootless: true }),
    foreign: foreignSoftware(found),
  };
}

/**
 * Installs and starts the bundled version. `fraction` is the uploaded part of all bytes; `fresh` is true when there was
 * no agent before; `notes` say what does not work on this host. Fails with a sentence that says what to do.
 */
export async function bootstrapAgent(
  connection: SshConnection,
  bundleDirectory: string,
  onProgress: (doing: string, fraction: number) => void,
  fetchRuntime?: FetchRuntime,
): Promise<Result<{ version: string; fresh: boolean; notes: readonly string[] }, string>> {
  const uploaded = await uploadAgent(connection, bundleDirectory, onProgress, fetchRuntime);
  if (!uploaded.ok) return uploaded;
  const { found, version } = uploaded.value;
  const installed = { version, fresh: found.version === null };
  if (found.packaged === true && found.version !== null) return ok({ ...installed, notes: [] });
  onProgress('Starting the agent', 1);
  return startAgent(connection, version).then(
    (notes) => ok({ ...installed, notes }),
    (error: unknown) => err(messageOf(error)),
  );
}

/** Puts the bundled version beside the running one, and changes nothing else. */
export async function uploadAgent(
  connection: SshConnection,
  bundleDirectory: string,
  onProgress: (doing: string, fraction: number) => void,
  fetchRuntime?: FetchRuntime,
): Promise<Result<{ version: string; found: InstalledAgent }, string>> {
  const incoming = `${AGENT_HOME}/incoming/${randomBytes(8).toString('hex')}`;
  try {
    onProgress('Checking the host', 0);
    const found = await detectAgent(connection);
    const arch = await runtimeToFetch(found, bundleDirectory);
    if (arch !== null && fetchRuntime !== undefined) {
      onProgress(`Fetching the runtime for ${found.machine}`, 0);
      await fetchRuntime(arch).catch((error: unknown) => {
        throw new Error(
          `This host needs the agent runtime for ${found.machine}, but this computer could not download it (${messageOf(error)}). Nothing was changed on the host.`,
          { cause: error },
        );
      });
    }
    const manifest = await readManifest(bundleDirectory);
    const unsupported = whyUnsupported(found, Object.keys(manifest.runtimes));
    if (unsupported !== null) return err(unsupported);
    if (findVersionGap(found.version ?? '', manifest.version) === 'newer')
      return err(whyNotOwn(found, manifest.version) ?? '');
    if (found.packaged === true && found.version !== null) {
      if (found.version === manifest.version) return ok({ version: manifest.version, found });
      return err(
        `The agent on this host was installed by the package ringmaster-agent. Upgrade that package to ${manifest.version}.`,
      );
    }
    const runtime = manifest.runtimes[ARCHITECTURES[found.machine] ?? ''];
    if (runtime === undefined) return err(`The agent bundle has no runtime for ${found.machine}.`);

    const runtimeHome = `${AGENT_HOME}/runtimes/${quote(runtime.id)}`;
    const programHome = `${AGENT_HOME}/agents/${quote(manifest.version)}`;
    // A part that exists may be damaged, so it counts only if it runs.
    const runtimeWorks = `${runtimeHome}/node --version > /dev/null 2>&1`;
    const programWorks = `${programHome}/ringmaster-agent version 2> /dev/null | grep -q .`;
    const has = await connection.exec(`${runtimeWorks} && echo runtime; ${programWorks} && echo program; exit 0`);
    const parts: { part: BundlePart; home: string; works: string; name: string }[] = [];
    if (!has.stdout.includes('runtime'))
      parts.push({ part: runtime, home: runtimeHome, works: runtimeWorks, name: 'the runtime' });
    if (!has.stdout.includes('program'))
      parts.push({ part: manifest.program, home: programHome, works: programWorks, name: 'the agent' });

    const total = parts.reduce((sum, { part }) => sum + part.bytes, 0);
    if (total > 0) {
      // Packed, unpacked, and a reserve. Checked first, because a disk that fills up halfway gives an unclear error.
      const needed = total * 5;
      const free = Number((await connection.exec(`df -Pk "\${RINGMASTER_ROOT:-/}" | awk 'NR==2 {print $4}'`)).stdout);
      if (Number.isFinite(free) && free > 0 && free * 1024 < needed) {
        return err(
          `The host has ${Math.round(free / 1024)} MiB free; the agent needs ${Math.round(needed / 1048576)} MiB.`,
        );
      }
      await expectSuccess(
        connection.exec(`mkdir -p ${incoming} && chmod 700 ${AGENT_HOME}/incoming`),
        'create a directory',
      );
    }
    let before = 0;
    for (const { part, home, works, name } of parts) {
      const doing = `Uploading ${name}`;
      onProgress(doing, before / total);
      const at = before;
      await upload(connection, join(bundleDirectory, part.file), part, incoming, { home, works }, (bytes) =>
        onProgress(doing, Math.min(1, (at + bytes) / total)),
      );
      before += part.bytes;
    }
    return ok({ version: manifest.version, found });
  } catch (error) {
    return err(messageOf(error));
  } finally {
    await connection.exec(`rm -rf ${incoming}`).catch(() => undefined);
  }
}

/** The processor whose runtime the host needs and the bundle lacks; null when there is none, or the host gets no agent. */
async function runtimeToFetch(found: InstalledAgent, bundleDirectory: string): Promise<'x64' | 'arm64' | null> {
  const arch = ARCHITECTURES[found.machine];
  if (arch === undefined || whyUnsupported(found, [arch]) !== null) return null;
  // The bundle may still be in the making, right after a start.
  const manifest = await readManifest(bundleDirectory).catch(() => null);
  return manifest?.runtimes[arch] === undefined ? arch : null;
}

/** Makes a version that is on the host the current one. Resolves to its notes on the host, and rejects with its output. */
export async function startAgent(connection: SshConnection, version: string): Promise<string[]> {
  const command = `${AGENT_HOME}/agents/${quote(version)}/ringmaster-agent install`;
  const done = await connection.exec(`RINGMASTER_AUTHOR=${quote(author())} ${command}`);
  const notes = [...done.stderr.matchAll(NOTE)].map(([, note = '']) => note);
  if (done.code === 0) return notes;
  const failure = lastOutput({ ...done, stderr: done.stderr.replaceAll(NOTE, '') });
  throw new Error([`Could not install the agent on the host: ${failure}`, ...notes].join('\n'));
}

function whyNotOwn({ version }: Pick<InstalledAgent, 'version'>, own: string | null): string | null {
  const gap = findVersionGap(version ?? '', own ?? '');
  return whyOtherVersion(version === null || gap === null ? [] : [{ name: 'this host', version, gap }]);
}

/**
 * Stops and removes the agent. With `keepData` the database of /etc/pve and corosync.conf stay. Rejects with the output
 * of the agent when it fails.
 */
export async function removeAgent(connection: SshConnection, keepData: boolean): Promise<void> {
  const command = `${AGENT_HOME}/current/ringmaster-agent uninstall${keepData ? ' --keep-data' : ''}`;
  await expectSuccess(connection.exec(command), 'remove the agent');
}

/**
 * Why the agent must not uninstall itself; null when it may. Earlier agents unmount anything at /etc/pve, including the
 * file system of Proxmox VE. `own` is the version of this app.
 */
export function whyNotRemove(
  { foreign, version }: Pick<InstalledAgent, 'foreign' | 'version'>,
  own: string | null,
): string | null {
  if (foreign === null || version === own) return whyNotOwn({ version }, own);
  return `This host is managed by ${foreign.owner}. The installed agent (${version ?? 'unknown'}) is not the version included in this app, and its uninstaller could unmount /etc/pve. Remove the agent manually: stop and disable the services whose names begin with ringmaster-, then delete /etc/systemd/system/ringmaster-* and ${AGENT_HOME}.`;
}

/** The processors for which the app has a runtime, or can fetch one. */
export const availableRuntimes = async (bundleDirectory: string, fetchRuntime?: FetchRuntime): Promise<string[]> =>
  fetchRuntime === undefined
    ? Object.keys((await readManifest(bundleDirectory)).runtimes)
    : Object.values(ARCHITECTURES);

/** Why the agent cannot run there; null when it can. `bundled` lists the available runtimes. */
export function whyUnsupported(found: InstalledAgent, bundled: readonly string[]): string | null {
  if (found.system !== 'Linux') {
    const system = found.system === '' ? 'an unknown system' : found.system;
    return `This host runs ${system}. A node must run Linux.`;
  }
  const architecture = ARCHITECTURES[found.machine];
  if (architecture === undefined) {
    return `This host's processor is ${found.machine}. The agent runs on x86_64 and aarch64 (64-bit ARM).`;
  }
  if (!bundled.includes(architecture)) {
    return `This app was built without the agent for ${found.machine}. Build it with "npm run build:agent".`;
  }
  return found.foreign === null ? null : refusal(found.foreign);
}

/** Uploads one archive, verifies its hash on the host, unpacks it, and renames it into place. */
// shellcheck allow unquoted home: The caller has quoted it.
async function upload(
  connection: SshConnection,
  source: string,
  part: BundlePart,
  incoming: string,
  { home, works }: { readonly home: string; readonly works: string },
  onBytes: (bytes: number) => void,
): Promise<void> {
  const archive = `${incoming}/${quote(part.file)}`;
  const unpacked = `${incoming}/unpacked`;
  const uploaded = await connection.exec(`cat > ${archive}`, await readFile(source), onBytes);
  if (uploaded.code !== 0) throw new Error(`The upload to the host failed: ${lastOutput(uploaded)}`);
  const summed = await expectSuccess(connection.exec(`sha256sum < ${archive}`), 'check the upload');
  if (summed.stdout.slice(0, 64) !== part.sha256) {
    throw new Error('The upload is corrupted: its SHA-256 checksum on the host does not match. Try again.');
  }
  await expectSuccess(
    connection.exec(
      // Sync before the move: after a power cut, empty files would otherwise count as installed.
      `rm -rf ${unpacked} && mkdir ${unpacked} && tar -xzf ${archive} -C ${unpacked} --no-same-owner && rm -f ${archive} && { sync -f ${unpacked} 2>/dev/null || sync; }`,
    ),
    'unpack the agent',
  );
  // If another run has installed the same part, its copy stays. One that does not run is replaced.
  const move = `mv -T ${unpacked} ${home}`;
  await expectSuccess(
    connection.exec(
      `mkdir -p "$(dirname ${home})" && { ${move} 2>/dev/null || ${works} || { rm -rf ${home} && ${move}; }; }`,
    ),
    'move the agent to its installation directory',
  );
}

async function expectSuccess(running: Promise<Executed>, purpose: string): Promise<Executed> {
  const done = await running;
  if (done.code !== 0) throw new Error(`Could not ${purpose} on the host: ${lastOutput(done)}`);
  return done;
}

function lastOutput(done: Executed): string {
  const lines = `${done.stdout}\n${done.stderr}`.trim().split('\n');
  const said = lines.slice(-3).join(' ').trim();
  return said === '' ? `exit code ${done.code}` : said;
}

const part = z.object({
  file: z.string().regex(/^[A-Za-z0-9._-]+$/),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  bytes: z.number().int().positive(),
});

const manifest = z.object({
  version: z.string().regex(/^[A-Za-z0-9._-]+$/),
  program: part,
  runtimes: z.record(z.string(), part.extend({ id: z.string().regex(/^[A-Za-z0-9._-]+$/) })),
});

type BundlePart = z.infer<typeof part>;
type BundleManifest = z.infer<typeof manifest>;

/** Reads the manifest of the bundled agent. Rejects with a sentence when it is missing or damaged. */
export async function readManifest(bundleDirectory: string): Promise<BundleManifest> {
  let text: string;
  try {
    text = await readFile(join(bundleDirectory, 'manifest.json'), 'utf8');
  } catch {
    throw new Error(`There is no agent bundle in ${bundleDirectory}. Build it with "npm run build:agent".`);
  }
  const parsed = manifest.safeParse(safeJson(text));
  if (!parsed.success) throw new Error(`The agent bundle's manifest in ${bundleDirectory} is damaged. Build it again.`);
  return parsed.data;
}

function safeJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
