/** Reads the logs of all nodes from one of them. It needs neither quorum nor a running daemon. */
import { model, parse, type ConfNode } from '../../core/conf/index.ts';
import { readNodeLogs, SCRIPT_MS, type LogSource, type NodeLogs } from '../../core/incidents/nodes/read-nodes.ts';
import type { Node } from '../../node/node.ts';
import { Peers, Unreachable } from '../../node/peers/peers.ts';
import { networkAddresses } from '../../os/network-addresses.ts';
import { failureOf, outputOf, startProgram, type Started } from '../../os/run-program.ts';
import { NotInCluster } from '../pvecm-context.ts';

export interface ClusterLogs {
  readonly nodelist: readonly ConfNode[];
  readonly logs: readonly NodeLogs[];
}

interface ClusterSources {
  readonly cluster: string;
  readonly conf: string;
  readonly nodelist: readonly ConfNode[];
  readonly sources: readonly LogSource[];
}

async function outputFrom(started: Started, program: string): Promise<Uint8Array> {
  started.child.stdin.end();
  const { bytes, code, stderr } = await outputOf(started);
  if (code !== 0) throw failureOf(program, { code, stderr });
  return bytes;
}

export async function readClusterLogs(own: Node, sinceMs: number, signal?: AbortSignal): Promise<ClusterLogs> {
  const { nodelist, sources } = clusterSources(own, signal);
  return { nodelist, logs: await readNodeLogs(sources, sinceMs) };
}

/** The ways from this node to all nodes of its corosync.conf. */
export function clusterSources(own: Node, signal?: AbortSignal): ClusterSources {
  const conf = own.files.readConf();
  if (conf === null)
    throw new NotInCluster(
      'this host is not part of a cluster: there is no corosync.conf. For saved logs, use --logs DIR.',
    );
  const { nodelist, totem } = model(parse(conf));
  const ownAddresses = networkAddresses().map(({ address }) => address);
  const short = (name: string | null): string => name?.replace(/\..*/, '') ?? '';
  const self =
    nodelist.find(({ name }) => short(name) === short(own.hostname)) ??
    nodelist.find(({ addresses }) =>
      addresses.some(({ address }) => ownAddresses.includes(address) || short(address) === short(own.hostname)),
    );
  const limits = { timeoutMs: SCRIPT_MS, ...(signal && { signal }) };
  const others = nodelist
    .filter((node) => node !== self)
    .map(({ name, addresses }): LogSource => {
      const node = name ?? addresses[0]?.address ?? '';
      const run = async (script: string): Promise<Uint8Array> => {
        const started = await new Peers(own).start(node, script, limits).catch((error: unknown) => {
          throw error instanceof Unreachable ? new Error(error.reason) : error;
        });
        return outputFrom(started, 'ssh');
      };
      return { node, run };
    });
  const here: LogSource = {
    node: self?.name ?? own.hostname,
    run: (script) => outputFrom(startProgram('sh', ['-c', script], limits), 'sh'),
  };
  return { cluster: totem.clusterName ?? own.hostname, conf, nodelist, sources: [here, ...others] };
}
