/** A node of a lab on which no agent is installed, reached over SSH as the app reaches a host. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { openConnection, type SshConnection } from '../../electron/host/ssh/connection.ts';
import type { LabStatus } from '../../electron/lab/lab.ts';
import type { LabNodes } from './lab-nodes.ts';

export interface BareNode {
  readonly connection: SshConnection;
  /** Its /root, as this machine sees it. */
  readonly home: string;
}

export async function bareNode(lab: LabNodes): Promise<BareNode> {
  const status = JSON.parse(lab.good('up', '--bare', '--nodes', '1', '--free', '0', '--json')) as LabStatus;
  const { user, identityFile, knownHostsFile } = status;
  const [node] = status.nodes;
  assert.ok(node);
  const opened = await openConnection(
    { address: node.address, port: node.port, user, identityFile },
    { knownHostsFiles: [knownHostsFile], timeoutMs: 10_000, userConfig: '', agent: null },
  );
  assert.ok(opened.ok, JSON.stringify(opened));
  return { connection: opened.value, home: join(lab.directory, 'nodes', node.name, 'root') };
}

/** Runs a shell script that must succeed, and resolves to its output. */
export async function execOn(connection: SshConnection, script: string): Promise<string> {
  const { code, stdout, stderr } = await connection.exec(script);
  assert.equal(code, 0, `${script}: ${stdout}${stderr}`);
  return stdout;
}

/** The differences between two lists of files and processes; a test expects none. */
export const differences = (
  before: readonly string[],
  now: readonly string[],
): { readonly added: string[]; readonly gone: string[] } => {
  const had = new Set(before);
  const has = new Set(now);
  return { added: now.filter((line) => !had.has(line)), gone: before.filter((line) => !has.has(line)) };
};
export const NO_DIFFERENCES = { added: [], gone: [] };
