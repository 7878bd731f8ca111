/** The lab as root on Linux: each node is a set of namespaces with a real sshd. */
import { mkdir, writeFile } from 'node:fs/promises';
import { SYSTEM_PATH } from '../../../agent/os/run-program.ts';
import type { LabBackend } from '../lab.ts';
import type { LabPaths, LabState, NodeState } from '../state.ts';
import { ensureKey } from '../keys.ts';
import { bootNode, endNode, runningInit, initScript } from './boot.ts';
import { ensureNodeNetwork, ensureSwitch, applyPartition } from './network.ts';
import { ensureNodeFiles, writeHostsFiles } from './node-files.ts';

export const namespaceLab: LabBackend = {
  whyNoCut: null,

  prepare: async (paths: LabPaths, state: LabState): Promise<void> => {
    await mkdir(paths.nodes, { recursive: true, mode: 0o700 });
    await ensureKey(paths.clientKey, 'ringmaster lab');
    await writeFile(paths.initScript, initScript(), { mode: 0o755 });
    await ensureSwitch(state.id, state.network, state.hasSecondNetwork);
    for (const node of state.nodes) {
      await ensureNodeNetwork(state, node);
      await ensureNodeFiles(paths, node);
    }
    await writeHostsFiles(paths, state.nodes);
    await applyPartition(state.id, state.nodes);
  },

  boot: bootNode,
  end: (paths: LabPaths, node: NodeState): Promise<void> => endNode(paths, node.name),
  isRunning: (paths: LabPaths, node: NodeState): boolean => runningInit(paths, node.name) !== null,
  partition: (state: LabState): Promise<void> => applyPartition(state.id, state.nodes),

  enter: (paths: LabPaths, _state: LabState, node: NodeState, command: readonly string[]) => {
    const init = runningInit(paths, node.name);
    if (init === null)
      throw new Error(`The node ${node.name} is stopped. "npm run lab -- start ${node.name}" boots it.`);
    const [program = '', ...args] = command;
    const env: NodeJS.ProcessEnv = {
      PATH: SYSTEM_PATH,
      HOME: '/root',
      USER: 'root',
      LOGNAME: 'root',
      SHELL: '/bin/bash',
    };
    for (const name of ['TERM', 'LANG', 'COLORTERM'])
      if (process.env[name] !== undefined) env[name] = process.env[name];
    return {
      program: 'nsenter',
      args: [`--target=${init.pid}`, '--mount', '--uts', '--ipc', '--net', '--pid', '--', ...inHome(program, args)],
      env,
      cwd: '/',
    };
  },
};

/** nsenter resolves its option --wd outside the node. */
const inHome = (program: string, args: readonly string[]): string[] => [
  'sh',
  '-c',
  'cd /root && exec "$@"',
  'sh',
  program,
  ...args,
];
