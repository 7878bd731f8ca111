/** Asks a cluster of Proxmox VE what is left of its former nodes, and cleans up what a person has chosen. */
import { hostnameOf, valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { isQuorateHost, runsCorosync } from '../../../../agent/core/health/observation/host-state.ts';
import { Procedure } from '../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { sanitized } from '../../agent/received.ts';
import type { Leftover, RemovedNode } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { notConnected } from '../../fleet/remote-host.ts';
import { runOn } from '../../read-host/ask-members.ts';
import type { HostReading } from '../../read-host/host-reading.ts';
import type { DriverContext } from '../driver.ts';
import { digestOf, NO_QUORUM_FOR_TREE, surveyCluster, treeUnread, type SurveyedNode } from '../adopted/survey.ts';
import type { Watch } from '../adopted/wait.ts';
import { BACKUPS, keepCopy } from './file-script.ts';
import { hasConfOf, hostKeysOf, keysIn, nodesNamedIn, proxmoxMembers, withoutDomain } from './former-nodes.ts';
import { namesIn, proxmoxFiles, readText } from './host-files.ts';
import { GUEST_FOLDERS, KNOWN_HOSTS, leftoversOf, NAMING_FILES } from './leftovers.ts';
import type { FormerNode, FoundLeftover } from './leftovers.ts';
import { filesIn } from './guests.ts';

const ASK_MS = 15_000;
const CLEAN_MS = 120_000;
export const OWN_KEYS =
  'for one in /root/.ssh/*.pub /etc/ssh/ssh_host_*.pub; do [ ! -e "$one" ] || cat "$one" || exit 1; done';
/** The copy of a folder is what remains to show that its name was a node's. */
const COPIES = `ls ${BACKUPS} 2>/dev/null; exit 0`;

interface Found {
  readonly name: string;
  readonly leftovers: readonly FoundLeftover[];
  /** A member with quorum. */
  readonly member: SurveyedNode;
  /** The former node itself, when it answers and still has the cluster's file. */
  readonly own: SurveyedNode | undefined;
}

/** Rejects when no node has quorum, because a node without quorum may have an outdated list of members. */
async function findLeftovers(fleet: Fleet, clusterId: string): Promise<Found[]> {
  const { nodes } = await surveyCluster(fleet, clusterId);
  const removed = new Set(fleet.hosts().flatMap(({ id, leftCluster }) => (leftCluster ? [id] : [])));
  const staying = nodes.filter(({ link }) => !removed.has(link.id));
  const member = staying.find(({ facts }) => isQuorateHost(facts.observation));
  if (member === undefined) throw new Error(NO_QUORUM_FOR_TREE);
  const hostId = member.link.id;
  const conf = await readText(fleet, hostId, 'corosync.conf');
  const folders = await namesIn(fleet, hostId, 'nodes');
  const members = proxmoxMembers(
    conf,
    folders,
    new Map(staying.map(({ facts, nodeId }) => [nodeId, hostnameOf(facts.observation)])),
  );
  if (!members.some(({ nodeId }) => nodeId === member.nodeId)) throw new Error(treeUnread(member.name));
  const files = new Map(
    await Promise.all(NAMING_FILES.map(async (path) => [path, await readText(fleet, hostId, path)] as const)),
  );
  const askMembers = (script: string): Promise<(string | null)[]> =>
    Promise.all(
      members.map(async ({ nodeId }) => {
        const host = staying.find((one) => one.nodeId === nodeId)?.host;
        return (await host?.shell(script, ASK_MS).catch(() => null)) ?? null;
      }),
    );
  const copies = [...(await askMembers(COPIES)).join('\n').matchAll(/^node-(.+)-\d+\.tar\.gz$/gm)];
  const wereNodes = [...folders, ...nodes.map(hostOf), ...copies.flatMap(([, name]) => name ?? [])];
  const names = [...new Set([...wereNodes, ...nodesNamedIn(files)])].filter(
    (name) => !members.some((one) => one.names.includes(name)),
  );
  if (names.length === 0) return [];
  const keys = await askMembers(OWN_KEYS);
  const common = {
    members: members.map(({ name }) => name),
    unplaced: members.flatMap(({ isUnplaced, name }) => (isUnplaced ? name : [])),
    files,
    keysInUse: keys.join('\n'),
    silent: members.flatMap(({ name }, index) => (keys[index] === null ? name : [])),
  };
  return Promise.all(
    names.sort().map(async (name) => {
      const own = nodes.find((one) => hostOf(one) === name);
      const folder = folders.includes(name) ? await folderOf(member, name) : null;
      const hostKeys = hostKeysOf(name, files.get(KNOWN_HOSTS) ?? '', folder?.hostKeys ?? '');
      const machine = await machineOf(fleet, { conf, hostKeys, name, own });
      const leftovers = leftoversOf({ ...common, ...machine, name, folder, wasNode: wereNodes.includes(name) });
      return { name, member, own, leftovers };
    }),
  );
}

const hostOf = ({ facts }: SurveyedNode): string => withoutDomain(hostnameOf(facts.observation));

async function folderOf({ host }: SurveyedNode, name: string): Promise<FormerNode['folder']> {
  // A snapshot's section follows the guest's own options, and is not needed.
  const script = `cd ${quote(`/etc/pve/nodes/${name}`)} && echo . && printf '\\f.\\n' && limited 10 find . ! -type d || exit 1
for file in ssh_known_hosts ${GUEST_FOLDERS.map((kind) => `${kind}/*.conf`).join(' ')}; do
  [ ! -f "$file" ] || { printf '\\f%s\\n' "$file" && limited 5 sed '/^\\[/,$d' "$file"; } || exit 1
done; printf '\\fend\\n.'`;
  const texts = filesIn(await host.shell(script, CLEAN_MS));
  const files = (texts.get('.') ?? '').split('\n').flatMap((line) => (line === '' ? [] : line.slice('./'.length)));
  const ofGuests = files.sort().filter((file) => GUEST_FOLDERS.some((kind) => file.startsWith(`${kind}/`)));
  const guests = new Map(ofGuests.map((file) => [file, texts.get(file) ?? '']));
  return { files, guests, hostKeys: texts.get('ssh_known_hosts') ?? '' };
}

type Machine = Pick<FormerNode, 'corosync' | 'isOn' | 'ownKeys'>;

/** Finds the host of a former node by its SSH host key. The name is not enough, because another cluster may use it too. */
async function machineOf(
  fleet: Fleet,
  { conf, hostKeys, name, own }: Pick<Found, 'name' | 'own'> & { conf: string; hostKeys: readonly string[] },
): Promise<Machine> {
  const hosts = fleet
    .hosts()
    .map(({ id }) => fleet.host(id))
    .filter((host) =>
      own === undefined
        ? withoutDomain(valueOf(host.adopted?.observation.system)?.hostname ?? '') === name
        : host === own.link,
    );
  let isOn = false;
  for (const host of hosts) {
    const { ssh } = host;
    if (ssh === null) continue;
    const ask = (script: string): Promise<string> => runOn({ name, ssh }, script, ASK_MS).catch(() => '');
    const ownKeys = await ask(OWN_KEYS);
    const facts = own?.facts ?? (await host.inspect().catch(() => null));
    if (facts !== null && (own !== undefined || keysIn(ownKeys).some((key) => hostKeys.includes(key))))
      return { isOn: true, ownKeys, corosync: await corosyncOn(conf, facts, ask) };
    isOn ||= hostKeys.length === 0 || ownKeys === '' || facts === null;
  }
  return { isOn: isOn || own !== undefined, ownKeys: '', corosync: 'unknown' };
}

async function corosyncOn(
  conf: string,
  facts: HostReading,
  ask: (script: string) => Promise<string>,
): Promise<FormerNode['corosync']> {
  const hasConf = hasConfOf(conf, facts.observation);
  if (hasConf !== true) return hasConf === null ? 'unknown' : 'separated';
  const quorum = valueOf(facts.observation.engine)?.quorum;
  if (runsCorosync(facts.observation)) return quorum === undefined ? 'unknown' : quorum.quorate ? 'quorate' : 'runs';
  const unit = (await ask('limited 10 systemctl is-enabled corosync 2>/dev/null; exit 0')).trim();
  return unit === '' ? 'unknown' : unit === 'masked' ? 'masked' : 'starts-at-boot';
}

export async function removedNodes(fleet: Fleet, clusterId: string): Promise<RemovedNode[]> {
  const found = (await findLeftovers(fleet, clusterId)).filter(({ leftovers }) => leftovers.length > 0);
  return sanitized(
    found.map(({ leftovers, name }) => ({
      name,
      leftovers: leftovers.map(({ how: _how, ...shown }) => shown),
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
      result: `The selected leftover entries for ${name} were cleaned up.`,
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
  if (found === undefined) throw new Error(`${name} is not a former node of this cluster. Nothing was changed.`);
  const chosen = found.leftovers.filter(({ id }) => ids.includes(id));
  if (chosen.length < new Set(ids).size)
    throw new Error(
      `The leftover entries for ${name} have changed since they were listed. Nothing was changed. Review them again.`,
    );
  const kept = chosen.find(({ how }) => how === null);
  if (kept !== undefined) throw new Error(`Nothing was changed. ${sentenceOf(kept)}`);
  const procedure = new Procedure(
    [
      ...chosen.map(({ cleaning, command, id }) => ({
        id,
        title: `${id}: ${cleaning?.replace(/\.(?: .*)?$/, '')}`,
        command,
      })),
      { id: 'left', title: `Check for leftover entries for ${name}`, command: null },
    ],
    { signal, onStep: (step) => onStep({ ...step, where: step.id === 'corosync' ? name : found.member.name }) },
  );
  try {
    for (const { how, id } of chosen)
      await procedure.step(id, async (say) => {
        const said = await carryOut(fleet, found, how);
        if (said !== '') say(said);
      });
    await procedure.step('left', async (say) => {
      const left = (await findLeftovers(fleet, clusterId)).find((one) => one.name === name)?.leftovers ?? [];
      const still = left.find(({ id }) => ids.includes(id));
      if (still !== undefined) throw new Error(`Still present: ${still.text}`);
      // The page shows no note on the node's Corosync when nothing else is left, so it is said here once more.
      const note = found.leftovers.filter(({ how, id }) => id === 'corosync' && how === null && left.length === 0);
      for (const one of [...note, ...left]) say(sanitized(sentenceOf(one)));
    });
  } finally {
    procedure.end();
  }
}

const sentenceOf = ({ cleaning, command, text }: Leftover): string =>
  cleaning === null ? `${text} ${command ?? ''}`.trim() : text;

async function carryOut(fleet: Fleet, { member, name, own }: Found, how: FoundLeftover['how']): Promise<string> {
  if (how === null) return '';
  if (how.kind !== 'remove-lines') {
    const node = how.kind === 'on-member' ? member : own;
    if (node === undefined) throw new Error(notConnected(name));
    return node.host.shell(how.script, CLEAN_MS);
  }
  const { lines, path } = how;
  // Another key of the same file may have gone in the step before.
  const before = await readText(fleet, member.link.id, path);
  const after = before
    .split('\n')
    .filter((line) => !lines.includes(line))
    .join('\n');
  const copied = await member.host.shell(keepCopy(path), ASK_MS);
  const outcome = await proxmoxFiles(fleet, member.link.id).writeFile(
    path,
    Buffer.from(after).toString('base64'),
    digestOf(before),
  );
  if (outcome.kind === 'changed') throw new Error(`Someone else has changed ${path} in the meantime.`);
  if (outcome.kind === 'refused') throw new Error(`Could not write ${path} to /etc/pve (${outcome.errno}).`);
  return copied;
}

/** Sentences on what is left of a node that was just removed. Never rejects: the removal has succeeded. */
export const leftoverWords = (fleet: Fleet, clusterId: string, name: string): Promise<string[]> =>
  removedNodes(fleet, clusterId).then(
    (all) => {
      const { leftovers = [] } = all.find((one) => one.name === name) ?? {};
      const sentences = leftovers.map(sentenceOf);
      const canClean = leftovers.some(({ cleaning }) => cleaning !== null);
      if (leftovers.length === 0)
        return [
          `/etc/pve has no leftover entries for ${name}. Keep the node powered off until it is reinstalled or separated from the cluster.`,
        ];
      return canClean ? [...sentences, 'You can clean up the leftover entries on the Topology page.'] : sentences;
    },
    (error: unknown) => [`Could not check for leftover entries for ${name}: ${messageOf(error)}`],
  );
