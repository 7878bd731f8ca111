/** Guests on clusters that do not exist. The page is the real one, and its requests are recorded. */
import { describeGuest } from '../../agent/core/guests/details/describe-guest.ts';
import type { BackendApi, ClusterGuests, GuestMaterial, GuestsRequest, GuestView } from '../../electron/host/api.ts';
import { Screens } from '../../electron/host/guests/screens.ts';
import { inventedScreen, type InventedScreen } from './invented-screen.ts';

const GIB = 1024 ** 3;

export function inventedGuest(vmid: number, more: Partial<GuestView> = {}): GuestView {
  const runs = (more.state ?? 'running') === 'running';
  return {
    vmid,
    kind: 'vm',
    node: 'pve1',
    name: `guest${vmid}`,
    state: 'running',
    detail: null,
    cores: 2,
    cpu: runs ? ((vmid * 37) % 90) / 100 : null,
    memory: 4 * GIB,
    memoryUsed: runs ? (((vmid * 13) % 30) / 10 + 0.5) * GIB : null,
    upMs: runs ? vmid * 977_000 : null,
    onBoot: true,
    startup: null,
    lock: null,
    isTemplate: false,
    isProtected: false,
    isInHa: false,
    obstacles: {},
    ...more,
  };
}

const material: GuestMaterial = {
  storages: [
    {
      id: 'local',
      isShared: false,
      content: [],
      free: 412 * GIB,
      total: 900 * GIB,
      isoFolder: '/var/lib/vz/template/iso',
      folders: { import: '/var/lib/vz/import', vztmpl: '/var/lib/vz/template/cache' },
    },
    {
      id: 'nas',
      isShared: true,
      content: ['backup', 'iso'],
      free: 3200 * GIB,
      total: 8000 * GIB,
      isoFolder: '/mnt/nas/template/iso',
      folders: { import: '/mnt/nas/import', vztmpl: '/mnt/nas/template/cache' },
    },
  ],
  volumes: [
    { volume: 'local:iso/debian-12.11.0-amd64-netinst.iso', kind: 'iso', size: 0.65 * GIB, changedMs: 1.78e12 },
    { volume: 'local:iso/ubuntu-24.04-server-cloudimg-amd64.img', kind: 'disk', size: 0.58 * GIB, changedMs: 1.77e12 },
    {
      volume: 'local:vztmpl/debian-12-standard_12.7-1_amd64.tar.zst',
      kind: 'template',
      size: 0.12 * GIB,
      changedMs: 1.76e12,
    },
    {
      volume: 'nas:backup/vzdump-qemu-101-2026_12_20-02_00_00.tar.zst',
      kind: 'backup',
      size: 6.3 * GIB,
      changedMs: 1.79e12,
    },
  ],
  bridges: ['vmbr0'],
  missing: [],
};

type GuestCalls = Pick<
  BackendApi,
  | 'askBeforeStop'
  | 'guests'
  | 'guestDetails'
  | 'guestBackups'
  | 'backupJobs'
  | 'guestMaterial'
  | 'changeGuests'
  | 'openGuestScreen'
  | 'readScreen'
  | 'writeScreen'
  | 'closeScreen'
>;

export interface InventedGuests {
  /** The guests that the nodes report from now on. */
  shown: ClusterGuests;
  readonly requests: GuestsRequest[];
  /** The screens that the page has opened. */
  readonly screens: InventedScreen[];
  readonly calls: GuestCalls;
}

/** Assign the result to the served app before the page is opened. */
export function inventedGuests(): InventedGuests {
  const requests: GuestsRequest[] = [];
  const screens: InventedScreen[] = [];
  const open = new Screens();
  const state: InventedGuests = {
    shown: { guests: [], missing: [] },
    requests,
    screens,
    calls: {
      askBeforeStop: () => Promise.resolve({ pacemaker: null, free: {}, ownStorages: {} }),
      guests: () => Promise.resolve(state.shown),
      guestDetails: async (_cluster, guest) =>
        describeGuest({ ...guest, text: '', started: null, files: new Map(), reported: [], neighbours: [], nowMs: 0 }),
      guestBackups: async () => ({ backups: [], missing: [] }),
      backupJobs: async () => ({ jobs: [], unread: null }),
      guestMaterial: () => Promise.resolve(material),
      changeGuests: (_cluster, request) => {
        requests.push(request);
        return Promise.resolve({ operation: 'invented' });
      },
      openGuestScreen: () => {
        const screen = inventedScreen();
        screens.push(screen);
        return Promise.resolve({ id: open.add(screen.command), password: null });
      },
      readScreen: (id) => open.read(id),
      writeScreen: (id, data) => open.write(id, data),
      closeScreen: (id) => Promise.resolve(open.close(id)),
    },
  };
  return state;
}
