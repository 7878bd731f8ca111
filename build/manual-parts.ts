/** All generated parts of the manual: those of the agent, the table of procedures from the app's drivers, and the findings. */
import { generatedParts, type Parts } from '../agent/cli/manual/generated.ts';
import { allPrograms } from '../agent/cli/manual/programs.ts';
import { loadCoverage } from '../test/fixes/coverage.ts';
import { formatCoverage, formatFindings } from './findings/reference.ts';
import { PROCEDURE_TABLE, procedureTable } from './procedure-table.ts';
import { formatSupportedVersions } from './versions-table.ts';

const coverage = await loadCoverage();

export const manualParts = (): Parts =>
  new Map([
    ...generatedParts(allPrograms()),
    [PROCEDURE_TABLE, procedureTable()],
    ['supported versions', formatSupportedVersions()],
    ['findings', formatFindings(coverage)],
    ['fix-coverage', formatCoverage(coverage)],
  ]);
