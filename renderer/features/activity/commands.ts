/** Saves the command log as a text file. */
import type { CommandQuery } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { saveFile } from '../../shared/ui/save-file.ts';

export const exportCommands = (query: CommandQuery): Promise<boolean> =>
  useToasts().attempt('Could not export the commands', async () => {
    const text = await backend.exportCommandLog(query);
    saveFile(
      `ringmaster-commands-${new Date().toISOString().slice(0, 10)}.txt`,
      new Blob([text], { type: 'text/plain' }),
    );
  });
