/** Decides whether a cluster can have a witness, and describes the change before it is made. Pure. */
import { counted } from '../../counted.ts';
import { deviceOf, fitExpectedVotes, hasHalves, withDevice, withoutDevice } from '../../conf/index.ts';
import { type EngineStatus, nameOfMember } from '../../engine/engine.ts';
import { err, ok, type Result } from '../../result.ts';

export interface WitnessRequest {
  /** Name or address at which every node reaches the witness. */
  readonly host: string;
  /** Set the witness up also for an odd number of votes, where the nodes can decide without it. */
  readonly force: boolean;
}

/** The new corosync.conf; null when this witness is set up already. */
export function withWitness(
  status: EngineStatus,
  present: string,
  { host, force }: WitnessRequest,
): Result<string | null, string> {
  const device = deviceOf(present);
  if (device?.host === host) return ok(null);
  if (device !== null)
    return err(`the cluster has a witness already, ${device.host}: remove it first ("pvecm qdevice remove")`);
  const own = status.members.find(
    ({ name, addresses }) => name === host || addresses.some(({ address }) => address === host),
  );
  if (own !== undefined)
    return err(`${host} is a node of this cluster, and would be lost together with its own vote: choose another host`);
  if (status.members.length < 2) return err('a single node needs no witness: add a second node first');
  const away = status.members.filter(({ state }) => state === 'absent');
  if (away.length > 0) {
    return err(
      `${away.map(nameOfMember).join(' and ')} is not in the ring and could not be told of the witness: start it, or remove it first`,
    );
  }
  if (!hasHalves(present) && !force) {
    const { length } = status.members;
    return err(
      `${length} nodes need no witness: more than half of them decide without one. With it they would stop when the witness and one node are lost. ` +
        'If a node is about to leave or join, "pvecm qdevice setup --force" sets it up all the same.',
    );
  }
  return ok(fitExpectedVotes(withDevice(present, host)));
}

/** The corosync.conf without its witness; null when there is none. */
export function withoutWitness(present: string): string | null {
  const text = withoutDevice(present);
  return text === present ? null : fitExpectedVotes(text);
}

/** Says what the witness does for this cluster. */
export function witnessSentences(text: string, nodes: number): readonly string[] {
  const device = deviceOf(text);
  if (device === null) return [];
  const half = nodes / 2;
  const most = nodes - 1;
  return device.algorithm === 'ffsplit'
    ? [
        nodes === 2
          ? 'When one of the two nodes fails, the other one goes on. When they lose each other, exactly one goes on.'
          : `When ${half} of the ${nodes} nodes fail, the others go on. Of two halves that lose each other exactly one goes on.`,
        'While the witness itself is away, all nodes go on together, and one more loss stops them.',
      ]
    : [
        `The last of ${nodes} nodes can go on alone, with the ${counted(most, 'vote')} of the witness.`,
        'While the witness itself is away, the loss of one node stops the cluster.',
      ];
}
