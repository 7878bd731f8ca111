/** `ringmaster-agent greet`: tells another node what this agent can do. */
import { ownGreeting } from '../../node/peers/greeting.ts';
import { agentVersion } from '../../os/program.ts';

export function run(): Promise<number> {
  process.stdout.write(`${ownGreeting(agentVersion())}\n`);
  return Promise.resolve(0);
}
