/**
 * Tests how five hosts join a cluster of one node together, through the app. When one of them loses its power in the middle,
 * none joins, and the cluster accepts writes all the time. The rollback is the same on both engines, so that one of them shows it.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { HostApp } from '../../../electron/host/app.ts';
import type { OperationView } from '../../../electron/host/api.ts';
import type { Lab, LabStatus } from '../../../electron/lab/lab.ts';
import { openLab } from '../../../electron/lab/open.ts';
import { IN_THE_MOUNT, LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

const CONF = '/etc/corosync/corosync.conf';
const CIB = '/var/lib/pacemaker/cib/cib.xml';
const SPARES = [1, 2, 3, 4, 5].map((number) => `spare${number}`);

function joinSeveral(engine: EngineKind): void {
  const nodes = new LabNodes();
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-several-'));
  let app: HostApp;
  let lab: Lab;

  const idOf = (name: string): string =>
    app.snapshot().hosts.find(({ host }) => host.name === name)?.id ?? assert.fail(name);
  const clusterId = (): string => app.snapshot().clusters[0]?.id ?? assert.fail('no cluster');
  const begin = async (): Promise<string> => (await app.api.join(clusterId(), SPARES.map(idOf))).operation;
  const ended = (operation: string): Promise<OperationView> =>
    until('the end of the join', 180_000, () => {
      const found = app.snapshot().operations.find(({ id }) => id === operation);
      return found === undefined || found.state === 'running' ? null : found;
    });
  const allRun = (): boolean =>
    app.snapshot().hosts.every(({ agent, connection }) => connection.kind === 'connected' && agent.kind === 'running');

  before(async () => {
    const up = nodes.good('up', '--nodes', '1', '--free', String(SPARES.length), '--engine', engine, '--json');
    const { user, identityFile, knownHostsFile, ...status } = JSON.parse(up) as LabStatus;
    lab = (await openLab(nodes.directory)) ?? assert.fail('the lab is gone');
    const bundleDirectory = join(settings, 'no-bundle');
    app = new HostApp({ settingsDirectory: settings, knownHostsFile, lab: null, bundleDirectory, shell: 'browser' });
    for (const { name, address, port } of status.nodes)
      await app.api.addHost({ name, address, port, user, identityFile });
    await until('an answer of every agent', 60_000, allRun);
  });
  after(() => {
    app?.close();
    nodes.remove();
    rmSync(settings, { recursive: true, force: true });
  });

  const losesPower = engine === 'totem';

  test('the checks give each host its place, and say that all join or none', async () => {
    const { apart, checks, places } = await app.api.preflightJoin(clusterId(), SPARES.map(idOf));
    assert.equal(apart, null);
    assert.deepEqual(
      checks.filter(({ state }) => state === 'fail'),
      [],
    );
    assert.deepEqual(
      places.map(({ nodeId }) => nodeId),
      [2, 3, 4, 5, 6],
    );
  });

  // The join below has to delete the empty CIB that this test leaves.
  test('a host whose CIB has resources is refused, and one with an empty CIB is not', async () => {
    const failures = async (resources: string): Promise<string> => {
      const cib = `<cib admin_epoch="0" epoch="99"><configuration><resources>${resources}</resources></configuration></cib>`;
      nodes.run('spare1', `mkdir -p ${dirname(CIB)} && echo '${cib}' > ${CIB}`);
      const { checks } = await app.api.preflightJoin(clusterId(), [idOf('spare1')]);
      return checks.flatMap(({ state, detail }) => (state === 'fail' ? detail : [])).join('\n');
    };
    assert.match(
      await failures('<primitive id="web"/>'),
      /spare1 has resources in the CIB in \/var\/lib\/pacemaker.* mv /,
    );
    assert.equal(await failures(''), '');
  });

  const afterwards = losesPower ? 'once it has its power again, all join' : 'all join';

  if (losesPower) test('when one loses its power, none has joined, and the member could always write', powerLoss);

  async function powerLoss(): Promise<void> {
    const operation = await begin();
    const conf = join(nodes.directory, 'nodes/spare3', CONF);
    await until('its files', 60_000, () => existsSync(conf));
    await lab.kill('spare3');
    const died = Date.now();
    let written = 0;
    const writes = (): boolean => {
      assert.equal(nodes.on('pve1', `echo ${++written} > /etc/pve/x`).code, 0, `write ${written} was refused`);
      return nodes.run('pve1', `grep -c nodeid: ${CONF}`).trim() === '1';
    };
    await until('the old file', 60_000, writes);
    const tookMs = Date.now() - died;
    assert.ok(tookMs < 30_000, `it took ${tookMs} ms`);
    const { error, state } = await ended(operation);
    assert.equal(state, 'failed');
    assert.match(error ?? '', /^spare3: .* None of the hosts has joined: the cluster is unchanged\.$/);
    for (const name of SPARES.filter((one) => one !== 'spare3'))
      assert.equal(nodes.on(name, `test -e ${CONF}`).code, 1, `${name} has a corosync.conf`);
    await lab.start('spare3');
    // The host rolls back by itself when its time for the join is over (COME_MS in agent/node/join-note.ts).
    const isAlone = `test ! -e ${CONF} && ${IN_THE_MOUNT}`;
    await until('the rollback of spare3', 60_000, async () => (await nodes.begin('spare3', isAlone).ended).code === 0);
    await until('an answer of every agent', 90_000, allRun);
  }

  test(`${afterwards} with one new version, and each gets a vote`, async () => {
    const operation = await begin();
    const { error, state, steps } = await ended(operation);
    assert.equal(state, 'done', `${error}\n${JSON.stringify(steps, null, 1)}`);
    for (const name of ['pve1', ...SPARES]) await until(`six votes on ${name}`, 30_000, () => nodes.quorate(name, 6));
    await until('one file on all', 30_000, () => {
      const files = ['pve1', ...SPARES].map((name) => nodes.run(name, `cat ${CONF}`));
      return new Set(files).size === 1 && files[0]?.match(/quorum_votes: 1/g)?.length === 6;
    });
    assert.equal(nodes.on('spare1', `test -e ${CIB}`).code, 1, 'spare1 has kept its CIB');
    const tasks = nodes.run('pve1', 'pvecm log');
    assert.match(tasks, /Add spare1, spare2, spare3, spare4 and spare5 to corosync\.conf/);
  });
}

describe('five hosts join at once on the bundled engine', { skip: whyNoLab }, () => joinSeveral('totem'));
describe('five hosts join at once on Corosync', { skip: whyNoCorosyncLab }, () => joinSeveral('corosync'));
