/** The facts of this node that the checks of a corosync.conf need: resolved names, addresses, key and folders. */
import { stat } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { namesToResolve, parse, pathsToLookAt, type Environment, type PathFact } from '../core/conf/index.ts';
import type { NodeLayout } from '../os/layout.ts';
import { localNetwork } from './network.ts';

/** Resolves all names at the same time: a resolver that does not answer takes seconds for each. */
export async function ownEnvironment(
  layout: Pick<NodeLayout, 'root' | 'hostname' | 'authkey'>,
  text: string,
): Promise<Environment> {
  const document = parse(text);
  const network = localNetwork(layout.root !== '');
  const resolved = await Promise.all(
    namesToResolve(document).map(async (name) => [name, (await network.resolve(name))[0]] as const),
  );
  const own = Object.values(networkInterfaces()).flatMap((list) =>
    (list ?? []).map(({ cidr, address }) => cidr ?? address),
  );
  // In a lab without root every node has a loopback address, and all of them are on this machine.
  const loopback = layout.root === '' ? [] : [...text.matchAll(/\b127\.\d+\.\d+\.\d+\b/g)].map(([address]) => address);
  const paths = await Promise.all(
    pathsToLookAt(document).map(async (path) => [path, await lookAt(join(layout.root, path))] as const),
  );
  return {
    hostname: layout.hostname,
    ips: [...own, ...loopback],
    hosts: Object.fromEntries(resolved.flatMap(([name, address]) => (address === undefined ? [] : [[name, address]]))),
    authkey: (await lookAt(layout.authkey)).kind === 'file',
    paths: Object.fromEntries(paths),
  };
}

/** Does not block: pmxcfs calls this, and the path may be in /etc/pve, which it serves itself. */
async function lookAt(path: string): Promise<PathFact> {
  try {
    const found = await stat(path);
    return found.isDirectory() ? { kind: 'folder' } : { kind: 'file', bytes: found.size };
  } catch (error) {
    return { kind: (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'missing' : 'unreadable' };
  }
}
