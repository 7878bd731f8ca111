/** From a drawn file, two standalone Proxmox VE hosts and a QDevice server without sshd to a cluster, through the page. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { buildPage } from '../../../build/page.ts';
import { serveBrowser, type BrowserServer } from '../../../electron/host/web/server.ts';
import { openPage, project, type OpenPage } from '../../e2e/app.ts';
import { inAllLooks } from '../../e2e/looks.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import { asPasted, moveQnetd, PORT } from '../qdevice/server-without-ssh.ts';
import { AppThatBuilds, BUILD_MS, NAME } from './app-that-builds.ts';
import { BuildingUser } from './building-user.ts';

const drawNode = (name: string, id: number): string =>
  `  node {\n    name: ${name}\n    nodeid: ${id}\n    quorum_votes: 1\n    ring0_addr: 172.30.0.${id}\n    ring1_addr: 172.31.0.${id}\n  }`;

/** Neither the names nor the addresses are those of the hosts. */
const draw = (qnetd: string): string => `nodelist {
${drawNode('left', 1)}
${drawNode('right', 5)}
}

quorum {
  provider: corosync_votequorum
  device {
    model: net
    votes: 1
    net {
      algorithm: ffsplit
      host: ${qnetd}
      port: ${PORT}
      tls: on
    }
  }
}

totem {
  cluster_name: ${NAME}
  config_version: 1
  secauth: on
  token: 5000
  version: 2
}
`;

describe('a Proxmox VE cluster from a drawn file', { skip: whyNoHosts() }, () => {
  let pve: PveCluster;
  let on: AppThatBuilds;
  let server: BrowserServer;
  let view: OpenPage;

  before(async () => {
    const staticDirectory = await buildPage(project);
    pve = await PveCluster.up({ nodeCount: 0, spareCount: 2, hasQnetd: true });
    on = new AppThatBuilds(pve.lab, () => pve.down());
    await moveQnetd(pve.qnetd);
    server = await serveBrowser(on.app, { staticDirectory });
    view = await openPage(server.address());
  });
  after(async () => {
    await view?.close();
    await server?.close();
    await on?.remove();
  });

  test('runs the drawn links, node IDs, timer and QDevice, and passes the drill that the last screen offers', async () => {
    const user = await BuildingUser.at(view);
    const { page } = view;
    const at = (id: string) => page.getByTestId(id);
    for (const host of pve.spares) await user.addHost(host, pve.lab.identityFile);
    await user.openCanvas();
    const buffer = Buffer.from(draw(pve.qnetd.address));
    await at('file-chooser').setInputFiles({ name: 'corosync.conf', mimeType: 'text/plain', buffer });
    await at('diagram-host-hp2').dragTo(at('draft-node-right').getByRole('button').first());
    await at('diagram-host-hp1').press('Enter');
    await at('fit-notice').getByText(/left/).first().waitFor();
    await inAllLooks(view, 'build-differences');
    await at('fit-file').click();
    await at('draft-node-hp2').waitFor();
    assert.doesNotMatch(await page.getByRole('main').innerText(), /renam/i);
    await inAllLooks(view, 'build-corrected');
    await at('build-cluster').click();
    await inAllLooks(view, 'build-proxmox-form');
    await user.confirmPlan('build-proxmox-plan');
    await on.assertBuilt();

    await at('build-qdevice').waitFor();
    await inAllLooks(view, 'build-qdevice');
    await at('build-qdevice').click();
    await page.getByRole('button', { name: 'Show the command' }).click();
    const command = await at('qdevice-command').innerText();
    await page.getByLabel('Output of the command').fill(asPasted(command, await pve.qnetd.runOnConsole(command)));
    await at('qdevice-confirm').click();
    await at('build-drill').waitFor({ timeout: BUILD_MS });
    await user.passDrill(on);

    for (const host of pve.spares) {
      const status = await host.runOnConsole('pvecm status 2>&1');
      assert.match(status, /Quorate: +Yes[^]*Expected votes: +3\n.*\nTotal votes: +3\n/);
      assert.match(status, /0x00000001 +1 +A,V,[^]*0x00000005 +1 +A,V,/);
      const keys = await host.runOnConsole('corosync-cmapctl');
      assert.match(keys, /^totem\.token \S+ = 5000$/m);
      assert.match(keys, /^runtime\.members\.5\.ip .*r\(1\)/m);
    }
    assert.deepEqual(view.complaints, []);
  });
});
