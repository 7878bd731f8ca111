/** Real nodes of this machine, on which the benches run fs-work.ts, cpg-work.ts and etcd-work.ts. */
import { spawn } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import type { EngineKind } from '../../agent/core/conf/engines.ts';
import { buildAgentBundle } from '../../build/agent-bundle.ts';
import { bringUp, enterNode, takeDown, type Progress } from '../../electron/lab/open.ts';
import type { Lab } from '../../electron/lab/lab.ts';
import { labPaths } from '../../electron/lab/state.ts';
import { otherAgent } from '../node/installation/broken-agent.ts';
import { installAgent } from '../node/install-agent.ts';
import { releasedAgent } from '../node/released-agent.ts';
import type { Work } from './fs-work.ts';

const PROGRAMS = ['fs-work', 'cpg-work', 'etcd-work'] as const;
type Program = (typeof PROGRAMS)[number];
export const RUNTIME = '$(ls -d /var/lib/ringmaster/runtimes/* | head -n 1)';

/** The name ends with the bench's process and a random part. */
const NAME = 'ringmaster-bench-';

const agentBundle = (): Promise<string> => buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']);

export class BenchLab {
  readonly directory = mkdtempSync(join(tmpdir(), `${NAME}${process.pid}-`));
  /** The commit whose agent the nodes get, instead of the present one. */
  readonly release: string | null;
  engine: EngineKind = 'totem';
  names: readonly string[] = [];
  /** When `lab up` ended last. Milliseconds since 1970. */
  readyAt = 0;

  constructor(release: string | null = null) {
    this.release = release;
  }

  get title(): string {
    return `${this.engine === 'totem' ? 'bundled' : 'Corosync'} ${this.release ?? ''}`.trim();
  }

  /** Makes a lab of so many nodes, or adds nodes to the present one. `onProgress` gets the lines of `lab up`. */
  async up(engine: EngineKind, nodes: number, onProgress: Progress = () => undefined): Promise<Lab> {
    await removeLeftOver();
    this.engine = engine;
    const bundleDirectory = this.release === null ? agentBundle() : releasedAgent(this.release);
    const options = { directory: this.directory, nodes, free: 0, engine, bundleDirectory, rootless: false };
    const lab = await bringUp(options, onProgress);
    this.readyAt = Date.now();
    this.names = (await lab.status()).nodes.map(({ name }) => name);
    for (const name of this.names) installPrograms(join(labPaths(this.directory).node(name), 'root/bench'));
    return lab;
  }

  /** Installs a copy of the agent with another version on a node, as the app does. */
  async installOtherAgent(lab: Lab, name: string): Promise<void> {
    await installAgent(await lab.status(), name, otherAgent(await agentBundle(), this.directory));
  }

  async down(): Promise<void> {
    await takeDown(this.directory);
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Runs fs-work.ts on a node, and resolves to the result that it prints. */
  work<T>(node: string, folder: string, work: Work): Promise<T> {
    return this.run<T>(node, 'fs-work', folder, JSON.stringify(work));
  }

  async run<T>(node: string, program: Program, ...args: readonly string[]): Promise<T> {
    const words = args.map((word) => `'${word}'`).join(' ');
    const script = `cd /root/bench && NODE_PATH=${RUNTIME}/node_modules exec ${RUNTIME}/node ${program}.mjs ${words}`;
    return JSON.parse(await this.shell(node, script)) as T;
  }

  /** Runs a shell script that must succeed, and resolves to its output. */
  shell(node: string, script: string): Promise<string> {
    const { program, args, env, cwd } = enterNode(this.directory, node, ['sh', '-c', script]);
    return new Promise((resolve, reject) => {
      const child = spawn(program, args, { env, cwd, stdio: ['ignore', 'pipe', 'pipe'] });
      let out = '';
      let err = '';
      child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text));
      child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text));
      child.once('error', reject);
      child.once('close', (code) =>
        code === 0
          ? resolve(out)
          : reject(new Error(`${script} on ${node}: ${err.trim().split('\n').slice(0, 12).join('\n')}`)),
      );
    });
  }
}

/**
 * Bundles the bench's clients to JavaScript. With TypeScript, each client thread would load Node's type stripper, which uses processor
 * time during the measurement.
 */
function installPrograms(folder: string): void {
  buildSync({
    entryPoints: PROGRAMS.map((program) => join(import.meta.dirname, `${program}.ts`)),
    bundle: true,
    platform: 'node',
    format: 'esm',
    outdir: folder,
    outExtension: { '.js': '.mjs' },
  });
}

/** Removes the labs of benches that were killed: their nodes would use the processor that is measured here. */
async function removeLeftOver(): Promise<void> {
  for (const directory of globSync(join(tmpdir(), `${NAME}*`))) {
    const [pid] = directory.slice(directory.indexOf(NAME) + NAME.length).split('-');
    if (existsSync(`/proc/${pid}`)) continue;
    await takeDown(directory);
    rmSync(directory, { recursive: true, force: true });
  }
}
