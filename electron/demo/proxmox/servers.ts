/** The servers and guests with which the Proxmox VE demo begins. */
import { newConf, setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import type { TrialMeta } from '../../../agent/core/health/observation/trial-state.ts';
import { LINKS, MACHINES } from '../plan.ts';

const CLUSTER_NAME = 'pve-demo';
export const SHARED_STORAGE = 'ceph-vm';

/** The state of a rollback timer. Times are in milliseconds since 1970. */
export interface Trial {
  readonly id: string;
  /** Null for a timer that only arms HA again. */
  readonly meta: TrialMeta | null;
  readonly files: Readonly<Record<string, string>>;
  readonly members: readonly number[];
  readonly graceMs: number;
  deadlineMs: number;
  phase: 'effect' | 'confirm';
  brokenSinceMs: number | null;
  end: { readonly decided: 'confirmed' | 'reverted'; readonly why: string; readonly atMs: number } | null;
}

export interface Server {
  /** The mark of an operation, and the boot in which it was written. */
  mark?: { readonly id: string; readonly text: string; readonly untilMs: number; readonly bootMs: number | null };
  /** Its name in the Lab menu, which a rename does not change. */
  readonly machine: string;
  name: string;
  /** By network. The first has link 0, on a NIC of its own. The second is the management network with link 1, on a bond. */
  addresses: readonly string[];
  prefixes: readonly number[];
  /** Null while the power is off. */
  bootMs: number | null;
  isIsolated: boolean;
  cutLinks: readonly number[];
  /** A failure drill drops the packets from these addresses. */
  block: {
    readonly addresses: readonly string[];
    readonly fromMs: number;
    readonly untilMs: number;
    isActive: boolean;
  } | null;
  /** It is in the cluster with the guests and HA, and not in one that the user has built. */
  hasGuests: boolean;
  key: string | null;
  /** /etc/corosync/corosync.conf, this node's copy of /etc/pve/corosync.conf, and the file that its Corosync runs. */
  diskConf: string | null;
  sharedConf: string | null;
  runningConf: string | null;
  /** A file that a repair has uploaded. */
  stagedConf: string | null;
  expectedVotes: number | null;
  /** The contents of the hold file. */
  hold: string | null;
  /** The ring for which a repair has let its data take precedence. */
  keptRing: string | null;
  lastQuorateMs: number;
  isWatchdogArmed: boolean;
  /** The times at which its watchdog has reset it. */
  readonly resetsMs: number[];
  isInMaintenance: boolean;
  trial: Trial | null;
}

export interface Guest {
  readonly sid: string;
  readonly vmid: number;
  readonly name: string;
  readonly isHa: boolean;
  readonly memoryMb: number;
  node: string;
  isRunning: boolean;
  /** It was running when its node failed, and that node has not reported since. */
  isLost?: boolean;
  /** The user has stopped it, so nothing starts it. */
  isStopped: boolean;
}

const MEMBER_COUNT = 3;
const UPTIME_MS = 9 * 24 * 3600_000;

export function createServers(nowMs: number): Server[] {
  const machines = MACHINES.map(({ addresses, id }) => ({
    name: `pve${id}`,
    nodeId: id,
    votes: 1,
    addresses: addresses.map((address, link) => ({ link, address })),
  }));
  const nodes = machines
    .slice(0, MEMBER_COUNT)
    .map((machine) => ({ ...machine, addresses: machine.addresses.slice(0, LINKS.length) }));
  // The tour begins with a change of the token timeout, so the file has that line.
  const extraTotem = { token: '3000' };
  const plain = newConf({ clusterName: CLUSTER_NAME, transport: 'knet', nodes, secauth: 'on', extraTotem });
  // pvecm of Proxmox VE 9 writes this coefficient.
  const conf = setConfigVersion(setValue(plain, 'totem', 'token_coefficient', '125'), MEMBER_COUNT);
  return machines.map(({ addresses, name, nodeId }) => {
    const own = nodeId <= MEMBER_COUNT ? conf : null;
    return {
      machine: name,
      name,
      addresses: addresses.map(({ address }) => address),
      prefixes: addresses.map(() => 24),
      bootMs: nowMs - UPTIME_MS,
      isIsolated: false,
      cutLinks: [],
      block: null,
      hasGuests: own !== null,
      key: own && 'the key of the cluster',
      diskConf: own,
      sharedConf: own,
      runningConf: own,
      stagedConf: null,
      expectedVotes: null,
      hold: null,
      keptRing: null,
      lastQuorateMs: nowMs,
      isWatchdogArmed: false,
      resetsMs: [],
      isInMaintenance: false,
      trial: null,
    };
  });
}

export const createGuests = (): Guest[] =>
  (
    [
      ['vm:100', 'web', 'pve1', true, 4096],
      ['vm:101', 'database', 'pve2', true, 16_384],
      ['ct:102', 'dns', 'pve3', true, 512],
      ['vm:103', 'mail', 'pve3', true, 8192],
      ['vm:110', 'build', 'pve1', false, 8192],
    ] as const
  ).map(([sid, name, node, isHa, memoryMb]) => ({
    sid,
    vmid: Number(sid.slice(3)),
    name,
    node,
    isHa,
    memoryMb,
    isRunning: true,
    isStopped: false,
  }));
