/**
 * Remembers both addresses of a host until its address change has ended: moving-hosts.json in the settings directory. The nodes decide
 * without the app, so the Hosts list may have the address that lost. An older release leaves this file alone.
 */
import { join } from 'node:path';
import * as z from 'zod';
import type { Inferred } from '../../../agent/core/inferred.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { readFileOrNull } from '../../../agent/os/durable-file.ts';
import type { ConnectionState, HostAddress } from '../api.ts';
import { savedAddress, writeSettings } from '../settings.ts';
import { openConnection } from '../ssh/connection.ts';
import type { Fleet } from './fleet.ts';
import type { RemoteHost } from './remote-host.ts';

const FILE = 'moving-hosts.json';
const VERSION = 1;
const POLL_MS = 2000;
/** The polls after which a refused login is repeated. fail2ban bans an address after five failures. */
const RETRY_POLLS = [3, 20];

/** Another machine may have taken over the address. */
const LOST: readonly ConnectionState['kind'][] = ['unreachable', 'unknown-key', 'changed-key'];

const record = z.object({ id: z.string(), entries: z.array(savedAddress).readonly(), sinceMs: z.number() });
const file = z.object({ version: z.literal(VERSION), hosts: z.array(record) });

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
  readonly #warn: (message: string) => void;
  readonly #refusedPolls = new WeakMap<RemoteHost, number>();
  #hosts: readonly MovingHost[];
  #timer: NodeJS.Timeout | undefined;

  /** `resumes`: it also follows the hosts that were saved earlier. */
  constructor(directory: string, fleet: Fleet, warn: (message: string) => void, resumes = true) {
    this.#directory = directory;
    this.#fleet = fleet;
    this.#warn = warn;
    this.#hosts = resumes ? this.#load() : [];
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
    writeSettings(this.#directory, FILE, () => ({ version: VERSION, hosts: change(this.#load()) }));
    this.#hosts = change(this.#hosts);
  }

  #load(): readonly MovingHost[] {
    const path = join(this.#directory, FILE);
    try {
      const text = readFileOrNull(path)?.toString('utf8');
      return text === undefined ? [] : file.parse(JSON.parse(text)).hosts;
    } catch (error) {
      const reason = error instanceof z.ZodError ? 'it is damaged, or from a newer version' : messageOf(error);
      this.#warn(`${path} cannot be read: ${reason}. If a host is unreachable, enter its other address under Hosts.`);
      return [];
    }
  }
}
