/** Real faults, explained from real journals. `npm run bench -- incidents` has the whole series. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { explainFiles } from '../../../agent/core/incidents/explain-files.ts';
import type { Incident } from '../../../agent/core/incidents/incident.ts';
import { AppOnCluster } from '../app-on-cluster.ts';
import { CorosyncHosts } from '../corosync-hosts.ts';
import { asFiles, type Provoked } from './judge.ts';
import { FaultyNodes, provoke, START_JOURNAL, whyNoJournals } from './provoke.ts';
import { until } from '../lab-nodes.ts';

/** A busy machine may add a stall of its own. */
const verdicts = (incidents: readonly Incident[]): string[] =>
  incidents
    .filter(({ headline }) => headline.includes('dropped out'))
    .map(({ nodes, causes }) => `${nodes.join('+')}: ${causes.join(', ')}`);

describe(
  'the incidents of a cluster that runs Corosync and not our agent',
  { skip: whyNoJournals, timeout: 400_000 },
  () => {
    const names = ['db1', 'db2', 'db3'];
    let hosts: CorosyncHosts;
    let on: AppOnCluster;
    const ringOf = (size: number): Promise<unknown> =>
      until(`a ring of ${size}`, 60_000, async () =>
        (await hosts.on('db1', 'corosync-quorumtool -s')).stdout.includes(`Total votes:      ${size}`),
      );
    const found = (wanted: readonly string[]): Promise<unknown> => {
      let last: readonly Incident[] = [];
      const look = async (): Promise<boolean> => {
        last = (await on.app.api.incidents(on.cluster.id, 0)).incidents;
        return verdicts(last).join() === wanted.join() && last.every(({ ongoing }) => !ongoing);
      };
      return until(wanted.join(' and '), 60_000, look, () => JSON.stringify(last, null, 1));
    };

    before(async () => {
      hosts = await CorosyncHosts.make(names);
      on = new AppOnCluster(hosts, 'payroll');
      for (const name of names) {
        writeFileSync(hosts.path(name, 'etc/rc.local'), START_JOURNAL, { mode: 0o755 });
        await hosts.run(name, '/etc/rc.local');
      }
      await hosts.startCorosync(names, hosts.conf('payroll', names, 3000));
      await ringOf(3);
    });
    after(() => on.remove());

    test('the app explains what happened before it was connected, and names a node that it cannot read', async () => {
      await hosts.run('db3', 'echo rearranging the frobnicator | systemd-cat -t zorblat');
      await hosts.run('db3', 'kill -STOP $(cat /run/corosync.pid)');
      await ringOf(2);
      await hosts.run('db3', 'kill -CONT $(cat /run/corosync.pid)');
      await ringOf(3);
      await on.app.api.addHost(hosts.host('db1'));
      await until('the ring of three', 40_000, () => on.ringOf(3));
      const { incidents, notes } = await on.app.api.incidents(on.cluster.id, 0);
      assert.deepEqual(verdicts(incidents), ['db3: unknown']);
      assert.match(notes.join(' '), /db3 is not responding, so its log is missing: it is not in the list of hosts/);
      for (const name of ['db2', 'db3']) await on.app.api.addHost(hosts.host(name));
      await found(['db3: stall']);
      const unusual = (await on.app.api.incidents(on.cluster.id, 0)).incidents.flatMap((one) => one.unusual);
      const planted = unusual.find(({ program }) => program === 'zorblat');
      assert.ok(planted !== undefined, JSON.stringify(unusual));
      const { lines, at } = await on.app.api.linesAround(on.cluster.id, planted);
      assert.deepEqual([lines[at]?.text, lines.length > 10], ['rearranging the frobnicator', true]);
    });

    test('a later read brings the new lines once, and the boot between them', async () => {
      await hosts.cutPower(['db2']);
      await ringOf(2);
      await hosts.boot(['db2']);
      await ringOf(3);
      await found(['db3: stall', 'db2: power-loss']);
      const query = { sinceMs: 0, untilMs: null, nodes: ['db2'], text: 'cluster engine STARTING', most: 5 };
      const { lines, more } = await on.app.api.logLines(on.cluster.id, query);
      assert.deepEqual(
        [lines.map(({ node, program }) => `${node} ${program}`), more],
        [['db2 corosync', 'db2 corosync'], false],
      );
      assert.equal((await on.app.api.logLines(on.cluster.id, { ...query, most: 1 })).more, true);
    });

    test('each format of journalctl gives the same answer, also as dropped files', async () => {
      const formats =
        'short short-precise short-iso short-iso-precise short-full short-unix with-unit json json-pretty json-seq export verbose';
      const saved = async (options: string): Promise<Record<string, string>> =>
        Object.fromEntries(
          await Promise.all(
            names.map(async (name) => [`${name}.log`, await hosts.run(name, `journalctl ${options}`)] as const),
          ),
        );
      for (const options of [...formats.split(' ').map((format) => `-o ${format}`), '-r', '-r -o json']) {
        const explained = await explainFiles(asFiles(await saved(options), Date.now()));
        assert.deepEqual(
          explained.ok && verdicts(explained.value.incidents),
          ['db3: stall', 'db2: power-loss'],
          options,
        );
      }
      const refused = await explainFiles(asFiles(await saved('-o short-monotonic'), Date.now()));
      assert.match(refused.ok ? '' : refused.error.message, /has timestamps relative to boot/);
    });
  },
);

describe('pvecm explain after joins on Corosync', { skip: whyNoJournals, timeout: 400_000 }, () => {
  const lab = new FaultyNodes();

  before(() => lab.start('corosync'));
  after(() => lab.remove());

  test('a removal and a join are no faults, and the network test makes Corosync log nothing', async () => {
    lab.run('pve1', 'pvecm delnode pve3 --yes');
    await until(
      'pve3 alone',
      60_000,
      () => lab.on('pve3', 'test ! -e /etc/corosync/corosync.conf && touch /etc/pve/own').code === 0,
    );
    lab.run('pve3', `pvecm add ${lab.status('pve1')?.members[0]?.addresses[0]?.address}`);
    await lab.whole();
    assert.doesNotMatch(lab.run('pve1', 'journalctl -t corosync'), /decrypt|Digest|Packet rejected/);
    const incidents = JSON.parse(lab.run('pve1', 'pvecm explain --json')) as Incident[];
    const told = incidents.filter(({ causes }) => causes[0] !== 'stall');
    // A restart during the trial of the new corosync.conf is told as that trial.
    const trial = told.length > 1 ? [['Ringmaster tried version 5 of corosync.conf', 'info']] : [];
    assert.deepEqual(
      told.map(({ headline, severity }) => [headline, severity]),
      [['Ringmaster removed pve3 from the cluster', 'info'], ...trial],
      JSON.stringify(told, null, 1),
    );
  });
});

describe('pvecm explain on a node with the bundled engine', { skip: whyNoJournals, timeout: 400_000 }, () => {
  const lab = new FaultyNodes();
  const done: Provoked[] = [];
  const explain = (): { incidents: Incident[]; err: string } => {
    const { code, out, err } = lab.on('pve1', `pvecm explain --json --since @${(done[0]?.beginMs ?? 0) / 1000}`);
    assert.equal(code, 0, err);
    return { incidents: JSON.parse(out) as Incident[], err };
  };

  before(() => lab.start('totem'));
  after(() => lab.remove());

  test('tells a dead link from a cut in one direction', async () => {
    done.push(await provoke(lab, 'link-down', 1), await provoke(lab, 'deaf', 2));
    assert.deepEqual(verdicts(explain().incidents), ['pve2: link-down', 'pve3: one-way']);
  });

  test('answers while /etc/pve hangs, and names a node that is off', () => {
    lab.good('kill', 'pve3');
    lab.signal('pve1', 'STOP');
    try {
      const { incidents, err } = explain();
      assert.equal(verdicts(incidents)[0], 'pve2: link-down');
      assert.match(err, /^pve3 is not responding, so its log is missing: ssh: /m);
    } finally {
      lab.signal('pve1', 'CONT');
    }
  });
});
