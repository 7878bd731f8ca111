/** Each program that brings up the network of a container must tell us its files, and whether it runs. */
import type { Card } from './cards.ts';
import { FIRM_MARK, linesOf, MARK, section, textOf, withoutSections } from './marks.ts';
import type { Dns } from './names.ts';
import type { RootFiles } from './root-files.ts';

export interface NetworkRequest {
  readonly files: RootFiles;
  readonly cards: readonly Card[];
  readonly dns: Dns;
  readonly isNew: boolean;
}

export interface NetworkFile {
  readonly path: string;
  /** Null removes the file. */
  readonly text: string | null;
  readonly mode?: number;
}

export interface NetworkPlan {
  readonly wanted: readonly NetworkFile[];
  /** A sentence for each thing that will not be as the container's file says. */
  readonly notes: readonly string[];
  /** The owner of the container has taken over the file of a card. */
  readonly isTakenOver?: boolean;
}

export interface NetworkSystem {
  readonly name: string;
  /** The service of systemd that a new container needs for it; null when its package takes care of that. */
  readonly service: string | null;
  /** Its files name the name servers too. */
  readonly hasDns: boolean;
  startsAtBoot(files: RootFiles): boolean;
  /** Changes nothing. */
  plan(request: NetworkRequest): NetworkPlan;
}

/** Adds the removal of our files for cards that are gone: the container would wait for those cards at each boot. */
export function withRemovals(files: RootFiles, folder: string, wanted: readonly NetworkFile[]): NetworkFile[] {
  const stale = files
    .list(folder)
    .map((name) => `${folder}/${name}`)
    // A copy that somebody has put aside has our mark too.
    .filter((path) => /\/ifcfg-[^.~]+(?:\.[0-9]+)?$|\.network$|\.nmconnection$/.test(path))
    .filter((path) => !wanted.some((one) => one.path === path) && files.obstacle(path) === null)
    .filter((path) => [MARK, FIRM_MARK].some((mark) => files.read(path)?.startsWith(mark) === true));
  return [...wanted, ...stale.map((path) => ({ path, text: null }))];
}

/** Puts our routes above those of the owner, which may need them. Returns nothing when the file is right as it is. */
export function routeFile(files: RootFiles, path: string, routes: readonly string[]): NetworkFile[] {
  const present = files.read(path);
  const text = textOf([...section(routes), ...withoutSections(linesOf(present))]);
  return text === (present ?? '') ? [] : [{ path, text: text === '' ? null : text }];
}
