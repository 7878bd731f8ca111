/** `pvecm probe`: tests the network between all nodes of the cluster, and says what is wrong where. */
import { type Command, InvalidArgumentError } from 'commander';
import { progressOf } from '../../core/probe/result.ts';
import type { ProbePlan } from '../../core/probe/plan.ts';
import type { HostReport } from '../../core/probe/report.ts';
import { linksOf } from '../../core/health/network/rules.ts';
import { testAddresses } from '../../probe/test-addresses.ts';
import { testCluster, type TestedNetwork, type TestWatcher } from '../../probe/test-cluster.ts';
import { visibleLine } from '../../core/visible-text.ts';
import { printedProblem } from './printed-findings.ts';
import { answer, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from '../pvecm-context.ts';

interface ProbeOptions extends JsonOption {
  readonly packets: number;
  readonly interval: number;
  readonly soak?: number;
  readonly link?: number;
  readonly multicast?: boolean;
}

const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/** `1ms`, `10m`, `0.5s` in milliseconds. */
function durationFrom(leastMs: number, mostMs: number): (text: string) => number {
  return (text) => {
    const [, number, unit = ''] = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(text) ?? [];
    const ms = Number(number) * (UNITS[unit] ?? NaN);
    if (ms >= leastMs && ms <= mostMs) return ms;
    throw new InvalidArgumentError(`It must be a time from ${leastMs}ms to ${mostMs / 1000}s, like 1ms, 30s or 10m.`);
  };
}

export function addProbeCommand(program: Command, context: PvecmContext): void {
  program
    .command('probe')
    .description('test the cluster network: packet loss, latency, MTU, ports and clock offset')
    .argument(
      '[address...]',
      'addresses of all hosts, to test the network before creating a cluster; run the same command on each host',
    )
    .option(
      '--packets <number>',
      'packets to send from each node to each other node, per link',
      wholeNumberFrom(1, 1_000_000),
      10_000,
    )
    .option(
      '--interval <time>',
      'interval between packets, such as 10ms; the default unit is milliseconds',
      durationFrom(1, 10_000),
      1,
    )
    .option(
      '--soak <time>',
      'after the test, continue sending one packet per second for this long',
      durationFrom(1_000, 86_400_000),
    )
    .option('--link <number>', 'test this link only', wholeNumberFrom(0, 7))
    .option('--multicast', 'also test multicast, which the cluster itself does not use')
    .addOption(jsonOption)
    .action(async (addresses: string[], options: ProbeOptions) => {
      const { packets, interval, soak = 0, link = null, multicast = null, json = false } = options;
      const request = { packets, intervalMs: interval, soakS: Math.round(soak / 1000), link, multicast };
      const showsProgress = !json && process.stderr.isTTY;
      const watcher: TestWatcher = {
        signal: context.watcher(options).signal,
        onReports: (plan, reports) => {
          if (showsProgress) process.stderr.write(`\r\x1b[K${visibleLine(progressWords(plan, reports))}`);
        },
      };
      const tested = await (addresses.length > 0
        ? testAddresses(addresses, request, watcher)
        : testCluster(context.node, request, watcher));
      if (showsProgress) process.stderr.write('\r\x1b[K');
      const { plan, result, findings } = tested;
      answer(options, { ...result, hosts: plan.hosts, problems: findings.map(printedProblem) }, formatTest(tested));
      if (findings.some(({ severity }) => severity === 'error')) context.exitCode = 1;
    });
}

function progressWords(plan: ProbePlan, reports: readonly HostReport[]): string {
  const percent = Math.floor(progressOf(plan, reports) * 100);
  const silent = reports[0]?.heard.filter(({ clockMs }) => clockMs === null).map(({ from }) => from) ?? [];
  const formatNodeIds = (ids: readonly number[]): string =>
    plan.hosts.flatMap(({ id, name }) => (ids.includes(id) ? name : [])).join(', ');
  const late = reports.filter(({ isFinal }) => !isFinal).map(({ host }) => host);
  if (percent === 100 && late.length > 0) return `Waiting for the measurements from ${formatNodeIds(late)}`;
  const names = formatNodeIds(silent);
  return percent > 0 || names.length === 0 ? `Testing the network: ${percent} %` : `Waiting for ${names}`;
}

/** Wider tables do not fit a terminal; then only the problems and a summary are shown. */
const MAX_COLUMNS = 8;

function formatTest({ plan, result, findings }: TestedNetwork): string {
  const lines = findings.flatMap(({ severity, message, remedy }) => [
    `${severity === 'error' ? 'PROBLEM' : 'warning'}  ${message}`,
    `         ${remedy?.text ?? ''}`,
  ]);
  if (findings.length === 0) lines.push('No problems found.');
  const { hosts } = plan;
  const width = Math.max(18, ...hosts.map(({ name }) => name.length + 2));
  for (const link of hosts.length > MAX_COLUMNS ? [] : linksOf(plan)) {
    lines.push('', `Link ${link}: round-trip time in ms (median, 99th percentile) and packet loss, from row to column`);
    lines.push(`${''.padEnd(width)}${hosts.map(({ name }) => name.padStart(width)).join('')}`);
    for (const from of hosts) {
      const row = hosts.map((to) => {
        const cell = result.cells.find((one) => one.link === link && one.from === from.id && one.to === to.id);
        if (cell === undefined) return '-';
        if (cell.loss === null) return 'unknown';
        if (cell.loss === 1) return 'no packets';
        const loss = `${(cell.loss * 100).toFixed(1)}%`;
        if (cell.latency === null) return `no reply ${loss}`;
        return [cell.latency.median, cell.latency.p99].map((us) => `${(us / 1000).toFixed(2)} `).join('') + loss;
      });
      lines.push(`${from.name.padEnd(width)}${row.map((text) => text.padStart(width)).join('')}`);
    }
  }
  return `${lines.join('\n')}\n`;
}
