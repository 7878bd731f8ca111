/** The one way in for every drop, paste, Open dialog and file argument. It hands each file to the reader that its content calls for. */
import { shallowRef } from 'vue';
import type { ReadFiles } from '../../../agent/core/incidents/explain-files.ts';
import { isForEditor, listDestinations } from '../../../agent/core/intake/destination.ts';
import type { NamedText } from '../../../agent/core/intake/reports.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { capitalize } from '../../../agent/core/typography.ts';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import type { LocalFile } from '../../../electron/host/api.ts';
import { sendCapture, showCapture } from '../captures/captures.ts';
import { readStart } from '../configuration/document/browser-files.ts';
import { fileAccess } from '../configuration/document/file-access.ts';
import { asUnixText, stringToBytes } from '../configuration/document/file-format.ts';
import { DEFAULT_NAME, useLocalConf } from '../configuration/local-file.ts';
import { captureOf } from '../../shared/routing/address.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import type { DroppedFile, Input, Purpose } from '../../shared/stores/intake.ts';
import { keepLogs, readInWorker } from '../timeline/dropped-logs.ts';
import { checkLimits, fetchLocalFiles, listFilesBelow } from './list-input.ts';

export type IntakeState =
  | { readonly kind: 'reading'; readonly percent: number }
  /** `partly`: something has opened, and the messages are about the rest. */
  | { readonly kind: 'failed' | 'partly'; readonly messages: readonly string[]; readonly offersScript: boolean };

/** The dialog shows this progress or error. It is closed while the value is null. */
export const intake = shallowRef<IntakeState | null>(null);

const PASTED = 'pasted text';
const READABLE =
  'Ringmaster opens a corosync.conf, captures, logs, a pvereport, an sos report, a crm report, and the output of pvecm status, ha-manager status, pcs status, crm_mon, corosync-quorumtool or corosync-cfgtool.';
const MAX_TABS = 8;
/** Most files open at once, and a dialog would only flash. */
const PROGRESS_AFTER_MS = 500;

let running = new AbortController();

export function closeIntake(): void {
  running.abort();
  intake.value = null;
}

export async function openInput(input: Input, purpose: Purpose): Promise<void> {
  closeIntake();
  running = new AbortController();
  const { signal } = running;
  let percent = 0;
  const showProgress = (): void => void (signal.aborted || (intake.value = { kind: 'reading', percent }));
  const progress = setInterval(showProgress, PROGRESS_AFTER_MS);
  let outcome: IntakeState | null = null;
  try {
    const files = await listForReaders(input, purpose, signal);
    checkLimits(files.map(({ file }) => file.size));
    if (files.length > 0)
      outcome = await show(files, await readInWorker(files, signal, (done) => (percent = done)), purpose);
  } catch (error) {
    outcome = { kind: 'failed', messages: [messageOf(error)], offersScript: false };
  }
  clearInterval(progress);
  // A message may begin with the name of the file, which for pasted text is no name.
  if (input.kind === 'text' && outcome !== null && outcome.kind !== 'reading')
    outcome = { ...outcome, messages: outcome.messages.map((message) => capitalize(message)) };
  if (!signal.aborted) intake.value = outcome;
}

/** Opens each corosync.conf that is given alone, or by its path, in the editor. Resolves to the other files. */
async function listForReaders(input: Input, { addTo, wanted }: Purpose, signal: AbortSignal): Promise<DroppedFile[]> {
  const local = useLocalConf();
  if (input.kind === 'folders') {
    const files = await listFilesBelow(input.entries);
    if (files.length === 0) throw new Error('The folder has no files.');
    return files;
  }
  if (input.kind === 'local') return listLocalFiles(input.files, input.ifMissing, signal);
  const files = input.kind === 'text' ? [new File([input.text], PASTED)] : input.files;
  const [only] = files.length === 1 && addTo === undefined ? files : [];
  // The reader reports a file that cannot be read.
  const start = await (only && readStart(only).catch(() => undefined));
  if (only === undefined || start === undefined || !isForEditor(only.name, start, wanted))
    return files.map((file) => ({ path: file.webkitRelativePath || file.name, file }));
  closeCaptureDialog();
  if (input.kind === 'text') await local.openText({ name: DEFAULT_NAME, text: asUnixText(input.text) });
  else await local.open(input.claimed ?? only);
  return [];
}

async function listLocalFiles(
  files: readonly LocalFile[],
  ifMissing: 'create' | 'fail',
  signal: AbortSignal,
): Promise<DroppedFile[]> {
  const confs: LocalFile[] = [];
  const others: LocalFile[] = [];
  for (const file of files) {
    const read = await fileAccess.read(file.handle);
    const isConf =
      read?.kind === 'found'
        ? isForEditor(file.name, stringToBytes(read.bytes), 'conf')
        : read?.kind !== 'failed' || read.isDirectory !== true;
    (isConf ? confs : others).push(file);
  }
  // The editor says why a file is missing or unreadable.
  for (const file of confs) void useLocalConf().openFile(file, ifMissing);
  if (others.length === 0) return [];
  const fetched: DroppedFile[][] = [];
  for (const file of others) fetched.push(await fetchLocalFiles(file, signal));
  if (fetched.every(({ length }) => length === 0)) throw new Error('The folder has no files.');
  // A corosync.conf names the nodes of the other files.
  for (const file of confs) fetched.push(await fetchLocalFiles(file, signal).catch(() => []));
  return fetched.flat();
}

function closeCaptureDialog(): void {
  const dialogs = useDialogs();
  if (dialogs.current?.kind === 'capture') dialogs.close();
}

const listNames = (texts: readonly NamedText[]): string =>
  texts
    .slice(0, 3)
    .map(({ name }) => visibleLine(name))
    .join(', ') + (texts.length > 3 ? ` and ${texts.length - 3} more` : '');

function whyNothing({ explained, unused }: ReadFiles, { wanted }: Purpose): string[] {
  if (explained.ok) return [];
  const isAboutLogs = wanted === 'logs' || explained.error.code === 'no-logs' || unused.length === 0;
  return isAboutLogs ? [explained.error.message] : [...unused, READABLE];
}

async function show(files: readonly DroppedFile[], read: ReadFiles, purpose: Purpose): Promise<IntakeState | null> {
  const { explained, sorted, unused } = read;
  const { captures, confs, excerpts, needsCapture } = sorted;
  const found = listDestinations(sorted, explained.ok, purpose.wanted, purpose.addTo !== undefined);
  const failures: string[] = [];
  const messages = [...unused];
  let clusterId: string | null = null;
  if (found.includes('capture')) {
    try {
      clusterId = await sendCapture(captures.length > 0 ? captures : [...excerpts, ...confs], purpose.addTo);
    } catch (error) {
      failures.push(messageOf(error));
    }
    const surplus = captures.length > 0 ? [...excerpts, ...confs] : [];
    if (surplus.length > 0) messages.push(`The capture is shown in place of ${listNames(surplus)}.`);
  }
  const [shown] = found.filter((destination) => destination !== 'capture' || clusterId !== null);
  if (shown === undefined) {
    const offersScript = needsCapture || (failures.length > 0 && captures.length === 0);
    return {
      kind: 'failed',
      messages: offersScript || failures.length > 0 ? [...failures, ...unused] : whyNothing(read, purpose),
      offersScript,
    };
  }
  closeCaptureDialog();
  if (explained.ok) keepLogs(files, explained.value, clusterId === null ? null : captureOf(clusterId));
  if (shown === 'capture' && clusterId !== null) showCapture(clusterId);
  if (shown === 'logs') goTo({ screen: 'timeline', rest: 'files' });
  if (shown === 'conf') {
    for (const { name, text } of confs.slice(0, MAX_TABS))
      await useLocalConf().openText({
        name: name === PASTED ? DEFAULT_NAME : visibleLine(name.slice(name.lastIndexOf('/') + 1)),
        text: asUnixText(text),
      });
    if (confs.length > MAX_TABS)
      messages.push(`Only the first ${MAX_TABS} of ${confs.length} copies of corosync.conf were opened.`);
  }
  // The Timeline lists the files that are no logs.
  const told = [...failures, ...(shown === 'logs' ? [] : messages)];
  return told.length === 0
    ? null
    : { kind: 'partly', messages: told, offersScript: needsCapture && clusterId === null };
}
