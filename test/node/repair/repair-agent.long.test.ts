/** Breaks a cluster of our agent on each engine, repairs it through the app, and reboots every node. hosts/repair/fixes-agent and the broken states have the plain cases. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { configVersionOf, setNodeKey, setValue } from '../../../agent/core/conf/index.ts';
import type { ConfRecord } from '../../../agent/node/conf-record.ts';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import type { RepairPlan } from '../../../agent/core/repair/plan-types.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { must } from '../../../electron/lab/run.ts';
import { IN_THE_MOUNT, LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';
import { RepairThroughApp } from './repair-through-app.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const MAJORITY = ['pve1', 'pve2'];
const CONF = '/etc/corosync/corosync.conf';
const WRITE = `${IN_THE_MOUNT} && date > probe`;

for (const [engine, skip] of [
  ['totem', whyNoLab],
  ['corosync', whyNoCorosyncLab],
] as const)
  describe(`the repair of a cluster with our agent on ${engine}`, { skip }, () => {
    const lab = new LabNodes();
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-repair-'));
    let backend: HostApp;
    let app: RepairThroughApp;
    let ssh: string;

    async function checkHealthy(names: readonly string[], expected: RegExp): Promise<void> {
      for (const name of names) {
        await until(`quorum on ${name}`, 60_000, () => lab.quorate(name, names.length));
        await lab.shows(name, `${WRITE} && cmp corosync.conf ${CONF} && echo yes`, 'yes\n', 30_000);
        const text = lab.run(name, `cat ${CONF}`);
        assert.match(text, expected);
        assert.match(lab.run(name, 'pvecm status'), /^Quorate: +Yes$/m);
        await until(`the version on ${name}`, 30_000, () => lab.status(name)?.configVersion === configVersionOf(text));
      }
    }

    async function checkWithReboot(names: readonly string[], expected = /./): Promise<void> {
      await checkHealthy(names, expected);
      await lab.together(...names.map((name) => ['kill', name]));
      await lab.together(...names.map((name) => ['start', name]));
      await checkHealthy(names, expected);
    }

    /** No file, last good file or /etc/pve of any node is newer than what pve1 runs. */
    function checkNoHigherVersion(): void {
      const running = lab.status('pve1')?.configVersion ?? assert.fail();
      for (const name of NODES) {
        const { proven } = JSON.parse(lab.run(name, 'cat /var/lib/ringmaster/last-good-conf.json')) as ConfRecord;
        const files = [CONF, '/etc/pve/corosync.conf'].map((file) => lab.run(name, `cat ${file}`));
        for (const text of [...files, ...proven.map((good) => good.text)])
          assert.ok((configVersionOf(text) ?? 0) <= running, `${name} is above version ${running}:\n${text}`);
      }
    }

    /** Changes the node's Corosync address. The node keeps its other address, which the app uses for SSH. */
    const changeAddress = (name: string, address: string): void =>
      void lab.run(
        name,
        `ip address flush dev eth0 to 10.98.0.0/24; ip address flush dev eth0 to 10.99.0.0/24; ip address add ${address}/24 dev eth0`,
      );

    async function cutOff(name: string, address: string): Promise<void> {
      changeAddress(name, address);
      for (const other of MAJORITY)
        await lab.shows(other, `${WRITE} && pvecm status | grep -c '^Nodes: *2'`, '1\n', 60_000);
    }

    before(async () => {
      const { identityFile, knownHostsFile, nodes, user } = await lab.formed({ engine });
      NODES.forEach((name, index) => changeAddress(name, `10.99.0.${index + 1}`));
      lab.run('pve1', 'pvecm readdress --network 10.99.0.0/24 --yes');
      ssh = `ssh -F none -o BatchMode=yes -o IdentitiesOnly=yes -o UserKnownHostsFile=${knownHostsFile}`;
      backend = new HostApp({
        settingsDirectory: settings,
        knownHostsFile,
        lab: null,
        bundleDirectory: join(settings, 'no-bundle'),
        shell: 'browser',
      });
      for (const { address, name, port } of nodes)
        await backend.api.addHost({ name, address, port, user, identityFile });
      app = new RepairThroughApp(backend, lab.status('pve1')?.clusterName ?? '');
    });
    after(() => {
      backend?.close();
      lab.remove();
      rmSync(settings, { recursive: true, force: true });
    });

    test('a failed and an interrupted repair leave no higher version, and an apply works in between', async () => {
      await cutOff('pve3', '10.99.0.23');
      lab.run('pve2', `rm -f ${CONF}.bak && mkdir ${CONF}.bak`);
      const failed = await app.attempt(await app.plan(['address-changed']));
      assert.equal(failed.state, 'failed');
      checkNoHigherVersion();
      lab.run('pve2', `rmdir ${CONF}.bak`);
      const edit = (token: number): string =>
        `sed '/^ *token:/d; s/^totem {/&\\n  token: ${token}/' /etc/pve/corosync.conf`;
      lab.run('pve1', `${edit(3200)} | pvecm conf apply --yes -`);

      // The app dies when both running nodes have loaded the file, and /etc/pve does not have it yet.
      const plan = await app.plan(['address-changed', 'files-differ']);
      const steps = plan.steps.slice(0, plan.steps.findLastIndex(({ action }) => action.kind === 'reload') + 1);
      for (const { command, where } of steps) {
        lab.run(where, command);
        checkNoHigherVersion();
      }
      // They publish it by themselves, and pve3 fetches it.
      await checkHealthy(NODES, /ring0_addr: 10\.99\.0\.23$[^]*token: 3200$/m);
    });

    test('changed addresses of all nodes, with a reboot before the file is in /etc/pve', async () => {
      NODES.forEach((name, index) => changeAddress(name, `10.98.0.${index + 1}`));
      for (const name of NODES) await until(`${name} alone`, 60_000, () => lab.status(name)?.quorum.quorate !== true);
      const text = NODES.reduce(
        (conf, _name, index) => {
          const changed = setNodeKey(conf, index + 1, 'ring0_addr', `10.98.0.${index + 1}`);
          return changed.ok ? changed.value : assert.fail();
        },
        lab.run('pve1', `cat ${CONF}`),
      );
      const { steps } = await app.plan(['address-changed'], { text });
      const installed = steps.findLastIndex(({ action }) => action.kind === 'install-file') + 1;
      for (const { command, where } of steps.slice(0, installed)) lab.run(where, command);
      await lab.together(...NODES.map((name) => ['kill', name]));
      await lab.together(...NODES.map((name) => ['start', name]));
      await checkHealthy(NODES, /ring0_addr: 10\.98\.0\.3$/m);
    });

    test('the copied script installs an edit without quorum, on all nodes and in /etc/pve', async () => {
      for (const name of ['pve2', 'pve3']) lab.run(name, `${AGENT_PROGRAM} service stop engine`);
      lab.run('pve3', `${AGENT_PROGRAM} service stop pmxcfs`);
      const { conf } = await app.plan(['service-stopped']);
      const plan = await app.plan(['service-stopped'], { text: setValue(conf.text, 'totem', 'token', '3500') });
      await must('env', [`SSH=${ssh}`, 'sh', '-c', plan.script]);
      assert.equal(lab.run('pve1', 'cat /etc/pve/corosync.conf'), plan.conf.text);
      await checkWithReboot(NODES, /token: 3500$/m);
    });

    test('an edit of the votes gives the last node quorum, and it then removes the two lost nodes', async () => {
      // The network namespace of a node outlives it, and would still respond.
      for (const name of ['pve2', 'pve3'])
        lab.run(name, 'for nic in $(ls /sys/class/net); do ip link set "$nic" down; done');
      await lab.together(['kill', 'pve2'], ['kill', 'pve3']);
      const { conf } = await app.plan(['no-majority']);
      const votes = setNodeKey(conf.text, 1, 'quorum_votes', '3');
      await app.repair(['no-majority'], { text: votes.ok ? votes.value : assert.fail() });
      await lab.shows('pve1', `${WRITE} && grep -c 'quorum_votes: 3' corosync.conf`, '1\n');
      await lab.together(['kill', 'pve1']);
      await lab.together(['start', 'pve1']);
      await lab.shows('pve1', `${WRITE} && echo yes`, 'yes\n', 60_000);
      await until('three votes', 30_000, () => lab.quorate('pve1', 3));

      lab.run(
        'pve1',
        `sed 's/quorum_votes: 3/quorum_votes: 1/' ${CONF} > /root/next && pvecm conf install --force --restart /root/next`,
      );
      const request = { missingNodes: 'permanent' } as const;
      // The plan restarts the engine while the app still sees it starting.
      const isSettled = ({ steps }: RepairPlan): boolean =>
        steps.length > 0 && steps.every(({ action }) => action.kind !== 'stop' && action.kind !== 'start');
      await app.run(await app.plan(['no-majority', 'files-differ'], request, isSettled), request);
      await checkWithReboot(['pve1']);
    });
  });
