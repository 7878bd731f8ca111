/** Faults of the SSH between the nodes, which migrations and changes of the cluster need. */
import { familyOf, plainAddress, specialOf } from '../../conf/address.ts';
import { quoteAll } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { finding, type Finding, type Remedy } from '../finding.ts';
import { addressesOf, isProxmox } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { onDemand, onEachHost } from './on-demand.ts';

export const loginsRefused = (name: string): Finding =>
  finding('ssh-refused', 'warning', `The other nodes cannot log in to ${name}, so no guest can migrate there.`, {
    nodes: [name],
    remedy: {
      text: `Restore the keys of the cluster on ${name}, and on the other nodes if that does not help.`,
      command: 'pvecm updatecerts',
      steps: [{ node: name, title: 'Restore the SSH keys of the cluster', command: 'pvecm updatecerts' }],
    },
  });

/**
 * The command that gives root these settings when it comes from a node other than `except`. A migration may come from any address of a
 * node, because datacenter.cfg chooses its network. A Match block overrides the global values, and Debian includes this folder first.
 */
export function formatRootMatch(
  { hosts, nodes }: Facts,
  except: string | null,
  file: string,
  settings: readonly string[],
): string {
  const addresses = [
    ...nodes.flatMap((other) => (other.name === except ? [] : other.addresses)),
    ...hosts.flatMap((other) => (other.name === except ? [] : addressesOf(other.observation))),
  ].flatMap(({ address }) => (familyOf(address) === null || specialOf(address) !== null ? [] : plainAddress(address)));
  const lines = quoteAll([`Match User root Address ${[...new Set(addresses)].join(',')}`, ...settings]);
  return `printf '%s\\n' ${lines} > /etc/ssh/sshd_config.d/${file} && sshd -t && systemctl reload ssh`;
}

const FORWARDING = [
  'DisableForwarding no',
  'AllowTcpForwarding local',
  'AllowStreamLocalForwarding local',
  'PermitOpen any',
];

function allowForwarding(node: string, facts: Facts): Remedy {
  const command = formatRootMatch(facts, node, '00-migration.conf', FORWARDING);
  return {
    text: 'Allow local forwarding for root from the other nodes. A node that joins later needs its addresses in that file too.',
    confirmation: `The security policy of ${node} allows SSH forwarding for root from the other nodes.`,
    steps: [{ node, title: 'Allow forwarding', command }],
  };
}

const SSH = { check: 'management', impact: 'redundancy' } as const;

export const SSH_FAULTS = onDemand(SSH, {
  'ssh-refused': {
    explanation: 'A node refuses the SSH keys of the other nodes.',
    fixSummary: '*Repair* runs `pvecm updatecerts` on that node. Run it on the other nodes too if that does not help.',
  },
  'ssh-no-forwarding': {
    explanation: 'The sshd of a node forbids the forwarding that a live migration needs.',
    fixSummary:
      '*Repair* allows local forwarding for root from the other nodes, after you confirm that your security policy permits it.',
    ...onEachHost('forwardingBan', (setting, { name, observation }, facts) => {
      const { guests = 0, migration } = valueOf(observation.treeSettings) ?? {};
      // Only Proxmox VE sends an insecure migration past SSH.
      const isBypassed = isProxmox(observation) && migration?.ok === true && migration.value.isInsecure;
      if (guests === 0 || facts.nodes.length < 2 || isBypassed) return false;
      return {
        message: `VMs cannot be live-migrated to ${name}: its sshd forbids forwarding.`,
        seen: `"sshd -T" prints ${setting}.`,
        remedy: allowForwarding(name, facts),
      };
    }),
  },
});
