/** Checks in advance whether this node could take over each HA guest. The forecast of a failure reads the result. */
import { uptime } from 'node:os';
import { join } from 'node:path';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { formatGuestSupport, GUEST_SUPPORT_NAME } from '../../core/guests/reports/guest-support.ts';
import type { GuestLack, GuestSupport } from '../../core/health/observation/node-needs.ts';
import { CONFIGURATION_FILE } from '../../core/pacemaker/read-cib.ts';
import type { VmSupport } from '../../core/tool-output/vm-support.ts';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import { guestFiles, storagesOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { isOfGuests } from '../guests.ts';
import { findLacks, missingPackages } from '../needs/needs.ts';
import { ownSupport } from '../vm/node-support.ts';
import { haGuests } from './ha-guests.ts';
import { canRunOn } from './where-it-can-run.ts';

/** The question for the machine types starts QEMU twice, and its answer changes only with the packages. */
const VM_SUPPORT_MS = 600_000;
const EVERY_MS = 30_000;
/** Each guest costs a read of its file, so a large cluster is checked less often. */
const MS_PER_GUEST = 200;
const LONGEST_MS = 80_000;

function memoryOf({ conf, kind }: GuestFile): number {
  const settings = kind === 'vm' ? vmSettings(conf) : containerSettings(conf);
  return settings.ok ? settings.value.memory * 2 ** 20 : 0;
}

async function checkGuests(
  { node, tree }: GuestPorts,
  vmids: ReadonlySet<number>,
  support: () => Promise<VmSupport>,
): Promise<GuestSupport> {
  const guests = (await guestFiles(tree, null)).filter(({ vmid }) => vmids.has(vmid));
  const storages = await storagesOf(tree);
  const findPlainLack = (guest: GuestFile): GuestLack | null => {
    const possible = canRunOn(guest, storages, node);
    if (!possible.ok) return { kind: 'storage', reason: possible.error };
    const packages = missingPackages(guest, storages);
    return packages.length === 0 ? null : { kind: 'package', reason: `it lacks the packages ${packages.join(', ')}` };
  };
  const plain = new Map(guests.map((guest) => [guest, findPlainLack(guest)]));
  const open = guests.filter((guest) => plain.get(guest) === null);
  const lacks = await findLacks(open, storages, support);
  return Object.fromEntries(
    guests.map((guest) => [
      `${guest.kind === 'vm' ? 'vm' : 'ct'}:${guest.vmid}`,
      { lack: plain.get(guest) ?? lacks.get(guest) ?? null, memory: memoryOf(guest) },
    ]),
  );
}

/** `look` is to be called every few seconds, and `noteChange` with each path that has changed in /etc/pve. */
export function reportGuestSupport(ports: GuestPorts) {
  const { clock, run } = ports;
  const file = join(run, GUEST_SUPPORT_NAME);
  let cib: Buffer | null = null;
  let vmids = new Set<number>();
  let checkedMs = -Infinity;
  let hasChanged = false;
  let kept: { readonly atMs: number; readonly support: VmSupport } | undefined;

  async function support(): Promise<VmSupport> {
    if (kept === undefined || clock.monotonic() - kept.atMs > VM_SUPPORT_MS)
      kept = { atMs: clock.monotonic(), support: await ownSupport() };
    return kept.support;
  }

  async function look(): Promise<void> {
    const present = readFileOrNull(CONFIGURATION_FILE);
    if (present === null || cib?.equals(present) !== true) {
      cib = present;
      const known = vmids;
      vmids = new Set(present === null ? [] : haGuests().map(({ vmid }) => vmid));
      if ([...vmids].some((vmid) => !known.has(vmid))) checkedMs = -Infinity;
    }
    const everyMs = Math.min(LONGEST_MS, Math.max(EVERY_MS, vmids.size * MS_PER_GUEST));
    const isDue = clock.monotonic() - checkedMs >= (hasChanged ? everyMs / 4 : everyMs);
    if (vmids.size === 0 || !isDue || (await ports.tree.status()) === null) return;
    [checkedMs, hasChanged] = [clock.monotonic(), false];
    const guests = await checkGuests(ports, vmids, support);
    // A dead server makes the check as long as its interval.
    checkedMs = clock.monotonic();
    // The administrator is about to install something.
    if (Object.values(guests).some(({ lack }) => lack?.kind === 'machine')) kept = undefined;
    replaceFile(file, formatGuestSupport(guests, uptime()), 0o600);
  }

  function noteChange(path: string): void {
    hasChanged ||= path === '' || path === 'storage.cfg' || isOfGuests(path);
  }

  return { look, noteChange };
}
