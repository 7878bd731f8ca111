/** Rules for the SSH between the nodes, which migrations and changes of the cluster need. */
import { finding, type Finding } from '../finding.ts';
import type { CheckupRule } from './facts.ts';

export const loginsRefused = (name: string): Finding =>
  finding('ssh-refused', 'warning', `The other nodes cannot log in to ${name}, so no guest can migrate there.`, {
    nodes: [name],
    remedy: {
      text: `Run "pvecm updatecerts" on ${name}, and on the other nodes if that does not help.`,
      command: 'pvecm updatecerts',
    },
  });

/** `pvecm doctor` logs in as the nodes do, so a refusal there is one for all of them. */
const refused: CheckupRule = ({ silent }) =>
  silent.filter(({ reason }) => reason.includes('pvecm updatecerts')).map(({ name }) => loginsRefused(name));

const noForwarding: CheckupRule = ({ examined, members }) =>
  examined.flatMap(({ guests, migration, name, noForwarding: setting, proxmox }) => {
    // Only Proxmox VE sends an insecure migration past SSH.
    const isBypassed = proxmox !== null && migration.ok && migration.value.isInsecure;
    if (setting === null || guests === 0 || members.length < 2 || isBypassed) return [];
    return finding(
      'ssh-no-forwarding',
      'warning',
      `VMs cannot be live-migrated to ${name}: its sshd forbids forwarding.`,
      {
        nodes: [name],
        evidence: [{ node: name, text: `"sshd -T" prints ${setting}.` }],
        remedy: `Allow local forwarding for root in /etc/ssh/sshd_config on ${name}, for instance in a Match block for the other nodes, and reload sshd.`,
      },
    );
  });

export const SSH_RULES = [refused, noForwarding];
