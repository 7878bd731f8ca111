/**
 * The proofs for Corosync, its files and its links, in the order in which they share a cluster. By default a proof runs on pcs or on
 * Proxmox VE. With FIXES_CLUSTER=pcs, proxmox or crmsh, every proof that applies runs on that one.
 */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe } from 'node:test';
import { LEFT_OUT } from '../../../build/test-run/environment.ts';
import type { CorosyncCluster, CorosyncProof, CorosyncRig } from '../../fixes/corosync-rig.ts';
import { NODE_LOST_IN_VOTE } from '../../fixes/proofs/address-change.ts';
import * as cabling from '../../fixes/proofs/cabling.ts';
import * as changes from '../../fixes/proofs/changes.ts';
import * as files from '../../fixes/proofs/corosync-files.ts';
import * as members from '../../fixes/proofs/corosync-members.ts';
import * as links from '../../fixes/proofs/links.ts';
import * as missing from '../../fixes/proofs/missing-facts.ts';
import * as qdevice from '../../fixes/proofs/qdevice.ts';
import * as versions from '../../fixes/proofs/versions.ts';
import { testProofs } from '../../fixes/prove.ts';
import { debianOfRun } from '../lab/base-root.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { connectApp, START_CLUSTER } from './corosync-clusters.ts';

type ClusterType = CorosyncCluster['type'];

const ALL = ['pcs', 'proxmox', 'crmsh'] as const;
/** These have three nodes and a QDevice server. */
const TRIOS = ['pcs', 'proxmox'] as const;
const NONE = [] as const;
const PCS = ['pcs'] as const;
const PROXMOX = ['proxmox'] as const;

/** In the order in which they run: the default clusters, all that they apply to, and the proofs that are provoked together. */
const ROUNDS: readonly (readonly [readonly ClusterType[], readonly ClusterType[], ...CorosyncProof[]])[] = [
  [PROXMOX, ALL, files.TYPO, files.OTHER_KEY, members.MASKED],
  [PCS, PCS, files.OTHER_CIPHER, qdevice.LEFTOVER_CERTIFICATES, files.SHORT_KEY],
  [NONE, ['proxmox', 'crmsh'], files.SHORT_KEY],
  [PROXMOX, PROXMOX, files.EDIT_OUTSIDE_PVE],
  [PROXMOX, TRIOS, files.REDUNDANT_RINGS],
  [PROXMOX, PROXMOX, members.MISSED_CHANGE],
  [PROXMOX, ALL, links.STATIC_NEIGHBOR],
  [PROXMOX, ALL, links.POLICY_ROUTE],
  [PROXMOX, ALL, links.FIREWALL],
  [PROXMOX, TRIOS, links.FLAPPING_LINK, cabling.LEASED_ADDRESS],
  [PROXMOX, TRIOS, links.LARGE_PACKETS_LOST],
  [PCS, PCS, missing.BROKEN_TOOL, cabling.WRONG_CABLES, versions.UNFINISHED_UPGRADE],
  [PROXMOX, TRIOS, changes.STOPPED_TIMER],
  [PCS, PCS, changes.HARMFUL_TRIAL],
  [PCS, TRIOS, changes.UNFINISHED_ROLLBACK],
  [PROXMOX, TRIOS, changes.UNVERIFIED_ROLLBACK],
  [PCS, TRIOS, changes.SLOW_RESTART],
  [PROXMOX, PROXMOX, NODE_LOST_IN_VOTE],
  [PCS, TRIOS, missing.SSH_BLOCKED],
  [PROXMOX, TRIOS, missing.NODE_NOT_ADDED],
  [PROXMOX, TRIOS, missing.ONLY_STOPPED_NODE_ADDED],
  [PCS, TRIOS, members.MAJORITY_STOPPED],
  [PROXMOX, TRIOS, members.FORCED_QUORUM],
  [PCS, PCS, members.TWO_QUORUMS],
  [PCS, PCS, members.HELD],
  [PCS, PCS, members.SHORTENED_NODELIST],
  [PCS, PCS, versions.WITHOUT_PACEMAKER],
  [PROXMOX, TRIOS, links.NEW_ADDRESS],
  [PROXMOX, ALL, files.NO_QUORUM_SECTION],
  [PROXMOX, ALL, files.WRONG_RING_NAMES],
  [PCS, ALL, files.UNKNOWN_RING_NAME],
  [PROXMOX, TRIOS, members.POWERED_OFF],
  [PROXMOX, PROXMOX, members.OFF_DURING_CHANGE],
  [TRIOS, TRIOS, qdevice.NEW_SERVER_CA],
  [TRIOS, TRIOS, qdevice.LOST_CERTIFICATES],
  [PROXMOX, PROXMOX, qdevice.DISABLED_CLIENT, qdevice.QDEVICE_ON_LINK],
  [PROXMOX, PROXMOX, qdevice.HALF_REMOVED_QDEVICE],
];

const chosen = process.env['FIXES_CLUSTER'];
const only = process.env['FIXES_ONLY']?.split(',');
assert.ok(chosen === undefined || chosen in START_CLUSTER, `FIXES_CLUSTER must be one of ${ALL.join(', ')}`);

/** Adds no test if nothing is selected for this type. `addMore` adds tests that run last, and may leave the cluster in any state. */
export function testCorosyncFixes(type: ClusterType, addMore?: (getRig: () => CorosyncRig) => void): void {
  const rounds = ROUNDS.flatMap(([defaults, possible, ...proofs]) => {
    const runsHere = chosen === undefined ? defaults.includes(type) : chosen === type && possible.includes(type);
    return runsHere ? [proofs] : [];
  });
  if (!rounds.flat().some(({ faults }) => faults.some((id) => only?.includes(id) ?? true))) return;
  const lacksCrmsh = type === 'crmsh' && debianOfRun() === 12 && `${LEFT_OUT}crmsh can add a node only on Debian 13`;

  describe(`the fixes for Corosync on ${type}`, { skip: whyNoHosts() || lacksCrmsh }, () => {
    let cluster: CorosyncCluster | undefined;
    let rig: Awaited<ReturnType<typeof connectApp>> | undefined;
    before(async () => {
      cluster = await START_CLUSTER[type]();
      rig = await connectApp(cluster);
    });
    afterEach(() => assert.deepEqual(cluster?.fenced(), [], 'a node was fenced'));
    after(async () => {
      await rig?.close();
      await cluster?.down();
    });
    const getRig = (): CorosyncRig => rig ?? assert.fail('the cluster did not start');
    testProofs(getRig, rounds);
    if (only === undefined) addMore?.(getRig);
  });
}
