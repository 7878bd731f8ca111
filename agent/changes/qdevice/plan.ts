/** Decides whether a cluster can have a QDevice, and describes the change before it is made. Pure. */
import { dialectOfEngine } from '../../core/conf/engines.ts';
import { forecastVotes } from '../../core/conf/voting.ts';
import { counted } from '../../core/counted.ts';
import { deviceOf, fitExpectedVotes, hasHalves, withoutDevice } from '../../core/conf/index.ts';
import { withNewDevice, type NewDevice } from '../../core/conf/device-settings.ts';
import { SEE_STATUS } from '../../core/conf/repair-advice.ts';
import { type EngineStatus, nameOfMember } from '../../core/engine/engine.ts';
import { err, ok, type Result } from '../../core/result.ts';

export interface QDeviceRequest extends NewDevice {
  /** Set the QDevice up also for an odd number of votes, where the nodes can decide without it. */
  readonly force: boolean;
}

/** The new corosync.conf; null when this QDevice is set up already. */
export function withQDevice(
  status: EngineStatus,
  present: string,
  request: QDeviceRequest,
): Result<string | null, string> {
  const { force, host, port } = request;
  const device = deviceOf(present);
  if (device?.host === host && device.port === (port ?? device.port)) return ok(null);
  if (device !== null)
    return err(`the cluster already has a QDevice, ${device.host}: remove it first ("pvecm qdevice remove")`);
  const own = status.members.find(
    ({ name, addresses }) => name === host || addresses.some(({ address }) => address === host),
  );
  if (own !== undefined)
    return err(
      `${host} is a node of this cluster: if it failed, both its own vote and the QDevice vote would be lost. Choose another host`,
    );
  if (status.members.length < 2) return err('a single node does not need a QDevice: add a second node first');
  const away = status.members.filter(({ state }) => state === 'absent');
  if (away.length > 0) {
    return err(
      `${away.map(nameOfMember).join(' and ')} is offline and cannot be configured for the QDevice. It must be online or removed first. ${SEE_STATUS}`,
    );
  }
  if (!hasHalves(present) && !force) {
    const { length } = status.members;
    return err(
      `${length} nodes do not need a QDevice: they can form a majority without one. With a QDevice, the cluster would lose quorum if the QDevice and one node failed. ` +
        'If a node is about to leave or join, "pvecm qdevice setup --force" sets up the QDevice anyway.',
    );
  }
  // corosync-qdevice would exit, and the cluster would still expect its vote.
  const weighted = status.engine === 'corosync' ? status.members.find(({ votes }) => votes !== 1) : undefined;
  if (weighted !== undefined)
    return err(
      `${nameOfMember(weighted)} has ${counted(weighted.votes, 'vote')}, but the QDevice requires one vote per node: set its quorum_votes to 1 first`,
    );
  return ok(fitExpectedVotes(withNewDevice(present, request)));
}

/** The corosync.conf without its QDevice; null when there is none. */
export function withoutQDevice(present: string): string | null {
  const text = withoutDevice(present);
  return text === present ? null : fitExpectedVotes(text);
}

/** Says what the QDevice does for this cluster. */
export function qdeviceSentences(text: string, { engine, members }: EngineStatus): readonly string[] {
  const device = deviceOf(text);
  if (device === null) return [];
  const nodes = members.length;
  const { tolerated } = forecastVotes(text, [], { dialect: dialectOfEngine(engine), hasTree: true }, false);
  const withoutIt =
    tolerated === 0
      ? 'While the QDevice is down, a single node failure causes a loss of quorum.'
      : `While the QDevice is down, the cluster tolerates ${counted(tolerated, 'node failure')}.`;
  const half = nodes / 2;
  const most = nodes - 1;
  return device.algorithm === 'ffsplit'
    ? [
        nodes === 2
          ? 'If one of the two nodes fails, the other keeps quorum. If they lose contact with each other, exactly one keeps quorum.'
          : `If ${half} of the ${nodes} nodes fail, the others keep quorum. If the cluster splits in half, exactly one half keeps quorum.`,
        withoutIt,
      ]
    : [
        `With the ${counted(most, 'vote')} from the QDevice, the cluster can keep quorum even if only one of its ${nodes} nodes remains.`,
        withoutIt,
      ];
}
