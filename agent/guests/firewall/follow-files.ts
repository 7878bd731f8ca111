/** Keeps the firewalls of this node's guests as their files say, and reports them to the other nodes. Part of the service for guests. */
import { monotonicMs } from '../../os/monotonic.ts';
import { RECORD_FILE } from '../../core/rollout/record.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { guestFiles } from '../guest-files.ts';
import type { LocalGuest } from '../guest-runner.ts';
import { isOfGuests } from '../guests.ts';
import { migratingGuests } from '../migration/migration-journal.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { publishGuests, publishedBy, type PublishedFirewall } from '../reports/published-guests.ts';
import { digestOf } from './digest.ts';
import { firewallFiles } from './firewall-texts.ts';
import { follow, refusalWords, type FirewallHost, type Wanted } from './guest-firewalls.ts';
import { keepGoodTexts } from './last-good.ts';

/** Look this often even without a change: "nft flush ruleset" tells nobody. Milliseconds. */
const POLL_MS = 10_000;

export class FirewallFollower {
  readonly #host: FirewallHost;
  readonly #ports: GuestPorts;
  #hasChanged = true;
  #lookedMs = -Infinity;
  #published: Readonly<Record<string, PublishedFirewall>> = {};
  /** The files with which guests run, by their numbers. To ask libvirt takes a process for each. */
  readonly #started = new Map<number, { readonly pid: number; readonly text: string }>();

  constructor(host: FirewallHost, ports: GuestPorts) {
    this.#host = host;
    this.#ports = ports;
  }

  /** `path`: what any node has changed in the tree; '' stands for all of it. */
  noteChange(path: string): void {
    if (path === '' || path === RECORD_FILE || path.endsWith('.fw') || isOfGuests(path)) this.#hasChanged = true;
  }

  /** To be called every second or so, not before the last call has ended. */
  async look(): Promise<void> {
    const { alone, kernel, node, tree } = this.#host;
    const isDue = monotonicMs() - this.#lookedMs >= POLL_MS;
    if (!isDue && !this.#hasChanged) return;
    if (isDue) {
      this.#lookedMs = monotonicMs();
      await alone(async () => {
        if (kernel.loaded().size === 0 || (await kernel.isWhole())) return;
        this.#ports.log('warning', 'the guest firewall rules were removed externally: this node is loading them again');
        await kernel.load(kernel.loaded());
      });
    }
    const status = await tree.status();
    // Without quorum the files may be old ones.
    if (status?.synced !== true || status.writability.kind !== 'writable' || status.emptied !== undefined) return;
    if (!(await this.#host.holdEarlierFiles())) return;
    this.#hasChanged = false;
    const firewalls = await alone(() => this.#follow());
    const isSame = (other: object = {}): boolean => JSON.stringify(other) === JSON.stringify(firewalls);
    if (!isSame((await publishedBy(tree, node)).firewalls))
      await publishGuests(tree, node, (before) => ({ ...before, firewalls }));
    for (const [vmid, { refusal }] of Object.entries(firewalls))
      if (refusal !== null && refusal.reason !== this.#published[vmid]?.refusal?.reason)
        this.#ports.log('error', `the firewall changes for guest ${vmid} were not applied: ${refusalWords(refusal)}`);
    this.#published = firewalls;
  }

  async #follow(): Promise<Record<string, PublishedFirewall>> {
    const { kernel, node, tree } = this.#host;
    const files = await firewallFiles(tree);
    const withFile = new Set(await files.guests());
    if (withFile.size === 0 && kernel.loaded().size === 0) {
      await keepGoodTexts(tree, files, []);
      return {};
    }
    // Read in this order. A guest that arrives meanwhile is then seen as migrating, or as running.
    const migrating = migratingGuests(this.#ports);
    const running = await this.#running();
    const own = await guestFiles(tree, node);
    const guests: Wanted[] = [];
    for (const guest of own.filter(({ vmid }) => withFile.has(vmid))) {
      const started = await this.#startedFile(guest, running.get(guest.vmid)?.pid ?? null);
      guests.push({ here: { guest, started }, texts: await files.ofGuest(guest.vmid, node) });
    }
    // A guest that runs here and whose file is elsewhere keeps its rules until it is gone.
    const spared = [...migrating, ...running.keys()].filter((vmid) => !own.some((guest) => guest.vmid === vmid));
    const refusals = await follow(this.#host, guests, new Set(spared));
    const following = guests.flatMap(({ here, texts }) => (texts.guest === '' ? [] : [here.guest.vmid]));
    await keepGoodTexts(tree, files, following);
    const loaded = kernel.loaded();
    return Object.fromEntries(
      guests.map(({ here: { guest }, texts }) => [
        guest.vmid,
        { isOn: loaded.has(guest.vmid), files: digestOf(texts), refusal: refusals.get(guest.vmid) ?? null },
      ]),
    );
  }

  async #running(): Promise<ReadonlyMap<number, LocalGuest>> {
    const runners = Object.values(this.#ports.runners).filter((runner) => runner.whyNot() === null);
    const all = (await Promise.all(runners.map((runner) => runner.list()))).flat();
    return new Map(all.filter(({ state }) => state !== 'off').map((guest) => [guest.vmid, guest]));
  }

  async #startedFile({ kind, vmid }: GuestFile, pid: number | null): Promise<string | null> {
    if (pid === null) return null;
    const known = this.#started.get(vmid);
    if (known?.pid === pid) return known.text;
    const text = await this.#ports.runners[kind].startedFile(vmid);
    if (text !== null) this.#started.set(vmid, { pid, text });
    return text;
  }
}
