/**
 * Checks a request for a guest against the state of Proxmox VE. For a guest of HA, `qm` and `pct` only queue a request, and end
 * with 0 (vm_start, vm_shutdown and migrate_vm in src/PVE/API2/Qemu.pm of qemu-server). Pure.
 */
import * as z from 'zod';
import { whyNotMigrated } from '../../../../agent/core/health/cluster/ha-placement.ts';
import type { ProxmoxRequest } from './guests.ts';
import { failed, MIGRATION_MS, queued, SEEN, START_STOP_MS, working, type Progress } from '../adopted/until-seen.ts';
import { sanitized } from '../../agent/received.ts';
import type { GuestView } from '../../api.ts';
import { guestGone } from '../guest-operation.ts';
import { HA_IS_DISARMED, HA_QUEUED } from '../adopted/maintenance-mode.ts';
import type { ProxmoxState } from './state.ts';
import { isMigrating, serviceOfGuest, type Service } from './ha-status.ts';
import { HA_RECOVERS, haFences, haGaveUp } from './ha-view.ts';

/** pvestatd reports the guests of its node every 10 s. */
const REPORTED_MS = 60_000;

/** Why the request would not be carried out, or not last; null when nothing speaks against it. */
export function whyRefused({ ha }: ProxmoxState, vmid: number, request: ProxmoxRequest): string | null {
  const service = serviceOfGuest(ha, vmid);
  if (service === undefined) return null;
  if (service.state === 'error') return haGaveUp(service.sid);
  // A start would wait, and surprise whoever resumes HA. The manager forgets the other requests.
  if (ha.isDisarmed && request.kind !== 'reboot' && request.kind !== 'resume') return HA_IS_DISARMED;
  return request.kind === 'move' ? whyNotMigrated(ha, service, request.target) : null;
}

const isAtWork = ({ state }: GuestView): boolean => state === 'running' || state === 'paused';

/** pvestatd's report may be 10 s old, which makes a boot seem that much later. */
const STALE_MS = 15_000;

/** `before`: the guest when the order was given, at the time `beforeS`. Give the returned function each later state, in order. */
export function progressOf(before: GuestView, request: ProxmoxRequest, beforeS = 0): (state: ProxmoxState) => Progress {
  let hasMigrated = false;
  return ({ guests, ha, time }) => {
    const guest = guests.find(({ vmid }) => vmid === before.vmid);
    if (guest === undefined) return failed(guestGone(before.vmid));
    const service = serviceOfGuest(ha, guest.vmid);
    hasMigrated ||= service !== undefined && isMigrating(service);
    const ofHa = service === undefined ? null : haProgress(service, request, hasMigrated);
    if (ofHa !== null) return ofHa.kind === 'queued' && ha.isDisarmed ? failed(HA_IS_DISARMED) : ofHa;
    const mustRun = service === undefined ? isAtWork(before) : service.wanted === 'started';
    const upMs = guest.upMs ?? Infinity;
    const formerMs = before.upMs ?? 0;
    const hasBooted = upMs < formerMs || upMs < formerMs + (time - beforeS) * 1000 - STALE_MS;
    if (request.kind === 'reboot' && !hasBooted)
      return working('Proxmox VE has not reported the reboot yet.', REPORTED_MS);
    const isShown =
      request.kind === 'move'
        ? guest.node === request.target && isAtWork(guest) === mustRun
        : guest.state === (request.kind === 'stop' || request.kind === 'shut-down' ? 'off' : 'running');
    if (isShown && guest.state !== 'unknown') return SEEN;
    return working(guest.detail ?? `Proxmox VE shows the guest as ${guest.state} on ${guest.node}.`, REPORTED_MS);
  };
}

/** Null when HA has done its part. */
function haProgress(service: Service, request: ProxmoxRequest, hasMigrated: boolean): Progress | null {
  const { sid, state, verbose } = service;
  const node = service.node ?? '';
  if (state === 'error') return failed(haGaveUp(sid));
  // These two do not pass through HA.
  if (request.kind === 'reboot' || request.kind === 'resume') return null;
  if (state === 'fence') return working(haFences(node), START_STOP_MS);
  if (state === 'recovery') return working(HA_RECOVERS, START_STOP_MS);
  if (isMigrating(service)) return working(`HA is migrating the guest from ${node}.`, MIGRATION_MS);
  const isStarting = state === 'request_start' || (state === 'started' && verbose === 'starting');
  const starts = working(`HA is starting the guest on ${node}.`, START_STOP_MS);
  const stops = working(`HA is stopping the guest on ${node}.`, START_STOP_MS);
  const waits = queued(HA_QUEUED);
  if (request.kind === 'start') return isStarting ? starts : verbose === 'started' ? null : waits;
  if (request.kind !== 'move') return state === 'request_stop' ? stops : state === 'stopped' ? null : waits;
  if (node !== request.target)
    return hasMigrated
      ? failed(`The guest is on ${node}: the migration failed, or HA has moved the guest again.`)
      : waits;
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
  return newest === undefined ? null : `Its task on ${newest.node} failed: ${newest.status ?? ''}`;
}
