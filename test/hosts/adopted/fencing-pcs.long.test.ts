/** Adds IPMI fencing to two pcs nodes that a tutorial has left without it: the real fence_ipmilan against simulated controllers. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { Locator } from 'playwright-core';
import { until } from '../../../agent/os/wait.ts';
import { buildPage } from '../../../build/page.ts';
import type { ClusterView, FenceDeviceRequest, OperationView, ProcedurePlan } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { serveBrowser } from '../../../electron/host/web/server.ts';
import { openPage, project } from '../../e2e/app.ts';
import { inAllLooks } from '../../e2e/looks.ts';
import { appOn } from '../app-on-host.ts';
import { BMC_LOGIN, Bmcs } from '../bmc.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PcsCluster, REMOVE_PCSD, type PcsNodes } from '../pcs-cluster.ts';

/** The letters of the password, which no quoting changes. */
const SECRET = /^\w+/.exec(BMC_LOGIN.password)?.[0] ?? assert.fail();

const FOLLOW_TUTORIAL = `set -e
crm_attribute --name stonith-enabled --update false
cibadmin --delete --xml-text '<primitive id="power"/>'`;

/** Each of these programs first appends its arguments to a file. */
const RECORD_ARGUMENTS = `for program in cibadmin crm_attribute crm_resource crm_simulate timeout sh; do
  printf '#!/bin/dash\\necho "$0 $*" >> /root/arguments 2> /dev/null\\nexec %s "$@"\\n' "$(command -v $program)" > /usr/local/bin/$program
  chmod 755 /usr/local/bin/$program
done`;

describe('fencing for two pcs nodes', { skip: whyNoHosts() }, () => {
  let settings: string;
  let cluster: PcsCluster<PcsNodes>;
  let bmcs: Bmcs;
  let app: HostApp;
  let hp1: Host;
  let hp2: Host;
  const ended = new Set<string>();

  const find = (): ClusterView | undefined => app.snapshot().clusters.find(({ name }) => name === 'web');
  const view = (): ClusterView => find() ?? assert.fail('the app shows no cluster');
  const readCib = (): Promise<string> => hp1.runOnConsole('cibadmin --query --scope configuration');
  const listFailures = ({ checks }: ProcedurePlan): string =>
    checks.flatMap(({ detail, state }) => (state === 'fail' ? detail : [])).join('\n');
  const withOptions = (nodeOptions: FenceDeviceRequest['nodeOptions']): FenceDeviceRequest => ({
    ...bmcs.request,
    nodeOptions: { ...bmcs.request.nodeOptions, ...nodeOptions },
  });

  async function waitForEnd(): Promise<OperationView> {
    const last = () =>
      app.snapshot().operations.findLast(({ id, kind }) => kind === 'set-up-fencing' && !ended.has(id));
    assert.ok(await until(() => last()?.outcome !== undefined, 600_000, 200), JSON.stringify(last()));
    const operation = last() ?? assert.fail();
    ended.add(operation.id);
    return operation;
  }

  async function setUp(request: FenceDeviceRequest | null): Promise<OperationView> {
    const { confirmations } = await app.api.planFencing(view().id, request);
    await app.api.setUpFencing(view().id, request, { confirmed: confirmations.map(({ id }) => id), passwords: {} });
    return waitForEnd();
  }

  /** Lets a test run without those before it. */
  async function ensureFencing(): Promise<void> {
    if (!(await readCib()).includes('fence-hp1')) assert.equal((await setUp(bmcs.request)).error, null);
  }

  async function waitForView(what: string, isThere: (cluster: ClusterView) => boolean): Promise<void> {
    const hasCome = await until(() => find() !== undefined && isThere(view()), 180_000, 300);
    assert.ok(hasCome, `${what}: ${JSON.stringify(find()?.findings.map(({ message }) => message))}`);
  }

  before(async () => {
    settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
    cluster = await PcsCluster.up({ size: 2 });
    [hp1, hp2] = cluster.nodes;
    await cluster.qnetd.cutPower();
    bmcs = await Bmcs.start(cluster.lab, cluster.nodes);
    await hp1.runOnConsole(FOLLOW_TUTORIAL);
    const prepare = `${REMOVE_PCSD}\n${setEnabled('corosync pacemaker', true)}\n${RECORD_ARGUMENTS}`;
    await Promise.all(cluster.nodes.map((host) => host.runOnConsole(prepare)));
    app = await appOn(cluster.lab, settings, settings, cluster.nodes);
    await waitForView('the finding', ({ findings }) => findings.some(({ fault }) => fault === 'fencing-disabled'));
  });
  after(async () => {
    app?.close();
    await bmcs?.close();
    await cluster?.down();
    rmSync(settings, { recursive: true, force: true, maxRetries: 3 });
  });

  test('the agent is installed on request, and a wrong password saves nothing', async () => {
    const before = await readCib();
    const request = withOptions({ hp2: { ip: bmcs.addressOf(hp2), password: `${SECRET}-wrong` } });
    const { confirmations } = await app.api.planFencing(view().id, request);
    assert.match(confirmations.map(({ text }) => text).join(), /^Install fence-agents.* on hp1,Install .* on hp2$/);
    const { error } = await setUp(request);
    assert.match(error ?? '', /^The device that fences hp2 is not responding: .*that hp1 can reach it\./);
    assert.equal(await readCib(), before);
  });

  test('the finding leads to the form, which refuses one controller for both nodes and then sets up fencing', async () => {
    const server = await serveBrowser(app, { staticDirectory: await buildPage(project) });
    const opened = await openPage(server.address());
    try {
      const { page } = opened;
      page.setDefaultTimeout(120_000);
      const at = (id: string): Locator => page.getByTestId(id);
      await page.getByRole('button', { name: 'Set up fencing…' }).first().click();
      await at('fence-username').fill(BMC_LOGIN.username);
      await at('fence-password').fill(BMC_LOGIN.password);
      for (const { name } of cluster.nodes) await at(`fence-${name}:ip`).fill(bmcs.addressOf(hp1));
      await page.getByText('Use sbd instead').click();
      await page.getByText('pcs stonith sbd enable device=DISK').waitFor();
      await inAllLooks(opened, 'fencing-form');
      await at('fencing-test').click();
      await page.getByText('control the same machine').waitFor();
      assert.ok(await at('fencing-start').isDisabled());
      await at('fencing-back').click();
      await at('fence-hp2:ip').fill(bmcs.addressOf(hp2));
      await at('fencing-test').click();
      await page.getByText('Fencing of hp1 waits 15 s').waitFor();
      await inAllLooks(opened, 'fencing-plan');
      await at('fencing-start').click();
      assert.equal((await waitForEnd()).error, null);
    } finally {
      await opened.close();
      await server.close();
    }
    const cib = await readCib();
    assert.match(cib, /name="stonith-enabled" value="true"/);
    assert.deepEqual(cib.match(/fence-hp\d-options-pcmk_delay\w+/g), ['fence-hp1-options-pcmk_delay_base']);
    assert.equal(await hp1.runOnConsole('crm_verify --live-check 2>&1'), '');
    assert.deepEqual(bmcs.fenced, []);
    await app.api.checkUp(view().id);
    await waitForView('no finding', ({ findings }) => !findings.some(({ fault = '' }) => /fenc/.test(fault)));
  });

  test('no password is in an argument list, or in anything that the app stores or exports', async () => {
    await ensureFencing();
    const { id } = view();
    const files = readdirSync(settings, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const ofNodes = (script: string): Promise<string[]> =>
      Promise.all(cluster.nodes.map((host) => host.runOnConsole(script)));
    const bundle = await app.api.supportReport(id, Date.now() - 3_600_000);
    const pieces = Array.from({ length: bundle.pieces }, async (_, piece) =>
      Buffer.from(await app.api.reportPiece(bundle.id, piece), 'base64'),
    );
    const texts = {
      ...Object.fromEntries(files.map(({ name, parentPath }) => [name, readFileSync(join(parentPath, name), 'utf8')])),
      arguments: await ofNodes('cat /root/arguments'),
      journal: await ofNodes('journalctl --quiet --all'),
      snapshot: app.snapshot(),
      commands: await app.api.exportCommandLog({}),
      capture: await app.api.saveCapture(id),
      bundle: gunzipSync(Buffer.concat(await Promise.all(pieces))).toString(),
    };
    assert.match(texts.arguments.join(), /cibadmin --modify --allow-create --scope configuration --xml-pipe/);
    assert.match(JSON.stringify(texts.commands), /fence_ipmilan[^]*--xml-pipe/);
    assert.match(await readCib(), new RegExp(SECRET));
    for (const [name, text] of Object.entries(texts)) assert.ok(!JSON.stringify(text).includes(SECRET), name);
  });

  test('a drill isolates only the node that the delay does not favor, and its controller resets it', async () => {
    await ensureFencing();
    const requestFor = (node: string) => ({ fault: { kind: 'isolate', node } as const, guests: null, watch: null });
    const planFor = (node: string) => app.api.planDrill(view().id, requestFor(node));
    // The checks need a moment after the change.
    let plan = await planFor('hp2');
    await until(
      async () => plan.refusals.length === 0 || (plan = await planFor('hp2')).refusals.length === 0,
      75_000,
      3000,
    );
    assert.deepEqual(plan.refusals, []);
    assert.match(plan.warnings.join(), /gives hp1 a lead of 15 s/);
    assert.match((await planFor('hp1')).refusals.join(), /Isolate hp2 instead/);
    const workloads = (view().workloads ?? []).map(({ id }) => id);
    await app.api.startDrill(view().id, requestFor('hp2'), { clusterName: 'web', workloads });
    assert.ok(await until(() => Boolean(find()?.drill?.last.outcome), 420_000, 500));
    const { id, outcome } = view().drill?.last ?? assert.fail();
    assert.equal(outcome?.kind, 'passed', JSON.stringify(view().drill?.last));
    assert.deepEqual(bmcs.fenced, ['hp2']);
    assert.ok(!(await app.api.drillReport(view().id, id, 'html')).includes(SECRET));
  });

  test('a device of another tool is kept, and must work before fencing is enabled', async () => {
    await hp1.runOnConsole(`set -e
crm_attribute --name stonith-enabled --update false
pcs stonith delete fence-hp2
pcs stonith create bmc2 fence_ipmilan ip=${bmcs.addressOf(hp2)} lanplus=1 username=admin password=wrong pcmk_host_list=hp2`);
    const { kept, nodes } = await app.api.fencingNeeds(view().id);
    assert.deepEqual({ kept, nodes }, { kept: [{ node: 'hp2', devices: ['bmc2'] }], nodes: ['hp1'] });
    assert.match(listFailures(await app.api.planFencing(view().id, bmcs.request)), /Correct or delete bmc2/);
    await hp1.runOnConsole('pcs stonith delete bmc2');
  });

  test('with a node down, the plan asks before Pacemaker fences it', async () => {
    await hp2.cutPower();
    await waitForView('the loss', ({ members }) => members.some(({ state }) => state === 'absent'));
    await hp1.runOnConsole('crm_resource --wait');
    const plan = await app.api.planFencing(view().id, bmcs.request);
    assert.equal(listFailures(plan), '');
    assert.match(JSON.stringify(plan.checks), /Tested only from hp1 itself.*powered off.*hp2 is unreachable/);
    assert.match(plan.confirmations.map(({ text }) => text).join(), /^Let Pacemaker fence hp2 at once/);
    assert.equal((await setUp(bmcs.request)).error, null);
    assert.match(await readCib(), /name="stonith-enabled" value="true"/);
    await waitForView('the return', ({ members }) => members.every(({ state }) => state === 'member'));
    assert.ok(!bmcs.fenced.includes('hp1'));
  });
});
