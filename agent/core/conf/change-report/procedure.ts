/** Describes the restarts of a change, and how to roll it back with the tools that this type of cluster has. */
import type { Method } from '../effects.ts';
import type { ConfFacts } from '../facts.ts';

const engineOf = ({ dialect }: ConfFacts): string => (dialect === 'bundled' ? 'The cluster engine' : 'Corosync');

export function describeRestarts(method: Method, facts: ConfFacts): string {
  if (method === 'reload') return `No restart. ${engineOf(facts)} reloads the file on every node.`;
  if (method === 'rolling-restart')
    return `${engineOf(facts)} restarts on one node at a time. The cluster keeps quorum.`;
  const files = facts.hasTree || facts.proxmox === true ? ', and /etc/pve is read-only,' : '';
  return `${engineOf(facts)} restarts on all nodes at once. The cluster has no quorum${files} until the nodes have rejoined.`;
}

interface Rollback {
  /** The way back, which can differ from that of the change. */
  readonly method: Method;
  readonly fromVersion: number | null;
  readonly toVersion: number | null;
  /** Null when the trial time has not been chosen yet. */
  readonly confirmWithinS: number | null;
}

function describeManualRollback({ fromVersion, method, toVersion }: Rollback, facts: ConfFacts): string {
  if (facts.hasTree && fromVersion !== null) return `On any node, run "pvecm conf revert ${fromVersion}".`;
  const highest = Math.max(fromVersion ?? -1, toVersion ?? -1);
  const file = highest < 0 ? 'the previous file' : `the previous file, with a config_version above ${highest},`;
  const restart = method === 'rolling-restart' ? 'on one node at a time' : 'on all nodes at once';
  if (facts.proxmox === true || facts.hasTree) {
    const rest = method === 'reload' ? '' : ` Then disarm HA and restart Corosync ${restart}.`;
    return `While the cluster has quorum, save ${file} as /etc/pve/corosync.conf.new and rename it to corosync.conf.${rest}`;
  }
  const load =
    method === 'reload'
      ? 'run "corosync-cfgtool -R" on one node'
      : `restart the cluster services ${restart}, with Pacemaker in maintenance mode if it is running`;
  return `Copy ${file} to /etc/corosync/corosync.conf on every node. Then ${load}.`;
}

export function describeRollback(rollback: Rollback, facts: ConfFacts): string[] {
  const { confirmWithinS, method } = rollback;
  const time = confirmWithinS === null ? 'before the countdown ends' : `within ${confirmWithinS} s`;
  return [
    `Automatic: if the change is applied with Ringmaster but is not confirmed ${time}, every node restores the previous file. This works even without network access or quorum.`,
    'If the change has already been confirmed: in Ringmaster, open Configuration > History, restore the previous version, and apply it.',
    `Without the app: ${describeManualRollback(rollback, facts)}`,
    `Impact of a rollback: ${describeRestarts(method, facts)}`,
  ];
}
