/** Release 0.5.0 stored drills in drills/, rolling runs in rolling/, and shutdowns in shutdowns.json. Each becomes the record of an operation. */
import { existsSync, mkdirSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { drillSchema } from '../../../agent/core/drill/drill.ts';
import { runSchema } from '../../../agent/core/rolling/stored.ts';
import { shutdownSchema } from '../drivers/shutdown/records.ts';
import { routeOf } from '../operations/former-cluster.ts';
import {
  OPERATION_FOLDER,
  RECORD_FORMAT,
  RECORD_NAME,
  recordFile,
  type OperationRecord,
} from '../operations/record.ts';
import { decodeJson } from '../stores/formats.ts';
import { examineStore, listFolder, NOTICE_SUFFIX, updateStore, type Store } from '../stores/store.ts';

type Known = Pick<OperationRecord, 'author' | 'id' | 'kind' | 'startedMs' | 'title'> & Partial<OperationRecord>;

const toRecord = (name: string, hosts: readonly string[], known: Known): OperationRecord => ({
  format: RECORD_FORMAT,
  clusterId: null,
  formerCluster: { name, hosts },
  isExclusive: true,
  hostIds: [],
  nodes: [],
  owner: null,
  state: 'done',
  steps: [],
  result: '',
  error: null,
  endedMs: null,
  ...known,
});

const hostsOfCluster = z.object({ cluster: z.string(), hosts: z.array(z.string()) });
const DRILL_OUTCOMES = { passed: 'done', failed: 'failed', stopped: 'cancelled' } as const;

const formerDrill = z.intersection(hostsOfCluster, drillSchema).transform(({ hosts, ...drill }) => {
  const { author, cluster, endedMs, id, outcome, plan, startedMs } = drill;
  const end = outcome && DRILL_OUTCOMES[outcome.kind];
  const title = `Failure drill: ${plan.title}`;
  const state = end === null ? ({ state: 'running' } as const) : { state: end, outcome: end };
  return toRecord(cluster, hosts, { id, kind: 'drill', title, author, startedMs, endedMs, drill, ...state });
});

const formerRun = hostsOfCluster
  .extend({ format: z.literal(1), run: runSchema, ledMs: z.number() })
  .transform(({ cluster, hosts, ledMs, run }) => {
    const { author, id, outcome, startedMs } = run;
    const end = outcome && {
      endedMs: outcome.atMs,
      outcome: outcome.kind === 'done' ? ('done' as const) : ('cancelled' as const),
    };
    const known = { id, title: `Rolling ${run.kind}`, author, startedMs, rolling: { run, ledMs }, ...end };
    return toRecord(cluster, hosts, { ...known, kind: 'rolling' });
  });

const shutdownsFile = z.object({ version: z.literal(1), shutdowns: z.array(shutdownSchema) });

const FORMER_SHUTDOWNS: Store<z.infer<typeof shutdownsFile>> = {
  name: 'shutdowns.json',
  loss: 'A cluster that was shut down may have to be powered on by hand. The nodes do not need the file.',
  decode: decodeJson(shutdownsFile, 1),
};

/** A record that exists is newer: an earlier run of this migration was interrupted, or another process is ahead. */
function save(directory: string, record: OperationRecord): void {
  const file = recordFile(join(OPERATION_FOLDER, `${record.id}.json`));
  updateStore(directory, file, ({ value }) => value ?? record);
}

/** A damaged file is moved as it is, with its copies and notices, and is then treated like any damaged record. */
function migrateFolder(directory: string, folder: string, schema: z.ZodType<OperationRecord>): void {
  const { names, notice } = listFolder(directory, folder);
  if (notice !== null) throw new Error(notice);
  for (const name of names) {
    const path = join(directory, folder, name);
    const former = { ...recordFile(join(folder, name)), decode: decodeJson(schema) };
    const record = RECORD_NAME.test(name) ? examineStore(directory, former).value : null;
    if (record !== null) save(directory, record);
    // The moved file gets a new notice, which has its new path.
    if (record !== null || name.endsWith(NOTICE_SUFFIX)) rmSync(path, { force: true });
    else if (existsSync(path)) {
      mkdirSync(join(directory, OPERATION_FOLDER), { recursive: true, mode: 0o700 });
      renameSync(path, join(directory, OPERATION_FOLDER, `${folder}-${name}`));
    }
  }
  if (existsSync(join(directory, folder))) rmdirSync(join(directory, folder));
}

export const migrateDrills = (directory: string): undefined => void migrateFolder(directory, 'drills', formerDrill);

export const migrateRollingRuns = (directory: string): undefined => void migrateFolder(directory, 'rolling', formerRun);

/** An ended shutdown gets its outcome when it is followed next. */
export function migrateShutdowns(directory: string): undefined {
  if (!existsSync(join(directory, FORMER_SHUTDOWNS.name))) return;
  updateStore(directory, FORMER_SHUTDOWNS, ({ value }) => {
    for (const shutdown of value?.shutdowns ?? []) {
      const { cluster, id, nodes, sinceMs } = shutdown;
      const hosts = nodes.flatMap(({ host, hostId }) => [hostId, routeOf(host)]);
      const known = { id, title: `Shut down ${cluster}`, author: 'an earlier version of Ringmaster', shutdown };
      save(
        directory,
        toRecord(cluster, hosts, { ...known, kind: 'shut-down-cluster', startedMs: sinceMs, endedMs: sinceMs }),
      );
    }
    return null;
  });
}
