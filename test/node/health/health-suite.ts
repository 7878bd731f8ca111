/**
 * Tests that a node outside of its ring gives the reason, in `pvecm status` and to the app. Each test leaves the cluster whole
 * for the next one.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import type { Checkup } from '../../../agent/core/health/full-check/checkup.ts';
import type { HealthProblem } from '../../../agent/rpc/api.ts';
import type { ReportContents } from '../../../agent/core/support-report/collect.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { COMMANDS, processesIn } from '../../jepsen/processes.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';
import { dropping, faultsOf, foundIn, STOP_DROPPING } from '../provoked-faults.ts';
import { assertNoSecrets, PLANTING, UNPLANTING } from '../saved-report.ts';
import { storeCases } from './store-cases.ts';

const AGENT = '/var/lib/ringmaster/current/ringmaster-agent';
const CONF = '/etc/corosync/corosync.conf';
const KEY = '/etc/corosync/authkey';
/** Corosync takes several seconds to form a ring. */
const BACK_MS = 40_000;
const SAID_MS = 20_000;

export function healthSuite(engine: EngineKind): void {
  const skip = engine === 'corosync' ? whyNoCorosyncLab : whyNoLab;
  describe(`the health of a node, with the engine ${engine}`, { skip }, () => causes(engine));
}

function causes(engine: EngineKind): void {
  const lab = new LabNodes();
  let formed: LabStatus;
  before(async () => void (formed = await lab.formed({ engine })));
  after(() => lab.remove());
  const inRing = (): Promise<unknown> => until('three votes on pve3', BACK_MS, () => lab.quorate('pve3', 3));
  const restart = (): void => void lab.run('pve3', `${AGENT} service restart engine`);

  /** Waits until the status of pve3 has this sentence, in the text and in the document. */
  async function says(expected: RegExp, part: HealthProblem['part']): Promise<void> {
    let text = '';
    await until(String(expected), SAID_MS, () => {
      const { out, err } = lab.on('pve3', 'pvecm status');
      text = out + err;
      return expected.test(text);
    }).catch(() => assert.match(text, expected));
    const told = JSON.parse(lab.on('pve3', 'pvecm status --json').out) as EngineStatus & { trouble: HealthProblem };
    assert.equal(told.trouble.part, part);
    assert.match(told.trouble.reason, expected);
  }

  /** Runs `work` while a process of pve3 is stopped. */
  async function whilePaused(command: RegExp, work: () => Promise<void>): Promise<void> {
    const [pid] = processesIn(lab.directory, 'pve3', command);
    assert.ok(pid !== undefined);
    process.kill(pid, 'SIGSTOP');
    try {
      await work();
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  }

  const EXIT_CODES = { healthy: 0, warning: 1, error: 1, incomplete: 3 };
  function doctor(node: string): Checkup {
    const { code, err, out } = lab.on(node, 'pvecm doctor --json');
    assert.equal(err, '');
    const checkup = JSON.parse(out) as Checkup;
    assert.equal(code, EXIT_CODES[checkup.verdict]);
    return checkup;
  }
  const addressOf = (node: string): string =>
    lab.status(node)?.members.find(({ local }) => local)?.addresses[0]?.address ?? assert.fail();

  test('"pvecm doctor" has no warning for a new cluster, and notes its one link', () => {
    const checkup = doctor('pve1');
    assert.deepEqual([faultsOf(checkup), checkup.examined, checkup.unchecked], [[], ['pve1', 'pve2', 'pve3'], []]);
    assert.match(foundIn(checkup, 'one-link', 'info'), /only one link/);
  });

  test('"pvecm doctor" finds names, an MTU and a link that flaps, and names a node without SSH', async () => {
    const linksAre = (state: string): boolean =>
      [['pve1', 2] as const, ['pve2', 1] as const].every(
        ([node, peer]) => lab.status(node)?.links.find((one) => one.peer === peer)?.state === state,
      );
    const first = addressOf('pve1');
    for (let fall = 0; fall < 4; fall += 1) {
      lab.run('pve2', dropping(`ip saddr ${first} udp dport 5405`));
      await until('the link is down', BACK_MS, () => linksAre('down'));
      lab.run('pve2', STOP_DROPPING);
      await until('the link is up', BACK_MS, () => linksAre('up'));
    }
    await inRing();
    lab.run('pve2', 'cp /etc/hosts /root/hosts');
    lab.run('pve2', `{ echo 127.0.1.1 pve2; grep -vw 'pve[12]' /root/hosts; } > /etc/hosts; ip link set eth0 mtu 9000`);
    lab.run('pve3', dropping(`ip saddr ${first} tcp dport 22`));
    const checkup = doctor('pve1');
    lab.run('pve2', 'cat /root/hosts > /etc/hosts; ip link set eth0 mtu 1500');
    lab.run('pve3', STOP_DROPPING);
    assert.match(foundIn(checkup, 'link-flaps', 'warning'), /Link 0 between pve1 and pve2 has gone down/);
    assert.match(foundIn(checkup, 'unresolvable', 'info'), /The name pve1 does not resolve on pve2/);
    assert.match(
      foundIn(checkup, 'local-address-loopback', 'info'),
      /The name pve2 resolves to a loopback address on pve2/,
    );
    assert.match(foundIn(checkup, 'mtu', 'warning'), /9000 on pve2 and 1500 on pve1/);
    assert.match(checkup.silent.map(({ name, reason }) => `${name}: ${reason}`).join(), /^pve3: .*timed out$/);
  });

  test('the key is missing, or another one than the cluster’s', async () => {
    await inRing();
    lab.run('pve3', `mv ${KEY} /root/key`);
    restart();
    await says(/authkey is missing.*: copy it from another node/, 'engine');
    lab.run('pve3', `head -c 256 /dev/urandom > ${KEY}`);
    restart();
    await says(/the cluster key on this node differs from the one on pve[12]: copy /, 'ring');
    // This node has no quorum, so it does not put the file of the cluster back by itself.
    lab.run('pve3', `cp ${CONF} /root/conf; echo '# edited' >> ${CONF}`);
    const checkup = doctor('pve3');
    lab.run('pve3', `cat /root/conf > ${CONF}`);
    assert.match(
      foundIn(checkup, 'drift', 'error'),
      /^pve3 has a different corosync\.conf than pve1 and pve2.*# edited/,
    );
    assert.match(foundIn(checkup, 'keys-differ', 'error'), /^pve3 has a different cluster key than pve1 and pve2/);
    lab.run('pve3', `mv -f /root/key ${KEY}`);
    restart();
    await inRing();
  });

  // With this engine, a paused pmxcfs also takes the node's quorum.
  if (engine === 'totem')
    test('"pvecm report" works without quorum while /etc/pve hangs, leaves the secrets out, and "pvecm explain" reads it', async () => {
      lab.run('pve1', PLANTING);
      await whilePaused(COMMANDS.pmxcfs, async () => {
        const saved = lab.on('pve3', 'mkdir /root/out && pvecm report --json --output /root/out');
        assert.deepEqual([saved.code, saved.err], [0, '']);
        const { files, missing } = JSON.parse(saved.out) as ReportContents;
        assert.match(missing.join('\n'), /^pve3 did not return the files in \/etc\/pve in time/m);
        for (const path of ['pve3.log', 'nodes/pve3/etc/corosync/corosync.conf', 'nodes/pve2/tools/pvecm-status.out'])
          assert.ok(
            files.some((file) => file.path === path),
            path,
          );
      });
      await inRing();
      lab.run('pve1', UNPLANTING);
      assertNoSecrets(Buffer.from(lab.on('pve3', 'base64 /root/out/*.tar.gz').out, 'base64'));
      const packed = lab.on('pve3', 'pvecm explain --brief --logs /root/out/*.tar.gz').out;
      assert.match(packed, /pve3 dropped out/);
      assert.equal(lab.on('pve3', 'cd /root/out && tar xzf * && pvecm explain --brief --logs .').out, packed);
      assert.match(lab.on('pve3', 'pvecm report --output /root/out/*.tar.gz').err, /already exists/);
    });

  test('pmxcfs does not answer, and is not quoted meanwhile', async () => {
    await whilePaused(COMMANDS.pmxcfs, async () => {
      await says(
        /pmxcfs is not responding; process \d+ was paused by a signal/,
        engine === 'totem' ? 'engine' : 'files',
      );
      if (engine === 'totem') assert.equal(lab.on('pve3', 'pvecm status').code, 1);
      assert.match(foundIn(doctor('pve3'), 'tree-hangs', 'error'), /\/etc\/pve hangs on pve3/);
    });
    await inRing();
    if (engine === 'totem')
      assert.match(foundIn(doctor('pve1'), 'token-short', 'warning'), /engine on pve3 was paused/);
  });

  if (engine === 'corosync') {
    test('Corosync does not answer: pvecm says so and does not wait for it', async () => {
      await whilePaused(COMMANDS.corosync, async () => {
        const begun = Date.now();
        assert.equal(lab.on('pve3', 'pvecm status').code, 1);
        assert.ok(Date.now() - begun < 15_000);
        await says(/Corosync is not responding; process \d+ was paused by a signal/, 'engine');
      });
      await inRing();
    });
  }

  test('another program has the port of the ring', async () => {
    lab.run('pve3', `${AGENT} service stop engine`);
    await says(/stopped: start it with /, 'engine');
    const ip = lab.run('pve3', "ip -o -4 addr show scope global | awk '{print $4}' | cut -d/ -f1 | head -n 1").trim();
    const listen = `require('node:dgram').createSocket('udp4').bind(5405, '${ip}')`;
    const other = lab.begin('pve3', `exec /var/lib/ringmaster/runtimes/*/node -e "${listen}"`);
    await until('the port is taken', 10_000, () => lab.on('pve3', 'ss -lunH sport = :5405 | grep -q .').code === 0);
    lab.run('pve3', `${AGENT} service start engine`);
    await says(/the program \S+ \(process \d+\) is using UDP port 5405/, engine === 'totem' ? 'engine' : 'ring');
    lab.run('pve3', 'kill $(ss -lunpH sport = :5405 | grep -o "pid=[0-9]*" | cut -d= -f2)');
    await other.ended;
    restart();
    await inRing();
  });

  test('it boots with another name and a full /var/log: it takes part, and names both faults', async () => {
    const boot = [
      '#!/bin/sh',
      'rm /etc/rc.local',
      'printf web01 > /proc/sys/kernel/hostname',
      'mount -t tmpfs -o size=1m tmpfs /var/log',
      'cat /dev/zero > /var/log/audit.log || :',
    ];
    lab.run(
      'pve3',
      `printf '%s\\n' ${boot.map((line) => `'${line}'`).join(' ')} > /etc/rc.local; chmod +x /etc/rc.local`,
    );
    lab.good('kill', 'pve3');
    lab.good('start', 'pve3');
    await inRing();
    await says(
      /hostname is web01, but the node name is pve3.*hostnamectl set-hostname pve3.*\/var\/log\S* is full/,
      'machine',
    );
    assert.match(
      lab.on('pve1', 'pvecm doctor').out,
      /^Warning: On pve3, the disk that holds \/var\/log\S* is full\.\n {2}\w+: 0 bytes/m,
    );
    lab.run('pve3', 'echo here > /etc/pve/without-logs');
    await lab.shows('pve1', 'cat /etc/pve/without-logs', 'here\n');
    // With room again the same processes write their logs.
    lab.run('pve3', 'rm /var/log/audit.log; printf pve3 > /proc/sys/kernel/hostname');
    restart();
    await until('a log', SAID_MS, () => lab.on('pve3', 'test -s /var/log/ringmaster/supervisor.log').code === 0);
    await inRing();
    await until('no trouble', SAID_MS, () => lab.on('pve3', 'pvecm status --json').out.includes('"trouble":null'));
  });

  storeCases(lab, engine, () => formed);
}
