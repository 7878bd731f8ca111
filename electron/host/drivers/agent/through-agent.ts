/** Hands one request about a guest to the agent of its node. */
import type { GuestRequest } from '../../api.ts';
import type { Running } from '../../operations.ts';
import type { DriverContext } from '../driver.ts';
import { agentOn } from './members.ts';

/** Resolves to the agent's notes. `part`: keeps the steps of this guest apart from those of others. */
export async function throughAgent(
  { fleet }: DriverContext,
  { id, signal, step }: Running,
  hostId: string,
  part: string,
  request: GuestRequest,
): Promise<readonly string[]> {
  const agent = agentOn(fleet, hostId);
  const operation = `${id}.${part}`;
  const cancel = (): void => void agent.cancel(operation).catch(() => undefined);
  signal.addEventListener('abort', cancel);
  try {
    const notes = await agent.changeGuest(operation, request);
    const shown = {
      id: `${part}-notes`,
      title: 'Notes',
      command: null,
      where: fleet.host(hostId).entry.name,
      hostId,
    };
    // The steps of a start show these notes already.
    if (notes.length > 0 && request.kind !== 'start') step({ ...shown, state: 'done', output: notes });
    return notes;
  } finally {
    signal.removeEventListener('abort', cancel);
  }
}
