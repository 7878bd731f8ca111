/** An app that has never seen the cluster. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import type { HostApp } from '../../electron/host/app.ts';
import { appWith } from '../hosts/app-on-host.ts';
import type { HostLab } from '../hosts/lab/host-lab.ts';
import type { AppView } from './claims.ts';
import type { Frame } from './recording.ts';

const CONNECT_MS = 60_000;

export class FreshApp {
  readonly app: HostApp;
  readonly #settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  readonly #lab: HostLab;
  /** The node of each host ID. */
  readonly #names = new Map<string, string>();

  constructor({ bundleDirectory, lab }: { readonly lab: HostLab; readonly bundleDirectory?: string }) {
    this.#lab = lab;
    this.app = appWith(lab, this.#settings, bundleDirectory);
  }

  /** The app runs and renews its health checks only while a window is open. */
  openWindow(): void {
    this.app.connectRenderer({ post: () => undefined, on: () => undefined });
  }

  async addHosts(names: readonly string[]): Promise<void> {
    const lab = this.#lab;
    for (const { address, name } of names.flatMap((wanted) => lab.hosts.filter((host) => host.name === wanted))) {
      const { id } = await this.app.api.addHost({
        name,
        address,
        port: 22,
        user: 'root',
        identityFile: lab.identityFile,
      });
      this.#names.set(id, name);
    }
  }

  /** Resolves to the hosts that the app has neither read nor failed to log in to. */
  async waitForHosts(): Promise<string[]> {
    const listPending = (): string[] => {
      const { hosts, observations } = this.takeFrame();
      const isRead = (id: string): boolean => observations.some(({ hostId, isLive }) => hostId === id && isLive);
      return hosts
        .filter(({ connection, id }) => connection.kind.startsWith('connect') && !isRead(id))
        .map(({ name }) => name);
    };
    await until(() => listPending().length === 0, CONNECT_MS, 200);
    return listPending();
  }

  /** As the user would, because the app does not repeat a login that a host has refused. */
  async reconnect(): Promise<void> {
    for (const { connection, id } of this.takeFrame().hosts)
      if (connection.kind !== 'connected') await this.app.api.reconnect(id);
  }

  takeView(): AppView {
    const { clusters, hosts } = this.app.snapshot();
    const connected = hosts.filter(({ connection }) => connection.kind === 'connected');
    return {
      clusters,
      hosts: connected.map(({ clusterId, id }) => ({ id, name: this.#names.get(id) ?? '', clusterId })),
    };
  }

  takeFrame(): Frame {
    const hosts = this.app.snapshot().hosts.map(({ connection, host, id }) => ({
      id,
      name: this.#names.get(id) ?? '',
      address: host.address,
      connection,
    }));
    return { atMs: Date.now(), hosts, observations: this.app.observations() };
  }

  close(): void {
    this.app.close();
    rmSync(this.#settings, { recursive: true, force: true, maxRetries: 3 });
  }
}
