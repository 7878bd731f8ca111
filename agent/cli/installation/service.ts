/**
 * `ringmaster-agent service start|stop|restart NAME`, and `reload engine`: what runbooks print for services that belong to no
 * other program. Works with systemd and without.
 */
import { openEngine } from '../../engine/open-engine.ts';
import { preferredEngine } from '../../os/engine-preference.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { openServices } from '../../os/services.ts';
import type { ServiceName } from '../../os/supervisor-control.ts';
import { until } from '../../os/wait.ts';

const VERBS = ['start', 'stop', 'restart'] as const;
const NAMES: readonly ServiceName[] = ['engine', 'pmxcfs', 'qdevice', 'witness', 'guests', 'metrics', 'pacemaker'];

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const verb = VERBS.find((one) => one === args[0]);
  const name = NAMES.find((one) => one === args[1]);
  if (args.length === 2 && args[0] === 'reload' && name === 'engine') return reload(layout);
  if (args.length !== 2 || verb === undefined || name === undefined) {
    process.stderr.write(`usage: ringmaster-agent service ${VERBS.join('|')} ${NAMES.join('|')}, or: reload engine\n`);
    return 2;
  }
  await openServices(layout, () => preferredEngine(layout))[verb](name);
  return 0;
}

const CONNECT_MS = 5000;

async function reload(layout: NodeLayout): Promise<number> {
  const engine = openEngine(preferredEngine(layout), layout);
  try {
    await until(() => engine.status().state.kind !== 'down', CONNECT_MS, 50);
    const { configVersion, live, needsRestart } = await engine.reload();
    const lines = [`The engine is running version ${configVersion}.`, ...live, ...needsRestart];
    process.stdout.write(`${lines.join('\n')}\n`);
    return 0;
  } finally {
    await engine.close();
  }
}
