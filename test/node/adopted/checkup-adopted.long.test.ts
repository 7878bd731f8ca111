/** The check-up of a cluster that runs Corosync and not our agent. Each test provokes findings on real nodes, and ends their causes. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { addLink } from '../../../agent/core/conf/index.ts';
import type { Finding } from '../../../agent/core/health/finding.ts';
import type { ClusterCheckup } from '../../../electron/host/api.ts';
import { AppOnCluster, LOCAL_CONF } from '../app-on-cluster.ts';
import { CorosyncHosts } from '../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';
import { dropping, faultsOf, foundIn, STOP_DROPPING } from '../provoked-faults.ts';
import { NO_SBD, SEEMING_SBD } from '../seeming-sbd.ts';

const NAMES = ['db1', 'db2', 'db3'];
const KEY = '/etc/corosync/authkey';
const BACK_MS = 60_000;

describe('the check-up of an adopted cluster', { skip: whyNoCorosyncLab, timeout: 440_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;
  const checkUp = (): Promise<ClusterCheckup> => on.app.api.checkUp(on.cluster.id);
  const everywhere = (script: string): Promise<unknown> => Promise.all(NAMES.map((name) => hosts.run(name, script)));
  const live = (id: string): Finding | null => on.cluster.findings.find((one) => one.id === id) ?? null;
  const second = (name: string): string => hosts.address(name).replace(/^\d+\.\d+\.\d+/, '198.18.7');
  /** Waits until knet on `name` has this state of its link to the node. */
  const linkIs = (name: string, peer: number, link: number, connected: 0 | 1): Promise<unknown> =>
    until(`link ${link} from ${name} to node ${peer} is ${connected}`, BACK_MS, async () =>
      (
        await hosts.on(name, `corosync-cmapctl -m stats -g stats.knet.node${peer}.link${link}.connected`)
      ).stdout.includes(`= ${connected}`),
    );

  before(async () => {
    hosts = await CorosyncHosts.make(NAMES);
    for (const name of NAMES) await hosts.run(name, `ip addr add ${second(name)}/24 dev eth0`);
    const addresses = new Map(NAMES.map((name, index) => [index + 1, second(name)]));
    const conf = addLink(hosts.conf('payroll', NAMES, 2000), 1, addresses);
    assert.ok(conf.ok);
    await hosts.startCorosync(NAMES, conf.value);
    on = new AppOnCluster(hosts, 'payroll');
    await on.app.api.addHost(hosts.host('db1'));
    await until('the ring of three', BACK_MS, () => on.ringOf(3));
  });
  after(() => on.remove());

  test('names the nodes that it could not ask; with all of them a healthy cluster has no warning, and nothing is left behind', async () => {
    for (const peer of [2, 3]) await linkIs('db1', peer, 1, 1);
    const partly = await checkUp();
    assert.deepEqual([faultsOf(partly), partly.silent.map(({ name }) => name)], [[], ['db2', 'db3']]);
    for (const name of ['db2', 'db3']) await on.app.api.addHost(hosts.host(name));
    await until('the files of all three', BACK_MS, () => on.knowsAllFiles());
    await linkIs('db2', 3, 1, 1);
    const files = (): Promise<string> =>
      hosts.run('db1', 'find /var/lib/corosync /etc/corosync /root /tmp /run -maxdepth 2 | sort');
    const former = await files();
    const checkup = await checkUp();
    assert.deepEqual([faultsOf(checkup), checkup.unchecked, checkup.silent], [[], [], []]);
    assert.match(foundIn(checkup, 'one-link', 'info'), /All links of db1, db2 and db3 use the same NIC/);
    assert.equal(await files(), former);
  });

  test('finds an edit that was never loaded, lost large packets, storage on the card, a clock, a slow disk and a short watchdog', async () => {
    await everywhere(`sed -i 's/token: 2000/token: 2500/' /${LOCAL_CONF}`);
    await hosts.run('db3', dropping('ip length > 1200 ip protocol icmp'));
    await hosts.run(
      'db2',
      `printf '#!/bin/sh\\nexec /bin/date -d "+5 seconds" "$@"\\n' > /usr/local/bin/date; chmod +x /usr/local/bin/date`,
    );
    const slowly = 'exec strace -o /dev/null -e trace=fsync -e inject=fsync:delay_enter=1100000 /bin/sync "$@"';
    await hosts.run(
      'db1',
      `printf '#!/bin/sh\\n${slowly}\\n' > /usr/local/bin/sync; chmod +x /usr/local/bin/sync; ${SEEMING_SBD}`,
    );
    // The SSH server of db2 stands in for an NFS server.
    await hosts.run(
      'db2',
      `nft 'table ip nfs { chain in { type nat hook prerouting priority -100; tcp dport 2049 redirect to :22; }; }'`,
    );
    await hosts.run(
      'db1',
      `bash -c 'exec 3<>/dev/tcp/${hosts.address('db2')}/2049; sleep 100 >/dev/null 2>&1 & echo $! > /root/client'`,
    );
    const checkup = await checkUp();
    await hosts.run('db1', `kill "$(cat /root/client)"; rm /usr/local/bin/sync; ${NO_SBD}`);
    await hosts.run('db2', 'rm /usr/local/bin/date');
    await hosts.run('db3', STOP_DROPPING);
    await everywhere(`sed -i 's/token: 2500/token: 2000/' /${LOCAL_CONF}`);
    assert.match(
      foundIn(checkup, 'stale', 'warning'),
      /db1, db2 and db3 run with settings that differ.*totem.token is 2000 instead of 2500/,
    );
    assert.match(foundIn(checkup, 'mtu', 'warning'), /Link 0 of db3 drops large packets.*but not pings of 1500 bytes/);
    assert.match(foundIn(checkup, 'storage', 'warning'), /on db1\..*eth0 carries link 0 as well as NFS with/);
    assert.match(foundIn(checkup, 'clock', 'error'), /The clock of db2 is [45]\.\d s ahead of the others/);
    assert.match(foundIn(checkup, 'disk-slow', 'warning'), /on db1 is slow/);
    assert.equal(checkup.findings[0]?.id, 'clock');
  });

  test('a link that flaps is named', async () => {
    for (let fall = 0; fall < 4; fall += 1) {
      await hosts.run('db2', dropping(`ip saddr ${second('db1')}`));
      await Promise.all([linkIs('db1', 2, 1, 0), linkIs('db2', 1, 1, 0)]);
      await hosts.run('db2', STOP_DROPPING);
      await Promise.all([linkIs('db1', 2, 1, 1), linkIs('db2', 1, 1, 1)]);
    }
    const { message, remedy } = await until('the finding', BACK_MS, () => live('link-flaps'));
    assert.match(`${message} ${remedy?.text}`, /^Link 1 between db1 and db2 has gone down \d times.* Check the cable/);
  });

  test('restarts, another key and pauses are named as such, and the cable is not blamed for them', async () => {
    const restart = async (script: string, returns: boolean): Promise<void> => {
      await hosts.run('db3', `service corosync stop; ${script}`);
      await linkIs('db1', 3, 0, 0);
      await hosts.run('db3', 'service corosync start');
      if (returns) await linkIs('db1', 3, 0, 1);
    };
    await restart(':', true);
    await restart(`cp -p ${KEY} /root/key; head -c 256 /dev/urandom > ${KEY}`, false);
    const keys = await until('the finding', BACK_MS, () => live('keys-differ'));
    assert.match(keys.message, /^db3 has a different cluster key than db1 and db2/);
    await restart(`cp -p /root/key ${KEY}`, true);
    for (let pause = 0; pause < 3; pause += 1) {
      await until('db3 in the ring', BACK_MS, async () =>
        /Nodes: +3/.test((await hosts.on('db1', 'corosync-quorumtool -s')).stdout),
      );
      // The ring may return over one link. knet counts a loss only for a link that was up.
      for (const link of [0, 1]) await linkIs('db1', 3, link, 1);
      await hosts.run('db3', 'kill -STOP $(pidof corosync)');
      await until('db3 out of the ring', BACK_MS, async () =>
        /Nodes: +2/.test((await hosts.on('db1', 'corosync-quorumtool -s')).stdout),
      );
      await hosts.run('db3', 'kill -CONT $(pidof corosync)');
    }
    for (const link of [0, 1]) await linkIs('db1', 3, link, 1);
    const checkup = await checkUp();
    assert.match(
      foundIn(checkup, 'token-short', 'warning'),
      /The cluster engine on db3 was paused for [\d.]+ s, and the token timeout is 2\.[67] s/,
    );
    const downs = on.app.snapshot().hosts[0]?.adopted?.links.find(({ peer }) => peer === 3)?.downs ?? 0;
    assert.ok(downs >= 5, `db1 has lost db3 ${downs} times`);
    assert.deepEqual(
      checkup.findings.filter(({ id }) => id === 'link-flaps').map(({ nodes }) => nodes),
      [['db1', 'db2']],
    );
  });
});
