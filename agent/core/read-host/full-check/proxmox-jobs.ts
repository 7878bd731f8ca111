/**
 * Asks a node of Proxmox VE how its backups and its replication went, and reads the answers. It reads only files, because each call of
 * pvesh takes a second, and `pvesr status` locks and may write replication.cfg. Pure.
 */
import * as z from 'zod/mini';
import { readScript } from '../../../os/read-script.ts';
import { isOn } from '../../guests/conf/properties.ts';
import { readSections } from '../../guests/conf/sections.ts';
import type { BackupOutcome, FailedReplication } from '../../health/observation/on-demand.ts';

/**
 * The index has a line "UPID ENDTIME STATUS" for each ended task (active_workers in PVE/RESTEnvironment.pm). The log of a task lies in the
 * folder that the last digit of its start time names (PVE/UPID.pm). The numbers of all guests come last, after a form feed.
 */
export const BACKUPS_SCRIPT = readScript('backups.sh', import.meta.url);

export const REPLICATION_SCRIPT = `state=$RINGMASTER_ROOT/var/lib/pve-manager/pve-replication-state.json
[ -s "$state" ] && [ -s "$RINGMASTER_ROOT/etc/pve/replication.cfg" ] || exit 0
cat "$state" && printf '\\f' && cat "$RINGMASTER_ROOT/etc/pve/replication.cfg"`;

/** The lines of a task's log are those of exec_backup and exec_backup_task in PVE/VZDump.pm. */
export function readBackups(answer: string): BackupOutcome[] {
  const [tasks = '', files = ''] = answer.split('\f');
  const guests = new Set([...files.matchAll(/^(\d+)\.conf$/gm)].map(([, vmid]) => Number(vmid)));
  return tasks.split(/^(?=UPID:)/m).flatMap((task) => {
    const [, upid = '', id = '', end = '', status = ''] =
      /^(UPID:(?:[^:]*:){5}([^:]*):\S*) ([0-9A-F]{8}) (.*)/i.exec(task) ?? [];
    if (upid === '') return [];
    const storage =
      (/^INFO: starting new .* --storage (\S+)/m.exec(task) ?? /storage '([^']+)'/.exec(status))?.[1] ?? null;
    const outcome = (vmid: number | null, error: string | null): BackupOutcome => ({
      upid,
      storage,
      vmid,
      error,
      endMs: Number.parseInt(end, 16) * 1000,
      isGone: vmid !== null && guests.size > 0 && !guests.has(vmid),
    });
    const lines = task.matchAll(/^(?:INFO: Finished Backup of VM (\d+)|ERROR: Backup of VM (\d+) failed - (.*))/gm);
    const own = [...lines].map(([, done, failed, error = null]) => outcome(Number(done ?? failed), error));
    const isGood = /^(?:OK|WARNINGS: \d+)$/.test(status);
    // The status says more where the job broke off, or where its log is gone.
    const isTold = isGood ? own.length > 0 : status === 'job errors' && own.some(({ error }) => error !== null);
    if (isTold) return own;
    const whole = outcome(own.length === 0 && id !== '' ? Number(id) : null, isGood ? null : status);
    return [...own, whole];
  });
}

/** By guest and by `local/TARGET`: record_job_end in PVE/ReplicationState.pm of pve-guest-common. */
const replicationState = z.record(
  z.string(),
  z.record(
    z.string(),
    z.object({
      fail_count: z.optional(z.coerce.number()),
      last_sync: z.optional(z.coerce.number()),
      error: z.optional(z.string()),
    }),
  ),
);

function parseStates(text: string): z.infer<typeof replicationState> {
  try {
    return replicationState.parse(JSON.parse(text));
  } catch (error) {
    throw new Error('pve-replication-state.json cannot be read', { cause: error });
  }
}

/** Leaves out jobs that are disabled or removed, whose state keeps its last error. Throws when the state is no JSON of that form. */
export function readReplication(answer: string): FailedReplication[] {
  const [text = '', conf = ''] = answer.split('\f');
  if (text.trim() === '') return [];
  const states = parseStates(text);
  return readSections(conf).sections.flatMap(({ id, options }) => {
    const vmid = Number.parseInt(id, 10);
    const target = options.get('target') ?? '';
    const { error = '', fail_count: failures = 0, last_sync: syncS = 0 } = states[vmid]?.[`local/${target}`] ?? {};
    if (failures === 0 || isOn(options.get('disable'))) return [];
    return { id, vmid, target, failures, error, lastSyncMs: syncS === 0 ? null : syncS * 1000 };
  });
}
