/** Saves the command log as a text file. */
import type { CommandQuery } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { useToasts } from '../stores/toasts.ts';
import { saveFile } from '../ui/save-file.ts';

export const exportCommands = (query: CommandQuery): Promise<boolean> =>
  useToasts().attempt('Could not export the commands', async () => {
    const text = await backend.exportCommandLog(query);
    saveFile(
      `ringmaster-commands-${new Date().toISOString().slice(0, 10)}.txt`,
      new Blob([text], { type: 'text/plain' }),
    );
  });
