/** The last step of each operation that can stop workloads: waits until those that should run are running, or names the others. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Assessment } from '../../../agent/core/health/cluster/assess.ts';
import {
  describeMissing,
  findMissingWorkloads,
  hasWorkloads,
  keepStoppedSince,
  type ConfiguredGuest,
  type MissingWorkloads,
} from '../../../agent/core/health/missing-workloads.ts';
import { isProxmox } from '../../../agent/core/health/observation/host-state.ts';
import { fullSentence } from '../../../agent/core/procedure.ts';
import type { WorkloadCheck } from '../operations.ts';
import type { DriverContext } from './driver.ts';
import { driverOf } from './pick-driver.ts';
import { assessAgain, assessLastSeen } from './repair/collect-evidence.ts';

export interface WorkloadReader {
  /** From what the app has last seen. It takes no time, so it cannot delay an urgent operation. */
  recall(): Assessment | null;
  assess(): Promise<Assessment>;
  listGuests(): Promise<readonly ConfiguredGuest[] | null>;
}

const WAITS = {
  /** Pacemaker elects a DC, fences the missing nodes, and then starts its resources. */
  pacemakerMs: 120_000,
  /** The lock of a former HA manager takes 120 s to expire, and the new one waits 60 s before it fences. */
  proxmoxMs: 210_000,
  /** The app may have to connect to the nodes again. */
  unreadMs: 30_000,
  pollMs: 2000,
};

export function checkWorkloads(reader: WorkloadReader, restores: boolean, waits = WAITS): WorkloadCheck {
  const before = reader.recall();
  const limitMs = before !== null && isProxmox(before.primary.observation) ? waits.proxmoxMs : waits.pacemakerMs;
  const listedBefore = restores ? reader.listGuests().catch(() => null) : Promise.resolve(null);
  const read = async (): Promise<MissingWorkloads[]> => {
    const guestsBefore = await listedBefore;
    // The guests come first, so that one which starts in between is seen running.
    const guests = await reader.listGuests().catch((error: unknown) => ({ error }));
    const now = await reader.assess();
    if (!now.primary.isLive) throw new Error('No node is responding.');
    if (guests === null || !('error' in guests))
      return findMissingWorkloads({ before, now, guests, guestsBefore, restores });
    const missing = findMissingWorkloads({ before, now, guests: null, restores });
    if (restores && missing.length === 0) throw guests.error;
    return missing;
  };
  return {
    isNeeded: () => restores || [before, reader.recall()].some((seen) => seen !== null && hasWorkloads(seen)),
    async wait(signal, onWaiting) {
      const startedMs = performance.now();
      // The nodes are read at different times, so one reading may miss a workload that is moving.
      for (let wasFinal = false; ; await sleep(waits.pollMs, undefined, { ref: false })) {
        const waitedMs = performance.now() - startedMs;
        try {
          const missing = await read();
          if (missing.length === 0) return null;
          const isFinal = missing.every(({ isPending }) => !isPending);
          if ((isFinal && wasFinal) || waitedMs >= limitMs || signal.aborted) return describeMissing(missing);
          wasFinal = isFinal;
          onWaiting(describeMissing(missing));
        } catch (error) {
          if (waitedMs >= waits.unreadMs || signal.aborted)
            return `It is unknown whether the workloads are running. ${fullSentence(error)} Check the connections to the nodes, and then the Health panel.`;
        }
      }
    },
    describeStopped() {
      const now = reader.recall();
      if (before === null || now === null) return null;
      const stopped = keepStoppedSince(before, findMissingWorkloads({ before, now, guests: null, restores }));
      return stopped.length === 0 ? null : describeMissing(stopped);
    },
  };
}

export function openWorkloadReader(context: DriverContext, firstId: string): WorkloadReader {
  const { fleet } = context;
  const hostIds = fleet.hosts().flatMap(({ clusterId, id }) => (clusterId === firstId ? id : []));
  // A cluster gets another id with another name.
  const findId = (): string => {
    const ids = fleet.hosts().flatMap(({ clusterId, id }) => (hostIds.includes(id) && clusterId) || []);
    return ids.includes(firstId) ? firstId : (ids[0] ?? firstId);
  };
  return {
    recall: () => assessLastSeen(fleet, findId()),
    assess: () => assessAgain(fleet, findId()),
    listGuests: async () => (await driverOf(fleet.cluster(findId())).configuredGuests?.(context, findId())) ?? null,
  };
}
