/**
 * Rewrites commands.json and json-documents.json in test/fixtures/formats from the checkout of a release. The README there has the steps.
 *
 *     node test/unit/cli/record-promise.ts CHECKOUT
 */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Programs from '../../../agent/cli/manual/programs.ts';
import type * as Catalogue from '../../../agent/core/health/faults/catalogue.ts';
import type * as AppProgram from '../../../electron/command/program.ts';
import { listDocuments } from '../../node/installation/json-documents.ts';
import { StoredNode } from '../../node/installation/stored-node.ts';
import { listFindingIds, listPrograms, type PromisedCommands } from './command-lists.ts';

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('Name the folder with the checkout of the release.');
const checkout = resolve(folder);

const load = (path: string): Promise<unknown> => import(pathToFileURL(join(checkout, path)).href);
const findAll = (text: string, pattern: RegExp): string[] => [...new Set(text.match(pattern))].sort();

/** Each command gets one line, so that a diff names the commands that have changed. */
function formatCommands({ programs, ...others }: PromisedCommands): string {
  const commands = Object.entries(programs).map(([name, listed]) => `  "${name}": ${JSON.stringify(listed)}`);
  return `{\n "programs": {\n${commands.join(',\n')}\n },${JSON.stringify(others, null, 1).slice(1)}`;
}

const save = (name: string, json: string): void =>
  writeFileSync(join(import.meta.dirname, '../../fixtures/formats', name), `${json}\n`);

const { allPrograms } = (await load('agent/cli/manual/programs.ts')) as typeof Programs;
const { createProgram } = (await load('electron/command/program.ts')) as typeof AppProgram;
const { CATALOGUE } = (await load('agent/core/health/faults/catalogue.ts')) as typeof Catalogue;
const manual = globSync('agent/manual/**/*.md', { cwd: checkout })
  .map((page) => readFileSync(join(checkout, page), 'utf8'))
  .join('\n');
const startHelp = execFileSync(process.execPath, [join(checkout, 'build/start.ts'), '--help'], { encoding: 'utf8' });
const OPTION = /--[a-z][\w-]*/g;
const optionsInManual = new Set(manual.match(OPTION));

save(
  'commands.json',
  formatCommands({
    programs: listPrograms([...allPrograms(), createProgram()]),
    scripts: findAll(manual, /(?<=\bnpm )start|(?<=\bnpm run )[\w:]+/g),
    start: findAll(startHelp, OPTION).filter((option) => optionsInManual.has(option)),
    findings: listFindingIds(CATALOGUE),
  }),
);

const node = new StoredNode(checkout);
try {
  await node.start();
  save('json-documents.json', JSON.stringify(listDocuments(node), null, 1));
} finally {
  await node.remove();
}
