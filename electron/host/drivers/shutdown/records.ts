/** Stores the cluster shutdowns that this app follows: shutdowns.json in the settings directory. The nodes do not need it. */
import * as z from 'zod';
import type { Inferred } from '../../../../agent/core/inferred.ts';
import { ENGINES } from '../../../../agent/core/quorum/engine-kind.ts';
import { isOfDemo } from '../../fleet/demo-runs.ts';
import { savedAddress } from '../../settings.ts';
import { decodeJson } from '../../stores/formats.ts';
import { readStore, updateStore, type Store } from '../../stores/store.ts';

const VERSION = 1;

const voter = z.object({ name: z.string(), nodeId: z.number(), votes: z.number() });

/** A command has other IDs for its hosts than the app, so the address is stored too. */
const node = z.object({ name: z.string(), nodeId: z.number(), hostId: z.string(), host: savedAddress });

/** The start needs these quorum rules, which a cluster that is off or has no quorum cannot report. */
const needs = z.object({
  kind: z.enum(['agent', 'pacemaker', 'proxmox']),
  rules: z.object({
    voters: z.array(voter).readonly(),
    deciding: z.enum([...ENGINES, 'tree']),
    flags: z.array(z.string()).readonly(),
    expectedVotes: z.number(),
    qdevice: z.object({ votes: z.number(), isLms: z.boolean() }).nullable(),
  }),
  /** The nodes that take no part. One that is not in the list of hosts has only its name. */
  offline: z.array(z.union([node, z.object({ name: z.string() })])).readonly(),
});

const record = z.object({
  id: z.string(),
  cluster: z.string(),
  /** The directory of the job on each node. */
  directory: z.string().startsWith('/'),
  sinceMs: z.number(),
  nodes: z
    .array(node.extend({ nics: z.array(z.object({ address: z.ipv4(), mac: z.string() })).readonly() }))
    .readonly(),
  needs: needs.optional(),
  /** `powering-off`: a node has reported that, or has closed its SSH port. `off`: all nodes have then fallen silent. */
  seen: z.enum(['powering-off', 'off']).optional(),
  /** The administrator has asked for the start. `sent`: the nodes to which this computer could send a packet. */
  start: z.object({ sent: z.array(z.string()).readonly() }).optional(),
  /** The administrator no longer waits for the missing nodes, so the app reports faults again. */
  isGivenUp: z.literal(true).optional(),
  end: z
    .object({
      phase: z.enum(['started', 'undone']),
      failures: z.array(z.string()).readonly(),
      notes: z.array(z.string()).readonly().optional(),
    })
    .optional(),
});
const file = z.object({ version: z.literal(VERSION), shutdowns: z.array(record) });

export const SHUTDOWNS: Store<z.infer<typeof file>> = {
  name: 'shutdowns.json',
  loss: 'A cluster that was shut down may have to be powered on by hand. The nodes do not need the file.',
  decode: decodeJson(file, VERSION),
};

export type ShutdownRecord = Inferred<typeof record>;

export const listOfflineHosts = ({ needs }: ShutdownRecord): Inferred<typeof node>[] =>
  (needs?.offline ?? []).filter((known) => 'host' in known);

const isDemo = ({ nodes }: ShutdownRecord): boolean => nodes.some(({ hostId }) => isOfDemo(hostId));

export class ShutdownRecords {
  readonly #directory: string;
  #stored: readonly ShutdownRecord[] = [];
  #ofDemo: readonly ShutdownRecord[] = [];

  constructor(directory: string) {
    this.#directory = directory;
    this.reload();
  }

  get all(): ShutdownRecord[] {
    return [...this.#stored, ...this.#ofDemo];
  }

  /** The command line and the app may share the file. */
  reload(): void {
    const { fault, value } = readStore(this.#directory, SHUTDOWNS);
    if (value !== null || fault === null) this.#stored = value?.shutdowns ?? [];
  }

  /** Throws a sentence, and then nothing has changed. */
  replace(known: ShutdownRecord, next: ShutdownRecord | null): void {
    const change = (records: readonly ShutdownRecord[]): ShutdownRecord[] => [
      ...records.filter(({ id }) => id !== known.id),
      ...(next === null ? [] : [next]),
    ];
    if (isDemo(known)) {
      this.#ofDemo = change(this.#ofDemo);
      return;
    }
    updateStore(this.#directory, SHUTDOWNS, ({ fault, value }) => ({
      version: VERSION,
      shutdowns: change(value?.shutdowns ?? (fault === null ? [] : this.#stored)),
    }));
    this.reload();
  }
}
