/**
 * Compares a capture with the live app, on a real cluster and its generated broken states. CAPTURE_STATES=1.3,1.7 chooses other
 * states, and CAPTURE_RECORD names a directory for the captures.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../../../agent/os/wait.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import type { ClusterType } from '../../broken-states/cluster.ts';
import { breakCluster, resetCluster, reuseCluster, waitUntilStill } from '../../broken-states/drive-cluster.ts';
import { FreshApp } from '../../broken-states/fresh-app.ts';
import { describeState, generateState } from '../../broken-states/states.ts';
import type { Target } from '../../broken-states/target.ts';

const ATTEMPTS = 3;
const CATCH_UP_MS = 40_000;
const ignore = (): void => undefined;

const KEY = 'PlantedKey0123456789abcdefghij+/'.repeat(6);
const PASSWORD = 'planted-hunter2';

const PLANT: Readonly<Record<ClusterType, string>> = {
  pcs: `crm_resource --resource "$(crm_resource --list-raw | grep -v : | head -n 1)" --meta --set-parameter password --parameter-value ${PASSWORD}
crm_attribute --name note --update ${PASSWORD}
crm_attribute --node "$(crm_node --name)" --name note --update ${PASSWORD}
cibadmin --create --scope resources --xml-text '<bundle id="shop" description="${PASSWORD}"><podman image="shop" options="-e DB_PASSWORD=${PASSWORD}" run-command="/bin/shop ${PASSWORD}"/>
<meta_attributes id="shop-meta"><nvpair id="shop-off" name="target-role" value="Stopped"/></meta_attributes></bundle>'`,
  proxmox: `mkdir -p /etc/pve/priv/storage && echo ${PASSWORD} > /etc/pve/priv/storage/backup.pw
printf '\\nct: 999\\n\\tcomment ${PASSWORD}\\n\\tstate ignored\\n' >> /etc/pve/ha/resources.cfg
conf=$(cat /etc/pve/corosync.conf) && printf '%s\\n# switch ${PASSWORD}\\n' "$conf" > /etc/pve/corosync.conf`,
};
const PLANT_FILES = `{ sed 's,^totem {,&\\n  key: ${KEY},' /etc/corosync/corosync.conf; echo '# IPMI password: ${PASSWORD}'; } > /etc/corosync/corosync.conf.bak
echo '10.9.9.9 ipmi # password ${PASSWORD}' >> /etc/hosts
base64 -w 0 /etc/corosync/authkey`;

/** What the app says about a cluster. Sentences have times and counters, so findings are compared by their ids. */
function listStatements(app: HostApp, clusterId: string): unknown {
  const { captures = [], clusters } = app.snapshot();
  const cluster = [...clusters, ...captures.flatMap((capture) => capture.clusters)].find(({ id }) => id === clusterId);
  assert.ok(cluster, `${clusterId} is gone`);
  const { findings, islands, members, quorum, workloads } = cluster;
  return {
    findings: findings.map(({ id, severity }) => `${severity} ${id}`).sort(),
    members: members.map(({ findings: own = [], name, state }) => [name, state, ...own.map(({ id }) => id)].join(' ')),
    quorum: [quorum.quorate, quorum.totalVotes, quorum.expectedVotes],
    islands,
    workloads,
  };
}

/** These depend on the load of the test machine, or on a comparison of clocks, which a capture cannot make. */
const MEASURED = /disk|pause|stall|retransmit|clock|latency/;

async function listAdvice({ api }: HostApp, clusterId: string): Promise<unknown> {
  const { news } = await api.checkUp(clusterId);
  const { blockers, causes, steps } = await api.planRepair(clusterId, {});
  const file = await api.openConf(clusterId).then(({ file: { text } }) => text, String);
  return {
    news: news.flatMap(({ id }) => (MEASURED.test(id) ? [] : id)).sort(),
    file,
    machines: (await api.machines(clusterId, [])).map(({ addresses, name, transient }) => ({
      addresses,
      name,
      transient,
    })),
    causes: causes.map(({ kind }) => kind),
    blockers,
    commands: steps.map(({ command, where }) => `${where}: ${command.replace(/\d{8}-\d{6}/g, 'TIME')}`),
  };
}

/** These tests leave the cluster broken. */
export function describeCaptures(type: ClusterType, getTarget: () => Target, defaultStates: string): void {
  const states = (process.env['CAPTURE_STATES'] ?? defaultStates).split(',').filter((id) => id !== '');
  const record = (name: string, text: string): void => {
    const directory = process.env['CAPTURE_RECORD'];
    if (directory === undefined) return;
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, `${type}-${name}.capture`), text);
  };

  describe(`captures of ${type}`, () => {
    let target: Target;
    let isBroken = false;
    before(async () => {
      target = getTarget();
      await reuseCluster(target, '', ignore);
    });

    /** A cluster may still change, so the comparison is repeated. */
    async function compare(name: string, hosts: readonly string[]): Promise<void> {
      const session = new FreshApp(target);
      const { app } = session;
      try {
        await session.addHosts(hosts);
        assert.deepEqual(await session.waitForHosts(), []);
        for (let attempt = 1; ; attempt += 1) {
          const [live] = app.snapshot().clusters;
          assert.ok(live, 'the app shows no cluster');
          const { text } = await app.api.saveCapture(live.id);
          record(name, text);
          const { clusterId } = await app.api.openCapture([{ name, text }]);
          const statements = listStatements(app, clusterId);
          await until(() => isDeepStrictEqual(listStatements(app, live.id), statements), CATCH_UP_MS, 500);
          const expected = { statements: listStatements(app, live.id), advice: await listAdvice(app, live.id) };
          const offline = { statements, advice: await listAdvice(app, clusterId) };
          if (attempt === ATTEMPTS || isDeepStrictEqual(offline, expected)) {
            console.log(`${name}, attempt ${attempt}: ${JSON.stringify(statements)}`);
            return assert.deepEqual(offline, expected);
          }
        }
      } finally {
        session.close();
      }
    }

    test('a healthy cluster', () =>
      compare(
        'healthy',
        target.nodes.map(({ name }) => name),
      ));

    test('the script that an administrator runs prints no planted secret', async () => {
      isBroken = true;
      const script = execFileSync(process.execPath, ['build/ringmaster.cjs', 'capture-script'], { encoding: 'utf8' });
      await target.nodes[0]?.run(`set -e\n${PLANT[type]}`);
      const files = await Promise.all(
        target.nodes.map(async (node) => {
          const authkey = await node.run(`set -e\n${PLANT_FILES}`);
          writeFileSync(node.path('/root/ringmaster-capture.sh'), script);
          const text = await node.run('sh /root/ringmaster-capture.sh');
          await node.run(
            'rm /root/ringmaster-capture.sh /etc/corosync/corosync.conf.bak; sed /10.9.9.9/d /etc/hosts > /tmp/hosts; cat /tmp/hosts > /etc/hosts',
          );
          const encoded = (text.match(/[A-Za-z0-9+/]{16,}/g) ?? [])
            .map((word) => Buffer.from(word, 'base64').toString())
            .join('');
          const digest = execFileSync('sha256sum', { input: `${PASSWORD}\n`, encoding: 'utf8' });
          for (const secret of [PASSWORD, KEY.slice(0, 20), authkey.slice(0, 20), digest.slice(0, 16), 'PRIVATE KEY'])
            assert.ok(!`${text}${encoded}`.includes(secret), `${node.name} printed ${secret}`);
          assert.match(text, /^ {2}key: \(hidden\)$/m);
          return { name: `${node.name}.capture`, text };
        }),
      );
      const session = new FreshApp(target);
      const { app } = session;
      try {
        for (const file of files) await app.api.openCapture([file]);
        assert.equal(app.snapshot().captures?.[0]?.alteration, null);
        const clusters = app.snapshot().captures?.flatMap((capture) => capture.clusters) ?? [];
        assert.deepEqual(
          clusters.map(({ members }) => members.map(({ hostId, state }) => hostId && state)),
          [['member', 'member', 'member']],
        );
      } finally {
        session.close();
      }
    });

    for (const id of states) {
      const [seed = 1, number = 1] = id.split('.').map(Number);
      const state = generateState(type, seed, number);
      test(`${id} ${describeState(state)}`, async () => {
        if (isBroken) await resetCluster(target, ignore);
        isBroken = true;
        await breakCluster(target, state, ignore);
        await waitUntilStill(target);
        await compare(id, state.hosts);
      });
    }
  });
}
