/** The fence agent of a lab's nodes. It knows no address: it can only leave requests for the power switch of its own lab. */
import { readScript } from '../../../agent/os/read-script.ts';
import { withValues } from '../../../agent/core/shell-word.ts';

/** A node sees the folder that it shares with the other nodes here. */
export const EQUIPMENT_IN_NODE = '/run/lab';
/** The folder of requests and answers, below that one. */
export const REQUESTS = 'power';

const SCRIPT = withValues(readScript('fence-agent.sh', import.meta.url), {
  requests: `${EQUIPMENT_IN_NODE}/${REQUESTS}`,
});
export const FENCE_AGENT = `#!/bin/sh\n${SCRIPT}\n`;
