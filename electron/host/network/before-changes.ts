/** The short network test before a host joins a cluster with our agent. */
import { randomBytes } from 'node:crypto';
import { networkChecks, notTested, testedBeforeChange } from '../../../agent/core/probe/checks.ts';
import { enginePorts } from '../../../agent/core/probe/plan.ts';
import type { NetworkFinding } from '../../../agent/core/health/network/rules.ts';
import type { LinkAddress } from '../../../agent/rpc/api.ts';
import type { Check, HostView } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { measure } from './measure.ts';
import { clusterParticipants, type Participant } from './participants.ts';

/** Less than a second of packets, in both directions and to the ports of the engine. */
const COURSE = { packets: 250, intervalMs: 2, soakS: 0, multicast: false };

interface Newcomer {
  readonly hostId: string;
  /** The addresses with which it will join. */
  readonly addresses: readonly LinkAddress[];
}

/** Tests the network between hosts and the members of the cluster that they are about to join, in one test. */
export const checkNetworkBeforeJoin = (
  fleet: Fleet,
  clusterId: string,
  newcomers: readonly Newcomer[],
  signal = new AbortController().signal,
): Promise<Check[]> =>
  shortTest(
    fleet,
    newcomers.map(({ hostId }) => hostId),
    signal,
    async (hosts) => {
      const conf = await fleet.reachableMembers(clusterId)[0]?.client?.readConf();
      const portOf = enginePorts(conf?.local?.text ?? null);
      const free = hosts.filter(({ id }) => newcomers.some(({ hostId }) => hostId === id));
      return clusterParticipants(fleet.cluster(clusterId), hosts, free, portOf).map((one) => {
        const own = newcomers.find(({ hostId }) => hostId === one.hostId);
        const at = (own?.addresses ?? []).map((each) => ({ ...each, port: portOf(each.link), enginePort: null }));
        return own === undefined ? one : { ...one, addresses: at };
      });
    },
  );

/** Tests the paths from and to these hosts. Never rejects: a path that cannot be tested is a warning. */
async function shortTest(
  fleet: Fleet,
  hostIds: readonly string[],
  signal: AbortSignal,
  who: (hosts: readonly HostView[]) => Promise<readonly Participant[]> | readonly Participant[],
): Promise<Check[]> {
  try {
    // Hosts that cannot be asked keep nobody out.
    const participants = (await who(fleet.hosts())).filter(({ whyNot }) => whyNot === null);
    const tested = participants.flatMap(({ hostId, id }) => (hostId !== null && hostIds.includes(hostId) ? [id] : []));
    const [centre = null] = tested.length === 1 ? tested : [];
    const { result, findings } = await testedBeforeChange(async () => {
      const measured = await measure({
        participants,
        signal,
        operation: `network${randomBytes(8).toString('hex')}`,
        course: { ...COURSE, centre },
        clientOf: (one) => (one.hostId === null ? null : fleet.host(one.hostId).client),
      });
      return { ...measured, findings: measured.findings.filter((one) => concerns(one, tested)) };
    });
    return networkChecks(result, findings);
  } catch (error) {
    return [notTested(error as Error)];
  }
}

/**
 * Tells whether a problem concerns one of the tested hosts. A test of several hosts also measures the paths between the
 * members.
 */
function concerns({ cells, hosts }: NetworkFinding, tested: readonly number[]): boolean {
  const about = [...hosts, ...cells.flatMap(({ from, to }) => [from, to])];
  return about.length === 0 || about.some((id) => tested.includes(id));
}
