/** Finds the hosts, the addresses and the ports for a test that the user starts on hosts without the agent. */
import type { PathKey } from '../../../../agent/core/probe/changed-paths.ts';
import { namesToResolve, parse } from '../../../../agent/core/conf/index.ts';
import { enginePorts } from '../../../../agent/core/probe/plan.ts';
import type { NetworkTestRequest } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { machinesOf } from '../../fleet/machines.ts';
import { newcomerFacts } from '../../fleet/newcomer-facts.ts';
import { clusterTextOf } from '../../read-host/host-reading.ts';
import { clusterParticipants, freeParticipants, type Host, type Participant } from '../participants.ts';
import type { SshHost, SshTest } from './measure-over-ssh.ts';

type Request = Pick<NetworkTestRequest, 'clusterId' | 'freeHostIds'>;

const listFreeHosts = (fleet: Fleet, { freeHostIds }: Request) =>
  fleet.hosts().filter(({ id, clusterId }) => freeHostIds.includes(id) && clusterId === null);

/** The two kinds of probe cannot talk to each other, so one host without the agent decides for all. */
export const needsSsh = (fleet: Fleet, request: Request): boolean =>
  (request.clusterId !== null && fleet.cluster(request.clusterId).adopted !== null) ||
  listFreeHosts(fleet, request).some(
    ({ agent, connection, simulated }) =>
      simulated !== true && connection.kind === 'connected' && agent.kind !== 'running',
  );

async function readConf(fleet: Fleet, clusterId: string): Promise<string> {
  const adopted = fleet.adoptedMembers(clusterId)[0]?.adopted ?? null;
  const files = await fleet.reachableMembers(clusterId)[0]?.client?.readConf();
  const text = adopted === null ? (files?.local?.text ?? files?.tree?.text ?? null) : clusterTextOf(adopted);
  if (text === null) throw new Error(`No connected node of ${fleet.cluster(clusterId).name} has a corosync.conf.`);
  return text;
}

export async function prepareSshTest(
  fleet: Fleet,
  request: Request,
): Promise<Omit<SshTest, 'hosts'> & { readonly hosts: readonly (SshHost & Participant)[] }> {
  const { clusterId } = request;
  const free = await Promise.all(
    listFreeHosts(fleet, request).map(async (view): Promise<Host> => {
      const facts = await newcomerFacts(fleet.host(view.id)).catch(() => null);
      return { ...view, report: facts === null ? null : { hostname: facts.name, addresses: facts.addresses } };
    }),
  );
  const connect = (participant: Participant): SshHost & Participant => ({
    ...participant,
    ssh: participant.hostId === null ? null : fleet.host(participant.hostId).ssh,
  });
  if (clusterId === null) return { conf: null, hosts: freeParticipants(free, enginePorts(null)).map(connect) };

  const conf = await readConf(fleet, clusterId);
  const names = free.length === 0 ? [] : namesToResolve(parse(conf));
  const machines = names.length === 0 ? [] : await machinesOf(fleet, clusterId, names);
  const resolve = (word: string): string[] =>
    machines.flatMap(({ resolved = [] }) =>
      resolved.flatMap(({ name, addresses }) => (name === word ? addresses : [])),
    );
  const hosts = clusterParticipants(fleet.cluster(clusterId), fleet.hosts(), free, enginePorts(conf), resolve).map(
    connect,
  );
  const isLinkUp = ({ from, to, link }: PathKey): boolean | null => {
    const hostId = hosts.find(({ id }) => id === to)?.hostId ?? null;
    const engine = hostId === null ? null : fleet.host(hostId).engine;
    const isConnected = engine?.links.find((entry) => entry.peer === from && entry.link === link)?.connected ?? null;
    // Only knet watches its links. With the other transports, the membership tells whether the only link works.
    const isMember = engine?.members.some(({ nodeId, state }) => nodeId === from && state === 'member') === true;
    return isMember ? (isConnected ?? (link === 0 || null)) : isConnected === false ? false : null;
  };
  return { conf, hosts, isLinkUp };
}
