/** The exchange with a QDevice server that has no SSH. The app keeps nothing: the key on a node shows which request an answer belongs to. */
import { err, ok, type Result } from '../../../agent/core/result.ts';
import { readAnswer, type QDeviceAnswer } from '../../../agent/os/qdevice-answer.ts';
import { formatRequestScript, formatServerCommand, QDEVICE_KEY_SHELL } from '../../../agent/os/qdevice-host.ts';
import { within } from '../../../agent/os/wait.ts';
import type { QDeviceServer } from '../api.ts';
import { noMemberReachable } from '../fleet/clusters.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { notConnected, type RemoteHost } from '../fleet/remote-host.ts';
import type { DriverContext } from './driver.ts';

const SCRIPT_MS = 60_000;

async function runOn({ entry, ssh }: RemoteHost, script: string): Promise<string> {
  if (ssh === null) throw new Error(notConnected(entry.name));
  const { code, stderr, stdout } = await within(ssh.exec(script), SCRIPT_MS, `${entry.name} is not responding.`);
  if (code !== 0) throw new Error(`${entry.name}: ${stderr.trim() || `exit code ${code}`}`);
  return stdout.trim();
}

/** In the order of corosync.conf, so that the same node makes the request each time. */
const listMembers = (fleet: Fleet, clusterId: string): RemoteHost[] =>
  fleet
    .cluster(clusterId)
    .members.flatMap(({ hostId }) => (hostId === null || fleet.host(hostId).ssh === null ? [] : fleet.host(hostId)));

export async function requestQDevice({ fleet }: DriverContext, clusterId: string): Promise<string> {
  const { engine, name, simulated } = fleet.cluster(clusterId);
  if (simulated === true) throw new Error('The demo has no server outside the app. Choose one of its hosts.');
  const [member] = listMembers(fleet, clusterId);
  if (member === undefined) throw new Error(noMemberReachable(name));
  return formatServerCommand(engine, name, await runOn(member, formatRequestScript(engine, name)));
}

/** Checks the output of the server, and finds the node that has its key. Changes nothing. */
export async function findRequester(
  fleet: Fleet,
  clusterId: string,
  text: string,
): Promise<Result<{ readonly member: RemoteHost; readonly answer: QDeviceAnswer }, string>> {
  const { engine, name } = fleet.cluster(clusterId);
  const members = listMembers(fleet, clusterId);
  const keys = await Promise.all(members.map((host) => runOn(host, `${QDEVICE_KEY_SHELL}\nprint_qdevice_public_key`)));
  const read = readAnswer(text, { engine, clusterName: name }, keys);
  if (!read.ok) return read;
  const member = members[keys.indexOf(read.value.publicKey)];
  return member === undefined ? err(noMemberReachable(name)) : ok({ member, answer: read.value });
}

export const listServerHosts = (server: QDeviceServer): string[] => ('hostId' in server ? [server.hostId] : []);

/** The operation that adds the QDevice, or renews the certificates of the present one. */
export function describeAddition(fleet: Fleet, clusterId: string, server: QDeviceServer) {
  const { name, quorum } = fleet.cluster(clusterId);
  const where = 'hostId' in server ? fleet.host(server.hostId).entry.name : server.address;
  return {
    kind: 'add-qdevice',
    title: quorum.witness === undefined ? `Add a QDevice on ${where} to ${name}` : `Reconnect the QDevice of ${name}`,
    result: `The QDevice on ${where} now provides its vote to ${name}.`,
    clusterId,
    hostIds: listServerHosts(server),
  } as const;
}
