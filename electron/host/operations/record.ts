/** The one record of an operation. A procedure that outlasts its steps adds a field for its own state. */
import * as z from 'zod';
import { drillSchema } from '../../../agent/core/drill/drill.ts';
import type { Inferred } from '../../../agent/core/inferred.ts';
import { runSchema } from '../../../agent/core/rolling/stored.ts';
import type { OperationKind } from '../api.ts';
import { shutdownSchema } from '../drivers/shutdown/records.ts';
import { decodeJson } from '../stores/formats.ts';
import type { Store } from '../stores/store.ts';
import { KINDS } from './kinds.ts';
import { ownerSchema } from './owner.ts';

export const RECORD_FORMAT = 1;

const names = z.array(z.string());

/** `earlier`: the id of the last change that had ended before this one. `files`: the digests that the new rules have. */
const trial = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('conf'), earlier: z.string().nullable(), isInEffect: z.boolean() }),
  z.object({ kind: z.literal('agent-firewall') }),
  z.object({
    kind: z.literal('proxmox-firewall'),
    id: z.string(),
    files: z.array(z.object({ path: z.string(), after: z.string().nullable() })),
  }),
]);

const details = {
  trial: trial.optional(),
  /** `ledMs`: when an app last read the cluster for this run. */
  rolling: z.object({ run: runSchema, ledMs: z.number() }).optional(),
  drill: z.optional(drillSchema),
  shutdown: shutdownSchema.optional(),
};

const recordSchema = z.object({
  format: z.literal(RECORD_FORMAT),
  id: z.string().regex(/^[0-9a-z-]+$/),
  kind: z.custom<OperationKind>((kind) => typeof kind === 'string' && Object.hasOwn(KINDS, kind)),
  title: z.string(),
  clusterId: z.string().nullable(),
  /** A migrated record has this in place of `clusterId`, until its cluster is seen (former-cluster.ts). */
  formerCluster: z.object({ name: z.string(), hosts: names }).optional(),
  /** It locks its whole cluster. */
  isExclusive: z.boolean(),
  /** The ids of the hosts that it changes, and their names as nodes. */
  hostIds: names,
  nodes: names,
  author: z.string(),
  owner: ownerSchema.nullable(),
  state: z.enum(['running', 'done', 'failed', 'cancelled']),
  /** The commands and their output are left to the command log. */
  steps: z.array(
    z.object({
      id: z.string(),
      title: z.string(),
      where: z.string(),
      state: z.enum(['waiting', 'running', 'done', 'failed', 'skipped']),
    }),
  ),
  result: z.string(),
  error: z.string().nullable(),
  /** Missing while the operation is open. */
  outcome: z.enum(['done', 'kept', 'rolled-back', 'refused', 'failed', 'cancelled', 'unknown']).optional(),
  doubt: z.string().optional(),
  isWatching: z.literal(true).optional(),
  isIncomplete: z.literal(true).optional(),
  startedMs: z.number(),
  endedMs: z.number().nullable(),
  ...details,
});

export type OperationRecord = Inferred<typeof recordSchema>;

export const OPERATION_FOLDER = 'operations';
export const RECORD_NAME = /^[0-9a-z-]+\.json$/;

/** `name` is relative to the settings directory. */
export const recordFile = (name: string): Store<OperationRecord> => ({
  name,
  loss: 'A newer version of Ringmaster may have written it. The operation is not listed, and does not continue. If it was a rolling update or reboot, check that no node is left in standby, and that Ceph has no noout flag.',
  staysDamaged: true,
  decode: decodeJson(recordSchema),
});

export type DetailName = keyof typeof details;

/** The fields that the end of an operation, or a step towards it, may set. */
export type Ending = Partial<Pick<OperationRecord, 'doubt' | 'error' | 'outcome' | 'result' | 'state'>>;

export const findDetailName = (record: OperationRecord): DetailName | undefined =>
  (Object.keys(details) as DetailName[]).find((name) => record[name] !== undefined);

export const isOpen = ({ outcome }: OperationRecord): boolean => outcome === undefined;

/** Its steps are changing something now. */
export const isActing = ({ isWatching, state }: Pick<OperationRecord, 'isWatching' | 'state'>): boolean =>
  state === 'running' && isWatching !== true;

/** The page still shows these after their end, and after a restart. The task log has all others. */
export const outlastsItsEnd = (record: OperationRecord): boolean => (findDetailName(record) ?? 'trial') !== 'trial';

const BUILD_KEPT_MS = 7 * 24 * 3_600_000;

/** Its record permits the next build to continue on its hosts. The permission expires, because the cluster may go into production. */
export const isUnfinishedBuild = ({ hostIds, kind, outcome, startedMs }: OperationRecord): boolean =>
  kind === 'create' && outcome !== 'done' && hostIds.length > 0 && Date.now() - startedMs < BUILD_KEPT_MS;
