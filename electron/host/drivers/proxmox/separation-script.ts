/** Starts node-scripts/separate.sh on a node, and follows it across a lost SSH connection. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { withValues } from '../../../../agent/core/shell-word.ts';
import type { Say } from '../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { NODE_SHELL, SEPARATE_SHELL } from '../../node-scripts/scripts.ts';
import { BACKUP_DIRECTORY } from '../adopted/membership/backup.ts';
import { connectTo, followScript, newScriptDirectory } from '../adopted/membership/node-job.ts';

/** The script's commands, as an administrator would type them. */
export const SEPARATION_COMMANDS = withValues(readScript('separation-summary.sh', import.meta.url), {
  backup_directory: BACKUP_DIRECTORY,
});

const ASK_MS = 30_000;

interface Options {
  /** The HA configuration on the node belongs to the cluster that it leaves. */
  readonly dropsHa?: boolean;
  /** The cluster has a higher config_version, so a rollback must not start Corosync. */
  readonly isOutdated?: boolean;
}

/** Resolves when the node is standalone. Rejects with the state in which the node is. */
export async function runSeparationScript(
  link: RemoteHost,
  log: Say,
  { dropsHa = false, isOutdated = false }: Options = {},
): Promise<void> {
  const { name } = link.entry;
  const directory = newScriptDirectory('separation');
  const script = `${NODE_SHELL}${SEPARATE_SHELL}`;
  const start = `cd / && (umask 077 && mkdir -p ${directory}) && cat > ${directory}/separate.sh || exit 1
[ "$(wc -c < ${directory}/separate.sh)" -eq ${Buffer.byteLength(script)} ] || { echo 'The script did not arrive completely.'; exit 1; }
setsid sh ${directory}/separate.sh ${directory} ${dropsHa ? 'drop-ha' : ''} ${isOutdated ? 'outdated' : ''} </dev/null >${directory}/log 2>&1 &
until [ -e ${directory}/log ]; do sleep 1; done`;
  // The script may have started although the answer was lost, so only the node can tell.
  const startError = await connectTo(link)
    .shell(start, ASK_MS, script)
    .then(() => null, messageOf);
  const { lines, outcome } = await followScript(link, directory, log);
  if (outcome === 'separated') return log(`The backup is ${directory}/backup.tar.gz.`);
  const cause = lines.find((line) => line.startsWith('Failed: ')) ?? 'see the log of this step';
  const failures: Readonly<Record<string, string>> = {
    'not-started': `The script could not be started, so nothing was changed on ${name}. ${startError ?? ''}`,
    restored: `${name} could not be separated (${cause}). Its files and services were restored.${isOutdated ? ' Corosync stays stopped there, because the cluster has a newer corosync.conf.' : ''}`,
    broken: `${name} could not be separated (${cause}), and restoring it failed too. On its console, read ${directory}/log, stop pmxcfs, remove /var/lib/pve-cluster/config.db-*, run "tar -xzf ${directory}/backup.tar.gz -C /", and ${isOutdated ? 'run "systemctl start --job-mode=ignore-dependencies pve-cluster". Do not start Corosync: the cluster has a newer corosync.conf' : 'start pve-cluster and corosync'}.`,
  };
  throw new Error(
    failures[outcome] ??
      `${name} did not report that the script finished, so its state is unknown. Read ${directory}/outcome and ${directory}/log there. If they show that the node was separated, remove it from the cluster next.`,
  );
}
