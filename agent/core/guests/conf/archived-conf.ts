/** Converts a guest's file for a backup, and back when the guest is restored. Pure. */
import { changeGuest, readGuest, withoutSections } from './guest-conf.ts';
import { linesOf } from './lines.ts';

/** The former place of a disk. Proxmox VE writes it as a comment, #qmdump#map:scsi0:drive-scsi0:local:qcow2: */
export interface ArchivedPlace {
  readonly slot: string;
  readonly device: string;
  readonly storage: string;
  readonly format: string;
}

const MAP = /^#qmdump#map:([^:]*):([^:]*):([^:]*):([^:]*):/;

/** The file without what a backup does not hold: snapshots, locks and unused disks. */
function withoutState(text: string): string {
  const own = withoutSections(text);
  const left = [...readGuest(own).options.keys()].filter((key) => /^(?:lock|parent|unused[0-9]+)$/.test(key));
  return changeGuest(own, new Map(left.map((key) => [key, null])));
}

export function confForArchive(text: string, places: readonly ArchivedPlace[]): string {
  const maps = places.map(
    ({ device, format, slot, storage }) => `#qmdump#map:${slot}:${device}:${storage}:${format}:\n`,
  );
  return `${withoutState(text)}${maps.join('')}`;
}

export function readArchivedConf(text: string): { readonly text: string; readonly places: readonly ArchivedPlace[] } {
  const lines = linesOf(text);
  return {
    text: withoutState(lines.filter((line) => !/^#(?:qmdump|vzdump)#/.test(line)).join('\n')),
    places: lines.flatMap((line) => {
      const [, slot, device = '', storage = '', format = ''] = MAP.exec(line) ?? [];
      return slot === undefined ? [] : [{ slot, device, storage, format }];
    }),
  };
}
