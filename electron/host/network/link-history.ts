/**
 * The history of links and load for the page. A node with our agent keeps its own. For the others the app records it while it runs. It
 * records the load of all, because no other node knows that of a dead one.
 */
import { uptime } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import type { LinkReading } from '../../../agent/core/health/link-history/reading.ts';
import { LinkRecorder } from '../../../agent/core/health/link-history/recorder.ts';
import { HISTORY_MS, type Row } from '../../../agent/core/health/link-history/row.ts';
import {
  combined,
  seriesOf,
  type NodeSeries,
  type SeriesQuery,
} from '../../../agent/core/health/link-history/series.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import { withinOr } from '../../../agent/os/wait.ts';
import type { ClusterMember, LinkHistory, LinkHistoryQuery } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { RemoteHost } from '../fleet/remote-host.ts';

const READ_EVERY_MS = 5_000;
/** One node that hangs must not hold up the graph of all. */
const ANSWER_MS = 5_000;

interface Recorded {
  readonly clusterId: string;
  readonly recorder: LinkRecorder;
  readonly rows: Row[];
  /** The time that the rows cover together. */
  ms: number;
  reportedMs: number;
  /** False when the node has kept its links itself. */
  hasLinks: boolean;
}

const keepsItsOwn = ({ client }: RemoteHost): boolean => client !== null;

/** The recorder knows a reading that it has seen by its identity. Corosync's statistics are read less often than a host reports. */
const knetPaths = new WeakMap<object, LinkReading['paths']>();

/** Corosync's statistics where the app reads them; otherwise the round trips of the report. */
export function readingOf(host: Pick<RemoteHost, 'adopted' | 'engine'>): LinkReading | null {
  const { adopted, engine } = host;
  if (engine === null || engine.state.kind === 'down') return null;
  const statistics = valueOf(adopted?.observation.statistics);
  const knet = new Map(statistics?.links.map((one) => [`${one.peer}/${one.link}`, one]));
  const paths = engine.links.map(({ connected, latencyUs, link, peer }) => {
    const path = { peer, link, latencyUs: connected ? latencyUs : null };
    const told = knet.get(`${peer}/${link}`);
    if (told === undefined) return path;
    const counts = { probes: told.pingsSent, answers: told.pongsReceived, failures: told.downs };
    return { ...path, counts, meanOf: told.latencySamples };
  });
  if (knet.size === 0 || !isDeepStrictEqual(knetPaths.get(host), paths)) knetPaths.set(host, paths);
  return { retransmits: statistics?.ring?.retransmits ?? null, paths: knetPaths.get(host) ?? paths };
}

function recordedSeries({ recorder, rows }: Recorded, query: SeriesQuery): NodeSeries {
  const present = recorder.present();
  return seriesOf(present === null ? rows : [...rows, present], query, Date.now());
}

export class LinkHistories {
  readonly #fleet: Fleet;
  /** By host. */
  readonly #recorded = new Map<string, Recorded>();
  readonly #timer = setInterval(() => this.look(), READ_EVERY_MS).unref();

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Records each report once. Without new reports the history has a gap. */
  look(): void {
    const clusterOf = new Map(this.#fleet.hosts().map(({ clusterId, id }) => [id, clusterId]));
    for (const [id, { clusterId }] of this.#recorded) if (clusterOf.get(id) !== clusterId) this.#recorded.delete(id);
    for (const [id, clusterId] of clusterOf) {
      const host = this.#fleet.host(id);
      if (clusterId === null || !host.answers) continue;
      const kept = this.#recorded.getOrInsert(id, {
        clusterId,
        recorder: new LinkRecorder(),
        rows: [],
        ms: 0,
        reportedMs: 0,
        hasLinks: false,
      });
      if (kept.reportedMs === host.reportedMs) continue;
      kept.reportedMs = host.reportedMs;
      kept.hasLinks = !keepsItsOwn(host);
      const links = kept.hasLinks ? readingOf(host) : { paths: [], retransmits: null };
      const load = host.report?.load ?? (host.adopted && valueOf(host.adopted.observation.load)) ?? undefined;
      const reading = links === null || load === undefined ? links : { ...links, load };
      const row = kept.recorder.add(reading, { wallMs: Date.now(), steadyMs: uptime() * 1000 });
      if (row === null) continue;
      kept.rows.push(row);
      kept.ms += row.ms;
      while (kept.ms - (kept.rows[0]?.ms ?? 0) > HISTORY_MS) kept.ms -= kept.rows.shift()?.ms ?? kept.ms;
    }
  }

  async read(clusterId: string, { link, node, peer, pointMs, points }: LinkHistoryQuery): Promise<LinkHistory> {
    const { members } = this.#fleet.cluster(clusterId);
    const endMs = Math.ceil(Date.now() / pointMs) * pointMs;
    const queryTo = (to: number | null): SeriesQuery => ({
      peer: to,
      link,
      points,
      pointMs,
      endsInMs: endMs - Date.now(),
    });
    const ask = async (isAsked: (nodeId: number) => boolean, to: number | null) => {
      const query = queryTo(to);
      const asked = members.filter(({ nodeId }) => isAsked(nodeId));
      return Promise.all(asked.map(async (member) => ({ member, series: await this.#seriesOf(member, query) })));
    };
    const own = await ask((one) => (node === null ? one !== peer : one === node), peer);
    // The history of a node that is down matters most, and the others have the other end of its links.
    const isFromPeers = node !== null && own.every(({ series }) => series === null);
    const answers = isFromPeers ? await ask((one) => (peer === null ? one !== node : one === peer), node) : own;
    const found = answers.flatMap(({ series }) => series ?? []);
    const series = combined(found, points);
    const load =
      node === null || own[0] === undefined ? null : this.#loadOf(own[0].member, own[0].series, queryTo(null));
    return {
      endMs,
      pointMs,
      ...(load !== null && { load }),
      series: isFromPeers ? { ...series, retransmits: series.retransmits.map(() => null) } : series,
      isFromPeers: isFromPeers && found.length > 0,
      isOfApp: answers.some(({ member: { hostId } }) => hostId !== null && this.#ofApp(hostId) !== null),
      silent: answers.filter((one) => one.series === null).map(({ member }) => member.name),
    };
  }

  #loadOf(
    { hostId }: ClusterMember,
    told: NodeSeries | null,
    query: SeriesQuery,
  ): NonNullable<LinkHistory['load']> | null {
    if (hostId === null) return null;
    if (told?.load !== undefined) return { ...told.load, isOfApp: this.#ofApp(hostId) !== null };
    const kept = this.#recorded.get(hostId);
    const load = kept === undefined ? undefined : recordedSeries(kept, query).load;
    return load === undefined ? null : { ...load, isOfApp: true };
  }

  #ofApp(hostId: string): Recorded | null {
    const kept = this.#recorded.get(hostId);
    return kept?.hasLinks !== true || keepsItsOwn(this.#fleet.host(hostId)) ? null : kept;
  }

  async #seriesOf({ hostId }: ClusterMember, query: SeriesQuery): Promise<NodeSeries | null> {
    if (hostId === null) return null;
    const host = this.#fleet.host(hostId);
    if (host.client !== null)
      return host.reachable ? withinOr(host.client.linkHistory(query), ANSWER_MS, null).catch(() => null) : null;
    const kept = this.#ofApp(hostId);
    if (kept === null) return host.answers ? seriesOf([], query, 0) : null;
    return recordedSeries(kept, query);
  }
}
