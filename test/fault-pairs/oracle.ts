/** Compares what the app says about a demo with the faults that a test has ordered there. It reads only typed fields. */
import { portStateOf } from '../../agent/core/health/cluster/port-state.ts';
import { withEffects, type Finding } from '../../agent/core/health/finding.ts';
import { LINKS } from '../../electron/demo/plan.ts';
import type { ClusterState } from '../../electron/host/api.ts';

export type DemoFault =
  | { readonly kind: 'power' | 'isolation' | 'key'; readonly node: string }
  | { readonly kind: 'cable'; readonly node: string; readonly link: number };

const listFaults = (node: string): DemoFault[] => [
  ...LINKS.map((link) => ({ kind: 'cable', node, link }) as const),
  ...(['isolation', 'key', 'power'] as const).map((kind) => ({ kind, node })),
];

/** A loss of power comes last, because a host that is off takes no other order. */
export function listPairs(nodes: readonly string[]): (readonly [DemoFault, DemoFault])[] {
  const faults = nodes.flatMap(listFaults).sort((a, b) => Number(a.kind === 'power') - Number(b.kind === 'power'));
  return faults.flatMap((first, index) => faults.slice(index + 1).map((second) => [first, second] as const));
}

export const nameFaults = (faults: readonly DemoFault[]): string =>
  faults.map((fault) => `${fault.kind}${'link' in fault ? ` ${fault.link}` : ''} of ${fault.node}`).join(' and ');

export class Truth {
  readonly nodes: readonly string[];
  readonly faults: readonly DemoFault[];

  constructor(nodes: readonly string[], faults: readonly DemoFault[]) {
    this.nodes = nodes;
    this.faults = faults;
  }

  has(node: string, kind: DemoFault['kind'], link?: number): boolean {
    return this.faults.some((own) => own.node === node && own.kind === kind && (!('link' in own) || own.link === link));
  }

  /** The nodes that are isolated reach each other, and each wrong key is different. */
  passes(a: string, b: string, link: number): boolean {
    const works = (node: string): boolean =>
      !this.has(node, 'power') && !this.has(node, 'key') && !this.has(node, 'cable', link);
    return a !== b && works(a) && works(b) && this.has(a, 'isolation') === this.has(b, 'isolation');
  }

  /** The number of pairs of nodes that have a link. */
  get connections(): number {
    const pairs = this.nodes.flatMap((a, index) => this.nodes.slice(index + 1).map((b) => [a, b] as const));
    return pairs.filter(([a, b]) => LINKS.some((link) => this.passes(a, b, link))).length;
  }

  /** The state after an administrator has fixed exactly the parts that a finding names. */
  follow({ fault, nodes, ports = [] }: Finding): Truth {
    const isFixed = (own: DemoFault): boolean => {
      if (own.kind === 'cable' && ports.length > 0)
        return ports.some(({ link, node }) => node === own.node && link === own.link);
      if (own.kind === 'key') return fault === 'keys-differ' && nodes.includes(own.node);
      return fault === 'node-absent' && ports.length === 0 && nodes.includes(own.node);
    };
    return new Truth(
      this.nodes,
      this.faults.filter((own) => !isFixed(own)),
    );
  }
}

type Claim = readonly [holds: boolean, otherwise: string];

function checkNodes(truth: Truth, { members }: ClusterState): Claim[] {
  return members.flatMap(({ name, status: { state } }): Claim[] => {
    const isAlone = !truth.nodes.some((peer) => LINKS.some((link) => truth.passes(name, peer, link)));
    const allowed = truth.has(name, 'power') ? ['offline', 'fenced'] : ['online', 'cut-off'];
    return [
      [allowed.includes(state), `${name} is ${state}`],
      [!isAlone || state !== 'online' || truth.connections === 0, `${name} is online, and reaches nobody`],
      [state !== 'cut-off' || truth.connections < 3, `${name} is cut off, and all nodes reach each other`],
    ];
  });
}

function checkPorts(truth: Truth, { health, members }: ClusterState, hasShell: boolean): Claim[] {
  const named = health.causes.flatMap(withEffects).flatMap(({ ports = [] }) => ports);
  return members.flatMap((member) =>
    LINKS.flatMap((link): Claim[] => {
      const { name } = member;
      const state = portStateOf(member, link);
      const isPulled = truth.has(name, 'cable', link);
      const isNamed = named.some((port) => port.node === name && port.link === link);
      const port = `link ${link} of ${name}`;
      return [
        [isPulled || state !== 'down', `${port} is crossed out, and its cable is in`],
        [(state === 'up') === truth.nodes.some((peer) => truth.passes(name, peer, link)), `${port} is ${state}`],
        [isNamed === (state === 'down'), `${port} is ${state}, and ${isNamed ? 'a' : 'no'} finding names it`],
        [
          !hasShell || !isPulled || truth.has(name, 'power') || state === 'down',
          `${port} has no carrier, and is ${state}`,
        ],
      ];
    }),
  );
}

function checkCauses(truth: Truth, { health, members }: ClusterState, hasShell: boolean): Claim[] {
  const causes = health.causes.filter(({ impact, severity }) => severity !== 'info' && impact !== 'advice');
  const all = causes.flatMap(withEffects);
  const out = members.flatMap(({ name, status }) => (status.isOut ? name : []));
  const absent = all.flatMap(({ fault, nodes }) => (fault === 'node-absent' ? nodes : []));
  const keyed = causes.flatMap(({ fault, nodes }) => (fault === 'keys-differ' ? nodes : []));
  const running = truth.nodes.filter((node) => !truth.has(node, 'power'));
  // Our agent learns that its key is wrong only from a node with quorum that it can reach.
  const canAsk = (node: string): boolean => truth.connections > 0 && !truth.has(node, 'isolation');
  const wrongKeys = running.filter((node) => truth.has(node, 'key') && (hasShell || canAsk(node)));
  // Without a majority for one key, nothing says which is the right one.
  const isKeyCertain = running.length - wrongKeys.length > 1;
  const isSame = (a: readonly string[], b: readonly string[]): boolean => a.toSorted().join() === b.toSorted().join();
  const offersForce = all.some(({ fault, remedy }) => fault === 'no-quorum' && remedy?.byHand !== undefined);
  return [
    [!health.isSound, 'the cluster is called sound'],
    [isSame(absent, out), `the findings miss ${absent.join()}, and the cards ${out.join()}`],
    [
      isKeyCertain ? isSame(keyed, wrongKeys) : keyed.length > 0 === wrongKeys.length > 0,
      `the wrong key is on "${keyed.join()}"`,
    ],
    [offersForce === (running.length === 1), `forcing quorum is ${offersForce ? '' : 'not '}offered`],
    ...causes.map((cause): Claim => [
      cause.fault !== 'link-down' ||
        !cause.ports?.length ||
        cause.nodes.every((node) => truth.has(node, 'cable', cause.links?.[0])),
      `${cause.fault} blames ${cause.nodes.join()}`,
    ]),
    ...causes.map((cause): Claim => [
      cause.fault !== 'node-absent' ||
        !cause.ports?.length ||
        truth.follow(cause).connections > truth.connections ||
        truth.faults.some(({ kind }) => kind !== 'cable'),
      `the ports of ${cause.nodes.join()} bring no node back`,
    ]),
    [
      all.some((cause) => truth.follow(cause).faults.length < truth.faults.length) ||
        !isLocatable(truth) ||
        truth.faults.every(({ kind }) => kind === 'key' && !hasShell),
      'no action removes a fault',
    ],
  ];
}

/** Two isolated nodes look like the third one being isolated. Two cables of one link look like its switch, unless a carrier tells. */
function isLocatable({ faults: [a, b] }: Truth): boolean {
  if (a?.kind === 'cable' && b?.kind === 'cable') return a.link !== b.link;
  return a?.kind !== 'isolation' || b?.kind !== 'isolation';
}

/** Empty when the app says the truth. `hasShell`: the app reads the carriers and the keys of this demo's hosts. */
export const listFalseClaims = (truth: Truth, cluster: ClusterState, hasShell: boolean): string[] =>
  [
    ...checkNodes(truth, cluster),
    ...checkPorts(truth, cluster, hasShell),
    ...checkCauses(truth, cluster, hasShell),
  ].flatMap(([holds, otherwise]) => (holds ? [] : otherwise));
