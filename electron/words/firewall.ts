/** The firewall of all nodes. */
import { listed } from './findings.ts';

export const firewall = {
  notAFirewallFile: 'is no file of the firewall: firewall/cluster.fw, nodes/NAME/host.fw or firewall/VMID.fw',
  firewallIsNotOurs: (cluster: string) =>
    `${cluster} does not have our agent, so this app does not change its firewall.`,
  olderAgentKnowsNoFirewall: (cluster: string) =>
    `The agents of ${cluster} are older and have no firewall. Upgrade them.`,
  applyFirewall: (cluster: string) => `Change the firewall of ${cluster}`,
  firewallOnTrial: 'Every node has the new rules. They are on trial until you keep them.',
  firewallConfirmed: (by: string) => `The new rules are kept on every node. Confirmed by ${by}.`,
  firewallRolledBack: (why: string) => `Every node has its old rules again: ${why}.`,
  noNewConnection: (node: string, why: string) =>
    `${node} lets no new connection in (${why}). Roll back the change, or wait until the nodes do so by themselves.`,
  firewallLineHasError: (file: string, line: number, why: string) => `Line ${line} of ${file} has an error: ${why}`,
  hasNoNodeNamed: (node: string, cluster: string) => `${cluster} has no node ${node}.`,
  otherHostKey: 'its host key is another one than before',

  // A trial on Proxmox VE.
  anotherTrialIsOpen: 'Another change is on trial. Keep it or roll it back first.',
  checkFirewallService: 'Check that pve-firewall runs on every node',
  armForFirewall: 'Start the rollback timer on every node',
  writeFirewallFiles: 'Write the files to /etc/pve',
  waitForPveFirewall: 'Wait until pve-firewall has loaded them',
  logInAnew: 'Log in to every node over a new connection',
  returnToOldRules: 'Return to the old rules',
  rulesAreLoaded: (node: string) => `${node} has loaded the rules.`,
  rulesAreNotLoaded: (node: string) =>
    `pve-firewall on ${node} has not loaded the rules; "journalctl -u pve-firewall" there says why`,
  firewallFileHasChanged: (path: string) => `Somebody else has changed ${path} meanwhile.`,
  firewallFileRefused: (path: string, errno: string) => `/etc/pve did not take ${path} (${errno}).`,
  firewallIsUnchanged: 'The cluster has these files already.',
  needsEveryNode: (nodes: readonly string[]) =>
    `Every node in the ring needs a rollback timer, and this app is not connected to ${listed(nodes)}. Add every node as a host first.`,
  cannotTryOn: (node: string) => `The rules of ${node} cannot be tried while it is not in the ring.`,
  getRulesUntried: (nodes: readonly string[]) =>
    `The rules are not tried on ${listed(nodes)}. A node that is not in the ring gets them when it returns.`,
  usesNftables: (node: string) =>
    `The option "nftables" of ${node} hands its rules to proxmox-firewall. This app cannot see when that has loaded them, so it offers no trial. Change the files under Files, or in Proxmox VE.`,
  pveFirewallIsStopped: (node: string) =>
    `pve-firewall does not run on ${node}, so the rules cannot be tried. Start it there: pve-firewall start.`,
  pveFirewallSkips: (path: string, line: number, why: string) => `pve-firewall skips line ${line} of ${path}: ${why}`,
  locksOut: (nodes: readonly string[], why: string) =>
    `With the new rules this computer cannot log in to ${listed(nodes)}. ${why}.`,
  noRulesOnTrial: 'No rules are on trial: they have been kept or rolled back already.',
  rulesStay: (nodes: readonly string[]) => `The new rules stay. A new login worked on ${listed(nodes)}.`,
  rulesWereConfirmed: 'The new rules are kept.',
  rulesWereNotConfirmed: 'The trial is over, and the cluster does not have its rules any more.',
} as const;
