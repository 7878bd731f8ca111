/**
 * Installs the distribution's package of Corosync with apt-get, unless it is there. On a system without apt-get it says
 * which command to type.
 */
import { modelOf } from '../../core/conf/read-model.ts';
import { messageOf } from '../../core/result.ts';
import { isExampleConf } from '../conf-write.ts';
import { APT_OPTIONS, aptGetOrThrow, asTyped, download, installByApt, installLine } from './apt-get.ts';
import type { Node, NodeFiles, Packages } from '../node.ts';
import { Procedure, type PlannedStep, type Say, type Watcher } from '../../core/procedure.ts';

export interface InstallPorts {
  readonly packages: Packages;
  readonly files: Pick<NodeFiles, 'readConf' | 'removeConf'>;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
}

/** The agent drives the libraries of Corosync 3. */
const MIN_MAJOR = 3;

const COROSYNC = { names: ['corosync'], what: 'Corosync' } as const;
/** For a package that counts as installed while its program is missing. */
const REINSTALL = ['install', ...APT_OPTIONS, '--reinstall', 'corosync'];

/** Name of the program and of its package. */
const QDEVICE = 'corosync-qdevice';

/** The commands to type on systems without apt-get. */
const BY_HAND: readonly (readonly [tool: string, command: string])[] = [
  ['dnf', '"dnf install corosync" (Rocky and AlmaLinux: with --enablerepo=highavailability)'],
  ['zypper', '"zypper install corosync" (SUSE Linux Enterprise: with its High Availability Extension)'],
];

/** Why Corosync cannot be installed from here and what to do instead; null where apt-get is there. */
function whyByHand({ osName, hasProgram }: Pick<Packages, 'osName' | 'hasProgram'>): string | null {
  if (hasProgram('apt-get')) return null;
  const [, command = 'version 3 of the corosync package manually'] = BY_HAND.find(([tool]) => hasProgram(tool)) ?? [];
  const todo = command.startsWith('"') ? `Type ${command}` : `Install ${command}`;
  return `Corosync cannot be installed automatically on ${osName()}. ${todo} and try again, or use the bundled engine.`;
}

export function installStep({ packages }: Pick<InstallPorts, 'packages'>): PlannedStep {
  return {
    id: 'install',
    title: 'Install Corosync, if it is missing',
    command: whyByHand(packages) === null ? asTyped(installLine(COROSYNC.names)) : null,
  };
}

/**
 * Rejects with a sentence for a person. `signal` cancels the download; it is ignored while packages are being unpacked,
 * so that none is left half installed.
 */
export async function installCorosync(ports: InstallPorts, say: Say, signal: AbortSignal): Promise<void> {
  const { packages, files } = ports;
  const present = await packages.installedCorosync();
  if (present !== null) {
    refuseOld(present);
    return say(`Corosync ${present} is installed`);
  }
  const byHand = whyByHand(packages);
  if (byHand !== null) throw new Error(byHand);
  const confBefore = files.readConf();
  await download(packages, COROSYNC, say, signal);
  // Debian's package starts Corosync at once, with its example configuration, as a cluster of its own.
  const release = await packages.holdService();
  try {
    await aptGetOrThrow(packages, installLine(COROSYNC.names), COROSYNC, say, null);
    if ((await packages.installedCorosync()) === null) await aptGetOrThrow(packages, REINSTALL, COROSYNC, say, null);
  } finally {
    // With a corosync.conf from before, the running Corosync may be the cluster's own: it is not stopped.
    await release(confBefore === null);
    const after = files.readConf();
    if (confBefore === null && after !== null && isExampleConf(modelOf(after))) {
      files.removeConf();
      say("removed the package's example corosync.conf");
    }
  }
  const version = await packages.installedCorosync();
  if (version === null)
    throw new Error('the package corosync is installed, but its program or its libraries are missing');
  refuseOld(version);
  say(`Corosync ${version} is installed`);
  ports.log('notice', `Corosync ${version} was installed from the ${packages.osName()} repositories`);
}

/** Null when Corosync's client of a QDevice is there, or apt-get can install it. */
export const whyNoQdevice = (packages: Pick<Packages, 'osName' | 'hasProgram'>): string | null =>
  packages.hasProgram(QDEVICE) || packages.hasProgram('apt-get')
    ? null
    : `${QDEVICE} cannot be installed automatically on ${packages.osName()}: install its package manually.`;

/**
 * Installs Corosync's client of a QDevice, unless it is there. Rejects with a sentence for a person. `signal` as in
 * installCorosync.
 */
export async function installQdevice(
  { packages, log }: { readonly packages: Packages; log(severity: 'notice', message: string): void },
  say: Say,
  signal: AbortSignal | null,
): Promise<void> {
  if (packages.hasProgram(QDEVICE)) return say(`${QDEVICE} is installed`);
  const refusal = whyNoQdevice(packages);
  if (refusal !== null) throw new Error(refusal);
  await installByApt(packages, { names: [QDEVICE], what: QDEVICE }, say, signal);
  log('notice', `${QDEVICE} was installed from the ${packages.osName()} repositories`);
}

/** The same as a procedure of its own: before a join or a move, while the cluster does not wait for this node yet. */
export async function installProcedure(
  ports: InstallPorts & Pick<Node, 'hostname' | 'tasks'>,
  watcher: Watcher,
  author?: string,
): Promise<void> {
  if ((await ports.packages.installedCorosync()) !== null) return install(ports, watcher);
  const title = `Install Corosync on ${ports.hostname}`;
  return ports.tasks.record({ kind: 'install-corosync', title, by: author }, watcher, (watched) =>
    install(ports, watched),
  );
}

async function install(ports: InstallPorts, watcher: Watcher): Promise<void> {
  // A join has a step "install" too, and both belong to one operation of the app.
  const id = 'packages';
  const procedure = new Procedure([{ ...installStep(ports), id }], watcher);
  try {
    await procedure.step(id, (say) => installCorosync(ports, say, watcher.signal));
  } catch (error) {
    procedure.end();
    ports.log('error', `installing Corosync failed: ${messageOf(error)}`);
    throw error;
  }
}

function refuseOld(version: string): void {
  const major = Number(/^\d+/.exec(version)?.[0] ?? 0);
  if (major >= MIN_MAJOR) return;
  throw new Error(
    `this node has Corosync ${version}, but version ${MIN_MAJOR} is required: upgrade the distribution, or use the bundled engine.`,
  );
}
