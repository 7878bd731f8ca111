/**
 * How close Proxmox VE's watchdogs come to a reset when a change breaks the ring while HA stays armed. The change removes link 1.
 * As soon as a node has the new file, link 0 is blocked, so that all nodes lose quorum, and the app is killed, so that only the
 * timers roll back.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { effectiveTimers, parse, setValue } from '../../agent/core/conf/index.ts';
import { AppSession } from '../apply-matrix/app-session.ts';
import { AvailabilityMonitor } from '../apply-matrix/availability-monitor.ts';
import { findLeftovers, findViolations } from '../apply-matrix/invariant.ts';
import { LOCAL_CONF, readNodes } from '../apply-matrix/node-state.ts';
import { blockPorts, resetTarget, runOn, unblockPorts } from '../apply-matrix/prepare.ts';
import { buildScenario, MARKER, type Scenario } from '../apply-matrix/scenario.ts';
import type { Target } from '../apply-matrix/target.ts';
import { waitUntilClean } from '../apply-matrix/wait-until-clean.ts';
import { openProxmoxTarget } from '../hosts/proxmox-target.ts';

const WATCHDOG_S = 60;
const DEFAULT_TOKEN_MS = 3000;
const REFUSED_TOKEN_MS = 19_000;
const TOKEN_STEP_MS = 125;
const TIMEOUT_MS = 180_000;
const FEED_LOG = '/run/watchdog-updates.log';

/** Takes effect at the next boot. */
const installRelay = (): string => `set -e
cat > /usr/local/bin/watchdog-relay.py <<'END'\n${readFileSync(`${import.meta.dirname}/watchdog-relay.py`, 'utf8')}END
mkdir -p /etc/systemd/system/watchdog-mux.service.d
cat > /etc/systemd/system/watchdog-mux.service.d/relay.conf <<'END'
[Service]
ExecStartPost=python3 /usr/local/bin/watchdog-relay.py ${FEED_LOG}
END`;

/** The longest time since `fromMs` between two updates of one client. */
function findLongestGapMs(log: string, fromMs: number): number {
  const lastUpdates = new Map<string, number>();
  const gaps: number[] = [];
  for (const [time, client = '', closed] of log
    .trim()
    .split('\n')
    .map((line) => line.split(' '))) {
    const atMs = Number(time);
    if (atMs >= fromMs) gaps.push(atMs - (lastUpdates.get(client) ?? atMs));
    if (closed === undefined) lastUpdates.set(client, atMs);
    else lastUpdates.delete(client);
  }
  assert.ok(lastUpdates.size > 0, 'no watchdog is armed on a node with an HA guest');
  return Math.max(...gaps, ...[...lastUpdates.values()].map((atMs) => Date.now() - atMs));
}

const setToken = (conf: string, tokenMs: number): string => setValue(conf, 'totem', 'token', String(tokenMs));

/** Resolves to null when the app refuses this change with HA armed even at the default. */
async function findLongestToken(app: AppSession, { edited }: Scenario): Promise<number | null> {
  const isAccepted = (tokenMs: number): Promise<boolean> =>
    app.plan(setToken(edited, tokenMs)).then(
      ({ ha }) => ha !== null && ha.refusalWhileArmed === undefined,
      () => false,
    );
  let accepted = DEFAULT_TOKEN_MS;
  let refused = REFUSED_TOKEN_MS;
  if (!(await isAccepted(accepted))) return null;
  while (refused - accepted > TOKEN_STEP_MS) {
    const middle = accepted + Math.floor((refused - accepted) / TOKEN_STEP_MS / 2) * TOKEN_STEP_MS;
    if (await isAccepted(middle)) accepted = middle;
    else refused = middle;
  }
  return accepted;
}

/** Resolves to the longest time that a watchdog went without an update, in seconds. */
async function breakRing(target: Target, app: AppSession, { edited, start }: Scenario): Promise<number> {
  const before = await readNodes(target);
  const monitor = new AvailabilityMonitor(target, start.conf);
  const fromMs = Date.now();
  const operation = await app.apply(await app.plan(edited), 60_000, false);
  const waitOnFirstNode = async (condition: string, what: string): Promise<void> => {
    const script = `timeout ${TIMEOUT_MS / 1000} sh -c 'until ${condition}; do sleep 0.1; done'`;
    const { code } = await target.nodes[0].attempt(script);
    assert.equal(code, 0, `${what}: ${app.findEnded(operation)?.error}`);
  };
  await waitOnFirstNode(`grep -q "${MARKER}" ${LOCAL_CONF}`, 'the new file was not installed');
  app.kill();
  await blockPorts(target.nodes, 'fault', '5405');
  await waitOnFirstNode(`grep -q "quorate.: 0" /etc/pve/.members`, 'the ring did not break');
  await waitOnFirstNode(`grep -q "quorate.: 1" /etc/pve/.members`, 'the rollback did not restore quorum');
  await Promise.all(target.nodes.map((node) => unblockPorts(node, 'fault')));
  const expectation = { before, outcome: 'rolled back', promised: {} } as const;
  const found = await waitUntilClean(target, TIMEOUT_MS, (nodes) => findViolations(nodes, expectation));
  await app.reconnect();
  found.push(...(await waitUntilClean(target, TIMEOUT_MS, findLeftovers)), ...(await monitor.evaluate()).violations);
  assert.deepEqual(found, []);
  const logs = await Promise.all(target.nodes.map((node) => node.attempt(`cat ${FEED_LOG}`)));
  return Math.max(...logs.map(({ stdout }) => findLongestGapMs(stdout, fromMs))) / 1000;
}

async function measureMargins(target: Target, rounds: number): Promise<void> {
  console.log(
    `A change breaks the ring with HA armed. A watchdog resets its node after ${WATCHDOG_S} s without an update.`,
  );
  await Promise.all(target.nodes.map((node) => node.powerOn()));
  await runOn(target.nodes, installRelay());
  const measureAt = async (tokenMs: number, version: number): Promise<number | null> => {
    const combination = { change: 'remove-link', fault: 'app-killed', state: 'ha-armed' } as const;
    const scenario = buildScenario(combination, { ...target, conf: setToken(target.conf, tokenMs) }, version);
    await resetTarget(target, scenario);
    const app = new AppSession(target);
    try {
      await app.connect();
      const longestMs = tokenMs === DEFAULT_TOKEN_MS ? await findLongestToken(app, scenario) : tokenMs;
      if (longestMs === null) return null;
      const gaps: number[] = [];
      for (let round = 0; round < rounds; round += 1) gaps.push(await breakRing(target, app, scenario));
      const token = `token ${tokenMs} (${effectiveTimers(parse(scenario.start.conf)).token} ms in effect)`;
      const each = gaps.map((seconds) => seconds.toFixed(1)).join(' ');
      const longest = `longest without an update ${Math.max(...gaps).toFixed(1)} s   (${each})`;
      console.log(`${token.padEnd(34)} ${longest}   load average ${loadavg()[1]?.toFixed(1)}`);
      return longestMs;
    } finally {
      app.close();
    }
  };
  const longestMs = await measureAt(DEFAULT_TOKEN_MS, 1000);
  if (longestMs === null) console.log('The app refuses this change unless HA is disarmed.');
  else if (longestMs > DEFAULT_TOKEN_MS) await measureAt(longestMs, 2000);
}

export async function benchWatchdogMargin(rounds: number): Promise<void> {
  const target = await openProxmoxTarget();
  await measureMargins(target, rounds).finally(() => target.close());
}
