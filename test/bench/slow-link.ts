/** A TCP relay on loopback that delays all data, as a long distance does. This kernel may lack sch_netem. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

/** The handshake of TCP is not delayed. Resolves to the server, and to its port. */
export async function openSlowLink(host: string, port: number, roundTripMs: number): Promise<[Server, number]> {
  const pass = (from: Socket, to: Socket): void => {
    from.on('data', (data) => setTimeout(() => to.write(data), roundTripMs / 2));
    from.on('close', () => setTimeout(() => to.end(), roundTripMs / 2)).on('error', () => undefined);
  };
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host, port, noDelay: true });
    pass(near, far);
    pass(far, near);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return [server, (server.address() as AddressInfo).port];
}
