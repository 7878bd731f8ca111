/** Simulates the key files of a node. */
import { createHash } from 'node:crypto';
import type { KeyDisk } from '../../../agent/node/key-files.ts';

interface Keys {
  sealing: string | null;
  accepted: string | null;
  previous: string | null;
}

export const digest = (text: string): string => createHash('sha256').update(text).digest('hex');

/** `change`: carries out a change of the machine, during which a fault may happen. */
export function keysOf(machine: { keys: Keys }, change: <T>(of: () => T) => T): KeyDisk {
  const named = (one: string | null): string | null => (one === null ? null : digest(one));
  return {
    read: () => {
      const { accepted, previous, sealing } = machine.keys;
      return { sealing: named(sealing), accepted: named(accepted), previous: named(previous) };
    },
    accept: (base64) => change(() => void (machine.keys.accepted = Buffer.from(base64, 'base64').toString())),
    seal: () =>
      change(() => {
        const { accepted, sealing } = machine.keys;
        if (accepted !== null) machine.keys = { sealing: accepted, accepted: null, previous: sealing };
      }),
    unseal: () =>
      change(() => {
        const { previous } = machine.keys;
        if (previous !== null) machine.keys = { ...machine.keys, sealing: previous, previous: null };
      }),
    forget: (which) => change(() => void (machine.keys[which] = null)),
  };
}
