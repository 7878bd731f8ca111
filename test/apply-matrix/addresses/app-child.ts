/** The app's back end as a process of its own, which app-process.ts calls and kills. */
import { messageOf } from '../../../agent/core/result.ts';
import { HostApp } from '../../../electron/host/app.ts';

const [settingsDirectory = '', knownHostsFile = '', bundleDirectory = ''] = process.argv.slice(2);
const app = new HostApp({ settingsDirectory, knownHostsFile, bundleDirectory, lab: null, shell: 'browser' });

const calls: Record<string, (...args: never[]) => unknown> = { ...app.api, snapshot: () => app.snapshot() };

process.on('message', ({ args, id, name }: { id: number; name: string; args: never[] }) => {
  (async () => calls[name]?.(...args))().then(
    (value) => process.send?.({ id, value }),
    (error: unknown) => process.send?.({ id, error: messageOf(error) }),
  );
});
process.on('disconnect', () => process.exit());
