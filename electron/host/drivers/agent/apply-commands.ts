/** The commands of an apply on a cluster with our agent. The app sends one request there, which `pvecm conf apply` sends too. */
import { quote } from '../../../../agent/core/shell-word.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import { formatSshCommand } from '../../fleet/ssh-command.ts';
import type { Answers } from '../driver.ts';

export const planApplyCommands: Answers<'planApplyCommands'> = async ({ fleet }, clusterId, request) => {
  const [host] = fleet.reachableMembers(clusterId);
  if (host === undefined) throw new Error(noMemberReachable(fleet.cluster(clusterId).name));
  const file = '/root/corosync.conf.new';
  const consent = request.allowQuorumLoss === true ? ' --allow-quorum-loss' : '';
  const command = `pvecm conf apply --confirm-within ${Math.ceil(request.confirmWithinMs / 1000)}${consent} ${file}`;
  const where = host.entry.name;
  return {
    note: 'The app sends the agent the same requests as these commands.',
    commands: [
      { purpose: 'Install and load the file on all nodes, with automatic rollback', where, commands: [command] },
      { purpose: 'If you keep the change', where, commands: ['pvecm conf confirm'] },
      { purpose: 'If you roll back', where, commands: ['pvecm conf revert'] },
    ],
    script: `# Applies a corosync.conf with automatic rollback. Run it in a terminal, on a machine that can log in to the nodes.
printf %s ${quote(request.text)} | ${formatSshCommand(host, `sh -c 'umask 077; cat > ${file}'`)} &&
  ${formatSshCommand(host, `sh -c '${command}; code=\\$?; rm ${file}; exit \\$code'`, ' -t')}
`,
  };
};
