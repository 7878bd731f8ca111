/** `pvecm report`: saves the logs, files and findings of all nodes as one archive that can be sent to somebody. */
import { randomBytes } from 'node:crypto';
import { open, rm, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import { counted } from '../../core/counted.ts';
import { nodeLayout } from '../../os/layout.ts';
import { withinOr } from '../../os/wait.ts';
import { collectReport, reportName, type ReportContents } from '../../core/support-report/collect.ts';
import { visibleLine } from '../../core/visible-text.ts';
import { ownVerdict } from './own-facts.ts';
import { checkCluster } from './check-cluster.ts';
import { clusterSources } from './cluster-logs.ts';
import { answer, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { readTime } from './since-time.ts';
import { complain } from '../terminal.ts';

interface ReportOptions extends JsonOption {
  readonly since?: number;
  readonly output?: string;
}

const USUAL_SPAN = '7d';
const LOOK_MS = 30_000;

export function addReportCommand(program: Command, context: PvecmContext): void {
  program
    .command('report')
    .description('create a support bundle from all nodes, without keys or passwords')
    .option(
      '--since <time>',
      'include logs since this time, such as 2h, yesterday or 2026-12-24T18:30 (default: 7 days ago)',
      readTime,
    )
    .option('--output <file>', 'output file or directory (default: the current directory)')
    .addOption(jsonOption)
    .action(async (options: ReportOptions) => {
      const layout = nodeLayout();
      const nowMs = Date.now();
      const { signal } = context.watcher({});
      const { cluster, conf, nodelist, sources } = clusterSources(context.node, signal);
      const path = await placeOf(options.output, `${reportName(cluster, nowMs)}.tar.gz`, layout.mountPoint);
      // A wrong place is refused before the nodes are asked.
      const file = await open(path, 'wx', 0o600).catch(({ code }: NodeJS.ErrnoException) => {
        throw new Error(code === 'EEXIST' ? `${path} already exists` : `${path} cannot be written: ${code}`);
      });
      try {
        if (options.json !== true) complain(`Collecting from ${counted(sources.length, 'node')} ...\n`);
        const { archive, contents } = await collectReport({
          cluster,
          conf,
          nodelist,
          sources,
          nowMs,
          sinceMs: options.since ?? readTime(USUAL_SPAN),
          mark: randomBytes(12).toString('hex'),
          knownFindings: [],
          assess: async () => {
            const state = await withinOr(context.look(), LOOK_MS, null);
            return state && withinOr(ownVerdict(context.node, state), LOOK_MS, null);
          },
          checkUp: async () => {
            const state = await withinOr(context.look(), LOOK_MS, null);
            if (state === null) throw new Error('the daemons on this node are not responding');
            return checkCluster(context.node, state);
          },
        });
        if (signal?.aborted === true) throw new Error('interrupted: no support bundle was saved');
        for await (const chunk of archive()) await file.appendFile(chunk);
        await file.sync();
        const { size } = await file.stat();
        answer(options, { file: path, bytes: size, ...contents }, reportText(path, size, contents));
      } catch (error) {
        await rm(path, { force: true });
        throw error;
      } finally {
        await file.close();
      }
    });
}

/** /etc/pve may hang, and holds only small files. */
async function placeOf(output: string | undefined, name: string, mountPoint: string): Promise<string> {
  const path = resolve(output ?? '.');
  if (`${path}/`.startsWith(`${mountPoint}/`)) {
    if (output === undefined) return join('/var/tmp', name);
    throw new Error(`A support bundle cannot be saved in ${mountPoint}. Choose another location with --output.`);
  }
  return (await stat(path).catch(() => null))?.isDirectory() === true ? join(path, name) : path;
}

function reportText(path: string, size: number, { files, findings, incidents, missing }: ReportContents): string {
  return [
    ...files.map(({ bytes, path: name }) => `${String(bytes).padStart(10)}  ${name}`),
    ...(missing.length === 0 ? [] : ['', 'Not collected:', ...missing.map((line) => `  ${line}`)]),
    '',
    `Saved ${path} (${Math.ceil(size / 1024)} KiB): ${counted(files.length, 'file')}, ${counted(incidents, 'incident')}, ${counted(findings, 'finding')}.`,
    'Keys and passwords were removed, but names and addresses were not. Review the bundle before you send it.',
    '',
  ]
    .map(visibleLine)
    .join('\n');
}
