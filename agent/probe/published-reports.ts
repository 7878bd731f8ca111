/**
 * Spreads the reports of all hosts over the test's own packets. Every host passes on what it knows of the others, so that a
 * report also arrives where the direct way is cut. Pure.
 */
import { pack, unpack } from './packet.ts';
import { readReport, type HostReport } from '../core/probe/report.ts';

/** Characters of one part. With the head it fits the smallest MTU of IPv6 (RFC 8200, section 5). */
const PART = 900;
/** Parts of the largest report: hundreds of hosts with eight links. */
const MAX_PARTS = 1_000;

interface Published {
  readonly version: number;
  readonly parts: readonly string[];
  readonly report: HostReport;
}

export class PublishedReports {
  readonly #published = new Map<number, Published>();
  /** All parts as they are published; null when a report has changed. */
  #parts: readonly string[] | null = null;
  /** Versions of which some parts are missing. */
  readonly #arriving = new Map<number, { readonly version: number; readonly parts: (string | undefined)[] }>();

  /** The newest report of each host that has published one. */
  get reports(): HostReport[] {
    return [...this.#published.values()].map(({ report }) => report);
  }

  of(host: number): HostReport | null {
    return this.#published.get(host)?.report ?? null;
  }

  /** This host's own report. */
  put(report: HostReport): void {
    const text = pack(report);
    const parts = Array.from({ length: Math.ceil(text.length / PART) }, (_, at) =>
      text.slice(at * PART, (at + 1) * PART),
    );
    this.#set(report.host, { version: (this.#published.get(report.host)?.version ?? 0) + 1, parts, report });
  }

  /** With growing `turn`, all parts of all reports take turns. '' when there is none. */
  part(turn: number): string {
    this.#parts ??= [...this.#published].flatMap(([host, { version, parts }]) =>
      parts.map((part, at) => [host, version, at, parts.length, part].join(' ')),
    );
    return this.#parts[turn % Math.max(1, this.#parts.length)] ?? '';
  }

  #set(host: number, published: Published): void {
    this.#published.set(host, published);
    this.#parts = null;
  }

  /** Returns a report when this part completes it and it is newer than the known one. Otherwise returns null. */
  take(text: string, self: number): HostReport | null {
    const [host = NaN, version = NaN, at = NaN, count = NaN] = text.split(' ', 4).map(Number);
    const part = text.split(' ')[4] ?? '';
    if (!(count >= 1 && count <= MAX_PARTS && at >= 0 && at < count) || host === self) return null;
    if (version <= (this.#published.get(host)?.version ?? 0)) return null;
    let arriving = this.#arriving.get(host);
    if (arriving === undefined || arriving.version < version) {
      arriving = { version, parts: Array<string | undefined>(count).fill(undefined) };
      this.#arriving.set(host, arriving);
    }
    if (arriving.version !== version) return null;
    arriving.parts[at] = part;
    const parts = arriving.parts.filter((each) => each !== undefined);
    if (parts.length < count) return null;
    this.#arriving.delete(host);
    const report = readReport(unpack(parts.join('')));
    if (report?.host !== host) return null;
    this.#set(host, { version, parts, report });
    return report;
  }
}
