/**
 * Virtual machines that a node cannot run, now or after its upgrade from Debian 12 to 13, and failures of the backups and the
 * replication of Proxmox VE.
 */
import { listed } from '../../conf/named-node.ts';
import { counted } from '../../counted.ts';
import { quote } from '../../shell-word.ts';
import { withFullStop } from '../../typography.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { clockOf } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { VmFacts } from '../observation/on-demand.ts';
import {
  commonMachine,
  freshSystem,
  lacksOf,
  neededOn,
  preventsStart,
  type Lack,
  type VmSupport,
} from '../../tool-output/vm-support.ts';
import type { Occurrence } from './fault.ts';
import { onDemand, verbFor, type Hosts } from './on-demand.ts';

const FORMER = 'debian 12';
const NEXT = 'debian 13';

interface Found extends Lack {
  readonly vmid: number;
  /** The node that has the lack. */
  readonly node: string;
}

const lacksOn = (node: string, support: VmSupport, vms: readonly VmFacts[], called = node): Found[] =>
  vms.flatMap(({ needs, vmid }) =>
    lacksOf(neededOn(needs, support), support, called).map((lack) => ({
      ...lack,
      vmid,
      node,
    })),
  );

const named = (vmids: readonly number[]): string =>
  `${verbFor(vmids, 'VM', 'VMs')} ${listed(vmids.toSorted((one, other) => one - other).map(String))}`;

const setMachine = (node: string, vmid: number, machine: string): FixStep => ({
  node,
  title: `Set the machine type of VM ${vmid}`,
  command: `qm set ${vmid} --machine ${quote(machine)}`,
});

/** A new type is other hardware for the guest, so the administrator chooses the moment. */
function adviseMachine(all: Hosts, vmids: readonly number[]): Remedy | null {
  const hosts = listVmHosts(all);
  const supports = [...hosts.map(({ support }) => support), freshSystem(NEXT)];
  const steps = hosts.flatMap(({ name, support, vms }) =>
    vms.flatMap(({ isQ35, vmid }) => {
      const machine = vmids.includes(vmid) ? commonMachine(isQ35, support, supports) : null;
      return machine === null ? [] : setMachine(name, vmid, machine);
    }),
  );
  const text =
    'Choose a machine type that all nodes support. A running VM gets it when it is shut down and started again.';
  return steps.length === 0 ? null : { text, steps, isManual: true };
}

/** One occurrence for each option. `predicate` ends the sentence that begins with the machines. */
const groupByOption = (hosts: Hosts, all: readonly Found[], predicate: (option: string) => string): Occurrence[] =>
  [...Map.groupBy(all, ({ option }) => option)].map(([option, same]) => {
    const vmids = [...new Set(same.map(({ vmid }) => vmid))];
    return {
      message: `${named(vmids)} ${predicate(option)}.`,
      subjects: vmids.map((vmid) => `vm:${vmid}`),
      nodes: [...new Set(same.map(({ node }) => node))],
      evidence: same.map(({ node, reason, vmid }) => ({ node, text: `VM ${vmid}: ${reason}.` })),
      remedy: (option === 'machine' ? adviseMachine(hosts, vmids) : null) ?? same[0]?.remedy ?? null,
    };
  });

const vmsOn = ({ observation }: Hosts[number]): readonly VmFacts[] => valueOf(observation.treeFiles)?.vms ?? [];

const listVmHosts = (hosts: Hosts) =>
  hosts.flatMap((host) => {
    const support = valueOf(host.observation.vmSupport);
    return support === null ? [] : { name: host.name, vms: vmsOn(host), support };
  });

function findUpgradeRisks(all: Hosts): Occurrence[] {
  const hosts = listVmHosts(all).filter(({ support }) => support.system === FORMER);
  const lacks = hosts.flatMap(({ name, vms }) => lacksOn(name, freshSystem(NEXT), vms, 'Debian 13'));
  const lacking = groupByOption(all, lacks, (option) =>
    option === 'machine'
      ? 'will be assigned a different machine type on Debian 13 and cannot be live-migrated there'
      : `will not start after an upgrade to Debian 13, because of ${option}`,
  );
  // A start pins the type, so these machines were started by an older agent, or never.
  const unpinned = hosts.flatMap(({ name, support, vms }): Occurrence | [] => {
    const loose = vms.filter(({ isWindows, needs }) => isWindows && needs.machine === null);
    const steps = loose.flatMap(({ isQ35, vmid }) => {
      const machine = commonMachine(isQ35, support, []);
      return machine === null ? [] : setMachine(name, vmid, machine);
    });
    if (steps.length === 0) return [];
    return {
      message: `Windows in ${named(loose.map(({ vmid }) => vmid))} may detect different hardware after an upgrade to Debian 13.`,
      severity: 'info',
      nodes: [name],
      evidence: loose.map(({ vmid }) => ({
        node: name,
        text: `The configuration of VM ${vmid} does not pin a machine type.`,
      })),
      remedy: {
        text: `Pin the machine type on ${name} before the upgrade.`,
        command: steps.map(({ command }) => command).join('; '),
        steps,
      },
    };
  });
  return [...lacking, ...unpinned];
}

const DAY_MS = 86_400_000;
/** A failure counts until a monthly job has had its next run. */
const KEPT_MS = 35 * DAY_MS;
/** A weekly job would have failed again by now, so an older failure was a single attempt. */
const REPEATED_MS = 8 * DAY_MS;

const utc = (ms: number): string => `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
const shorten = (toolError: string): string => withFullStop(toolError.trim().replace(/\s+/g, ' ').slice(0, 400));

/** A guest may have migrated since its failure, so the backups of all nodes count. */
function findFailedBackups(hosts: Hosts): Occurrence[] {
  const all = hosts
    .flatMap(({ name, observation }) =>
      (valueOf(observation.backups) ?? []).map((backup) => ({
        ...backup,
        node: name,
        ageMs: clockOf(observation) - backup.endMs,
      })),
    )
    .sort((a, b) => b.endMs - a.endMs);
  const made = all.filter(({ error }) => error === null);
  const open = all.filter(({ ageMs, endMs, error: toolError, isGone, node, storage, vmid }) => {
    const isOld = ageMs > REPEATED_MS;
    // A job that names a destroyed guest fails at every run.
    if (toolError === null || ageMs > KEPT_MS || (isGone && (isOld || !toolError.includes('unable to find VM'))))
      return false;
    return !made.some(
      (later) =>
        later.endMs > endMs &&
        (vmid === null ? later.node === node : later.vmid === vmid) &&
        (isOld || storage === null || later.storage === null || later.storage === storage),
    );
  });
  const newest = [...Map.groupBy(open, ({ node, vmid }) => vmid ?? node).values()].flatMap(([first]) => first ?? []);
  return [...Map.groupBy(newest, ({ node }) => node)].map(([node, own]) => {
    const vmids = own.flatMap(({ vmid }) => vmid ?? []).sort((a, b) => a - b);
    const guests = `${verbFor(vmids, 'backup of guest', 'backups of guests')} ${listed(vmids.map(String))}`;
    const subject =
      vmids.length === 0 ? 'A backup job' : `${vmids.length < own.length ? 'A backup job and the' : 'The'} ${guests}`;
    return {
      message: `${subject} failed on ${node}.`,
      nodes: [node],
      evidence: own.map(({ endMs, error, storage, vmid }) => ({
        node,
        text: `${vmid === null ? 'The job' : `Guest ${vmid}`}${storage === null ? '' : ` to ${storage}`}, ${utc(endMs)}: ${shorten(error ?? '')}`,
      })),
      remedy: {
        text: `Read the task log on ${node}, fix the cause, and run the backup job again.${own.some(({ isGone }) => isGone) ? ' Remove the guests that no longer exist from the job.' : ''}`,
        command: `pvenode task log ${quote(own[0]?.upid ?? '')}`,
      },
    };
  });
}

const findFailedReplication = (hosts: Hosts): Occurrence[] =>
  hosts.flatMap(({ name: node, observation }) =>
    [...Map.groupBy(valueOf(observation.failedReplication) ?? [], ({ target }) => target)].map(([target, jobs]) => {
      const guests = `${verbFor(jobs, 'guest', 'guests')} ${listed(jobs.map(({ vmid }) => `${vmid}`))}`;
      return {
        message: `The replication of ${guests} from ${node} to ${target} is failing, so the data on the target would be outdated or missing after a failover.`,
        subjects: jobs.map(({ id }) => id),
        nodes: [node],
        evidence: jobs.map(({ error, failures, id, lastSyncMs }) => ({
          node,
          text: `Job ${id} has failed ${counted(failures, 'time')}, and ${lastSyncMs === null ? 'has never succeeded' : `last succeeded at ${utc(lastSyncMs)}`}: ${shorten(error)}`,
        })),
        remedy: {
          text: `Check that ${target} is reachable and has the same storage, with enough free space. Proxmox VE retries within 30 minutes.`,
          command: `cat ${quote(`/var/log/pve/replicate/${jobs[0]?.id ?? ''}`)}`,
          steps: jobs.map(({ id }) => ({
            node,
            title: `Retry job ${id} once the cause is fixed`,
            command: `pvesr schedule-now ${quote(id)}`,
          })),
          isManual: true,
        },
      };
    }),
  );

const GUESTS = { check: 'workloads', needs: ['treeFiles'] } as const;

export const GUEST_FAULTS = onDemand(GUESTS, {
  'backup-failed': {
    needs: ['backups'],
    explanation: 'A backup of Proxmox VE has failed, and no later one has succeeded.',
    fixSummary:
      'Read the task log on that node, fix the cause, and run the backup job again. The finding covers the last 35 days.',
    find: findFailedBackups,
  },
  'replication-failed': {
    check: 'recovery',
    needs: ['failedReplication'],
    impact: 'redundancy',
    explanation: 'The last run of a replication job of Proxmox VE has failed.',
    fixSummary:
      'Check that the target node is reachable and has the same storage with enough free space. Proxmox VE retries within 30 minutes.',
    find: findFailedReplication,
  },
  'vm-cannot-start': {
    severity: 'error',
    explanation: 'The node of a VM lacks its CPU type, firmware or machine type.',
    fixSummary: 'Change the option that the finding names to a value that the node supports.',
    find(hosts) {
      const lacks = listVmHosts(hosts).flatMap(({ name, support, vms }) => lacksOn(name, support, vms));
      return groupByOption(hosts, lacks.filter(preventsStart), (option) => `cannot start, because of ${option}`);
    },
  },
  'debian-upgrade': {
    explanation: 'A VM will not start on Debian 13, or its hardware will change.',
    fixSummary:
      'Change the option that the finding names before you [upgrade to Debian 13](upgrading.md#from-debian-12-to-13).',
    find: findUpgradeRisks,
  },
  'vm-cannot-migrate': {
    severity: 'info',
    explanation: 'Another node lacks the CPU type, firmware or machine type of a VM.',
    fixSummary:
      'Change the option that the finding names to a value that all nodes support. A running VM gets it when it is shut down and started again.',
    find(hosts) {
      const lacks = listVmHosts(hosts).flatMap(({ name, support }) =>
        lacksOn(name, support, hosts.filter((other) => other.name !== name).flatMap(vmsOn)),
      );
      return groupByOption(hosts, lacks, (option) => `cannot migrate to some nodes because of ${option}`);
    },
  },
});
