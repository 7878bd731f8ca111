/** The faults of our agent in which Corosync takes part. */
import { deletedAgent, reinstalled } from './agent-members.ts';
import { damagedDatabase, forcedQuorum, frozenPmxcfs, localMode, onThirdNode } from './agent-services.ts';

export const PROOFS = [
  onThirdNode(
    'node-folder-missing',
    `mkdir /var/log/cluster && sed 's|^logging {|&\\n  to_logfile: yes\\n  logfile: /var/log/cluster/corosync.log|' /etc/pve/corosync.conf > /root/next.conf &&
for node in hp1 hp2; do ssh $node mkdir /var/log/cluster; done &&
pvecm conf apply --yes /root/next.conf && rm -r /var/log/cluster`,
    {
      verify: async ({ nodes }) => void (await nodes[2].runOnConsole('corosync -t')),
      restore: async ({ nodes }) =>
        void (await nodes[0].runOnConsole("sed '/logfile: /d' /etc/pve/corosync.conf | pvecm conf apply --yes -")),
    },
  ),
  frozenPmxcfs,
  localMode,
  forcedQuorum,
  damagedDatabase,
  deletedAgent('node-trouble'),
  reinstalled,
];
