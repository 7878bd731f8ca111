/**
 * Rules for what has changed on the machine under a member: its name, what names resolve to, its addresses and its disks. A change
 * of the cluster checks these first, but cloud-init, DHCP or a full disk ask nobody. The node may be in the ring all the same.
 */
import { quote } from '../../shell-word.ts';
import { toClause } from '../../typography.ts';
import { applyRules, type Rule } from '../finding.ts';
import type { MachineFacts } from './facts.ts';
import { fault, type NodeFinding } from './fault.ts';
import { STORE_FAILED } from './store-fault.ts';
import type { NodeFindingId } from '../finding-ids.ts';

type MachineRule = Rule<MachineFacts, NodeFinding>;

/** The engine finds its node by an address too. Guests and host.fw are found by the name of the machine alone. */
const otherName: MachineRule = ({ hostname, nodeName }) => {
  if (nodeName === null || nodeName === hostname) return [];
  const cause = `the hostname is ${hostname}, but the node name is ${nodeName}, so the node cannot find its guest configurations or its host.fw file`;
  const step = `run "hostnamectl set-hostname ${nodeName}" and reboot (cloud-init needs "preserve_hostname: true")`;
  return [fault('machine', 'hostname', cause, step)];
};

/** With less, the next few writes fail. */
const MIN_BYTES = 256 * 1024;

/** Names each disk once, by the first of its folders. */
export const unwritableDisks: Rule<Pick<MachineFacts, 'disks' | 'hostname'>, NodeFinding> = ({ disks, hostname }) =>
  disks
    .filter(({ device }, index) => disks.findIndex((one) => one.device === device) === index)
    .flatMap(({ folder, freeBytes, freeFiles, isReadOnly }) => {
      const disk = `the disk that holds ${folder}`;
      const refused = { evidence: [{ node: hostname, text: `The kernel is rejecting writes to ${folder}.` }] };
      if (isReadOnly)
        return fault('machine', 'disk-read-only', `${disk} is read-only`, 'check "dmesg" for the cause', refused);
      const details = { evidence: [{ node: hostname, text: `${freeBytes} bytes are free.` }] };
      if (freeBytes < MIN_BYTES) return fault('machine', 'disk-full', `${disk} is full`, 'free up disk space', details);
      if (freeFiles !== 0) return [];
      return fault('machine', 'disk-full', `${disk} is full (no free inodes)`, 'delete files there', details);
    });

/** The rules of a change that depend on the machine (conf/rules/environment.ts), and the step that helps. */
const STEPS = {
  unresolvable: 'add it to /etc/hosts',
  'local-address-loopback': 'map the name to its network address in /etc/hosts',
  'local-address-absent': 'check "ip address", or /etc/hosts if the address is a host name',
  'local-missing': 'see "hostname" and "ip address"',
  'address-broadcast': 'check the prefix length with "ip address", and correct it in the network configuration',
  'folder-missing': 'create it',
} as const satisfies Partial<Record<NodeFindingId, string>>;

const hasStep = (rule: string): rule is keyof typeof STEPS => Object.hasOwn(STEPS, rule);

const unfitForConf: MachineRule = ({ confDiagnostics }) =>
  confDiagnostics.flatMap(({ folder, message, rule }) => {
    if (!hasStep(rule)) return [];
    const cause = `in corosync.conf, ${toClause(message)}`;
    const steps = [{ title: `Create ${folder}`, command: `mkdir -p ${quote(folder ?? '')}` }];
    const details = folder === undefined ? {} : { localFix: { text: 'Corosync does not start without it.', steps } };
    return fault('machine', rule, cause, STEPS[rule], details);
  });

const lostLogins: MachineRule = ({ hasLostLogins, hostname }) => {
  const cause = "root's authorized_keys is missing the cluster’s SSH keys, so the other nodes cannot log in here";
  const localFix = {
    text: 'If a script manages that file, make it keep the block that the agent adds.',
    steps: [{ title: 'Copy the SSH keys of the cluster again', command: 'pvecm updatecerts' }],
  };
  return hasLostLogins === true
    ? [fault('machine', 'ssh-refused', cause, `run "pvecm updatecerts" on ${hostname}`, { localFix })]
    : [];
};

export function failedBackup(fileSystem: { readonly backupFailure?: string } | null): NodeFinding[] {
  if (fileSystem?.backupFailure === undefined) return [];
  const cause = `the database of /etc/pve cannot be backed up, because ${fileSystem.backupFailure}`;
  return [fault('machine', 'backup-failed', cause, 'check that disk and its free space')];
}

const RULES: readonly MachineRule[] = [otherName, unwritableDisks, unfitForConf, lostLogins];

/** All findings of a node. The faults of its machine may be the cause of its outage. `machine` is null when it is unknown. */
export function nodeFindings(outage: NodeFinding | null, machine: MachineFacts | null): NodeFinding[] {
  if (outage === null) return machine === null ? [] : applyRules(RULES, machine);
  // When corosync.conf keeps the node out of the ring, the outage says so already.
  const others = nodeFindings(null, machine && { ...machine, confDiagnostics: [] });
  return [outage, ...others.filter(({ message }) => outage.id !== STORE_FAILED || message !== outage.message)];
}
