/** The metrics and alert rules with Debian's Prometheus and promtool, and the history of links, on real nodes of both engines. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { readRows } from '../../../agent/core/health/link-history/row.ts';
import { alertRules, ALERTS } from '../../../agent/metrics/alert-rules.ts';
import { pacemakerMetrics } from '../../../agent/metrics/pacemaker-metrics.ts';
import { metricsText } from '../../../agent/core/metrics-text.ts';
import { CASES, ruleTests } from './alert-cases.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

const whyNoPrometheus = existsSync('/usr/bin/promtool') ? false : "Debian's package prometheus is not installed";
const SERVICE = '/var/lib/ringmaster/current/ringmaster-agent service';

function promtool(args: readonly string[], input = ''): void {
  const { status, stderr, stdout } = spawnSync('promtool', args, { encoding: 'utf8', input });
  assert.equal(status, 0, `${stdout}${stderr}`);
}

/** Checks the text with promtool, and that it has these lines. */
function hasLines(text: string, ...lines: readonly string[]): void {
  promtool(['check', 'metrics'], text);
  for (const line of lines) assert.ok(text.split('\n').includes(line), `${line} is not in\n${text}`);
}

/** Asks a port on the node itself. That costs far less than `pvecm metrics`. */
const scrape = (lab: LabNodes, node: string, address: string): string =>
  lab
    .on(node, `bash -c 'exec 3<>/dev/tcp/${address}/9664; printf "GET /metrics HTTP/1.0\\r\\n\\r\\n" >&3; cat <&3'`)
    .out.split('\r\n\r\n')[1] ?? '';

/** Stops the pmxcfs of this node alone: the node has its own process ids. */
function whileHanging(lab: LabNodes, node: string, look: () => void): void {
  const pid = lab.run(node, 'pidof pmxcfs || pgrep -x pmxcfs').trim();
  lab.run(node, `kill -STOP ${pid}`);
  try {
    look();
  } finally {
    lab.run(node, `kill -CONT ${pid}`);
  }
}

/** Waits until the engine has counted probes without an answer, and expects them in the file that pmxcfs leaves at its end. */
async function recordsLoss(lab: LabNodes, address: string): Promise<void> {
  const count = (text: string, name: string): number =>
    Number(new RegExp(`^ringmaster_link_${name}_total{link="0",member="pve2"} (\\d+)`, 'm').exec(text)?.[1]);
  const rows = () => readRows(lab.on('pve1', 'cat /var/lib/ringmaster/link-history.jsonl').out);
  let first: number | null = null;
  await until('two readings with lost probes', 60_000, () => {
    const text = scrape(lab, 'pve1', address);
    const lost = count(text, 'probes') - count(text, 'answers');
    if (lost > 1) first ??= lost;
    return first !== null && lost > first + 1;
  });
  lab.run('pve1', `${SERVICE} stop pmxcfs`);
  const cells = rows().flatMap(({ paths }) => paths);
  assert.ok(
    cells.some(([peer, , , , , lost]) => peer === 2 && lost > 0),
    JSON.stringify(rows()),
  );
}

describe('promtool', { skip: whyNoPrometheus }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-rules-'));
  after(() => rmSync(folder, { recursive: true, force: true }));

  test('takes the rules, and each alert fires when it should and no other does', () => {
    const rules = join(folder, 'alerts.yml');
    const tests = join(folder, 'tests.yml');
    writeFileSync(rules, alertRules());
    writeFileSync(tests, ruleTests(rules));
    promtool(['check', 'rules', '--lint-fatal', rules]);
    promtool(['test', 'rules', tests]);
    assert.deepEqual(CASES.flatMap(([, , alerts]) => alerts).sort(), ALERTS.map(({ name }) => name).sort());
  });

  test('takes the metrics of a recorded Pacemaker', () => {
    const recorded = (name: string): string =>
      readFileSync(join(import.meta.dirname, '../../fixtures/pacemaker', name), 'utf8');
    hasLines(
      metricsText(pacemakerMetrics(recorded('mixed-monitor.xml'), recorded('mixed-cib.xml'))),
      'ha_cluster_pacemaker_nodes{node="pve1",status="dc",type="member"} 1',
      'ha_cluster_pacemaker_fail_count{node="pve1",resource="ip"} +Inf',
      'ha_cluster_pacemaker_migration_threshold{node="pve1",resource="ip"} 1000000',
      `ha_cluster_pacemaker_config_last_change ${Date.UTC(2026, 11, 24, 12, 3, 11) / 1000}`,
      'ha_cluster_pacemaker_location_constraints{constraint="l1",node="pve1",resource="d3",role=""} 100',
      'ha_cluster_pacemaker_resources{agent="ocf:pacemaker:Dummy",clone="cl",group="",managed="true",node="pve1",resource="d3",role="started",status="active"} 1',
      'ha_cluster_pacemaker_stonith_enabled 0',
    );
  });
});

describe('nodes with the bundled engine', { skip: whyNoLab || whyNoPrometheus }, () => {
  const lab = new LabNodes();
  const addressOf = (node: string): string =>
    lab.status('pve1')?.members.find(({ name }) => name === node)?.addresses[0]?.address ?? assert.fail(node);
  let own = '';
  before(async () => {
    await lab.formed();
    own = addressOf('pve1');
  });
  after(() => lab.remove());

  test('print their metrics, have the rules, and listen on no port', () => {
    hasLines(
      lab.run('pve1', 'pvecm metrics'),
      'ha_cluster_corosync_quorate 1',
      'ha_cluster_corosync_member_votes{local="true",node="pve1",node_id="1"} 1',
      'ha_cluster_corosync_quorum_votes{type="total_votes"} 3',
      'ringmaster_pmxcfs_up 1',
    );
    assert.ok(lab.run('pve1', 'cat /usr/local/share/ringmaster/alerts.yml').endsWith(alertRules()));
    assert.equal(lab.run('pve1', 'ss -Hltn sport = :9664'), '');
  });

  test('a port in use is refused, and the former one goes on', () => {
    for (const node of ['pve1', 'pve2'])
      assert.match(lab.run(node, `pvecm metrics enable --address ${addressOf(node)}`), /:9664\/metrics\.\n.*firewall/);
    const { code, err } = lab.on('pve1', `pvecm metrics enable --address ${own} --port 22`);
    assert.deepEqual([code, /another program is listening on .*:22/.test(err)], [1, true], err);
    hasLines(scrape(lab, 'pve1', own), 'ringmaster_engine_up 1');
  });

  test('Prometheus scrapes them, and alerts when quorum is lost', async () => {
    const job = { job_name: 'ringmaster', static_configs: [{ targets: [`${own}:9664`, `${addressOf('pve2')}:9664`] }] };
    const global = { scrape_interval: '3s', evaluation_interval: '3s' };
    const settings = { global, rule_files: ['/usr/local/share/ringmaster/alerts.yml'], scrape_configs: [job] };
    // It ends with the lab, or by its own time limit.
    lab.begin(
      'pve1',
      `mkdir -p /run/prometheus && cd /run/prometheus && echo '${JSON.stringify(settings)}' > prometheus.yml &&
exec timeout 300 prometheus --config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address=127.0.0.1:9090`,
    );
    const query = (text: string): string =>
      lab.on(
        'pve1',
        `bash -c 'exec 3<>/dev/tcp/127.0.0.1/9090; echo -en "GET /api/v1/query?query=${text} HTTP/1.0\\r\\n\\r\\n" >&3; cat <&3'`,
      ).out;
    const quorate = () => query('sum(ha_cluster_corosync_quorate)');
    await until('both nodes to be scraped', 60_000, () => quorate().includes(',"2"]'), quorate);
    assert.doesNotMatch(query('ALERTS'), /QuorumLost/);
    lab.good('kill', 'pve2', 'pve3');
    const alerts = () => query('ALERTS');
    await until('the alert', 90_000, () => /RingmasterQuorumLost","alertstate":"firing"/.test(alerts()), alerts);
    hasLines(scrape(lab, 'pve1', own), 'ha_cluster_corosync_quorate 0', 'ringmaster_member_up{member="pve2"} 0');
  });

  test('they answer while /etc/pve hangs', () =>
    whileHanging(lab, 'pve1', () =>
      hasLines(lab.run('pve1', 'timeout 30 pvecm metrics'), 'ringmaster_pmxcfs_up 0', 'ringmaster_engine_up 0'),
    ));

  test('the loss is recorded, and the port answers without pmxcfs', async () => {
    await recordsLoss(lab, own);
    await until('the end of pmxcfs', 20_000, () => scrape(lab, 'pve1', own).includes('\nringmaster_pmxcfs_up 0\n'));
  });

  test('the port is back after a boot, until it is switched off', async () => {
    lab.good('start', 'pve2');
    const listening = (): string => lab.on('pve2', 'ss -Hltn sport = :9664').out;
    await until('the port', 60_000, () => listening() !== '');
    assert.equal(lab.run('pve2', 'pvecm metrics disable'), 'The metrics endpoint is disabled.\n');
    assert.equal(listening(), '');
  });
});

describe('nodes with Corosync', { skip: whyNoCorosyncLab || whyNoPrometheus }, () => {
  const lab = new LabNodes();
  const shows = (line: string): Promise<string> =>
    until(line, 60_000, () => {
      const text = scrape(lab, 'pve1', '127.0.0.1');
      return text.includes(`\n${line}\n`) && text;
    });
  before(() => lab.formed({ engine: 'corosync' }));
  after(() => lab.remove());

  test('tell quorum from Corosync while /etc/pve hangs', () =>
    whileHanging(lab, 'pve3', () =>
      hasLines(lab.run('pve3', 'timeout 30 pvecm metrics'), 'ringmaster_pmxcfs_up 0', 'ha_cluster_corosync_quorate 1'),
    ));

  test('answer without quorum and without Corosync, and record the loss', async () => {
    assert.match(lab.run('pve1', 'pvecm metrics enable'), /only reachable from this node/);
    await shows('ha_cluster_corosync_ring_errors 0');
    lab.good('kill', 'pve2', 'pve3');
    await recordsLoss(lab, '127.0.0.1');
    hasLines(await shows('ha_cluster_corosync_quorate 0'), 'ringmaster_engine_up 1');
    lab.run('pve1', `${SERVICE} stop engine`);
    hasLines(await shows('ringmaster_engine_up 0'), 'ha_cluster_scrape_success{collector="corosync"} 0');
  });
});
