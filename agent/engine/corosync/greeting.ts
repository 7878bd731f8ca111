/**
 * Finds out whether Corosync answers, before its libraries connect: they wait for its answer without end, and this process with
 * them. Corosync closes a connection that says nothing as soon as it has a turn.
 */
import { connect } from 'node:net';
import { patientTimer } from '../../os/wait.ts';

/** The abstract socket of the service cmap, which every Corosync has. libqb fills the whole of sun_path (unix(7)). */
const SOCKET = '\0cmap'.padEnd(108, '\0');

/** Resolves to false when a process has the socket and does not answer in time. True also when there is none: connecting fails at once. */
export function greetCorosync(withinMs: number, path = SOCKET): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path });
    const end = (answers: boolean): void => {
      clearInterval(late);
      socket.destroy();
      resolve(answers);
    };
    const late = patientTimer(() => end(false), withinMs);
    socket.on('error', () => end(true));
    socket.once('connect', () => socket.end());
    socket.once('end', () => end(true));
    socket.resume();
  });
}
