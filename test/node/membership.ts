/**
 * Asks the pmxcfs of a lab node for members and quorum, over its socket. The call blocks, like the other calls of a test to its
 * lab: a promise that somebody forgets to await would count as true in `assert.ok` and `every`. So a thread does the asking.
 */
import { join } from 'node:path';
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { nodeLayout } from '../../agent/os/layout.ts';
import { runningInit } from '../../electron/lab/namespace/boot.ts';
import { labPaths, readState } from '../../electron/lab/state.ts';
import type { Membership, Question } from './membership-thread.ts';

/** Longer than the thread needs to start and to give up a call. */
const THREAD_MS = 30_000;

let thread: Worker | null = null;

export function askMembership(directory: string, node: string): Membership {
  const root = rootOf(directory, node);
  if (root === null) return null;
  if (thread === null) {
    thread = new Worker(join(import.meta.dirname, 'membership-thread.ts'), { execArgv: [] });
    thread.unref();
  }
  const { port1: answers, port2: answerTo } = new MessageChannel();
  const socket = nodeLayout({ RINGMASTER_ROOT: root }).fileSystemSocket;
  const question: Question = { socket, answerTo, answered: new Int32Array(new SharedArrayBuffer(4)) };
  thread.postMessage(question, [answerTo]);
  Atomics.wait(question.answered, 0, 0, THREAD_MS);
  const received = receiveMessageOnPort(answers);
  answers.close();
  if (received === undefined) throw new Error(`the thread that asks ${node} for its members does not answer`);
  return received.message as Membership;
}

/** The root directory of the node, as this machine sees it. Null while the node is off. */
export function rootOf(directory: string, node: string): string | null {
  const paths = labPaths(directory);
  if (readState(paths)?.kind === 'processes') return paths.node(node);
  const init = runningInit(paths, node);
  return init === null ? null : `/proc/${init.pid}/root`;
}
