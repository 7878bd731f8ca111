/** The app's state for the recorded real clusters, for tests of the page. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { listFindings } from '../../agent/core/health/checks/answers.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { emptyClusters } from '../../electron/host/fleet/clusters.ts';
import { hostReportOf } from '../../electron/host/fleet/host-report.ts';
import { adoptedCluster } from '../../electron/host/read-host/adopted-cluster.ts';
import { toReading } from '../../electron/host/read-host/host-reading.ts';
import { withCapabilities } from '../e2e/invented-clusters.ts';
import type { ClusterType } from './cluster.ts';
import { loadRecordings, type Phase, type Recording } from './recording.ts';

const loaded = new Map<ClusterType, Recording[]>();

export function listRecordings(type: ClusterType): Recording[] {
  const recordings = loaded.get(type) ?? loadRecordings(join(import.meta.dirname, '../fixtures/broken-states'), type);
  loaded.set(type, recordings);
  return recordings;
}

/** The cluster after the last frame. */
export function viewOfPhase({ frames }: Phase): ClusterView | undefined {
  const fleet = emptyClusters();
  const states = frames.map(({ atMs, hosts, observations }) => {
    const reports = observations.map(({ hostId, isLive, observation }) => hostReportOf(hostId, observation, isLive));
    return fleet.update(reports, hosts, atMs);
  });
  const [state] = states.at(-1) ?? [];
  const asked = (frames.at(-1)?.observations ?? [])
    .filter(({ hostId }) => fleet.clusterOf(hostId) === state?.id)
    .map(({ hostId, isLive, observation }) => ({
      hostId,
      name: hostId,
      live: isLive,
      facts: toReading(observation),
    }));
  return state && withCapabilities({ ...state, adopted: adoptedCluster(asked, state.members) });
}

/** A healthy cluster in which the app was connected to all nodes. */
const findHealthyPhase = (type: ClusterType): Phase =>
  listRecordings(type).find(({ restored }) => restored.frames.at(-1)?.observations.length === 3)?.restored ??
  assert.fail(`no recording of ${type} has three hosts`);

export const findHealthyView = (type: ClusterType): ClusterView => viewOfPhase(findHealthyPhase(type)) ?? assert.fail();

const brokenViews = new Map<ClusterType, ClusterView[]>();

/** Each recorded fault, as the app sees it on its first connection. */
export function listBrokenViews(type: ClusterType): ClusterView[] {
  const views =
    brokenViews.get(type) ??
    listRecordings(type).flatMap(
      ({ broken }) => (broken && viewOfPhase({ ...broken, frames: broken.frames.slice(-1) })) ?? [],
    );
  brokenViews.set(type, views);
  return views;
}

/** The first recorded cluster in which this entry of the catalogue fails a check. */
export const findBrokenView = (type: ClusterType, fault: string): ClusterView =>
  listBrokenViews(type).find(({ health }) =>
    listFindings(health.checks, 'no').some((found) => found.fault === fault),
  ) ?? assert.fail(`no recording of ${type} has ${fault}`);
