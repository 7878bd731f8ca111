import { errnoOf } from '../../../agent/core/tree/file-calls.ts';
import { backend } from '../../shared/connection/backend.ts';

/** The contents of a file in /etc/pve in base64, or null when it does not exist. */
export async function readPresent(hostId: string, path: string): Promise<string | null> {
  try {
    return await backend.readFile(hostId, path);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return null;
    throw error;
  }
}
