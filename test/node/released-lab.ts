/** A lab of three nodes with the agent of a release, which tests upgrade to the present agent. */
import assert from 'node:assert/strict';
import { buildAgentBundle } from '../../build/agent-bundle.ts';
import type { LabStatus } from '../../electron/lab/lab.ts';
import { installAgent } from './install-agent.ts';
import { LabNodes } from './lab-nodes.ts';
import { LAST_RELEASE, releasedAgent } from './released-agent.ts';

export class ReleasedLab extends LabNodes {
  /** The present dist/agent. */
  bundle = '';
  readonly #release: string;
  #status: LabStatus | null = null;

  constructor(release: string = LAST_RELEASE) {
    super();
    this.#release = release;
  }

  async up(engine: 'totem' | 'corosync', size = { nodes: 3, free: 0 }): Promise<void> {
    this.bundle = await buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']);
    this.#status = await this.formed({ ...size, engine, bundle: await releasedAgent(this.#release) });
  }

  get nodes(): LabStatus {
    return this.#status ?? assert.fail('the lab is not up');
  }

  versionOn(node: string): string {
    return this.run(node, 'basename "$(readlink /var/lib/ringmaster/current)"').trim();
  }

  /** Installs the present agent, or another one, over SSH, as the app does it. */
  async upgrade(name: string, bundle = this.bundle): Promise<void> {
    const version = await installAgent(this.nodes, name, bundle);
    assert.equal(this.versionOn(name), version);
  }
}
