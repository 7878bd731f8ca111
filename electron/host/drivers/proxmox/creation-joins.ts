/** Foresees the joins of a new Proxmox VE cluster, whose own plans need the cluster. Changes nothing. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { proxmoxVersionOf, runsCorosync } from '../../../../agent/core/health/observation/host-state.ts';
import { connectTo } from '../adopted/membership/node-job.ts';
import { labelChecks } from '../adopted/new-node.ts';
import type { Creation, Design } from '../creation/design.ts';
import { failIf } from './checks.ts';
import { describeHostLosses } from './join-losses.ts';
import { checkJoiningHost } from './join-rules.ts';
import { formatAddCommand } from './join-steps.ts';
import { listGuestPaths, readHostState } from './pve-contents.ts';

type Joins = Required<Pick<Creation, 'checks' | 'first' | 'joins' | 'losses'>>;

const NO_GUESTS = { stale: [], runningTwice: [], doubtful: [], clashing: [], own: [] };

/** The first node keeps its /etc/pve, so it is the one with guests. */
export async function planFirstJoins({ nodes }: Design): Promise<Joins> {
  const hosts = await Promise.all(
    nodes.map(async (node) => {
      const state = await readHostState(connectTo(node.link));
      return { node, state, hasGuests: listGuestPaths(state).length > 0 };
    }),
  );
  const founder = hosts.find(({ node }) => node.isMember) ?? hosts.find(({ hasGuests }) => hasGuests) ?? hosts[0];
  const first = founder?.node ?? nodes[0];
  const joining = hosts.filter(({ node }) => node !== first && !node.isMember);
  const withGuests = joining.flatMap(({ hasGuests, node }) => (hasGuests ? node.name : []));
  const memberAddress = first.link.entry.address;
  return {
    first,
    checks: [
      ...failIf(
        'guests',
        'Only one host has guests',
        withGuests.length === 0
          ? null
          : `A build keeps the guests of ${first.name} only. Build the cluster without ${listed(withGuests)}, and then join each such host, which imports its guests.`,
      ),
      ...joining.flatMap(({ node: { link, name }, state }) => {
        const { observation } = link;
        const version = observation && proxmoxVersionOf(observation);
        const host = { ...state, name, version, runsCorosync: observation !== null && runsCorosync(observation) };
        const failed = checkJoiningHost('', { ...host, guests: NO_GUESTS }).filter((check) => check.state === 'fail');
        return labelChecks(failed, name, nodes.length);
      }),
    ],
    losses: joining.flatMap(({ node, state }) => describeHostLosses(node.name, state, founder?.state ?? state)),
    joins: joining.map(({ node }) => ({ node, command: formatAddCommand({ ...node, memberAddress, version: null }) })),
  };
}
