/**
 * The command lines of the chapter "Cluster Manager" of the Proxmox VE manual, typed as they are printed there, on real hosts
 * with systemd. Each test is named for its section. Only the addresses of the first network differ. Misprints are corrected:
 * three of four votes are a quorum, and two of three. Our "pvecm status" adds the section "Verdict" after the chapter's output.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineKind } from '../../../../agent/core/conf/engines.ts';
import { until } from '../../../../agent/os/wait.ts';
import { installAgentOn } from '../../app-on-host.ts';
import { HostLab, whyNoHosts } from '../../lab/host-lab.ts';
import type { Host } from '../../lab/host.ts';

const FORMED_MS = 60_000;

/**
 * "Separate A Node Without Reinstalling": the three blocks of commands, and the leftovers. Debian's package of Corosync has a
 * directory in /etc/corosync, about which rm complains.
 */
const SEPARATE = `
systemctl stop pve-cluster
systemctl stop corosync
pmxcfs -l
rm /etc/pve/corosync.conf
rm /etc/corosync/* || [ -d /etc/corosync/uidgid.d ]
killall pmxcfs
systemctl start pve-cluster
rm /var/lib/corosync/*`;

/** The chapter's output without line breaks and alignment, and without the parts that differ each time. */
const plain = (output: string): string =>
  output
    .replaceAll(/~+/g, '~')
    .replaceAll(/\s+/g, ' ')
    .replace(/Date: .*? Quorum provider/, 'Date: DATE Quorum provider')
    .replace(/Ring ID: \S+/, 'Ring ID: RING')
    .trim();

function describeChapter(engine: EngineKind): void {
  describe(`on ${engine}`, { concurrency: 1 }, () => {
    let lab: HostLab;
    let hp1: Host | undefined, hp2: Host | undefined, hp3: Host | undefined;
    const onEngine = engine === 'corosync' ? ' --engine corosync' : '';

    /** Runs command lines on a host, and resolves to their output. Rejects if one fails. */
    async function types(host: Host | undefined, lines: string): Promise<string> {
      assert.ok(host);
      return host.run(`set -e\n${lines}`);
    }
    const shows = async (host: Host | undefined, line: string, expected: string): Promise<void> =>
      assert.equal(plain(await types(host, line)), plain(expected));

    /** Waits until each of these hosts counts the votes of all of them, and can write to /etc/pve. */
    async function together(...hosts: (Host | undefined)[]): Promise<void> {
      const script = `pvecm status | grep -q "^Total votes: *${hosts.length}$" && touch /etc/pve/written`;
      const is = await until(
        async () => (await Promise.all(hosts.map((host) => host?.attempt(script)))).every((ran) => ran?.code === 0),
        FORMED_MS,
        1_000,
      );
      assert.ok(
        is,
        `after ${FORMED_MS / 1000} s: ${await hp1?.run('pvecm status; journalctl -b -u corosync | tail -20')}`,
      );
    }

    before(async () => {
      lab = await HostLab.up(3);
      [hp1, hp2, hp3] = lab.hosts;
      assert.ok(hp1 && hp2 && hp3);
      await installAgentOn(lab);
      // killall is in this package, which Proxmox VE has.
      await Promise.all(lab.hosts.map((host) => host.run('apt-get update && apt-get install -y psmisc')));
      if (engine === 'corosync') await Promise.all(lab.hosts.map((host) => host.run('pvecm install-corosync')));
      // "pvecm add" asks for the password otherwise.
      for (const host of [hp2, hp3]) await lab.allowLogin(host, hp1);
    });
    after(() => lab?.down());

    test('Create the Cluster; Adding Nodes to the Cluster', async () => {
      await types(hp1, `pvecm create YOUR-CLUSTER${onEngine}`);
      for (const host of [hp2, hp3]) await types(host, `pvecm add ${hp1?.address}`);
      await together(hp1, hp2, hp3);
      await shows(
        hp2,
        'pvecm status',
        `Quorum information ~ Date: DATE Quorum provider: corosync_votequorum Nodes: 3 Node ID: 0x00000002 Ring ID: RING
         Quorate: Yes Votequorum information ~ Expected votes: 3 Highest expected: 3 Total votes: 3 Quorum: 2
         Flags: Quorate Membership information ~ Nodeid Votes Name 0x00000001 1 ${hp1?.address}
         0x00000002 1 ${hp2?.address} (local) 0x00000003 1 ${hp3?.address}
         Verdict ~ Partly verified All nodes are online. Not verified: Node management, Reboot safety. No health check has been run yet. Run "pvecm doctor".`,
      );
      await shows(hp2, 'pvecm nodes', 'Membership information ~ Nodeid Votes Name 1 1 hp1 2 1 hp2 (local) 3 1 hp3');
    });

    test('the same commands given again succeed and change nothing', async () => {
      const conf = await types(hp1, 'cat /etc/pve/corosync.conf');
      const again = [
        await types(hp1, `pvecm create YOUR-CLUSTER${onEngine} --json`),
        await types(hp2, `pvecm add ${hp1?.address} --json`),
      ];
      for (const said of again) assert.equal((JSON.parse(said) as { changed: boolean }).changed, false);
      assert.equal(await types(hp1, 'cat /etc/pve/corosync.conf'), conf);
    });

    test('the nodes log in to each other by SSH, also while /etc/pve is not mounted', async () => {
      const login = 'ssh -o BatchMode=yes hp3 hostname';
      assert.equal(await types(hp1, login), 'hp3\n');
      await types(hp3, 'systemctl stop pve-cluster');
      assert.equal(await types(hp1, login), 'hp3\n');
      await types(hp3, 'systemctl start pve-cluster');
      // A key that is added to /etc/pve/priv/authorized_keys on one node must also work on the others.
      await types(hp1, 'ssh-keygen -q -t ed25519 -N "" -f other && cat other.pub >> /etc/pve/priv/authorized_keys');
      const isAccepted = (): Promise<boolean> =>
        types(hp1, 'ssh -i other -o IdentitiesOnly=yes -o BatchMode=yes hp2 true').then(
          () => true,
          () => false,
        );
      assert.ok(await until(isAccepted, 10_000, 200));
    });

    test('Edit corosync.conf', async () => {
      await types(hp1, 'cp /etc/pve/corosync.conf /etc/pve/corosync.conf.new');
      await types(
        hp1,
        `sed -i 's/config_version: .*/config_version: 7/; s/debug: off/debug: on/' /etc/pve/corosync.conf.new`,
      );
      await types(hp1, 'cp /etc/pve/corosync.conf /etc/pve/corosync.conf.bak');
      await types(hp1, 'mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf');
      const isThere = async (): Promise<boolean> =>
        /config_version: 7/.test(await types(hp3, 'cat /etc/corosync/corosync.conf'));
      assert.ok(await until(isThere, 20_000, 200), 'another node did not get the file');
      assert.match(await types(hp1, 'systemctl status corosync'), /Active: active \(running\)/);
      assert.match(await types(hp1, 'journalctl -b -u corosync'), /hp1/);
      await types(hp1, 'systemctl restart corosync');
      await together(hp1, hp2, hp3);
    });

    test('Separate After Cluster Creation: the ring moves to another network', async () => {
      await types(hp1, 'cp /etc/pve/corosync.conf /etc/pve/corosync.conf.new');
      const edit = [
        's/(ring0_addr: ).*[.]([0-9]+)$/\\110.10.10.\\2/',
        's/config_version: .*/config_version: 8/',
        's/^( *)linknumber: 0/\\1bindnetaddr: 10.10.10.1\\n\\1ringnumber: 0/',
      ].join('; ');
      await types(hp1, `sed -i -E '${edit}' /etc/pve/corosync.conf.new`);
      await types(hp1, 'mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf');
      const isThere = async (): Promise<boolean> =>
        /ring0_addr: 10\.10\.10\.3/.test(await types(hp3, 'cat /etc/corosync/corosync.conf'));
      assert.ok(await until(isThere, 20_000, 200), 'another node did not get the file');
      for (const host of [hp1, hp2, hp3]) {
        await types(host, 'systemctl restart corosync');
        await types(host, 'systemctl status corosync');
      }
      await together(hp1, hp2, hp3);
      assert.match(await types(hp1, 'pvecm status'), /0x00000003 +1 10\.10\.10\.3\n/);
    });

    test('RRP On A Created Cluster: a second ring', async () => {
      await types(hp2, 'cp /etc/pve/corosync.conf /etc/pve/corosync.conf.new');
      const edit = [
        's/^( *)ring0_addr: 10.10.10.(.)$/&\\n\\1ring1_addr: 10.10.20.\\2/',
        's/config_version: .*/config_version: 9/',
        's/^( *)secauth: on/\\1interface {\\n\\1  bindnetaddr: 10.10.20.1\\n\\1  ringnumber: 1\\n\\1}\\n\\1rrp_mode: passive\\n&/',
      ].join('; ');
      await types(hp2, `sed -i -E '${edit}' /etc/pve/corosync.conf.new`);
      await types(hp2, 'mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf');
      const isThere = async (): Promise<boolean> =>
        /ring1_addr: 10\.10\.20\.3/.test(await types(hp3, 'cat /etc/corosync/corosync.conf'));
      assert.ok(await until(isThere, 20_000, 200), 'another node did not get the file');
      for (const host of [hp1, hp2, hp3]) await types(host, 'systemctl stop corosync');
      for (const host of [hp1, hp2, hp3]) await types(host, 'systemctl start corosync');
      await together(hp1, hp2, hp3);
      // The cluster must keep all its members when one of the two networks fails.
      await types(hp3, 'ip link set net10 down');
      await sleep(8_000);
      await together(hp1, hp2, hp3);
      await types(hp3, 'ip link set net10 up');
    });

    test('Separate A Node Without Reinstalling; Write Configuration When Not Quorate', async () => {
      await types(hp3, SEPARATE);
      assert.match((await hp3?.attempt('pvecm status'))?.stderr ?? '', /is not in a cluster/);
      await together(hp1, hp2);
      assert.equal(await types(hp1, 'pvecm delnode hp3'), '');
      await shows(hp1, 'pvecm nodes', 'Membership information ~ Nodeid Votes Name 1 1 hp1 (local) 2 1 hp2');
      assert.doesNotMatch(await types(hp1, 'cat /etc/pve/priv/authorized_keys /etc/pve/priv/known_hosts'), /hp3/);
      await types(hp2, SEPARATE);
      const isQuorate = async (): Promise<boolean> => /Quorate: +Yes/.test(await types(hp1, 'pvecm status'));
      assert.ok(await until(async () => !(await isQuorate()), 30_000, 300), 'one of two nodes keeps quorum');
      assert.equal(await types(hp1, 'pvecm expected 1'), '');
      assert.ok(await until(isQuorate, 20_000, 300));
      assert.equal(await types(hp1, 'pvecm delnode hp2'), '');
      await together(hp1);
      await types(hp1, SEPARATE);
    });

    test('Separate On Cluster Creation; Adding Nodes With Separated Cluster Network', async () => {
      await types(hp1, `pvecm create test --ring0_addr 10.10.10.1 --bindnet0_addr 10.10.10.0${onEngine}`);
      assert.match(await types(hp1, 'systemctl status corosync'), /Active: active \(running\)/);
      await types(hp2, `pvecm add ${hp1?.address} -ring0_addr 10.10.10.2`);
      // Without -ring0_addr, hp3 must find its own address in the cluster network. It checks hp1's host key by --fingerprint only.
      const key = /SHA256:\S+/.exec(await types(hp1, 'ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub'))?.[0];
      await types(hp3, 'rm ~/.ssh/known_hosts');
      const wrong = await hp3?.attempt(`pvecm add ${hp1?.address} --fingerprint SHA256:${'A'.repeat(43)}`);
      assert.match(wrong?.stderr ?? '', /does not have the expected host key/);
      await types(hp3, `pvecm add ${hp1?.address} --fingerprint ${key}`);
      await together(hp1, hp2, hp3);
      assert.match(await types(hp3, 'pvecm status'), /1 10\.10\.10\.1\n.*1 10\.10\.10\.2\n.*1 10\.10\.10\.3 \(local\)/);
      for (const host of [hp3, hp2, hp1]) await types(host, SEPARATE);
    });

    test('RRP On Cluster Creation', async () => {
      const rings =
        '-bindnet0_addr 10.10.10.1 -ring0_addr 10.10.10.1 \\\n -bindnet1_addr 10.10.20.1 -ring1_addr 10.10.20.1';
      await types(hp1, `pvecm create CLUSTERNAME ${rings}${onEngine}`);
      await types(hp2, `pvecm add ${hp1?.address} -ring0_addr 10.10.10.2 -ring1_addr 10.10.20.2`);
      await together(hp1, hp2);
      const conf = await types(hp2, 'cat /etc/corosync/corosync.conf');
      assert.match(conf, /ring0_addr: 10\.10\.10\.2\n +ring1_addr: 10\.10\.20\.2/);
      assert.match(conf, /link_mode: passive/);
    });

    test('Remove a Cluster Node', async () => {
      await types(hp3, `pvecm add ${hp1?.address}`);
      await together(hp1, hp2, hp3);
      await hp3?.cutPower();
      assert.equal(await types(hp1, 'pvecm delnode hp3'), '');
      await together(hp1, hp2);
      await shows(hp1, 'pvecm nodes', 'Membership information ~ Nodeid Votes Name 1 1 hp1 (local) 2 1 hp2');
    });
  });
}

// Each test types one command after the other and uses about one core, so the clusters of both engines run at the same time.
describe('the chapter', { skip: whyNoHosts(), concurrency: true }, () => {
  describeChapter('totem');
  describeChapter('corosync');
});
