/** Creates a virtual machine or a container on this node, with its disks. */
import { randomBytes } from 'node:crypto';
import { nextNumber } from '../../core/conf/guest-numbers.ts';
import { noteOfNumber } from '../backup/whose-backup.ts';
import { withHashedPassword } from '../cloud-init/password.ts';
import { newGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { ownersOf } from '../../core/guests/conf/id-map.ts';
import { newUuid, typedOptions } from '../../core/guests/conf/typed-options.ts';
import { putNewGuest } from '../gate/edit-guest.ts';
import { newThroughGate, NumberTaken } from '../gate/gate.ts';
import type { HeldNumber } from '../gate/held-guest.ts';
import { storagesOf, nameOf } from '../guest-files.ts';
import { startGuest } from '../power/start-guest.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { clusterSupport, fitNewMachine } from '../vm/node-support.ts';
import { Procedure, type PlannedStep, type Watcher } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import { checkOptions, nodeFacts, checkVolumes } from '../options/check-options.ts';
import { checkAddresses } from '../options/used-addresses.ts';
import { makeDisks, makingDisks, type DiskPlace } from '../disks/new-disks.ts';
import { prepareNode } from '../needs/prepare-node.ts';
import { takenNumbers } from './taken-numbers.ts';
import { fillRoot, findTemplate } from './new-container.ts';

export interface NewGuest {
  readonly kind: GuestKind;
  /** Null for the next free number. */
  readonly vmid: number | null;
  /**
   * The options, as `qm create` and `pct create` take them: `scsi0` may be `local:32` (a new disk of 32 GiB), and a container has `ostemplate`,
   * and may have `password` and `ssh-public-keys` for its root.
   */
  readonly options: Readonly<Record<string, string>>;
  /** The storage for disks that name none; null for local. */
  readonly storage?: string | null;
  /** Start it at once. */
  readonly start?: boolean;
  /** The person, where the caller knows more than this machine. */
  readonly by?: string | undefined;
}

export interface MadeGuest {
  readonly vmid: number;
  /** Sentences for the person: settings that have no effect here, and the like. */
  readonly notes: readonly string[];
}

const LOWEST = 100;
const HIGHEST = 999_999_999;

/** Numbers below 100 are Proxmox VE's own. */
export const isGuestNumber = (vmid: number): boolean => Number.isInteger(vmid) && vmid >= LOWEST && vmid <= HIGHEST;

/** `wanted`: null for the next free number. When another command takes that one first, `make` gets the one after it. */
export async function withNumber<T>(self: Node, wanted: number | null, make: (vmid: number) => Promise<T>): Promise<T> {
  if (wanted !== null) return make(wanted);
  for (;;) {
    const free = nextNumber(await takenNumbers(self));
    if (!free.ok) throw new Error(free.error);
    try {
      return await make(free.value);
    } catch (error) {
      if (!(error instanceof NumberTaken)) throw error;
    }
  }
}

/** Rejects with a sentence; no file and no disk is left behind. */
export function createGuest(self: Node, ports: GuestPorts, guest: NewGuest, watcher: Watcher): Promise<MadeGuest> {
  const { by, kind, options } = guest;
  const name = options['name'] ?? options['hostname'];
  return withNumber(self, guest.vmid, (vmid) => {
    const title = `Create ${nameOf({ kind, vmid })}${name === undefined ? '' : ` (${name})`}`;
    return newThroughGate(ports, { kind, vmid }, { operation: 'create', title, by }, watcher, (number, watched) =>
      create(self, ports, number, guest, watched),
    );
  });
}

const steps = (kind: GuestKind, start: boolean): PlannedStep[] => [
  { id: 'check', title: 'Check the options', command: null },
  { id: 'install', title: `Check that ${kind === 'vm' ? 'libvirt' : 'lxc'} exists`, command: null },
  { id: 'disks', title: 'Create the disks', command: null },
  ...(kind === 'vm' ? [] : [{ id: 'unpack', title: 'Unpack the template', command: null }]),
  ...(start ? [{ id: 'start', title: 'Start the guest', command: null }] : []),
];

async function create(
  self: Node,
  ports: GuestPorts,
  number: HeldNumber,
  guest: NewGuest,
  watcher: Watcher,
): Promise<MadeGuest> {
  const { node, tree } = ports;
  const { kind, vmid } = number;
  const { start = false } = guest;
  const procedure = new Procedure(steps(kind, start), watcher);
  const { ostemplate, password = null, 'ssh-public-keys': keys = null, ...typed } = guest.options;
  const {
    notes,
    options: checked,
    storages,
    template,
  } = await procedure.step('check', async () => {
    if (!isGuestNumber(vmid)) throw new Error(`vmid: ${vmid} is not a number from ${LOWEST} to ${HIGHEST}`);
    const storages = await storagesOf(tree);
    const options = optionsOf(guest, typed);
    const notes = checkOptions(kind, newGuest(options), Object.keys(typed), nodeFacts());
    notes.push(...(await checkAddresses(tree, { conf: readGuest(newGuest(options)), kind, vmid }, null)));
    await checkVolumes({ kind, node, storages }, options);
    return {
      notes,
      options,
      storages,
      template: kind === 'vm' ? null : await findTemplate(storages, node, ostemplate),
    };
  });
  const conf = readGuest(newGuest(checked));
  const options = await procedure.step('install', async (say) => {
    await prepareNode(self, ports, { kind, conf }, say, watcher.signal);
    if (kind !== 'vm') return checked;
    const fitted = fitNewMachine(await clusterSupport(self), checked);
    notes.push(...fitted.notes);
    return fitted.options;
  });
  const place: DiskPlace = {
    kind,
    vmid,
    node,
    tree,
    storages,
    idMap: ownersOf(conf),
    signal: watcher.signal,
    made: [],
  };
  const made = await makingDisks(ports, place, () =>
    putNewGuest(ports, number, async () => {
      const written = await procedure.step('disks', (say) => makeDisks(place, options, say));
      if (template !== null)
        notes.push(
          ...(await procedure.step('unpack', () =>
            fillRoot(place, newGuest(written), { archive: template, isNew: true, keys, password }),
          )),
        );
      await noteOfNumber(ports, vmid, { kind: 'made' });
      return newGuest(written);
    }),
  );
  if (!start) return { vmid, notes };
  const started = await procedure.step('start', () => startGuest(ports, made));
  return { vmid, notes: [...new Set([...notes, ...started])] };
}

function optionsOf({ kind, storage }: NewGuest, typed: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  const read = typedOptions(kind, withHashedPassword(typed, new Map()), new Map(), randomBytes);
  if (!read.ok) throw new Error(read.error);
  const options = new Map(read.value);
  if (kind === 'vm') {
    if (!options.has('smbios1')) options.set('smbios1', `uuid=${newUuid(randomBytes)}`);
    // A file without this line means the LSI controller, for which cloud images have no driver.
    if (!options.has('scsihw')) options.set('scsihw', 'virtio-scsi-pci');
    return options;
  }
  // Proxmox VE too makes a root of 4 GiB, on the named storage or on local.
  if (!options.has('rootfs')) options.set('rootfs', `${storage ?? 'local'}:4`);
  return options;
}
