/** Installs an agent on a node of a lab over SSH, as the app does it. */
import assert from 'node:assert/strict';
import { bootstrapAgent } from '../../electron/host/agent/bootstrap.ts';
import { openConnection, type SshConnection } from '../../electron/host/ssh/connection.ts';
import type { LabStatus } from '../../electron/lab/lab.ts';

export async function connectToNode(lab: LabStatus, name: string): Promise<SshConnection> {
  const { user, identityFile, knownHostsFile, nodes } = lab;
  const node = nodes.find((one) => one.name === name);
  assert.ok(node);
  const opened = await openConnection(
    { address: node.address, port: node.port, user, identityFile },
    { knownHostsFiles: [knownHostsFile], timeoutMs: 10_000, userConfig: '', agent: null },
  );
  assert.ok(opened.ok, JSON.stringify(opened));
  return opened.value;
}

/** Resolves to the version that was installed. */
export async function installAgent(lab: LabStatus, name: string, bundle: string): Promise<string> {
  const connection = await connectToNode(lab, name);
  const outcome = await bootstrapAgent(connection, bundle, () => undefined);
  connection.close();
  assert.ok(outcome.ok, JSON.stringify(outcome));
  return outcome.value.version;
}
