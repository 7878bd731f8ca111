/** `ringmaster check`: the six checks and the findings of live clusters or of files. It changes nothing. */
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { gzipSync } from 'node:zlib';
import { MAX_CAPTURE_BYTES } from '../../agent/core/intake/capture-format.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { CaptureFile } from '../host/api.ts';
import { adviseAcknowledging } from './acknowledge.ts';
import type { LoginOptions } from './options.ts';
import { EXIT, print, printJson } from './output.ts';
import { readInput } from './read-input.ts';
import { formatMetrics, formatText, type MoreAdvice } from './report-formats.ts';
import { buildReport, worstState } from './report.ts';
import { Session, type Subject } from './session.ts';
import { hidePassword } from './targets.ts';

interface CheckOptions extends LoginOptions {
  readonly json?: boolean;
  readonly prometheus?: boolean;
  readonly brief?: boolean;
}

export async function check(targets: readonly string[], options: CheckOptions): Promise<void> {
  const { files = [], hosts = [] } = Object.groupBy(new Set(targets), (target) => (isFile(target) ? 'files' : 'hosts'));
  const subjects = (await Promise.all([read(hosts, options, readClusters), read(files, options, readFiles)])).flat();
  const reports = subjects.map(buildReport);
  const state = worstState(reports.map((report) => report.state));
  if (options.json === true) printJson({ state, clusters: reports });
  else if (options.prometheus === true) print(formatMetrics(reports, Date.now()));
  else {
    const adviseMore: MoreAdvice = (findings, own) =>
      own.every((target) => hosts.includes(target)) ? adviseAcknowledging(findings, own, options) : [];
    print(formatText(subjects, options.brief === true, adviseMore));
  }
  process.exitCode = EXIT[state];
}

/** A directory that has the name of a host does not hide that host. */
function isFile(target: string): boolean {
  if (hidePassword(target) !== target) return false;
  if (target === '-' || (target.includes('/') && !target.startsWith('ssh://'))) return true;
  try {
    return statSync(target).isFile();
  } catch {
    return false;
  }
}

type Reader = (targets: readonly string[], options: LoginOptions) => Promise<Subject[]>;

/** A monitoring system reads only standard output, so a failure is a result too. */
async function read(targets: readonly string[], options: LoginOptions, reader: Reader): Promise<Subject[]> {
  try {
    return targets.length === 0 ? [] : await reader(targets, options);
  } catch (error) {
    return [{ targets: targets.map(hidePassword), cluster: null, gaps: [messageOf(error)], isComplete: false }];
  }
}

const readClusters: Reader = async (targets, options) => {
  using session = new Session(targets, options);
  await session.connect();
  await session.examine();
  return session.listSubjects();
};

async function packFile(path: string): Promise<CaptureFile> {
  const gzip = gzipSync(await readInput(path, MAX_CAPTURE_BYTES), { level: 1 }).toString('base64');
  return { name: path === '-' ? 'standard input' : basename(path), gzip };
}

/** The files are opened together, because each node of a cluster may have one. */
const readFiles: Reader = async (paths, options) => {
  using session = new Session([], options);
  await session.api.openCapture(await Promise.all(paths.map(packFile)));
  return (session.snapshot().captures ?? []).flatMap(({ alteration, clusters, lastMs, partial }) => {
    const date = partial === undefined ? new Date(lastMs).toISOString() : partial.date;
    const age = `This is the state in the file${date === null ? '' : `, as of ${date}`}.`;
    const gaps = [...(alteration === null ? [] : [alteration]), ...(partial?.notes ?? []), age];
    return clusters.map((cluster) => ({ targets: paths, cluster, gaps, isComplete: alteration === null }));
  });
};
