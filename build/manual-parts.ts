/** All generated parts of the manual: those of the agent, and the table of procedures, which comes from the app's drivers. */
import { generatedParts, type Parts } from '../agent/cli/manual/generated.ts';
import { allPrograms } from '../agent/cli/manual/programs.ts';
import { PROCEDURE_TABLE, procedureTable } from './procedure-table.ts';

export const manualParts = (): Parts =>
  new Map([...generatedParts(allPrograms()), [PROCEDURE_TABLE, procedureTable()]]);
