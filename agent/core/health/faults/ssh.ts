/** Faults of the SSH between the nodes, which migrations and changes of the cluster need. */
import { finding, type Finding } from '../finding.ts';
import { isProxmox } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { onDemand, onEachHost } from './on-demand.ts';

export const loginsRefused = (name: string): Finding =>
  finding('ssh-refused', 'warning', `The other nodes cannot log in to ${name}, so no guest can migrate there.`, {
    nodes: [name],
    remedy: {
      text: `Run "pvecm updatecerts" on ${name}, and on the other nodes if that does not help.`,
      command: 'pvecm updatecerts',
    },
  });

const SSH = { check: 'management', impact: 'redundancy' } as const;

export const SSH_FAULTS = onDemand(SSH, {
  'ssh-refused': { explanation: 'A node refuses the SSH keys of the other nodes.' },
  'ssh-no-forwarding': {
    explanation: 'The sshd of a node forbids the forwarding that a live migration needs.',
    ...onEachHost('forwardingBan', (setting, { name, observation }, { nodes }) => {
      const { guests = 0, migration } = valueOf(observation.treeSettings) ?? {};
      // Only Proxmox VE sends an insecure migration past SSH.
      const isBypassed = isProxmox(observation) && migration?.ok === true && migration.value.isInsecure;
      if (guests === 0 || nodes.length < 2 || isBypassed) return false;
      return {
        message: `VMs cannot be live-migrated to ${name}: its sshd forbids forwarding.`,
        seen: `"sshd -T" prints ${setting}.`,
        remedy: `Allow local forwarding for root in /etc/ssh/sshd_config on ${name}, for instance in a Match block for the other nodes, and reload sshd.`,
      };
    }),
  },
});
