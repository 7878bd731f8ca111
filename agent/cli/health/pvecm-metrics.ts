/** `pvecm metrics`: the state of this node for Prometheus, its alert rules, and the port that serves it. */
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { InvalidArgumentError, type Command } from 'commander';
import { bootFile } from '../../changes/firewall/stored-rules.ts';
import { alertRules } from '../../metrics/alert-rules.ts';
import { collectMetrics } from '../../metrics/collect.ts';
import { disablePort, enablePort, servesMetrics } from '../../metrics/switch-port.ts';
import { NodeEngine } from '../../node/node-engine.ts';
import { eventLog } from '../../os/event-log.ts';
import { nodeLayout, type NodeLayout } from '../../os/layout.ts';
import { endpointOf, readMetricsPort, type MetricsPort } from '../../os/metrics-port.ts';
import { withinOr } from '../../os/wait.ts';
import { answer, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { print } from '../terminal.ts';

/** The port of ha_cluster_exporter, so that its scrape jobs fit. */
const USUAL_PORT = 9664;
const CLOSE_MS = 500;

function ipAddress(text: string): string {
  if (isIP(text) !== 0) return text;
  throw new InvalidArgumentError('It must be an IP address of this node, or 0.0.0.0 or :: for all of them.');
}

/** Without these checks the command would report a node that works as one that is down. */
function ownLayout(): NodeLayout {
  const layout = nodeLayout();
  if (!existsSync(layout.home))
    throw new Error(
      'the Ringmaster agent is not installed on this host. On Proxmox VE and Pacemaker use ha_cluster_exporter.',
    );
  if (layout.root === '' && process.getuid?.() !== 0) throw new Error('node metrics require root privileges');
  return layout;
}

export function addMetricsCommands(program: Command, context: PvecmContext): void {
  const metrics = program.command('metrics').description("export this node's metrics to Prometheus");
  metrics
    .command('show', { isDefault: true })
    .description("print this node's metrics in the Prometheus text format; works without quorum")
    .action(async () => {
      const layout = ownLayout();
      const engine = new NodeEngine(layout);
      // The text is for a program, and its format has its own escapes.
      process.stdout.write(await collectMetrics(layout, engine));
      await withinOr(engine.close(), CLOSE_MS, undefined);
    });
  metrics
    .command('rules')
    .description('print the Prometheus alerting rules')
    .action(() => print(alertRules()));
  metrics
    .command('enable')
    .description('enable the HTTP metrics endpoint on this node, now and at boot')
    .option('--address <address>', 'listen address; 0.0.0.0 or :: for all addresses', ipAddress, '127.0.0.1')
    .option('--port <number>', 'TCP port', wholeNumberFrom(1, 65_535), USUAL_PORT)
    .addOption(jsonOption)
    .action(async ({ address, port, ...options }: MetricsPort & JsonOption) => {
      const layout = ownLayout();
      await enablePort(layout, context.node.services, { address, port });
      eventLog(layout, 'supervisor')('notice', `the metrics are served on ${endpointOf({ address, port })}`);
      tell(layout, options, { address, port }, true);
    });
  metrics
    .command('disable')
    .description('disable the metrics endpoint')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const layout = ownLayout();
      await disablePort(layout, context.node.services);
      tell(layout, options, null, false);
    });
  metrics
    .command('status')
    .description('show whether the metrics endpoint is enabled and responding')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const layout = ownLayout();
      const where = readMetricsPort(layout);
      const answers = where !== null && (await servesMetrics(where));
      tell(layout, options, where, answers);
      if (where !== null && !answers) context.exitCode = 1;
    });
}

function tell(layout: NodeLayout, options: JsonOption, where: MetricsPort | null, answers: boolean): void {
  const firewall = existsSync(bootFile(layout));
  const state = {
    enabled: where !== null,
    address: where?.address ?? null,
    port: where?.port ?? null,
    answers,
    firewall,
  };
  const lines = where === null ? ['The metrics endpoint is disabled.'] : portWords(layout, where, state);
  answer(options, state, `${lines.join('\n')}\n`);
}

function portWords(
  { hostname }: NodeLayout,
  where: MetricsPort,
  { answers, firewall }: { readonly answers: boolean; readonly firewall: boolean },
): string[] {
  const url = `http://${endpointOf(where)}/metrics`;
  if (!answers)
    return [`${url} is enabled but not responding. Run "pvecm metrics enable" with this address to see why.`];
  const served = `The metrics for ${hostname} are available at ${url}.`;
  if (/^(127\.|::1$)/.test(where.address))
    return [served, 'The metrics are only reachable from this node. Use --address to allow access from other hosts.'];
  if (!firewall)
    return [served, 'The cluster firewall is disabled: anyone who can reach the address can read the metrics.'];
  return [
    served,
    'The cluster firewall is enabled and does not open this port automatically. To allow Prometheus, add this line to cluster.fw:',
    `  IN ACCEPT -source PROMETHEUS -p tcp -dport ${where.port}`,
    `Check it with: pvecm firewall reaches PROMETHEUS ${hostname} ${where.port}`,
  ];
}
