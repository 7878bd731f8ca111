/**
 * `ringmaster-agent rpc`: serves the desktop's calls on standard input and output, which SSH carries. It ends when standard
 * input ends.
 */
import { createBirpc } from 'birpc';
import { jsonLines } from '../os/json-lines.ts';
import type { NodeLayout } from '../os/layout.ts';
import type { AgentApi, AgentEvents } from '../rpc/api.ts';
import { agentServer } from '../rpc/server.ts';

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  if (args.length > 0) {
    process.stderr.write('rpc: takes no arguments; the desktop app uses it over standard input and output\n');
    return 2;
  }
  // Standard output carries the protocol only: a library's messages go to standard error.
  console.log = console.error;
  console.info = console.error;
  console.debug = console.error;
  let end = (): void => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  const server = agentServer(layout, () => events);
  const channel = jsonLines(process.stdin, process.stdout, (reason) => {
    if (reason !== null) process.stderr.write(`rpc: ${reason.message}\n`);
    end();
  });
  const rpc = createBirpc<AgentEvents, AgentApi>(server.api, {
    ...channel,
    eventNames: ['report', 'event', 'step', 'treeChanged'],
  });
  const gone = (): void => undefined;
  const events: AgentEvents = {
    report: (report) => void rpc.report(report).catch(gone),
    event: (entry) => void rpc.event(entry).catch(gone),
    step: (operation, step) => void rpc.step(operation, step).catch(gone),
    treeChanged: (path) => void rpc.treeChanged(path).catch(gone),
  };
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, end);
  await ended;
  rpc.$close();
  await server.close();
  return 0;
}
