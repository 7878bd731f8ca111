/**
 * Takes back a corosync.conf that a repair has installed and the running cluster has not loaded. A node that restarted with its
 * higher config_version would make Corosync exit on the others.
 */
import { readScript } from '../../os/read-script.ts';
import { configVersionOf } from '../conf/index.ts';
import { defineFunctions, quote, withValues } from '../shell-word.ts';
import type { CommandContext } from './command-context.ts';
import { isValid } from './conf-files.ts';
import type { RepairHost } from './evidence.ts';
import { DISK_FILE } from './file-causes.ts';
import { diskConfOf, isQuorate, engineOf } from './host.ts';

/** The reload or the stop of Corosync is the next step after the file is installed. */
const GUARD_S = 90;

const RUNNING_VERSION = `corosync-cmapctl -g totem.config_version 2>/dev/null | sed -n 's/.*= *//p'`;

/** A former file that is broken, or above the cluster's version itself, does not come back. The new one then gets that version. */
function formatRestore(node: RepairHost, context: CommandContext): string | null {
  const { root } = node;
  const diskConf = diskConfOf(node);
  const { backupDirectory, evidence } = context;
  const { clusterVersion } = context.restarts;
  if (clusterVersion === null) return null;
  const [file, copy] = [DISK_FILE, `${DISK_FILE}.undo`].map((path) => quote(root + path));
  const read =
    isValid(diskConf, evidence) && (configVersionOf(diskConf) ?? 0) <= clusterVersion
      ? `cat ${quote(`${root}${backupDirectory}/corosync.conf`)}`
      : `sed -E 's/^([[:blank:]]*config_version[[:blank:]]*:).*/\\1 ${clusterVersion}/' ${file}`;
  return `umask 077 && ${read} > ${copy} && chmod --reference=${file} ${copy} && sync ${copy} && mv -f ${copy} ${file}`;
}

/** The command that the app runs when the repair fails. Null when the node keeps the file. */
export function formatUndo(node: RepairHost, context: CommandContext): string | null {
  const { evidence, restarts, text } = context;
  // Our agent's copy has no higher version, and only a node with quorum knows the cluster's file.
  if (evidence.kind === 'agent')
    return restarts.clusterVersion !== null && isQuorate(node)
      ? `${quote(node.root + evidence.agentProgram)} pvecm conf discard`
      : null;
  const restore = formatRestore(node, context);
  const version = configVersionOf(text);
  return restore === null
    ? null
    : `grep -Eqs '^[[:blank:]]*config_version[[:blank:]]*:[[:blank:]]*${version}[[:blank:]]*$' ${quote(node.root + DISK_FILE)} || exit 0
version=$(${RUNNING_VERSION})
[ "\${version:-0}" -lt ${version} ] || exit 0
${restore}`;
}

const GUARD_INSTALL_SCRIPT = readScript('guard-install.sh', import.meta.url);

/**
 * Extends the command `install` on a node without our agent. It then starts a process that restores the former file if the app or
 * the script has died. It ends as soon as Corosync has loaded the file or has stopped.
 */
export function withGuard(install: string, node: RepairHost, context: CommandContext): string {
  const restore = context.evidence.kind === 'agent' || engineOf(node) === null ? null : formatRestore(node, context);
  if (restore === null) return install;
  return (
    defineFunctions({ print_running_version: RUNNING_VERSION, restore_file: restore }) +
    withValues(`${install} || exit\n${GUARD_INSTALL_SCRIPT}`, {
      conf: node.root + DISK_FILE,
      guard_s: GUARD_S,
      new_version: `${configVersionOf(context.text)}`,
    })
  );
}
