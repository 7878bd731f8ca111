/** Logs in to a host at its new address, and moves its entry in the Hosts list there. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readFileOrNull } from '../../../../agent/os/durable-file.ts';
import type { HostAddress, LastingQuestion } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { moveHost, type MovingHosts } from '../../fleet/moving-hosts.ts';
import { reasonIn } from '../../fleet/reconnect.ts';
import { saveLine } from '../../saving.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import { accountOf, routeLabel, serverLabel } from '../../ssh/credentials.ts';
import { jumpWords, settingsOf } from '../../ssh/log-in.ts';
import type { ResolvedTarget } from '../../ssh/target.ts';

/** The user's SSH settings may name the old address or an alias, so the entry takes over what they no longer give. */
function keepSettings(entry: HostAddress, before: ResolvedTarget, after: ResolvedTarget): HostAddress {
  const [oldJump = '', newJump] = [before, after].map(({ jumps }) => jumps.map(jumpWords).join(','));
  return {
    ...entry,
    ...(before.port !== after.port && { port: before.port }),
    ...(before.user !== after.user && { user: before.user }),
    ...(before.identityFiles?.[0] !== after.identityFiles?.[0] && { identityFile: before.identityFiles?.[0] ?? null }),
    ...(oldJump !== newJump && oldJump !== '' && { jump: oldJump }),
  };
}

export class MovedHost {
  readonly #fleet: Fleet;
  readonly #id: string;
  readonly #oldEntry: HostAddress;
  readonly #newEntry: HostAddress;
  readonly #accounts: readonly [old: string, next: string];
  readonly #keyLines: readonly string[];

  private constructor(
    fleet: Fleet,
    id: string,
    entry: HostAddress,
    targets: readonly [ResolvedTarget, ResolvedTarget],
    keys: readonly string[],
  ) {
    const [before, after] = targets;
    this.#fleet = fleet;
    this.#id = id;
    this.#oldEntry = fleet.host(id).entered;
    this.#newEntry = entry;
    this.#accounts = [accountOf(before), accountOf(after)];
    this.#keyLines = keys.map((key) => `${routeLabel(after) ?? serverLabel(after)} ${key}`);
  }

  /** `hostKeys` were read over the connection that is already trusted. */
  static async prepare(fleet: Fleet, id: string, address: string, hostKeys: readonly string[]): Promise<MovedHost> {
    const host = fleet.host(id);
    const resolve = async (entry: HostAddress): Promise<ResolvedTarget> => {
      const resolved = await settingsOf(entry, host.connectOptions());
      if (typeof resolved === 'string') throw new Error(resolved);
      return resolved;
    };
    const before = await resolve(host.entered);
    const entry = keepSettings({ ...host.entered, address }, before, await resolve({ ...host.entered, address }));
    return new MovedHost(fleet, id, entry, [before, await resolve(entry)], hostKeys);
  }

  #forNewAccount(question: LastingQuestion): LastingQuestion {
    const [old, next] = this.#accounts;
    return question.kind !== 'passphrase' && question.target === old ? { kind: question.kind, target: next } : question;
  }

  /** The caller closes the connection. The keys stay out of known_hosts, because the change may still be rolled back. */
  async logIn(): Promise<SshConnection> {
    const host = this.#fleet.host(this.#id);
    for (const { question, value } of host.secrets.all()) host.secrets.give(this.#forNewAccount(question), value);
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-keys-'));
    try {
      const file = join(folder, 'known_hosts');
      writeFileSync(file, `${this.#keyLines.join('\n')}\n`);
      const opened = await host.logInAgain(this.#newEntry, {
        knownHostsFiles: [file, ...host.connectOptions().knownHostsFiles],
      });
      if (opened.ok) return opened.value;
      throw new Error(
        `This app cannot log in to ${host.entry.name} at ${this.#newEntry.address}: ${reasonIn(opened.error)}`,
      );
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }

  /** Saves all that a login at the new address needs. The old address keeps working, and the app tries both. */
  async saveCredentials(movingHosts: MovingHosts): Promise<void> {
    const { remembered } = this.#fleet;
    const { knownHostsFile } = this.#fleet.options;
    const known = readFileOrNull(knownHostsFile)?.toString().split('\n') ?? [];
    for (const line of this.#keyLines) if (!known.includes(line)) saveLine(knownHostsFile, line);
    for (const { question, value } of remembered.isAvailable ? await remembered.of(this.#id) : [])
      remembered.keep(this.#id, this.#forNewAccount(question), await remembered.seal(value));
    movingHosts.add(this.#id, [this.#oldEntry, this.#newEntry]);
  }

  useAddress(which: 'old' | 'new'): void {
    moveHost(this.#fleet, this.#id, which === 'old' ? this.#oldEntry : this.#newEntry);
  }
}
