/**
 * Each volume of DRBD on the node is connected to all its peers, and one of them is up to date. Pacemaker does not know this: DRBD's
 * resource agent lets it promote a node that still resynchronizes.
 */
import { listed } from '../../conf/named-node.ts';
import { costs, prevents } from '../reasons.ts';
import { wholeOutput, type Gate, type GateFinding } from './gate.ts';

interface Peer {
  readonly name: string;
  /** `Established`, `Off`, `SyncSource` and the like. */
  readonly replication: string;
  readonly disk: string;
  /** It is configured with a disk, and has none now: DRBD detaches a disk after an I/O error. */
  readonly hasLostDisk?: boolean;
  readonly outOfSyncKib: number;
}

interface Volume {
  /** `r0`, or `r0/1` for a further volume of that resource. */
  readonly name: string;
  readonly peers: readonly Peer[];
}

/** drbdsetup would load the module on a node that only has the tools. DRBD 8.4 and 9 both have events2. */
const SCRIPT = `[ -e "$RINGMASTER_ROOT/proc/drbd" ] || exit 0
PATH=$PATH:/usr/sbin:/sbin timeout -k 1 20 drbdsetup events2 --now --statistics all 2>&1`;

/** The lines are those of print_device_changes and print_peer_device_changes in user/v9/drbdsetup_events2.c of drbd-utils. */
function readVolumes(printed: string): Volume[] {
  const objects = (kind: string): Map<string, string>[] =>
    [...printed.matchAll(new RegExp(`^exists ${kind} (.*)`, 'gm'))].map(
      ([, fields = '']) => new Map([...fields.matchAll(/([\w-]+):(\S*)/g)].map(([, key = '', own = '']) => [key, own])),
    );
  const nameOf = (fields: Map<string, string>): string =>
    `${fields.get('name')}/${fields.get('volume')}`.replace(/\/0$/, '');
  const peers = Map.groupBy(objects('peer-device'), nameOf);
  return objects('device')
    .map(nameOf)
    .map((name) => ({
      name,
      peers: (peers.get(name) ?? []).map((fields) => ({
        // DRBD 8.4 has one peer, which it calls "peer".
        name: (fields.get('conn-name') ?? 'peer').replace(/^peer$/, 'its peer'),
        replication: fields.get('replication') ?? 'Off',
        disk: fields.get('peer-disk') ?? 'DUnknown',
        hasLostDisk: fields.get('peer-disk') === 'Diskless' && fields.get('peer-client') === 'no',
        outOfSyncKib: Number(fields.get('out-of-sync') ?? 0),
      })),
    }));
}

/** An online verification compares two whole copies. */
const isSteady = ({ replication }: Peer): boolean => /^(Established|Verify[ST])$/.test(replication);

function judgeVolume({ name, peers }: Volume, node: string): GateFinding[] {
  const syncing = peers.filter((peer) => peer.replication !== 'Off' && !isSteady(peer));
  if (syncing.length > 0) {
    const leftKib = syncing.reduce((sum, { outOfSyncKib }) => sum + outOfSyncKib, 0);
    const message = `DRBD is resynchronizing ${name} between ${node} and ${listed(syncing.map((peer) => peer.name))}: ${Math.ceil(leftKib / 1024)} MiB left.`;
    const finding = prevents('drbd', 'DRBD is resynchronizing', message, 'Wait until both copies are up to date.');
    return [{ ...finding, ends: 'itself', progress: -leftKib }];
  }
  const stateOf = (peer: Peer): string =>
    !isSteady(peer)
      ? `${peer.name} is not connected`
      : peer.hasLostDisk === true
        ? `${peer.name} has lost its disk`
        : `${peer.name} is ${peer.disk}`;
  const remedy = { text: `Check the status on ${node}.`, commands: ['drbdadm status'] };
  if (!peers.some((peer) => isSteady(peer) && peer.disk === 'UpToDate')) {
    const message = `No other node has a complete copy of DRBD resource ${name}: ${listed(peers.map(stateOf)) || 'it has no peer'}.`;
    return [
      {
        ...prevents('drbd', 'no other node has a complete copy of a DRBD resource', message, remedy),
        key: `drbd-alone:${name}@${node}`,
      },
    ];
  }
  // A peer that is configured without a disk may be the tiebreaker of DRBD's quorum.
  const weak = peers.filter(
    (peer) => !isSteady(peer) || peer.hasLostDisk === true || !/^(UpToDate|Diskless)$/.test(peer.disk),
  );
  const message = `DRBD resource ${name} may lose its quorum without ${node}: ${listed(weak.map(stateOf))}.`;
  return weak.length === 0
    ? []
    : [{ ...costs('drbd', 'DRBD is missing a peer', message, remedy), key: `drbd-peer:${name}@${node}` }];
}

export const drbd: Gate<readonly Volume[]> = {
  before: 'stop',
  guardsCopies: true,
  unknown: (name) => `DRBD's state on ${name} is unknown`,
  ask: async ({ node }) => readVolumes(await wholeOutput(node, SCRIPT)),
  judge: (volumes, { name }) => volumes.flatMap((volume) => judgeVolume(volume, name)),
};
