/**
 * A cluster in virtual time, for the plan and the run of a rolling update. Its nodes carry out every order without a check of their
 * own, and note each one that does harm. So only the pure core keeps the cluster safe here.
 */
import { finding, type Finding } from '../../../agent/core/health/finding.ts';
import { err, ok } from '../../../agent/core/result.ts';
import type {
  InquiryReply,
  Question,
  Replies,
  SeenCluster,
  SeenGuest,
  SeenNode,
} from '../../../agent/core/rolling/facts.ts';
import type { HaEffect } from '../../../agent/core/rolling/ha-forecast.ts';
import type { Action } from '../../../agent/core/rolling/steps.ts';
import type { FailedRepository } from '../../../agent/core/updates/refresh.ts';

export const GIB = 2 ** 30;

export interface SimNode {
  readonly name: string;
  readonly nodeId: number;
  memory: number;
  processor: string;
  isUp: boolean;
  boot: number;
  isRebooting: boolean;
  isActing: boolean;
  isStarting: boolean;
  autostart?: NonNullable<SeenNode['autostart']>;
  inStandby: boolean;
  hasNoout: boolean;
  /** It stays off after its next shutdown, until somebody mends it. */
  isBroken: boolean;
  isLinkDown: boolean;
  isStorageDown: boolean;
  /** Why a person has to update it. */
  byHand: string | null;
  refusal: string | null;
  reboots: number;
  isOsdDown: boolean;
  /** Its answers to the gates, apart from Ceph's. */
  work: Partial<Replies['work']>;
  removals: string[];
  repositories?: FailedRepository[];
  readonly updates: Map<string, 'running' | 'done' | 'failed'>;
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

export interface SimGuest extends Mutable<SeenGuest> {
  /** The nodes that the checks of a migration refuse, with their reasons. */
  barred: Record<string, string>;
  /** Why it would not start on its node. */
  cannotStart?: string;
}

export interface SimService {
  readonly id: string;
  node: string | null;
  readonly onlyOn: string | null;
}

export interface Shape {
  readonly nodes: number;
  readonly hasHa?: boolean;
  readonly hasCeph?: boolean;
  readonly hasQDevice?: boolean;
  readonly deciding?: SeenCluster['cluster']['deciding'];
  /** False for a cluster without our agent, whose nodes start all guests with `onboot`. */
  readonly keepsGuestsOff?: boolean;
}

export class World {
  readonly shape: Shape;
  readonly nodes: SimNode[];
  readonly guests: SimGuest[] = [];
  readonly services: SimService[] = [];
  readonly breaches: string[] = [];
  /** The actions, in their order. */
  readonly actions: Action[] = [];
  findings: Finding[] = [];
  ceph: 'clean' | 'recovering' | 'silent' = 'clean';
  isQDeviceAway = false;
  failsNextUpdate = false;
  nowS = 0;
  /** The guests that a node leaves off at its boot. */
  keptOff: (node: string) => readonly number[] = () => [];
  #events: { readonly atS: number; readonly happen: () => void }[] = [];

  constructor(shape: Shape) {
    this.shape = shape;
    this.nodes = Array.from({ length: shape.nodes }, (_, index) => ({
      name: `pve${index + 1}`,
      nodeId: index + 1,
      memory: 16 * GIB,
      processor: 'Xeon',
      boot: 1,
      reboots: 0,
      isOsdDown: false,
      work: {},
      removals: [],
      isUp: true,
      isRebooting: false,
      isActing: false,
      isStarting: false,
      inStandby: false,
      hasNoout: false,
      isBroken: false,
      isLinkDown: false,
      isStorageDown: false,
      byHand: null,
      refusal: null,
      updates: new Map(),
    }));
  }

  node(name: string): SimNode {
    const found = this.nodes.find((one) => one.name === name);
    if (found === undefined) throw new Error(`there is no node ${name}`);
    return found;
  }

  add(vmid: number, node: string, more: Partial<SimGuest> = {}): SimGuest {
    const guest: SimGuest = {
      vmid,
      node,
      kind: 'vm',
      name: null,
      state: 'running',
      memory: 2 * GIB,
      memoryUsed: null,
      onBoot: false,
      busyWith: null,
      ownStorages: [],
      needsSameProcessor: false,
      ha: null,
      barred: {},
      ...more,
    };
    this.guests.push(guest);
    return guest;
  }

  after(seconds: number, happen: () => void): void {
    this.#events.push({ atS: this.nowS + seconds, happen });
  }

  pass(seconds: number): void {
    for (const endS = this.nowS + seconds; this.nowS < endS;) {
      this.nowS += 1;
      const due = this.#events.filter(({ atS }) => atS <= this.nowS);
      this.#events = this.#events.filter((one) => !due.includes(one));
      for (const { happen } of due) happen();
    }
  }

  runningOn(name: string): SimGuest[] {
    return this.guests.filter(({ node, state }) => node === name && state === 'running');
  }

  free(name: string): number {
    return this.runningOn(name).reduce((left, { memory }) => left - memory, this.node(name).memory);
  }

  #votes(): SeenCluster['cluster']['quorum'] {
    const { hasQDevice = false, nodes } = this.shape;
    const expectedVotes = nodes + Number(hasQDevice);
    const totalVotes = this.nodes.filter(({ isUp }) => isUp).length + Number(hasQDevice && !this.isQDeviceAway);
    const quorum = expectedVotes === 2 ? 1 : Math.floor(expectedVotes / 2) + 1;
    return { expectedVotes, totalVotes, quorum, quorate: totalVotes >= quorum, flags: quorum === 1 ? ['2Node'] : [] };
  }

  look(): SeenCluster {
    const { deciding = 'totem', hasHa, keepsGuestsOff = true } = this.shape;
    const up = this.nodes.filter(({ isUp }) => isUp);
    const own = (node: SimNode): SeenNode => ({
      boot: `boot-${node.boot}`,
      isRebooting: node.isRebooting,
      rebootByHand: null,
      isActing: node.isActing,
      isStarting: node.isStarting,
      keepsGuestsOff,
      ...(node.autostart && { autostart: node.autostart }),
      busyWith: null,
      freeMemory: this.free(node.name),
      processor: node.processor,
      storagesDown: node.isStorageDown ? ['nfs'] : [],
    });
    const resources = [
      ...this.guests.flatMap(({ ha, node, state, vmid }) =>
        ha === null ? [] : { id: ha.id, vmid, node: state === 'running' ? node : null },
      ),
      ...this.services.map(({ id, node }) => ({ id, vmid: null, node })),
    ].map(({ node, ...one }) => ({ ...one, state: node === null ? 'stopped' : 'running', nodes: node ? [node] : [] }));
    const haNodes = this.nodes.map(({ autostart, inStandby, isUp, name }) => ({
      name,
      state: !isUp || autostart === 'not-started' ? 'offline' : inStandby ? 'standby' : 'online',
    }));
    return {
      cluster: {
        nodes: this.nodes.map(({ inStandby, isUp, name, nodeId }) => ({
          name,
          nodeId,
          inStandby,
          votes: 1,
          state: isUp ? 'member' : 'absent',
          status: { state: inStandby ? 'standby' : isUp ? 'online' : 'offline' },
        })),
        quorum: this.#votes(),
        deciding,
        linksDown: up.flatMap(({ isLinkDown, nodeId }) => (isLinkDown ? { link: 1, nodes: [0, nodeId] as const } : [])),
        hasFiles: true,
        apart: [],
        qdeviceAway: this.isQDeviceAway,
        underWay: [],
      },
      nodes: new Map(up.map((node) => [node.name, ok(own(node))])),
      guests: this.guests.map((guest) => ({ ...guest, state: this.node(guest.node).isUp ? guest.state : 'unknown' })),
      ha: hasHa === true ? ok({ isPaused: false, nodes: haNodes, resources }) : null,
    };
  }

  /** Like Pacemaker, this HA takes the first node that it may, and knows nothing of memory. */
  #placeByHa(from: string): string | undefined {
    return this.nodes.find(({ inStandby, isUp, name }) => name !== from && isUp && !inStandby)?.name;
  }

  #cephWithout({ nodeId }: SimNode): NonNullable<Replies['work']['ceph']> {
    if (this.shape.hasCeph !== true) return { kind: 'none' };
    if (this.ceph === 'silent') return { kind: 'unknown', reason: 'Ceph is silent.' };
    const degraded = this.ceph === 'clean' ? null : 'Ceph is recovering.';
    return {
      kind: 'yes',
      running: [`osd.${nodeId}`],
      degraded,
      uncleanGroups: degraded === null ? 0 : 1,
      flags: [],
      errors: [],
    };
  }

  ask(question: Question): InquiryReply {
    const node = this.node(question.node);
    const { name } = node;
    if (!node.isUp) return err(`${name} cannot be reached.`);
    switch (question.kind) {
      case 'forecast': {
        const to = this.#placeByHa(name);
        const services = this.services.filter((one) => one.node === name);
        const ids = [...this.runningOn(name).flatMap(({ ha }) => ha?.id ?? []), ...services.map(({ id }) => id)];
        const isTied = (id: string): boolean => services.some((one) => one.id === id && one.onlyOn !== null);
        const isGuest = (id: string): boolean => !services.some((one) => one.id === id);
        const effects = ids.map((resource): HaEffect => {
          const effect = { resource, node: name, when: 'begin' } as const;
          if (to === undefined || isTied(resource)) return { ...effect, kind: 'stops' };
          return { ...effect, to, kind: isGuest(resource) ? 'migrates' : 'moves' };
        });
        return ok({ choices: [], effects });
      }
      case 'start': {
        const why = this.guests.find(({ vmid }) => vmid === question.vmid)?.cannotStart;
        return why === undefined ? ok(null) : err(why);
      }
      case 'work':
        return ok(
          question.before === 'update'
            ? { removals: node.removals, repositories: node.repositories ?? [], doubts: [] }
            : { ceph: this.#cephWithout(node), doubts: [], ...node.work },
        );
      case 'ceph-daemons':
        if (this.ceph === 'silent') return err('Ceph is silent.');
        return ok(this.nodes.flatMap((one) => (one.isUp && !one.isOsdDown ? `osd.${one.nodeId}` : [])));
      case 'ceph-is-back':
        return this.ceph === 'clean' ? ok(null) : err(`Ceph is ${this.ceph}.`);
      case 'migration': {
        const why = this.guests.find(({ vmid }) => vmid === question.vmid)?.barred[question.target];
        return why === undefined ? ok(null) : err(why);
      }
      case 'software':
        return ok({ byHand: node.byHand, refusal: node.refusal, waiting: 3 });
      case 'update':
        return ok({ state: node.updates.get(question.id) ?? 'not-begun', reason: 'dpkg has failed.' });
      case 'checkup':
        return ok({ findings: this.findings, silent: [] });
    }
  }

  #breach(isBreach: boolean, words: string): void {
    if (isBreach) this.breaches.push(words);
  }

  #arrive(guest: SimGuest, target: string): void {
    const from = this.node(guest.node);
    const to = this.node(target);
    this.#breach(guest.barred[target] !== undefined, `guest ${guest.vmid} went to ${target}, which cannot run it`);
    this.#breach(guest.needsSameProcessor && from.processor !== to.processor, 'a guest met another processor');
    guest.node = target;
    this.#breach(this.free(target) < 0, `${target} has no memory left`);
  }

  /** Returns the seconds that the action takes. */
  begin(action: Action): number {
    this.actions.push(action);
    const node = this.node(action.node);
    const guest = this.guests.find(({ vmid }) => 'vmid' in action && vmid === action.vmid);
    const slowly = (seconds: number, effect: () => void): number => {
      node.isActing = true;
      // A crash ends the action.
      this.after(seconds, () => node.isActing && ((node.isActing = false), effect()));
      return seconds;
    };
    this.#breach(node.isActing, `two actions ran at once on ${node.name}, so a guest may run twice`);
    this.#breach(Boolean(guest?.busyWith), `guest ${guest?.vmid} was disturbed during its ${guest?.busyWith}`);
    this.#breach(
      action.kind === 'shut-down' && guest?.cannotStart !== undefined,
      `guest ${guest?.vmid} was stopped for good`,
    );
    switch (action.kind) {
      case 'migrate': {
        const target = this.node(action.target);
        this.#breach(!target.isUp || target.isRebooting, `a guest was sent to ${target.name}, which is down`);
        return slowly(5, () => guest && this.#arrive(guest, target.name));
      }
      case 'shut-down':
      case 'start':
        return slowly(3, () => {
          if (guest !== undefined) guest.state = action.kind === 'start' ? 'running' : 'off';
          this.#breach(this.free(node.name) < 0, `${node.name} has no memory left`);
        });
      case 'standby':
        return slowly(2, () => this.#setStandby(node, action.isOn));
      case 'noout':
        node.hasNoout = action.isOn;
        return 0;
      case 'mend':
      case 'refresh':
        return 0;
      case 'start-services':
        node.autostart = 'disabled';
        return 0;
      case 'update': {
        if (node.updates.has(action.id)) return 0;
        this.#checkStop(node, 'updated');
        const end = this.failsNextUpdate ? 'failed' : 'done';
        this.failsNextUpdate = false;
        node.updates.set(action.id, 'running');
        this.after(20, () => node.updates.get(action.id) === 'running' && node.updates.set(action.id, end));
        return 0;
      }
      case 'reboot':
        this.#checkStop(node, 'rebooted');
        this.#breach(node.reboots > 0, `${node.name} was told twice to reboot`);
        this.reboot(node);
        node.autostart &&= 'not-started';
        return 0;
    }
  }

  #setStandby(node: SimNode, isOn: boolean): void {
    node.inStandby = isOn;
    const to = this.#placeByHa(node.name);
    for (const service of this.services)
      if (isOn ? service.node === node.name : service.node === null)
        service.node = isOn ? (service.onlyOn === null ? (to ?? null) : null) : node.name;
    if (isOn) for (const guest of this.runningOn(node.name)) if (guest.ha !== null && to) this.#arrive(guest, to);
    if (!isOn)
      this.after(4, () => {
        for (const guest of this.guests)
          if (node.isUp && guest.ha?.prefers === node.name && guest.state === 'running') this.#arrive(guest, node.name);
      });
  }

  #checkStop(node: SimNode, verb: string): void {
    const others = this.nodes.filter((one) => one !== node);
    const { quorum, totalVotes } = this.#votes();
    const breach = (isBreach: boolean, why: string): void => this.#breach(isBreach, `${node.name} was ${verb} ${why}`);
    breach(this.runningOn(node.name).length > 0, 'with a guest, which is lost');
    breach(
      this.guests.some((one) => one.node === node.name && one.busyWith !== null),
      'during a backup',
    );
    breach(
      this.services.some((one) => one.node === node.name),
      'with a service',
    );
    breach(
      others.some(({ isRebooting, isUp }) => !isUp || isRebooting),
      'while another node was down',
    );
    breach(totalVotes - 1 < quorum, 'without a quorum of the others');
    breach(
      others.some(({ isLinkDown, isStorageDown }) => isLinkDown || isStorageDown),
      'before another was whole',
    );
    breach([...node.updates.values()].includes('running'), 'during its update');
    breach(this.shape.hasCeph === true && (this.ceph !== 'clean' || !node.hasNoout), 'against Ceph');
    breach(
      others.some(({ hasNoout }) => hasNoout),
      'with the flag of another node',
    );
  }

  reboot(node: SimNode): void {
    node.reboots += 1;
    node.isRebooting = true;
    this.after(4, () => {
      node.isUp = false;
      for (const guest of this.runningOn(node.name)) guest.state = 'off';
      this.after(15, () => node.isBroken || this.boot(node));
    });
  }

  /** It stays off until somebody boots it. */
  crash(node: SimNode): void {
    Object.assign(node, { isUp: false, isActing: false });
    for (const guest of this.runningOn(node.name)) guest.state = 'off';
    for (const [id, state] of node.updates) if (state === 'running') node.updates.set(id, 'failed');
  }

  boot(node: SimNode): void {
    Object.assign(node, { isUp: true, isBroken: false, isRebooting: false, isStarting: true, boot: node.boot + 1 });
    this.after(3, () => {
      const off = this.shape.keepsGuestsOff === false ? [] : this.keptOff(node.name);
      for (const guest of this.guests)
        if (guest.node === node.name && guest.onBoot && guest.ha === null && !off.includes(guest.vmid))
          guest.state = 'running';
      node.isStarting = false;
    });
    if (this.ceph !== 'clean') return;
    this.ceph = 'recovering';
    this.after(25, () => this.ceph === 'recovering' && (this.ceph = 'clean'));
  }

  /** A person repairs everything. */
  mend(): void {
    for (const node of this.nodes) {
      Object.assign(node, { isLinkDown: false, isStorageDown: false });
      if (!node.isUp && node.isBroken) this.boot(node);
    }
    this.ceph = 'clean';
    this.isQDeviceAway = false;
    this.findings = this.findings.filter(({ id }) => id !== NEW_FINDING.id);
  }
}

export const NEW_FINDING = finding('mtu', 'warning', 'Large packets do not arrive.', { nodes: ['pve1'] });
