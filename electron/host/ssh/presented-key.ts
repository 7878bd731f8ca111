/** Reads the host key of an SSH server without logging in there, as ssh-keyscan(1) does. */
import type { Duplex } from 'node:stream';
import ssh2 from 'ssh2';
import { withinOr } from '../../../agent/os/wait.ts';
import { err, ok, type Result } from '../../../agent/core/result.ts';
import { chooseAlgorithms } from './algorithms.ts';
import { decodeCertificate } from './certificates.ts';
import {
  type ConnectOptions,
  describeConnectError,
  notePenalty,
  routeTo,
  settingsOf,
  waitForPenalty,
} from './log-in.ts';
import { closedConnection, nobodyThere } from './login-failures.ts';
import { PENALTY_MS } from './penalties.ts';
import type { ResolvedTarget, SshTarget } from './target.ts';
import { acceptHostCertificates } from './wire.ts';

/** The key, or why there is none. `types` are requested first. The time limit holds for the route and for the server, each. */
export async function presentedKey(
  target: ResolvedTarget,
  options: ConnectOptions,
  types: readonly string[],
): Promise<Result<Buffer, string>> {
  const silent = err(nobodyThere(`${target.address} port ${target.port}`, target.isRetest));
  await waitForPenalty(target);
  const routing = routeTo(target, options, 0);
  const route = await withinOr(routing, 2 * options.timeoutMs, null);
  const client = new ssh2.Client();
  try {
    if (route === null) return silent;
    if (!route.ok) return err('reason' in route.error ? route.error.reason : 'its host key has changed');
    return await withinOr(exchangeKeys(client, target, route.value?.stream, types), options.timeoutMs, silent);
  } finally {
    client.destroy();
    void routing.then((late) => late.ok && late.value?.end());
  }
}

/** Resolves to null when an SSH server answers on a new connection, and else to the reason. */
export async function whyNoServer(target: SshTarget, options: ConnectOptions): Promise<string | null> {
  const resolved = await settingsOf(target, options);
  if (typeof resolved === 'string') return resolved;
  const key = await presentedKey(resolved, options, []);
  return key.ok ? null : key.error;
}

const exchangeKeys = (
  client: ssh2.Client,
  target: ResolvedTarget,
  sock: Duplex | undefined,
  types: readonly string[],
): Promise<Result<Buffer, string>> =>
  new Promise((resolve) => {
    const algorithms = chooseAlgorithms(target, types);
    if (typeof algorithms === 'string') return resolve(err(algorithms));
    client.on('error', (error) => resolve(err(describeConnectError(client, error, target))));
    client.on('close', () => resolve(err(closedConnection(`${target.address} port ${target.port}`))));
    client.connect({
      host: target.address,
      port: target.port,
      username: target.user,
      readyTimeout: 0,
      algorithms,
      hostVerifier: (key: Buffer) => {
        notePenalty(client, target, key, PENALTY_MS.noauth);
        resolve(ok(decodeCertificate(key)?.key ?? key));
        return false;
      },
      ...(sock !== undefined && { sock }),
      ...(target.bindAddress !== null && { localAddress: target.bindAddress }),
    });
    acceptHostCertificates(client, (certificate) => decodeCertificate(certificate)?.key);
  });
