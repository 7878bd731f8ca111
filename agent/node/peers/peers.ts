/**
 * The one way to run something on another node: SSH as root, over any link that works. The nodes trust each other's keys (../ssh/).
 *
 * The other side first says that it is there, and begins its work only when this side has answered. So a link that fails before that
 * has done nothing, and the next one can be tried without running anything twice.
 */
import { randomUUID } from 'node:crypto';
import type { Readable } from 'node:stream';
import { VersionMismatch } from '../../core/agent-version.ts';
import { createBirpc } from 'birpc';
import { isInNetwork } from '../../core/conf/datacenter.ts';
import { withoutFullStop } from '../../core/typography.ts';
import { mustSucceed, startBound } from '../../os/bound-program.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';
import { jsonLines } from '../../os/json-lines.ts';
import { agentVersion } from '../../os/program.ts';
import { DISK_JOB_MS, outputOf, type Ran, type Started } from '../../os/run-program.ts';
import { hintAtBan } from '../../os/ssh-ban.ts';
import { forAnyShell } from '../../os/sudo.ts';
import { until, withinOr } from '../../os/wait.ts';
import { Cancelled } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { quoteAll } from '../../core/shell-word.ts';
import type { Node } from '../node.ts';
import { model, parse, remembered } from '../../core/conf/index.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { findIncompatible, GREETING_SCRIPT, readGreeting, type PeerCommand } from './greeting.ts';

export interface ReachOptions {
  /** For the whole connection; a minute unless it is given. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** Tries these addresses in place of the node's links. */
  readonly through?: readonly string[] | undefined;
  /** Sockets of this node that lead to sockets of the other one. */
  readonly forwards?: ReadonlyMap<string, string> | undefined;
}

export interface RunOptions extends ReachOptions {
  readonly input?: string | Uint8Array | undefined;
}

/** A command of the agent, and its arguments. */
export type AgentCommand = readonly [PeerCommand, ...string[]];

/** A command of another agent that answers calls. */
export interface Connection<Calls> {
  readonly node: string;
  readonly address: string;
  readonly calls: Calls;
  /** Resolves with the reason when the connection is lost. */
  readonly lost: Promise<Error>;
  close(): void;
}

/** No address of the node has let this one in. */
export class Unreachable extends Error {
  /** What ssh has said at each address. */
  readonly reason: string;
  /** The node has answered, and one of the two has refused the key of the other. */
  readonly isKeyRefused: boolean;

  constructor(node: string, reason: string, isKeyRefused = false) {
    super(`${node} cannot be reached by SSH: ${reason}`);
    this.reason = reason;
    this.isKeyRefused = isKeyRefused;
  }
}

/** With these options ssh notices a lost connection after 6 seconds. A migrating guest may be paused on both nodes until then. */
const SSH_OPTIONS = {
  BatchMode: 'yes',
  ConnectTimeout: '5',
  ServerAliveInterval: '2',
  ServerAliveCountMax: '3',
  // A shared connection may use a link that has failed since.
  ControlPath: 'none',
  // QEMU runs as a user of its own, and must be able to open the forwarded sockets.
  StreamLocalBindMask: '0111',
  StreamLocalBindUnlink: 'yes',
  ExitOnForwardFailure: 'yes',
};

/** A script has replaced authorized_keys, root's key or the host's key. */
const KEYS_REFUSED = /Permission denied \(|Host key verification failed/;

/** A login that succeeds may still hang, in PAM or in the start files of root's shell. */
const LOGIN_MS = 60_000;
/** A process that has just connected to its engine learns the state of the links a moment later. */
const LINKS_MS = 500;

type Caller = Pick<Node, 'engine' | 'files' | 'rootless'>;

interface Login extends Started {
  readonly address: string;
  /** The last line that the first script has printed. */
  readonly said: string;
}

/** Names and addresses are read anew for each call. Every call rejects with `Unreachable` when no link works. */
export class Peers {
  readonly #self: Caller;

  constructor(self: Caller) {
    this.#self = self;
  }

  /** Is this a node of the cluster? */
  has(node: string): boolean {
    return this.#ways(node) !== null;
  }

  /** Starts a POSIX script, whose standard input and output the caller serves. It needs no agent there. */
  async start(node: string, script: string, options: ReachOptions = {}): Promise<Started> {
    return begin(await this.#logIn(node, ':', script, options));
  }

  /** Resolves with any exit code of the script. */
  async run(node: string, script: string, options: RunOptions = {}): Promise<Ran> {
    return toEnd(await this.start(node, script, options), options);
  }

  /** Resolves with any exit code of the command. Rejects with `VersionMismatch` for an incompatible agent. */
  async runAgent(node: string, command: AgentCommand, options: RunOptions = {}): Promise<Ran> {
    return toEnd(await this.#startAgent(node, command, options), options);
  }

  /** `own`: the functions that the other agent may call here. Rejects with `VersionMismatch` for an incompatible agent. */
  async connect<Calls extends object>(
    node: string,
    command: PeerCommand,
    own: object = {},
    options: ReachOptions = {},
  ): Promise<Connection<Calls>> {
    const started = await this.#startAgent(node, [command], { timeoutMs: DISK_JOB_MS, ...options });
    const { child, ended } = mustSucceed('ssh', started);
    const lost = ended.then(
      () => new Error(`${node} closed the connection`),
      (error: unknown) => new Unreachable(node, messageOf(error)),
    );
    const close = (): void => void child.kill();
    const rpc = createBirpc<Calls, object>(own, { ...jsonLines(child.stdout, child.stdin, close), timeout: -1 });
    // Calls that still wait for an answer then reject with this reason.
    void lost.then((reason) => rpc.$close(reason));
    return { node, address: started.address, calls: rpc as Calls, lost, close };
  }

  /** Asks the node for its addresses in a network, which need not be one of the ring. */
  async addressesIn(node: string, cidr: string): Promise<string[]> {
    const { code, stderr, stdout } = await this.run(node, 'exec ip -o address show up');
    if (code !== 0) throw new Error(`${node} did not report its addresses: ${lastLine(stderr)}`);
    const all = [...stdout.matchAll(/ inet6? ([0-9a-f.:]+)/g)].map(([, address = '']) => address);
    return all.filter((address) => isInNetwork(address, cidr));
  }

  async #startAgent(node: string, command: AgentCommand, options: ReachOptions): Promise<Login> {
    const login = await this.#logIn(node, GREETING_SCRIPT, `exec ${quoteAll([AGENT_PROGRAM, ...command])}`, options);
    const greeting = readGreeting(login.said);
    const other = greeting && findIncompatible(node, greeting, agentVersion());
    if (greeting !== null && other === null) return begin(login);
    login.child.kill();
    if (other !== null) throw new VersionMismatch([other]);
    throw new Error(`the agent on ${node} did not start: ${login.said || 'no error message'}`);
  }

  #ways(node: string): Ways | null {
    return waysTo(node, this.#self.engine.status(), this.#self.files.readConf());
  }

  /** Runs `first` at once. `script` waits for `begin`. */
  async #logIn(node: string, first: string, script: string, options: ReachOptions): Promise<Login> {
    const { forwards = new Map<string, string>(), signal, through, timeoutMs } = options;
    const { engine, rootless } = this.#self;
    if (through === undefined && (this.#ways(node)?.addresses.length ?? 0) > 1)
      await until(() => engine.status()?.links.length !== 0, LINKS_MS);
    const ways = this.#ways(node);
    if (ways === null) throw new Error(`no such cluster node '${node}'`);
    // A lab without root has one account, and brings its own ssh in PATH, which knows the hosts by address.
    const settings = { ...SSH_OPTIONS, ...(!rootless && ways.name !== null && { HostKeyAlias: ways.name }) };
    const mark = `=${randomUUID()}=`;
    const args = (address: string): string[] => [
      ...Object.entries(settings).flatMap(([key, value]) => ['-o', `${key}=${value}`]),
      ...[...forwards].flatMap(([here, there]) => ['-L', `${here}:${there}`]),
      '-T',
      '--',
      rootless ? address : `root@${address}`,
      forAnyShell(`printf '${mark}%s\\n' "$( (${first}) 2>&1 </dev/null | tail -n 1)"\nread -r _ || exit\n${script}`),
    ];
    const toolErrors: string[] = [];
    for (const address of through ?? ways.addresses) {
      // The working folder of this process may be in /etc/pve, which may hang.
      const limits = { cwd: '/', inheritsEnv: rootless, ...(signal && { signal }), ...(timeoutMs && { timeoutMs }) };
      const started = startBound('ssh', args(address), limits);
      const heard = Promise.race([lineAfter(mark, started.child.stdout), whyEnded(started)]);
      const said = await withinOr(heard, LOGIN_MS, new Error(`the login timed out after ${LOGIN_MS / 1000} s`));
      if (typeof said === 'string') return { ...started, address, said };
      started.child.kill();
      if (said instanceof Cancelled) throw said;
      const toolError = messageOf(said);
      toolErrors.push(toolError.includes(address) ? toolError : `${address}: ${toolError}`);
    }
    if (toolErrors.length === 0) throw new Unreachable(node, 'it has no address in corosync.conf');
    const output = toolErrors.join('; ');
    const ban = hintAtBan(output);
    if (ban !== null) throw new Unreachable(node, `${output}. ${ban}`);
    if (!KEYS_REFUSED.test(output)) throw new Unreachable(node, output);
    throw new Unreachable(
      node,
      `${withoutFullStop(output)}. Run "pvecm updatecerts" on ${node} and on this node`,
      true,
    );
  }
}

function begin(login: Login): Login {
  login.child.stdin.write('\n');
  return login;
}

async function toEnd(started: Started, { input = '' }: RunOptions): Promise<Ran> {
  started.child.stdin.end(input);
  const { bytes, code, stderr } = await outputOf(started);
  return { code, stdout: bytes.toString('utf8'), stderr };
}

const lastLine = (text: string): string => text.trim().split('\n').at(-1)?.trim() ?? '';

const whyEnded = ({ ended }: Started): Promise<Error> =>
  ended.then(
    ({ code, stderr }) => new Error(lastLine(stderr) || `ssh exited with ${code ?? 'a signal'}`),
    // The message names setpriv, which has become ssh.
    (error: unknown) => {
      const toolError = messageOf(error);
      return error instanceof Cancelled ? error : new Error(toolError.replace('setpriv', 'ssh'));
    },
  );

/** Skips what the start files of root's shell print. Nothing follows the line until this side answers. */
function lineAfter(mark: string, stream: Readable): Promise<string> {
  return new Promise((resolve) => {
    let heard = '';
    const read = (): void => {
      for (let chunk: unknown = stream.read(); Buffer.isBuffer(chunk); chunk = stream.read()) heard += chunk.toString();
      const line = new RegExp(`${mark}(.*)\n`).exec(heard)?.[1];
      if (line === undefined) return;
      stream.off('readable', read);
      resolve(line);
    };
    stream.on('readable', read);
  });
}

interface Ways {
  /** The name under which the cluster keeps the node's host key; null where corosync.conf gives it none. */
  readonly name: string | null;
  readonly addresses: readonly string[];
}

interface Listed {
  readonly nodeId: number | null;
  readonly name: string | null;
  readonly addresses: readonly { readonly address: string }[];
}

const nodelistOf = remembered((text): readonly Listed[] => model(parse(text)).nodelist);

const RANK = { up: 0, untested: 1, down: 2 } as const;

/**
 * Finds the addresses at which another node is tried, and their order. Pure.
 * `node`: its name, or for a node without one its first address or `node ID`. Null when it is no node of the cluster. The file counts
 * beside the engine, which may be down or not have loaded it yet. A link that is down comes last: only the ring's port may be blocked.
 */
export function waysTo(node: string, status: EngineStatus | null, conf: string | null): Ways | null {
  const isIt = ({ addresses, name, nodeId }: Listed): boolean =>
    name === null ? node === `node ${nodeId}` || node === addresses[0]?.address : name === node;
  const found = [...(status?.members ?? []), ...nodelistOf(conf ?? '')].filter(isIt);
  if (found[0] === undefined) return null;
  const rank = (address: string): number =>
    RANK[status?.links.find((link) => link.address === address)?.state ?? 'untested'];
  const addresses = new Set(found.flatMap((one) => one.addresses.map(({ address }) => address)));
  return { name: found[0].name, addresses: [...addresses].sort((one, other) => rank(one) - rank(other)) };
}
