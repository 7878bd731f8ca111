/** Packs the agent of this node, so that it can be sent to another host. */
import { machine as machineName } from 'node:os';
import { basename, dirname } from 'node:path';
import { agentVersion, programFolder } from '../../os/program.ts';
import { failureOf, outputOf, startProgram } from '../../os/run-program.ts';

export interface AgentParts {
  readonly version: string;
  /** Both relative to the agent's home. */
  readonly program: string;
  readonly runtime: string;
  readonly home: string;
}

/** Throws when the agent of this node cannot be copied, or cannot run on a host with this processor (`uname -m`). */
export function agentParts(machine: string | undefined): AgentParts {
  const agents = dirname(programFolder());
  const runtime = dirname(process.execPath);
  const home = dirname(agents);
  if (basename(agents) !== 'agents' || dirname(dirname(runtime)) !== home)
    throw new Error(
      'this agent is not running from an installation directory, so it cannot be copied: install the agent on the host first',
    );
  if (machine !== machineName())
    throw new Error(
      `the host has a different CPU architecture (${machine ?? 'unknown'}): first use the app to install the agent on that host`,
    );
  const version = agentVersion();
  return { version, home, program: `agents/${version}`, runtime: `runtimes/${basename(runtime)}` };
}

/** A small board compresses Node in a minute. */
const PACK_MS = 30 * 60_000;

export async function packedAgent({ home }: AgentParts, folders: readonly string[]): Promise<Buffer> {
  const args = ['-C', home, '--exclude=compile-cache', '-cz', ...folders];
  const { bytes, ...end } = await outputOf(startProgram('tar', args, { timeoutMs: PACK_MS }));
  if (end.code !== 0) throw failureOf('tar', end);
  return bytes;
}
