/** Proves the fixes that only a health check advises. Those that need our agent are in guests/guests-on-two-debians. */
import { after, before, describe, test } from 'node:test';
import { MACHINES, PACKAGES, SYSTEMS } from '../../fixes/proofs/machines.ts';
import { MTU, NIC_NAMES } from '../../fixes/proofs/networks.ts';
import { DLM, PROPERTIES } from '../../fixes/proofs/pacemaker-settings.ts';
import { RESTARTS, SETTINGS, TIMERS, WITHOUT_RESTART } from '../../fixes/proofs/sbd.ts';
import { PROOFS as NETWORK_TEST, runNetworkTest } from '../../fixes/proofs/network-test.ts';
import { provePrinted } from '../../fixes/prove-printed.ts';
import { testProofs } from '../../fixes/prove.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { SbdCluster } from './sbd-cluster.ts';

describe('the fixes of the health check on Pacemaker', { skip: whyNoHosts() }, () => {
  let cluster: SbdCluster;
  before(async () => void (cluster = await SbdCluster.up()));
  after(() => cluster?.down());

  let started: Promise<void> | undefined;
  async function withSbdDisk(): Promise<SbdCluster> {
    await (started ??= cluster.start({ sbd: 'disk', hasSecondLink: true }));
    return cluster;
  }

  testProofs(withSbdDisk, [
    [...WITHOUT_RESTART, ...PROPERTIES, ...MACHINES, MTU, NIC_NAMES],
    [...TIMERS, DLM, ...PACKAGES, ...SYSTEMS],
    SETTINGS,
    ...RESTARTS,
  ]);
  if (process.env['FIXES_ONLY']?.includes('latency') !== false)
    test('the fixes of the network test work', async () =>
      provePrinted(await withSbdDisk(), runNetworkTest, NETWORK_TEST));
});
