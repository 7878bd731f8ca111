/**
 * Fits virtual machines to all nodes of the cluster, so that each can migrate to every other. The tree keeps the last answer of each
 * node, for the time in which it is away.
 */
import {
  commonLevel,
  commonMachine,
  freshSystem,
  lacksOf,
  preventsStart,
  readVmSupport,
  VM_SUPPORT_SCRIPT,
  type Lack,
  type VmNeeds,
  type VmSupport,
} from '../../core/tool-output/vm-support.ts';
import { listed } from '../../core/conf/named-node.ts';
import { withoutFullStop } from '../../core/typography.ts';
import type { Node } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import { makeFoldersAbove, readOrNull, toBase64 } from '../../node/tree/tree-files.ts';
import { tryProgram } from '../../os/run-program.ts';
import { until } from '../../os/wait.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';
import { changeGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import { readProperties, writeProperties } from '../../core/guests/conf/properties.ts';
import { vmSettings, type VmSettings } from '../../core/guests/conf/vm-settings.ts';

export interface ClusterSupport {
  readonly node: string;
  readonly own: VmSupport;
  /** By name. Null for a node that has never answered. */
  readonly others: ReadonlyMap<string, VmSupport | null>;
}

/** The kept answer serves when a node is slower than this. A node without one gets more time, unless HA or a boot waits. */
const KEPT_MS = 5_000;
const FIRST_MS = 30_000;
const ENGINE_MS = 3_000;
/** A node that has never answered may have the oldest release that the manual names. */
const UNKNOWN = freshSystem('debian 12');

const fileOf = (node: string): string => `${FOLDER}/vm-support/${node}`;
const askHere = async (): Promise<string> => (await tryProgram('sh', ['-c', VM_SUPPORT_SCRIPT])).stdout;

export const ownSupport = async (): Promise<VmSupport> => readVmSupport(await askHere()) ?? freshSystem('');

/** `isUnattended`: only the nodes without a kept answer are asked, so that a failover does not wait for logins. */
export async function clusterSupport(self: Node, isUnattended = false): Promise<ClusterSupport> {
  const { engine, files, hostname: node, tree } = self;
  const peers = new Peers(self);
  const answerOf = async (name: string, ask: (hasKept: boolean) => Promise<string>): Promise<VmSupport | null> => {
    const kept = (await readOrNull(tree, fileOf(name))) ?? '';
    const said = await ask(kept !== '').catch(() => '');
    const support = readVmSupport(said);
    // The answer holds for this command also when the tree takes no writes.
    if (support !== null && said !== kept)
      await makeFoldersAbove(tree, fileOf(name))
        .then(() => tree.write(fileOf(name), toBase64(said)))
        .catch(() => undefined);
    return support ?? readVmSupport(kept);
  };
  // A command that has just begun knows no members until its engine has answered.
  const isKnown = (): boolean => files.readConf() === null || (engine.status()?.state.kind ?? 'down') !== 'down';
  const [own] = await Promise.all([answerOf(node, askHere), until(isKnown, ENGINE_MS)]);
  const members = (engine.status()?.members ?? []).filter(({ local, name }) => !local && name !== node);
  const others = members.flatMap(({ name, state }) =>
    name === null
      ? []
      : answerOf(name, async (hasKept) => {
          if (state !== 'member' || (hasKept && isUnattended)) return '';
          const signal = AbortSignal.timeout(hasKept || isUnattended ? KEPT_MS : FIRST_MS);
          const { code, stdout } = await peers.run(name, `${VM_SUPPORT_SCRIPT}\nexit 0`, { signal });
          return code === 0 ? stdout : '';
        }).then((support) => [name, support] as const),
  );
  return { node, own: own ?? freshSystem(''), others: new Map(await Promise.all(others)) };
}

/** Null leaves the choice to QEMU. Pure. */
export const machineForAll = ({ others, own }: ClusterSupport, isQ35: boolean): string | null =>
  commonMachine(
    isQ35,
    own,
    [...others.values()].map((other) => other ?? UNKNOWN),
  );

/**
 * Writes the type into the file of a Windows machine, as Proxmox VE does. Windows takes another version for other hardware: it may
 * forget its addresses, and ask for its activation again (qm(1), "Machine Version"). Pure.
 */
export const pinnedOption = (present: string | undefined, machine: string): string =>
  writeProperties(new Map(readProperties(present ?? 'pc', 'type')).set('type', machine), 'type');

/** A sentence for each lack of another node. Pure. */
export const notesOfOthers = ({ others }: ClusterSupport, needs: VmNeeds): string[] =>
  [...others].flatMap(([name, support]) =>
    (support === null ? [] : lacksOf(needs, support, name)).map(
      ({ option, reason }) => `${option}: ${reason}, so the guest cannot migrate there`,
    ),
  );

export const refusalOf = ({ option, reason, remedy }: Lack): string =>
  `${option}: ${reason}. ${withoutFullStop(remedy)}`;

/** Throws a sentence when this node cannot start a machine with the options in `set`. Returns sentences about other nodes. Pure. */
export function checkSupport(cluster: ClusterSupport, set: ReadonlyMap<string, string>): string[] {
  const { cpu, pinnedMachine } = settingsOf(set);
  const disk = readProperties(set.get('efidisk0') ?? '', 'file');
  const needs = { machine: pinnedMachine, model: cpu.model, hasSmallFirmware: disk.get('efitype') === '2m' };
  const lacks = lacksOf(needs, cluster.own, cluster.node);
  const fatal = lacks.find(preventsStart);
  if (fatal !== undefined) throw new Error(`${refusalOf(fatal)}. Nothing was changed`);
  return [
    ...lacks.map(({ reason }) => `machine: ${reason}, so the guest uses a different type on this node`),
    ...notesOfOthers(cluster, needs),
    ...(needs.hasSmallFirmware
      ? ['efidisk0: Debian 13 has no firmware for efitype=2m: efitype=4m is recommended']
      : []),
  ];
}

/** Gives a new machine a processor that all nodes have, and pins the type of Windows. Pure. */
export function fitNewMachine(
  cluster: ClusterSupport,
  typed: ReadonlyMap<string, string>,
): { options: ReadonlyMap<string, string>; notes: string[] } {
  const options = new Map(typed);
  const notes = checkSupport(cluster, typed);
  const { cpu, isQ35, isWindows, pinnedMachine } = settingsOf(typed);
  const machine = isWindows && pinnedMachine === null ? machineForAll(cluster, isQ35) : null;
  if (machine !== null) options.set('machine', pinnedOption(typed.get('machine'), machine));
  const parts = readProperties(typed.get('cpu') ?? '', 'cputype');
  if (cpu.model !== null || parts.has('cputype')) return { options, notes };
  const level = commonLevel([cluster.own, ...[...cluster.others.values()].flatMap((other) => other ?? [])]);
  const silent = [...cluster.others].flatMap(([name, other]) => (other === null ? [name] : []));
  if (level === null)
    notes.push('cpu: not all nodes support x86-64-v2, so the guest is assigned kvm64, on which RHEL 9 does not boot');
  else options.set('cpu', writeProperties(new Map([['cputype', level], ...parts]), 'cputype'));
  if (level !== null && silent.length > 0)
    notes.push(
      `cpu: the guest is assigned ${level}. Support on ${listed(silent)} could not be verified: no response was received`,
    );
  return { options, notes };
}

/** `--machine q35` leaves a Windows machine the version that it has, so that a script can be repeated. Pure. */
export function withKeptMachine(
  present: ReadonlyMap<string, string>,
  set: ReadonlyMap<string, string>,
): { options: ReadonlyMap<string, string>; notes: string[] } {
  const [, kept] = /(?:^|type=)(pc-[^,]+)/.exec(present.get('machine') ?? '') ?? [];
  if (kept === undefined || !set.has('machine')) return { options: set, notes: [] };
  const { isQ35, isWindows, pinnedMachine } = settingsOf(new Map([...present, ...set]));
  if (!isWindows || pinnedMachine !== null || isQ35 !== kept.includes('q35')) return { options: set, notes: [] };
  return {
    options: new Map(set).set('machine', pinnedOption(set.get('machine'), kept)),
    notes: [`machine: pinned to ${kept} because this is a Windows guest. Specify another version to change it`],
  };
}

/** Reads only the options that matter here, because new disks have no volume yet. */
function settingsOf(options: ReadonlyMap<string, string>): VmSettings {
  const own = [...options].filter(([name]) => /^(?:cpu|machine|ostype)$/.test(name));
  const read = vmSettings(readGuest(changeGuest('', new Map(own))));
  if (!read.ok) throw new Error(read.error);
  return read.value;
}
