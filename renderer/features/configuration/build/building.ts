/** The hosts that stand on the nodes of the open files. A file whose nodes have the names of their hosts needs none of this state. */
import { defineStore } from 'pinia';
import { computed, shallowReactive } from 'vue';
import { factsOfKind } from '../../../../agent/core/conf/build/check-design.ts';
import { draftFromHosts } from '../../../../agent/core/conf/build/draft.ts';
import { fitToHosts, type Fit } from '../../../../agent/core/conf/build/fit.ts';
import type { BuildHost } from '../../../../agent/core/conf/build/hosts.ts';
import { model, namesToResolve, parse, setValue, type ConfNode } from '../../../../agent/core/conf/index.ts';
import type { ConfTarget } from '../../../../agent/core/conf/new-file.ts';
import { withProposedNode } from '../../../../agent/core/conf/node-edits.ts';
import { withQDeviceHost } from '../../../../agent/core/conf/qdevice-edits.ts';
import type { ClusterView, HostView, OperationView } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { useFleet } from '../../../shared/stores/fleet.ts';
import { whyNotNow } from '../../../shared/stores/guard.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import { findHostNamed } from '../../../shared/words/host-names.ts';
import type { LocalDocument } from '../document/document-state.ts';
import { DEFAULT_NAME, useLocalConf } from '../local-file.ts';

const VALIDATION_TARGETS = { proxmox: 'proxmox', pacemaker: 'corosync3', agent: 'bundled' } as const;

const confOf = ({ text }: Pick<LocalDocument, 'text'>) => model(parse(text));

/** The ID identifies a node through a change of its name, its addresses or its place in the file. */
const keyOf = ({ id }: LocalDocument, { name, nodeId }: ConfNode): string => `${id} ${nodeId ?? name}`;

/** The types of cluster that these hosts can form. */
export function listTargets(hosts: readonly (HostView | null)[]): ConfTarget[] {
  if (hosts.some((host) => host?.filesOverSsh === true)) return ['proxmox'];
  return hosts.some((host) => host?.agent.kind === 'running') ? ['agent'] : ['pacemaker', 'agent'];
}

export const useBuilding = defineStore('building', () => {
  const fleet = useFleet();
  const local = useLocalConf();
  const toasts = useToasts();

  /** By `keyOf()`. Null: the user has taken the host off a node that has its name. */
  const dropped = shallowReactive(new Map<string, string | null>());
  const described = shallowReactive(new Map<string, BuildHost>());
  const chosenTargets = shallowReactive(new Map<string, ConfTarget>());
  /** The last draft that was made for each document. While the text equals it, another host makes a new one. */
  const drafts = new Map<string, string>();
  let wantsDiagram = false;

  const freeHosts = computed(() => fleet.freeHosts.filter(({ connection }) => connection.kind === 'connected'));
  const find = (id: string): LocalDocument | null => local.documents.find((document) => document.id === id) ?? null;

  const findBuildOf = ({ members }: ClusterView): OperationView | undefined =>
    fleet.operations.findLast(
      ({ hostIds, kind }) => kind === 'create' && members.some(({ hostId }) => hostIds.includes(hostId ?? '')),
    );

  /** With the nodes of the cluster that an unfinished build of this file has left. */
  function listCandidates(document: LocalDocument): HostView[] {
    const cluster = fleet.clusters.find(({ name }) => name === confOf(document).totem.clusterName);
    const last = cluster && findBuildOf(cluster);
    const begun = last === undefined || last.state === 'done' ? [] : last.hostIds;
    return [...new Set([...begun.flatMap((id) => fleet.host(id) ?? []), ...freeHosts.value])];
  }

  /** In the order of the nodelist. */
  function listPlaced(document: LocalDocument): (HostView | null)[] {
    const { nodelist } = confOf(document);
    const rest = new Set(listCandidates(document));
    const take = (host: HostView | null | undefined): HostView | null => (host && rest.delete(host) ? host : null);
    const findNamed = (node: ConfNode): HostView | null =>
      dropped.has(keyOf(document, node))
        ? null
        : findHostNamed([...rest], [node.name, ...node.addresses.map(({ address }) => address)]);
    return nodelist
      .map((node) => ({ node, host: take([...rest].find(({ id }) => id === dropped.get(keyOf(document, node)))) }))
      .map(({ host, node }) => host ?? take(findNamed(node)));
  }

  function targetOf(document: LocalDocument, hosts = listPlaced(document)): ConfTarget {
    const targets = listTargets(hosts);
    const wanted = chosenTargets.get(document.id) ?? (document.target === 'bundled' ? 'agent' : 'pacemaker');
    return targets.includes(wanted) ? wanted : (targets[0] ?? wanted);
  }

  /** Reads the hosts again, because the administrator may have changed their networks. */
  async function describe(hosts: readonly (HostView | null)[], text: string): Promise<BuildHost[]> {
    const ids = hosts.flatMap((host) => host?.id ?? []);
    const found = ids.length === 0 ? [] : await backend.describeHosts(ids, namesToResolve(parse(text)));
    found.forEach((host, index) => described.set(ids[index] ?? '', host));
    return found;
  }

  function fitOf(document: LocalDocument): Fit {
    const hosts = listPlaced(document).map((host) => described.get(host?.id ?? '') ?? null);
    return fitToHosts(document.text, hosts, targetOf(document));
  }

  const edit = ({ id }: LocalDocument, text: string): void => local.send({ kind: 'typed', text }, id);

  function proposeName(): string {
    const taken = fleet.clusters.map(({ name }) => name);
    return (
      Array.from({ length: taken.length + 1 }, (_, at) => `cluster${at + 1}`).find((name) => !taken.includes(name)) ??
      ''
    );
  }

  function redraft(document: LocalDocument, hosts: readonly HostView[]): void {
    const target = targetOf(document, [...hosts]);
    // crypto.randomUUID is missing on pages that are served without TLS.
    const uuid = crypto.getRandomValues(new Uint8Array(16)).toHex();
    const name = confOf(document).totem.clusterName ?? proposeName();
    const made = draftFromHosts(
      hosts.flatMap(({ id }) => described.get(id) ?? []),
      { name, target, uuid },
    );
    if (!made.ok) throw new Error(made.error);
    drafts.set(document.id, made.value);
    edit(document, made.value);
    local.send({ kind: 'target-chosen', target: VALIDATION_TARGETS[target] }, document.id);
    confOf({ text: made.value }).nodelist.forEach((node, index) =>
      dropped.set(keyOf(document, node), hosts[index]?.id ?? null),
    );
  }

  const isDraft = (document: LocalDocument): boolean =>
    document.text.trim() === '' || (drafts.get(document.id) === document.text && !listPlaced(document).includes(null));

  /** Appends a node, with the name of the host and its addresses on the drawn links. */
  function addNode(document: LocalDocument, host: HostView): void {
    const placed = listPlaced(document);
    if (isDraft(document)) return redraft(document, [...placed.filter((other) => other !== null), host]);
    const target = targetOf(document, [...placed, host]);
    const added = withProposedNode(document.text, factsOfKind({ target, engine: 'corosync' }));
    if (!added.ok) throw new Error(added.error);
    const text = fitToHosts(
      added.value,
      [...placed, host].map((own) => described.get(own?.id ?? '') ?? null),
      target,
    ).text;
    edit(document, text);
    const node = confOf({ text }).nodelist.at(-1);
    if (node !== undefined) dropped.set(keyOf(document, node), host.id);
  }

  /** Drops follow each other faster than the hosts answer, and each needs the text that the last one has left. */
  let lastDrop = Promise.resolve(true);

  /** `index`: the place of the node in the nodelist. Without one the host takes the first node that has none, or becomes a new node. */
  function place(documentId: string, hostId: string, index: number | null): Promise<boolean> {
    const work = async (): Promise<void> => {
      const before = find(documentId);
      const host = fleet.host(hostId);
      if (before === null || host === null) return;
      const why = whyNotNow('create-cluster', hostId);
      if (why !== null) return toasts.showRefusal(why);
      await describe([...listPlaced(before), host], before.text);
      const document = find(documentId) ?? before;
      const placed = listPlaced(document);
      const { nodelist } = confOf(document);
      const node = nodelist[index ?? placed.indexOf(null)];
      if (index === null && placed.some((other) => other?.id === hostId)) return;
      for (const other of nodelist.filter((_, at) => placed[at]?.id === hostId))
        dropped.set(keyOf(document, other), null);
      if (node === undefined) addNode(document, host);
      else dropped.set(keyOf(document, node), hostId);
    };
    lastDrop = lastDrop.then(() => toasts.attempt('Could not use the host', work));
    return lastDrop;
  }

  /** The host of the app that the drawn QDevice names. */
  function findQDeviceHost(document: LocalDocument): HostView | null {
    const placed = listPlaced(document);
    const others = fleet.hosts.filter((host) => host.connection.kind === 'connected' && !placed.includes(host));
    return findHostNamed(others, [confOf(document).quorum.device?.host ?? null]);
  }

  function setQDeviceHost(document: LocalDocument, address: string): string | null {
    const edited = withQDeviceHost(document.text, address);
    if (edited.ok) edit(document, edited.value);
    return edited.ok ? null : edited.error;
  }

  const isOffered = (document: LocalDocument): boolean => listCandidates(document).length > 0;

  return {
    findBuildOf,
    listCandidates,
    listPlaced,
    targetOf,
    fitOf,
    place,
    findQDeviceHost,
    setQDeviceHost,
    isOffered,
    findOffered: (id: string): LocalDocument | null =>
      [find(id)].find((found) => found !== null && isOffered(found)) ?? null,
    isPlaced: (document: LocalDocument): boolean =>
      listPlaced(document).length > 0 && !listPlaced(document).includes(null),
    hasDrops: (document: LocalDocument): boolean =>
      confOf(document).nodelist.some((node) => dropped.get(keyOf(document, node))),
    readHosts: (document: LocalDocument): Promise<unknown> => describe(listPlaced(document), document.text),

    fit(document: LocalDocument): void {
      local.send({ kind: 'target-chosen', target: VALIDATION_TARGETS[targetOf(document)] }, document.id);
      edit(document, fitOf(document).text);
    },

    rename(document: LocalDocument, name: string): void {
      const text = setValue(document.text, 'totem', 'cluster_name', name);
      if (isDraft(document)) drafts.set(document.id, text);
      edit(document, text);
    },

    chooseTarget(document: LocalDocument, target: ConfTarget): void {
      chosenTargets.set(document.id, target);
      if (isDraft(document))
        redraft(
          document,
          listPlaced(document).filter((host) => host !== null),
        );
    },

    /** Opens an empty canvas, or one with this host. */
    async start(hostId: string | null): Promise<void> {
      wantsDiagram = true;
      await local.openText({ name: DEFAULT_NAME, text: '', onlyCopy: 'new' });
      if (hostId !== null && local.document !== null) await place(local.document.id, hostId, null);
    },

    /** True once after `start`. */
    takeWishForDiagram(): boolean {
      const wanted = wantsDiagram;
      wantsDiagram = false;
      return wanted;
    },
  };
});
