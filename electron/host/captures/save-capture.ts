/** Saves a live cluster as a capture, by running the capture script on each of its hosts. */
import { randomBytes } from 'node:crypto';
import { within } from '../../../agent/os/wait.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { CAPTURE_HEADER } from '../../../agent/core/intake/capture-format.ts';
import { reportName } from '../../../agent/core/support-report/collect.ts';
import { noMemberReachable } from '../fleet/clusters.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { RemoteHost } from '../fleet/remote-host.ts';
import { CAPTURE_VERSION, formatLastSections } from '../read-host/capture-file.ts';
import { formatCaptureScript } from './capture-script.ts';

/** On a node where everything hangs, each question takes its whole time limit. */
const SCRIPT_MS = 300_000;

async function runCapture({ connection, entry, ssh }: RemoteHost): Promise<string> {
  if (ssh === null) throw new Error('reason' in connection ? connection.reason : 'The app is not connected to it.');
  const running = ssh.exec('sh -s', Buffer.from(formatCaptureScript()));
  const { stderr, stdout } = await within(running, SCRIPT_MS, 'The capture script did not finish.');
  const [, mark, count] = /(=[0-9a-f]+=) done (\d+)\n$/.exec(stdout.slice(-80)) ?? [];
  if (mark === undefined) throw new Error(`The capture script failed. ${stderr.trim()}`);
  const sections = stdout.slice(0, stdout.lastIndexOf(`${mark} done`));
  return sections + formatLastSections(mark, { 'app/address': entry.address }, Number(count));
}

/** The findings also depend on which hosts the app could not reach. */
function describeFailure({ connection, entry, nodeName }: RemoteHost, reason: string): string {
  const mark = `=${randomBytes(12).toString('hex')}=`;
  const now = String(Math.floor(Date.now() / 1000));
  const sections = formatLastSections(mark, {
    'capture/hostname': (nodeName ?? entry.address).replace(/[^\w.:%-]|^[.%-]/g, '_'),
    'capture/start': now,
    'capture/end': now,
    'app/address': entry.address,
    [connection.kind === 'unreachable' ? 'app/unreachable' : 'app/not-connected']: reason,
  });
  return `${CAPTURE_HEADER} ${CAPTURE_VERSION} ${mark}\n${sections}`;
}

export async function saveCapture(fleet: Fleet, clusterId: string): Promise<{ fileName: string; text: string }> {
  const { members, name, simulated } = fleet.cluster(clusterId);
  if (simulated === true) throw new Error('A simulated cluster has no hosts on which the capture script could run.');
  const hosts = fleet
    .hosts()
    .filter((host) => host.clusterId === clusterId || members.some(({ hostId }) => hostId === host.id))
    .map(({ id }) => fleet.host(id));
  let failures = 0;
  const parts = await Promise.all(
    hosts.map((host) =>
      runCapture(host).catch((error: unknown) => {
        failures += 1;
        return describeFailure(host, messageOf(error));
      }),
    ),
  );
  if (failures === hosts.length) throw new Error(noMemberReachable(name));
  return {
    fileName: `${reportName(name, Date.now()).replace('ringmaster-report-', '')}.capture`,
    text: parts.join(''),
  };
}
