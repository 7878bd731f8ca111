/** Everything that the palette finds: things that can be opened, and the actions of the menus. */
import { Circle, CircleAlert, FileText, Link, ListChecks, Monitor, Network, Server, Zap } from '@lucide/vue';
import type { Component } from 'vue';
import { NODE_STATES } from '../../../agent/core/health/cluster/node-state.ts';
import type { ClusterMember, ClusterView, HostView, OperationView } from '../../../electron/host/api.ts';
import { linksOf } from '../addresses/choices.ts';
import { useNotices } from '../../shared/stores/shown-notices.ts';
import { startEntries } from '../shutdown/start-menu.ts';
import { appEntries } from './app-menu.ts';
import type { Findable } from './match.ts';
import type { Group } from './order.ts';
import { actionsOfGuestPage, actionsOfPages, partsOfPages } from './page-actions.ts';
import { termsOf, termsOfScreen } from './terms.ts';
import { CONF_DRAFTS, draftKey } from '../../shared/drafts/drafts.ts';
import { useDrafts } from '../../shared/drafts/store.ts';
import { nameOf } from '../../shared/words/guest-facts.ts';
import { guestEntries } from '../guests/guest-menu.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { hostEntries } from '../hosts/host-menu.ts';
import { markEntries } from '../color-and-read-only/mark-menu.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { captureOf, isAddress, parseAddress } from '../../shared/routing/address.ts';
import { goTo } from '../../shared/routing/route.ts';
import { labelScreen, listScreens, SCREEN_LABELS } from '../../shared/routing/screens.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { VIEWS } from '../../shared/routing/timeline-views.ts';
import { clusterEntries } from '../topology/cluster-menu.ts';
import { linkEntries } from '../topology/link-menu.ts';
import { nodeEntries } from '../topology/node-menu.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { quorumWords } from '../../shared/words/cluster-words.ts';
import { hostAddress, hostWords } from '../../shared/words/host-words.ts';

export interface Entry extends Findable {
  /** The same at the next start, to remember the recent ones. */
  readonly id: string;
  readonly group: Group;
  /** The id of the thing that an action belongs to. */
  readonly of?: string;
  readonly icon: Component;
  /** At the right edge. */
  readonly detail?: string;
  /** The name of the thing that an action belongs to, unless the text has it. */
  readonly place?: string;
  readonly tone?: 'bad';
  /** It is shown so that one knows that it exists, and cannot be chosen now. */
  readonly disabled?: boolean;
  /** A shortcut in the form of shortcuts.ts. */
  readonly keys?: string;
  run(): void;
}

/** Among equal matches. Actions of the app come before those of things, and those that remove something come last. */
const BONUS: Readonly<Record<Group, number>> = {
  Recent: 0,
  Pages: 8,
  Nodes: 6,
  Guests: 4,
  Clusters: 5,
  Hosts: 2,
  Settings: 4,
  Files: 0,
  Operations: 2,
  Actions: 0,
  Manual: 0,
};
const OF_THING = -30;
const DANGER = -60;
const DISABLED = -200;

/** The present things and actions, without files and settings, which are read first. */
export function presentEntries(): Entry[] {
  const fleet = useFleet();
  const { clusters, cluster: shown, hosts } = fleet;
  const several = clusters.length > 1;
  return [
    ...pages(),
    ...timelineViews(),
    ...partsOfPages(shown).map((part): Entry => ({
      ...part,
      id: `part:${part.text}`,
      group: 'Pages',
      terms: termsOf(part.text),
      bonus: BONUS.Pages,
    })),
    ...(shown === null
      ? []
      : actions(actionsOfPages(shown, hasConfEdit(shown)), `cluster:${shown.id}`, several ? shown.name : '')),
    ...clusters.flatMap((cluster) => [
      clusterEntry(cluster, shown),
      ...actions(clusterEntries(cluster), `cluster:${cluster.id}`, cluster.name),
      ...linksOf(cluster).flatMap((link) =>
        actions(linkEntries(cluster, link), `link:${cluster.id}/${link}`, several ? cluster.name : ''),
      ),
      ...cluster.members.flatMap((member) => [
        nodeEntry(cluster, member, several, cluster === shown),
        ...actions(
          nodeEntries(cluster, member),
          `node:${cluster.id}/${member.nodeId}`,
          member.name,
          addressesOf(member),
        ),
      ]),
    ]),
    ...(shown === null ? [] : guestsOf(shown)),
    ...clusters.flatMap(({ id, name }) => actions(markEntries(id), `cluster:${id}`, name)),
    ...hosts.flatMap((host) => [
      hostEntry(host),
      ...actions(
        hostEntries(host).filter((entry) => entry.kind !== 'item' || !entry.isNotInPalette),
        `host:${host.id}`,
        host.host.name,
        host.host.address,
      ),
    ]),
    ...useNotices()
      .changes.filter(({ isOpen, state }) => state !== 'done' || !isOpen)
      .map(operationEntry),
    ...actions([...startEntries(null), ...appEntries()], 'app'),
  ];
}

const hasConfEdit = ({ id }: ClusterView): boolean => useDrafts().load(draftKey(id, CONF_DRAFTS.edit)) !== null;

/** Names and addresses come first here, because the texts of actions contain them too. */
export function namesOfThings(): string[] {
  const { clusters, hosts } = useFleet();
  return [
    ...(useGuests().guests ?? []).map(nameOf),
    ...clusters.flatMap(({ name, members }) => [
      name,
      ...members.flatMap((member) => [member.name, ...member.addresses.map(({ address }) => address)]),
    ]),
    ...hosts.flatMap(({ host }) => [host.name, host.address]),
  ];
}

function pages(): Entry[] {
  const fleet = useFleet();
  return listScreens(fleet).map((screen) => ({
    id: `page:${screen}`,
    group: 'Pages',
    text: labelScreen(screen, fleet).text,
    icon: labelScreen(screen, fleet).icon,
    keys: `g ${SCREEN_LABELS[screen].key}`,
    terms: termsOfScreen(screen),
    bonus: BONUS.Pages,
    run: () => goTo({ screen, rest: '' }),
  }));
}

const timelineViews = (): Entry[] =>
  VIEWS.map(({ icon, key, text, value }) => ({
    id: `page:${value}`,
    group: 'Pages',
    text,
    icon,
    // The name of a view in its address is that of the page which it was.
    also: value,
    terms: termsOf(text),
    detail: SCREEN_LABELS.timeline.text,
    ...(key !== null && { keys: `g ${key}` }),
    bonus: BONUS.Pages,
    run: () => goTo({ screen: 'timeline', rest: value }),
  }));

const addressesOf = ({ addresses }: ClusterMember): string => addresses.map(({ address }) => address).join(' ');

function nodeEntry(cluster: ClusterView, member: ClusterMember, several: boolean, isShown: boolean): Entry {
  const { name, nodeId, status } = member;
  const place = several ? `${cluster.name} · ` : '';
  const { isFailure, title } = NODE_STATES[status.state];
  return {
    id: `node:${cluster.id}/${nodeId}`,
    group: 'Nodes',
    text: name,
    bonus: BONUS.Nodes + (isShown ? 3 : 0),
    icon: isFailure ? CircleAlert : Circle,
    also: `${addressesOf(member)} ${cluster.name} node ${nodeId}${status.state === 'online' ? '' : ` ${title}`}`,
    detail:
      place +
      (status.state === 'online'
        ? member.addresses.map(({ address }) => address).join(', ')
        : `${title}${status.why === undefined ? '' : `: ${status.why}`}`),
    ...(isFailure && { tone: 'bad' }),
    run: () => goTo({ screen: 'topology', rest: name, cluster: cluster.id }),
  };
}

function guestsOf(cluster: ClusterView): Entry[] {
  return (useGuests().guests ?? []).flatMap((guest) => {
    const id = `guest:${cluster.id}/${guest.vmid}`;
    const name = nameOf(guest);
    return [
      {
        id,
        group: 'Guests',
        text: name,
        icon: Monitor,
        bonus: BONUS.Guests,
        detail: guest.node,
        also: `${guest.vmid} ${guest.node} guest`,
        terms: guest.kind === 'vm' ? ['vm'] : ['ct', 'container', 'lxc'],
        run: () => goTo({ screen: 'guests', rest: `${guest.vmid}`, cluster: cluster.id }),
      },
      ...actions([...guestEntries(cluster, [guest]), ...actionsOfGuestPage(cluster, guest)], id, name, `${guest.vmid}`),
    ];
  });
}

function clusterEntry(cluster: ClusterView, shown: ClusterView | null): Entry {
  return {
    id: `cluster:${cluster.id}`,
    group: 'Clusters',
    text: cluster.name,
    icon: Network,
    bonus: BONUS.Clusters,
    also: 'cluster',
    detail: `${captureOf(cluster.id) === null ? '' : 'Capture · '}${quorumWords(cluster)}${cluster === shown ? ' · current' : ''}`,
    run: () => goTo({ screen: 'topology', rest: '', cluster: cluster.id }),
  };
}

function hostEntry(host: HostView): Entry {
  const { tone, label } = hostWords(host);
  return {
    id: `host:${host.id}`,
    group: 'Hosts',
    text: host.host.name,
    icon: Server,
    bonus: BONUS.Hosts,
    also: `${hostAddress(host)} ${host.report?.addresses.map(({ address }) => address).join(' ') ?? ''} host`,
    detail: `${hostAddress(host)} · ${label}`,
    ...(tone === 'bad' && { tone }),
    run: () => goTo({ screen: 'hosts', rest: host.id }),
  };
}

const operationEntry = ({ id, title, state }: OperationView): Entry => ({
  id: `operation:${id}`,
  group: 'Operations',
  text: title,
  icon: ListChecks,
  detail: state,
  also: 'operation',
  ...(state === 'failed' && { tone: 'bad' }),
  run: () => useDrawer().show(id),
});

/** The items of a menu. `of` and `name` are those of the thing that the menu belongs to. */
function actions(menu: readonly MenuEntry[], of: string, name = '', also = ''): Entry[] {
  return menu.flatMap((entry): Entry[] => {
    if (entry.kind !== 'item') return [];
    const { text, icon = Zap, danger = false, disabled = false, note = '', run, why } = entry;
    return [
      {
        id: `do:${of}/${text}`,
        group: 'Actions',
        of,
        text,
        icon,
        run,
        disabled,
        terms: termsOf(text),
        bonus: disabled ? DISABLED : danger ? DANGER : name === '' ? BONUS.Actions : OF_THING,
        also: `${name} ${also}`,
        detail: disabled ? (why ?? (note || 'Currently unavailable')) : note,
        place: text.includes(name) ? '' : name,
        ...(danger && { tone: 'bad' }),
      },
    ];
  });
}

export const fileEntry = (cluster: string, path: string): Entry => ({
  id: `file:${cluster}/${path}`,
  group: 'Files',
  text: path,
  icon: FileText,
  bonus: BONUS.Files,
  run: () =>
    goTo(
      path === 'corosync.conf'
        ? { screen: 'configuration', rest: '', cluster }
        : { screen: 'files', rest: path, cluster },
    ),
});

/** An address of the app that somebody pasted. */
export const addressEntry = (query: string): Entry | null =>
  isAddress(query)
    ? {
        id: 'address',
        group: 'Pages',
        text: 'Open this link',
        icon: Link,
        detail: query,
        run: () => goTo(parseAddress(query)),
      }
    : null;
