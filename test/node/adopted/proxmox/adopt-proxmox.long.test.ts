/**
 * A cluster of Proxmox VE nodes without our agent, on real Corosync. pmxcfs is its stand-in, and `pveversion`,
 * `pvecm`, `pvesh`, `qm` and `ha-manager` are scripts.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { model, parse, setValue } from '../../../../agent/core/conf/index.ts';
import type { ConfPlan } from '../../../../electron/host/api.ts';
import { answersAt, type Play } from '../../../unit/adopted/recorded-proxmox.ts';
import { AppOnCluster, dropDeafPort, LOCAL_CONF, toDeafPort } from '../../app-on-cluster.ts';
import { CorosyncHosts } from '../../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../../lab-nodes.ts';
import { foundIn } from '../../provoked-faults.ts';
import { assertNoSecrets, PLANTING, UNPLANTING } from '../../saved-report.ts';
import { installPmxcfs, whyNoStandIn } from './pve-programs.ts';

const NAMES = ['pve1', 'pve2'];
const TREE = 'etc/pve/corosync.conf';

const PVEVERSION = '#!/bin/sh\necho "pve-manager/8.2.4/faa83925c9641325 (running kernel: 6.8.8-2-pve)"\n';
/** Notes its arguments. `delnode` removes the node's section and raises config_version, as the real one does. */
const PVECM = `#!/bin/sh
echo "$*" >> /root/pvecm.log
# The real one ends with 0 when it refuses.
[ "$1" = add ] && { echo '* this host already contains virtual guests'; echo 'Check if node may join a cluster failed!'; }
[ "$1" = delnode ] || exit 0
awk -v name="$2" '
  /^  node \\{/ { held = $0; inside = 1; drop = 0; next }
  inside { held = held "\\n" $0; if ($1 == "name:" && $2 == name) drop = 1
    if ($1 == "}") { if (!drop) print held; inside = 0 } next }
  $1 == "config_version:" { $0 = "  config_version: " $2 + 1 }
  { print }' /etc/pve/corosync.conf > /etc/pve/corosync.conf.new && mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf
`;

/** Does at once what takes the real manager and its LRMs some rounds. The keys are those of ha-stand-in/manager.py. */
const HA_MANAGER = `#!/bin/sh
status=/etc/pve/ha/manager_status
case $2 in
  node-maintenance) echo "$3 $4" >> /root/maintenance.log ;;
  disarm-ha) echo '{"disarm":{"mode":"freeze","state":"disarmed"}}' > $status.$$ && mv $status.$$ $status ;;
  arm-ha) echo '{}' > $status.$$ && mv $status.$$ $status ;;
esac
`;
/** Keeps the watchdog of this node armed unless HA is disarmed. */
const WATCHDOG = `while sleep 0.3; do
  if grep -q disarmed /etc/pve/ha/manager_status; then rm -rf /run/watchdog-mux.active; else mkdir -p /run/watchdog-mux.active; fi
done </dev/null >/dev/null 2>&1 &`;
const DPKG_QUERY = '#!/bin/sh\necho pve-ha-manager 5.1.3 install ok installed\n';
/** systemd keeps this link while the unit is active. */
const RUN_LRM = 'mkdir -p /run/systemd/units && ln -s lrm /run/systemd/units/invocation:pve-ha-lrm.service';

/** Gives the recorded answers. Without them it fails as PVE::Cluster does while pve-cluster is stopped. */
const PVESH = `#!/bin/sh
cat "/root/pvesh/\${2##*/}" 2>/dev/null && exit 0
echo 'ipcc_send_rec[1] failed: Connection refused' >&2
exit 111
`;
/** For a guest of HA the real one only queues a request: migrate_vm in src/PVE/API2/Qemu.pm of qemu-server. */
const QM = `#!/bin/sh
echo "$*" >> /root/qm.log
echo "Requesting HA migration for VM $2 to node $3"
`;

describe('a cluster of Proxmox VE', { skip: whyNoCorosyncLab || whyNoStandIn, timeout: 900_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;
  /** The id of the host pve4. */
  let newcomer = '';

  const versionOf = (text: string): number => model(parse(text)).totem.configVersion ?? 0;
  const read = (name: string, file: string): string => readFileSync(hosts.path(name, file), 'utf8');
  const readSharedConf = (): string => read('pve1', TREE);
  const waitForPmxcfs = (): Promise<boolean> =>
    until('quorum in /etc/pve', 30_000, () =>
      NAMES.every((name) => read(name, 'etc/pve/.members').match(/"(quorate|online)": 1/g)?.length === 3),
    );
  const withToken = (token: number): Promise<ConfPlan> =>
    on.plan((text) => setValue(text, 'totem', 'token', String(token)));
  const applyToken = async (token: number, confirmWithinMs: number): Promise<void> => {
    const plan = await withToken(token);
    assert.match(plan.warnings.join(' '), /rollback writes to \/etc\/pve/);
    await on.succeeded(await on.apply(plan, confirmWithinMs));
  };
  const token = (name: string): string | null => /token: (\d+)/.exec(read(name, LOCAL_CONF))?.[1] ?? null;

  const show = (play: Play, index: number): void => {
    const { manager, ...answers } = answersAt(play, index);
    for (const name of NAMES) {
      for (const folder of ['root/pvesh', 'etc/pve/ha']) mkdirSync(hosts.path(name, folder), { recursive: true });
      for (const [file, text] of Object.entries(answers)) writeFileSync(hosts.path(name, `root/pvesh/${file}`), text);
      writeFileSync(hosts.path(name, 'etc/pve/ha/manager_status'), manager);
      writeFileSync(hosts.path(name, 'etc/pve/ha/rules.cfg'), answers.rules === '[]' ? '' : 'read by pvesh\n');
    }
  };
  const headline = (): string => on.cluster.health.headline;
  const headlineBegins = (words: string): Promise<unknown> =>
    until(`the headline "${words}"`, 20_000, () => headline().startsWith(words), headline);
  const lastOperation = () => on.app.snapshot().operations.at(-1);
  const says = (text: RegExp): Promise<boolean> =>
    until(`a step that says ${text}`, 20_000, () => {
      const { state, steps = [] } = lastOperation() ?? {};
      return state === 'running' && text.test(steps.at(-1)?.output.at(-1) ?? '');
    });

  before(async () => {
    hosts = await CorosyncHosts.make([...NAMES, 'pve4']);
    const conf = hosts.conf('virt', NAMES, 2000, { pve3: hosts.address('pve1').replace(/\d+$/, '33') });
    for (const name of NAMES) {
      installPmxcfs(hosts.path(name, ''), null);
      writeFileSync(hosts.path(name, 'usr/local/bin/pveversion'), PVEVERSION, { mode: 0o755 });
      writeFileSync(hosts.path(name, 'usr/local/bin/pvecm'), PVECM, { mode: 0o755 });
      writeFileSync(hosts.path(name, 'usr/local/bin/ha-manager'), HA_MANAGER, { mode: 0o755 });
      writeFileSync(hosts.path(name, 'usr/local/bin/pvesh'), PVESH, { mode: 0o755 });
      writeFileSync(hosts.path(name, 'usr/local/bin/qm'), QM, { mode: 0o755 });
      writeFileSync(hosts.path(name, 'usr/local/bin/dpkg-query'), DPKG_QUERY, { mode: 0o755 });
      await hosts.run(name, RUN_LRM);
    }
    for (const [file, text] of [
      ['pveversion', PVEVERSION],
      ['pvecm', PVECM],
    ] as const)
      writeFileSync(hosts.path('pve4', `usr/local/bin/${file}`), text, { mode: 0o755 });
    installPmxcfs(hosts.path('pve4', ''), null);
    await hosts.startCorosync(NAMES, conf);
    for (const name of [...NAMES, 'pve4']) await hosts.run(name, 'service pve-cluster start');
    await waitForPmxcfs();
    on = new AppOnCluster(hosts, 'virt');
    for (const name of NAMES) await on.app.api.addHost(hosts.host(name));
    await until('the ring of two', 60_000, () => on.quorate(2) && on.cluster.adopted !== null);
    const known = (): number => on.cluster.members.filter(({ diskVersion }) => diskVersion !== null).length;
    await until('the files of both', 30_000, () => known() === 2);
  });
  after(() => on.remove());

  test('is recognized, with its version', () => {
    assert.equal(on.cluster.adopted?.manager, 'proxmox');
    assert.deepEqual(on.app.snapshot().hosts[0]?.adopted?.programs[0], { name: 'Proxmox VE', version: '8.2.4' });
  });

  test('its files are shown and changed through the app, and it has no history of them', async () => {
    const host = on.app.snapshot().hosts.find(({ host: { name } }) => name === 'pve1')?.id ?? '';
    assert.deepEqual(await on.app.api.writeFile(host, 'datacenter.cfg', 'a2V5Ym9hcmQ6IGRlCg==', null), {
      kind: 'done',
    });
    assert.equal(read('pve1', 'etc/pve/datacenter.cfg'), 'keyboard: de\n');
    assert.ok(
      (await on.app.api.listPage(host, '', { from: 0, most: 200 })).entries.some(
        ({ name }) => name === 'datacenter.cfg',
      ),
    );
    assert.deepEqual(await on.app.api.fileHistory(host, 'datacenter.cfg'), { rule: 'proxmox', versions: [] });
  });

  test('guests of a node that is off are unknown, and another node answers when pve-cluster is stopped on one', async () => {
    // The pages call pvesh again only after a change in /etc/pve.
    const breakPvesh = (name: string): void => {
      rmSync(hosts.path(name, 'root/pvesh'), { recursive: true });
      for (const node of NAMES) writeFileSync(hosts.path(node, 'etc/pve/ha/groups.cfg'), `# ${name}\n`);
    };
    for (const name of NAMES) {
      show('power-off', 0);
      breakPvesh(name);
      const [guest] = (await on.app.api.guests(on.cluster.id)).guests;
      assert.deepEqual([guest?.state, guest?.detail], ['unknown', 'pve3 is not responding. Last known: running.']);
      assert.equal((await on.app.api.haState(on.cluster.id)).resources[0]?.doubt, 'unknown');
    }
    breakPvesh('pve1');
    await assert.rejects(on.app.api.guests(on.cluster.id), /pve\d: ipcc_send_rec.* pve\d: ipcc_send_rec/);
  });

  test('a migration through HA is queued, and ends when the guest runs on the other node, or with why not', async () => {
    const migrate = (vmid: number) =>
      on.app.api.changeGuests(on.cluster.id, { kind: 'move', vmids: [vmid], target: 'pve2' });
    show('against-strict', 0);
    await assert.rejects(migrate(100), /The HA rule "licence" restricts the guest to pve1, pve3/);
    assert.ok(!existsSync(hosts.path('pve1', 'root/qm.log')));
    for (const name of NAMES) {
      // Create the directory for all nodes, as Proxmox VE does. Otherwise the health check reports the missing ones.
      for (const node of NAMES) mkdirSync(hosts.path(name, `etc/pve/nodes/${node}/qemu-server`), { recursive: true });
      writeFileSync(hosts.path(name, 'etc/pve/nodes/pve1/qemu-server/105.conf'), 'usb0: host=046d:c52b\n');
    }
    const { limits } = await on.app.api.askBeforeStop(on.cluster.id, 1);
    assert.equal(limits?.[105]?.unmovable, 'It uses usb0 on its node.');

    show('migrate', 0);
    const migrated = await migrate(100);
    await says(/^Queued/);
    assert.equal(lastOperation()?.steps.at(-1)?.queuedGuest, 100);
    show('migrate', -1);
    await on.succeeded(migrated);

    show('migrate-fails', 0);
    const { operation } = await migrate(104);
    await says(/^Queued/);
    show('migrate-fails', 1);
    await says(/is migrating the guest from pve1/);
    show('migrate-fails', -1);
    assert.match((await on.ended(operation)).error ?? '', /The guest is on pve1: the migration failed/);
  });

  test('an apply waits for a node that is off: its Corosync would refuse the newer version', async () => {
    await assert.rejects(withToken(3000), /pve3 is offline and could not rejoin/);
  });

  test('a join waits for a node that is off, too', async () => {
    newcomer = (await on.app.api.addHost(hosts.host('pve4'))).id;
    await until('pve4 is looked at', 20_000, () => {
      return on.app.snapshot().hosts.some((one) => one.id === newcomer && (one.adopted?.corosync ?? null) !== null);
    });
    const join = await on.ended((await on.app.api.join(on.cluster.id, [newcomer])).operation, 60_000);
    assert.match(join.error ?? '', /pve3 is offline and could not rejoin/);
    assert.equal(existsSync(hosts.path('pve4', 'root/pvecm.log')), false);
  });

  test('"pvecm delnode" removes a node that is off; one that is on is not removed', async () => {
    const refused = await on.ended((await on.app.api.removeNodes(on.cluster.id, [2], false)).operation, 30_000);
    assert.match(refused.error ?? '', /power it off/);
    mkdirSync(hosts.path('pve1', 'etc/pve/nodes/pve3/qemu-server'), { recursive: true });
    mkdirSync(hosts.path('pve2', 'etc/pve/nodes/pve3/qemu-server'), { recursive: true });
    for (const name of NAMES) writeFileSync(hosts.path(name, 'etc/pve/nodes/pve3/qemu-server/100.conf'), '');
    const vmlist = JSON.stringify({ version: 1, ids: { 100: { node: 'pve3', type: 'qemu', version: 1 } } });
    for (const name of NAMES) writeFileSync(hosts.path(name, 'etc/pve/.vmlist'), vmlist);
    const plan = await on.app.api.planRemoval(on.cluster.id, [3]);
    assert.match(
      plan?.warnings[0] ?? '',
      /^HA does not recover vm:100 from pve3\. After the removal, the Health panel/,
    );
    const removal = await on.ended((await on.app.api.removeNodes(on.cluster.id, [3], false)).operation);
    assert.equal(removal.state, 'done', JSON.stringify(removal, null, 1));
    assert.match(
      JSON.stringify(removal),
      /First make sure that pve3 is powered off.*mv \/etc\/pve\/nodes\/pve3\/qemu-server\/100\.conf/,
    );
    const logs = await Promise.all(NAMES.map((name) => hosts.on(name, 'cat /root/pvecm.log')));
    assert.match(logs.map(({ stdout }) => stdout).join(''), /delnode pve3/);
    await until('a tree without pve3', 10_000, () => !readSharedConf().includes('pve3'));
    // The leftover guest would be a warning in the later tests.
    for (const file of ['nodes/pve3/qemu-server/100.conf', '.vmlist'])
      for (const name of NAMES) rmSync(hosts.path(name, `etc/pve/${file}`), { force: true });
  });

  test('checking a join changes nothing on the new host; the join names the refusal of pvecm', async () => {
    const key = hosts.path('pve4', 'root/.ssh/id_ed25519');
    mkdirSync(dirname(key), { recursive: true, mode: 0o700 });
    writeFileSync(key, readFileSync(hosts.paths.clientKey), { mode: 0o600 });
    // The hosts of this lab know each other's keys; a new host would not.
    rmSync(hosts.path('pve4', 'root/.ssh/known_hosts'));
    const files = (): Promise<string> =>
      hosts.run('pve4', "find /root /etc /var /tmp -path /var/log -prune -o -printf '%p %s %T@\\n' | sort");
    const before = await files();
    const { checks } = await on.app.api.preflightJoin(on.cluster.id, [newcomer]);
    assert.deepEqual(
      checks.filter(({ state }) => state !== 'pass'),
      [],
    );
    assert.equal(await files(), before);
    const join = await on.ended((await on.app.api.join(on.cluster.id, [newcomer])).operation);
    assert.match(join.error ?? '', /pvecm could not join pve4: this host already contains virtual guests/);
    assert.equal(join.steps.find(({ id }) => id.startsWith('test-login-'))?.state, 'done');
    assert.equal(read('pve4', 'root/.ssh/known_hosts'), '');
  });

  test('an apply writes corosync.conf in /etc/pve only, and keeps the old file there as corosync.conf.bak', async () => {
    const before = readSharedConf();
    await applyToken(3000, 60_000);
    await on.app.api.confirmConf(on.cluster.id);
    for (const name of NAMES) assert.equal(token(name), '3000');
    assert.equal(read('pve1', `${TREE}.bak`) === before || read('pve2', `${TREE}.bak`) === before, true);
    for (const name of NAMES)
      assert.equal(existsSync(hosts.path(name, `${LOCAL_CONF}.bak`)), false, 'only pmxcfs writes to /etc/corosync');
  });

  test('without a confirmation the old settings return through /etc/pve, with a config_version that pmxcfs installs', async () => {
    const version = versionOf(readSharedConf());
    await applyToken(4000, 5_000);
    const isBack = (): boolean => NAMES.every((name) => token(name) === '3000') && on.cluster.apply === null;
    await until('the old settings are back, and the trial is over', 60_000, isBack);
    // The next test replaces the guests, which would count against a rollback that is not verified yet.
    assert.match(await until('the verified rollback', 60_000, () => lastOperation()?.error ?? null), /was rolled back/);
    assert.equal(versionOf(readSharedConf()), version + 2);
  });

  test('HA migrates the guests of a node away while the node is in standby', async () => {
    const member = () => on.cluster.members.find(({ name }) => name === 'pve2');
    show('pause', 4);
    await assert.rejects(on.app.api.setStandby(on.cluster.id, 2, true), /HA is disarmed/);
    assert.equal(member()?.maintenanceMs, null);
    show('maintenance', 0);
    const begun = on.app.api.setStandby(on.cluster.id, 2, true);
    await says(/^Queued/);
    show('maintenance', 8);
    await begun;
    assert.ok(member()?.maintenanceMs);
    const ended = on.app.api.setStandby(on.cluster.id, 2, false);
    await says(/^Queued/);
    show('maintenance', -1);
    await ended;
    assert.equal(member()?.maintenanceMs, null);
    assert.equal(read('pve1', 'root/maintenance.log'), 'enable pve2\ndisable pve2\n');
  });

  test('a report has the files and tools of all nodes, and none of their secrets', async () => {
    await hosts.run('pve2', PLANTING);
    const { contents, id, pieces } = await on.app.api.supportReport(on.cluster.id, Date.now() - 3_600_000);
    await hosts.run('pve2', UNPLANTING);
    assert.equal(pieces, 1);
    assertNoSecrets(Buffer.from(await on.app.api.reportPiece(id, 0), 'base64'));
    const paths = contents.files.map(({ path }) => path);
    for (const path of ['pve2.log', 'nodes/pve1/etc/pve/corosync.conf', 'nodes/pve1/tools/corosync-cmapctl.out'])
      assert.ok(paths.includes(path), path);
    assert.deepEqual(contents.missing, []);
  });

  const checkUp = () => on.app.api.checkUp(on.cluster.id);
  /** Expects a healthy cluster before and after `work`. */
  const whileHealthy = async (work: () => Promise<void>): Promise<void> => {
    await checkUp();
    await headlineBegins('All nodes are online');
    await work();
    await checkUp();
    await headlineBegins('All nodes are online');
  };

  test('a write that hangs in /etc/pve is no "All nodes are online", although reads go on', async () => {
    // Two real FUSE mounts: /etc/pve answers, except for one folder whose own daemon is stopped.
    const mount = `mkdir /root/slow /etc/pve/slow
      bindfs -f /root/slow /etc/pve/slow >/dev/null 2>&1 & echo $! > /root/slow.pid
      for _ in $(seq 50); do mountpoint -q /etc/pve/slow || sleep 0.1; done
      bindfs --multithreaded /etc/pve /etc/pve`;
    await hosts.run('pve2', mount);
    await whileHealthy(async () => {
      try {
        await hosts.run('pve2', 'kill -STOP "$(cat /root/slow.pid)"; touch /etc/pve/slow/file >/dev/null 2>&1 &');
        await until('the alarm', 20_000, () => on.cluster.health.level === 'at-risk', headline);
        assert.match(headline(), /\/etc\/pve.* pve2/);
        assert.equal(headline().match(/pve2/g)?.length, 1, headline());
        assert.match(on.cluster.members[1]?.trouble?.reason ?? '', /to \/etc\/pve time out/);
        assert.match(foundIn(await checkUp(), 'tree-hangs', 'error'), /on pve2/);
      } finally {
        await hosts.run('pve2', 'kill -CONT "$(cat /root/slow.pid)"');
      }
    }).finally(() => hosts.run('pve2', 'umount -l /etc/pve && umount -l /etc/pve/slow'));
  });

  test('a QDevice whose service runs on no node is no "All nodes are online"', async () => {
    const restartWith = async (text: string, expected: number): Promise<void> => {
      await Promise.all(NAMES.map((name) => hosts.run(name, 'service corosync stop')));
      for (const name of NAMES) writeFileSync(hosts.path(name, TREE), text);
      await hosts.startCorosync(NAMES, text);
      await until('the ring', 30_000, () => on.ringOf(2) && on.cluster.quorum.expectedVotes === expected);
      await waitForPmxcfs();
    };
    const before = readSharedConf();
    // "pvecm qdevice setup" writes it like this. Nothing connects to this address.
    const net = `    net {\n      algorithm: ffsplit\n      host: ${hosts.address('pve4')}\n      tls: on\n    }\n`;
    const withDevice = before.replace('quorum {\n', `quorum {\n  device {\n    model: net\n${net}    votes: 1\n  }\n`);
    await whileHealthy(async () => {
      await restartWith(withDevice, 3);
      try {
        await until('the alarm', 20_000, () => /^The QDevice .*is not voting/.test(headline()), headline);
      } finally {
        await restartWith(before, 2);
      }
    });
  });

  const countArmed = async (): Promise<number> => {
    const answers = await Promise.all(NAMES.map((name) => hosts.on(name, 'test -d /run/watchdog-mux.active')));
    return answers.filter(({ code }) => code === 0).length;
  };
  const waitUntilArmed = (): Promise<boolean> => until('armed HA', 60_000, async () => (await countArmed()) === 2);

  test('HA is disarmed while a change waits for its confirmation; then the nodes arm it again', async () => {
    await hosts.run('pve1', 'ha-manager crm-command arm-ha');
    // The recorded answers would go on saying that HA is armed.
    for (const name of NAMES)
      await hosts.run(name, `echo '[]' | tee /root/pvesh/current > /root/pvesh/resources\n${WATCHDOG}`);
    await waitUntilArmed();
    const plan = await withToken(3500);
    assert.deepEqual([plan.ha?.canDisarm, plan.ha?.advice], [true, null]);
    await on.succeeded(await on.apply(plan, 5_000, true));
    assert.equal(await countArmed(), 0);
    await waitUntilArmed();
    assert.equal(token('pve1'), '3000');
    await until('the end of the trial', 60_000, () => on.cluster.apply === null);
  });

  test('a confirmation ends when HA is armed again; a trial that HA would outrun is refused', async () => {
    await on.succeeded(await on.apply(await withToken(3200), 60_000, true));
    assert.match(await on.app.api.confirmConf(on.cluster.id), /HA is armed again/);
    await waitUntilArmed();
    const slow = await on.plan((text) => toDeafPort(setValue(text, 'totem', 'token', '15000')));
    const { error } = await on.ended((await on.apply(slow, 30_000)).operation, 30_000);
    assert.match(error ?? '', /HA fences a node.*Disarm HA for this change/);
    assert.equal(token('pve1'), '3200');
  });

  test('after a change that costs the quorum each node restarts with the old settings, and then writes them to /etc/pve', async () => {
    const version = versionOf(readSharedConf());
    await dropDeafPort(hosts, NAMES);
    const quorumOf = async (name: string): Promise<boolean> =>
      /^Quorate: +Yes/m.test((await hosts.on(name, 'corosync-quorumtool -s')).stdout);
    try {
      const plan = await on.plan(toDeafPort);
      assert.equal(plan.method, 'whole-restart');
      const { operation } = await on.apply(plan, 30_000, true);
      await until('the loss of quorum', 60_000, async () => !(await quorumOf('pve1')));
      assert.equal(await countArmed(), 0);
      await until('quorum again', 60_000, () => quorumOf('pve1'));
      const view = await on.ended(operation, 150_000);
      assert.notEqual(view.state, 'done', JSON.stringify(view, null, 1));
      await until('quorum, and the old settings in /etc/pve', 60_000, async () => {
        return (
          versionOf(readSharedConf()) === version + 2 && !readSharedConf().includes('5999') && (await quorumOf('pve1'))
        );
      });
      for (const name of NAMES) assert.equal(read(name, LOCAL_CONF), readSharedConf());
      await waitUntilArmed();
    } finally {
      for (const name of NAMES) await hosts.on(name, 'nft delete table inet deaf');
    }
  });
});
