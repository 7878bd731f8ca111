/** Hands one request about a guest to the agent of its node. */
import type { GuestRequest } from '../../api.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { Running } from '../../operations.ts';
import type { DriverContext } from '../driver.ts';
import { agentOn } from './members.ts';

/** The agents of release 4ab355c8 know these. They do nothing for any other kind, and report success. */
const FIRST_KINDS = ['start', 'shut-down', 'stop', 'move', 'change', 'back-up', 'destroy', 'create', 'restore'];

export const needsNewerAgent = ({ kind }: Pick<GuestRequest, 'kind'>): boolean => !FIRST_KINDS.includes(kind);

/** An agent that has the call `guestDetails` knows the later kinds, and refuses those that it does not know. */
export function refuseOlderAgent({ client, entry }: Pick<RemoteHost, 'client' | 'entry'>): void {
  if (client?.can('guestDetails') === false)
    throw new Error(
      `The agent on ${entry.name} is too old to support snapshots, templates, clones, cloud-init and disk resizing. Nothing was changed. Upgrade the agent.`,
    );
}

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
