/** All generated parts of the manual: those of the agent, the table of procedures from the app's drivers, and the untested fixes. */
import { generatedParts, type Parts } from '../agent/cli/manual/generated.ts';
import { allPrograms } from '../agent/cli/manual/programs.ts';
import { entryOf } from '../agent/core/health/faults/catalogue.ts';
import { listUnprovoked } from '../test/fixes/coverage.ts';
import { PROCEDURE_TABLE, procedureTable } from './procedure-table.ts';

const escapeCell = (text: string): string => text.replace(/[\\*<`~|_[]/g, '\\$&');

const untestedFixes = (await listUnprovoked()).map(({ fault, reason, source }) => {
  const cells = [entryOf({ id: fault }).explanation, reason, source].map(escapeCell);
  return `| \`${fault}\`: ${cells.join(' | ')} |\n`;
});
const UNTESTED_FIXES = `

| Fault | Why it is untested | Checked against |
|---|---|---|
${untestedFixes.join('')}
`;

export const manualParts = (): Parts =>
  new Map([...generatedParts(allPrograms()), [PROCEDURE_TABLE, procedureTable()], ['untested fixes', UNTESTED_FIXES]]);
