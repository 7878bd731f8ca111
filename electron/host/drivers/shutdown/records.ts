/** The state of a cluster shutdown in the record of its operation. The nodes do not need it. */
import * as z from 'zod';
import type { Inferred } from '../../../../agent/core/inferred.ts';
import { ENGINES } from '../../../../agent/core/quorum/engine-kind.ts';
import { savedAddress } from '../../settings.ts';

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

export const shutdownSchema = z.object({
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

export type ShutdownRecord = Inferred<typeof shutdownSchema>;

export const listOfflineHosts = ({ needs }: ShutdownRecord): Inferred<typeof node>[] =>
  (needs?.offline ?? []).filter((known) => 'host' in known);
