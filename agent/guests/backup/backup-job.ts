/** Backs several guests up, one after the other, with the options of vzdump(1) and its hook script. */
import { dirname, resolve } from 'node:path';
import { guestsOfPool } from '../../core/guests/conf/backup-jobs.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { listed } from '../../core/guests/conf/lines.ts';
import { folderOf, usableStorage } from '../../core/guests/conf/storage-conf.ts';
import { wordsOf } from '../../core/guests/conf/tables/checks.ts';
import { VZDUMP_TABLE } from '../../core/guests/conf/tables/job-table.ts';
import { Reading } from '../../core/guests/conf/tables/table.ts';
import { TURN_STEP } from '../gate/gate.ts';
import { guestFiles, storagesOf, nameOf } from '../guest-files.ts';
import { tryLock, type Unlock } from '../gate/process-lock.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import { throwIfCancelled, UNWATCHED, type Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { Node } from '../../node/node.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import type { Compression } from './compression.ts';
import { backUpGuest, type BackupRequest } from './back-up-guest.ts';

export interface JobOutput {
  readonly signal: AbortSignal;
  line(level: 'INFO' | 'WARN' | 'ERROR', text: string): void;
}

interface Job {
  readonly guests: readonly GuestFile[];
  readonly request: Omit<BackupRequest, 'notes'>;
  readonly notes: string | null;
  readonly script: string | null;
  /** How long a guest waits for another backup of it. */
  readonly waitMs: number;
  /** Numbers that no guest has. */
  readonly missing: readonly number[];
}

const COMPRESS: Readonly<Record<string, Compression>> = { '1': 'zstd', zstd: 'zstd', lzo: 'zstd', gzip: 'gzip' };

/** Resolves to the number of failures. Rejects when the job cannot begin. The task log has each of them. */
export async function runBackupJob(
  self: Node,
  ports: GuestPorts,
  vmids: readonly number[],
  options: ReadonlyMap<string, string>,
  output: JobOutput,
): Promise<number> {
  const failed = (error: unknown): Promise<never> =>
    self.tasks.record({ kind: 'back-up-guest', title: 'Run a backup job' }, UNWATCHED, () =>
      Promise.reject(new Error(messageOf(error))),
    );
  const job = await readJob(ports, vmids, options, output).catch(failed);
  const hook = hookOf(job, output);
  const place = {
    DUMPDIR: await dumpFolder(ports, job.request.to),
    STOREID: job.request.to.startsWith('/') ? '' : job.request.to,
  };
  let failures = job.missing.length;
  for (const vmid of job.missing)
    await failed(`unable to find VM '${vmid}'`).catch((error: unknown) =>
      output.line('ERROR', `Backup of VM ${vmid} failed - ${messageOf(error)}`),
    );
  if (job.guests.length === 0) return failures;
  try {
    await hook(['job-init'], { STOREID: place.STOREID });
    await hook(['job-start'], place);
    for (const guest of job.guests)
      if (!output.signal.aborted && !(await backUpOne(self, ports, guest, job, output))) failures++;
    await hook([output.signal.aborted ? 'job-abort' : 'job-end'], place);
  } catch (error) {
    await hook(['job-abort'], place).catch(() => undefined);
    return failed(error);
  }
  return failures;
}

async function readJob(
  { node, tree }: GuestPorts,
  vmids: readonly number[],
  options: ReadonlyMap<string, string>,
  output: JobOutput,
): Promise<Job> {
  const reading = new Reading(VZDUMP_TABLE, options);
  const storage = reading.text('storage');
  const dumpdir = reading.text('dumpdir');
  const pool = reading.text('pool');
  const excluded = wordsOf(reading.text('exclude') ?? '').map(Number);
  const isAll = reading.isOn('all') || (excluded.length > 0 && pool === null);
  const count = reading.number('maxfiles');
  const mode = reading.text('mode');
  const compress = reading.text('compress');
  const rules = reading.text('prune-backups') ?? (count === null ? null : `keep-last=${count}`);
  const request: Job['request'] = {
    to: dumpdir === null ? (storage ?? 'local') : resolve(dumpdir),
    mode: mode === 'suspend' || mode === 'stop' ? mode : 'snapshot',
    compress: COMPRESS[compress ?? '0'] ?? 'none',
    prune: reading.isOn('remove', true) ? rules : 'keep-all=1',
    isProtected: reading.isOn('protected'),
    excludedPaths: reading.text('exclude-path')?.split('\n') ?? [],
  };
  const notes = reading.text('notes-template');
  const script = reading.text('script');
  const only = reading.text('node');
  const waitMs = (reading.number('lockwait') ?? 180) * 60_000;
  reading.isOn('quiet');
  if (storage !== null && dumpdir !== null)
    reading.fault("cannot use options 'storage' and 'dumpdir' at the same time");
  if (vmids.length === 0 && !isAll && pool === null) reading.fault('you need to specify vmids, or --all');
  if (reading.faults.length > 0) throw new Error(reading.faults.join('; '));
  if (compress === 'lzo') output.line('WARN', 'compress: lzo is not supported: the backup uses zstd');
  if (reading.unused().length > 0) output.line('WARN', `${listed(reading.unused())} has no effect here`);
  const members = pool === null ? [] : guestsOfPool((await readOrNull(tree, 'user.cfg')) ?? '', pool);
  if (members === null) throw new Error(`pool '${pool}' does not exist in /etc/pve/user.cfg`);
  const everywhere = await guestFiles(tree, null);
  const wanted = everywhere.filter(
    ({ vmid }) => (isAll || vmids.includes(vmid) || members.includes(vmid)) && !excluded.includes(vmid),
  );
  const elsewhere = wanted.filter((one) => one.node !== node && !isAll);
  if (elsewhere.length > 0)
    output.line('INFO', `skip external VMs: ${elsewhere.map((one) => `${one.vmid} (on ${one.node})`).join(', ')}`);
  if (only !== null && only !== node) output.line('INFO', `the backup job is restricted to node ${only}`);
  return {
    request,
    notes,
    script,
    waitMs,
    guests: wanted.filter((one) => one.node === node && (only ?? node) === node),
    missing: vmids.filter((vmid) => !everywhere.some((one) => one.vmid === vmid)),
  };
}

async function dumpFolder({ node, tree }: GuestPorts, to: string): Promise<string> {
  const storage = usableStorage(await storagesOf(tree), to, node);
  return storage.ok ? folderOf(storage.value, 'backup') : to;
}

/** Calls the script with the arguments and the environment of Proxmox VE's vzdump-hook-script.pl. */
const hookOf =
  ({ script }: Job, output: JobOutput) =>
  async (args: readonly string[], env: Readonly<Record<string, string>>): Promise<void> => {
    if (script === null) return;
    const said = await runProgram(script, args, { timeoutMs: DISK_JOB_MS, env });
    for (const text of said.split('\n')) if (text !== '') output.line('INFO', text);
  };

async function backUpOne(
  self: Node,
  ports: GuestPorts,
  guest: GuestFile,
  job: Job,
  output: JobOutput,
): Promise<boolean> {
  const { request } = job;
  const type = guest.kind === 'vm' ? 'qemu' : 'lxc';
  const guestname = guest.conf.options.get(guest.kind === 'vm' ? 'name' : 'hostname') ?? nameOf(guest);
  const values = new Map(
    Object.entries({
      guestname,
      vmid: String(guest.vmid),
      node: self.hostname,
      cluster: self.engine.status()?.clusterName ?? '',
    }),
  );
  const notes = job.notes
    ?.replace(/\\([\\n])/g, (_, sign: string) => (sign === 'n' ? '\n' : '\\'))
    .replace(/\{\{(\w+)\}\}/g, (whole, name: string) => values.get(name) ?? whole);
  const watcher: Watcher = {
    signal: output.signal,
    onStep: (step) => {
      if (step.id === TURN_STEP && step.state === 'running') output.line('INFO', step.title);
      if (step.state === 'done') for (const text of step.output) output.line('INFO', text);
    },
  };
  const begun = self.clock.monotonic();
  output.line('INFO', `Starting Backup of ${nameOf(guest)} (${type})`);
  let unlock: Unlock | null = null;
  try {
    unlock = await turnOf(self, guest, job, output);
    await backUpGuest(ports, guest, { ...request, notes: notes ?? null }, watcher, (phase, target) =>
      hookOf(job, output)([phase, request.mode, String(guest.vmid)], {
        VMTYPE: type,
        HOSTNAME: guestname,
        TARGET: target,
        DUMPDIR: dirname(target),
        STOREID: request.to.startsWith('/') ? '' : request.to,
      }),
    );
    output.line('INFO', `Finished Backup of ${nameOf(guest)} (${duration(self.clock.monotonic() - begun)})`);
    return true;
  } catch (error) {
    output.line('ERROR', `Backup of ${nameOf(guest)} failed - ${messageOf(error)}`);
    return false;
  } finally {
    await unlock?.();
  }
}

/** Waits while another job backs the guest up: two jobs may be due in the same minute. */
async function turnOf({ clock }: Node, { vmid }: GuestFile, { waitMs }: Job, output: JobOutput): Promise<Unlock> {
  const end = clock.monotonic() + waitMs;
  for (let hasWaited = false; ; hasWaited = true) {
    const unlock = await tryLock(`vzdump-${vmid}`);
    if (unlock === null && !hasWaited) output.line('INFO', 'waiting for another backup of this guest');
    // The name of a backup has whole seconds, so the other one's must be over.
    if (unlock === null || hasWaited) await clock.sleep(1_000, output.signal);
    if (unlock !== null) return unlock;
    throwIfCancelled(output.signal);
    if (clock.monotonic() > end) throw new Error('another backup of this guest is still running');
  }
}

function duration(ms: number): string {
  const seconds = Math.round(ms / 1000);
  const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  return parts.map((part) => String(part).padStart(2, '0')).join(':');
}
