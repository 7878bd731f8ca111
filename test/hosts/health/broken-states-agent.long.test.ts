/** What the app says about generated broken states of our agent, and whether its repair loses an acknowledged file. */
import { join } from 'node:path';
import { createAgentRunner } from '../../broken-states/agent/run-state.ts';
import { describeBrokenStates } from '../../broken-states/suite.ts';
import { openAgentStatesTarget } from './agent-states-target.ts';

const wanted = process.env['BROKEN_STATES_ENGINE'] ?? '';
const engines = (['bundled', 'corosync'] as const).filter((engine) => wanted === '' || wanted === engine);
if (engines.length === 0) throw new Error(`BROKEN_STATES_ENGINE is "${wanted}", and must be bundled or corosync.`);

for (const type of engines.map((engine) => `agent-${engine}` as const))
  describeBrokenStates(type, async (directory) =>
    createAgentRunner(await openAgentStatesTarget(type), directory && join(directory, type)),
  );
