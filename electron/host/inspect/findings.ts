/** Findings from comparing the nodes of a cluster: drift, mixed versions, faults. Plain sentences. Pure. */
import { isOldDialect } from '../../../agent/conf/index.ts';
import type { AdoptedFinding, ClusterMember } from '../api.ts';
import { clusterConf, versionOf } from './as-report.ts';
import { type AdoptedFacts, localNode } from './facts.ts';
import { type StrangeAddress, strangeAddresses } from './own-addresses.ts';
import { strandedOf } from './stranded.ts';
import { words } from '../../words/index.ts';

/** One host of the cluster that was asked. */
export interface AskedNode {
  readonly name: string;
  readonly facts: AdoptedFacts;
  /** It answers now; otherwise the facts are the last that it gave. */
  readonly live: boolean;
}

/** The most pressing first. */
export function findingsOf(nodes: readonly AskedNode[], members: readonly ClusterMember[]): AdoptedFinding[] {
  const stranded = strandedOf(nodes.filter(({ live }) => live));
  // Neither a start of Corosync nor an apply helps a stranded node.
  const others = nodes.filter((one) => !stranded.some(({ node }) => node === one));
  const found = [
    ...stranded.map(({ node: { name }, nodeId, version, clusterVersion }): AdoptedFinding => ({
      id: `stranded-${name}`,
      tone: 'bad',
      sentence: words.isStranded(name, version, clusterVersion),
      advice: words.bringItBack,
      stranded: { nodeId, name },
    })),
    ...stopped(others),
    ...withoutTree(nodes),
    ...drift(others),
    ...staleEngines(nodes),
    ...mixed(nodes),
    ...oldDialect(nodes),
    ...wrongAddresses(nodes),
    ...linkFaults(nodes, members),
    ...gaps(nodes),
    ...unseen(nodes, members),
  ];
  const rank = { bad: 0, warn: 1, info: 2 } as const;
  return found.sort((a, b) => rank[a.tone] - rank[b.tone]);
}

function stopped(nodes: readonly AskedNode[]): AdoptedFinding[] {
  return nodes.flatMap(({ name, facts, live }): AdoptedFinding[] => {
    if (!live || facts.running.corosync) return [];
    const sentence = words.corosyncDownOn([name]);
    const advice = facts.systemd ? words.startUnit : words.startService;
    return [{ id: `stopped-${name}`, tone: 'bad', sentence, advice }];
  });
}

function withoutTree(nodes: readonly AskedNode[]): AdoptedFinding[] {
  return nodes.flatMap(({ name, facts, live }): AdoptedFinding[] => {
    if (!live || facts.manager !== 'proxmox' || facts.treeMounted) return [];
    return [
      {
        id: `no-tree-${name}`,
        tone: 'bad',
        sentence: words.treeNotMounted(name),
        advice: words.startPveCluster,
      },
    ];
  });
}

/** Groups of names by a key; the largest group first, then the one that was met first. */
function groups(nodes: readonly AskedNode[], key: (facts: AdoptedFacts) => string | null): [string, string[]][] {
  const found = new Map<string, string[]>();
  for (const { name, facts } of nodes) {
    const value = key(facts);
    if (value !== null) found.set(value, [...(found.get(value) ?? []), name]);
  }
  return [...found].sort((a, b) => b[1].length - a[1].length);
}

function drift(nodes: readonly AskedNode[]): AdoptedFinding[] {
  const found: AdoptedFinding[] = [];
  for (const { name, facts } of nodes) {
    if (
      facts.manager === 'proxmox' &&
      facts.treeConf !== null &&
      facts.conf !== null &&
      facts.treeConf !== facts.conf
    ) {
      const [tree, local] = [versionOf(facts.treeConf) ?? 0, versionOf(facts.conf) ?? 0];
      found.push({
        id: `tree-drift-${name}`,
        tone: 'warn',
        sentence:
          tree > local
            ? words.localIsOlder(name, local, tree)
            : tree < local
              ? words.localIsNewer(name, local, tree)
              : words.localDiffers(name, local),
        advice: tree > local ? words.pmxcfsWillInstall : words.applyAgain,
      });
    }
  }
  const byText = groups(nodes, clusterConf);
  if (byText.length < 2) return found;
  const [most, ...others] = byText;
  const version = versionOf(most?.[0] ?? null);
  for (const [text, names] of others) {
    found.push({
      id: `drift-${names.join('-')}`,
      tone: 'bad',
      sentence: words.confsDiffer(names, versionOf(text), most?.[1] ?? [], version),
      advice: words.applyRightOne,
    });
  }
  return found;
}

/** A file that was changed and never loaded comes into effect at the next restart, when nobody thinks of it. */
function staleEngines(nodes: readonly AskedNode[]): AdoptedFinding[] {
  const stale = nodes.flatMap(({ name, facts }) => {
    const [runs, disk] = [Number(facts.cmap.get('totem.config_version') ?? 'NaN'), versionOf(facts.conf)];
    return facts.running.corosync && Number.isFinite(runs) && disk !== null && runs !== disk
      ? [{ name, runs, disk }]
      : [];
  });
  return stale.map(({ name, runs, disk }) => ({
    id: `stale-${name}`,
    tone: 'warn' as const,
    sentence: words.runsOldVersion(name, runs, disk),
    advice: words.applyToLoad,
  }));
}

function mixed(nodes: readonly AskedNode[]): AdoptedFinding[] {
  const found: AdoptedFinding[] = [];
  const compare = (id: string, what: string, key: (facts: AdoptedFacts) => string | null, advice: string): void => {
    const parts = groups(nodes, key);
    if (parts.length < 2) return;
    found.push({ id: `mixed-${id}`, tone: 'warn', sentence: words.versionsMixed(what, parts), advice });
  };
  const majors = new Set(nodes.flatMap(({ facts }) => facts.major ?? []));
  const corosync = (facts: AdoptedFacts): string | null => facts.versions.corosync;
  if (majors.size > 1) {
    found.push({
      id: 'mixed-majors',
      tone: 'bad',
      sentence: words.releasesMixed([...majors].sort().map(String), groups(nodes, corosync)),
      advice: words.upgradeTogether,
    });
  } else {
    compare('corosync', 'Corosync', corosync, words.finishCorosync);
  }
  compare('proxmox', 'Proxmox VE', (facts) => facts.versions.proxmox, words.finishProxmox);
  compare('pacemaker', 'Pacemaker', (facts) => facts.versions.packages.get('pacemaker') ?? null, words.finishPacemaker);
  const managers = groups(nodes, (facts) => facts.manager);
  if (managers.length > 1) {
    found.push({
      id: 'mixed-managers',
      tone: 'warn',
      sentence: words.managersMixed(managers.map(([one, names]) => [MANAGER[one] ?? one, names])),
      advice: null,
    });
  }
  return found;
}

const MANAGER: Readonly<Record<string, string>> = {
  proxmox: 'Proxmox VE',
  pacemaker: 'Pacemaker',
  plain: words.nothingElse,
};

function oldDialect(nodes: readonly AskedNode[]): AdoptedFinding[] {
  const old = nodes.filter(({ facts }) => isOldDialect(clusterConf(facts) ?? ''));
  const [first] = old;
  if (first === undefined) return [];
  return first.facts.major === 3
    ? [
        {
          id: 'old-dialect',
          tone: 'warn',
          sentence: words.oldDialectOnNew,
          advice: words.convertNow,
        },
      ]
    : [
        {
          id: 'old-dialect',
          tone: 'info',
          sentence: words.oldDialect,
          advice: words.convertLater,
        },
      ];
}

const strangeOf = (nodes: readonly AskedNode[]): StrangeAddress[] =>
  nodes.flatMap(({ name, facts, live }) => {
    const nodeId = live ? (facts.quorum?.localNode ?? localNode(facts.cmap)) : null;
    return nodeId === null ? [] : strangeAddresses(clusterConf(facts) ?? '', [{ nodeId, name, facts }]);
  });

const wrongAddresses = (nodes: readonly AskedNode[]): AdoptedFinding[] =>
  strangeOf(nodes).map(({ name, link, address, own }) => ({
    id: `address-${name}-${link}`,
    tone: 'bad',
    sentence: words.addressNotThere(name, link, address),
    advice: words.correctAddress(name, own),
  }));

/** More falls than this of one link since the start are worth a word. */
const MANY_DOWNS = 3;

function linkFaults(nodes: readonly AskedNode[], members: readonly ClusterMember[]): AdoptedFinding[] {
  const nameOf = (id: number): string => members.find(({ nodeId }) => nodeId === id)?.name ?? words.node(id);
  // Leave out links to an address that their node does not have: the network is not the cause.
  const strange = strangeOf(nodes);
  const isStrange = (link: number, ...ends: readonly (number | null)[]): boolean =>
    strange.some((one) => one.link === link && ends.includes(one.nodeId));
  const present = new Set(members.filter(({ state }) => state === 'member').map(({ nodeId }) => nodeId));
  return nodes.flatMap(({ name, facts, live }): AdoptedFinding[] => {
    if (!live) return [];
    const rings = facts.toolLinks.flatMap(({ link, fault }): AdoptedFinding[] =>
      fault === null
        ? []
        : [
            {
              id: `ring-${name}-${link}`,
              tone: 'bad',
              sentence: words.ringFaulty(link, name, fault),
              advice: words.repairRing(name),
            },
          ],
    );
    const links = facts.links.flatMap((one): AdoptedFinding[] => {
      const { peer, link, connected, downs } = one;
      if (isStrange(link, peer, facts.quorum?.localNode ?? null)) return [];
      if (!connected && present.has(peer)) {
        return [
          {
            id: `link-${name}-${peer}-${link}`,
            tone: 'warn',
            sentence: words.linkDownBetween(
              link,
              name,
              nameOf(peer),
              facts.links.some((other) => other.peer === peer && other.connected),
            ),
            advice: words.checkLink(link),
          },
        ];
      }
      if (downs < MANY_DOWNS) return [];
      return [
        {
          id: `flap-${name}-${peer}-${link}`,
          tone: 'warn',
          sentence: words.linkUnstable(link, name, nameOf(peer), downs),
          advice: words.checkNetwork,
        },
      ];
    });
    return [...rings, ...links];
  });
}

function gaps(nodes: readonly AskedNode[]): AdoptedFinding[] {
  return nodes.flatMap(({ name, facts, live }): AdoptedFinding[] => {
    if (!live) {
      return [
        {
          id: `away-${name}`,
          tone: 'info',
          sentence: words.lastKnownOf(name),
          advice: null,
        },
      ];
    }
    if (facts.gaps.length === 0 || !facts.running.corosync) return [];
    const sentence = words.notEverythingKnown(name, facts.gaps.join(' '));
    return [{ id: `gaps-${name}`, tone: 'info', sentence, advice: null }];
  });
}

function unseen(nodes: readonly AskedNode[], members: readonly ClusterMember[]): AdoptedFinding[] {
  const away = members.filter(({ hostId }) => hostId === null).map(({ name }) => name);
  if (away.length === 0 || nodes.length === 0) return [];
  return [
    {
      id: 'unseen',
      tone: 'info',
      sentence: words.knownByName(away),
      advice: words.addAsHosts,
    },
  ];
}
