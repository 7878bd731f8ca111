/** Asks `ssh -G` for the SSH settings of a host, as OpenSSH reads them. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { ProgramError, runProgram, stderrOf } from '../../../agent/os/run-program.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { type ConfigFile, stateOf } from './config-file.ts';
import { systemKnownHosts } from './known-hosts.ts';
import { ownAccount, resolvedTarget, type ResolvedTarget, type Settings, type SshTarget } from './target.ts';
import { readUserConfig, resolveTarget, settingsFor, userConfigFile } from './user-config.ts';

/** The settings, or why there are none. */
type SettingsOrReason = Settings | string;

/**
 * Limits the question, because a `Match exec` runs a command of the user, and names may be looked up in the network.
 */
const ANSWERS_WITHIN_MS = 10_000;
/** Limits the processes, because the app may ask for hundreds of hosts when it starts. */
const MAX_AT_ONCE = 4;

const systemConfigFile = (): string =>
  process.platform === 'win32' ? join(process.env['ProgramData'] ?? '', 'ssh', 'ssh_config') : '/etc/ssh/ssh_config';

interface Known {
  /** The state of the files, and the home folder, for which ssh gave its answers. */
  readonly state: string;
  readonly config: ConfigFile;
  /** ssh may answer differently the next time although no file has changed, so the answer is not kept. */
  readonly dependsOnSurroundings: boolean;
  readonly answers: Map<string, Promise<SettingsOrReason>>;
}
let known: Known | null = null;

/**
 * Resolves the settings of a host. The app's own reader takes over when there is no ssh program, or when ssh refuses the
 * configuration; `notes` then say so.
 */
export async function resolveWithSsh(target: SshTarget, defaultUser: string): Promise<ResolvedTarget | string> {
  const { config, dependsOnSurroundings, answers } = knownNow();
  const key = JSON.stringify([target.address, target.port, target.user]);
  const asked = answers.get(key) ?? ask(target);
  answers.set(key, asked);
  const settings = await asked;
  if (typeof settings === 'string' || dependsOnSurroundings) answers.delete(key);
  if (typeof settings === 'string') {
    const found = resolveTarget(target, config, defaultUser, settings);
    if (typeof found === 'string' || found.knownHostsFiles.length > 0) return found;
    return { ...found, knownHostsFiles: systemKnownHosts() };
  }
  // ssh does not tell whether the account's own name is configured.
  const isOwnName = settings.get('user')?.[0] === ownAccount().username;
  if (!isOwnName) return resolvedTarget(target, settings, defaultUser);
  const user = settingsFor(target, config).settings.get('user') ?? [defaultUser];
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

const waiting: (() => void)[] = [];
let running = 0;

async function ask(target: SshTarget): Promise<SettingsOrReason> {
  if (running === MAX_AT_ONCE) await new Promise<void>((resolve) => waiting.push(resolve));
  else running += 1;
  try {
    return await run(target);
  } finally {
    const next = waiting.shift();
    if (next === undefined) running -= 1;
    else next();
  }
}

async function run({ address, port, user }: SshTarget): Promise<SettingsOrReason> {
  const entered = [...(user === '' ? [] : ['-l', user]), ...(port === 22 ? [] : ['-p', String(port)])];
  const args = ['-G', ...ownHome(), ...entered, '--', address];
  try {
    return parseSettings(await runProgram('ssh', args, { timeoutMs: ANSWERS_WITHIN_MS, inheritsEnv: true }));
  } catch (error) {
    if (error instanceof ProgramError && error.kind === 'missing')
      return 'This machine has no ssh program, so the app reads ~/.ssh/config itself.';
    return `ssh cannot read the SSH settings, so the app reads ~/.ssh/config itself. Output of ssh: ${(stderrOf(error) || messageOf(error)).split('\n')[0] ?? ''}`;
  }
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
