/** The state of high availability, as the commands and the app show it. */
import { whyNotArmed } from '../../core/changes/edit-conf/early-arming.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { guestFiles, storagesOf } from '../../guests/guest-files.ts';
import { diskStorages } from '../../guests/storages/nfs.ts';
import type { HaState } from '../../core/pacemaker/ha-state.ts';
import { holdsIn, isOfMove } from '../../pacemaker/holds.ts';
import {
  hasConfiguration,
  isInstalled,
  lookAtPacemaker,
  setProperty,
  type SeenPacemaker,
} from '../../pacemaker/pacemaker.ts';
import type { Check } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { Node } from '../../node/node.ts';
import { openApply } from '../edit-conf/apply.ts';
import { proofPorts } from '../storage/check-shared.ts';
import {
  askMembers,
  checkSoftdogs,
  checkStorages,
  fencingOn,
  runsPacemaker,
  whyNotInHa,
  type Answers,
  type PlacedGuest,
} from './ask-members.ts';
import { followNames, untilPacemakerIsWhole } from './follow-members.ts';
import { checkEngine, checkFencing, checkMembers, checkVotes, outsideHa } from './plan.ts';

const EMPTY = {
  isPaused: false,
  isQuorate: false,
  nodes: [],
  resources: [],
  rules: [],
  fencing: { kind: 'none', devices: [], resets: [] },
} as const;

type Ask = (nodes: readonly string[], guests: readonly PlacedGuest[]) => Promise<Answers>;

const asking =
  (node: Node): Ask =>
  (nodes, guests) =>
    askMembers(proofPorts(node), nodes, guests);

/** An open page asks every few seconds, and each question is a login on other nodes. */
const REUSE_MS = 15_000;

/** Like `haState`, but the same question goes to the nodes only every `REUSE_MS`. */
export function polledHaState(node: Node): () => Promise<HaState> {
  let last: { readonly question: string; readonly atMs: number; readonly answers: Promise<Answers> } | undefined;
  const ask: Ask = (nodes, guests) => {
    const question = JSON.stringify([nodes, guests]);
    const atMs = node.clock.monotonic();
    if (last?.question !== question || atMs - last.atMs >= REUSE_MS)
      last = { question, atMs, answers: asking(node)(nodes, guests) };
    return last.answers;
  };
  return () => haState(node, ask);
}

export async function haState(node: Node, ask = asking(node)): Promise<HaState> {
  const status = node.engine.status();
  const seen = isInstalled() ? await lookAtPacemaker().catch(messageOf) : null;
  if (seen === null || typeof seen === 'string') {
    const outside = await checkOutside(node, status, ask);
    const checks = [...checksOf(status), ...(status === null ? [] : [outside ?? checkFencing(null, null, [])])];
    const rest = { ...EMPTY, checks, ...(outside !== null && { runsElsewhere: true }) };
    return seen === null
      ? { ...rest, pacemaker: 'absent', reason: null }
      : { ...rest, pacemaker: 'stopped', reason: seen, isSetUp: hasConfiguration() };
  }
  const { fencing, isPaused, isQuorate, resources, rules } = seen;
  const members = membersOf(status);
  const outside = status === null ? [] : outsideHa(status, seen.nodes);
  const guests = await placedGuests(node, resources);
  const asked = members.filter(
    (name) => fencing.kind === 'watchdog' || outside.includes(name) || guests.some((guest) => guest.node === name),
  );
  const answers = await ask(asked, guests);
  const { away, checks: storages } = checkStorages(guests, answers);
  const isOutside = (name: string): boolean =>
    outside.includes(name) && answers.get(name)?.ok === true && !runsPacemaker(answers.get(name));
  return {
    pacemaker: 'running',
    reason: null,
    isPaused,
    isQuorate,
    nodes: seen.nodes.map((one) => (isOutside(one.name) ? { ...one, isOutside: true } : one)),
    resources: resources.map((one) => {
      const awayStorages = away.get(one.name);
      return awayStorages === undefined ? one : { ...one, awayStorages };
    }),
    rules,
    fencing,
    checks: [
      ...checksOf(status),
      ...(status === null ? [] : checkMembers(status, seen, answers)),
      ...(fencing.kind === 'watchdog' ? checkSoftdogs(answers) : []),
      ...storages,
      ...checkMoves(seen),
    ],
  };
}

/** Leaves out whether the cluster can move to Corosync: only a plan finds that out. */
const checksOf = (status: EngineStatus | null): HaState['checks'] =>
  status === null ? [] : [checkEngine(status, null), checkVotes(status)];

const membersOf = (status: EngineStatus | null): string[] =>
  (status?.members ?? []).flatMap(({ name, state }) => (state === 'member' ? (name ?? []) : []));

/** A node without Pacemaker knows nothing of HA. Null unless Pacemaker runs on another node; a few are enough to ask. */
async function checkOutside(node: Node, status: EngineStatus | null, ask: Ask): Promise<Check | null> {
  const others = membersOf(status).filter((name) => name !== node.hostname);
  if (status?.engine !== 'corosync' || others.length === 0) return null;
  const answers = await ask([node.hostname, ...others.slice(0, 3)], []);
  const running = others.find((name) => runsPacemaker(answers.get(name)));
  if (running === undefined) return null;
  const why = whyNotInHa(node.hostname, answers.get(node.hostname), fencingOn(answers.get(running)));
  return { id: 'nodes', title: 'Pacemaker on every node', state: 'fail', detail: `It runs on ${running}. ${why}` };
}

async function placedGuests({ tree }: Node, resources: HaState['resources']): Promise<PlacedGuest[]> {
  if (resources.every(({ vmid }) => vmid === null)) return [];
  // Pacemaker's own state is still worth showing while pmxcfs restarts.
  const [files, all] = await Promise.all([guestFiles(tree, null), storagesOf(tree)]).catch(() => [[], []] as const);
  return resources.flatMap(({ name, nodes: [node], onlyOn, vmid }) => {
    const file = files.find((one) => one.vmid === vmid);
    if (file === undefined || node === undefined) return [];
    const storages = diskStorages(file, all).filter(({ isShared, mountPoint }) => isShared || mountPoint !== null);
    return storages.length === 0
      ? []
      : { name, node, storages, needsLocks: file.kind === 'vm' && onlyOn?.length !== 1 };
  });
}

const checkMoves = ({ configuration }: SeenPacemaker): HaState['checks'] =>
  holdsIn(configuration)
    .filter(isOfMove)
    .map(({ kind, node, reason, resource, target, vmid }) => ({
      id: `move-${resource}-${kind}`,
      title: `Migration of guest ${vmid}`,
      state: 'warn',
      detail:
        `The guest remains on ${node} and will move to ${target ?? 'another node'} when this problem is fixed: ${reason}.` +
        (kind === 'failed-move' ? ' Until then, HA does not restart the guest after a crash.' : ''),
    }));

/** In maintenance mode, Pacemaker starts, stops and fences nothing. */
export async function pauseHa(
  node: Node,
  { author, isPaused }: { readonly isPaused: boolean; readonly author: string },
): Promise<void> {
  const refusal = isPaused ? null : whyNotArmed(await openApply(node));
  if (refusal !== null) throw new Error(refusal);
  if (!isPaused && isInstalled()) {
    await followNames(node, () => undefined);
    await untilPacemakerIsWhole(node);
  }
  await setProperty('maintenance-mode', isPaused ? 'true' : null);
  node.log('notice', `${author} ${isPaused ? 'paused' : 'resumed'} high availability`);
}
