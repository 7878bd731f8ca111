/** `npm run test:servers`: plays stories on servers with their own kernel. README.md beside this file has the manual. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { messageOf } from '../../agent/core/result.ts';
import { project } from '../../build/project.ts';
import { withLock } from '../../electron/lab/lock.ts';
import { prepareImage } from './image.ts';
import { SCRIPT, SCRIPT_ENV, Server, servers } from './servers.ts';

/** A story may take 20 minutes on two quiet cores. After these it counts as hung. */
const MOST_MINUTES = 30;
const STORIES = globSync('*.story.ts', { cwd: import.meta.dirname })
  .map((file) => basename(file, '.story.ts'))
  .toSorted();

const USAGE = `usage: npm run test:servers -- [--keep] [STORY...]

  STORY   ${STORIES.join(', ')}; all when none is named
  --keep  leave the servers of the last story running, or of the first that fails`;

function refuse(why: string): never {
  console.error(`${why}\n\n${USAGE}`);
  process.exit(2);
}

/** A server that is off or cut off leaves only its console. */
async function saveLogs(story: string): Promise<string> {
  const folder = join(project, 'artefacts', 'servers', story);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const running = [...(await servers('status')).matchAll(/^m(\d)/gm)].map(([, number]) => new Server(Number(number)));
  await Promise.all(
    running.map(async (server) => {
      writeFileSync(join(folder, `${server.name}-console.txt`), server.console());
      const { code, stdout } = await server.attempt('timeout 60 journalctl -o short-iso-precise');
      if (code === 0) writeFileSync(join(folder, `${server.name}.log`), stdout);
    }),
  );
  return folder;
}

async function play(story: string): Promise<{ hasPassed: boolean; line: string }> {
  await servers('down');
  console.log(`\n${story}`);
  const begun = Date.now();
  const file = join(import.meta.dirname, `${story}.story.ts`);
  const child = spawn(process.execPath, ['--test-reporter=spec', file], {
    stdio: 'inherit',
    timeout: MOST_MINUTES * 60_000,
    killSignal: 'SIGKILL',
  });
  const end = (): void => void child.kill('SIGKILL');
  process.once('exit', end);
  const [code] = (await once(child, 'exit')) as [number | null];
  process.off('exit', end);
  const minutes = ((Date.now() - begun) / 60_000).toFixed(1);
  const verdict = code === 0 ? 'passed in' : code === null ? 'was ENDED after' : 'FAILED after';
  return { hasPassed: code === 0, line: `${story} ${verdict} ${minutes} min. Logs: ${await saveLogs(story)}` };
}

const words = process.argv.slice(2);
if (words.includes('--help')) {
  console.log(USAGE);
  process.exit(0);
}
const keeps = words.includes('--keep');
const named = words.filter((word) => word !== '--keep');
const unknown = named.filter((word) => !STORIES.includes(word));
if (unknown.length > 0) refuse(`There is no story or option ${unknown.join(', ')}.`);
if (process.platform !== 'linux' || process.arch !== 'x64' || process.getuid?.() !== 0)
  refuse('The servers need root on Debian for x64.');

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => process.exit(130));
const waiting = (holder: string): void => console.log(`Waiting for ${holder}`);
// All servers of this machine share one network namespace.
await withLock('servers', 'plays stories on the servers', waiting, async () => {
  const down = (): void => void spawnSync(SCRIPT, ['down'], { env: SCRIPT_ENV, stdio: 'inherit' });
  if (!keeps) process.once('exit', down);
  const lines: string[] = [];
  try {
    down();
    await prepareImage();
    for (const story of named.length > 0 ? named : STORIES) {
      const { hasPassed, line } = await play(story);
      lines.push(line);
      if (!hasPassed) process.exitCode = 1;
      if (!hasPassed && keeps) break;
    }
  } catch (error) {
    lines.push(`The servers could not be set up: ${messageOf(error)}`);
    process.exitCode = 2;
  }
  if (keeps) lines.push(`The servers still run. To end them: MACHINES_DIR=${SCRIPT_ENV.MACHINES_DIR} ${SCRIPT} down`);
  else down();
  process.off('exit', down);
  console.log(`\n${lines.join('\n')}`);
});
