/** Images and storages of several nodes, in the order in which they are offered. Pure. */
import type { FoundVolume, GuestMaterial } from '../../../electron/host/api.ts';

export interface NodeMaterial extends GuestMaterial {
  readonly node: string;
}

export interface PlacedVolume extends FoundVolume {
  /** Names of the nodes that have it: all of them on a shared storage. */
  readonly nodes: readonly string[];
}

/** The newest first. One that several nodes have under the same name is one, if it is the same. */
export function volumesOf(materials: readonly NodeMaterial[], kinds: readonly FoundVolume['kind'][]): PlacedVolume[] {
  const volumes = materials.flatMap(({ node, volumes: own }) => own.map((one) => ({ ...one, node })));
  const same = Map.groupBy(
    volumes.filter(({ kind }) => kinds.includes(kind)),
    ({ size, volume }) => `${volume} ${size}`,
  );
  return [...same.values()]
    .flatMap(([first, ...others]) => {
      if (first === undefined) return [];
      const { node, ...volume } = first;
      return [{ ...volume, nodes: [node, ...others.map((one) => one.node)] }];
    })
    .sort((a, b) => b.changedMs - a.changedMs);
}

/** `debian-12.iso` of `local:iso/debian-12.iso`. */
export const fileOf = ({ volume }: Pick<FoundVolume, 'volume'>): string => volume.split('/').at(-1) ?? volume;

/** `content`: what the storage is to hold, as storage.cfg names it. */
export const storagesFor = ({ storages }: GuestMaterial, content: string): GuestMaterial['storages'] =>
  storages
    .filter((one) => one.content.length === 0 || one.content.includes(content))
    .toSorted((a, b) => b.free - a.free);
