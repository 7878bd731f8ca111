/**
 * Removes a node from a cluster of Proxmox VE with its own pvecm. The node must be off (pvecm(1), "Remove a Cluster Node"). The
 * configuration of its guests stays in /etc/pve: the plan names these guests, and leftovers.ts says afterwards what can be done
 * with them.
 */
import { model, parse } from '../../../../../agent/conf/index.ts';
import { listed, proxmoxName } from '../../../../../agent/conf/named-node.ts';
import { isOrAre } from '../../../../../agent/counted.ts';
import { Procedure } from '../../../../../agent/procedure.ts';
import { quote } from '../../../../../agent/shell-word.ts';
import type { RemovalPlan } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { NO_NODE_REACHABLE, noSuchNode, type DriverContext } from '../../driver.ts';
import { absentOf, surveyCluster, treeUnread, whyNotChanged, type Survey, type SurveyedNode } from '../survey.ts';
import { until, firstMissing, type Watch } from '../wait.ts';
import { leftoverWords } from './clean-up.ts';
import { versionOf } from '../../../../../agent/health/cluster/inspected.ts';
import type { AdoptedFacts } from '../../../inspect/facts.ts';

const PVECM_MS = 60_000;
const GONE_MS = 30_000;

/** The parts of a guest's path below the folder of its node. */
interface Guest {
  readonly kind: 'qemu-server' | 'lxc';
  readonly id: number;
}

/** `commands`: null where one of these nodes answers. */
const wouldStrand = (names: readonly string[], commands: string | null): string =>
  `${listed(names)} ${isOrAre(names)} not in the ring either, and could not return after this removal: Corosync ends where its corosync.conf is older than that of the others. ${
    commands === null
      ? 'Not all of them are off: bring those that answer back into the ring first.'
      : `Start what is to stay first. If all of them are switched off for good, run this on a node: ${commands}`
  }`;

/** Why this node cannot be removed now; null when it can. */
export function whyNotRemoved(
  {
    nodes,
    status,
    present,
  }: Pick<Survey, 'status' | 'present'> & { readonly nodes: readonly Pick<SurveyedNode, 'nodeId'>[] },
  nodeId: number,
  name: string,
): string | null {
  const seen = status.members.find((one) => one.nodeId === nodeId);
  if (seen?.state === 'member')
    return `First migrate the guests of ${name} away, power it off, and make sure that it never starts again as it is: Proxmox VE removes only nodes that are off.`;
  if (nodes.some((node) => node.nodeId === nodeId))
    return `${name} is not in the ring, but it answers over SSH: it is not off. Power it off, and make sure that it never starts again as it is.`;
  const { nodelist, quorum } = model(parse(present));
  const away = absentOf({ status }).filter((one) => one.nodeId !== nodeId);
  const others = away.map(
    (one) => nodelist.filter((node) => node.nodeId === one.nodeId).map(proxmoxName)[0] ?? one.name,
  );
  if (others.length > 0) {
    const isAnyOn = away.some((one) => nodes.some((node) => node.nodeId === one.nodeId));
    const commands = [name, ...others].map((one) => `pvecm delnode ${quote(one)}`);
    return wouldStrand(others, isAnyOn ? null : commands.join('; '));
  }
  const { device } = quorum;
  // `pvecm qdevice remove` refuses while a node is off (PVE/CLI/pvecm.pm).
  return device === null
    ? null
    : `The cluster has a QDevice on ${device.host}, which Proxmox VE wants removed first, while all nodes are on. Start ${name}, run "pvecm qdevice remove", power ${name} off, and remove it then. If ${name} is off and can never start again, run "pvecm delnode ${quote(name)}" on another node, and "pvecm qdevice remove" after it.`;
}

async function guestsOf({ host }: SurveyedNode, name: string): Promise<Guest[]> {
  const script = `limited 5 ls /etc/pve/corosync.conf >/dev/null || { echo '/etc/pve does not answer'; exit 1; }
cd /etc/pve/nodes/${quote(name)} 2>/dev/null || exit 0
for one in qemu-server/*.conf lxc/*.conf; do [ ! -e "$one" ] || echo "$one"; done`;
  return readGuests(await host.shell(script, 10_000));
}

export const readGuests = (output: string): Guest[] =>
  output.split('\n').flatMap((line) => {
    const [, kind, id] = /^(qemu-server|lxc)\/(\d+)\.conf$/.exec(line) ?? [];
    return kind === 'qemu-server' || kind === 'lxc' ? [{ kind, id: Number(id) }] : [];
  });

const guestsStayBehind = (name: string, guests: readonly string[]): string =>
  `The configuration of ${guests.length === 1 ? 'guest' : 'guests'} ${listed(guests)} stays in /etc/pve/nodes/${name}. After the removal, Topology says which guest another node can take, and how.`;

/** Names the guests that stay behind. Null when there are none. */
export function guestsLeft(guests: readonly Guest[], name: string): string | null {
  if (guests.length === 0) return null;
  const ids = guests
    .map(({ id }) => id)
    .sort((a, b) => a - b)
    .map(String);
  return guestsStayBehind(name, ids);
}

/** Says what the removal would do. Rejects with why it cannot be done. Changes nothing. */
async function planProxmoxRemoval(survey: Survey, nodeId: number, name: string): Promise<RemovalPlan> {
  const why = whyNotRemoved(survey, nodeId, name);
  if (why !== null) throw new Error(why);
  const [first] = survey.nodes;
  if (first === undefined) throw new Error(NO_NODE_REACHABLE);
  const guests = await guestsOf(first, name);
  const { totalVotes, expectedVotes, quorum } = survey.status.quorum;
  const votes = survey.status.members.find((one) => one.nodeId === nodeId)?.votes ?? 0;
  // pvecm leaves expected_votes as it is (delnode in PVE/API2/ClusterConfig.pm).
  const given = model(parse(survey.present)).quorum.expectedVotes;
  const expected = Math.max(given ?? 0, expectedVotes - votes);
  const stale =
    expected > expectedVotes - votes
      ? [
          `corosync.conf keeps "expected_votes: ${expected}", so the vote of ${name} stays expected. Remove that line afterwards.`,
        ]
      : [];
  const left = guestsLeft(guests, name);
  return {
    nodeId,
    name,
    state: 'absent',
    nodes: [{ nodeId, name, state: 'absent' }],
    isLocal: false,
    before: { present: totalVotes, expected: expectedVotes, quorum },
    after: { present: totalVotes, expected, quorum: Math.floor(expected / 2) + 1 },
    guests: guests.map(({ id }) => id),
    sentences: [],
    warnings: [...stale, ...(left === null ? [] : [left])],
  };
}

/** Null once the member `asked` runs a corosync.conf without the node. Until then its vote is still expected. */
export function whyStillThere(
  asked: string,
  { cmap, treeConf }: Pick<AdoptedFacts, 'cmap' | 'treeConf'>,
  name: string,
): string | null {
  if (treeConf === null || treeConf === '') return treeUnread(asked);
  if (model(parse(treeConf)).nodelist.map(proxmoxName).includes(name)) return `the cluster still lists ${name}`;
  return Number(cmap.get('totem.config_version')) === versionOf(treeConf)
    ? null
    : `Corosync on ${asked} does not run the new corosync.conf`;
}

export async function removeProxmox(
  fleet: Fleet,
  survey: Survey,
  nodeId: number,
  name: string,
  watch: Watch,
): Promise<void> {
  const why = whyNotRemoved(survey, nodeId, name);
  if (why !== null) throw new Error(why);
  const [first] = survey.nodes;
  if (first === undefined) throw new Error(NO_NODE_REACHABLE);
  const command = `pvecm delnode ${quote(name)}`;
  const procedure = new Procedure(
    [
      { id: 'pvecm', title: `Remove ${name} with pvecm`, command },
      { id: 'verify', title: `Check that the cluster no longer lists ${name}`, command: 'pvecm nodes' },
      { id: 'left', title: `Look for what is left of ${name}`, command: null },
    ],
    { signal: watch.signal, onStep: (step) => watch.onStep({ ...step, where: first.name }) },
  );
  try {
    await procedure.step('pvecm', async (say) => {
      const said = await first.host.shell(`${command} </dev/null 2>&1`, PVECM_MS);
      // pvecm tries to stop Corosync on the node, which fails when the node is off.
      if (said !== '') say(/CS_ERR_NOT_EXIST/.test(said) ? `${name} was off already` : said);
    });
    const ring = survey.nodes.filter(({ facts }) => facts.quorum?.quorate === true);
    await procedure.step('verify', () =>
      until(GONE_MS, () => firstMissing(ring, (node, facts) => whyStillThere(node.name, facts, name))),
    );
    await procedure.step('left', async (say) => {
      for (const sentence of await leftoverWords(fleet, survey.view.id, name)) say(sentence);
    });
  } catch (error) {
    procedure.end();
    throw error;
  }
}

/** Rejects with the reason when the node cannot be removed. */
export async function planRemoval(
  { fleet }: DriverContext,
  clusterId: string,
  nodeIds: readonly number[],
): Promise<RemovalPlan> {
  const [nodeId = 0] = nodeIds;
  const survey = await surveyCluster(fleet, clusterId);
  const why = whyNotChanged(survey);
  if (why !== null) throw new Error(why);
  const member = survey.view.members.find((one) => one.nodeId === nodeId);
  if (member === undefined) throw new Error(noSuchNode(survey.view.name, nodeId));
  return planProxmoxRemoval(survey, nodeId, member.name);
}
