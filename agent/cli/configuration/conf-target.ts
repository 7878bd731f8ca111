/** Decides for which program a corosync.conf is validated. */
import { realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Option } from 'commander';
import { COROSYNC_3_2, type Builds } from '../../core/conf/builds.ts';
import { dialectOfEngine } from '../../core/conf/engines.ts';
import { isFromProxmox, recogniseDialect, type Dialect } from '../../core/conf/index.ts';
import { PROFILE_IDS, type ProfileId } from '../../core/conf/profiles.ts';
import type { Node } from '../../node/node.ts';
import { listInstalledBuilds } from '../../node/packages/installed-build.ts';

export interface DialectOption {
  /** `ringmaster` is the manual's name for the bundled engine. */
  readonly dialect?: Dialect | 'corosync3.2' | 'proxmox' | 'ringmaster';
  readonly profile?: ProfileId;
}

export const dialectOption = new Option(
  '--dialect <dialect>',
  "program to validate for; ringmaster is an alias of bundled (default: this node's engine for its own files, otherwise detected from the file)",
).choices([
  'corosync3',
  'corosync3.2',
  'corosync2',
  'proxmox',
  'bundled',
  'ringmaster',
] satisfies DialectOption['dialect'][]);

export const profileOption = new Option(
  '--profile <platform>',
  'also check the values that this platform prescribes',
).choices(PROFILE_IDS);

interface Target {
  readonly dialect: Dialect;
  readonly builds?: Builds;
  readonly proxmox: boolean;
  readonly hasTree: boolean;
  readonly isInferred: boolean;
  /** The program, and why it was chosen. */
  readonly description: string;
}

const PROGRAMS: Readonly<Record<Dialect, string>> = {
  corosync3: 'Corosync 3',
  corosync2: 'Corosync 2',
  bundled: 'the bundled engine',
};

/** `text`: the running file if one is given, because a reload does not change the program. Then its path counts too. */
function chooseProgram(
  given: readonly string[],
  text: string,
  options: DialectOption,
  { engine, files, paths }: Node,
): Target {
  const target = (dialect: Dialect, why: string, isInferred = false, proxmox = false): Target => ({
    dialect,
    proxmox,
    hasTree: dialect === 'bundled' || (dialect === 'corosync3' && !proxmox && files.hasTree()),
    isInferred,
    description: `${proxmox ? 'Proxmox VE' : PROGRAMS[dialect]}, ${why}`,
  });
  if (options.dialect === 'proxmox') return target('corosync3', 'as set by --dialect', false, true);
  if (options.dialect === 'corosync3.2')
    return { ...target('corosync3', ''), builds: [COROSYNC_3_2], description: 'Corosync 3.2, as set by --dialect' };
  if (options.dialect !== undefined)
    return target(options.dialect === 'ringmaster' ? 'bundled' : options.dialect, 'as set by --dialect');
  // The nodes of Proxmox VE and Pacemaker have their file at the same path.
  if (files.hasTree() && hasOwnFile(given, paths))
    return target(dialectOfEngine(engine.choice()), 'which this node runs');
  const { dialect, why } = recogniseDialect(text);
  if (dialect !== 'corosync3' || files.hasTree()) return target(dialect, why, true);
  if (given.some((file) => resolve(file).startsWith('/etc/pve/')))
    return target(dialect, 'because the file is in /etc/pve', false, true);
  return isFromProxmox(text) ? target(dialect, "based on the file's layout", true, true) : target(dialect, why, true);
}

export const chooseTarget = (given: readonly string[], text: string, options: DialectOption, node: Node): Target =>
  withInstalledBuild(chooseProgram(given, text, options, node), given, options, node);

/** A host's own file is validated for the Corosync that is installed there. */
function withInstalledBuild(target: Target, given: readonly string[], options: DialectOption, { paths }: Node): Target {
  if (options.dialect !== undefined || target.dialect !== 'corosync3' || !hasOwnFile(given, paths)) return target;
  const [build] = listInstalledBuilds();
  if (build === undefined) return target;
  return { ...target, builds: [build], description: `${target.description} (installed: ${build.version})` };
}

const hasOwnFile = (given: readonly string[], { conf, mount }: Node['paths']): boolean =>
  [conf, join(mount, 'corosync.conf')].some((own) =>
    given.some((file) => isSameFile(file, own) || isSameFile(file, `${own}.new`)),
  );

/** The value of `dialect` in the JSON output. */
export const nameDialect = ({ dialect }: Pick<Target, 'dialect'>, options: DialectOption): string =>
  options.dialect === 'corosync3.2' ? options.dialect : dialect;

function isSameFile(path: string, other: string): boolean {
  try {
    return realpathSync(path) === realpathSync(other);
  } catch {
    return false;
  }
}
