/** Proves the fixes that a health check advises for links, votes and fencing. The first proof of each group forms its own cluster. */
import { after, before, describe } from 'node:test';
import { HEURISTICS, LINKS, TOKEN, TWO_QUORUMS } from '../../fixes/proofs/networks.ts';
import { FENCE_RACE } from '../../fixes/proofs/pacemaker-settings.ts';
import { QDEVICE_TIMEOUT, TIE_BREAKER } from '../../fixes/proofs/sbd.ts';
import { testProofs } from '../../fixes/prove.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { SbdCluster } from './sbd-cluster.ts';

describe('the fixes for the design of a Pacemaker cluster', { skip: whyNoHosts() }, () => {
  let cluster: SbdCluster;
  before(async () => void (cluster = await SbdCluster.up()));
  after(() => cluster?.down());

  testProofs(() => cluster, [[TWO_QUORUMS, LINKS, TOKEN], FENCE_RACE, TIE_BREAKER, [HEURISTICS, QDEVICE_TIMEOUT]]);
});
