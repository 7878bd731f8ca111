/** Asks `ssh -G` for the SSH settings of a host, as OpenSSH reads them. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import pLimit from 'p-limit';
import { ProgramError, runProgram, stderrOf } from '../../../agent/os/run-program.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { type ConfigFile, stateOf } from './config-file.ts';
import { systemKnownHosts } from './known-hosts.ts';
import { ownAccount, resolvedTarget, type ResolvedTarget, type Settings, type SshTarget } from './target.ts';
import { readUserConfig, settingsFor, userConfigFile } from './user-config.ts';

/**
 * Limits the question, because a `Match exec` runs a command of the user, and names may be looked up in the network.
 */
const ANSWERS_WITHIN_MS = 10_000;
/** Limits the processes, because the app may ask for hundreds of hosts when it starts. */
const limit = pLimit(4);

const systemConfigFile = (): string =>
  process.platform === 'win32' ? join(process.env['ProgramData'] ?? '', 'ssh', 'ssh_config') : '/etc/ssh/ssh_config';

interface Known {
  /** The state of the files, and the home folder, for which ssh gave its answers. */
  readonly state: string;
  readonly config: ConfigFile;
  /** ssh may answer differently the next time although no file has changed, so the answer is not kept. */
  readonly dependsOnSurroundings: boolean;
  readonly answers: Map<string, Promise<Settings>>;
}
let known: Known | null = null;

/** Resolves the settings of a host, or says why they cannot be read. */
export async function resolveWithSsh(target: SshTarget, defaultUser: string): Promise<ResolvedTarget | string> {
  const { config, dependsOnSurroundings, answers } = knownNow();
  const key = JSON.stringify([target.address, target.port, target.user]);
  let settings: Settings;
  try {
    settings = await answers.getOrInsertComputed(key, () => limit(askSsh, target));
    if (dependsOnSurroundings) answers.delete(key);
  } catch (error) {
    answers.delete(key);
    if (!(error instanceof ProgramError && error.kind === 'missing'))
      return `ssh cannot read the SSH settings. Output of ssh: ${(stderrOf(error) || messageOf(error)).split('\n')[0] ?? ''}`;
    if (config.sections.length > 0)
      return 'This computer has SSH settings, but no ssh program to read them. Install the OpenSSH client.';
    settings = new Map([['userknownhostsfile', systemKnownHosts()]]);
  }
  // ssh does not tell whether the account's own name is configured.
  const isOwnName = settings.get('user')?.[0] === ownAccount().username;
  if (!isOwnName) return resolvedTarget(target, settings, defaultUser);
  const user = settingsFor(target, config).get('user') ?? [defaultUser];
  return resolvedTarget(target, new Map([...settings, ['user', user]]), defaultUser);
}

function knownNow(): Known {
  const configs = [readUserConfig(), readUserConfig(systemConfigFile())];
  const files = configs.flatMap((one) => one.files);
  const state = `${homedir()} ${stateOf(files)}`;
  if (known?.state !== state) {
    const sections = configs.flatMap((one) => one.sections);
    const dependsOnSurroundings = sections.some(
      ({ conditions, settings }) =>
        conditions.some(({ keyword, values }) => keyword === 'match' && /exec|localnetwork/i.test(values.join(' '))) ||
        settings.some(([keyword]) => keyword === 'canonicalizehostname'),
    );
    known = { state, config: { sections, files }, dependsOnSurroundings, answers: new Map() };
  }
  return known;
}

async function askSsh({ address, port, user }: SshTarget): Promise<Settings> {
  const entered = [...(user === '' ? [] : ['-l', user]), ...(port === 22 ? [] : ['-p', String(port)])];
  const args = ['-G', ...ownHome(), ...entered, '--', address];
  return parseSettings(await runProgram('ssh', args, { timeoutMs: ANSWERS_WITHIN_MS, inheritsEnv: true }));
}

/** ssh takes the home folder from the password database. This app, like most programs, takes it from HOME. */
const isElsewhere = (): boolean => process.platform !== 'win32' && resolve(homedir()) !== resolve(ownAccount().homedir);
const ownHome = (): string[] => (isElsewhere() ? ['-F', existsSync(userConfigFile()) ? userConfigFile() : 'none'] : []);

/** Each line is a name and its value. */
export function parseSettings(output: string): Settings {
  const settings = new Map<string, readonly string[]>();
  for (const line of output.split(/\r?\n/)) {
    const [, name, value] = /^(\w+) (.+)$/.exec(line) ?? [];
    if (name === undefined || value === undefined) continue;
    settings.set(name, [...(settings.get(name) ?? []), ...(PATHS.has(name) ? pathsOf(value) : [value])]);
  }
  return settings;
}

/** ssh prints these with `~` already replaced. */
const PATHS = new Set(['userknownhostsfile', 'globalknownhostsfile', 'identityagent']);

/** Splits a line with several files. They have no quotation marks, so each begins where a whole path begins. */
function pathsOf(value: string): string[] {
  const home = `${ownAccount().homedir}/`;
  return value.split(/ (?=[/~]|[A-Za-z]:[\\/]|__PROGRAMDATA__)/).map((path) => {
    if (isElsewhere() && path.startsWith(home)) return join(homedir(), path.slice(home.length));
    // ssh for Windows writes this for the folder of all users.
    return path.replace('__PROGRAMDATA__', () => process.env['ProgramData'] ?? '');
  });
}
