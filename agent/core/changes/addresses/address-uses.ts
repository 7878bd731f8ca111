/**
 * Lists every use of the old addresses. Each one follows the change, blocks it, or needs a confirmation that names it. What no rule
 * knows, or what could not be read, never follows. Pure.
 */
import { hasAddress, parseHostsFile } from '../../conf/hosts-file.ts';
import { listed } from '../../conf/named-node.ts';
import { capitalizeCommonWord } from '../../typography.ts';
import type { DependentAnswer } from '../dependents/change.ts';
import { resolveIpv4 } from './node-network.ts';
import type { LinkPlan } from './plan-links.ts';
import type { KnownNode } from './plan-moves.ts';
import type { MovingCluster } from './reach.ts';
import { listServers, resolveServer } from './servers.ts';
import type { Storing } from './store-address.ts';
import {
  listFloatingUses,
  listLinkUses,
  listNameServerUses,
  listReloadUses,
  listServerUses,
  listTransferUses,
} from './uses/configured.ts';
import { listConnectionUses } from './uses/connections.ts';
import { listFileUses } from './uses/files.ts';
import { SEARCH, UNKNOWN, type Use } from './uses/rules.ts';

export interface ForeignUses {
  readonly uses: readonly DependentAnswer[];
  /** An id changes with what it confirms, so a use that appears after the review stops the change. */
  readonly confirmations: readonly { readonly id: string; readonly text: string }[];
  /** Sentences on what is left to do after the change. */
  readonly followUps: readonly string[];
}

const distinct = (texts: readonly string[]): string[] => [...new Set(texts)];

/** The old addresses and their host names, to search for on the nodes. */
export function listOldTexts(oldAddresses: readonly string[], nodes: readonly KnownNode[]): string[] {
  const names = nodes.flatMap(({ network }) => [
    ...(oldAddresses.includes(resolveIpv4(network, network.hostname) ?? '') ? [network.hostname] : []),
    ...parseHostsFile(network.hosts?.text ?? '').flatMap((entry) =>
      oldAddresses.some((address) => hasAddress(entry, address)) ? entry.names : [],
    ),
  ]);
  return distinct([...oldAddresses, ...names.filter((name) => /^\w[\w.-]*$/.test(name))]);
}

function listUnknowns({ name: node, network }: KnownNode, losesAddresses: boolean): Use[] {
  const describe = (what: string) => (nodes: string) => `${what} could not be read on ${nodes}`;
  const isDamaged = losesAddresses && network.storages.some(({ unread }) => unread !== null);
  const unknown = [...network.unreadablePaths, ...(isDamaged ? ['some lines of /etc/pve/storage.cfg'] : [])];
  return [
    ...network.unsearched.map((subject) => ({ rule: SEARCH, subject, node, describe: describe(subject) })),
    ...unknown.map((subject) => ({ rule: UNKNOWN, subject, node, describe: describe(subject) })),
  ];
}

/** Undefined for a node whose interfaces stay as they are. */
type StoringOn = (node: KnownNode) => Storing | undefined;

const listEditedFiles = (storing: Storing | undefined): readonly string[] =>
  storing?.kind === 'edit' ? [storing.before.path] : (storing?.oldPaths ?? []);

function listUses(cluster: MovingCluster & LinkPlan, storingOn: StoringOn): Use[] {
  const losesAddresses = cluster.moves.some(({ from }) => from !== null);
  const nodes = cluster.nodes.map((node) => {
    const servers = listServers(cluster, node);
    const named = servers.flatMap((server) =>
      server.kind === 'resource' ? [] : resolveServer(node.network, server).map((address) => ({ ...server, address })),
    );
    return { node, servers, named };
  });
  // Every node finds the shared storage.cfg, also one that does not use the storage.
  const namedAnywhere = nodes.flatMap(({ named }) => named.map(({ address }) => address));
  return nodes.flatMap(({ named, node, servers }) => [
    ...listUnknowns(node, losesAddresses),
    ...listServerUses(cluster, node, servers),
    ...listFloatingUses(cluster, node),
    ...listReloadUses(cluster, node, storingOn(node)),
    ...listTransferUses(cluster, node),
    ...listLinkUses(cluster, node),
    ...listConnectionUses(
      cluster,
      node,
      named.flatMap(({ address, isDisabled }) => (isDisabled ? [] : address)),
    ),
    ...listNameServerUses(cluster, node),
    ...listFileUses(cluster, node, listEditedFiles(storingOn(node)), namedAnywhere),
  ]);
}

/** The confirmation names all of them. */
const DESCRIBED_USES = 8;

function describeUses(uses: readonly Use[]): string {
  const all = [...Map.groupBy(uses, ({ describe }) => describe('')).values()].flatMap(
    (same) => same[0]?.describe(listed(distinct(same.map(({ node }) => node)))) ?? [],
  );
  const clauses =
    all.length > DESCRIBED_USES ? [...all.slice(0, DESCRIBED_USES), `${all.length - DESCRIBED_USES} more`] : all;
  return capitalizeCommonWord(clauses.join('; '));
}

/** FNV-1a */
const hashOf = (text: string): string =>
  new TextEncoder()
    .encode(text)
    .reduce((hash, byte) => Math.imul(hash ^ byte, 0x01_00_01_93) >>> 0, 0x81_1c_9d_c5)
    .toString(16);

export function listForeignUses(cluster: MovingCluster & LinkPlan, storingOn: StoringOn): ForeignUses {
  const groups = [...Map.groupBy(listUses(cluster, storingOn), ({ rule }) => rule)];
  const confirmed = groups.flatMap(([rule, uses]) =>
    rule.verdict === 'warns' ? { ...rule, subjects: listed(distinct(uses.map(({ subject }) => subject)).sort()) } : [],
  );
  return {
    uses: groups.map(([{ advice, id, title, verdict }, uses]) => ({
      id,
      title,
      verdict,
      detail: `${describeUses(uses)}. ${advice}`,
    })),
    confirmations: confirmed.map(({ confirmation, id, subjects }) => ({
      id: `${id}:${hashOf(subjects)}`,
      text: `${confirmation}: ${subjects}`,
    })),
    followUps: confirmed.flatMap(({ followUp, subjects }) => (followUp === null ? [] : `${followUp}: ${subjects}.`)),
  };
}
