/** A Windows of its own in a folder, by Wine, with Node and npm on its PATH. */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { command, ownEnvironment } from './npm-package-suite.ts';

/** Node 24 and newer abort at their start under Wine 8, where V8 cannot reserve its address space. */
export const NODE_FOR_WINE = '22.24.0';

/** Gives that Node the built-ins of Node 26, such as `Map.getOrInsert` and `DisposableStack`. */
const POLYFILLS = fileURLToPath(import.meta.resolve('core-js/stable/index.js'));

/** Wine shows the root of this machine as the drive Z. */
export const windowsPath = (path: string): string => `Z:${path.replaceAll('/', '\\')}`;

export interface WindowsProcess {
  readonly child: ChildProcess;
  readonly output: () => string;
}

export class Wine {
  readonly #home: string;
  readonly #node: string;
  readonly #env: NodeJS.ProcessEnv;

  /** `node`: the path of a node.exe. */
  constructor(home: string, node: string) {
    this.#home = home;
    this.#node = node;
    const bin = join(home, 'bin');
    mkdirSync(bin, { recursive: true });
    // npm is plain JavaScript, so that of this machine runs there too.
    const npm = realpathSync(execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim());
    writeFileSync(join(bin, 'npm.cmd'), `@"${windowsPath(node)}" "${windowsPath(npm)}" %*\r\n`);
    const setting = (name: string): string => execFileSync('npm', ['config', 'get', name], { encoding: 'utf8' }).trim();
    this.#env = {
      ...ownEnvironment(),
      HOME: home,
      DISPLAY: undefined,
      SSH_AUTH_SOCK: undefined,
      XDG_CONFIG_HOME: undefined,
      NODE_COMPILE_CACHE: undefined,
      // Unlike an argument, the variable also reaches the demo's thread.
      NODE_OPTIONS: `--require ${JSON.stringify(windowsPath(POLYFILLS))}`,
      WINEPREFIX: join(home, 'prefix'),
      WINEPATH: windowsPath(bin),
      WINEDEBUG: '-all',
      // Without Mono and Gecko, Wine would offer to download them. The others open a debugger and write menus.
      WINEDLLOVERRIDES: 'mscoree=;mshtml=;winedbg.exe=d;winemenubuilder.exe=d',
      npm_config_registry: setting('registry'),
      npm_config_cache: windowsPath(join(home, 'npm-cache')),
      npm_config_offline: 'true',
      npm_config_update_notifier: 'false',
    };
    execFileSync('wine', ['winecfg', '-v', 'win10'], { env: this.#env, stdio: 'ignore' });
  }

  /** Under Wine 8 npm cannot open its connections ("connect UNKNOWN"). So it works from a cache, which the npm of Linux fills. */
  async offerPackages(...specs: string[]): Promise<void> {
    await command(
      this.#home,
      'npm',
      'pack',
      '--dry-run',
      '--silent',
      '--cache',
      join(this.#home, 'npm-cache'),
      ...specs,
    );
  }

  /** Starts Node. Its output goes to a file, because Node cannot open a pipe of Linux there. */
  start(cwd: string, ...args: string[]): WindowsProcess {
    const file = join(this.#home, `output-${performance.now()}`);
    const log = openSync(file, 'a+');
    const child = spawn('wine', [this.#node, ...args], { cwd, env: this.#env, stdio: [log, log, log] });
    closeSync(log);
    return { child, output: () => readFileSync(file, 'utf8') };
  }

  /** Ends the programs of this Windows, and of no other. */
  close(): void {
    for (const option of ['-k', '-w']) spawnSync('wineserver', [option], { env: this.#env, timeout: 30_000 });
  }
}
