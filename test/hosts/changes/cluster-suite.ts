/** A cluster of three real hosts, on either engine. Each test leaves the cluster whole for the next. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { configVersionOf } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { until } from '../../../agent/os/wait.ts';
import { installAgentOn } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { beginWriter } from './writer.ts';

/** A cluster must be whole again this long after a reboot or a power cut. */
const BACK_MS = 60_000;

export function clusterOnRealHosts(engine: EngineKind): void {
  describe(`three real hosts on ${engine}`, { skip: whyNoHosts() }, () => {
    let lab: HostLab;
    let hosts: readonly [Host, Host, Host];

    const status = async (host: Host): Promise<EngineStatus | null> => {
      const { code, stdout } = await host.attempt('pvecm status --json');
      return code === 0 ? (JSON.parse(stdout) as EngineStatus) : null;
    };
    const describeStatus = async (host: Host): Promise<string> => {
      const seen = await status(host);
      if (seen === null) return `${host.name} has no engine that answers`;
      const files = (await writable(host)) ? 'writable' : 'not writable';
      return `${host.name} counts ${seen.quorum.totalVotes} votes, runs version ${seen.configVersion}, and /etc/pve is ${files}`;
    };
    const writable = async (host: Host): Promise<boolean> =>
      (await host.attempt('mountpoint -q /etc/pve && touch /etc/pve/writable')).code === 0;
    /** Every host has quorum with three votes, and can write to /etc/pve. */
    async function isWhole(): Promise<boolean> {
      const seen = await Promise.all(
        hosts.map(async (host) => {
          const votes = (await status(host))?.quorum;
          return votes?.quorate === true && votes.totalVotes === 3 && (await writable(host));
        }),
      );
      return seen.every(Boolean);
    }
    async function becomesWhole(when: string): Promise<void> {
      const begun = performance.now();
      const is = await until(isWhole, BACK_MS, 500);
      const seen = is ? [] : await Promise.all(hosts.map(describeStatus));
      assert.ok(is, `${BACK_MS / 1000} s after ${when} the cluster is not whole: ${seen.join('; ')}`);
      console.log(`whole ${((performance.now() - begun) / 1000).toFixed(1)} s after ${when}`);
    }

    before(async () => {
      lab = await HostLab.up(3);
      const [hp1, hp2, hp3] = lab.hosts;
      assert.ok(hp1 && hp2 && hp3);
      hosts = [hp1, hp2, hp3];
      await installAgentOn(lab);
    });
    after(() => lab?.down());

    test('"pvecm create" and "pvecm add" form a cluster, and "pvecm status" shows it as the manual does', async () => {
      const [hp1, hp2, hp3] = hosts;
      await hp1.run(`pvecm create lab ${engine === 'corosync' ? '--engine corosync' : ''}`);
      for (const host of [hp2, hp3]) {
        await lab.allowLogin(host, hp1);
        const steps = await host.run(`pvecm add ${hp1.address} 2>&1`);
        // The members do not wait for the node as long as a download may take.
        if (engine === 'corosync') assert.match(steps, /Corosync \S+ was installed .* joins as node/s);
      }
      await becomesWhole('the last "pvecm add"');
      assert.match(await hp2.run('pvecm nodes'), /^ +1 +1 hp1\n +2 +1 hp2 \(local\)\n +3 +1 hp3$/m);
      const said = await hp2.run('pvecm status');
      assert.match(said, /Nodes: +3\n/);
      assert.match(said, /Quorate: +Yes\n/);
      assert.match(said, /Expected votes: +3\nHighest expected: +3\nTotal votes: +3\nQuorum: +2/);
      assert.match(said, new RegExp(`0x00000002 +1 ${hp2.address} \\(local\\)`));
      assert.equal((await status(hp1))?.engine, engine);
    });

    test('a host is a member again after a reboot, and the others can write all the time', async () => {
      const [hp1, , hp3] = hosts;
      const writer = await beginWriter(hp1, 'reboot');
      await hp3.reboot();
      await becomesWhole('the reboot of one');
      assert.equal(await writer.stop(), null);
    });

    test('after a power cut of all hosts the cluster is whole within 60 s, with every acknowledged write', async () => {
      const writers = await Promise.all(hosts.map((host) => beginWriter(host, `cut-${host.name}`)));
      const haveWritten = await until(() => writers.every(({ acknowledged }) => acknowledged() > 20), 30_000);
      assert.ok(haveWritten, 'after 30 s a host has no 20 acknowledged writes');
      await Promise.all(hosts.map((host) => host.cutPower()));
      await Promise.all(writers.map((writer) => writer.stop()));
      await Promise.all(hosts.map((host) => host.start()));
      await becomesWhole('the power cut of all');
      for (const { folder, acknowledged } of writers) {
        const kept = await hosts[0].run(`cat ${folder}/last`);
        assert.ok(Number(kept) >= acknowledged(), `${folder}: ${kept.trim()}, acknowledged ${acknowledged()}`);
      }
    });

    if (engine === 'corosync')
      test('an apply reads the units and the journal of systemd', async () => {
        const [hp1, hp2] = hosts;
        const apply = (edit: string) =>
          hp1.attempt(`sed '${edit}' /etc/pve/corosync.conf > new.conf && pvecm conf apply new.conf --yes 2>&1`);
        const rejected = await apply('s/^totem {/&\\n  knet_pmtud_interval: 100000/');
        assert.match(rejected.stdout, /knet has rejected totem\.knet_pmtud_interval.*is running again on all nodes/);
        const toActive = 's/link_mode: passive/link_mode: active/';
        await hp2.run('systemctl mask corosync');
        const masked = await apply(toActive);
        await hp2.run('systemctl unmask corosync');
        assert.match(masked.stdout, /corosync, which is masked on hp2.*Nothing was changed/);
        assert.match((await apply(toActive)).stdout, /Cluster services: (\d+) running -> \1 running\n[^]*is confirmed/);
      });

    test('systemd restarts an engine that crashed', async () => {
      const unit = engine === 'corosync' ? 'corosync' : 'ringmaster-pmxcfs';
      const processOf = (): Promise<string> => hosts[1].run(`systemctl show --property=MainPID --value ${unit}`);
      const crashed = await processOf();
      await hosts[1].run(`systemctl kill -s KILL ${unit}`);
      const isNew = await until(async () => !['0', crashed.trim()].includes((await processOf()).trim()), 30_000, 200);
      assert.ok(isNew, 'no new process after 30 s');
      await becomesWhole('the crash of an engine');
    });

    for (const [name, edit] of [
      ['a name that no host can resolve', 's/ring0_addr: .*[.]3$/ring0_addr: nosuchhost/'],
      ['more expected votes than there are', 's/^quorum {/quorum {\\n  expected_votes: 9/'],
    ] as const) {
      test(`after a power cut the cluster is whole again with ${name} in the corosync.conf of every host`, async () => {
        const bad = `sed -i '${edit}; s/config_version: .*/config_version: 90/' /etc/corosync/corosync.conf && sync`;
        for (const host of hosts) await host.run(bad);
        await Promise.all(hosts.map((host) => host.cutPower()));
        await Promise.all(hosts.map((host) => host.start()));
        await becomesWhole(`the power cut with ${name}`);
        assert.match(await hosts[2].run('pvecm status'), /Version 90 cannot be used/);
      });
    }

    const applyOnFirst = (key: string, options: string): Promise<string> =>
      hosts[0].run(
        `sed 's/^totem {/totem {\\n  ${key}/' /etc/pve/corosync.conf > new.conf && pvecm conf apply new.conf --yes ${options}`,
      );
    async function cutLast(): Promise<void> {
      await hosts[2].cutPower();
      const alone = await until(async () => (await status(hosts[0]))?.quorum.totalVotes === 2, 30_000, 300);
      assert.ok(alone, 'after 30 s the others still count its vote');
    }
    async function bootLast(): Promise<void> {
      await hosts[2].start();
      await becomesWhole('the return of a host that missed a change');
      // Corosync logs this when it exits because of an old config_version, which can leave a ghost member on the other nodes.
      assert.doesNotMatch(await hosts[2].run('journalctl --boot --unit=corosync'), /my config version/);
    }
    async function assertLastRunsSharedConf(): Promise<void> {
      const [hp1, , hp3] = hosts;
      const text = await hp1.run('cat /etc/pve/corosync.conf');
      const isLoaded = async (): Promise<boolean> => (await status(hp3))?.configVersion === configVersionOf(text);
      assert.ok(await until(isLoaded, 30_000, 300), 'after 30 s its engine still runs the old file');
      assert.equal(await hp3.run('cat /etc/corosync/corosync.conf'), text);
    }

    test('a host that was off while corosync.conf changed gets the new file when it starts', async () => {
      await cutLast();
      await applyOnFirst('join: 60', '');
      await bootLast();
      await assertLastRunsSharedConf();
    });

    test('a host that boots during a trial joins at its first start, and gets the file when it is kept', async () => {
      await cutLast();
      await applyOnFirst('merge: 210', '--confirm-within 600');
      await bootLast();
      // hp3 has no rollback timer, so it gets the new file only after the confirmation.
      await hosts[0].run('pvecm conf confirm --accept-loss settings');
      await assertLastRunsSharedConf();
    });

    test('a host that lost power in a trial joins at its first start after a later change', async () => {
      await applyOnFirst('token_warning: 70', '--confirm-within 600');
      await cutLast();
      // The command reports a failure, because the cluster had three nodes before the trial.
      await hosts[0].attempt('timeout 10 pvecm conf revert');
      await applyOnFirst('downcheck: 1100', '');
      await bootLast();
      await assertLastRunsSharedConf();
    });
  });
}
