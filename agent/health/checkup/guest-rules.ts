/** Rules for virtual machines that a node cannot run: now, or after its upgrade from Debian 12 to 13. */
import { listed } from '../../conf/named-node.ts';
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
const [FORMER, NEXT] = ['debian 12', 'debian 13'];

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
    ({ option }) => `cannot migrate to all nodes, because of ${option}`,
  );
};

const beforeUpgrade: CheckupRule = ({ examined }) => {
  const lacks = answered(examined).flatMap(({ name, support, vms }) =>
    support.system === FORMER ? lacksOn(name, freshSystem(NEXT), vms, 'Debian 13') : [],
  );
  return findingsOf('debian-upgrade', 'warning', lacks, ({ option }) =>
    option === 'machine'
      ? 'will get another machine type on Debian 13, and cannot migrate there while running'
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
    const message = `Windows in ${named(loose.map(({ vmid }) => vmid))} may see other hardware after an upgrade to Debian 13.`;
    return finding('debian-upgrade', 'info', message, {
      nodes: [name],
      evidence: loose
        .slice(0, MAX_EVIDENCE)
        .map(({ vmid }) => ({ node: name, text: `The file of VM ${vmid} pins no machine type.` })),
      remedy: { text: `Pin the type on ${name} before the upgrade.`, command: lines.join('; ') },
    });
  });

export const GUEST_RULES = [cannotStart, beforeUpgrade, unpinnedWindows, cannotMigrate];
