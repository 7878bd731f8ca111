/** The way through the page to each procedure of the manual's table. */
import type { Locator, Page } from 'playwright-core';
import type { ProcedureId, Snapshot } from '../../../electron/host/api.ts';
import type { Screen } from '../../../renderer/shared/routing/address.ts';
import { snapshotOfType, type RealType } from '../invented-types.ts';
import { withRepairOffer } from '../invented-checkup.ts';
import { repairButtonOfAlarm } from '../repair/repair-button.ts';

type Find = (page: Page) => Locator;

export interface Way {
  /** The state in which the procedure is offered, where a healthy cluster is not enough. */
  readonly state?: (type: RealType) => Snapshot;
  /** Opens the menu or the palette, and returns the entry. */
  readonly entry: (page: Page) => Promise<Locator>;
  /** Visible after a click on the entry. */
  readonly reached: Find;
  /** Where the procedure is unavailable, the entry is disabled with the reason, or is missing from the sidebar, and its page has the reason. */
  readonly reasonOn?: 'entry' | { readonly screen: Screen };
}

const inMenu =
  (open: (page: Page) => Promise<void>) =>
  (name: RegExp): Way['entry'] =>
  async (page) => {
    await open(page);
    await page.getByRole('menu').waitFor();
    return page.getByRole('menuitem', { name });
  };
const inClusterMenu = inMenu((page) => page.getByTestId('cluster-menu').click());
const inAddMenu = inMenu((page) => page.getByTestId('add-node').click());
const inNodeMenu = inMenu((page) => page.locator('[data-node="3"]').first().click({ button: 'right' }));
const inHostMenu = inMenu((page) => page.getByRole('button', { name: 'Actions for spare1' }).click());

const inPalette =
  (text: string, entry: string | RegExp = text): Way['entry'] =>
  async (page) => {
    await page.getByTestId('open-palette').click();
    await page.getByRole('combobox', { name: 'Search or run a command' }).fill(text);
    return page
      .getByRole('group', { name: /^(?!Manual$)/ })
      .getByRole('option')
      .filter({ hasText: entry })
      .first();
  };

const button =
  (name: string): Way['entry'] =>
  async (page) =>
    page.getByRole('button', { name });

const inSidebar =
  (name: string): Way['entry'] =>
  async (page) =>
    page.getByRole('link', { name: new RegExp(`^${name}`) }).first();

const dialog =
  (name: RegExp): Find =>
  (page) =>
    page.getByRole('dialog', { name });

const testId =
  (id: string): Find =>
  (page) =>
    page.getByTestId(id).first();

const action = (entry: Way['entry'], reached: Find): Way => ({ entry, reached, reasonOn: 'entry' });

function withQDevice(type: RealType): Snapshot {
  const snapshot = snapshotOfType(type, { nodes: 2 });
  const qdevice = { host: 'qnetd.example', votes: 1, members: [] };
  const clusters = snapshot.clusters.map((cluster) => ({
    ...cluster,
    quorum: { ...cluster.quorum, witness: qdevice },
  }));
  return { ...snapshot, clusters };
}

function withOlderAgents(type: RealType): Snapshot {
  const snapshot = snapshotOfType(type);
  const agent = { kind: 'running', version: '0.0.9', upgrade: '0.1.0' } as const;
  return { ...snapshot, hosts: snapshot.hosts.map((host) => ({ ...host, agent })) };
}

/** The message of the calls that a button makes without a dialog. The page shows it. */
export const CALLED = 'The call has reached the back end.';
const called: Find = (page) => page.getByText(CALLED).filter({ visible: true }).first();

export const WAYS: Readonly<Record<ProcedureId, Way>> = {
  editConf: { entry: inSidebar('Configuration'), reached: testId('apply') },
  networkTest: {
    entry: inClusterMenu(/^Test the network/),
    reached: (page) => testId('network-start')(page).and(page.locator(':enabled')),
  },
  creation: { entry: inHostMenu(/^Build a cluster/), reached: testId('build-cluster') },
  join: action(inAddMenu(/^Join spare1/), dialog(/^Join spare1/)),
  removal: action(inNodeMenu(/^Remove pve3/), dialog(/^Remove pve3/)),
  separation: action(inNodeMenu(/^Separate pve3/), dialog(/^Separate pve3/)),
  rename: action(inNodeMenu(/^Rename…/), dialog(/^Rename node pve3/)),
  leftovers: { entry: button('Clean up…'), reached: testId('leftovers-dialog') },
  qdevice: action(inClusterMenu(/^Add a QDevice/), dialog(/^Add a QDevice/)),
  qdeviceRemoval: {
    ...action(inClusterMenu(/^Remove the QDevice/), dialog(/^Remove the QDevice/)),
    state: withQDevice,
  },
  dissolution: action(inClusterMenu(/^Dissolve prod/), dialog(/^Dissolve/)),
  liveChange: action(inPalette('Change or remove link 1'), dialog(/link 1/i)),
  addressChange: action(inNodeMenu(/^Change address/), dialog(/^Change the address of pve3/)),
  repair: {
    state: (type) => withRepairOffer(snapshotOfType(type, { off: [2, 3] }), 'Continue without pve2 and pve3…'),
    entry: async (page) => repairButtonOfAlarm(page),
    reached: dialog(/^Repair prod/),
  },
  engine: { entry: inNodeMenu(/^Restart cluster engine/), reached: dialog(/^Restart the cluster engine on pve3/) },
  agentUpgrade: { state: withOlderAgents, entry: button('Upgrade all nodes…'), reached: dialog(/^Upgrade/) },
  rolling: action(inClusterMenu(/^Update or reboot all nodes/), testId('rolling-plan')),
  shutdown: action(inClusterMenu(/^Shut down cluster/), dialog(/^Shut down prod/)),
  firewall: { entry: inSidebar('Firewall'), reached: testId('firewall-file'), reasonOn: { screen: 'firewall' } },
  drill: action(inClusterMenu(/^Run a failure drill/), dialog(/^Run a failure drill/)),
  bridges: action(inPalette('Create the bridge'), dialog(/^Create the bridge/)),
  guests: { entry: inSidebar('Guests'), reached: testId('guests') },
  guestConsoles: { entry: inPalette('Open guest console'), reached: called },
  guestEditing: action(inPalette('Create a guest'), dialog(/^Create a guest/)),
  backupJobs: action(inPalette('Add a backup job'), dialog(/^Add a backup job/)),
  files: { entry: inSidebar('Files'), reached: testId('files'), reasonOn: { screen: 'files' } },
  storage: {
    entry: inSidebar('Storage'),
    reached: (page) => page.getByText('tank').first(),
    reasonOn: { screen: 'storage' },
  },
  storageEditing: action(inPalette('Add storage'), dialog(/^Add storage/)),
  haControl: action(inPalette('disarm', /Disarm HA|Put HA into maintenance mode/), dialog(/^(Disarm HA|Put HA into)/)),
  haSetup: action(inPalette('Add a guest to HA'), dialog(/^Add .* to HA/)),
  fencing: action(inPalette('Set up fencing'), dialog(/^Set up fencing/)),
};
