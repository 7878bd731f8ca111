/** The changes that the desktop asks for, each on one guest of this node, as procedures with steps. */
import { findGuest, type GuestFile } from '../../guests/guest-files.ts';
import { moveAsAsked, startAsAsked, stopAsAsked } from '../../guests/ha/ha-aware.ts';
import type { MoveOrder } from '../../guests/migration/migrate-guest.ts';
import { nameOf, type GuestPorts } from '../../guests/start/start-guest.ts';
import { Procedure, type Watcher } from '../../procedure.ts';
import type { Node } from '../../node/node.ts';
import { backUpGuest, type BackupOrder } from './back-up-guest.ts';
import { changeGuestOptions, type OptionChange } from './change-options.ts';
import { createGuest, type NewGuest } from './create-guest.ts';
import { destroyGuest, type DestroyOrder } from './destroy-guest.ts';
import { restoreGuest, type RestoreOrder } from './restore-guest.ts';

export type GuestOrder =
  | { readonly kind: 'start' | 'shut-down' | 'stop'; readonly vmid: number; readonly by?: string | undefined }
  | { readonly kind: 'move'; readonly vmid: number; readonly move: MoveOrder }
  | { readonly kind: 'change'; readonly vmid: number; readonly change: OptionChange }
  | { readonly kind: 'back-up'; readonly vmid: number; readonly backup: BackupOrder }
  | { readonly kind: 'destroy'; readonly vmid: number; readonly destroy: DestroyOrder }
  | { readonly kind: 'create'; readonly guest: NewGuest }
  | { readonly kind: 'restore'; readonly restore: RestoreOrder };

/** Resolves to sentences for the person. Rejects with a sentence. */
export async function carryOut(
  self: Node,
  ports: GuestPorts,
  order: GuestOrder,
  watcher: Watcher,
): Promise<readonly string[]> {
  if (order.kind === 'create') return (await createGuest(self, ports, order.guest, watcher)).notes;
  if (order.kind === 'restore') return (await restoreGuest(self, ports, order.restore, watcher)).notes;
  const guest = await ownGuest(ports, order.vmid);
  const run = (verb: string, title: string, work: Work): Promise<readonly string[]> => {
    const task = { kind: `${order.kind}-guest`, title: `${title} ${nameOf(guest)}` };
    const by = 'by' in order ? order.by : undefined;
    return self.tasks.record({ ...task, by }, watcher, (watched) => oneStep(guest, verb, task.title, watched, work));
  };
  switch (order.kind) {
    case 'start':
      return run('start', 'Start', () => startAsAsked(ports, guest));
    case 'shut-down':
      return run('shutdown', 'Shut down', () => stopAsAsked(ports, guest, { signal: watcher.signal }));
    case 'stop':
      return run('stop', 'Stop', () => stopAsAsked(ports, guest, { atOnce: true }));
    case 'move':
      await moveAsAsked(ports, guest, order.move, watcher);
      return [];
    case 'change':
      return changeGuestOptions(self, ports, guest, order.change, watcher);
    case 'destroy':
      await destroyGuest(self, ports, guest, order.destroy, watcher);
      return [];
    case 'back-up': {
      const { path } = await backUpGuest(self, ports, guest, order.backup, watcher);
      return [`The backup is ${path}`];
    }
  }
}

async function ownGuest({ node, tree }: GuestPorts, vmid: number): Promise<GuestFile> {
  const guest = await findGuest(tree, vmid);
  if (guest === null) throw new Error(`there is no guest ${vmid} any more`);
  if (guest.node !== node) throw new Error(`guest ${vmid} is on ${guest.node} now: try again`);
  return guest;
}

type Work = () => Promise<readonly string[] | void>;

/** `verb`: of qm and pct. */
async function oneStep(
  guest: GuestFile,
  verb: string,
  title: string,
  watcher: Watcher,
  work: Work,
): Promise<readonly string[]> {
  const command = `${guest.kind === 'vm' ? 'qm' : 'pct'} ${verb} ${guest.vmid}`;
  const procedure = new Procedure([{ id: verb, title, command }], watcher);
  return procedure.step(verb, async (say) => {
    const notes = (await work()) ?? [];
    for (const note of notes) say(note);
    return notes;
  });
}
