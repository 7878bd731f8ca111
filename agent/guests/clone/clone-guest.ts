/** Clones a guest of this node (qm clone, pct clone). A clone for another node is made here, and then migrates. */
import { randomBytes } from 'node:crypto';
import { guestFile } from '../../core/firewall/conf/index.ts';
import { findSharedIdentity } from '../../core/guests/conf/shared-identity.ts';
import { noteOfNumber } from '../backup/whose-backup.ts';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import { changeGuest, newGuest, readGuest, type GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile, GuestKind } from '../../core/guests/conf/guest-file.ts';
import { isOn, readProperties, writeProperties } from '../../core/guests/conf/properties.ts';
import { findSnapshot, keptOptions } from '../../core/guests/conf/snapshots.ts';
import { usableStorage, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { typedOptions, newMac, newUuid, type Dice } from '../../core/guests/conf/typed-options.ts';
import type { ImageFormat } from '../../core/guests/conf/vm-disks.ts';
import { withContainerFiles } from '../container/container-files.ts';
import { prepareRoot } from '../container/prepare-root.ts';
import { editGuest, putNewGuest, whileLocked } from '../gate/edit-guest.ts';
import { holdGuest, holdNumber, NumberTaken, throughGate } from '../gate/gate.ts';
import type { HeldGuest, HeldNumber } from '../gate/held-guest.ts';
import { guestFiles, findGuest, storagesOf, nameOf, toolOf, type NamedGuest } from '../guest-files.ts';
import { migrateHaAware } from '../ha/ha-aware.ts';
import { refuseAbsentTarget } from '../migration/migrate-guest.ts';
import { cloneObstacle, refuse } from '../gate/obstacles.ts';
import { runs } from '../guest-runner.ts';
import { RESERVED } from '../gate/old-locks.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { pathsOf } from '../storages/storage.ts';
import { Procedure, UNWATCHED, type Say, type Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { Node } from '../../node/node.ts';
import { makeFoldersAbove, readOrNull, toBase64 } from '../../node/tree/tree-files.ts';
import { isGuestNumber, withNumber, type MadeGuest } from '../create/create-guest.ts';
import { destroyGuest } from '../deletion/destroy-guest.ts';
import { makingDisks, type DiskPlace } from '../disks/new-disks.ts';
import { prepareNode } from '../needs/prepare-node.ts';
import { cloneDisks, type Cloning } from './clone-disks.ts';
import { asTemplate } from './make-template.ts';

export interface CloneRequest {
  /** Null for the next free number. */
  readonly newid: number | null;
  /** The name of a virtual machine, or the host name of a container. */
  readonly name?: string | undefined;
  readonly description?: string | undefined;
  /** Copy the disks. Without it, the template of a virtual machine gets a linked clone, and any other guest a full one. */
  readonly full?: boolean | undefined;
  /** For the disks of a full clone. */
  readonly storage?: string | undefined;
  readonly format?: ImageFormat | undefined;
  /** Clone the guest as it was at this snapshot. */
  readonly snapshot?: string | undefined;
  /** The node that gets the clone. */
  readonly target?: string | undefined;
  readonly by?: string | undefined;
}

/** Rejects with a sentence; no file and no disk is left behind. */
export function cloneGuest(
  self: Node,
  ports: GuestPorts,
  named: NamedGuest,
  request: CloneRequest,
  watcher: Watcher,
): Promise<MadeGuest> {
  return withNumber(self, request.newid, (vmid) => {
    const title = `Clone ${nameOf(named)} to ${nameOf({ kind: named.kind, vmid })}`;
    return throughGate(
      ports,
      named,
      { operation: 'clone', title, by: request.by },
      watcher,
      async (guest, watched) => ({
        vmid,
        notes: await clone(self, ports, guest, { ...request, newid: vmid }, watched),
      }),
    );
  });
}

async function clone(
  self: Node,
  ports: GuestPorts,
  guest: HeldGuest,
  request: CloneRequest & { readonly newid: number },
  watcher: Watcher,
): Promise<string[]> {
  const { node, tree } = ports;
  const { format = null, newid: vmid, snapshot = null, storage = null, target = node } = request;
  const { kind } = guest;
  const procedure = new Procedure(
    [
      { id: 'check', title: `Check that ${nameOf(guest)} can be cloned`, command: null },
      { id: 'disks', title: 'Clone its disks', command: `${toolOf(guest)} clone ${guest.vmid} ${vmid}` },
      ...(target === node ? [] : [{ id: 'migrate', title: `Migrate the clone to ${target}`, command: null }]),
    ],
    watcher,
  );
  const { isFull, options, source, storages } = await procedure.step('check', async (say) => {
    if (!isGuestNumber(vmid)) throw new Error(`newid: ${vmid} is not a valid VMID`);
    if (target !== node) refuseAbsentTarget(ports, target);
    // Two clones that each wait for the turn of the other one's source would wait for ever.
    const owner = await findGuest(tree, vmid);
    if (owner !== null && owner.text !== RESERVED) throw new NumberTaken(guest.intent, { kind, vmid }, owner);
    const storages = await storagesOf(tree);
    const isFull = isFullClone(guest, request, storages, target);
    const conf = { ...guest.conf, options: confAt(guest, request.snapshot).options };
    refuse(cloneObstacle({ ...guest, conf, isOff: !(await runs(ports, guest)) }));
    optionsOf(guest, request);
    await prepareNode(self, ports, guest, say, watcher.signal);
    // A template that was restored, or made by "qm set --template 1", has no base images yet.
    const source = isFull ? guest : await asTemplate(ports, guest);
    return { isFull, options: optionsOf(source, request), source, storages };
  });
  const place: DiskPlace = { kind, vmid, node, tree, storages, idMap: [], signal: watcher.signal, made: [] };
  const isHere = storage === null || usableStorage(storages, storage, node).ok;
  const notes = await procedure.step('disks', (say) =>
    holdNumber(ports, { kind, vmid }, { operation: 'create' }, watcher, (number) =>
      putClone(
        { ports, source, place, isFull, storage: isHere ? storage : null, format, snapshot, say },
        number,
        options,
      ),
    ),
  );
  if (target === node) return notes;
  await guest.endTurn();
  await procedure.rollBack({ id: 'migrate', title: `Migrate the clone to ${target}`, command: null }, (say) =>
    sendClone(ports, { ...request, target, storage: isHere ? undefined : request.storage }, say, watcher.signal),
  );
  return notes;
}

function isFullClone(guest: GuestFile, request: CloneRequest, storages: readonly Storage[], target: string): boolean {
  const canLink = guest.kind === 'vm' && isOn(guest.conf.options.get('template')) && request.snapshot === undefined;
  const isFull = request.full ?? !canLink;
  if (!isFull && !canLink) throw new Error('Linked clone feature is not supported: only VM templates have base images');
  for (const name of ['storage', 'format'] as const)
    if (!isFull && request[name] !== undefined)
      throw new Error(`parameter '${name}' not allowed for linked clones: add --full`);
  const usable = request.storage === undefined ? null : usableStorage(storages, request.storage, target);
  if (usable?.ok === false) throw new Error(usable.error);
  return isFull;
}

function confAt({ conf, kind, text }: GuestFile, name: string | undefined): GuestConf {
  if (name === undefined) return conf;
  if (kind !== 'vm') throw new Error('container snapshots are not supported');
  const found = findSnapshot(text, name);
  if (!found.ok) throw new Error(found.error);
  if (found.value.state !== null) throw new Error(`snapshot '${name}' is incomplete (${found.value.state})`);
  return found.value.conf;
}

function optionsOf(source: GuestFile, { description, name, snapshot }: CloneRequest): Map<string, string> {
  const { conf, kind, vmid } = source;
  const options = clonedOptions(kind, confAt(source, snapshot), randomBytes);
  const named = name === undefined ? {} : { [kind === 'vm' ? 'name' : 'hostname']: name };
  const typed = typedOptions(kind, named, options, randomBytes);
  if (!typed.ok) throw new Error(typed.error);
  if (kind === 'vm') options.set('name', `Copy-of-VM-${options.get('name') ?? vmid}`);
  const notes = description ?? conf.description;
  if (notes !== null) options.set('description', notes);
  return new Map([...options, ...typed.value]);
}

/** Resolves to sentences for the person. */
async function putClone(cloning: Cloning, number: HeldNumber, options: ReadonlyMap<string, string>): Promise<string[]> {
  const { place, ports, source } = cloning;
  const { kind, tree, vmid } = place;
  const notes: string[] = [];
  const rules = await readOrNull(tree, guestFile(source.vmid));
  let hasRules = false;
  const work = async (): Promise<string> => {
    const raw = source.conf.raw.map(([key, value]) => `${key}: ${value}\n`);
    const text = [newGuest(await cloneDisks(cloning, options)), ...raw].join('');
    notes.push(...findSharedIdentity({ kind, vmid, conf: readGuest(text) }, await guestFiles(tree, null)));
    if (kind === 'container') notes.push(...(await giveIdentity(place, text)));
    await noteOfNumber(ports, vmid, { kind: 'made' });
    // The rules come first, so that no clone exists without them.
    if (rules !== null) {
      await makeFoldersAbove(tree, guestFile(vmid));
      await tree.write(guestFile(vmid), toBase64(rules));
      hasRules = true;
    }
    return text;
  };
  const put = async (unchanged: readonly GuestFile[]): Promise<void> => {
    try {
      await makingDisks(ports, place, () => putNewGuest(ports, number, work, unchanged));
    } catch (error) {
      if (hasRules) await tree.remove(guestFile(vmid)).catch(() => undefined);
      throw error;
    }
  };
  // A template never runs, so its file needs no lock.
  if (isOn(source.conf.options.get('template'))) await put([source]);
  else await whileLocked(ports, source, { lock: 'clone', work: () => put([]) });
  return notes;
}

async function giveIdentity({ node, storages, vmid }: DiskPlace, text: string): Promise<string[]> {
  const settings = containerSettings(readGuest(text));
  if (!settings.ok) throw new Error(settings.error);
  const [path = ''] = (await pathsOf(storages, node, [settings.value.root])).values();
  return withContainerFiles(
    vmid,
    [{ at: '/', path }],
    async (root) => (await prepareRoot({ job: 'clone', root, text })).notes,
  );
}

/** Destroys the clone when it stays here, because nobody has asked for one on this node. */
async function sendClone(
  ports: GuestPorts,
  { by, newid, storage, target }: CloneRequest & { readonly newid: number; readonly target: string },
  say: Say,
  signal: AbortSignal,
): Promise<void> {
  const { node, tree } = ports;
  const made = await findGuest(tree, newid);
  if (made === null) throw new Error(`the clone ${newid} has just been removed`);
  try {
    await migrateHaAware(
      ports,
      made,
      { target, online: false, storage: storage ?? null, by },
      { ...UNWATCHED, signal },
    );
    say(`${nameOf(made)} is on ${target}`);
  } catch (error) {
    const left = await findGuest(tree, newid);
    if (left?.node !== node || left.conf.options.has('lock')) throw error;
    await holdGuest(ports, left, { operation: 'set' }, UNWATCHED, (held) =>
      editGuest(tree, held, (text) => changeGuest(text, new Map([['protection', null]]))),
    );
    await destroyGuest(ports, left, { by }, UNWATCHED);
    throw new Error(`the clone was not created: ${messageOf(error)}`, { cause: error });
  }
}

/**
 * Makes the options of a clone from those of its source. Pure.
 * The clone gets its own ids and network addresses. Its disks still have the names of the source's.
 */
export function clonedOptions(kind: GuestKind, source: GuestConf, dice: Dice): Map<string, string> {
  const options = keptOptions(source);
  options.delete('template');
  for (const [slot, value] of options)
    if (/^net[0-9]+$/.test(slot))
      options.set(slot, value.replace(/(?<==)[0-9a-f]{2}(?::[0-9a-f]{2}){5}(?=\s*(?:,|$))/gi, newMac(dice)));
  if (kind === 'container') return options;
  const smbios = new Map(readProperties(options.get('smbios1') ?? '', 'uuid'));
  options.set('smbios1', writeProperties(smbios.set('uuid', newUuid(dice)), ''));
  if (options.get('vmgenid')?.includes('-') === true) options.set('vmgenid', newUuid(dice));
  return options;
}
