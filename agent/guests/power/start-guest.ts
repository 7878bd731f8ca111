/** Starts a guest of this node, and makes sure that no other node runs it. */
import { toBase64 } from '../../node/tree/tree-files.ts';
import { messageOf } from '../../core/result.ts';
import { refuseUsedBases, volumesOf } from '../clone/base-images.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { isOn } from '../../core/guests/conf/properties.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { nameOf } from '../guest-files.ts';
import type { RunOptions } from '../guest-runner.ts';
import { allPublished, publishGuests, runningElsewhere, runningSince, withGuest } from '../reports/published-guests.ts';
import { withNfsCause } from '../storages/nfs.ts';
import { type GuestPorts, whyReadOnly } from '../guest-ports.ts';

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
  const entry = runningSince(clock.now(), guest.kind === 'vm' ? guest.text : null);
  const entered = await publishGuests(tree, node, withGuest(guest.vmid, entry), [file]);
  if (!entered) throw new Error(`${guest.path} was just changed or moved: try again`);
  try {
    const notes = await runner.start(guest, options);
    log('notice', `${nameOf(guest)} was started`);
    return notes;
  } catch (thrown) {
    const error = await withNfsCause(ports, thrown, guest.kind === 'vm' ? 'images' : 'rootdir');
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
