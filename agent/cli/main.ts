/** The entry point of the agent in a checkout, in the npm package and in the demo. An installed agent starts with installed-main.ts. */
import { runCommand } from './run-command.ts';

await runCommand();
