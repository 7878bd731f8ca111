/** From two bare Debian hosts to a Pacemaker cluster that has fenced a node, through the page. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { buildPage } from '../../../build/page.ts';
import { serveBrowser, type BrowserServer } from '../../../electron/host/web/server.ts';
import { openPage, project, type OpenPage } from '../../e2e/app.ts';
import { inAllLooks } from '../../e2e/looks.ts';
import { BMC_LOGIN, Bmcs } from '../bmc.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import { AppThatBuilds, NAME } from './app-that-builds.ts';
import { BuildingUser } from './building-user.ts';

describe('a Pacemaker cluster from bare hosts', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let on: AppThatBuilds;
  let bmcs: Bmcs;
  let server: BrowserServer;
  let view: OpenPage;

  before(async () => {
    const staticDirectory = await buildPage(project);
    lab = await HostLab.up(2);
    on = new AppThatBuilds(lab);
    bmcs = await Bmcs.start(lab, lab.hosts);
    server = await serveBrowser(on.app, { staticDirectory });
    view = await openPage(server.address());
  });
  after(async () => {
    await view?.close();
    await server?.close();
    await bmcs?.close();
    await on?.remove();
  });

  test('passes a fencing drill after at most 20 clicks and gestures', async () => {
    const user = await BuildingUser.at(view);
    const { page } = view;
    const at = (id: string) => page.getByTestId(id);
    for (const host of lab.hosts) await user.addHost(host, lab.identityFile);
    await user.openCanvas();
    await inAllLooks(view, 'build-empty');
    for (const { name } of lab.hosts) {
      await at(`diagram-host-${name}`).dragTo(at('diagram-canvas'), { targetPosition: { x: 60, y: 80 } });
      await at(`draft-node-${name}`).waitFor();
    }
    await inAllLooks(view, 'build-drawn');
    await at('build-cluster').click();
    await at('build-dialog').getByLabel('Cluster name').fill(NAME);
    await at('fence-username').fill(BMC_LOGIN.username);
    await at('fence-password').fill(BMC_LOGIN.password);
    for (const host of lab.hosts) await at(`fence-${host.name}:ip`).fill(bmcs.addressOf(host));
    await inAllLooks(view, 'build-form');
    await user.confirmPlan('build-plan');
    await on.assertBuilt();
    await user.passDrill(on);
    assert.deepEqual(bmcs.fenced, ['hp2']);
    console.log(`# ${user.gestures} clicks and gestures`);
    assert.ok(user.gestures <= 20);

    for (const host of lab.hosts) {
      const status = await host.runOnConsole('crm_resource --wait; pcs status');
      assert.match(status, /Online: \[ hp1 hp2 \][^]*fence-hp1.*Started[^]*fence-hp2.*Started/);
      assert.doesNotMatch(status, /warning|error|failed|stopped|disabled/i);
      assert.equal(await host.runOnConsole('crm_verify --live-check 2>&1'), '');
    }
    assert.deepEqual(view.complaints, []);
  });
});
