/** The calls with which the source of a migration directs the target. Types and their validation only. */
import * as z from 'zod/mini';

const disk = z.object({
  slot: z.string(),
  /** The path at the target. */
  path: z.string(),
  /** Bytes that the copy takes. */
  bytes: z.number(),
  /** The image that libvirt fills while the guest runs; null for a copied file or folder. */
  image: z.nullable(z.object({ format: z.string(), size: z.number() })),
});

const arrival = z.object({
  id: z.string().check(z.regex(/^[0-9a-f-]{36}$/)),
  vmid: z.number(),
  kind: z.enum(['vm', 'container']),
  source: z.string(),
  isLive: z.boolean(),
  runs: z.boolean(),
  /** The guest uses hardware virtualisation (KVM). */
  hasKvm: z.boolean(),
  /** A running machine's needs, and the id of the source's libvirt. */
  running: z.optional(
    z.object({ machine: z.string(), model: z.nullable(z.string()), hasSmallFirmware: z.boolean(), hostId: z.string() }),
  ),
  disks: z.array(disk),
  needed: z.array(z.object({ slot: z.string(), path: z.string() })),
  renamed: z.record(z.string(), z.string()),
  /** The check is for a plan, so it installs and changes nothing. */
  onlyLooks: z.optional(z.boolean()),
});

export type Arrival = z.infer<typeof arrival>;

export const parseArrival = (value: unknown): Arrival => arrival.parse(value);

/** The calls of `ringmaster-agent receive-guest`. Each may be repeated. Failed ones reject with a sentence. */
export interface Receiver {
  /** Checks whether the guest can come. Resolves to null, or to the reason why not. Installs missing packages, and leaves nothing else behind. */
  check(arrival: Arrival): Promise<string | null>;
  /** Notes the migration, and makes room for the disks. */
  prepare(arrival: Arrival): Promise<void>;
  /** Loads the guest's firewall. `started`: the text of the file with which it runs, for a live migration. */
  protect(vmid: number, started: string | null): Promise<void>;
  /** Puts a copied file or folder into its place, if it is what the source has (`measured`, copied-files.ts). */
  place(vmid: number, id: string, path: string, measure: string): Promise<void>;
  /** Writes the copy to stable storage, and notes that it is whole. */
  settle(vmid: number, id: string): Promise<'whole' | 'missing'>;
  /**
   * Carries out at once what the record in the tree demands. Resolves when the guest belongs to this node, or its copy is
   * removed.
   */
  end(vmid: number): Promise<void>;
}
