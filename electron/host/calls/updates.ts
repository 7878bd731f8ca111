/** The calls about the packages of a host. They run the same scripts over SSH on every host, so they need no agent and no driver. */
import * as z from 'zod';
import { withinOr } from '../../../agent/os/wait.ts';
import type { Result } from '../../../agent/core/result.ts';
import { readRefresh, REFRESH_SCRIPT } from '../../../agent/core/updates/refresh.ts';
import { LOOK_SCRIPT, readSoftware } from '../../../agent/core/updates/software.ts';
import { readUpgrade, stateScript } from '../../../agent/core/updates/upgrade.ts';
import { sanitized } from '../agent/received.ts';
import type { CallContext, Calls } from './call.ts';
import { id } from './schemas.ts';

/** The scripts limit their own commands. These times are for a host that hangs as a whole. Milliseconds. */
const LOOK_MS = 90_000;
const REFRESH_MS = 600_000;

async function ask<Value>(
  { fleet }: CallContext,
  hostId: string,
  script: string,
  read: (stdout: string) => Result<Value, string>,
  limitMs: number,
): Promise<Value> {
  const view = fleet.hosts().find((one) => one.id === hostId);
  if (view?.simulated === true) throw new Error('A simulated machine has no packages.');
  const { ssh } = fleet.host(hostId);
  if (ssh === null) throw new Error('The host is not connected.');
  const ran = await withinOr(ssh.exec(script), limitMs, null);
  if (ran === null) throw new Error(`The host did not respond within ${limitMs / 1000} s.`);
  const answer = sanitized(read(ran.stdout));
  if (!answer.ok) throw new Error(answer.error);
  return answer.value;
}

export const updateCalls = {
  nodeSoftware: {
    input: z.tuple([id]),
    permission: 'always',
    run: (context, hostId) => ask(context, hostId, LOOK_SCRIPT, readSoftware, LOOK_MS),
  },
  refreshPackageLists: {
    input: z.tuple([id]),
    permission: 'refresh-packages',
    run: (context, hostId) => ask(context, hostId, REFRESH_SCRIPT, readRefresh, REFRESH_MS),
  },
  updateOutput: {
    input: z.tuple([id, id, z.int().min(0)]),
    permission: 'always',
    run: (context, hostId, update, fromLine) =>
      ask(context, hostId, stateScript(update, fromLine), readUpgrade, LOOK_MS),
  },
} satisfies Partial<Calls>;
