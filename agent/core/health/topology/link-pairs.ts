/** The state of one link between all pairs of nodes, as each node reports it. Pure. */
import type { LinkStatus } from '../observation/engine-status.ts';
import { valueOf, type Observation } from '../observation/observation.ts';

export interface LinkPair extends Pick<LinkStatus, 'failures' | 'latencyUs' | 'mtu' | 'state'> {
  readonly from: number;
  readonly to: number;
  /** `mtu` is the payload of a knet packet, and not the size of the IP packet. */
  readonly isPayloadMtu: boolean;
}

/** `observations`: those of the reachable nodes. */
export const listLinkPairs = (observations: readonly Observation[], wanted: number): LinkPair[] =>
  observations.flatMap(({ engine, statistics }) => {
    const status = valueOf(engine);
    if (status === null || status.state.kind === 'down') return [];
    const knet = (valueOf(statistics)?.links ?? []).filter(({ link }) => link === wanted);
    return status.links
      .filter(({ link }) => link === wanted)
      .map(({ failures, latencyUs, mtu, peer, state }) => ({
        from: status.localNode,
        to: peer,
        state,
        latencyUs,
        failures,
        mtu: mtu ?? knet.find((path) => path.peer === peer)?.mtu ?? null,
        isPayloadMtu: knet.length > 0,
      }));
  });
