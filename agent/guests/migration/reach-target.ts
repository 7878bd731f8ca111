/** Calls the agent of another node through SSH. The nodes of a cluster trust each other's keys. */
import { createBirpc } from 'birpc';
import { jsonLines } from '../../os/json-lines.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';
import { messageOf } from '../../result.ts';
import type { Receiver } from './arrival.ts';
import { boundProgram } from './bound-program.ts';
import type { GuestPorts } from '../start/start-guest.ts';

export interface Target {
  readonly node: string;
  readonly calls: Receiver;
  /** Resolves with the reason when the connection is lost. */
  readonly lost: Promise<Error>;
  close(): void;
}

/** Options of ssh. They notice a lost connection after 6 seconds, in which a guest may be paused on both nodes. */
const OPTIONS = {
  BatchMode: 'yes',
  ConnectTimeout: '5',
  ServerAliveInterval: '2',
  ServerAliveCountMax: '3',
  // QEMU runs as a user of its own, and must be able to open the forwarded sockets.
  StreamLocalBindMask: '0111',
  StreamLocalBindUnlink: 'yes',
  ExitOnForwardFailure: 'yes',
};

/** The arguments with which ssh reaches root of the node. Rejects with a sentence. */
export function sshTo({ addressOf }: Pick<GuestPorts, 'addressOf'>, node: string): readonly string[] {
  const address = addressOf(node);
  if (address === null) throw new Error(`no such cluster node '${node}'`);
  const options = Object.entries({ ...OPTIONS, HostKeyAlias: node }).flatMap(([key, value]) => [
    '-o',
    `${key}=${value}`,
  ]);
  return [...options, `root@${address}`];
}

/** `forwards`: sockets of this node that lead to sockets of the other one. */
export function reachTarget(
  ports: Pick<GuestPorts, 'addressOf'>,
  node: string,
  forwards: ReadonlyMap<string, string> = new Map(),
): Target {
  const sockets = [...forwards].flatMap(([here, there]) => ['-L', `${here}:${there}`]);
  const { child, ended } = boundProgram('ssh', [...sockets, ...sshTo(ports, node), AGENT_PROGRAM, 'receive-guest']);
  const lost = ended.then(
    () => new Error(`${node} has ended the connection`),
    (error: unknown) =>
      new Error(
        messageOf(error).includes('usage: ringmaster-agent')
          ? `the agent of ${node} is older and cannot receive guests: upgrade it first`
          : `${node} cannot be reached by SSH: ${messageOf(error)}`,
      ),
  );
  const channel = jsonLines(child.stdout, child.stdin, () => child.kill());
  const rpc = createBirpc<Receiver>({}, { ...channel, timeout: -1 });
  // Calls that still wait for an answer then reject with this reason.
  void lost.then((reason) => rpc.$close(reason));
  return { node, calls: rpc, lost, close: () => void child.kill() };
}
