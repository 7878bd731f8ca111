/**
 * The tree as programs on this node may change it, through the mount or the control socket. Refuses a corosync.conf
 * that no node would install, and removes a lock only when it has expired. Other operations pass unchanged.
 */
import { applyOperation } from '../core/tree/apply.ts';
import { isLockPath, LockWatch } from '../core/tree/locks.ts';
import { splitPath } from '../core/tree/names.ts';
import { Tree } from '../core/tree/tree.ts';
import {
  NEVER,
  ROOT_INODE,
  type AnyOperation,
  type Change,
  type Condition,
  type ConditionalOperation,
  type Errno,
  type Operation,
  type TreeNode,
} from '../core/tree/types.ts';
import { loginOf, programOf, type Login } from '../os/login.ts';
import type { Withdraw } from './tree-service.ts';

export const CONF = 'corosync.conf';

/**
 * mv(1) from another file system and install(1) remove the file and write a new one in its place. If the new text is
 * refused within this time after the removal, the former text is restored. Milliseconds.
 */
const REPLACING_MS = 10_000;

/** EPERM: the new corosync.conf was refused. */
export type CheckedErrno = Errno | 'EPERM';

/** A corosync.conf that a program on this node has written, or tried to write. */
export interface ConfAttempt {
  readonly before: string | null;
  readonly text: string;
  /** Why it was refused, or null. */
  readonly refusal: string | null;
  /** Null when the process could not be seen. */
  readonly writer: { readonly login: Login; readonly program: string } | null;
}

export interface CheckedTreePort {
  tree(): Tree;
  submit(operation: AnyOperation, done: (errno: Errno | null) => void): Withdraw;
  /** Why this text must not replace the present one (null: there is none), or null. */
  refusesConf(text: string, present: string | null): string | null;
  confWritten(attempt: ConfAttempt): void;
  /** Milliseconds of a monotonic clock. */
  now(): number;
}

/** Call this while the process waits, because it may end right after its answer. */
function writerOf(caller: number | null): ConfAttempt['writer'] {
  const program = caller === null ? null : programOf(caller);
  return caller === null || program === null ? null : { login: loginOf(caller), program };
}

const textOf = (data: Uint8Array): string => Buffer.from(data).toString('utf8');

export class CheckedTree {
  readonly #port: CheckedTreePort;
  readonly #locks = new LockWatch();
  #timer: NodeJS.Timeout | null = null;
  /** The last corosync.conf that was removed on this node. */
  #removed: { readonly data: Uint8Array; readonly at: number } | null = null;

  constructor(port: CheckedTreePort) {
    this.#port = port;
    this.#locks.replaced(port.tree(), port.now());
  }

  changed({ paths }: Change): void {
    this.#locks.changed(this.#port.tree(), paths, this.#port.now());
  }
  replaced(): void {
    this.#locks.replaced(this.#port.tree(), this.#port.now());
  }
  close(): void {
    clearTimeout(this.#timer ?? undefined);
  }

  /** Submits the operation, or calls `done` at once with the reason why not. `caller`: the process that waits for it. */
  submit(requested: AnyOperation, done: (errno: CheckedErrno | null) => void, caller: number | null = null): Withdraw {
    if (requested.kind === 'conditional') return this.#submitConditional(requested, done);
    const operation = this.#lockExpiry(requested);
    if (operation === null) {
      this.#expireLater();
      done('EACCES');
      return () => undefined;
    }
    if (operation.kind === 'unlink' && operation.path === CONF) return this.#removeConf(operation, done);
    const text = this.#newConf(operation);
    if (text === null) return this.#port.submit(operation, done);
    const former = this.#formerConf();
    const before = former === null ? this.#conf() : textOf(former);
    const refusal = this.#port.refusesConf(text, before);
    const attempt = { before, text, refusal, writer: writerOf(caller) };
    if (refusal === null) return this.#submitConf(operation, done, attempt, caller);
    const refuse = (): void => {
      this.#port.confWritten(attempt);
      // Not EINVAL: mv(1) would say something about subdirectories.
      done('EPERM');
    };
    if (former === null) refuse();
    else this.#port.submit({ kind: 'write', target: CONF, data: former, create: true }, refuse);
    return () => undefined;
  }

  /**
   * The text was checked against the present file. If another file (for instance with one more node) gets in between,
   * the operation fails and is checked again.
   */
  #submitConf(
    operation: Operation,
    done: (errno: CheckedErrno | null) => void,
    attempt: ConfAttempt,
    caller: number | null,
  ): Withdraw {
    const conditions = this.#checkedFiles(operation);
    if (conditions === null) return this.#port.submit(operation, done);
    let isWithdrawn = false;
    let again: Withdraw | null = null;
    const withdraw = this.#port.submit({ kind: 'conditional', conditions, operation }, (errno) => {
      if (errno === 'ESTALE' && !isWithdrawn) {
        again = this.submit(operation, done, caller);
        return;
      }
      if (errno === null) this.#port.confWritten(attempt);
      done(errno);
    });
    return () => {
      isWithdrawn = true;
      (again ?? withdraw)();
    };
  }

  /** The files that the text of corosync.conf was checked with; null for a directory, where the operation itself fails. */
  #checkedFiles(operation: Operation): Condition[] | null {
    const conditions: Condition[] = [];
    for (const path of operation.kind === 'rename' ? [CONF, operation.from] : [CONF]) {
      const found = this.#port.tree().find(path);
      if (found.ok && found.value.kind !== 'file') return null;
      conditions.push({ path, contents: found.ok ? found.value.data : null });
    }
    return conditions;
  }

  /** Fails with ESTALE also when corosync.conf changes after it was checked: the caller then looks again. */
  #submitConditional(requested: ConditionalOperation, done: (errno: CheckedErrno | null) => void): Withdraw {
    const { operation, conditions } = requested;
    const text = this.#newConf(operation);
    if (text === null) return this.#port.submit(requested, done);
    const before = this.#conf();
    const refusal = this.#port.refusesConf(text, before);
    const attempt = { before, text, refusal, writer: null };
    if (refusal === null) {
      const checked = [...conditions, ...(this.#checkedFiles(operation) ?? [])];
      return this.#port.submit({ ...requested, conditions: checked }, (errno) => {
        if (errno === null) this.#port.confWritten(attempt);
        done(errno);
      });
    }
    this.#port.confWritten(attempt);
    done('EPERM');
    return () => undefined;
  }

  #removeConf(operation: Operation, done: (errno: Errno | null) => void): Withdraw {
    const data = this.#confNode()?.data;
    return this.#port.submit(operation, (errno) => {
      if (errno === null && data !== undefined) this.#removed = { data, at: this.#port.now() };
      done(errno);
    });
  }

  /**
   * The text that was removed a moment ago and that the present, still empty corosync.conf replaces; null otherwise.
   */
  #formerConf(): Uint8Array | null {
    const isEmpty = (this.#confNode()?.data.length ?? 0) === 0;
    const isRecent = this.#removed !== null && this.#port.now() - this.#removed.at < REPLACING_MS;
    return isEmpty && isRecent ? (this.#removed?.data ?? null) : null;
  }

  /** utime(0) on a lock requests its removal (locks.ts); null while the lock has not expired. */
  #lockExpiry(operation: Operation): Operation | null {
    if (operation.kind !== 'setTime' || operation.mtimeS !== 0) return operation;
    const tree = this.#port.tree();
    const node = tree.find(operation.target);
    const path = node.ok ? tree.pathOf(node.value.inode) : null;
    const names = path === null ? null : splitPath(path);
    if (!node.ok || node.value.kind !== 'directory') return operation;
    if (path === null || names === null || !names.ok || !isLockPath(names.value)) return operation;
    return this.#locks.request(path, node.value.version, this.#port.now());
  }

  #expireLater(): void {
    clearTimeout(this.#timer ?? undefined);
    const deadline = this.#locks.deadline();
    if (deadline === Infinity) return;
    this.#timer = setTimeout(
      () => {
        // Fails when the lock was renewed meanwhile or there is no quorum: a process that still wants it asks again.
        for (const operation of this.#locks.due(this.#port.now())) this.#port.submit(operation, () => undefined);
        this.#expireLater();
      },
      Math.max(0, deadline - this.#port.now()),
    );
    this.#timer.unref();
  }

  #confNode(): TreeNode | null {
    const node = this.#port.tree().child(ROOT_INODE, CONF);
    return node?.kind === 'file' ? node : null;
  }
  #conf(): string | null {
    const node = this.#confNode();
    return node === null ? null : textOf(node.data);
  }

  /** The text of corosync.conf after the operation; null when the operation does not write to it. */
  #newConf(operation: Operation): string | null {
    const node = this.#confNode();
    if (operation.kind === 'rename') {
      const from = this.#port.tree().find(operation.from);
      const isReplaced =
        operation.to === CONF && from.ok && from.value.kind === 'file' && from.value.inode !== node?.inode;
      return isReplaced ? textOf(from.value.data) : null;
    }
    if (operation.kind !== 'write' && operation.kind !== 'patch' && operation.kind !== 'append') return null;
    if (operation.target !== CONF && (node === null || operation.target !== node.inode)) return null;
    if (operation.kind === 'write') return textOf(operation.data);
    if (node === null) return null;
    const tree = new Tree();
    tree.put({ ...node, parent: ROOT_INODE, name: CONF });
    const stamp = { inode: node.inode, mtimeS: 0, writer: 0, version: NEVER };
    if (!applyOperation(tree, { ...operation, target: CONF }, stamp).ok) return null;
    const after = tree.find(CONF);
    return after.ok ? textOf(after.value.data) : null;
  }
}
