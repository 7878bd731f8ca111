/**
 * Rules for virtual machines that a node cannot run, now or after its upgrade from Debian 12 to 13, and for the backups and the
 * replication of Proxmox VE.
 */
import { listed } from '../../conf/named-node.ts';
import { counted } from '../../counted.ts';
import { quote } from '../../shell-word.ts';
import { finding, type Finding, type Severity } from '../finding.ts';
import {
  commonMachine,
  freshSystem,
  lacksOf,
  neededOn,
  preventsStart,
  type Lack,
  type VmSupport,
} from '../readers/vm-support.ts';
import { verbFor, type CheckupRule, type ExaminedVm, type Examination } from './facts.ts';

const MAX_EVIDENCE = 6;
const FORMER = 'debian 12';
const NEXT = 'debian 13';

interface Found extends Lack {
  readonly vmid: number;
  /** The node that has the lack. */
  readonly node: string;
}

const lacksOn = (node: string, support: VmSupport, vms: readonly ExaminedVm[], called = node): Found[] =>
  vms.flatMap(({ needs, vmid }) =>
    lacksOf(neededOn(needs, support), support, called).map((lack) => ({
      ...lack,
      vmid,
      node,
    })),
  );

const named = (vmids: readonly number[]): string =>
  `${verbFor(vmids, 'VM', 'VMs')} ${listed(vmids.toSorted((one, other) => one - other).map(String))}`;

/** One finding for each option. `predicate` ends the sentence that begins with the machines. */
const findingsOf = (
  id: string,
  severity: Severity,
  all: readonly Found[],
  predicate: (lack: Lack) => string,
): Finding[] =>
  [...Map.groupBy(all, ({ option }) => option).values()].flatMap((same) => {
    const [first] = same;
    if (first === undefined) return [];
    return finding(id, severity, `${named([...new Set(same.map(({ vmid }) => vmid))])} ${predicate(first)}.`, {
      nodes: [...new Set(same.map(({ node }) => node))],
      evidence: same.slice(0, MAX_EVIDENCE).map(({ node, reason, vmid }) => ({ node, text: `VM ${vmid}: ${reason}.` })),
      remedy: first.remedy,
    });
  });

const answered = (examined: readonly Examination[]) =>
  examined.flatMap(({ name, vms, vmSupport }) => (vmSupport === null ? [] : { name, vms, support: vmSupport }));

const cannotStart: CheckupRule = ({ examined }) => {
  const lacks = answered(examined).flatMap(({ name, support, vms }) => lacksOn(name, support, vms));
  const fatal = lacks.filter(preventsStart);
  return findingsOf('vm-cannot-start', 'error', fatal, ({ option }) => `cannot start, because of ${option}`);
};

const cannotMigrate: CheckupRule = ({ examined }) => {
  const lacks = answered(examined).flatMap(({ name, support }) =>
    lacksOn(
      name,
      support,
      examined.flatMap((other) => (other.name === name ? [] : other.vms)),
    ),
  );
  return findingsOf(
    'vm-cannot-migrate',
    'info',
    lacks,
    ({ option }) => `cannot migrate to some nodes because of ${option}`,
  );
};

const beforeUpgrade: CheckupRule = ({ examined }) => {
  const lacks = answered(examined).flatMap(({ name, support, vms }) =>
    support.system === FORMER ? lacksOn(name, freshSystem(NEXT), vms, 'Debian 13') : [],
  );
  return findingsOf('debian-upgrade', 'warning', lacks, ({ option }) =>
    option === 'machine'
      ? 'will be assigned a different machine type on Debian 13 and cannot be live-migrated there'
      : `will not start after an upgrade to Debian 13, because of ${option}`,
  );
};

/** A start pins the type, so these machines were started by an older agent, or never. */
const unpinnedWindows: CheckupRule = ({ examined }) =>
  answered(examined).flatMap(({ name, support, vms }) => {
    const loose = vms.filter(({ isWindows, needs }) => isWindows && needs.machine === null);
    const lines = loose.flatMap(({ isQ35, vmid }) => {
      const machine = commonMachine(isQ35, support, []);
      return machine === null ? [] : `qm set ${vmid} --machine ${machine}`;
    });
    if (support.system !== FORMER || lines.length === 0) return [];
    const message = `Windows in ${named(loose.map(({ vmid }) => vmid))} may detect different hardware after an upgrade to Debian 13.`;
    return finding('debian-upgrade', 'info', message, {
      nodes: [name],
      evidence: loose
        .slice(0, MAX_EVIDENCE)
        .map(({ vmid }) => ({ node: name, text: `The configuration of VM ${vmid} does not pin a machine type.` })),
      remedy: { text: `Pin the machine type on ${name} before the upgrade.`, command: lines.join('; ') },
    });
  });

const DAY_MS = 86_400_000;
/** A failure counts until a monthly job has had its next run. */
const KEPT_MS = 35 * DAY_MS;
/** A weekly job would have failed again by now, so an older failure was a single attempt. */
const REPEATED_MS = 8 * DAY_MS;

const utc = (ms: number): string => `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
const asSentence = (text: string): string => `${text.trim().replace(/\s+/g, ' ').slice(0, 400).replace(/\.$/, '')}.`;

/** A guest may have migrated since its failure, so the backups of all nodes count. */
const backupsFailed: CheckupRule = ({ examined }) => {
  const all = examined
    .flatMap(({ backups, name, nowMs }) => backups.map((one) => ({ ...one, node: name, ageMs: nowMs - one.endMs })))
    .sort((a, b) => b.endMs - a.endMs);
  const made = all.filter(({ error }) => error === null);
  const open = all.filter(({ ageMs, endMs, error, isGone, node, storage, vmid }) => {
    const isOld = ageMs > REPEATED_MS;
    // A job that names a destroyed guest fails at every run.
    if (error === null || ageMs > KEPT_MS || (isGone && (isOld || !error.includes('unable to find VM')))) return false;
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
    return finding('backup-failed', 'warning', `${subject} failed on ${node}.`, {
      nodes: [node],
      evidence: own.slice(0, MAX_EVIDENCE).map(({ endMs, error, storage, vmid }) => ({
        node,
        text: `${vmid === null ? 'The job' : `Guest ${vmid}`}${storage === null ? '' : ` to ${storage}`}, ${utc(endMs)}: ${asSentence(error ?? '')}`,
      })),
      remedy: {
        text: `Read the task log on ${node}, fix the cause, and run the backup again.`,
        command: `pvenode task log ${quote(own[0]?.upid ?? '')}`,
      },
    });
  });
};

const replicationFailed: CheckupRule = ({ examined }) =>
  examined.flatMap(({ failedReplication, name: node }) =>
    [...Map.groupBy(failedReplication, ({ target }) => target)].map(([target, jobs]) => {
      const guests = `${verbFor(jobs, 'guest', 'guests')} ${listed(jobs.map(({ vmid }) => `${vmid}`))}`;
      const message = `The replication of ${guests} from ${node} to ${target} is failing, so the data on the target would be outdated or missing after a failover.`;
      return finding('replication-failed', 'warning', message, {
        nodes: [node],
        evidence: jobs.slice(0, MAX_EVIDENCE).map(({ error, failures, id, lastSyncMs }) => ({
          node,
          text: `Job ${id} has failed ${counted(failures, 'time')}, and ${lastSyncMs === null ? 'has never succeeded' : `last succeeded at ${utc(lastSyncMs)}`}: ${asSentence(error)}`,
        })),
        remedy: {
          text: `Check that ${target} is reachable and has the same storage, with enough free space. Proxmox VE retries within 30 minutes.`,
          command: `cat ${quote(`/var/log/pve/replicate/${jobs[0]?.id ?? ''}`)}`,
        },
      });
    }),
  );

export const GUEST_RULES = [
  backupsFailed,
  replicationFailed,
  cannotStart,
  beforeUpgrade,
  unpinnedWindows,
  cannotMigrate,
];
