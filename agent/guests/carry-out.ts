/** The changes that the desktop asks for, each on one guest of this node, as procedures with steps. */
import type { Watcher } from '../core/procedure.ts';
import type { Node } from '../node/node.ts';
import type { GuestFile } from '../core/guests/conf/guest-file.ts';
import { findGuest } from './guest-files.ts';
import { migrateHaAware } from './ha/ha-aware.ts';
import type { MigrationRequest } from './migration/migrate-guest.ts';
import type { GuestPorts } from './guest-ports.ts';
import { backUpGuest, type BackupRequest } from './backup/back-up-guest.ts';
import { changeGuestOptions, type OptionChange } from './options/change-options.ts';
import { cloneGuest, type CloneRequest } from './clone/clone-guest.ts';
import { createGuest, type NewGuest } from './create/create-guest.ts';
import { deleteSnapshot, type DeleteSnapshotRequest } from './snapshots/delete-snapshot.ts';
import { destroyGuest, type DestroyRequest } from './deletion/destroy-guest.ts';
import { importDisk, type ImportRequest } from './disks/import-disk.ts';
import { makeTemplate } from './clone/make-template.ts';
import { powerGuest } from './power/power-guest.ts';
import { resizeDisk, type ResizeRequest } from './disks/resize-disk.ts';
import { restoreGuest, type RestoreRequest } from './restore/restore-guest.ts';
import { rollBackGuest, type RollbackRequest } from './snapshots/roll-back-guest.ts';
import { takeSnapshot, type SnapshotRequest } from './snapshots/take-snapshot.ts';
import { transferFile, type TransferRequest } from './container/transfer-file.ts';
import { updateCloudInit } from './cloud-init/update-cloud-init.ts';

export type GuestRequest =
  | { readonly kind: 'start' | 'shut-down' | 'stop'; readonly vmid: number; readonly by?: string | undefined }
  | { readonly kind: 'move'; readonly vmid: number; readonly move: MigrationRequest }
  | { readonly kind: 'change'; readonly vmid: number; readonly change: OptionChange }
  | { readonly kind: 'back-up'; readonly vmid: number; readonly backup: BackupRequest }
  | { readonly kind: 'destroy'; readonly vmid: number; readonly destroy: DestroyRequest }
  | { readonly kind: 'create'; readonly guest: NewGuest }
  | { readonly kind: 'restore'; readonly restore: RestoreRequest }
  | { readonly kind: 'template' | 'update-cloud-init'; readonly vmid: number; readonly by?: string | undefined }
  | { readonly kind: 'clone'; readonly vmid: number; readonly clone: CloneRequest }
  | { readonly kind: 'import-disk'; readonly vmid: number; readonly disk: ImportRequest }
  | { readonly kind: 'resize'; readonly vmid: number; readonly resize: ResizeRequest }
  | { readonly kind: 'snapshot'; readonly vmid: number; readonly snapshot: SnapshotRequest }
  | { readonly kind: 'rollback'; readonly vmid: number; readonly snapshot: RollbackRequest }
  | { readonly kind: 'delete-snapshot'; readonly vmid: number; readonly snapshot: DeleteSnapshotRequest }
  | { readonly kind: 'reboot' | 'resume'; readonly vmid: number; readonly by?: string | undefined }
  | { readonly kind: 'push' | 'pull'; readonly vmid: number; readonly file: TransferRequest };

/** A newer app may send a kind that this agent does not know. */
const KINDS: Readonly<Record<GuestRequest['kind'], true>> = {
  start: true,
  'shut-down': true,
  stop: true,
  reboot: true,
  resume: true,
  move: true,
  change: true,
  'back-up': true,
  destroy: true,
  create: true,
  restore: true,
  template: true,
  'update-cloud-init': true,
  clone: true,
  'import-disk': true,
  resize: true,
  snapshot: true,
  rollback: true,
  'delete-snapshot': true,
  push: true,
  pull: true,
};

/** Resolves to sentences for the person. Rejects with a sentence. */
export async function carryOut(
  self: Node,
  ports: GuestPorts,
  request: GuestRequest,
  watcher: Watcher,
): Promise<readonly string[]> {
  if (!Object.hasOwn(KINDS, request.kind))
    throw new Error(`the agent on ${ports.node} does not support the request "${request.kind}": upgrade the agent`);
  if (request.kind === 'create') return (await createGuest(self, ports, request.guest, watcher)).notes;
  if (request.kind === 'restore') return (await restoreGuest(self, ports, request.restore, watcher)).notes;
  const guest = await ownGuest(ports, request.vmid);
  switch (request.kind) {
    case 'start':
    case 'stop':
    case 'reboot':
    case 'resume':
      return powerGuest(ports, guest, { operation: request.kind, by: request.by }, watcher);
    case 'shut-down':
      return powerGuest(ports, guest, { operation: 'shutdown', by: request.by }, watcher);
    case 'move':
      await migrateHaAware(ports, guest, request.move, watcher);
      return [];
    case 'change':
      return changeGuestOptions(self, ports, guest, request.change, watcher);
    case 'destroy':
      await destroyGuest(ports, guest, request.destroy, watcher);
      return [];
    case 'back-up': {
      const { path } = await backUpGuest(ports, guest, request.backup, watcher);
      return [`The backup is ${path}`];
    }
    case 'template':
      await makeTemplate(self, ports, guest, request, watcher);
      return [];
    case 'update-cloud-init':
      return updateCloudInit(self, ports, guest, request, watcher);
    case 'clone':
      return (await cloneGuest(self, ports, guest, request.clone, watcher)).notes;
    case 'import-disk':
      return [await importDisk(self, ports, guest, request.disk, watcher)];
    case 'resize':
      await resizeDisk(ports, guest, request.resize, watcher);
      return [];
    case 'snapshot':
      return takeSnapshot(self, ports, guest, request.snapshot, watcher);
    case 'rollback':
      return rollBackGuest(self, ports, guest, request.snapshot, watcher);
    case 'delete-snapshot':
      await deleteSnapshot(self, ports, guest, request.snapshot, watcher);
      return [];
    case 'push':
    case 'pull':
      await transferFile(ports, guest, request.kind, request.file, watcher);
      return [];
  }
}

async function ownGuest({ node, tree }: GuestPorts, vmid: number): Promise<GuestFile> {
  const guest = await findGuest(tree, vmid);
  if (guest === null) throw new Error(`guest ${vmid} no longer exists`);
  if (guest.node !== node) throw new Error(`guest ${vmid} is on ${guest.node} now: try again`);
  return guest;
}
