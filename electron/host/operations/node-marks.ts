/**
 * Puts the mark of an operation on the nodes of its cluster. A mark is a lease in /run: it ends with a reboot, with the connection of its
 * owner, and when that stops renewing it. A node that does not respond is left out, so that a cluster with a dead node can still be repaired.
 */
import type { OperationMark } from '../../../agent/core/health/observation/operation-mark.ts';
import {
  MARK_DIRECTORY,
  PRINT_MARK,
  readOperationMark,
} from '../../../agent/core/read-host/observation/read-operation-mark.ts';
import { defineFunctions, withValues } from '../../../agent/core/shell-word.ts';
import { readScript } from '../../../agent/os/read-script.ts';
import { withinOr } from '../../../agent/os/wait.ts';
import { sanitized } from '../agent/received.ts';
import { runReading } from '../command-scope.ts';
import type { SshConnection } from '../ssh/connection.ts';

const TAKE_SCRIPT = readScript('take-mark.sh', import.meta.url);

const LEASE_S = 30;
/** The jobs on the nodes continue a shutdown without the app, and the power-off then ends the mark. */
const SHUTDOWN_LEASE_S = 600;
const ANSWER_MS = 5000;

interface MarkableHost {
  readonly ssh: Pick<SshConnection, 'exec'> | null;
}

interface Marked {
  readonly clusterId: string;
  /** The last request sent to each host. The removal of the mark waits for it, because a late renewal would write the mark again. */
  readonly requests: Map<MarkableHost, Promise<unknown>>;
}

const RELEASE = { lease_s: 0, mark: '', replaces: '', ends_with_connection: 'no' };

const formatScript = (values: typeof RELEASE & { readonly id: string }): string =>
  defineFunctions({ print_mark: PRINT_MARK }) + withValues(TAKE_SCRIPT, { ...values, directory: MARK_DIRECTORY });

/** Resolves to the mark that the script has printed. Null also means that the host has not answered. */
async function ask({ ssh }: MarkableHost, script: string): Promise<OperationMark | null> {
  if (ssh === null) return null;
  const asking = runReading(() => ssh.exec(script)).then(({ stdout }) => sanitized(readOperationMark(stdout)));
  return withinOr(
    asking.catch(() => null),
    ANSWER_MS,
    null,
  );
}

export class NodeMarks {
  readonly #listHosts: (clusterId: string) => readonly MarkableHost[];
  readonly #mayChange: (clusterId: string) => boolean;
  readonly #marked = new Map<string, Marked>();

  /** `listHosts` returns the hosts of a cluster in an order that is the same on every computer. */
  constructor(listHosts: (clusterId: string) => readonly MarkableHost[], mayChange = (_clusterId: string) => true) {
    this.#mayChange = mayChange;
    this.#listHosts = listHosts;
  }

  /** Never rejects. */
  async read(clusterId: string): Promise<OperationMark[]> {
    const marks = await Promise.all(this.#listHosts(clusterId).map((host) => ask(host, PRINT_MARK)));
    return marks.filter((mark) => mark !== null);
  }

  /**
   * Takes or renews the mark. Resolves to the mark of another operation that is in the way, or else to null. The first node decides
   * alone, so that one of two simultaneous operations wins. Never rejects.
   */
  async take(
    clusterId: string,
    { isOwn: _isOwn, ...mark }: OperationMark,
    mayReplace: (other: OperationMark) => boolean,
  ): Promise<OperationMark | null> {
    if (!this.#mayChange(clusterId)) return null;
    const isRenewal = this.#marked.has(mark.id);
    const { requests } = this.#marked.getOrInsertComputed(mark.id, () => ({ clusterId, requests: new Map() }));
    const isStopping = mark.expects?.kind === 'shutdown' && mark.expects.phase === 'stopping';
    const values = {
      id: mark.id,
      lease_s: isStopping ? SHUTDOWN_LEASE_S : LEASE_S,
      mark: JSON.stringify(mark),
      // The faults of a drill or a shutdown outlast the app, and still need their explanation.
      ends_with_connection: mark.expects === undefined ? 'yes' : 'no',
    };
    const takeOn = async (host: MarkableHost): Promise<OperationMark | null> => {
      const other = await ask(host, formatScript({ ...values, replaces: '' }));
      return other !== null && mayReplace(other) ? ask(host, formatScript({ ...values, replaces: other.id })) : other;
    };
    const hosts = this.#listHosts(clusterId).filter(({ ssh }) => ssh !== null);
    for (const group of isRenewal ? [hosts] : [hosts.slice(0, 1), hosts.slice(1)]) {
      if (this.#marked.get(mark.id)?.requests !== requests) break;
      const taking = group.map((host) => {
        const request = (requests.get(host) ?? Promise.resolve()).then(() => takeOn(host));
        requests.set(host, request);
        return request;
      });
      const other = (await Promise.all(taking)).find((found) => found !== null);
      if (other !== undefined) return other;
    }
    return null;
  }

  /** Never rejects. A mark that cannot be removed expires. */
  async release(id: string): Promise<void> {
    const marked = this.#marked.get(id);
    if (marked === undefined) return;
    this.#marked.delete(id);
    // After an address change, a node has a new host object that is missing from `requests`, but it still has the mark.
    const hosts = new Set([...marked.requests.keys(), ...this.#listHosts(marked.clusterId)]);
    const script = formatScript({ ...RELEASE, id });
    const releasing = [...hosts].map((host) =>
      Promise.resolve(marked.requests.get(host)).then(() => ask(host, script)),
    );
    await withinOr(Promise.all(releasing), ANSWER_MS, null);
  }
}
