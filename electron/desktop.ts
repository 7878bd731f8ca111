/** Two things that the window takes from the user's desktop: its keychain, and the variables of the user's shell. */
import { delimiter } from 'node:path';
import type { SafeStorage } from 'electron';
import { ProgramError, runProgram } from '../agent/os/run-program.ts';
import type { Keychain } from './host/ssh/remembered-secrets.ts';

/**
 * Chromium begins a ciphertext with the tag of its key. On Linux, v11 is a key in the keyring and v12 one of the desktop's portal.
 * When neither answers, it takes v10, a key that stands in its source (posix_key_provider.cc), and Electron still reports that
 * encryption is available (electron_api_safe_storage.cc).
 */
const TAGS_OF_KEYRINGS = ['v11', 'v12'];
const TAG_OF_PUBLIC_KEY = 'v10';

export function systemKeychain(
  storage: Pick<SafeStorage, 'isAsyncEncryptionAvailable' | 'encryptStringAsync' | 'decryptStringAsync'>,
  platform: NodeJS.Platform,
): Keychain {
  const tagOf = (sealed: Buffer): string => sealed.toString('latin1', 0, 3);
  const isProtected = (sealed: Buffer): boolean => platform !== 'linux' || TAGS_OF_KEYRINGS.includes(tagOf(sealed));
  return {
    available: async () =>
      (await storage.isAsyncEncryptionAvailable()) && isProtected(await storage.encryptStringAsync('probe')),
    encrypt: async (text) => {
      const sealed = await storage.encryptStringAsync(text);
      if (!isProtected(sealed)) throw new Error('The system keychain is not available.');
      return sealed;
    },
    decrypt: async (sealed) => (await storage.decryptStringAsync(sealed)).result,
    isExposed: (sealed) => platform === 'linux' && tagOf(sealed) === TAG_OF_PUBLIC_KEY,
  };
}

/** The window waits for the shell, whose start files may be slow. */
const SHELL_ANSWERS_WITHIN_MS = 5000;
/** The start files may print anything before it. */
const MARK = 'ringmaster-environment';

/**
 * A start from Finder or from a desktop's menu has not run the start files of the user's shell. Their PATH leads to the programs of
 * a ProxyCommand, and their SSH_AUTH_SOCK to the agent that ssh(1) uses. Resolves to these two as a terminal has them, and to
 * nothing for a start from a terminal.
 */
export async function variablesOfShell(
  env: NodeJS.ProcessEnv,
  platform: NodeJS.Platform,
): Promise<Record<string, string>> {
  const shell = env['SHELL'] ?? (platform === 'darwin' ? '/bin/zsh' : '');
  // A desktop that was started on a console passes on the TERM of that.
  const isFromTerminal = !['', 'dumb', 'linux'].includes(env['TERM'] ?? '');
  if (platform === 'win32' || shell === '' || isFromTerminal) return {};
  // csh takes -l only as its single option.
  const args = [...(shell.endsWith('csh') ? [] : ['-l']), '-i', '-c', `echo; echo ${MARK}; /usr/bin/env`];
  const options = { timeoutMs: SHELL_ANSWERS_WITHIN_MS, inheritsEnv: true, detached: true };
  // A program that the start files leave running keeps the output open after the answer.
  const printed = await runProgram(shell, args, options).catch((error: unknown) =>
    error instanceof ProgramError ? error.stdout : '',
  );
  const variables = printed.split(`\n${MARK}\n`)[1] ?? '';
  const [path, agent] = ['PATH', 'SSH_AUTH_SOCK'].map((name) => new RegExp(`^${name}=(.+)$`, 'm').exec(variables)?.[1]);
  const folders = [path, env['PATH']].flatMap((list) => list?.split(delimiter) ?? []);
  return {
    ...(path !== undefined && { PATH: [...new Set(folders)].join(delimiter) }),
    ...(agent !== undefined && { SSH_AUTH_SOCK: agent }),
  };
}
