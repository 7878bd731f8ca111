/** `ringmaster-agent version`: prints the version as the app and the other nodes compare it. */
import { agentVersion } from '../../os/program.ts';

export function run(): Promise<number> {
  process.stdout.write(`${agentVersion()}\n`);
  return Promise.resolve(0);
}
