/** Tells which members reach each other only through a third one: in the status, and in the log when that begins and ends. */
import type { NodeId } from '../../core/totem/ids.ts';
import type { Detour } from '../../core/totem/links/detours.ts';

interface DetourPorts {
  nameOf(node: NodeId): string;
  log(severity: 'notice' | 'warning', message: string): void;
}

const isSame = (a: Detour, b: Detour): boolean => a.from === b.from && a.to === b.to;

export class DetourNews {
  readonly #ports: DetourPorts;
  #seen: readonly Detour[] = [];
  /** The detours that at least two looks in a row have found: a node that has just died causes one for a moment. */
  lasting: readonly Detour[] = [];

  constructor(ports: DetourPorts) {
    this.#ports = ports;
  }

  /** To be called once a second. Returns whether `lasting` has changed. */
  look(all: readonly Detour[], members: readonly NodeId[]): boolean {
    if (all.length === 0 && this.#seen.length === 0) return false;
    const { log, nameOf } = this.#ports;
    const now = all.filter(({ from, to }) => members.includes(from) && members.includes(to));
    const before = this.lasting;
    this.lasting = now.filter((detour) => this.#seen.some((one) => isSame(one, detour)));
    this.#seen = now;
    const begun = this.lasting.filter((detour) => !before.some((one) => isSame(one, detour)));
    const over = before.filter((detour) => !this.lasting.some((one) => isSame(one, detour)));
    for (const { from, to, through } of begun)
      log('warning', `${nameOf(from)} and ${nameOf(to)} reach each other only through ${nameOf(through)}`);
    for (const { from, to } of over)
      if (members.includes(from) && members.includes(to))
        log('notice', `${nameOf(from)} and ${nameOf(to)} reach each other directly again`);
    return begun.length + over.length > 0 || this.lasting.some((one, at) => one.through !== before[at]?.through);
  }
}
