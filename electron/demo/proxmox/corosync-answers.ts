/** The output of Corosync's tools on a simulated server, as far as the app reads it. Pure. */
import { cmapOf, effectiveTimers, parse } from '../../../agent/core/conf/index.ts';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import type { SimulatedCluster } from './cluster.ts';
import { findEntry, isLinkUp, listNodes, nodeIdOf, type Partition } from './membership.ts';
import type { Server } from './servers.ts';

const formatKeys = (keys: Iterable<readonly [string, number | string]>): string =>
  [...keys].map(([key, value]) => `${key} (str) = ${value}\n`).join('');

function formatQuorum(cluster: SimulatedCluster, server: Server, partition: Partition): string {
  const { expectedVotes, isQuorate, members, quorum, votes } = partition;
  const rows = members.map((member) => {
    const own = findEntry(member.runningConf, member)?.votes ?? 1;
    return `${nodeIdOf(member)} ${own} ${member.name}${member === server ? ' (local)' : ''}`;
  });
  return `Quorum provider: corosync_votequorum
Nodes: ${members.length}
Node ID: ${nodeIdOf(server)}
Ring ID: ${Math.min(...members.map(nodeIdOf)).toString(16)}.${cluster.ringSequenceOf(partition).toString(16)}
Quorate: ${isQuorate ? 'Yes' : 'No'}
Expected votes: ${expectedVotes}
Highest expected: ${expectedVotes}
Total votes: ${votes}
Quorum: ${quorum}
Flags: ${isQuorate ? 'Quorate' : ''}
Nodeid Votes Name
${rows.join('\n')}
`;
}

function formatCmap(server: Server, conf: string, { members }: Partition): string {
  const { consensus, token } = effectiveTimers(parse(conf));
  const keys = new Map<string, number | string>(cmapOf(conf));
  keys.set(
    'nodelist.local_node_pos',
    listNodes(conf).findIndex(({ name }) => name === server.name),
  );
  keys.set('runtime.config.totem.token', token).set('runtime.config.totem.consensus', consensus);
  keys.set('runtime.votequorum.this_node_id', nodeIdOf(server));
  for (const member of members) {
    const path = `runtime.members.${nodeIdOf(member)}`;
    const addresses = findEntry(conf, member)?.addresses.map(({ address, link }) => `r(${link}) ip(${address})`) ?? [];
    keys.set(`${path}.status`, 'joined').set(`${path}.ip`, addresses.join(' '));
    keys.set(`${path}.config_version`, versionOf(member.runningConf ?? '') ?? 0);
  }
  return formatKeys(keys);
}

function formatStatistics(cluster: SimulatedCluster, server: Server, conf: string): string {
  const seconds = Math.floor((cluster.nowMs - (server.bootMs ?? 0)) / 1000);
  const links = listNodes(conf).flatMap(({ addresses, name, nodeId }) => {
    const peer = cluster.servers.find((other) => other.name === name);
    if (peer === server) return [];
    return addresses.flatMap(({ link }) => {
      const connected = Number(peer !== undefined && isLinkUp(server, peer, link));
      const latency = 140 + 90 * link + 7 * (nodeId ?? 0);
      const values = {
        enabled: 1,
        connected,
        mtu: 1397,
        latency_samples: 2048,
        latency_ave: latency,
        latency_max: 3 * latency,
        down_count: 1,
        up_count: 1,
      };
      return Object.entries(values).map(
        ([key, value]) => [`stats.knet.node${nodeId}.link${link}.${key}`, value] as const,
      );
    });
  });
  return formatKeys([...links, ['stats.srp.orf_token_rx', 4 * seconds], ['stats.srp.mcast_retx', 0]]);
}

/** By the name of the question. Null while Corosync is stopped. */
export function answerForCorosync(cluster: SimulatedCluster, server: Server): Record<string, string> | null {
  const partition = cluster.partitionOf(server);
  const conf = server.runningConf;
  if (partition === undefined || conf === null) return null;
  const group = partition.members.map((member) => `\t1000\t${nodeIdOf(member)}\n`).join('');
  return {
    quorum: formatQuorum(cluster, server, partition),
    cmap: formatCmap(server, conf, partition),
    stats: formatStatistics(cluster, server, conf),
    links: '',
    'runs-for': String(Math.floor((cluster.nowMs - (server.bootMs ?? 0)) / 1000)),
    'process-groups': `pve_dcdb_v1\n${group}pve_kvstore_v1\n${group}`,
    retransmits: formatKeys([['stats.srp.mcast_retx', 0]]).repeat(3),
  };
}
