/** Answers the nodes that ask for news, and asks the others when this node is alone. */
import type { EngineKind } from '../../core/conf/engines.ts';
import { allowanceOf } from '../../core/engine/allowance.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { listedNodes, localNode } from '../../core/engine/settings.ts';
import type { Idle } from '../../os/idle.ts';
import type { TreeAccess } from '../../node/node.ts';
import { slowdownFor } from '../../core/totem/crowd.ts';
import { mayReturn, readRemoved, removalAmong } from './removed-nodes.ts';
import { endedRollouts, formerNames, lastRollout } from '../store.ts';
import { askAll, NewsServer, proofOf, proofWithoutKey, type Proof } from './exchange.ts';
import { formerProofs } from './former-keys.ts';
import {
  newerFileIn,
  newsFor,
  removalIn,
  type FallbackNews,
  type MemberNews,
  type News,
  type RemovalNews,
} from './news.ts';

/** How often a node checks whether to answer or to ask. Milliseconds. */
const POLL_MS = 2_000;
/** After this time without quorum a node asks the others. A normal start has quorum sooner. Milliseconds. */
const ALONE_MS = 8_000;
const ANSWER_MS = 3_000;

/** A node as it knows itself from its own disk. */
export interface OwnFiles {
  readonly hostname: string;
  readonly addresses: ReadonlySet<string>;
  readonly conf: string;
  /** The cluster's key; null without one. */
  readonly key: Uint8Array | null;
  /** Texts of a change whose end this node has missed: the others may have the addresses in them. */
  readonly missed?: readonly string[];
}

export interface Heard {
  readonly answers: readonly News[];
  /** This node was removed from the cluster. */
  readonly removal: RemovalNews | null;
}

/** Asks every other node of corosync.conf. */
export async function askMembers(
  { hostname, addresses, conf, key, missed = [] }: OwnFiles,
  withinMs: number,
): Promise<Heard> {
  const { nodes, clusterName } = listedNodes(conf);
  const self = localNode(nodes, hostname, addresses);
  const others = new Map(
    [nodes, ...missed.map((text) => listedNodes(text).nodes)]
      .flatMap((list) => list.filter(({ nodeId }) => nodeId !== self?.nodeId))
      .map((node) => node.addresses.map(({ address }) => address))
      .map((links) => [links[0], links] as const),
  );
  if (self === null || others.size === 0) return { answers: [], removal: null };
  const asker = { nodeId: self.nodeId, name: hostname };
  const proof = key === null ? proofWithoutKey(clusterName) : proofOf(key);
  const answers = await askAll([...others.values()], asker, proof, withinMs);
  return { answers, removal: removalIn(answers, conf) };
}

export interface NewsPorts extends Pick<Idle, 'regularly'> {
  readonly hostname: string;
  status(): EngineStatus;
  engine(): EngineKind;
  /** Null when this node is in no cluster. */
  own(): OwnFiles | null;
  readonly tree: TreeAccess;
  /** True while a file is on trial on this node, or while it leaves: it knows nothing for certain then. */
  isUnsettled(): boolean;
  /** This node has a repaired file that the cluster has not taken yet. That file may leave out a node that is still a member. */
  isRepairing(): boolean;
  /** The answer that this node gives when others ask why there is no quorum, and the address at which they ask. Null when it gives none. */
  fallback(): { readonly news: FallbackNews; readonly addresses: readonly string[] } | null;
  /** The cluster has a newer corosync.conf, with which this node could meet it again. */
  newerFile(news: MemberNews): void;
  removed(news: RemovalNews): void;
  monotonic(): number;
  log(severity: 'warning', message: string): void;
}

/** Answers and asks until it is closed. */
export function watchNews(ports: NewsPorts): { close(): void } {
  const { hostname, log, monotonic, status, tree } = ports;
  let proofs: readonly Proof[] = [];
  let aloneSince: number | null = null;
  let nextAskAt = 0;
  let isBusy = false;

  const answer = async (asker: Parameters<typeof newsFor>[0]): Promise<News | null> => {
    const own = ports.own();
    if (own === null) return null;
    if (ports.isUnsettled() || ports.isRepairing()) {
      const { configVersion, nodes } = listedNodes(own.conf);
      if (!nodes.some(({ nodeId }) => nodeId === asker?.nodeId)) return null;
      const version = Math.max(configVersion, status().configVersion ?? 0);
      return { kind: 'trial', from: hostname, engine: ports.engine(), version };
    }
    const fallback = status().quorum.quorate ? null : ports.fallback();
    if (fallback === null && !status().quorum.quorate) return null;
    const news = newsFor(asker, {
      engine: ports.engine(),
      conf: own.conf,
      from: hostname,
      key: own.key === null ? null : proofOf(own.key).digest,
      rollout: await lastRollout(tree),
      removal:
        asker === null
          ? null
          : ((await readRemoved(tree, asker.nodeId)) ?? removalAmong(await endedRollouts(tree), asker.nodeId)),
      formerNames: asker === null ? [] : await formerNames(tree, asker.nodeId),
    });
    if (fallback === null) return news;
    // A node that was removed may still have a former key.
    return asker !== null && news.kind === 'member' ? fallback.news : null;
  };
  const server = new NewsServer({ proofs: () => proofs, answer, log });

  const look = async (): Promise<void> => {
    const { members, quorum } = status();
    const own = ports.own();
    const addresses = members.find(({ local }) => local)?.addresses.map(({ address }) => address) ?? [];
    // Somebody may have news to ask for.
    const isAsked =
      own !== null &&
      quorum.quorate &&
      (members.some(({ state }) => state === 'absent') || (await mayReturn(tree, listedNodes(own.conf).nodes)));
    const fallback = quorum.quorate || ports.isUnsettled() ? null : ports.fallback();
    if (own !== null && (isAsked || fallback !== null)) {
      const present = own.key === null ? proofWithoutKey(listedNodes(own.conf).clusterName) : proofOf(own.key);
      proofs = [present, ...(await formerProofs(tree))];
    }
    server.listen(isAsked ? addresses : (fallback?.addresses ?? []));
    if (quorum.quorate) aloneSince = null;
    else aloneSince ??= monotonic();
    const isAlone = aloneSince !== null && monotonic() - aloneSince >= ALONE_MS + allowanceOf(status());
    if (own === null || !isAlone || ports.isUnsettled() || monotonic() < nextAskAt) return;
    // After a power cut every node asks every other, while all are busy with their start.
    nextAskAt = monotonic() + POLL_MS * (slowdownFor(members.length - 1) - 1);
    const { answers, removal } = await askMembers(own, ANSWER_MS);
    if (ports.isUnsettled()) return;
    const newer = newerFileIn(answers, [own.conf, ...(own.missed ?? [])]);
    if (removal !== null) ports.removed(removal);
    else if (newer !== null) ports.newerFile(newer);
  };

  const end = ports.regularly(POLL_MS, () => {
    if (isBusy) return;
    isBusy = true;
    void look()
      // The tree does not answer yet.
      .catch(() => undefined)
      .finally(() => (isBusy = false));
  });
  return {
    close: () => {
      end();
      server.listen([]);
    },
  };
}
