/** The consoles in the panel at the bottom of the window. */
import { defineStore } from 'pinia';
import { computed, ref, watch } from 'vue';
import { useFleet } from '../../shared/stores/fleet.ts';

/** A guest whose console a tab shows in place of its host's. */
export interface ConsoleGuest {
  readonly clusterId: string;
  readonly vmid: number;
  readonly name: string;
}

/** One tab. It stays when its shell has ended, and can open another. */
export interface ConsoleTab {
  readonly key: number;
  readonly hostId: string;
  /** The name of the host when the console was opened, for when it is no longer in the list. */
  readonly hostName: string;
  readonly asRoot: boolean;
  readonly guest?: ConsoleGuest;
  /** The console of the back end; null until it is open. */
  consoleId: string | null;
}

/** Storage of this browser tab: a reload finds its consoles again, another tab does not see them. */
const OPEN = 'ringmaster.consoles';
const HEIGHT = 'ringmaster.console-height';

export const useConsoles = defineStore('consoles', () => {
  const tabs = ref<ConsoleTab[]>(restored());
  const chosen = ref<number | null>(tabs.value.at(-1)?.key ?? null);
  /** Whether the terminals are shown, or only their tabs. */
  const shown = ref(true);
  const height = ref(Number(localStorage.getItem(HEIGHT) ?? 320) || 320);
  const current = computed(() => tabs.value.find(({ key }) => key === chosen.value) ?? null);
  watch(tabs, (open) => sessionStorage.setItem(OPEN, JSON.stringify(open)), { deep: true });
  watch(height, (pixels) => localStorage.setItem(HEIGHT, String(pixels)));

  function open(hostId: string, asRoot: boolean): void {
    const host = useFleet().host(hostId);
    if (host !== null) add({ hostId, hostName: host.host.name, asRoot });
  }

  function add(tab: Omit<ConsoleTab, 'key' | 'consoleId'>): void {
    const key = Math.max(0, ...tabs.value.map((one) => one.key)) + 1;
    tabs.value.push({ ...tab, key, consoleId: null });
    choose(key);
  }

  function choose(key: number): void {
    chosen.value = key;
    shown.value = true;
  }

  function close(key: number): void {
    const index = tabs.value.findIndex((tab) => tab.key === key);
    tabs.value = tabs.value.filter((tab) => tab.key !== key);
    if (chosen.value === key) chosen.value = (tabs.value[index] ?? tabs.value.at(-1))?.key ?? null;
  }

  return { tabs, chosen, current, shown, height, open, add, choose, close };
});

export const hostNameOf = ({ guest, hostId, hostName }: ConsoleTab): string =>
  guest?.name ?? useFleet().host(hostId)?.host.name ?? hostName;

/** Opens the console of a guest. */
export function openGuestConsole(guest: ConsoleGuest): void {
  useConsoles().add({ hostId: '', hostName: guest.name, asRoot: false, guest });
}

/** Opens a console on a host, as the account with which the app logs in or, where that uses sudo, as root. */
export function openConsole(hostId: string, asRoot = false): void {
  useConsoles().open(hostId, asRoot);
}

function restored(): ConsoleTab[] {
  try {
    const stored: unknown = JSON.parse(sessionStorage.getItem(OPEN) ?? '[]');
    return Array.isArray(stored) ? stored.filter(isTab) : [];
  } catch {
    return [];
  }
}

const isTab = (value: unknown): value is ConsoleTab =>
  typeof value === 'object' && value !== null && 'key' in value && 'hostId' in value && 'hostName' in value;
