/**
 * Remembers both addresses of a host until its address change has ended: moving-hosts.json in the settings directory. The nodes decide
 * without the app, so the Hosts list may have the address that lost. An older release leaves this file alone.
 */
import * as z from 'zod';
import type { Inferred } from '../../../agent/core/inferred.ts';
import type { ConnectionState, HostAddress } from '../api.ts';
import { savedAddress } from '../settings.ts';
import { openConnection } from '../ssh/connection.ts';
import { decodeJson } from '../stores/formats.ts';
import { readStore, updateStore, type Store } from '../stores/store.ts';
import type { Fleet } from './fleet.ts';
import type { RemoteHost } from './remote-host.ts';

const VERSION = 1;
const POLL_MS = 2000;
/** The polls after which a refused login is repeated. fail2ban bans an address after five failures. */
const RETRY_POLLS = [3, 20];

/** Another machine may have taken over the address. */
const LOST: readonly ConnectionState['kind'][] = ['unreachable', 'unknown-key', 'changed-key'];

const record = z.object({ id: z.string(), entries: z.array(savedAddress).readonly(), sinceMs: z.number() });
const file = z.object({ version: z.literal(VERSION), hosts: z.array(record) });

export const MOVING_HOSTS: Store<z.infer<typeof file>> = {
  name: 'moving-hosts.json',
  loss: 'If a host is unreachable after an address change, enter its other address under Hosts.',
  decode: decodeJson(file, VERSION),
};

type MovingHost = Inferred<typeof record>;

/** Changes the entry of a host, and keeps its name and the secrets that the user has typed. */
export function moveHost(fleet: Fleet, id: string, entry: HostAddress): void {
  const { entered, nodeName, secrets } = fleet.host(id);
  if (entered.address === entry.address) return;
  fleet.change(id, { ...entry, name: entered.name });
  const host = fleet.host(id);
  host.nodeName = nodeName;
  for (const { question, value } of secrets.all()) host.secrets.give(question, value);
}

/** Asks the user for nothing. A server asks for a password only after its host key has been verified. */
async function respondsAt(host: RemoteHost, entry: HostAddress): Promise<boolean> {
  const opened = await openConnection(entry, { ...host.connectOptions(), isNewLogin: true });
  if (opened.ok) opened.value.close();
  if (opened.ok || opened.error.kind !== 'needs-credentials') return opened.ok;
  const { question } = opened.error;
  return question.kind !== 'passphrase' && question.target.includes(entry.address);
}

export class MovingHosts {
  readonly #directory: string;
  readonly #fleet: Fleet;
  readonly #refusedPolls = new WeakMap<RemoteHost, number>();
  #hosts: readonly MovingHost[];
  #timer: NodeJS.Timeout | undefined;

  /** `resumes`: it also follows the hosts that were saved earlier. */
  constructor(directory: string, fleet: Fleet, resumes = true) {
    this.#directory = directory;
    this.#fleet = fleet;
    this.#hosts = resumes ? (readStore(directory, MOVING_HOSTS).value?.hosts ?? []) : [];
    this.#schedule();
  }

  /** Throws a sentence, and then nothing has changed. */
  add(id: string, entries: readonly HostAddress[]): void {
    this.#replace(id, [{ id, entries, sinceMs: Date.now() }]);
    this.#schedule();
  }

  close(): void {
    this.#hosts = [];
    clearTimeout(this.#timer);
  }

  #schedule(): void {
    if (this.#timer !== undefined || this.#hosts.length === 0) return;
    const poll = async (): Promise<void> => {
      await Promise.allSettled(this.#hosts.map((moving) => this.#follow(moving)));
      this.#timer = undefined;
      this.#schedule();
    };
    this.#timer = setTimeout(() => void poll(), POLL_MS).unref();
  }

  async #follow(moving: MovingHost): Promise<void> {
    const { entries, id, sinceMs } = moving;
    const host = this.#fleet.hosts().some((listed) => listed.id === id) ? this.#fleet.host(id) : null;
    const [other, unrelated] = entries.filter(({ address }) => address !== host?.entered.address);
    // The user has removed the host, or entered a third address.
    if (host === null || other === undefined || unrelated !== undefined) return this.#replace(id, []);
    const change = host.observation?.addressChange;
    if (host.connection.kind === 'connected' && change?.state === 'absent' && change.atMs > sinceMs)
      return this.#replace(id, []);
    this.#retryKeys(host);
    const isLost = (): boolean => this.#fleet.host(id) === host && LOST.includes(host.connection.kind);
    if (isLost() && (await respondsAt(host, other)) && this.#hosts.includes(moving) && isLost())
      moveHost(this.#fleet, id, other);
  }

  /** Proxmox VE refuses root's keys while the change restarts pmxcfs. The host would then wait for a password, even if its address goes. */
  #retryKeys(host: RemoteHost): void {
    if (!host.mayRetryKeys()) return;
    const polls = (this.#refusedPolls.get(host) ?? 0) + 1;
    this.#refusedPolls.set(host, polls);
    if (RETRY_POLLS.includes(polls)) host.reconnect();
  }

  /** Keeps the records that another running app has saved. */
  #replace(id: string, next: readonly MovingHost[]): void {
    const change = (hosts: readonly MovingHost[]): MovingHost[] => [...hosts.filter((own) => own.id !== id), ...next];
    updateStore(this.#directory, MOVING_HOSTS, ({ value }) => ({
      version: VERSION,
      hosts: change(value?.hosts ?? []),
    }));
    this.#hosts = change(this.#hosts);
  }
}
