/**
 * Checks a request for a guest against the state of Proxmox VE. For a guest of HA, `qm` and `pct` only queue a request, and end
 * with 0 (vm_start, vm_shutdown and migrate_vm in src/PVE/API2/Qemu.pm of qemu-server). Pure.
 */
import { z } from 'zod';
import type { ProxmoxRequest } from './guests.ts';
import { failed, MIGRATION_MS, queued, SEEN, START_STOP_MS, working, type Progress } from '../until-seen.ts';
import { sanitized } from '../../../agent/received.ts';
import type { GuestView } from '../../../api.ts';
import { whyNotMigrated } from './ha-rules.ts';
import type { ProxmoxState } from './state.ts';
import { isMigrating, serviceOfGuest, type Service } from './ha-status.ts';
import { words } from '../../../../words/index.ts';

/** pvestatd reports the guests of its node every 10 s. */
const REPORTED_MS = 60_000;

/** Why the request would not be carried out, or not last; null when nothing speaks against it. */
export function whyRefused({ ha }: ProxmoxState, vmid: number, request: ProxmoxRequest): string | null {
  const service = serviceOfGuest(ha, vmid);
  if (service === undefined) return null;
  if (service.state === 'error') return words.haGaveUp(service.sid);
  // A start would wait, and surprise whoever resumes HA. The manager forgets the other requests.
  if (ha.isDisarmed) return words.haInMaintenanceMode;
  return request.kind === 'move' ? whyNotMigrated(ha, service, request.target) : null;
}

const isAtWork = ({ state }: GuestView): boolean => state === 'running' || state === 'paused';

/** `before`: the guest when the order was given. Give the returned function each later state, in order. */
export function progressOf(before: GuestView, request: ProxmoxRequest): (state: ProxmoxState) => Progress {
  let hasMigrated = false;
  return ({ guests, ha }) => {
    const guest = guests.find(({ vmid }) => vmid === before.vmid);
    if (guest === undefined) return failed(words.guestGone(before.vmid));
    const service = serviceOfGuest(ha, guest.vmid);
    hasMigrated ||= service !== undefined && isMigrating(service);
    const ofHa = service === undefined ? null : haProgress(service, request, hasMigrated);
    if (ofHa !== null) return ofHa.kind === 'queued' && ha.isDisarmed ? failed(words.haInMaintenanceMode) : ofHa;
    const mustRun = service === undefined ? isAtWork(before) : service.wanted === 'started';
    const isShown =
      request.kind === 'move'
        ? guest.node === request.target && isAtWork(guest) === mustRun
        : guest.state === (request.kind === 'start' ? 'running' : 'off');
    if (isShown && guest.state !== 'unknown') return SEEN;
    return working(guest.detail ?? words.proxmoxShows(guest.state, guest.node), REPORTED_MS);
  };
}

/** Null when HA has done its part. */
function haProgress(service: Service, request: ProxmoxRequest, hasMigrated: boolean): Progress | null {
  const { sid, state, verbose } = service;
  const node = service.node ?? '';
  if (state === 'error') return failed(words.haGaveUp(sid));
  if (state === 'fence') return working(words.haFences(node), START_STOP_MS);
  if (state === 'recovery') return working(words.haRecovers, START_STOP_MS);
  if (isMigrating(service)) return working(words.haMigratesFrom(node), MIGRATION_MS);
  const isStarting = state === 'request_start' || (state === 'started' && verbose === 'starting');
  const starts = working(words.haStartsOn(node), START_STOP_MS);
  const stops = working(words.haStopsOn(node), START_STOP_MS);
  const waits = queued(words.haQueued);
  if (request.kind === 'start') return isStarting ? starts : verbose === 'started' ? null : waits;
  if (request.kind !== 'move') return state === 'request_stop' ? stops : state === 'stopped' ? null : waits;
  if (node !== request.target) return hasMigrated ? failed(words.haLeftItOn(node)) : waits;
  return isStarting ? starts : null;
}

/** GET /cluster/tasks. `status` is "OK", "WARNINGS: 1" or the error; a running task has none (src/PVE/UPID.pm of pve-common). */
const task = z.looseObject({
  id: z.coerce.string().optional(),
  node: z.string(),
  starttime: z.coerce.number(),
  status: z.string().optional(),
});

/** The error of the guest's newest task that failed since `time`; null without one. HA itself tells no reason. */
export function taskError(printed: string, vmid: number, time: number): string | null {
  const [newest] = z
    .array(task)
    .parse(sanitized(JSON.parse(printed)))
    .filter(
      ({ id, starttime, status = 'OK' }) => id === `${vmid}` && starttime >= time && !/^(?:OK$|WARNINGS)/.test(status),
    )
    .sort((a, b) => b.starttime - a.starttime);
  return newest === undefined ? null : words.taskFailed(newest.node, newest.status ?? '');
}
