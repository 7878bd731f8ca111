/** Opens the recorded samples and damaged copies of them, and runs the script's filter on planted secrets. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { seeded } from '../../../electron/simulator/chance.ts';
import { formatCaptureScript } from '../../../electron/host/captures/capture-script.ts';
import { clustersOf, openApp, readSample, runFilters, seal, splitNodes } from './capture-samples.ts';

describe('a capture', () => {
  test('of Proxmox VE has its nodes, file and host facts, stays apart from the hosts, and stores nothing', async (context) => {
    const { app, directory, open } = openApp(context);
    const id = await open(readSample('proxmox'));
    const [cluster] = clustersOf(app);
    assert.equal(cluster?.adopted?.manager, 'proxmox');
    assert.deepEqual(
      cluster.members.map(({ name, state }) => `${name} ${state}`),
      ['hp1 member', 'hp2 member', 'hp3 member'],
    );
    assert.equal(cluster.asOfMs, null);
    assert.ok(cluster.checkup.last?.unchecked.some(({ reason }) => reason === 'a capture cannot compare clocks'));
    assert.match((await app.api.openConf(id)).file.text, /ring0_addr: 10\.10\.10\./);
    const machines = await app.api.machines(id, []);
    assert.ok(
      machines.length === 3 && machines.every(({ addresses, ports }) => addresses.length > 0 && ports !== undefined),
    );
    assert.deepEqual([app.snapshot().hosts, app.snapshot().clusters, readdirSync(directory)], [[], [], []]);
  });

  test('with a link that is down has the same network commands in its health check and in its repair', async (context) => {
    const { app, open } = openApp(context);
    const drop = '*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp -m udp --dport 5406 -j DROP\nCOMMIT';
    const id = await open(
      readSample('proxmox')
        .replace(/(?<=node2\.link1\.connected \(u8\) = )1/, '0')
        .replace(/(?<=begin repair\/network-iptables\n)/, drop),
    );
    const found = clustersOf(app)[0]?.checkup.last?.findings.find((finding) => finding.id === 'link-down');
    const printed = found?.remedy?.steps?.map(({ command, node }) => ({ where: node, command }));
    const { causes } = await app.api.planRepair(id, {});
    assert.match(printed?.[0]?.command ?? '', /^iptables -I INPUT .*5406/);
    assert.deepEqual(printed, causes.find(({ kind }) => kind === 'network')?.commands);
  });

  test('of a broken Pacemaker cluster has the commands of its repair, and runs none', async (context) => {
    const { app, open } = openApp(context);
    const id = await open(readSample('pacemaker'));
    const plan = await app.api.planRepair(id, {});
    assert.match(plan.script, /This plan is based on a capture[^]*root@[^]*authkey/);
    const refusal = /not available in a capture/;
    await assert.rejects(app.api.repair(id, {}, { planId: plan.id, confirmed: [] }), refusal);
    await assert.rejects(app.api.markCluster(id, { colour: 'red', readOnly: true }), refusal);
    await assert.rejects(app.api.join('prod', [clustersOf(app)[0]?.members[0]?.hostId ?? '']), refusal);
    await app.api.closeCapture(app.snapshot().captures?.[0]?.id ?? '');
    await assert.rejects(app.api.openConf(id), /has been closed/);
  });

  test('takes its nodes one at a time, compressed, and with the line ends of a terminal', async (context) => {
    const { app, open } = openApp(context);
    const [first = '', second = '', third = ''] = splitNodes(readSample('proxmox'));
    const missing = (): number[] =>
      clustersOf(app).map(({ members }) => members.filter(({ hostId }) => hostId === null).length);
    await open(`Welcome to hp1\n${first}`);
    assert.deepEqual(missing(), [2]);
    await open(second.replaceAll('\n', '\r\n'));
    await app.api.openCapture([{ name: 'c', gzip: gzipSync(third).toString('base64') }]);
    assert.deepEqual(missing(), [0]);
    await open(first);
    assert.deepEqual(missing(), [0, 2]);
  });

  test('in UTF-16 without a byte order mark is refused with that cause', async (context) => {
    const gzip = gzipSync(Buffer.from(readSample('proxmox'), 'utf16le')).toString('base64');
    await assert.rejects(
      openApp(context).app.api.openCapture([{ name: 'a', gzip }]),
      /a is UTF-16 without a byte order/,
    );
  });

  test('that PowerShell has saved as UTF-16 has the same corosync.conf', async (context) => {
    const { app, open } = openApp(context);
    const [node = ''] = splitNodes(readSample('proxmox'));
    const saved = Buffer.from(`\uFEFF${node.replaceAll('\n', '\r\n')}`, 'utf16le');
    const { clusterId } = await app.api.openCapture([{ name: 'a', gzip: gzipSync(saved).toString('base64') }]);
    const { file } = await app.api.openConf(clusterId);
    assert.equal(file.text, (await app.api.openConf(await open(node))).file.text);
  });

  test('that is wrong is refused with the reason', async (context) => {
    const { app, open } = openApp(context);
    const [node = ''] = splitNodes(readSample('proxmox'));
    await assert.rejects(open('totem {}'), /a\.capture is not a capture/);
    await assert.rejects(open(node.slice(0, -200)), /is incomplete/);
    await assert.rejects(
      open(node.replace('capture 1 ', 'capture 3 ')),
      /has capture format 3, and this app reads formats up to 2/,
    );
    await assert.rejects(open(node + node), /more than one capture of/);
    for (const name of ['-oProxyCommand=id', '$(id)', ''])
      await assert.rejects(
        open(node.replace('capture/hostname\nhp1', () => `capture/hostname\n${name}`)),
        /is damaged/,
      );
    await assert.rejects(
      open(node.replace('capture/agent\n', '$&installed').replaceAll('observation/installation', 'observation/other')),
      /runs the Ringmaster agent/,
    );
    await assert.rejects(open(node + ' '.repeat(17 << 20)), /larger than 16 MiB/);
    const packed = gzipSync(Buffer.alloc(17 << 20), { level: 1 }).toString('base64');
    await assert.rejects(app.api.openCapture([{ name: 'a', gzip: packed }]), /larger than 16 MiB/);
    assert.deepEqual(clustersOf(app), []);
  });

  test('with damaged lines opens or is refused, and shows no control characters', async (context) => {
    const { app, open } = openApp(context);
    const chance = seeded(1);
    const lines = (splitNodes(readSample('pacemaker'))[0] ?? '').split('\n');
    const damage = (line: string): string =>
      ['', `${line}\u001b[2J`, line.slice(0, line.length / 2), '__proto__'][chance.below(4)] ?? '';
    for (let round = 0; round < 8; round += 1) {
      const text = lines
        .map((line) => (!/^(=|ringmaster-capture)/.test(line) && chance.happens(0.03) ? damage(line) : line))
        .join('\n');
      // With fitting checksums, the damage reaches the readers.
      await open(seal(text).toString()).catch((error: unknown) =>
        assert.match(String(error), /^Error: ((a\.capture|The capture of hp\d) is damaged|No cluster is configured)/),
      );
      // A message may quote the character as an escape sequence, whose backslash is doubled in JSON.
      assert.equal(JSON.stringify(app.snapshot()).match(/[^\\]\\u001b.{40}/), null);
    }
    assert.ok(clustersOf(app).length >= 4);
  });
});

describe('the capture script', () => {
  const script = formatCaptureScript();

  test('is valid shell, and has a variable in place of every placeholder', () => {
    execFileSync('sh', ['-n'], { input: script });
    assert.doesNotMatch(script, /NODE_NAME|PEER_ADDRESS|LINK_ADDRESSES|QNETD_HOST|KEY_FILE|HIDE_KEY_SED/);
  });

  const filter = (sections: Readonly<Record<string, readonly string[]>>): string =>
    runFilters(
      ['hide_secrets'],
      '=m=',
      Object.entries(sections)
        .map(([name, lines]) => `=m= begin ${name}\n${lines.join('\n')}\n=m= end ${name} 0\n`)
        .join(''),
    ).toString();

  test('encodes no answer, which would hide it from the filter and from the sender', () => {
    assert.doesNotMatch(script, /base64|gzip|\bxxd\b/);
  });

  test('hides keys and passwords in every copy of corosync.conf, and keeps what the findings need', () => {
    const key = 'Planted0123456789abcdefghijKey+/'.repeat(6);
    const kept = [
      '  token: 3000',
      '  keyfile: /etc/corosync/authkey',
      '  cluster_uuid: 0123456789abcdef0123456789abcdef',
      '# Please read the corosync.conf.5 manual page',
      '  # hp1 moved to 10.0.0.7 on 2025-03-04; token was 1000 ms.',
      '  #ring1_addr: 10.0.1.7',
      '  exec_gateway: /usr/bin/ping -q -c 1 10.0.0.1',
    ];
    const secrets = [
      [`  key: ${key}`],
      [`  #key: ${key}`],
      [`  key ${key}`],
      [key.slice(7, 70)],
      ['# IPMI password: hunter2'],
      ['# password hunter # and the other password'],
      ['# hunter is the password'],
      ['# The passwords of the switches:', '#', '#   hunter'],
      ['# idrac root/hunter'],
      ['# switch: Hunter2!'],
      ['#hunter2'],
      ['  nodeid: 1 # pw hunter'],
      ['  exec_db: /usr/bin/mysql -phunter'],
      ['  exec_web: "/usr/bin/curl -u ann:hunter http://web"'],
      ['  ipmi_password: hunter'],
    ];
    const file = [...kept, ...secrets.flatMap((lines) => ['}', ...lines])];
    for (const name of [
      'observation/conf',
      'observation/tree-conf',
      'repair/backup',
      'repair/staged',
      'repair/store',
    ]) {
      const output = filter({ [name]: name === 'repair/store' ? file.map((line) => ` ${line}`) : file });
      assert.doesNotMatch(output, /Planted|abcdefghij|hunter/i, name);
      for (const line of kept) assert.ok(output.includes(`${line}\n`), line);
      assert.equal(output.split('\n').length, file.length + 3, 'findings name line numbers');
    }
  });

  test('hides secrets in the free text of the other answers', () => {
    const digest = 'ab12'.repeat(16);
    const output = filter({
      'observation/conf': ['# password: hunter2'],
      'observation/cmap': [
        `totem.key (str) = ${'Planted0123456789+/'.repeat(8)}`,
        'quorum.device.heuristics.exec_db (str) = /usr/bin/mysql -phunter',
      ],
      'observation/sbd': ['SBD_DEVICE=/dev/sdb # CHAP secret hunter'],
      'observation/trial': ['{"changes":["exec_db: \\"mysql -phunter\\" [1]"],"nodes":[1]}'],
      'observation/cabling': ['[{"ifindex":2,"ifalias":"switch login hunter","mtu":1500}]'],
      'observation/monitor': [
        '<attribute name="api" value="hunter"/>',
        '<resource id="db" description="login hunter" active="true"/>',
        '<failure exitreason="hunter is not the password" node="hp1"/>',
        '<failure exitreason="cannot reach https://ann:hunter@db" node="hp1"/>',
        '<failure exitreason="No such device" node="hp2"/>',
      ],
      'check/proxmox-backups': ['INFO: starting new backup job: vzdump 100 --notes-template hunter'],
      'check/proxmox-replication': ['local: 100-0', '\tcomment hunter'],
      'repair/digest': [`${digest}  -`],
      'repair/hosts': ['10.9.9.9 ipmi # admin hunter'],
      'repair/check': [`parse error in line 3: ${'Planted0123456789+/'.repeat(3)}`],
      'repair/log': ['sudo: ann : COMMAND=/usr/sbin/pcs host auth corosync1 -p hunter2'],
      'repair/store': [`${digest}  ./priv/storage/backup.pw`, 'file ha/resources.cfg', ' \tcomment hunter'],
      'repair/network-nics': ['2: eth0: <UP> mtu 1500\\    link/ether 0:0\\    alias hunter'],
      'repair/network-nftables': ['{"rule": {"comment": "hunter \\" hunter", "handle": 4}}'],
      'repair/network-iptables': ['-A INPUT -m comment --comment "vpn hunter" -j DROP'],
    });
    assert.doesNotMatch(output, /Planted|hunter|ab12ab12/);
    for (const kept of [
      '"nodes":[1]}',
      '"mtu":1500}]',
      'active="true"/>',
      'No such device',
      '"handle": 4}}',
      '-j DROP',
    ])
      assert.ok(output.includes(kept), kept);
  });
});
