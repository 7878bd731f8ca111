/** Makes the app's view from recorded observations, and checks it against the recorded tools. Pure. */
import { emptyClusters } from '../../electron/host/fleet/clusters.ts';
import { hostReportOf } from '../../electron/host/fleet/host-report.ts';
import { findFalseAlarms, findMistakes, type AppView } from './claims.ts';
import type { Phase, Recording } from './recording.ts';
import { parseReadings } from './tool-output.ts';

/** The same app sees the broken cluster and then the restored one. */
export function replayRecording({ broken, restored, type }: Recording): string[] {
  const fleet = emptyClusters();
  const play = ({ frames }: Phase): AppView => {
    let view: AppView = { clusters: [], hosts: [] };
    for (const { atMs, hosts, observations } of frames) {
      const reports = observations.map(({ hostId, isLive, observation }) => hostReportOf(hostId, observation, isLive));
      const clusters = fleet.update(reports, hosts, atMs);
      const connected = hosts.filter(({ connection }) => connection.kind === 'connected');
      view = { clusters, hosts: connected.map(({ id, name }) => ({ id, name, clusterId: fleet.clusterOf(id) })) };
    }
    return view;
  };
  const mistakes = broken === null ? null : findMistakes(type, parseReadings(broken.tools), play(broken));
  const alarms = findFalseAlarms(type, parseReadings(restored.tools), play(restored));
  return [
    ...(mistakes?.falseClaims ?? []),
    ...(mistakes?.omissions ?? []),
    ...alarms.map((alarm) => `after the fault: ${alarm}`),
  ];
}
