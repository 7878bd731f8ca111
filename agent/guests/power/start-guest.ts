/** Starts a guest of this node, and makes sure that no other node runs it. */
import type { AsksNode } from '../../os/layout.ts';
import { toBase64 } from '../../node/tree/tree-files.ts';
import type { Clock, TreeAccess } from '../../node/node.ts';
import type { Peers } from '../../node/peers/peers.ts';
import type { TaskLog } from '../../node/task-log/record-task.ts';
import { err, messageOf, ok, type Result } from '../../result.ts';
import { refuseUsedBases, volumesOf } from '../clone/base-images.ts';
import { isOn } from '../conf/properties.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import type { GuestFile, GuestKind } from '../guest-files.ts';
import type { GuestRunner, RunOptions } from '../guest-runner.ts';
import { allPublished, publishGuests, type PublishedGuest, type PublishedGuests } from '../reports/published-guests.ts';

export interface GuestPorts extends AsksNode {
  readonly tree: TreeAccess;
  readonly clock: Clock;
  readonly runners: Readonly<Record<GuestKind, GuestRunner>>;
  /** Names of the nodes in the ring. */
  present(): ReadonlySet<string>;
  readonly peers: Peers;
  /** The folder for sockets and the like, gone after a restart of the machine. */
  readonly run: string;
  /** The folder of the journals of migrations, which survives a restart. */
  readonly journals: string;
  readonly tasks: TaskLog;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
}

/** The name of a guest in messages, as Proxmox VE writes it. */
export const nameOf = ({ kind, vmid }: Pick<GuestFile, 'kind' | 'vmid'>): string =>
  `${kind === 'vm' ? 'VM' : 'CT'} ${vmid}`;

export const toolOf = ({ kind }: Pick<GuestFile, 'kind'>): string => (kind === 'vm' ? 'qm' : 'pct');

export interface StartOptions extends RunOptions {
  /** Start the guest although a node that is away may run it. The person takes the responsibility. */
  readonly skipLock?: boolean;
}

/** Resolves to sentences about settings that have no effect here. Rejects with a sentence. */
export async function startGuest(
  ports: GuestPorts,
  guest: HeldGuest,
  options: StartOptions = {},
): Promise<readonly string[]> {
  const { clock, log, node, runners, tree } = ports;
  const runner = runners[guest.kind];
  const missing = runner.whyNot();
  if (missing !== null) throw new Error(missing);
  const present = (await runner.list()).find(({ vmid }) => vmid === guest.vmid);
  if (present !== undefined && present.state !== 'off') throw new Error(`${nameOf(guest)} already running`);
  const refusal = await whyNotStart(ports, guest, options);
  if (refusal !== null) throw new Error(refusal);
  await refuseUsedBases(ports, volumesOf(guest), `start ${nameOf(guest)}`);
  const file = { path: guest.path, contents: toBase64(guest.text) };
  const entered = await publishGuests(tree, node, withGuest(guest.vmid, { state: 'running', sinceMs: clock.now() }), [
    file,
  ]);
  if (!entered) throw new Error(`${guest.path} was changed or moved at this moment: try again`);
  try {
    const notes = await runner.start(guest, options);
    log('notice', `${nameOf(guest)} was started`);
    return notes;
  } catch (error) {
    const detail = messageOf(error);
    await publishGuests(tree, node, withGuest(guest.vmid, { state: 'failed', sinceMs: clock.now(), detail }));
    log('error', `${nameOf(guest)} did not start: ${detail}`);
    throw error;
  }
}

async function whyNotStart(
  ports: GuestPorts,
  guest: GuestFile,
  { skipLock = false }: StartOptions,
): Promise<string | null> {
  const { node, present, tree } = ports;
  const { options } = guest.conf;
  if (isOn(options.get('template')))
    return `you can't start a ${guest.kind === 'vm' ? 'vm' : 'container'} if it's a template`;
  const readOnly = await whyReadOnly(tree);
  if (readOnly !== null) return readOnly;
  const elsewhere = runningElsewhere(await allPublished(tree), node, guest.vmid, present());
  return elsewhere.ok || (skipLock && !elsewhere.error.isPresent) ? null : elsewhere.error.reason;
}

/** Says in Proxmox VE's words why nothing can be written to the tree now; null when it can. */
export async function whyReadOnly(tree: Pick<TreeAccess, 'status'>): Promise<string | null> {
  const status = await tree.status();
  if (status === null) return 'pmxcfs does not run';
  return status.writability.kind === 'writable'
    ? null
    : `cluster not ready - no quorum? (${status.writability.reason})`;
}

/** Rejects with a sentence while the tree is read-only. Call it first, because everything after it would have to be undone. */
export async function needWrites(tree: Pick<TreeAccess, 'status'>): Promise<void> {
  const reason = await whyReadOnly(tree);
  if (reason !== null) throw new Error(reason);
}

/** Tells whether another node has reported that it runs the guest, and has not reported its end. Pure. */
export function runningElsewhere(
  published: ReadonlyMap<string, PublishedGuests>,
  self: string,
  vmid: number,
  present: ReadonlySet<string>,
): Result<null, { readonly isPresent: boolean; readonly reason: string }> {
  const [other] = [...published].find(([node, { guests }]) => node !== self && guests[vmid]?.state === 'running') ?? [];
  if (other === undefined) return ok(null);
  return err(
    present.has(other)
      ? { isPresent: true, reason: `guest ${vmid} still runs on ${other}, which ends it now: try again in a moment` }
      : {
          isPresent: false,
          reason:
            `guest ${vmid} ran on ${other}, which is not in the ring and may still run it. ` +
            `Make sure that ${other} is switched off, then start the guest with --skiplock`,
        },
  );
}

/** Makes the change for `publishGuests` that sets the guest's entry, or removes it with null. */
export const withGuest =
  (vmid: number, entry: PublishedGuest | null) =>
  (present: PublishedGuests): PublishedGuests => {
    const guests = Object.fromEntries(Object.entries(present.guests).filter(([key]) => key !== String(vmid)));
    return { ...present, guests: entry === null ? guests : { ...guests, [vmid]: entry } };
  };
