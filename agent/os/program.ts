/** The path and the version of this program. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The file that Node runs: agent.mjs of an installed version, or cli/main.ts in a checkout. */
const programFile = (): string => realpathSync(process.argv[1] ?? '');

/** The folder of the installed version. */
export const programFolder = (): string => dirname(programFile());

/** Is it the Debian package ringmaster-agent (build/agent-package.ts)? That owns the programs, the units and the commands. */
export const isPackaged = (): boolean => programFolder().startsWith('/usr/lib/ringmaster/');

/** The command line that runs another command of this program. An installed version has a launcher, which knows Node's options for it. */
export function ownCommand(...args: string[]): string[] {
  const launcher = join(programFolder(), 'ringmaster-agent');
  return existsSync(launcher) ? [launcher, ...args] : [process.execPath, ...process.execArgv, programFile(), ...args];
}

let known: string | null = null;

/** The version of package.json and eight hexadecimal digits, such as `0.2.0-9c1eee81`; `source` when run from a checkout. */
export function agentVersion(): string {
  known ??= readVersion();
  return known;
}

/** The version for people. A checkout names the release that it belongs to: `0.2.0-source`. */
export function shownVersion(): string {
  const packageFile = join(programFolder(), '..', '..', 'package.json');
  if (agentVersion() !== 'source' || !existsSync(packageFile)) return agentVersion();
  return `${(JSON.parse(readFileSync(packageFile, 'utf8')) as { version: string }).version}-source`;
}

function readVersion(): string {
  try {
    const manifest = JSON.parse(readFileSync(join(programFolder(), 'manifest.json'), 'utf8')) as { version?: unknown };
    return typeof manifest.version === 'string' ? manifest.version : 'source';
  } catch {
    return 'source';
  }
}
