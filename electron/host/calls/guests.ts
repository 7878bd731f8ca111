/** The calls about guests, their screens and their images. */
import * as z from 'zod';
import { RESERVE } from '../../../agent/core/guests/storages/receive-script.ts';
import { changeHostGuests, listHostGuests } from '../drivers/agent/single-host.ts';
import { requireFeature, unavailableMessage } from '../drivers/capabilities.ts';
import type { DriverContext, Features, Method } from '../drivers/driver.ts';
import { guestIn, labelOf, sshOfNode } from '../drivers/guest-operation.ts';
import { guestDriverOf } from '../drivers/pick-driver.ts';
import { publicKeys } from '../guests/public-keys.ts';
import { findGuestAction } from '../../../agent/core/guard/actions.ts';
import { starts, type Calls } from './call.ts';
import { id, nodeName, optionName, presentName, secret, terminalSize, TOO_LONG, word } from './schemas.ts';

const vmid = z.number().int().min(100, 'is not a valid VMID').max(999_999_999, 'is not a valid VMID');

const vmids = z.array(vmid).min(1).max(10_000);

const storageId = z.string().regex(/^[A-Za-z][A-Za-z0-9_.-]{0,99}$/, 'is not a valid storage ID');

/** The value becomes one line of the guest's file, and one argument of a command. */
const optionValue = word('the value', 10_000);

const guestOptions = z.record(optionName, optionValue);

const presentValue = z.string().max(100_000, TOO_LONG);

const backupJobChange = z.object({
  id: z.string().regex(/^\w[\w.-]{0,254}$/, 'is not a valid job name'),
  seen: z.record(z.string().max(255), presentValue).nullable(),
  options: z.record(optionName, presentValue.regex(/^\P{Cc}+$/u, 'The value must be one line.').nullable()).nullable(),
});

const base64 = z
  .string()
  .max(4 * 1024 * 1024, TOO_LONG)
  .regex(/^[A-Za-z0-9+/]*={0,2}$/, 'The contents are not valid base64.');

const snapshotName = word('The name', 255);

const largerDisk = z.object({ slot: optionName, size: word('the value', 20) });

const namedGuest = z.object({ vmid, kind: z.enum(['vm', 'container']), node: presentName });

const guestsRequest = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['start', 'shut-down', 'stop', 'reboot', 'resume']), vmids }),
  z.object({ kind: z.literal('destroy'), vmids, withSnapshots: z.array(vmid).max(10_000).optional() }),
  z.object({ kind: z.literal('move'), vmids, target: presentName }),
  z.object({
    kind: z.literal('spread'),
    moves: z
      .array(z.object({ vmid, target: presentName }))
      .min(1, 'Select at least one guest.')
      .max(1_000),
  }),
  z.object({ kind: z.literal('back-up'), vmids, to: storageId, mode: z.enum(['snapshot', 'suspend', 'stop']) }),
  z.object({
    kind: z.literal('change'),
    vmid,
    set: guestOptions,
    remove: z.array(optionName).max(100),
    expected: z.record(optionName, presentValue.nullable()).optional(),
  }),
  z.object({
    kind: z.literal('create'),
    node: presentName,
    guest: z.enum(['vm', 'container']),
    name: nodeName,
    options: guestOptions,
    password: secret.optional(),
    storage: storageId.nullable(),
    start: z.boolean(),
  }),
  z.object({ kind: z.literal('template'), vmid }),
  z.object({ kind: z.literal('resize'), vmid, ...largerDisk.shape }),
  z.object({
    kind: z.literal('snapshot'),
    vmid,
    name: snapshotName,
    description: z.string().max(8192, TOO_LONG),
    withMemory: z.boolean(),
  }),
  z.object({ kind: z.literal('rollback'), vmid, name: snapshotName, start: z.boolean() }),
  z.object({ kind: z.literal('delete-snapshot'), vmid, name: snapshotName }),
  z.object({
    kind: z.literal('clone'),
    vmid,
    node: presentName,
    target: presentName,
    name: nodeName,
    full: z.boolean(),
    password: secret.optional(),
    set: guestOptions,
    resize: largerDisk.nullable(),
    start: z.boolean(),
  }),
  z.object({
    kind: z.literal('restore'),
    node: presentName,
    archive: word('the value', 4096),
    storage: storageId.nullable(),
    start: z.boolean(),
    unique: z.boolean(),
  }),
]);

/** `place` is a cluster or a standalone host. Only the driver of a cluster can omit a feature. */
const featureAt = <Id extends keyof Features>({ fleet }: DriverContext, place: string, feature: Id): Features[Id] =>
  requireFeature(guestDriverOf(fleet, place), feature, () => fleet.cluster(place).name);

/** A handler that leaves the call to the driver of the cluster, or of the host, in its first argument. */
const byGuestFeature =
  <Id extends keyof Features, Args extends readonly unknown[], Value>(
    name: Id,
    method: (feature: Features[Id]) => Method<Args, Value>,
  ): Method<Args, Value> =>
  (context, place, ...args) =>
    method(featureAt(context, place, name))(context, place, ...args);

export const guestCalls = {
  guests: {
    input: z.tuple([id]),
    permission: 'always',
    run: (context, place) => {
      const driver = guestDriverOf(context.fleet, place);
      if (driver.guests !== undefined) return driver.guests.guests(context, place);
      return { guests: [], missing: [unavailableMessage(driver, 'guests', context.fleet.cluster(place).name)] };
    },
  },
  guestDetails: {
    input: z.tuple([id, namedGuest, z.boolean()]),
    permission: 'always',
    run: byGuestFeature('guests', (feature) => feature.guestDetails),
  },
  guestBackups: {
    input: z.tuple([id, namedGuest]),
    permission: 'always',
    run: byGuestFeature('guests', (feature) => feature.guestBackups),
  },
  backupJobs: {
    input: z.tuple([id]),
    permission: 'always',
    run: byGuestFeature('backupJobs', (feature) => feature.backupJobs),
  },
  changeBackupJob: {
    input: z.tuple([id, backupJobChange]),
    permission: 'edit-backup-jobs',
    run: byGuestFeature('backupJobs', (feature) => feature.changeBackupJob),
  },
  publicKeys: {
    input: z.tuple([]),
    permission: 'always',
    run: () => publicKeys(),
  },
  hostGuests: {
    input: z.tuple([id]),
    permission: 'always',
    run: listHostGuests,
  },
  changeHostGuests: {
    input: z.tuple([id, z.object({ kind: z.enum(['start', 'shut-down', 'stop']), vmids })]),
    permission: (_hostId, { kind }) => ({ action: findGuestAction(kind) }),
    run: starts(changeHostGuests),
  },
  guestMaterial: {
    input: z.tuple([id, presentName]),
    permission: 'always',
    run: byGuestFeature('guestEditing', (feature) => feature.guestMaterial),
  },
  changeGuests: {
    input: z.tuple([id, guestsRequest]),
    permission: (_place, { kind }) => ({ action: findGuestAction(kind) }),
    run: starts(byGuestFeature('guests', (feature) => feature.changeGuests)),
  },
  openGuestConsole: {
    input: z.tuple([id, vmid, terminalSize]),
    permission: 'always',
    run: async (context, clusterId, number, size) => {
      const consoles = featureAt(context, clusterId, 'guestConsoles');
      const guest = guestIn(await featureAt(context, clusterId, 'guests').guests(context, clusterId), number);
      return context.consoles.add(await consoles.openGuestConsole(context, clusterId, guest, size));
    },
  },
  openGuestScreen: {
    input: z.tuple([id, vmid]),
    permission: 'always',
    run: async (context, clusterId, number) => {
      const consoles = featureAt(context, clusterId, 'guestConsoles');
      const guest = guestIn(await featureAt(context, clusterId, 'guests').guests(context, clusterId), number);
      if (guest.kind !== 'vm')
        throw new Error(`${labelOf(guest)} is a container and has no graphical display. Open its console instead.`);
      const { command, password } = await consoles.openGuestScreen(context, clusterId, guest);
      return { id: context.screens.add(command), password };
    },
  },
  readScreen: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ screens }, screen) => screens.read(screen),
  },
  writeScreen: {
    input: z.tuple([id, base64]),
    permission: 'always',
    run: ({ screens }, screen, data) => screens.write(screen, data),
  },
  closeScreen: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ screens }, screen) => screens.close(screen),
  },
  beginUpload: {
    input: z.tuple([
      id,
      presentName,
      z.object({
        storage: storageId,
        name: z
          .string()
          .regex(
            /^[A-Za-z0-9][A-Za-z0-9._+-]{0,200}\.(?:iso|img|qcow2|raw|vmdk|tar(?:\.(?:gz|xz|zst|bz2))?)$/i,
            'is not a valid image name: it must end in .iso, .img, .qcow2, .raw, .vmdk or .tar.*, and contain no spaces',
          ),
        size: z.number().int().min(1).max(Number.MAX_SAFE_INTEGER),
        content: z.enum(['import', 'iso', 'vztmpl']).optional(),
      }),
    ]),
    permission: 'write-storage',
    run: async (context, clusterId, node, image) => {
      const { fleet, uploads } = context;
      const { storages } = await featureAt(context, clusterId, 'guestEditing').guestMaterial(context, clusterId, node);
      const storage = storages.find((one) => one.id === image.storage);
      if (storage === undefined) throw new Error(`${node} has no storage ${image.storage}.`);
      const { content = 'iso' } = image;
      const folder = content === 'iso' ? storage.isoFolder : storage.folders[content];
      if (image.size + RESERVE > storage.free)
        throw new Error(`The storage ${storage.id} on ${node} does not have enough free space for this file.`);
      return uploads.begin(sshOfNode(fleet, clusterId, node, node), folder, image);
    },
  },
  sendUpload: {
    input: z.tuple([id, base64]),
    permission: 'always',
    run: ({ uploads }, upload, data) => uploads.send(upload, data),
  },
  endUpload: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ uploads }, upload) => uploads.end(upload),
  },
} satisfies Partial<Calls>;
