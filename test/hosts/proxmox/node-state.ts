/** Reads the state of Proxmox VE test hosts from their consoles. */
import assert from 'node:assert/strict';
import { until } from '../../../agent/os/wait.ts';
import type { Host } from '../lab/host.ts';

const QUORUM_MS = 120_000;

export async function readLogs(host: Host): Promise<string> {
  return (await host.attemptOnConsole('journalctl --quiet --no-pager --no-hostname --lines=60')).stdout;
}

/** `nodes`: all members that are online. */
export async function waitUntilWritable(nodes: readonly Host[]): Promise<void> {
  const probe = `[ "$(grep -c '"online": 1' /etc/pve/.members)" = ${nodes.length} ] &&
    timeout 10 sh -c 'echo > "$0" && rm "$0"' "/etc/pve/probe-$(uname -n)"`;
  for (const node of nodes) {
    const isWritable = async (): Promise<boolean> => (await node.attemptOnConsole(probe)).code === 0;
    if (!(await until(isWritable, QUORUM_MS, 300)))
      assert.fail(`/etc/pve is not writable on ${node.name}:\n${await readLogs(node)}`);
  }
}
