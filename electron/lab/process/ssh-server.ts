/** The SSH server of a rootless node. Runs commands in the node's environment. */
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import type { Readable } from 'node:stream';
import ssh2 from 'ssh2';
import type { Connection, ParsedKey, PublicKeyAuthContext, ServerChannel, Session, WindowChangeInfo } from 'ssh2';
import { quote } from '../../../agent/core/shell-word.ts';
import { withinOr } from '../../../agent/os/wait.ts';

interface NodeServerOptions {
  readonly address: string;
  readonly port: number;
  /** Private host key, OpenSSH format. */
  readonly hostKey: string;
  /** The one public key that may log in, as a line of authorized_keys. */
  readonly authorizedKey: string;
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
}

/**
 * Resolves when it listens, to the function that stops it; rejects when the port is taken. Accepts any user name.
 */
export function serveNode(options: NodeServerOptions): Promise<() => void> {
  const authorized = ssh2.utils.parseKey(options.authorizedKey);
  if (authorized instanceof Error) return Promise.reject(authorized);
  const server = new ssh2.Server({ hostKeys: [options.hostKey], ident: 'RingmasterLab' }, (client) =>
    serveClient(client, authorized, options),
  );
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(options.port, options.address, () => resolve(() => server.close()));
  });
}

function serveClient(client: Connection, authorized: ParsedKey, options: NodeServerOptions): void {
  client.on('error', () => client.end());
  client.on('authentication', (context) => {
    if (context.method === 'publickey' && mayEnter(context, authorized)) context.accept();
    else context.reject(['publickey']);
  });
  client.on('ready', () => {
    client.on('session', (accept) => serveSession(accept(), options));
  });
}

function mayEnter(context: PublicKeyAuthContext, authorized: ParsedKey): boolean {
  const same = context.key.algo === authorized.type && context.key.data.equals(Buffer.from(authorized.getPublicSSH()));
  if (!same) return false;
  // Without a signature the client only asks whether this key is acceptable.
  if (context.signature === undefined || context.blob === undefined) return true;
  return authorized.verify(context.blob, context.signature, context.hashAlgo) === true;
}

function serveSession(session: Session, server: NodeServerOptions): void {
  let options = server;
  // Debian's sshd accepts these variables too (`AcceptEnv LANG LC_*`).
  session.on('env', (accept, _reject, { key, val }) => {
    if (/^(LANG|LC_[A-Z]+)$/.test(key)) options = { ...options, env: { ...options.env, [key]: val } };
    accept?.();
  });
  session.on('exec', (accept, _reject, { command }) => serveCommand(accept(), ['-c', command], options));
  let size: WindowChangeInfo | null = null;
  let resize: (size: WindowChangeInfo) => void = () => undefined;
  session.on('pty', (accept, reject, info) => {
    if (!existsSync(SCRIPT)) return void reject?.();
    size = info;
    accept?.();
  });
  session.on('window-change', (accept, _reject, info) => {
    resize(info);
    accept?.();
  });
  session.on('shell', (accept) => {
    if (size === null) serveCommand(accept(), ['-l'], options);
    else resize = serveTerminal(accept(), size, options);
  });
}

/** script(1) of util-linux makes terminals. Node.js has none without native code. */
const SCRIPT = '/usr/bin/script';

/** Runs a shell on a terminal. Returns the function that resizes it. */
function serveTerminal(
  channel: ServerChannel,
  { rows, cols }: WindowChangeInfo,
  options: NodeServerOptions,
): (size: WindowChangeInfo) => void {
  const prompt = `${options.env['RINGMASTER_HOSTNAME'] ?? 'node'}:\\w\\$ `;
  const shell = `tty >&3; exec 3>&-; stty rows ${quote(`${rows}`)} cols ${quote(`${cols}`)}; exec env PS1=${quote(prompt)} bash --norc`;
  const child = spawn(SCRIPT, ['-qfec', shell, '/dev/null'], {
    env: { ...options.env, TERM: 'xterm-256color' },
    cwd: options.cwd,
    detached: true,
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
  });
  connect(child, channel);
  // Without its master the kernel hangs the terminal up, as with sshd. script(1) itself ignores a hang-up.
  channel.on('close', () => child.kill('SIGKILL'));
  let terminal: string | null = null;
  (child.stdio[3] as Readable).on('data', (path: Buffer) => (terminal = String(path).trim()));
  return (size) => {
    if (terminal === null) return;
    spawn('stty', ['-F', terminal, 'rows', String(size.rows), 'cols', String(size.cols)], { stdio: 'ignore' }).on(
      'error',
      () => undefined,
    );
  };
}

function serveCommand(channel: ServerChannel, args: readonly string[], options: NodeServerOptions): void {
  connect(spawn('/bin/sh', args, { env: options.env, cwd: options.cwd, stdio: 'pipe', detached: true }), channel);
}

/** Connects the streams of a process to the client, and reports its end. */
function connect(child: ChildProcess, channel: ServerChannel): void {
  const { stdin, stdout, stderr } = child;
  if (stdin === null || stdout === null || stderr === null)
    throw new Error('internal error: the process has no standard I/O pipes.');
  channel.on('error', () => channel.close());
  for (const stream of [stdin, stdout, stderr]) stream.on('error', () => undefined);
  child.on('error', () => {
    channel.stderr.write('the command could not be started\n');
    finish(channel, 127, null);
  });
  channel.pipe(stdin);
  stdout.pipe(channel, { end: false });
  stderr.pipe(channel.stderr, { end: false });
  let closed = false;
  channel.on('close', () => {
    closed = true;
    // As with sshd, remaining processes get closed pipes.
    stdin.destroy();
    stdout.destroy();
    stderr.destroy();
  });
  // Background processes may keep the pipes open after the command has ended.
  child.on('exit', (code, signal) => {
    void drained(child).then(() => {
      if (!closed) finish(channel, code, signal);
    });
  });
}

/** Waits for the remaining output, for at most 500 ms. */
async function drained(child: ChildProcess): Promise<void> {
  const ended = (['stdout', 'stderr'] as const).map(
    (name) =>
      new Promise<void>((resolve) => {
        const stream = child[name];
        if (stream === null || stream.readableEnded || stream.destroyed) resolve();
        else stream.once('close', () => resolve());
      }),
  );
  await withinOr(Promise.all(ended), 500, undefined);
}

function finish(channel: ServerChannel, code: number | null, signal: NodeJS.Signals | null): void {
  if (signal !== null && constants.signals[signal] !== undefined) channel.exit(signal.replace('SIG', ''), false, '');
  else channel.exit(code ?? 1);
  channel.end();
}
