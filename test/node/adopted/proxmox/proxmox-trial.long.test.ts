/**
 * Trials of the firewall on Proxmox VE, and a node that has missed a change. sshd, Corosync, iptables and the rollback timer are real.
 * pve-firewall and pmxcfs are stand-ins.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { model, parse, removeNode, setConfigVersion, setValue } from '../../../../agent/core/conf/index.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { OperationView } from '../../../../electron/host/api.ts';
import { AppOnCluster, LOCAL_CONF } from '../../app-on-cluster.ts';
import { CorosyncHosts } from '../../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../../lab-nodes.ts';
import { PVE_FIREWALL } from './played-pve-firewall.ts';
import { installPmxcfs, whyNoStandIn } from './pve-programs.ts';

const NAMES = ['pve1', 'pve2', 'pve3'];
const FILE = 'firewall/cluster.fw';
const HOST_FILE = 'nodes/pve2/host.fw';
const rules = (...lines: readonly string[]): string => `[OPTIONS]\nenable: 1\n[RULES]\n${lines.join('\n')}\n`;
const CONFIRMED = rules('IN DROP -p tcp -dport 3128');

describe('Proxmox VE', { skip: whyNoCorosyncLab || whyNoStandIn, timeout: 600_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;

  const read = (name: string, file: string): string | null => {
    try {
      return readFileSync(hosts.path(name, `etc/pve/${file}`), 'utf8');
    } catch {
      return null;
    }
  };
  const write = async (file: string, text: string | null): Promise<void> => {
    const path = `/etc/pve/${file}`;
    const replace = `mkdir -p ${dirname(path)} && printf %s ${quote(text ?? '')} > ${path}.copy && mv ${path}.copy ${path}`;
    await hosts.run('pve1', text === null ? `rm -f ${path}` : replace);
    await until(`${file} on pve2`, 10_000, () => read('pve2', file) === text);
  };
  const hasQuorum = (name: string): boolean => read(name, '.members')?.includes('"quorate": 1') === true;

  const seen = (path: string): string | null => {
    const text = read('pve1', path);
    return text === null ? null : createHash('sha256').update(text).digest('hex');
  };
  const apply = async (text: string, confirmWithinMs = 60_000, path = FILE): Promise<OperationView> => {
    const files = [{ path, text, seen: seen(path) }];
    return on.ended((await on.app.api.applyFirewall(on.cluster.id, { files, confirmWithinMs })).operation);
  };
  const onTrial = async (text: string, confirmWithinMs?: number): Promise<string> => {
    const view = await apply(text, confirmWithinMs);
    assert.equal(view.state, 'done', JSON.stringify(view, null, 1));
    return view.id;
  };
  const kernel = async (): Promise<string[]> => Promise.all(NAMES.map((name) => hosts.run(name, 'iptables -S')));
  const everywhere = (text: string | null): boolean => NAMES.every((name) => read(name, FILE) === text);
  const startServices = (name: string): Promise<string> =>
    hosts.run(name, 'service pve-cluster start; setsid pve-firewall serve </dev/null >/dev/null 2>&1 &');
  const isOver = (): Promise<unknown> =>
    until('the end of the trial', 60_000, () => on.ringOf(3) && !on.cluster.firewallChange);

  before(async () => {
    hosts = await CorosyncHosts.make(NAMES);
    const logging = setValue(hosts.conf('virt', NAMES, 2000), 'logging', 'to_logfile', 'yes');
    const conf = setValue(logging, 'logging', 'logfile', '/var/log/corosync/corosync.log');
    await hosts.startCorosync(NAMES, conf);
    for (const name of NAMES) {
      installPmxcfs(hosts.path(name, ''), null);
      const programs = {
        pveversion: '#!/bin/sh\necho pve-manager/8.2.4/faa83925c9641325\n',
        'pve-firewall': PVE_FIREWALL,
      };
      for (const [program, text] of Object.entries(programs))
        writeFileSync(hosts.path(name, `usr/local/bin/${program}`), text, { mode: 0o755 });
      await startServices(name);
    }
    on = new AppOnCluster(hosts, 'virt');
    for (const name of NAMES) await on.app.api.addHost(hosts.host(name));
    await until('the ring', 60_000, () => on.ringOf(3) && on.knowsAllFiles() && NAMES.every(hasQuorum));
  });
  after(() => on.remove());

  test('rules that lock this computer out are rolled back at once, and a file that was not there is removed', async () => {
    const { state, error } = await apply(
      rules(`IN ACCEPT -source ${NAMES.map((name) => hosts.address(name)).join()}`, 'IN DROP -p tcp'),
    );
    assert.equal(state, 'failed');
    assert.match(
      error ?? '',
      /^With the new rules this computer cannot log in to pve1, pve2 and pve3\. .* port 22\. pve1, pve2, pve3: The old rules are in force again\.$/,
    );
    assert.ok(everywhere(null));
    assert.doesNotMatch((await kernel()).join(''), /DROP|RINGMASTER/);
  });

  test('files that block the nodes are refused before they are written', async () => {
    const { error } = await apply(rules('IN SSH(ACCEPT)', 'IN DROP', 'OUT DROP'));
    assert.match(
      error ?? '',
      /^These files block cluster link 0 \(udp port 5405\), SSH and migration .* between pve1, pve2 and pve3, by line 6 of cluster\.fw/,
    );
    assert.ok(everywhere(null));
  });

  test('files are held against Ceph, replication, a storage and a fence device, and against open connections', async () => {
    const pve1 = hosts.address('pve1');
    const pve2 = hosts.address('pve2');
    const files = {
      'ceph.conf': `[global]\n\t public_network = ${pve1}/24\n\t cluster network = 10.231.2.0/24 # back\n\t mon_host = ${pve1}\n`,
      'storage.cfg': 'pbs: backups\n\tserver 10.231.2.9\n',
      'datacenter.cfg': '  replication: secure,network=10.231.2.0/24\nfencing: both\n',
      'ha/fence.cfg': 'device bmc fence_ipmilan ip=10.231.2.8\nconnect bmc node=pve2 lanplus\n',
    };
    const addresses = (verb: string): Promise<unknown> =>
      Promise.all(NAMES.map((name, at) => hosts.run(name, `ip address ${verb} 10.231.2.${at + 1}/24 dev eth0`)));
    const perl = (script: string): string => `perl -MIO::Socket::INET -e '${script}'`;
    const connect = `$s = IO::Socket::INET->new(PeerAddr => "${pve2}:9100", Timeout => 3)`;
    const apart = (script: string): string => `setsid ${perl(`${script}; sleep 240`)} </dev/null >/dev/null 2>&1 &`;
    await addresses('add');
    for (const [file, text] of Object.entries(files)) await write(file, text);
    try {
      await hosts.run('pve2', apart('$s = IO::Socket::INET->new(LocalPort => 9100, Listen => 5); $c = $s->accept'));
      await hosts.run('pve3', apart(`sleep 1 until ${connect} or $tries++ > 9`));
      await until('the new addresses', 60_000, () =>
        on.app
          .snapshot()
          .hosts.every(({ report }) => report?.addresses.some(({ address }) => address.startsWith('10.231.2.'))),
      );
      const { error } = await apply(
        rules(`IN Ceph(ACCEPT) -source ${pve1}/24`, 'OUT DROP -i eth0 -dest 10.231.2.8-10.231.2.9'),
      );
      for (const flow of [
        /^These files block replication \(tcp port 22\)/,
        /Ceph cluster network traffic \(tcp port 6800 to 7568\) between pve1, pve2 and pve3/,
        /the storage backups \(tcp port 8007\) from pve1, pve2 and pve3 to 10\.231\.2\.9/,
        /the fence device bmc \(udp port 623\) from pve1 and pve3 to 10\.231\.2\.8/,
      ])
        assert.match(error ?? '', flow);
      assert.doesNotMatch(error ?? '', /public network|monitors/);
      assert.ok(everywhere(null));

      const allowed = ['22', '3300', '6789', '6800:7568'].map((port) => `IN ACCEPT -p tcp -dport ${port}`);
      const operation = await onTrial(rules(...allowed, 'IN DROP -p tcp -dport 9100'));
      assert.match(
        JSON.stringify(on.endedOperation(operation)),
        /New connections succeed for [^"]*Ceph cluster network traffic/,
      );
      assert.deepEqual(on.cluster.firewallChange?.warnings, [
        'These connections are open now, but could not be reestablished: perl (tcp port 9100) from pve3 to pve2, by line 8 of cluster.fw.',
      ]);
      const reopened = (): Promise<string> => hosts.run('pve3', perl(`print((${connect}) ? "open" : "closed")`));
      assert.equal(await reopened(), 'closed');
      await on.app.api.rollBackFirewall(on.cluster.id);
      await isOver();
      assert.equal(await reopened(), 'open');
    } finally {
      for (const file of Object.keys(files)) await write(file, null);
      await addresses('delete');
    }
  });

  test('rules under which only the running flows go on are rolled back, and Corosync notices nothing', async () => {
    const logs = (): Promise<string[]> =>
      Promise.all(NAMES.map((name) => hosts.run(name, 'grep -c . /var/log/corosync/corosync.log')));
    const before = await logs();
    // The files alone do not tell what a rule for an interface does.
    const { error } = await apply(
      rules('OUT DROP -p udp -i eth0', `IN DROP -source ${hosts.address('pve3')} -p tcp -i eth0`),
    );
    assert.match(
      error ?? '',
      /new rules block new connections for cluster link 0 \(udp port 5405\) between pve1, pve2 and pve3; SSH and migration \(tcp port 22\) .*from pve3 to pve1 and pve2\. .*old rules are in force again/,
    );
    assert.deepEqual(await logs(), before);
    assert.ok(everywhere(null));
  });

  test('rules are in force when the question comes, and are kept only over a new login', async () => {
    const operation = await onTrial(CONFIRMED);
    assert.match(JSON.stringify(on.endedOperation(operation)), /New connections succeed for cluster link 0 .*SSH/);
    for (const loaded of await kernel()) assert.match(loaded, /3128 -j DROP/);
    assert.deepEqual([on.cluster.firewallChange?.phase, on.cluster.apply], ['confirm', null]);
    await assert.rejects(on.app.api.confirmConf(on.cluster.id), /No change is waiting for confirmation/);
    await assert.rejects(
      on.plan((text) => text),
      /Another change is waiting for confirmation/,
    );
    const shut = 'INPUT -p tcp --syn --dport 22 -j REJECT --reject-with tcp-reset';
    await hosts.run('pve3', `iptables -I ${shut}`);
    await assert.rejects(on.app.api.confirmFirewall(on.cluster.id), /cannot log in to pve3/);
    await hosts.run('pve3', `iptables -D ${shut}`);
    assert.match(await on.app.api.confirmFirewall(on.cluster.id), /The new rules are confirmed/);
    await until('the result', 20_000, () => on.endedOperation(operation)?.result === 'The new rules are kept.');
    const traces = (): boolean => NAMES.some((name) => existsSync(hosts.path(name, 'var/lib/ringmaster-trial')));
    await until('no trace of the trial', 20_000, () => !traces());
    assert.ok(everywhere(CONFIRMED));
  });

  test('a corosync.conf whose ring the firewall would block is refused', async () => {
    await write(FILE, rules('OUT DROP -p udp -dport 5407'));
    await until('the file', 5_000, () => everywhere(read('pve1', FILE)));
    await assert.rejects(
      on.plan((text) => setValue(text, 'totem.interface', 'mcastport', '5407')),
      /The firewall would block cluster link 0 \(udp port 5407\) between pve1, pve2 and pve3, by line 4/,
    );
    await write(FILE, CONFIRMED);
    await until('the old file', 5_000, () => everywhere(CONFIRMED));
  });

  test('"enable: 0" in host.fw shows that node as off', async () => {
    await write(HOST_FILE, '[OPTIONS]\nenable: 0\n');
    const { nodes } = await on.app.api.firewall(on.cluster.id);
    assert.deepEqual(
      nodes.map(({ state }) => state),
      ['on', 'off', 'on'],
    );
  });

  test('what cannot be tried is refused before anything is written', async () => {
    assert.match((await apply('[OPTIONS]\nnftables: 1\n', 60_000, HOST_FILE)).error ?? '', /"nftables" on pve2/);
    await hosts.run('pve3', 'rm /run/serves');
    assert.match((await apply(rules())).error ?? '', /pve-firewall is not running on pve3/);
    await hosts.run('pve3', 'touch /run/serves /run/slow');
    assert.match(
      (await apply(rules())).error ?? '',
      /Could not check whether pve-firewall is running on pve3: it did not respond/,
    );
    await hosts.run('pve3', 'rm /run/slow');
    assert.ok(everywhere(CONFIRMED));
  });

  test('a line that pve-firewall skips ends the trial', async () => {
    assert.match((await apply(rules('IN Pong(ACCEPT)'))).error ?? '', /skips line 4 of firewall\/cluster\.fw/);
    assert.ok(everywhere(CONFIRMED));
  });

  test('without the app the nodes roll back by their own clocks', async () => {
    await onTrial(rules('IN DROP -p tcp -dport 8007'), 5_000);
    on.app.close();
    await until('the old file', 30_000, () => everywhere(CONFIRMED));
    on.reopen();
    await until('the cluster', 30_000, () => on.ringOf(3) && on.knowsAllFiles());
    await isOver();
    assert.doesNotMatch((await kernel()).join(''), /8007/);
  });

  test('a rollback leaves a file alone that somebody else has written since', async () => {
    await onTrial(rules('IN DROP -p tcp -dport 8007'));
    const theirs = `${CONFIRMED}# theirs\n`;
    await write(FILE, theirs);
    await until('their file', 5_000, () => everywhere(theirs));
    await assert.rejects(on.app.api.confirmFirewall(on.cluster.id), /has been replaced since this change was applied/);
    assert.match(await on.app.api.rollBackFirewall(on.cluster.id), /Somebody has changed firewall\/cluster\.fw since/);
    assert.ok(everywhere(theirs));
  });

  test('rules that cost the quorum roll back although /etc/pve is read-only, before HA would reset a node', async () => {
    const old = read('pve1', FILE);
    for (const name of NAMES) await hosts.run(name, 'touch /run/forgets');
    const applied = apply(rules('IN DROP -p udp -i eth0'), 300_000);
    await until('the loss of quorum', 40_000, () => !NAMES.some(hasQuorum));
    await until('quorum again', 40_000, () => NAMES.every(hasQuorum)).catch(async (error: unknown) => {
      const state = 'hostname; cat /var/lib/ringmaster-trial/outcome; iptables -S; corosync-cfgtool -n; :';
      const states = await Promise.all(NAMES.map((name) => hosts.run(name, `(${state}) 2>&1`)));
      throw new Error(states.join('\n'), { cause: error });
    });
    const { id } = await applied;
    await until('the old file', 30_000, () => everywhere(old));
    await until('the report', 30_000, () => /old rules are in force/.test(on.endedOperation(id)?.error ?? ''));
    await until('the old rules only', 30_000, async () => !/udp|RINGMASTER/.test((await kernel()).join('')));
    await isOver();
  });

  test('a node that was reset during a trial does not roll back the same rules that were kept later', async () => {
    const old = read('pve1', FILE);
    const text = rules('IN DROP -p tcp -dport 111');
    await onTrial(text);
    await hosts.cutPower(['pve3']);
    // The stand-in keeps its files below the mount point. Until it is mounted again, they must not look like a working /etc/pve.
    rmSync(hosts.path('pve3', 'etc/pve/.members'));
    await until('the ring of two', 30_000, () => on.ringOf(2));
    const isGone = (): boolean => on.app.snapshot().hosts.some(({ connection }) => connection.kind !== 'connected');
    await until('the lost connection', 60_000, isGone);
    await until('the rollback', 60_000, () => read('pve1', FILE) === old && !on.cluster.firewallChange);
    await onTrial(text);
    await on.app.api.confirmFirewall(on.cluster.id);
    await hosts.boot(['pve3']);
    await startServices('pve3');
    const outcome = (): Promise<string> => hosts.run('pve3', 'cat /var/lib/ringmaster-trial/outcome 2>/dev/null || :');
    await until('the report of pve3', 60_000, async () => /restarted during the trial/.test(await outcome()));
    assert.ok(everywhere(text), await outcome());
    await until('pve3 in the app', 60_000, () => on.ringOf(3) && !isGone() && on.knowsAllFiles());
  });

  test('rules cannot be kept during a split brain, but they can be rolled back', async (t) => {
    const old = read('pve1', FILE);
    const dropRing = ['INPUT', 'OUTPUT'].map((chain) => `${chain} -p udp --dport 5405 -j DROP`);
    await hosts.run('pve3', 'service corosync stop');
    t.after(async () => {
      await hosts.on('pve3', `service corosync stop; ${dropRing.map((rule) => `iptables -D ${rule}`).join('; ')}`);
      await hosts.run('pve3', 'service corosync start');
      await until('a whole ring', 60_000, () => on.ringOf(3) && NAMES.every(hasQuorum));
    });
    await until('pve3 without quorum', 20_000, () => !hasQuorum('pve3') && on.ringOf(2));
    await onTrial(rules('IN DROP -p tcp -dport 2049'));
    for (const rule of dropRing) await hosts.run('pve3', `iptables -I ${rule}`);
    await hosts.run('pve3', 'service corosync start');
    await until(
      'the forced quorum',
      20_000,
      async () => (await hosts.on('pve3', 'corosync-quorumtool -e 1')).code === 0,
    );
    await assert.rejects(on.app.api.confirmFirewall(on.cluster.id), /cannot be kept during a split brain/);
    await on.app.api.rollBackFirewall(on.cluster.id);
    assert.equal(read('pve1', FILE), old);
  });

  test('a node that has missed a change is reported until it has the present file', async () => {
    await hosts.run('pve3', 'service corosync stop');
    await until('pve3 without quorum', 20_000, () => !hasQuorum('pve3') && on.ringOf(2));
    const old = on.onDisk('pve3');
    const version = model(parse(old)).totem.configVersion ?? 0;
    const next = setConfigVersion(old, version + 1);
    await write('corosync.conf', next);
    await hosts.on('pve3', 'service corosync start');
    await until('Corosync ends on pve3', 30_000, async () => (await hosts.on('pve3', 'pidof corosync')).stdout === '');
    const findings = () => on.cluster.findings;
    await until('one finding, and no advice that cannot work', 20_000, () => {
      return (
        findings()
          .map(({ id, nodes }) => `${id}-${nodes.join('-')}`)
          .filter((id) => /^(stranded|drift|stopped)-/.test(id))
          .join() === 'stranded-pve3'
      );
    });

    assert.equal(on.onDisk('pve3'), old);

    // Repair cannot verify /etc/pve on these hosts, so hosts/adopted/proxmox/repair-files tests it.
    writeFileSync(hosts.path('pve3', LOCAL_CONF), next);
    await hosts.run('pve3', 'service corosync start');
    await until('a whole ring', 20_000, () => on.ringOf(3) && !findings().some(({ id }) => id === 'stranded'));
  });

  test('what a removed node has left is named, and cleaned up as far as it was chosen', async () => {
    const script = (name: string, program: string, text: string): void =>
      writeFileSync(hosts.path(name, `usr/local/bin/${program}`), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    await hosts.run('pve3', 'service corosync stop');
    await until('pve3 without quorum', 20_000, () => !hasQuorum('pve3') && on.ringOf(2));
    const smaller = removeNode(on.onDisk('pve1'), 3);
    assert.ok(smaller.ok);
    // Proxmox VE takes the address for the name of this member, and its folder has the name of its host.
    const next = setConfigVersion(smaller.value, 99).replace(/ *name: pve2\n/, '');
    await hosts.run('pve3', `ssh-keygen -q -t ed25519 -N '' -C root@pve3 -f /root/.ssh/id_own`);
    const theirs = `${(await hosts.run('pve3', 'cat /root/.ssh/id_own.pub')).trim()}\n`;
    const hostKey = await hosts.run('pve3', 'cat /etc/ssh/ssh_host_ed25519_key.pub');
    const ours = `ssh-rsa AAAA${'admin'.repeat(9)} root@pve3.other.example\n`;
    const stay = ['pve1', 'pve2'];
    await write('priv/authorized_keys', `${theirs}${ours}`);
    await write('storage.cfg', 'dir: fast\n\tnodes pve1,pve3\n');
    await write('jobs.cfg', 'vzdump: nightly\n\tnode pve3\n');
    await write('nodes/pve2/pve-ssl.pem', 'certificate');
    await write('nodes/pve3/pve-ssl.pem', 'certificate');
    await write('nodes/pve3/ssh_known_hosts', `pve3 ${hostKey}`);
    await write('nodes/pve3/lxc/100.conf', 'hostname: mail\n');
    for (const name of stay) {
      script(
        name,
        'pvesm',
        '[ "$1 $2 $3" = "set fast --nodes" ] && sed -i "s/nodes .*/nodes $4/" /etc/pve/storage.cfg',
      );
    }
    await write('corosync.conf', next);
    script(
      'pve3',
      'systemctl',
      `case $1 in mask) service corosync stop; echo masked > /root/unit ;; is-enabled) cat /root/unit ;; esac`,
    );
    await hosts.run('pve3', 'echo enabled > /root/unit; service corosync start');
    await until('a removed host', 30_000, () => on.app.snapshot().hosts.some(({ leftCluster }) => leftCluster));

    const left = async () =>
      (await on.app.api.leftovers(on.cluster.id)).flatMap(({ leftovers, name }) =>
        leftovers.map((one) => ({ ...one, name })),
      );
    const offered = async (): Promise<string[]> =>
      (await left()).map(
        ({ cleaning, id, isCertain, name }) =>
          `${name} ${id}${cleaning === null ? ' by hand' : isCertain ? '' : ' unticked'}`,
      );
    const said = async (): Promise<string> =>
      (await left()).map(({ command, text }) => `${text} ${command}`).join('\n');
    const cleanUp = async (name: string, ...ids: string[]): Promise<string | null> =>
      (await on.ended((await on.app.api.cleanUp(on.cluster.id, name, ids)).operation)).error;
    const [, fingerprint] = (await hosts.run('pve3', 'ssh-keygen -lf /root/.ssh/id_own.pub')).split(' ');
    const all = ['corosync', `priv/authorized_keys ${fingerprint}`, 'storage.cfg fast'];
    assert.deepEqual(
      await offered(),
      [...all, 'jobs.cfg nightly by hand', 'folder by hand'].map((id) => `pve3 ${id}`),
    );
    assert.match(await said(), /^(?![^]*mv )[^]*A host named pve3 is powered on/);
    assert.match((await cleanUp('pve2', 'folder')) ?? '', /pve2 is not a former node/);
    assert.match(
      (await cleanUp('pve3', 'priv/authorized_keys SHA256:other')) ?? '',
      /have changed since they were listed/,
    );
    assert.match((await cleanUp('pve3', ...all, 'folder')) ?? '', /^Nothing was changed\..*lxc\/100\.conf/);
    assert.equal(await cleanUp('pve3', ...all), null);
    assert.equal((await hosts.on('pve3', 'pidof corosync')).stdout, '');
    assert.equal(read('pve1', 'priv/authorized_keys'), ours);
    const asked =
      stay.find((name) => existsSync(hosts.path(name, 'var/lib/pve-cluster/backup'))) ??
      assert.fail('no node has a backup');
    assert.equal(read(asked, 'storage.cfg'), 'dir: fast\n\tnodes pve1\n');
    assert.equal(read(asked, 'nodes/pve3/lxc/100.conf'), 'hostname: mail\n');
    const copy = async (name: string): Promise<string> =>
      (await hosts.run(asked, `cat /var/lib/pve-cluster/backup/${name}-*`)).trim();
    assert.equal(await copy('priv-authorized_keys'), `${theirs}${ours}`.trim());
    assert.match(await copy('storage.cfg'), /pve1,pve3/);

    // pvecm(1), "Separate a Node Without Reinstalling".
    await hosts.run(
      'pve3',
      'service pve-cluster stop && rm -r /etc/pve/corosync.conf /etc/corosync/* && service pve-cluster start',
    );
    await until('a host of its own', 30_000, () => !on.app.snapshot().hosts.some(({ leftCluster }) => leftCluster));
    assert.match(await said(), /^pve3 was separated(?![^]*(mv |mask|einstall))[^]*has its own copies/);

    await write('nodes/pve3/lxc/100.conf', null);
    assert.deepEqual((await left()).at(-1)?.goes, ['pve-ssl.pem', 'ssh_known_hosts']);
    assert.equal(await cleanUp('pve3', 'folder'), null);
    assert.match(await hosts.run(asked, 'tar -tzf /var/lib/pve-cluster/backup/node-pve3-*'), /pve-ssl\.pem/);
    assert.deepEqual(await offered(), ['pve3 corosync by hand', 'pve3 jobs.cfg nightly by hand']);
    await write('jobs.cfg', null);
    assert.deepEqual(await offered(), []);
  });
});
