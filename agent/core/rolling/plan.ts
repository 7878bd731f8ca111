/**
 * Plans a whole rolling update or reboot before anything moves. The guests of a node come home before the next node begins. So each
 * node finds the cluster as it is now, and its guests find the room at home that they have left. Pure.
 */
import { adviseOnReturn } from '../health/faults/return-advice.ts';
import { findingText } from '../health/finding.ts';
import { nodeNamed } from '../conf/named-node.ts';
import { counted } from '../counted.ts';
import { listDoubleStarts } from '../may-stop/double-starts.ts';
import { capitalize, withFullStop } from '../typography.ts';
import { guestName, nodeIn, type Inquiry, type SeenCluster } from './facts.ts';
import { planGates } from './gate-findings.ts';
import { clusterObstacles, faultsIn, faultsOfCheckup, stopFindings, type Fault } from './gates.ts';
import { ALL, placesOn, runningOn, type Choices, type NodePlaces, type Stuck } from './placement.ts';

/** A server with much memory takes ten minutes to boot. */
export const USUAL_PATIENCE_S = 900;

export interface RollingRequest extends Choices {
  readonly kind: 'update' | 'reboot';
  /** Names or ids, in the order of their turns. Empty for all nodes. */
  readonly nodes: readonly string[];
  readonly skip: readonly string[];
  /** The run pauses when a node is empty, for instance for its firmware. */
  readonly holds: boolean;
  /** The run pauses when a wait has made no progress for so many seconds. */
  readonly patienceS: number;
  /** The keys of the objections that the person accepts. */
  readonly accepts?: readonly string[];
}

export interface PlannedNode extends Pick<NodePlaces, 'guests' | 'services'> {
  readonly name: string;
  readonly haSteps: NodePlaces['haSteps'];
  readonly notes: readonly string[];
}

export interface RollingPlan {
  readonly kind: RollingRequest['kind'];
  readonly isPossible: boolean;
  /** The guests and services that cannot simply move. */
  readonly stuck: readonly Stuck[];
  /** Sentences on all else that keeps the run from beginning. */
  readonly obstacles: readonly string[];
  /** The person may accept these. Each is an obstacle until then. */
  readonly objections: readonly Fault[];
  /** In the order of their turns. */
  readonly nodes: readonly PlannedNode[];
  readonly skipped: readonly string[];
  /** The cluster has these faults already, so the run does not stop for them. */
  readonly known: readonly Fault[];
}

/** The plan is valid when the inquiry has no open question afterwards. */
export function planRun(inquiry: Inquiry, request: RollingRequest): RollingPlan {
  const { seen } = inquiry;
  const { mistakes, order, skipped } = orderOf(seen, request);
  const first = [...mistakes, ...unknownChoices(seen, request), ...clusterObstacles(seen), ...absenceRemedy(seen)];
  const plan = { kind: request.kind, isPossible: false, stuck: [], nodes: [], skipped, known: [], objections: [] };
  const [anyNode] = order;
  if (first.length > 0 || anyNode === undefined)
    return { ...plan, obstacles: first.length > 0 ? first : ['Every node is skipped.'] };

  const turns = order.map((name, index) => planNode(inquiry, request, name, order.slice(0, index)));
  const checkup = inquiry.ask({ kind: 'checkup', node: anyNode });
  const unexamined = checkup.ok
    ? checkup.value.silent.map(({ name, reason }) => `The health check got no response from ${name}: ${reason}`)
    : [checkup.error];
  const objections = [
    ...turns.flatMap((turn) => turn.objections),
    ...listDoubleStarts(checkup.ok ? checkup.value.findings : [], order).map((found) => ({
      key: found.id,
      text: findingText(found),
    })),
  ];
  const open = objections.flatMap(({ key, text }) => (request.accepts?.includes(key) === true ? [] : text));
  const obstacles = [...new Set([...turns.flatMap((turn) => turn.obstacles), ...open, ...unexamined])];
  const stuck = turns.flatMap((turn) => turn.stuck);
  return {
    ...plan,
    isPossible: obstacles.length === 0 && stuck.every(({ chosen }) => chosen !== null),
    stuck,
    obstacles,
    objections,
    nodes: withOneFragileNote(turns.map(({ node }) => node)),
    known: [...faultsIn(seen), ...(checkup.ok ? faultsOfCheckup(checkup.value) : [])],
  };
}

const absenceRemedy = ({ cluster }: SeenCluster): string[] =>
  cluster.nodes.some(({ state }) => state === 'absent')
    ? [
        `A rolling update or reboot takes a node down only while all others are online, including skipped ones. ${cluster.contest === undefined ? 'Start each offline node, or remove it from the cluster.' : adviseOnReturn(cluster.contest)}`,
      ]
    : [];

const FRAGILE = 'While a node is down, the cluster cannot tolerate another node failure.';

/** This note holds for the whole run, so it stands at its first node only. */
function withOneFragileNote(nodes: readonly PlannedNode[]): PlannedNode[] {
  const first = nodes.find(({ notes }) => notes.includes(FRAGILE));
  return nodes.map((node) => (node === first ? node : { ...node, notes: node.notes.filter((one) => one !== FRAGILE) }));
}

/** Without names, the node with the fewest running guests is first: an update that breaks it then costs least. */
function orderOf(seen: SeenCluster, request: RollingRequest): Record<'mistakes' | 'order' | 'skipped', string[]> {
  const members = seen.cluster.nodes.map(({ name, nodeId }) => ({ name, nodeId, addresses: [] }));
  const mistakes: string[] = [];
  const resolveNodeNames = (words: readonly string[]): string[] => [
    ...new Set(
      words.flatMap((word) => {
        const found = nodeNamed(members, word);
        if (!found.ok) mistakes.push(capitalize(found.error));
        return found.ok ? found.value.name : [];
      }),
    ),
  ];
  const load = (name: string): number => runningOn(seen, name).length;
  const all = members.toSorted((a, b) => load(a.name) - load(b.name) || a.nodeId - b.nodeId).map(({ name }) => name);
  const named = request.nodes.length === 0 ? all : resolveNodeNames(request.nodes);
  const skipped = resolveNodeNames(request.skip);
  return { mistakes, skipped, order: named.filter((name) => !skipped.includes(name)) };
}

/** A choice with a typing mistake would be dropped without a word. */
function unknownChoices({ guests, ha }: SeenCluster, { copyDisks, migrate = [], shutDown }: Choices): string[] {
  const numbers = [ALL, ...guests.map(({ vmid }) => String(vmid))];
  const services = (ha?.ok === true ? ha.value.resources : []).map(({ id }) => id);
  return [
    ...[...copyDisks, ...migrate].filter((id) => !numbers.includes(id)).map((id) => `No guest has the VMID ${id}.`),
    ...shutDown
      .filter((id) => !numbers.includes(id) && !services.includes(id))
      .map((id) => `${id} is neither a VMID nor an HA service.`),
    ...copyDisks
      .filter((id) => id !== ALL && shutDown.includes(id))
      .map((id) => `Guest ${id} can be migrated with its disks or shut down, but not both.`),
    ...migrate
      .filter((id) => id !== ALL && shutDown.includes(id))
      .map((id) => `Guest ${id} can be migrated or shut down, but not both.`),
  ];
}

/** The guests that are off, and that a boot of their node would start. */
export const wouldStartOn = ({ guests }: SeenCluster, node: string): SeenCluster['guests'] =>
  guests.filter((guest) => guest.node === node && guest.state === 'off' && guest.onBoot && guest.ha === null);

function planNode(inquiry: Inquiry, request: RollingRequest, name: string, earlier: readonly string[]) {
  const { seen } = inquiry;
  const own = nodeIn(seen, name);
  const gates = planGates(inquiry, name, request.kind === 'update');
  const stop = stopFindings(seen, name);
  const notes = [
    ...stop.notes.map(({ id, impact, message }) => (id === 'nodes' && impact === 'redundancy' ? FRAGILE : message)),
    ...gates.notes,
  ];
  const obstacles = stop.against.map(({ id, message }) =>
    id === 'quorum' ? `${message} Add a QDevice or a node, or skip ${name}.` : message,
  );
  obstacles.push(...gates.obstacles);
  const { guests, haSteps, services, stuck, unknown } = placesOn(inquiry, name, request, [], earlier);
  if (unknown !== null) obstacles.push(unknown);
  // The way home needs the same disks, discs and bridges as a start.
  for (const guest of guests.filter(({ way }) => way === 'live')) {
    const start = inquiry.ask({ kind: 'start', node: name, vmid: guest.vmid });
    if (!start.ok) notes.push(`${guest.name} may be unable to migrate back: ${withFullStop(start.error)}`);
  }
  for (const guest of seen.guests.filter(({ node, state }) => node === name && state === 'unknown'))
    obstacles.push(`It is unknown whether ${guestName(guest)} is running on ${name}.`);

  const software = request.kind === 'update' ? inquiry.ask({ kind: 'software', node: name }) : null;
  if (software?.ok === false) obstacles.push(software.error);
  if (software?.ok === true) {
    const { byHand, refusal, waiting } = software.value;
    if (refusal !== null) obstacles.push(`${name} cannot be updated. ${refusal}`);
    if (byHand !== null)
      notes.push(`The rolling update pauses when ${name} is drained, so that you can update the node. ${byHand}`);
    else if (waiting !== null) notes.push(`The current package lists show ${counted(waiting, 'update')}.`);
  }
  if (request.holds) notes.push(`Maintenance pauses before the reboot of ${name}.`);
  if (own.ok && own.value.rebootByHand !== null)
    notes.push(
      `Maintenance pauses when ${name} is drained, so that you can reboot the node: ${own.value.rebootByHand}.`,
    );
  if (own.ok && own.value.autostart !== undefined)
    notes.push(
      `A cluster service is not enabled on ${name} and does not start at boot. Ringmaster will start it after the reboot.`,
    );
  const after = own.ok && own.value.keepsGuestsOff ? 'stays off' : 'starts at boot, and is shut down again';
  for (const guest of wouldStartOn(seen, name))
    notes.push(`${guestName(guest)} is stopped and has onboot set. It ${after}.`);
  return {
    node: { name, guests, services, haSteps, notes },
    stuck,
    obstacles,
    objections: [...stop.objections, ...gates.objections],
  };
}
