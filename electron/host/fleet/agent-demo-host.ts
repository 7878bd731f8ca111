/** A host of the demo with our agent. Nothing polls its shell, and the agent reports no cabling, so it reads that once itself. */
import { known } from '../../../agent/core/health/observation/observation.ts';
import { CABLING_SHELL, readCabling } from '../../../agent/core/read-host/observation/read-cabling.ts';
import type { Demo } from '../../demo/demo.ts';
import type { RemoteHostOptions } from './host-options.ts';
import { RemoteHost } from './remote-host.ts';

export class AgentDemoHost extends RemoteHost {
  constructor(options: RemoteHostOptions, demo: Demo, name: string) {
    super({ ...options, connectSimulated: () => demo.connect(name) });
    // The demo may end before the machine responds.
    this.#readCabling(demo, name).then(
      () => options.events.measured(),
      () => undefined,
    );
  }

  async #readCabling(demo: Demo, name: string): Promise<void> {
    await demo.shown;
    const login = await demo.connect(name);
    if (!login.ok) return;
    const { stdout } = await login.value.exec(CABLING_SHELL).finally(() => login.value.close());
    this.sources.takeCabling(known(readCabling(stdout), Date.now()));
  }
}
