/**
 * `npm run bench -- first-picture`: seconds from `npm start` to a painted page with content and to a ready lab, in a fresh clone of the last commit
 * with installed packages: nothing is built or compiled yet. Then once more, and without a lab.
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import { openPage, project } from '../e2e/app.ts';

const READY_MS = 600_000;

const RUNS: readonly (readonly [name: string, ...options: string[]])[] = [
  ['a fresh clone', '--lab'],
  ['the second start'],
  ['without a lab', '--no-lab'],
  ['the start after that'],
];

export async function benchFirstPicture(): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-first-picture-'));
  const clone = join(home, 'clone');
  spawnSync('git', ['clone', '--quiet', '--shared', project, clone], { stdio: 'inherit' });
  symlinkSync(join(project, 'node_modules'), join(clone, 'node_modules'));
  // The browser of most people runs already.
  const view = await openPage('about:blank');
  try {
    for (const [name, ...options] of RUNS) {
      const begun = performance.now();
      const seconds = (): string => `${((performance.now() - begun) / 1000).toFixed(1).padStart(5)} s`;
      const start = spawn('npm', ['start', '--', '--browser', '--no-open', '--dir', join(home, 'lab'), ...options], {
        cwd: clone,
        env: { ...process.env, XDG_CONFIG_HOME: join(home, 'settings'), NODE_COMPILE_CACHE: join(home, 'compiled') },
        stdio: ['pipe', 'pipe', 'inherit'],
        detached: true,
      });
      const ended = new Promise((resolve) => start.once('exit', resolve));
      try {
        let printed = '';
        let ready = '';
        const address = await new Promise<string>((resolve, reject) => {
          start.stdout.setEncoding('utf8').on('data', (text: string) => {
            printed += text;
            if (ready === '' && printed.includes('The lab is ready.')) ready = seconds();
            const found = /http:\/\/127\.0\.0\.1:\d+\/\?token=\S+/.exec(printed)?.[0];
            if (found !== undefined) resolve(found);
          });
          void ended.then(() => reject(new Error(`npm start ended:\n${printed}`)));
        });
        const served = seconds();
        await view.page.goto(address);
        await view.page.locator('main h2, main [data-testid="ring"]').first().waitFor();
        await view.page.evaluate('new Promise((done) => requestAnimationFrame(() => setTimeout(done)))');
        const painted = seconds();
        const hasLab = !printed.includes('without a lab');
        if (hasLab && !(await until(() => ready !== '' || start.exitCode !== null, READY_MS, 100)))
          throw new Error(`the lab is not ready:\n${printed}`);
        const lab = hasLab ? `lab ready ${ready || 'never'}` : 'no lab';
        console.log(`  ${name.padEnd(22)} address ${served}   picture ${painted}   ${lab}`);
      } finally {
        if (start.pid !== undefined && start.exitCode === null) process.kill(-start.pid, 'SIGINT');
        await ended;
      }
    }
  } finally {
    await view.close();
    rmSync(home, { recursive: true, force: true });
  }
}
