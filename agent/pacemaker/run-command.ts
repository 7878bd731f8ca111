/** Runs Pacemaker's own tools, which print times in the zone of their environment. */
import { runProgram, tryProgram, type ProgramOptions, type Ran } from '../os/run-program.ts';

const env = { TZ: 'UTC' };

export const runTool = (program: string, args: readonly string[], options: ProgramOptions = {}): Promise<Ran> =>
  tryProgram(program, args, { ...options, env });

export const runToolWell = (program: string, args: readonly string[], input?: string): Promise<string> =>
  runProgram(program, args, { input, env });
