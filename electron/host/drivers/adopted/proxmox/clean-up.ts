/** Asks a cluster of Proxmox VE what is left of its former nodes, and cleans up what a person has chosen. */
import { model, parse } from '../../../../../agent/conf/index.ts';
import { Procedure } from '../../../../../agent/procedure.ts';
import { messageOf } from '../../../../../agent/result.ts';
import { words } from '../../../../words/index.ts';
import { sanitized } from '../../../agent/received.ts';
import type { RemovedNode } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import type { DriverContext } from '../../driver.ts';
import { digestOf, surveyCluster, type SurveyedNode } from '../survey.ts';
import type { Watch } from '../watch.ts';
import { namesIn, proxmoxFiles, readText } from './host-files.ts';
import { GUEST_FOLDERS, leftoversOf, NAMING_FILES, type FormerNode, type FoundLeftover } from './leftovers.ts';

const ASK_MS = 15_000;
const CLEAN_MS = 120_000;
const OWN_KEYS =
  'for one in /root/.ssh/*.pub /etc/ssh/ssh_host_*.pub; do [ ! -e "$one" ] || cat "$one" || exit 1; done';

interface Found {
  readonly name: string;
  readonly leftovers: readonly FoundLeftover[];
  /** A member with quorum. */
  readonly member: SurveyedNode;
  /** The former node itself, when it is a host that answers. */
  readonly own: SurveyedNode | undefined;
}

/** Rejects when no node has quorum, because a node without quorum may have an outdated list of members. */
async function findLeftovers(fleet: Fleet, clusterId: string): Promise<Found[]> {
  const { nodes } = await surveyCluster(fleet, clusterId);
  const removed = new Set(fleet.hosts().flatMap(({ id, leftCluster }) => (leftCluster ? [id] : [])));
  const member = nodes.find(({ facts, link }) => !removed.has(link.id) && facts.quorum?.quorate === true);
  if (member === undefined) throw new Error(words.noQuorumForTree);
  const hostId = member.link.id;
  const members = model(parse(await readText(fleet, hostId, 'corosync.conf'))).nodelist.flatMap(
    ({ name }) => name ?? [],
  );
  if (!members.includes(member.name)) throw new Error(words.treeUnread(member.name));
  const folders = await namesIn(fleet, hostId, 'nodes');
  const names = [...new Set([...folders, ...nodes.map(({ name }) => name)])].filter((name) => !members.includes(name));
  if (names.length === 0) return [];
  const files = new Map(
    await Promise.all(NAMING_FILES.map(async (path) => [path, await readText(fleet, hostId, path)] as const)),
  );
  const keys = await Promise.all(
    members.map(
      async (name) =>
        (await nodes
          .find((one) => one.name === name)
          ?.host.shell(OWN_KEYS, ASK_MS)
          .catch(() => null)) ?? null,
    ),
  );
  const common = {
    members,
    files,
    keysInUse: keys.join('\n'),
    silent: members.filter((_name, index) => keys[index] === null),
  };
  const folderOf = async (name: string): Promise<FormerNode['folder']> => {
    const below = async (kind: string) =>
      (await namesIn(fleet, hostId, `nodes/${name}/${kind}`)).map((file) => `${kind}/${file}`);
    const guestFiles = (await Promise.all(GUEST_FOLDERS.map(below))).flat();
    return { guestFiles, hostKeys: await readText(fleet, hostId, `nodes/${name}/ssh_known_hosts`) };
  };
  return Promise.all(
    names.sort().map(async (name) => {
      const own = nodes.find((one) => one.name === name);
      const folder = folders.includes(name) ? await folderOf(name) : null;
      return {
        name,
        member,
        own,
        leftovers: leftoversOf({ ...common, name, folder, corosync: await corosyncOn(own) }),
      };
    }),
  );
}

async function corosyncOn(node: SurveyedNode | undefined): Promise<FormerNode['corosync']> {
  if (node === undefined) return 'unknown';
  const { quorum, running } = node.facts;
  if (running.corosync) return quorum === null ? 'unknown' : quorum.quorate ? 'quorate' : 'runs';
  const unit = await node.host
    .shell('limited 10 systemctl is-enabled corosync 2>/dev/null; exit 0', ASK_MS)
    .catch(() => '');
  return unit === '' ? 'unknown' : unit === 'masked' ? 'masked' : 'starts-at-boot';
}

export async function removedNodes(fleet: Fleet, clusterId: string): Promise<RemovedNode[]> {
  const found = (await findLeftovers(fleet, clusterId)).filter(({ leftovers }) => leftovers.length > 0);
  return sanitized(
    found.map(({ leftovers, name }) => ({
      name,
      leftovers: leftovers.map(({ cleaning, command, id, text }) => ({ cleaning, command, id, text })),
    })),
  );
}

export function cleanUp(
  { fleet, operations }: DriverContext,
  clusterId: string,
  name: string,
  ids: readonly string[],
): string {
  return operations.start(
    {
      kind: 'remove-node',
      title: `Clean up after ${name}`,
      result: `The chosen leftovers of ${name} are cleaned up.`,
      cancellable: true,
      locks: [clusterId],
      clusterId,
    },
    ({ signal, step }) => cleanChosen(fleet, clusterId, name, ids, { onStep: step, signal }),
  );
}

async function cleanChosen(
  fleet: Fleet,
  clusterId: string,
  name: string,
  ids: readonly string[],
  { onStep, signal }: Pick<Watch, 'onStep' | 'signal'>,
): Promise<void> {
  // The cluster may have changed since the page asked: a new node may have this name by now.
  const found = (await findLeftovers(fleet, clusterId)).find((one) => one.name === name);
  if (found === undefined) throw new Error(`${name} is no former node of this cluster. Nothing was changed.`);
  const chosen = found.leftovers.filter(({ id }) => ids.includes(id));
  const kept = chosen.find(({ how }) => how === null);
  if (kept !== undefined) throw new Error(`Nothing was changed. ${kept.text} ${kept.command ?? ''}`.trim());
  const procedure = new Procedure(
    chosen.map(({ cleaning, command, id }) => ({
      id,
      title: `${id}: ${cleaning?.replace(/\.(?: .*)?$/, '')}`,
      command,
    })),
    { signal, onStep: (step) => onStep({ ...step, where: step.id === 'corosync' ? name : found.member.name }) },
  );
  try {
    for (const { how, id } of chosen)
      await procedure.step(id, async (say) => {
        const said = await carryOut(fleet, found, how);
        if (said !== '') say(said);
      });
  } finally {
    procedure.end();
  }
  const still = (await findLeftovers(fleet, clusterId))
    .find((one) => one.name === name)
    ?.leftovers.find(({ id }) => ids.includes(id));
  if (still !== undefined) throw new Error(`This is still there: ${still.text}`);
}

async function carryOut(fleet: Fleet, { member, name, own }: Found, how: FoundLeftover['how']): Promise<string> {
  if (how === null) return '';
  if (how.kind !== 'rewrite') {
    const node = how.kind === 'on-member' ? member : own;
    if (node === undefined) throw new Error(words.notConnected(name));
    return node.host.shell(how.script, CLEAN_MS);
  }
  const { after, before, path } = how;
  const outcome = await proxmoxFiles(fleet, member.link.id).writeFile(
    path,
    Buffer.from(after).toString('base64'),
    digestOf(before),
  );
  if (outcome.kind === 'changed') throw new Error(words.firewallFileHasChanged(path));
  if (outcome.kind === 'refused') throw new Error(words.firewallFileRefused(path, outcome.errno));
  return '';
}

/** Sentences on what is left of a node that was just removed. Never rejects: the removal has succeeded. */
export const leftoverWords = (fleet: Fleet, clusterId: string, name: string): Promise<string[]> =>
  removedNodes(fleet, clusterId).then(
    (all) => {
      const { leftovers = [] } = all.find((one) => one.name === name) ?? {};
      const sentences = leftovers.map(({ cleaning, command, text }) =>
        cleaning === null ? `${text} ${command ?? ''}`.trim() : text,
      );
      const canClean = leftovers.some(({ cleaning }) => cleaning !== null);
      if (leftovers.length === 0)
        return [`/etc/pve has no folder of ${name}. Keep the node off: it still has the old corosync.conf.`];
      return canClean ? [...sentences, 'The page Topology offers to clean up.'] : sentences;
    },
    (error: unknown) => [`It is not known what is left of ${name}: ${messageOf(error)}`],
  );
