/** `pvecm conf diff A B`: prints the change report for two files, without a cluster. */
import { Option } from 'commander';
import { buildChangeReport } from '../../core/conf/change-report/change-report.ts';
import { formatAsHtml } from '../../core/conf/change-report/html.ts';
import { formatAsMarkdown } from '../../core/conf/change-report/markdown.ts';
import { formatAsText } from '../../core/conf/change-report/text.ts';
import type { Node } from '../../node/node.ts';
import { messageOf } from '../../core/result.ts';
import { answer, EXIT_USAGE, type JsonOption } from '../pvecm-context.ts';
import { complain } from '../terminal.ts';
import { displayName, readConfFile, STDIN } from './conf-file.ts';
import { chooseTarget, nameDialect, type DialectOption } from './conf-target.ts';

const FORMATS = { text: formatAsText, markdown: formatAsMarkdown, html: formatAsHtml };

export interface CompareOptions extends JsonOption, DialectOption {
  readonly format?: keyof typeof FORMATS;
}

export const formatOption = new Option('--format <format>', 'output format for two files (default: text)')
  .choices(Object.keys(FORMATS))
  .conflicts('json');

/** Returns the exit code, which is that of `conf check` for the new file. */
export function compareFiles(oldFile: string, newFile: string, options: CompareOptions, node: Node): number {
  let before: string;
  let after: string;
  try {
    if (oldFile === STDIN && newFile === STDIN) throw new Error('standard input (-) can be read only once');
    before = readConfFile(oldFile);
    after = readConfFile(newFile);
  } catch (error) {
    complain(`pvecm: ${messageOf(error)}\n`);
    return EXIT_USAGE;
  }
  const { description: _, ...target } = chooseTarget([oldFile, newFile], before, options, node);
  const names = [displayName(oldFile), displayName(newFile)] as const;
  const report = buildChangeReport({ before, after, names, facts: { ...target, profile: options.profile } });
  answer(options, { dialect: nameDialect(target, options), ...report }, FORMATS[options.format ?? 'text'](report));
  return report.findings.some(({ severity }) => severity === 'error') ? 1 : 0;
}
