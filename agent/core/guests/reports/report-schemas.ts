/** The report of a node to the desktop on its guests and storages. The desktop checks it; the agent imports only the types. */
import * as z from 'zod';
import type { Inferred } from '../../inferred.ts';

const name = z.string().max(255);
const path = z.string().max(4096);
const amount = z.number().min(0);

const guestSnapshot = z.object({
  name,
  /** The snapshot from which it descends. */
  parent: name.nullable(),
  description: z.string().max(20_000).nullable(),
  /** Milliseconds since 1970. */
  takenMs: z.number().nullable(),
  /** A rollback continues the running machine. */
  hasMemory: z.boolean(),
  /** False while it is being taken or deleted. */
  isWhole: z.boolean(),
});

const guestAddress = z.object({
  address: name,
  /** The slot of its card; null for an interface that the guest has made itself. */
  card: name.nullable(),
  /** `settings`: the guest was told to take it, and has not confirmed that. `arp`: its node has seen it on that card. */
  source: z.enum(['guest-agent', 'container', 'settings', 'arp']).catch('settings'),
});

export const guestReport = z.object({
  vmid: amount,
  kind: z.enum(['vm', 'container']),
  /** The node whose folder has its file. */
  node: name,
  name: name.nullable(),
  /** `failed`: it could not start. `unknown`: its node is away, has not reported it, or knows more states than the reader. */
  state: z.enum(['running', 'paused', 'off', 'failed', 'unknown']).catch('unknown'),
  /** Why it failed, or why its state is unknown; null otherwise. */
  detail: z.string().max(20_000).nullable(),
  /** The share of its processors that the guest uses, from 0 to 1; null while it is not known. */
  cpu: amount.max(1).nullable(),
  cores: amount,
  /** Bytes of the node's memory that it takes. Null while it is not known. */
  memoryUsed: amount.nullable(),
  /** The most memory that it may have, in bytes. */
  memory: amount,
  /** How long it has run, in milliseconds; null when it does not run, or it is not known. */
  upMs: amount.nullable(),
  /** It starts with its node. */
  onBoot: z.boolean(),
  /** The option "startup", as written. */
  startup: name.nullable(),
  lock: name.nullable(),
  isTemplate: z.boolean(),
  isProtected: z.boolean(),
  /** Storages of its disks that no other node has. */
  ownStorages: z.array(path).optional().catch(undefined),
  /** The oldest first. */
  snapshots: z.array(guestSnapshot).optional().catch(undefined),
  /** The snapshot from which its present state descends. */
  parentSnapshot: name.nullable().optional().catch(undefined),
  /** The templates on whose disks this linked clone rests. */
  linkedTo: z.array(amount).optional().catch(undefined),
  /** The first of its addresses; null when none is known. */
  address: guestAddress.nullable().optional().catch(undefined),
  /** A virtual machine's `cores` counts those of all its sockets. */
  sockets: amount.optional().catch(undefined),
  /** The memory of a running machine, while a change of `memory` waits for its next start. */
  startedMemory: amount.optional().catch(undefined),
  isInHa: z.boolean().optional().catch(undefined),
  /** It is off, and its node has yet to start it after the boot. */
  isBootPending: z.boolean().optional().catch(undefined),
  /** The reason and the remedy for each operation that its node would refuse now (gate/obstacles.ts). */
  obstacles: z.record(name, z.string()).optional().catch(undefined),
});

const value = z.string().max(100_000);

export const guestDetails = z.object({
  addresses: z.array(guestAddress),
  /** Null without an address on a bridge. */
  login: z
    .object({
      user: name.nullable(),
      address: name,
      /** What its node has found on port 22. `other-machine`: the address belongs to a card that is not the guest's. */
      port: z.enum(['untried', 'silent', 'answers', 'other-machine']).catch('untried'),
    })
    .nullable(),
  /** The disk from which it boots comes first. */
  disks: z.array(
    z.object({
      slot: name,
      volume: path,
      /** Bytes. */
      size: amount.nullable(),
      /** `state`: the variables of UEFI, a TPM, or saved memory. */
      use: z.enum(['disk', 'cdrom', 'cloud-init', 'state', 'unused']).catch('state'),
      mountedAt: path.nullable(),
      isBackedUp: z.boolean(),
    }),
  ),
  cards: z.array(
    z.object({
      slot: name,
      /** For a container, the name of the interface. */
      model: name.nullable(),
      mac: name.nullable(),
      bridge: name.nullable(),
      vlan: name.nullable(),
      hasFirewall: z.boolean(),
      isDown: z.boolean(),
    }),
  ),
  /** The options of its drives and cards as its file has them, also those of empty drives. */
  hardware: z.record(name, value).optional().catch(undefined),
  /** The options that change at its next start. Null: it is without the option. */
  pending: z.array(z.object({ key: name, now: value.nullable(), next: value.nullable() })),
  snapshots: z.array(guestSnapshot),
  parentSnapshot: name.nullable(),
  /** The jobs of jobs.cfg that back it up on its present node. */
  jobs: z.array(
    z.object({
      id: name,
      schedule: value,
      isEnabled: z.boolean(),
      storage: name.nullable(),
      /** Milliseconds since 1970; null when it is not known. */
      nextMs: z.number().nullable(),
      /** Why the job cannot run. */
      fault: value.nullable(),
    }),
  ),
  /** What the firewall's files say. */
  firewall: z.object({ isEnabled: z.boolean(), isClusterEnabled: z.boolean(), rules: amount }),
});

export const foundVolume = z.object({
  /** local:iso/debian-12.iso */
  volume: path,
  /** `iso`: a disc to install from. `disk`: the disk of a machine, ready to run. `template`: the root of a container. */
  kind: z.enum(['iso', 'disk', 'template', 'backup']),
  /** Bytes. */
  size: amount,
  /** Milliseconds since 1970. */
  changedMs: z.number(),
});

export const foundStorage = z.object({
  id: name,
  isShared: z.boolean(),
  /** The content that the storage accepts, as in storage.cfg; empty for all. */
  content: z.array(name),
  /** Bytes. */
  free: amount,
  total: amount,
  /** The folder for images that are uploaded. */
  isoFolder: path.startsWith('/'),
  /** The folders for other uploads. */
  folders: z.object({ import: path.startsWith('/'), vztmpl: path.startsWith('/') }),
});

export const guestMaterial = z.object({
  storages: z.array(foundStorage),
  volumes: z.array(foundVolume),
  /** Bridges for the network of guests. */
  bridges: z.array(name),
  /** A sentence for each storage that cannot be read now, and for what storage.cfg says in vain. */
  missing: z.array(z.string().max(20_000)),
});

export type GuestReport = Inferred<typeof guestReport>;
export type GuestSnapshot = Inferred<typeof guestSnapshot>;
export type FoundVolume = Inferred<typeof foundVolume>;
export type FoundStorage = Inferred<typeof foundStorage>;
export type GuestMaterial = Inferred<typeof guestMaterial>;
export type GuestDetails = Inferred<typeof guestDetails>;
