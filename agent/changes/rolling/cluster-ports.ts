/**
 * Shows the pure core a cluster with our agent. It reaches every node through SSH, also its own one. So an action outlives a leader that
 * is killed, and no guest becomes a child of pmxcfs.
 */
import { withFullStop } from '../../core/typography.ts';
import { findGuest, storagesOf } from '../../guests/guest-files.ts';
import { guestOwners } from '../../guests/guests.ts';
import { assessReports } from '../../core/health/cluster/assess.ts';
import type { Scene } from '../../core/health/forecast/forecast.ts';
import { engineStatus } from '../../node/wait-for.ts';
import { describeOperation } from '../../core/health/observation/operation-mark.ts';
import { readMarkedOperation } from '../../node/marked-operation.ts';
import type { Node } from '../../node/node.ts';
import { Peers, type Connection } from '../../node/peers/peers.ts';
import { readRun, writeRun } from '../../node/rolling-run.ts';
import { readStandby } from '../../node/standby.ts';
import { failureOf } from '../../os/run-program.ts';
import { within, withinOr } from '../../os/wait.ts';
import { readStandbyForecast, standbyForecastScript } from '../../core/pacemaker/standby-forecast.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import { type InquiryReply, type Question, type SeenCluster, type SeenGuest } from '../../core/rolling/facts.ts';
import type { LeaderPorts } from '../../core/rolling/lead.ts';
import type { Run } from '../../core/rolling/run.ts';
import { actByShell, askByShell, isByShell, type Shells } from '../../core/rolling/scripts.ts';
import type { Action } from '../../core/rolling/steps.ts';
import { ClusterLock, holderWords } from '../../rollout/cluster-lock.ts';
import { isOpen } from '../../core/rollout/record.ts';
import { lastRollout, openRolloutText } from '../../rollout/store.ts';
import { askScene } from './ask-scene.ts';
import { guestOfFile, type ClusterReport, type NodeLook, type RollingPart } from './node-part.ts';

const LOOK_MS = 60_000;
const QUESTION_MS = 300_000;

type HaLook = Awaited<ReturnType<RollingPart['lookAtHa']>>;

/** Pure. */
function haOf(vmid: number, { resources, rules }: HaLook): SeenGuest['ha'] {
  const resource = resources.find((one) => one.vmid === vmid);
  if (resource === undefined) return null;
  const { group, id } = resource;
  const own = rules.filter((rule) => rule.kind !== 'only' && rule.resources.some((one) => one === id || one === group));
  const prefers = own.find(({ kind }) => kind === 'prefer')?.nodes[0] ?? null;
  // The first resource of a colocation follows the second, and a member of a group needs those before it.
  const leaders = own.flatMap(({ kind, resources: [first, second] }) =>
    kind === 'together' && (first === id || first === group) ? (second ?? []) : [],
  );
  const needs = resources
    .filter(
      (one, index) =>
        leaders.includes(one.id) ||
        leaders.includes(one.group ?? '') ||
        (group !== null && one.group === group && index < resources.indexOf(resource)),
    )
    .map((one) => one.id);
  return { id, isRuled: own.length > 0 || group !== null, needs, prefers };
}

/** A link that was not tested yet counts as down. */
function withTestedLinks(report: ClusterReport): ClusterReport {
  const links = report.engine.links.map((link) => (link.state === 'up' ? link : ({ ...link, state: 'down' } as const)));
  return { ...report, engine: { ...report.engine, links } };
}

export class ClusterPorts implements LeaderPorts {
  readonly clock: Node['clock'];
  readonly #self: Node;
  readonly #peers: Peers;
  readonly #lock: ClusterLock | null;
  readonly #parts = new Map<string, Promise<Connection<RollingPart>>>();
  /** The nodes that have answered the last look. */
  #answering: readonly (readonly [string, NodeLook])[] = [];
  /** It asks the nodes at most once after each look. */
  #askScene = (): Promise<Scene> => Promise.reject(new Error('The cluster state has not been read yet.'));

  /** `heedsLock`: a short-lived caller cannot tell the lock of a living change from one that has expired. */
  constructor(self: Node, { heedsLock }: { readonly heedsLock: boolean }) {
    this.clock = self.clock;
    this.#self = self;
    this.#peers = new Peers(self);
    this.#lock = heedsLock ? new ClusterLock(self) : null;
  }

  async read(): Promise<Run | null> {
    return (await readRun(this.#self.tree)).run;
  }

  async write(present: Run, next: Run): Promise<boolean> {
    const { log, tree } = this.#self;
    const read = await readRun(tree);
    if (read.run?.id !== present.id || read.run.revision !== present.revision) return false;
    if (!(await writeRun(tree, read, next))) return false;
    if (next.pause !== null)
      log(
        next.pause.kind === 'planned' ? 'notice' : 'warning',
        `the rolling ${next.kind} is paused: ${next.pause.reason}`,
      );
    return true;
  }

  async look(): Promise<SeenCluster> {
    const { hostname, tree } = this.#self;
    const members = (await engineStatus(this.#self))?.members ?? [];
    const present = members
      .filter(({ state }) => state === 'member')
      .map(({ name, nodeId }) => ({ nodeId, name: name ?? `node ${nodeId}` }))
      .toSorted((a, b) => Number(b.name === hostname) - Number(a.name === hostname));
    const looks = await Promise.all(present.map(async (one) => ({ ...one, look: await this.#lookAt(one.name) })));
    const good = looks.flatMap(({ look, ...one }) => (look.ok ? [{ ...one, look: look.value }] : []));
    this.#answering = good.map(({ look, name }) => [name, look]);
    if (good.length === 0)
      throw new Error(
        looks.flatMap(({ look }) => (look.ok ? [] : look.error))[0] ?? 'this node is not an online cluster member',
      );
    const [standby, ha] = await Promise.all([readStandby(tree), this.#lookAtHa()]);
    const { facts } = assessReports(good.map(({ look }) => ({ ...withTestedLinks(look.report), standby })));
    let scene: Promise<Scene> | undefined;
    this.#askScene = () => (scene ??= askScene(this.#shells(), facts.cluster));
    const guests = await this.#guests();
    return {
      cluster: { ...facts.cluster, underWay: await this.#otherChanges() },
      nodes: new Map(looks.map(({ look, name }) => [name, look.ok ? ok(look.value.node) : look])),
      guests: guests.map((guest) => ({ ...guest, ha: ha?.ok === true ? haOf(guest.vmid, ha.value) : null })),
      ha,
    };
  }

  async #lookAt(name: string): Promise<Result<NodeLook, string>> {
    try {
      const asked = this.#part(name).then(({ calls }) => calls.look());
      const look = await within(asked, LOOK_MS, `no response within ${LOOK_MS / 1000} s`);
      const { engine, hostname } = look.report;
      if (hostname !== name)
        return err(`${name} has the host name ${hostname}, so its guests cannot be identified reliably.`);
      const isAlone = engine.members.filter(({ state }) => state === 'member').length < 2;
      return isAlone || engine.links.length > 0
        ? ok(look)
        : err(`${name} has not determined the state of its links yet.`);
    } catch (error) {
      // The connection may hang.
      this.#drop(name);
      return err(withFullStop(`${name} is not reporting its state: ${messageOf(error)}`));
    }
  }

  async #lookAtHa(): Promise<Result<HaLook, string> | null> {
    let failure: string | null = null;
    for (const [name] of this.#answering.filter(([, { hasHa }]) => hasHa))
      try {
        return ok(await within((await this.#part(name)).calls.lookAtHa(), LOOK_MS, 'no response'));
      } catch (error) {
        failure ??= withFullStop(`The state of HA is unknown on ${name}: ${messageOf(error)}`);
      }
    return failure === null ? null : err(failure);
  }

  /** A guest that moves between the looks at two nodes is in neither or in both, so one read of the tree decides. */
  async #guests(): Promise<SeenGuest[]> {
    const { tree } = this.#self;
    const told = new Map(
      this.#answering.flatMap(([name, look]) => look.guests.map((one) => [`${one.vmid} ${name}`, one])),
    );
    const storages = await storagesOf(tree);
    const guests: SeenGuest[] = [];
    for (const [vmid, node] of await guestOwners(tree)) {
      const known = told.get(`${vmid} ${node}`);
      if (known !== undefined) {
        guests.push(known);
        continue;
      }
      // One search may miss a file that moves at this moment.
      const file = (await findGuest(tree, vmid)) ?? (await findGuest(tree, vmid));
      if (file !== null) guests.push(guestOfFile(file, storages));
    }
    return guests;
  }

  async #otherChanges(): Promise<string[]> {
    const rollout = await lastRollout(this.#self.tree);
    const holder = (await this.#lock?.holder()) ?? null;
    if (isOpen(rollout)) return [openRolloutText(rollout)];
    if (holder !== null) return [`${holderWords(holder)}.`];
    const operation = await readMarkedOperation();
    // An app holds the mark while it begins this run.
    return operation === null || operation.kind === 'rolling' ? [] : [describeOperation(operation)];
  }

  async ask(question: Question): Promise<InquiryReply> {
    const { node } = question;
    const inTime = <T>(answer: Promise<T>): Promise<T> => within(answer, QUESTION_MS, `${node} is not responding`);
    switch (question.kind) {
      case 'checkup':
        return ok(await inTime((await this.#part(node)).calls.checkUp()));
      case 'migration': {
        const why = await inTime((await this.#part(node)).calls.checkMigration(question.vmid, question.target));
        return why === null ? ok(null) : err(why);
      }
      case 'start': {
        const why = await inTime((await this.#part(node)).calls.checkStart(question.vmid));
        return why === null ? ok(null) : err(why);
      }
      case 'forecast': {
        const members = this.#self.engine.status()?.members ?? [];
        const idOf = (wanted: string): number => members.find(({ name }) => name === wanted)?.nodeId ?? 0;
        const printed = await this.#shells().run(
          node,
          standbyForecastScript(idOf(node), question.after.map(idOf)),
          QUESTION_MS,
        );
        return readStandbyForecast(
          printed,
          idOf(node),
          new Map(members.flatMap(({ name, nodeId }) => (name === null ? [] : [[nodeId, name]]))),
          await this.#askScene(),
        );
      }
      default:
        return askByShell(this.#shells(), question);
    }
  }

  async act(action: Action, run: Run): Promise<boolean> {
    const { author, id, kind, revision } = run;
    if (isByShell(action)) return actByShell(this.#shells(), action, run).then(() => true);
    if (action.kind === 'start-services') throw new Error('the agent starts its services itself');
    // Any node can end the standby of one that is dead.
    const isAnywhere = action.kind === 'standby' && !this.#answering.some(([name]) => name === action.node);
    const part = await this.#part(isAnywhere ? (this.#answering[0]?.[0] ?? action.node) : action.node);
    try {
      return await part.calls.act(action, { author, id, kind, revision });
    } catch (error) {
      // The node finishes an action without its connection, and a reboot ends that. So the next look tells the outcome.
      if ((await withinOr(part.lost, 100, null)) !== null) return false;
      throw error;
    }
  }

  close(): void {
    for (const name of [...this.#parts.keys()]) this.#drop(name);
  }

  #shells(): Shells {
    return {
      nodes: this.#answering.map(([name]) => name),
      isProxmox: false,
      run: async (node, script, timeoutMs) => {
        const ran = await this.#peers.run(node, script, { timeoutMs });
        if (ran.code !== 0) throw failureOf(node, ran);
        return ran.stdout;
      },
    };
  }

  #part(name: string): Promise<Connection<RollingPart>> {
    const known = this.#parts.get(name);
    if (known !== undefined) return known;
    const part = this.#peers.connect<RollingPart>(name, 'rolling-part');
    const forget = (): void => void (this.#parts.get(name) === part && this.#parts.delete(name));
    part.then(({ lost }) => lost).then(forget, forget);
    this.#parts.set(name, part);
    return part;
  }

  #drop(name: string): void {
    this.#parts.get(name)?.then(
      (part) => part.close(),
      () => undefined,
    );
    this.#parts.delete(name);
  }
}
