/** The back end process of `npm run dev`: the app with its demo. It opens no port; its parent forwards the messages of the pages. */
import { HostApp } from '../../electron/host/app.ts';
import { settingsIn } from '../../electron/host/settings-folder.ts';
import { agentDirectory, buildAgentBundle } from '../agent-bundle.ts';
import { buildDemo } from '../demo.ts';
import type { FromBackend, ToBackend } from './backend-messages.ts';

// The parent may be killed without a chance to stop this process.
process.on('disconnect', () => process.exit(0));
if (!process.connected) process.exit(0);

const [settingsDirectory] = process.argv.slice(2);
if (settingsDirectory === undefined) throw new Error('Start this program with "npm run dev".');

const app = new HostApp({
  ...settingsIn(settingsDirectory),
  lab: null,
  bundleDirectory: agentDirectory,
  fetchRuntime: (arch) => buildAgentBundle([arch]),
  demoDirectory: await buildDemo(),
  shell: 'browser',
});
await app.api.startDemo();

const send = (message: FromBackend): void => void process.send?.(message, () => undefined);
const receivers = new Map<number, (line: string) => void>();
const disconnectors = new Map<number, () => void>();

// Node keeps the messages that arrive before this listener exists.
process.on('message', (message: ToBackend) => {
  const { page } = message;
  switch (message.kind) {
    case 'open':
      disconnectors.set(
        page,
        app.connectRenderer({
          post: (line) => send({ kind: 'line', page, line }),
          on: (receive) => void receivers.set(page, receive),
        }),
      );
      break;
    case 'line':
      receivers.get(page)?.(message.line);
      break;
    case 'close':
      disconnectors.get(page)?.();
      disconnectors.delete(page);
      receivers.delete(page);
  }
});
send({ kind: 'ready' });
