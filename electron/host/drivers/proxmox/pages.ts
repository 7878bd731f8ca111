/**
 * The data of the pages Guests and High availability. A call of pvesh takes a second of a processor, so its answer is used again
 * until the observations or a few files in /etc/pve show a change. Whether a guest runs comes from the observation of its node.
 */
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import type { ClusterView, GuestView, HaView } from '../../api.ts';
import { askMembers } from '../../read-host/ask-members.ts';
import type { HostReading } from '../../read-host/host-reading.ts';
import { membersOf, silentNodes, type ObservedFleet } from '../adopted/members.ts';
import { filesIn, LIST_CARDS, LIST_GUESTS, readResources, withAddresses } from './guests.ts';
import { proxmoxHaView } from './ha-view.ts';
import { readClusterState } from './ha.ts';
import { stateScript } from './state.ts';

/** .vmlist has a counter of the changes of each guest's file. pvestatd writes the state and the usage of the guests into .rrd. */
const READ_SIGNS = `printf '\\fchecksums\\n'
limited 5 cksum /etc/pve/.vmlist /etc/pve/ha/resources.cfg /etc/pve/ha/groups.cfg /etc/pve/ha/rules.cfg 2>/dev/null
printf '\\f.rrd\\n'; limited 5 grep -aE '^pve[0-9.]*-vm' /etc/pve/.rrd 2>/dev/null
printf '\\farp\\n'; cat /proc/net/arp; exit 0`;

const MAX_AGE_MS = 1_200_000;

interface KeptAnswer {
  readonly signs: string;
  readonly printed: string;
  readonly untilMs: number;
}

/** By the cluster and the script. */
const keptAnswers = new WeakMap<ObservedFleet, Map<string, KeptAnswer>>();

/** The columns are those of extract_vm_stats in PVE/API2Tools.pm. After an upgrade, the key of version 9 wins over the old one. */
const readUsage = (rrd: string) =>
  new Map(
    [...rrd.matchAll(/^pve2\.3-vm\/(\d+):(.*)$/gm), ...rrd.matchAll(/^pve-vm-9\.0\/(\d+):(.*)$/gm)].map(
      ([, vmid, values = '']) => {
        const [uptime, , status, , , , cpu, , memory] = values.split(':');
        const usage = {
          upMs: (Number(uptime) || 0) * 1000,
          cpu: Math.min(1, Number(cpu) || 0),
          memoryUsed: Number(memory) || 0,
        };
        return [Number(vmid), { status, usage }];
      },
    ),
  );

function listObserved(fleet: ObservedFleet, { id, members }: ClusterView): ReadonlyMap<string, HostReading> {
  const hosts = fleet.adoptedMembers(id);
  return new Map(
    members.flatMap(({ hostId, name }): [string, HostReading][] => {
      const facts = hosts.find((host) => host.id === hostId)?.adopted;
      return facts ? [[name, facts]] : [];
    }),
  );
}

/** Resolves to what `read` makes of the script's output, to the output of READ_SIGNS, and to a function that brings a guest up to date. */
async function askWhenChanged<T>(
  fleet: ObservedFleet,
  clusterId: string,
  script: string,
  read: (printed: string) => T,
) {
  const members = membersOf(fleet, clusterId, true);
  const fresh = await askMembers(members, READ_SIGNS, (printed) => printed);
  const files = filesIn(fresh);
  const checksums = files.get('checksums') ?? '';
  const reported = readUsage(files.get('.rrd') ?? '');
  const cluster = fleet.cluster(clusterId);
  const observed = listObserved(fleet, cluster);
  const signs = JSON.stringify(
    [
      checksums,
      [...reported].map(([vmid, { status }]) => `${vmid} ${status}`).sort(),
      [...observed.values()].map(({ observation }) => [valueOf(observation.proxmoxHa), valueOf(observation.guests)]),
      [cluster.ringId, cluster.quorum.quorate, ...silentNodes(cluster), ...cluster.findings.map(({ id }) => id)],
    ],
    (key, value: unknown) => (key === 'timestamp' ? undefined : value),
  );
  const answers = keptAnswers.getOrInsert(fleet, new Map<string, KeptAnswer>());
  const key = `${clusterId} ${script}`;
  let kept = answers.get(key);
  if (kept?.signs !== signs || performance.now() >= kept.untilMs) {
    // The first answer after a change may show a passing state, so only the second one is kept.
    const isSettled = kept?.signs === signs && checksums.includes('.vmlist');
    // An answer that cannot be read is a failure of that member.
    const { printed } = await askMembers(members, script, (text) => ({ printed: text, value: read(text) }));
    kept = { signs, printed, untilMs: isSettled ? performance.now() + MAX_AGE_MS : 0 };
    answers.set(key, kept);
  }
  const update = (guest: GuestView): GuestView =>
    withProcess({ ...guest, ...(guest.cpu !== null && reported.get(guest.vmid)?.usage) }, observed.get(guest.node));
  return { value: read(kept.printed), fresh, update };
}

/** pvestatd reports up to 10 s late, and not at all from a node that has lost its cluster. */
function withProcess(guest: GuestView, node: HostReading | undefined): GuestView {
  const running = node && valueOf(node.observation.guests)?.running;
  if (running === undefined) return guest;
  const hasProcess = running.includes(`${guest.kind === 'vm' ? 'vm' : 'ct'}:${guest.vmid}`);
  const state = !hasProcess ? 'off' : guest.state === 'paused' ? 'paused' : 'running';
  return state === guest.state ? guest : { ...guest, state, detail: null, cpu: null, memoryUsed: null, upMs: null };
}

export async function readGuestsPage(fleet: ObservedFleet, clusterId: string): Promise<GuestView[]> {
  const { fresh, update, value } = await askWhenChanged(
    fleet,
    clusterId,
    `${LIST_GUESTS} || exit\n${LIST_CARDS}`,
    (printed) => ({
      printed,
      guests: readResources(printed.split('\f')[0] ?? '', silentNodes(fleet.cluster(clusterId))),
    }),
  );
  return withAddresses(value.guests.map(update), value.printed + fresh).sort((a, b) => a.vmid - b.vmid);
}

export async function readHaPage(fleet: ObservedFleet, clusterId: string): Promise<HaView> {
  const read = (printed: string) => readClusterState(fleet, clusterId, printed);
  const { update, value } = await askWhenChanged(fleet, clusterId, stateScript(true), read);
  return proxmoxHaView({ ...value, guests: value.guests.map(update) });
}
