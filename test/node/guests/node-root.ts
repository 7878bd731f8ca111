/** Reaches the files that exist only in the mounts of a node, such as those below its /run and /proc. */
import assert from 'node:assert/strict';
import { runningInit } from '../../../electron/lab/namespace/boot.ts';
import { labPaths } from '../../../electron/lab/state.ts';
import type { LabNodes } from '../lab-nodes.ts';

/** The folder of this machine that shows the node's root while the node runs (proc_pid_root(5)). */
export function rootOfNode({ directory }: LabNodes, node: string): string {
  const init = runningInit(labPaths(directory), node) ?? assert.fail(`${node} does not run`);
  return `/proc/${init.pid}/root`;
}
