/** The app's answer before a reboot in Pacemaker's maintenance mode, against what the reboot then does to the resources. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { appOn } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { LOG_RESOURCES } from '../resource-log.ts';
import { waitForStopAnswer, waitForWorkloads } from './app-answers.ts';

test(
  'a reboot in maintenance mode is not called safe: it skips the stop action, or ends in a fencing',
  { skip: whyNoHosts() },
  async (t) => {
    const cluster = await PcsCluster.up();
    t.after(() => cluster.down());
    const [hp1] = cluster.nodes;
    await Promise.all(cluster.nodes.map((node) => node.run(LOG_RESOURCES)));
    await hp1.run('pcs resource restart service');
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
    const app = await appOn(cluster.lab, settings);
    t.after(() => {
      app.close();
      rmSync(settings, { recursive: true, force: true });
    });
    const name = (await hp1.run('crm_resource --quiet --locate --resource app')).trim();
    const node = cluster.nodes.find((candidate) => candidate.name === name) ?? assert.fail(name);
    await waitForStopAnswer(app, node, /^Yes[^]*Pacemaker moves address and app/);

    await hp1.run('pcs property set maintenance-mode=true');
    const answer = await waitForStopAnswer(app, node, /^No: Pacemaker would not stop 3 resources first\./);
    await node.run(/"(crm_resource [^"]* app)"/.exec(answer)?.[1] ?? assert.fail(answer));
    await node.reboot();
    const runs = (await cluster.lab.readRuns()).filter(({ id }) => id !== 'db');
    assert.deepEqual(runs.map(({ id, wasKilled }) => `${id} ${wasKilled}`).sort(), ['address true', 'app false']);

    await node.run('pcs cluster start');
    await waitForWorkloads(app, /^no\n.*address.* not running\. Pacemaker does not start .* in maintenance mode\./);
    await hp1.run('pcs property set maintenance-mode=false');
    await waitForWorkloads(app, /^yes/);
    await waitForStopAnswer(app, node, /^Yes/);

    const begin = `crm_attribute --node ${name} --name maintenance --lifetime reboot --update true`;
    await hp1.run(`crm_resource --wait; ${begin}`);
    const refusal = await waitForStopAnswer(app, node, new RegExp(`^No: Pacemaker may fence ${name}\\.`));
    await hp1.run(/"(crm_attribute .*?)"/.exec(refusal)?.[1] ?? assert.fail(refusal));
    await waitForStopAnswer(app, node, /^Yes/);
    await node.run(`${begin}; crm_resource --wait`);
    await node.attemptOnConsole('systemctl --no-block poweroff');
    // pcsd-ruby sometimes does not stop, and systemd then waits 90 s before it kills the service.
    const hasLeft = await until(() => !node.isOn || cluster.power.fenced.includes(name), 150_000, 500);
    const state = await node.attemptOnConsole('systemctl list-jobs; ps -eo pid,stat,args; journalctl -n 40');
    assert.ok(hasLeft, `${name} does not power off:\n${state.stdout}${state.stderr}`);
    // A clean exit does not always run the scheduler. Any change does, and so does cluster-recheck-interval.
    const other = cluster.nodes.find((host) => host !== node) ?? assert.fail();
    await other.run('crm_attribute --name cluster-recheck-interval --update 10min');
    const isFenced = await until(() => cluster.power.fenced.includes(name), 90_000, 500);
    const logs = cluster.nodes.map((host) => host.attemptOnConsole('journalctl -u pacemaker -n 40'));
    assert.ok(isFenced, (await Promise.all(logs)).map(({ stdout }) => stdout).join('\n'));
  },
);
