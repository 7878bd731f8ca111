/** The screens as the sidebar, the palette and the shortcuts name them. */
import {
  Boxes,
  BrickWallShield,
  Cable,
  FileCode2,
  FolderTree,
  Gauge,
  HardDrive,
  History,
  LayoutGrid,
  MonitorPlay,
  Server,
  Waypoints,
} from '@lucide/vue';
import type { Component } from 'vue';
import type { Capabilities } from '../../../electron/host/api.ts';
import { captureOf, SCREENS, type Screen } from './address.ts';

interface ScreenLabel {
  readonly text: string;
  readonly icon: Component;
  /** The key after `g` that opens it; empty for a screen that is not in the sidebar. */
  readonly key: string;
}

export const SCREEN_LABELS: Readonly<Record<Screen, ScreenLabel>> = {
  /** Useful with several clusters. */
  overview: { text: 'Overview', icon: LayoutGrid, key: 'o' },
  topology: { text: 'Topology', icon: Waypoints, key: 't' },
  guests: { text: 'Guests', icon: MonitorPlay, key: 'g' },
  storage: { text: 'Storage', icon: HardDrive, key: 's' },
  configuration: { text: 'Configuration', icon: FileCode2, key: 'c' },
  firewall: { text: 'Firewall', icon: BrickWallShield, key: 'w' },
  network: { text: 'Network', icon: Cable, key: 'n' },
  files: { text: 'Files', icon: FolderTree, key: 'f' },
  timeline: { text: 'Timeline', icon: History, key: 'i' },
  hosts: { text: 'Hosts', icon: Server, key: 'h' },
  node: { text: 'Node', icon: Gauge, key: '' },
};

interface Situation {
  /** Null without a cluster. */
  readonly cluster: { readonly id?: string; readonly capabilities: Capabilities } | null;
  readonly hosts: readonly { readonly clusterId: string | null; readonly agent: { readonly kind: string } }[];
}

/** A cluster of Pacemaker has resources in the place of guests. */
const hasResources = ({ cluster }: Situation): boolean =>
  cluster?.capabilities.listGuests === false && cluster.capabilities.procedures.haControl.unavailable === undefined;

export const labelScreen = (screen: Screen, situation: Situation): ScreenLabel =>
  screen === 'guests' && hasResources(situation)
    ? { ...SCREEN_LABELS.guests, text: 'Resources', icon: Boxes }
    : SCREEN_LABELS[screen];

/** The screens that have something to show. The address of another one still works, and its page says why it is empty. */
export function listScreens(situation: Situation): (typeof SCREENS)[number][] {
  const { cluster, hosts } = situation;
  if (captureOf(cluster?.id ?? '') !== null) return ['overview', 'topology', 'configuration', 'hosts'];
  const can = cluster?.capabilities;
  const hasStandaloneAgent = hosts.some(({ agent, clusterId }) => clusterId === null && agent.kind === 'running');
  const isUseful: Partial<Record<Screen, boolean>> = {
    guests: can?.listGuests === true || hasResources(situation) || hasStandaloneAgent,
    storage: can?.listStorages === true,
    firewall: Boolean(can?.firewall),
    network: hosts.length > 0 && can?.procedures.networkTest.unavailable === undefined,
    files: can?.shareFiles === true || hasStandaloneAgent,
  };
  return SCREENS.filter((screen) => isUseful[screen] ?? true);
}
