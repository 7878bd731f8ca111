/** Logs what `pvecm explain` needs to tell the faults of a link apart: lost packets, a smaller MTU, and a cut in one direction. */
import type { NodeId } from '../../core/totem/ids.ts';
import type { PathStatus } from '../../core/totem/links/link-types.ts';
import { decodeProbe } from '../../core/totem/links/probe.ts';

interface LinkNewsPorts {
  nameOf(node: NodeId): string;
  log(severity: 'notice' | 'warning', message: string): void;
}

/** A link loses packets when this many separate rows are lost within WINDOW_MS. */
const ROWS = 4;
const WINDOW_MS = 20_000;
const QUIET_MS = 10_000;
/** A longer silence is a cut, or a pause of the peer. */
const CUT_MS = 2_000;
const MAX_OPEN = 64;

interface Path {
  /** The probes without an answer, oldest first. */
  open: { readonly id: number; readonly bytes: number }[];
  answeredAt: number;
  /** When rows of lost probes were noticed. */
  lostAt: number[];
  isLossy: boolean;
  /** The MTU that was last measured, and the largest since the link came up. */
  mtu: number;
  fullMtu: number;
}

export class LinkNews {
  readonly #ports: LinkNewsPorts;
  readonly #paths = new Map<number, Path>();

  constructor(ports: LinkNewsPorts) {
    this.#ports = ports;
  }

  sent(link: number, peer: NodeId, payload: Uint8Array): void {
    const probe = decodeProbe(payload);
    if (probe?.kind !== 'ask') return;
    const { open } = this.#path(link, peer);
    if (open.push({ id: probe.id, bytes: probe.bytes }) > MAX_OPEN) open.shift();
  }

  received(link: number, peer: NodeId, payload: Uint8Array, now: number): void {
    const probe = decodeProbe(payload);
    if (probe?.kind !== 'answer') return;
    const path = this.#path(link, peer);
    const at = path.open.findIndex(({ id }) => id === probe.id);
    if (at < 0) return;
    const wasCut = now - path.answeredAt > CUT_MS;
    path.answeredAt = now;
    // A larger probe may have been too large, which is no loss.
    const hasLost = path.open.some(({ bytes }, index) => index < at && bytes <= probe.bytes);
    path.open = path.open.filter(({ bytes }, index) => index > at || (bytes > probe.bytes && !wasCut));
    if (!hasLost || wasCut) return;
    path.lostAt = [...path.lostAt.slice(1 - ROWS), now];
    const tookMs = now - (path.lostAt[0] ?? now);
    if (path.isLossy || path.lostAt.length < ROWS || tookMs > WINDOW_MS) return;
    path.isLossy = true;
    const detail = `probes were lost ${ROWS} times in ${Math.ceil(tookMs / 1000)} s`;
    this.#ports.log('warning', `${this.#name(link, peer)} is losing packets: ${detail}`);
  }

  /** Whether a link that has just gone down still works from the peer to this node, as a clause. */
  direction({ link, peer, heardAt }: PathStatus, now: number): string {
    const { answeredAt } = this.#path(link, peer);
    return heardAt !== null && heardAt > (answeredAt + now) / 2
      ? 'packets from that node still arrive'
      : 'nothing arrives from that node';
  }

  /** Call this regularly. */
  look(statuses: readonly PathStatus[], now: number): void {
    const { log } = this.#ports;
    for (const { link, peer, mtu, state } of statuses) {
      const path = this.#path(link, peer);
      const quietMs = now - (path.lostAt.at(-1) ?? 0);
      if (path.isLossy && quietMs > QUIET_MS && state === 'up') {
        Object.assign(path, { isLossy: false, lostAt: [] });
        log('notice', `${this.#name(link, peer)} has had no packet loss for ${Math.round(quietMs / 1000)} s`);
      }
      if (mtu === null || mtu === path.mtu) continue;
      if (mtu < path.mtu)
        log(
          'warning',
          `${this.#name(link, peer)} no longer carries packets of ${path.mtu} bytes, but only of ${mtu} bytes or less`,
        );
      else if (mtu >= path.fullMtu && path.mtu < path.fullMtu)
        log('notice', `${this.#name(link, peer)} carries packets of ${mtu} bytes again`);
      Object.assign(path, { mtu, fullMtu: Math.max(mtu, path.fullMtu) });
    }
  }

  /** Call this when the links are configured anew: a smaller MTU is then no fault. */
  clear(): void {
    this.#paths.clear();
  }

  #name(link: number, peer: NodeId): string {
    return `link ${link} to ${this.#ports.nameOf(peer)}`;
  }

  #path(link: number, peer: NodeId): Path {
    // corosync.conf has the links 0 to 7.
    const key = peer * 8 + link;
    let path = this.#paths.get(key);
    if (path === undefined) {
      path = { open: [], answeredAt: -Infinity, lostAt: [], isLossy: false, mtu: 0, fullMtu: 0 };
      this.#paths.set(key, path);
    }
    return path;
  }
}
