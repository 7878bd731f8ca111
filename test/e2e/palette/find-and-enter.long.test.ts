/** The keyboard alone: the palette finds every page and dialog, also by the field's words, and Enter answers a dialog. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { BackendApi, Snapshot } from '../../../electron/host/api.ts';
import { SCREENS } from '../../../renderer/shared/routing/address.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, project, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { inventedGuest, inventedGuests } from '../invented-guests.ts';
import { inventedHaCalls } from '../invented-ha.ts';
import { serveInvented } from '../serve-invented.ts';
import { withRepairOffer } from '../invented-checkup.ts';

const REPAIR = 'Repair the cluster: copy the key to pve3';

/** For each file that has a dialog: a query, and the title of the dialog that Enter then opens. */
const OPENED: Readonly<Record<string, readonly [query: string, title: RegExp]>> = {
  'addresses/AddressesDialog': ['redundant link', /^Add link 2/],
  'topology/RenameDialog': ['hostname pve2', /^Rename node pve2/],
  'apply/ConfHistoryDialog': ['history corosync', /^History of prod/],
  'bridge/BridgeDialog': ['bridge', /^Create the bridge/],
  'captures/CaptureDialog': ['without access', /^Open a file or report/],
  'files/FileHistoryDialog': ['deleted files', /^File history/],
  'files/NameDialog': ['new folder', /^New folder/],
  'guests/BackupDialog': ['back up web1', /^Back up/],
  'guests/CloneDialog': ['clone web1', /^Clone/],
  'guests/ConfirmDialog': ['shutdown web1', /^Shut down/],
  'guests/GuestDialogs': ['template db1', /^Convert/],
  'guests/MigrateDialog': ['live migration web1', /^Migrate/],
  'guests/OptionsDialog': ['options web1', /^Options of/],
  'guests/RestoreDialog': ['qmrestore', /^Restore/],
  'guests/create/CreateGuestDialog': ['new vm', /^Create a guest/],
  'guests/SnapshotDialog': ['take snapshot web1', /^Take a snapshot/],
  'guests/hardware/CardDialog': ['add nic web1', /^Add a network interface to/],
  'guests/hardware/DiskDialog': ['add disk db1', /^Add a disk to .*db1/],
  'guests/jobs/JobDialog': ['add backup job', /^Add a backup job/],
  'ha/AddToHaDialog': ['set up stonith', /^Set up fencing/],
  'ha/HaDialogs': ['maintenance mode', /^Put HA into/],
  'help/AboutDialog': ['about', /^About/],
  'hosts/HostDialog': ['add server', /^Add a host/],
  'hosts/ImportHostsDialog': ['import', /^Import hosts/],
  'hosts/RemoveHostDialog': ['remove list spare1', /from the list/],
  'intake/PasteDialog': ['analyze pasted', /^Analyze pasted/],
  'join/JoinPanel': ['addnode', /^Join spare1/],
  'color-and-read-only/MarkDialog': ['color', /^Protect/],
  'may-stop/MayStopDialog': ['may-stop pve2', /^Is it safe to shut down pve2/],
  'palette/ShortcutsDialog': ['shortcuts', /^Keyboard/],
  'repair/RepairDialog': ['repair', /^Repair prod/],
  'storage/ImageDialog': ['download iso', /^Add an image/],
  'storage/StorageDialog': ['add nfs', /^Add storage/],
  'monitoring-key/MonitoringKeyDialog': ['monitoring key', /^Monitoring keys of prod/],
  'support-report/ReportDialog': ['sosreport', /^Support bundle/],
  'topology/DissolveDialog': ['dissolve', /^Dissolve/],
  'topology/MarkOffDialog': ['off on purpose pve2', /^Mark pve2 as off on purpose/],
  'topology/MoveEngineDialog': ['switch engine', /^Switch prod/],
  'topology/RemoveNodeDialog': ['delnode pve3', /^Remove pve3/],
  'topology/RestartEngineDialog': ['restart corosync pve2', /^Restart the cluster engine on pve2/],
  'topology/StandbyDialog': ['drain pve2', /^Put pve2 in standby/],
  'qdevice/SetUpQDeviceDialog': ['qdevice', /^Add a QDevice/],
};

/** These dialogs need another state of the cluster, or a thing that is chosen on a page. The query lists that action or page. */
const LISTED: Readonly<Record<string, readonly [query: string, option: string]>> = {
  'apply/ApplyDialog': ['apply', 'Apply changes to corosync.conf…'],
  'apply/TrialOverrideDialog': ['trial', 'Apply changes to corosync.conf…'],
  'configuration/build/BuildDialog': ['new cluster', 'Build a cluster…'],
  'configuration/AddLinkDialog': ['add link', 'Add a link…'],
  'configuration/document/FileDialogs': ['without a cluster', 'Edit a corosync.conf without a cluster'],
  'drafts/EarlierDraft': ['draft', 'Configuration'],
  'files/ConflictDialog': ['/etc/pve', 'Files'],
  'files/DeleteDialog': ['delete file', 'Files'],
  'files/FileEditor': ['/etc/pve', 'Files'],
  'files/SetAsideDialog': ['/etc/pve', 'Files'],
  'files/UploadDialog': ['upload', 'Upload files…'],
  'firewall/ApplyFirewall': ['apply firewall', 'Firewall'],
  'intake/IntakeDialog': ['log files', 'Analyze log files…'],
  'guests/ResizeDialog': ['resize', 'Guests'],
  'guests/RollbackDialog': ['rollback snapshot', 'Guests'],
  'guests/hardware/DeviceQuestion': ['detach', 'Guests'],
  'guests/create/FirstLoginDialog': ['create guest', 'Create a guest…'],
  'ha/FenceDevicesDialog': ['ipmi', 'Set up fencing…'],
  'ha/RecoverGuestsDialog': ['failover', 'High availability'],
  'ha/RuleDialog': ['affinity', 'High availability'],
  'hosts/OtherNodesDialog': ['other nodes', 'Add the other nodes as hosts…'],
  'hosts/UninstallAgentDialog': ['remove agent', 'Remove the agent…'],
  'rolling/RunPanel': ['abort', 'Topology'],
  'storage/StorageList': ['remove storage', 'Storage'],
  'timeline/LogAtLine': ['journal', 'Timeline'],
  'topology/SeparateNodeDialog': ['separate', 'Topology'],
  'topology/WakeDialog': ['wake', 'Topology'],
  'topology/ChangeAddressDialog': ['topology', 'Topology'],
  'topology/Leftovers': ['leftovers', 'Topology'],
  'drill/DrillDialog': ['topology', 'Topology'],
  'shutdown/ShutdownBar': ['topology', 'Topology'],
  'shutdown/ShutdownDialog': ['shut down cluster', 'Shut down cluster…'],
  'shutdown/StartDialog': ['topology', 'Topology'],
  'shell/CaptureBar': ['topology', 'Topology'],
  'upgrade/UpgradePanel': ['upgrade', 'Topology'],
  'configuration/NewConfDialog': ['without a cluster', 'Edit a corosync.conf without a cluster'],
  'configuration/membership/JoinNodeDialog': ['draft', 'Configuration'],
  // One entry adds the QDevice or removes it.
  'qdevice/RemoveQDeviceDialog': ['qnetd', 'Add a QDevice…'],
};

/** A word of the field, and the first entry that it finds. */
const FIRST: Readonly<Record<string, string>> = {
  'check-up': 'Health check',
  checkup: 'Health check',
  'high avail': 'High availability',
  ha: 'High availability',
  fence: 'High availability',
  stonith: 'High availability',
  watchdog: 'High availability',
  fencing: 'Set up fencing…',
  maintenance: 'Put HA into maintenance mode…',
  'maintenance pve2': 'Put in standby…',
  qdevice: 'Add a QDevice…',
  vm: 'Guests',
  lxc: 'Guests',
  vzdump: 'Backup jobs',
  'reboot web1': 'Reboot…',
  'ram web1': 'Edit CPU and memory…',
  nfs: 'Storage',
  graphs: 'Link history',
  tasks: 'Activity',
  web1: 'web1',
  pve2: 'pve2',
  'token timeout': 'Token timeout',
  'break glass': REPAIR,
  'bring back': REPAIR,
  'what people did': 'Activity',
  'links over time': 'Link history',
  colour: 'Color and read-only mode…',
  'stop at once web1': 'Force stop…',
  'may i switch it off pve2': 'Check shutdown safety…',
  'save a report': 'Save support bundle',
};

const FILES = { 'storage.cfg': '', 'ringmaster/tasks/0a1b.json': '{}', 'notes/own.json': '{}' };
/** The palette has the repair only while a diagnosis offers one. */
const healthy = withRepairOffer(inventedSnapshot([{ name: 'prod', nodes: 3 }]), 'Copy the key to pve3', () => true);
const withStranger: Snapshot = {
  ...healthy,
  clusters: healthy.clusters.map((cluster) => ({
    ...cluster,
    members: cluster.members.map((member) => (member.nodeId === 3 ? { ...member, hostId: null } : member)),
  })),
};
const guests = inventedGuests();
guests.shown = {
  guests: [inventedGuest(101, { name: 'web1' }), inventedGuest(102, { name: 'db1', state: 'off' })],
  missing: [],
};
const calls: string[] = [];
const noted = (name: string) => async (): Promise<void> => void calls.push(name);
const local = { id: 'local', type: 'dir', state: 'active', why: null, isShared: false, options: {} } as const;
const ownCalls: Partial<BackendApi> = {
  removeHost: noted('removeHost'),
  pauseHa: noted('pauseHa'),
  markCluster: noted('markCluster'),
  storages: async () => ({
    nodes: [{ node: 'pve1', storages: [{ ...local, content: ['iso'], total: 100, used: 1, free: 99 }] }],
    available: [],
    notes: [],
  }),
};

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
before(async () => {
  served = await serveInvented(healthy, {}, FILES);
  Object.assign(served.api, guests.calls, inventedHaCalls().calls, ownCalls);
  view = await openPage(served.address());
  // This page does not ask for the guests, so the palette must.
  await view.page.evaluate("location.hash = '#/hosts'");
  await view.page.reload();
  await search('web1');
  await view.page.getByRole('option', { name: /web1/ }).first().waitFor();
});
after(async () => {
  await view?.close();
  await served?.close();
});

async function closeDialog(): Promise<void> {
  await view.page.keyboard.press('Escape');
  await view.page.getByRole('dialog').waitFor({ state: 'detached' });
}

/** Types into the palette, and returns the texts of its entries, without the sections of the manual. */
async function search(query: string): Promise<string[]> {
  const { page } = view;
  if ((await page.getByTestId('palette').count()) === 0) await page.getByTestId('open-palette').click();
  await page.getByRole('combobox', { name: 'Search or run a command' }).fill(query);
  return page
    .locator('[role="group"]:not([aria-label="Manual"])')
    .locator('[role="option"] > .text.whole-name, [role="option"] > .text > .unseen')
    .allTextContents();
}

async function open(query: string, title: RegExp): Promise<void> {
  const [first] = await search(query);
  await view.page.keyboard.press('Enter');
  await view.page
    .getByRole('dialog', { name: title })
    .waitFor({ timeout: 15_000 })
    .catch(() => assert.fail(`"${query}" finds "${first}", which does not open ${title}`));
}

test('the field’s words find their entry first, and the agents’ own files are left out', async () => {
  const { page, screenshot } = view;
  await search('json');
  await page.getByRole('option', { name: /own\.json/ }).waitFor();
  assert.deepEqual(await search('.json'), ['notes/own.json']);
  await search('token timeout');
  await page
    .getByRole('option', { name: /Token timeout/ })
    .first()
    .waitFor();
  const found: Record<string, string | undefined> = {};
  for (const query of Object.keys(FIRST)) found[query] = (await search(query))[0];
  assert.deepEqual(found, FIRST);
  assert.ok((await search('expected votes')).includes(REPAIR));
  for (const [query, colorScheme] of [
    ['maintenance', 'light'],
    ['remove', 'dark'],
    ['fence', 'dark'],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await search(query);
    await screenshot(`palette-${query}`);
  }
  await search('apply the edit of corosync.conf');
  assert.deepEqual(await accessibilityProblems(page), []);
  await page.keyboard.press('Enter');
  assert.equal(await page.getByTestId('palette').count(), 1, 'an action that is not possible is not run');
  await closeDialog();
});

test('every page is found by its name', async () => {
  for (const screen of SCREENS) {
    await search(screen);
    await view.page.keyboard.press('Enter');
    await view.page.waitForURL(new RegExp(`#/${screen}\\b`));
  }
});

test('every dialog is found', async () => {
  const files = globSync('**/*.vue', { cwd: join(project, 'renderer') })
    .filter(
      (file) =>
        !file.startsWith('shared/ui/') &&
        file !== 'features/operation/ProcedureDialog.vue' &&
        /<(Action|Procedure)?Dialog\b|role="dialog"/.test(readFileSync(join(project, 'renderer', file), 'utf8')),
    )
    .map((file) => file.replaceAll(/^(features|shared)\/|\.vue$/g, ''));
  assert.deepEqual([...Object.keys(OPENED), ...Object.keys(LISTED)].sort(), files.sort());
  const failures: string[] = [];
  for (const [query, title] of Object.values(OPENED)) {
    await open(query, title).catch((error: unknown) => failures.push(String(error)));
    await closeDialog();
  }
  served.show(withStranger);
  await view.page.getByTestId('unasked').waitFor();
  for (const [query, option] of Object.values(LISTED))
    if (!(await search(query)).includes(option)) failures.push(query);
  await closeDialog();
  served.show(healthy);
  await view.page.getByTestId('unasked').waitFor({ state: 'detached' });
  assert.deepEqual(failures, []);
});

const closed = (): Promise<void> => view.page.getByRole('dialog').waitFor({ state: 'detached' });

test('Enter submits a dialog once: without a field, from a box, and not from Cancel', async () => {
  const { page } = view;
  await open('maintenance mode', /^Put HA/);
  await page.keyboard.press('Enter');
  await closed();
  await open('color', /^Protect/);
  await page.getByTestId('read-only-tick').press('Enter');
  await closed();
  await open('color', /^Protect/);
  await page.getByRole('button', { name: 'Cancel' }).press('Enter');
  await closed();
  assert.deepEqual(calls.splice(0), ['pauseHa', 'markCluster']);
});

test('a dialog that destroys takes a second Enter or a typed confirmation, and a held key is neither', async () => {
  const { page } = view;
  await search('remove list spare1');
  for (let repeats = 0; repeats < 6; repeats += 1) await page.keyboard.down('Enter');
  await page.keyboard.up('Enter');
  await page.getByRole('dialog', { name: /from the list/ }).waitFor();
  await page.keyboard.press('Enter');
  await page.locator('footer .danger:focus').waitFor();
  await view.screenshot('enter-on-danger');
  assert.deepEqual(calls, []);
  await page.keyboard.press('Enter');
  await closed();
  assert.deepEqual(calls.splice(0), ['removeHost']);

  await open('destroy db1', /^Destroy/);
  await page.keyboard.type('10\n');
  assert.equal(guests.requests.length, 0);
  await page.keyboard.type('2\n');
  await closed();
  assert.deepEqual(
    guests.requests.map(({ kind }) => kind),
    ['destroy'],
  );
});

test('in a text area Enter is a line break, and Ctrl+Enter submits', async () => {
  const { page } = view;
  await open('pasted', /^Analyze pasted/);
  const lines = `Mar 03 10:00:01 pve1 corosync[900]:   [KNET  ] link: host: 2 link: 0 is down
Mar 03 10:00:05 pve1 corosync[900]:   [QUORUM] Members[1]: 1`;
  await page.keyboard.type(lines);
  assert.equal(await page.getByLabel('Log lines').inputValue(), lines);
  await page.keyboard.press('Control+Enter');
  await closed();
  await page.waitForURL(/#\/timeline\/files/);
});
