/** Holds the shell and the tools of a simulated machine against this computer's, and its packet filter against the agent's answers. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { cephMayStop } from '../../../agent/core/ceph/gates.ts';
import { leftFlagsScript, readLeftFlags } from '../../../agent/core/ceph/noout.ts';
import { askScript, readSections, textOf } from '../../../agent/core/tool-output/sections.ts';
import { askWork, gateFindings } from '../../../agent/core/may-stop/gates/list.ts';
import { nftText } from '../../../agent/core/firewall/rules/nft-text.ts';
import { planFirewall } from '../../../agent/core/firewall/rules/plan.ts';
import { reached } from '../../../agent/core/firewall/rules/reaches.ts';
import { forAnyShell } from '../../../agent/os/sudo.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { Cabling } from '../../../electron/simulator/cabling.ts';
import { Machine } from '../../../electron/simulator/machine/machine.ts';
import { PacketFilter } from '../../../electron/simulator/packet-filter.ts';

const machine = new Machine(new Cabling(() => true), {
  id: nodeId(1),
  hostname: 'one',
  addresses: ['192.0.2.1'],
  cards: ['eth0'],
  agentVersion: '1',
  files: {},
  agent: async () => undefined,
});
machine.boot();

async function simulated(
  script: string,
  folder = '/tmp',
): Promise<{ code: number | null; stdout: string; stderr: string }> {
  machine.disk.files.mkdirSync(folder, { recursive: true });
  const started = machine.start(['sh', '-c', script], { cwd: folder }) ?? assert.fail('it has no shell');
  started.stdin.end('one two three\nfour\n');
  const [stdout, stderr] = await Promise.all([text(started.stdout), text(started.stderr)]);
  return { code: (await started.ended).code, stdout, stderr };
}

const SCRIPTS = [
  `a='x  y'; printf '[%s]' $a "$a" "$b" $b "\${b:-none}" "\${a:+set}"; echo`,
  `p='a dev eth0 src 1'; c=\${p#* dev }; echo "\${c%% *}" "\${p##* }" "\${p% *}" $(( (7 - 1) / 4 ))`,
  String.raw`f() { for one; do case $one in *'b c'* | [!a-z]*) echo "$one" ;; *) continue ;; esac; done; return 3; }; f a 'ab cd' 9; echo $?`,
  String.raw`read -r a rest; echo "$rest/$a"; cat; ! read -r none && echo over`,
  String.raw`said=$(stat -c %s missing 2>&1) || case $said in *'No such file'*) echo absent; exit 4 ;; esac`,
  String.raw`(set -C; : > a; : > a) 2>/dev/null || echo kept; trap 'echo last' EXIT; false | true && exit 0`,
  String.raw`mkdir -p d/e; printf abc > d/e/f.raw; touch d/g; find d -mindepth 2 -name '*.raw' -printf '%y %s %P\n'; echo d/* d/x*`,
  String.raw`printf 'k: v \nx\n' | sed -n 's/^[[:space:]]*\(k\)[[:space:]]*:\(.*\)/\2\1/p' | tr ' ' _; echo a+b | grep -c 'a+b'`,
  String.raw`printf '1 01 a\n2 06 b\n' | awk '$2 == "01" { print $1, $3 }'; seq 5 | tail -n 2 | grep -vxE '4|6'; echo a | sha256sum`,
  String.raw`touch big; truncate -c -s 5000000000 big; stat -c %s big; nothing 2>/dev/null`,
  forAnyShell(String.raw`echo 'it'\''s' "ü!" \\`),
];

test('it runs the questions before a stop, and has neither Ceph nor jobs', async () => {
  const shell = async (script: string): Promise<string> => {
    const { stderr, stdout } = await simulated(script);
    assert.equal(stderr, '');
    return stdout;
  };
  assert.deepEqual(await cephMayStop(shell), { kind: 'none' });
  const work = await askWork([{ name: 'one', isInRing: true, shell }], 'one', { isProxmox: false });
  assert.deepEqual(gateFindings(work, { name: 'one', guestOf: String }), []);
  const printed = await shell(askScript([{ name: 'ceph', command: leftFlagsScript(5), seconds: 7 }], '=mark=', 6));
  assert.deepEqual(readLeftFlags(textOf(readSections(printed, '=mark='), 'ceph') ?? ''), []);
});

for (const [index, script] of SCRIPTS.entries())
  test(`as the real shell: ${script.slice(0, 60)}`, async (context) => {
    const cwd = mkdtempSync(join(tmpdir(), 'ringmaster-shell-'));
    context.after(() => rmSync(cwd, { recursive: true }));
    const real = spawnSync('sh', ['-c', script], { cwd, input: 'one two three\nfour\n', encoding: 'utf8' });
    const { code, stdout } = await simulated(script, `/tmp/${index}`);
    assert.deepEqual({ code, stdout }, { code: real.status, stdout: real.stdout });
  });

test('an option or a command that is not simulated fails with a sentence', async () => {
  for (const script of ['grep -P a', 'virsh setmem vm-100 1 --config', 'sed 1d', 'cat <<END\nEND', 'find . -newer a']) {
    const { code, stderr } = await simulated(script);
    assert.notEqual(code, 0, script);
    assert.match(stderr, /simulated/);
  }
});

test('the packet filter reads from the text for nft what the agent answers from its plan', () => {
  const cluster = `[OPTIONS]\nenable: 1\n[RULES]
IN DROP -source 192.0.2.64/26 -p tcp -dport 8080
IN ACCEPT -p tcp -dport 8000:8100 -log info
IN REJECT -p udp -dport 53
IN ACCEPT -i eth1 -p tcp -dport 25
IN Ping(ACCEPT) -source 192.0.2.9\n`;
  const around = {
    nodes: ['192.0.2.1', '192.0.2.2'],
    qdevices: [],
    clusterPorts: [{ first: 5403, last: 5412 }],
    isWitness: false,
  };
  const plan = planFirewall({ cluster, host: '' }, { ...around, sshPorts: [22], localNetwork: [], loggedIn: [] });
  assert.ok(plan.ok);
  const filter = new PacketFilter();
  filter.tables = filter.read(nftText(plan.value));
  const node = { node: 'one', targets: ['192.0.2.1'], networks: [{ iface: 'eth0', network: '192.0.2.0/24' }] };
  const seen = new Set<string>();
  for (const source of ['192.0.2.2', '192.0.2.9', '192.0.2.70'])
    for (const port of ['22', '25', '8080', '8101', '53/udp', '5405/udp', 'ping']) {
      const answer = reached(plan.value, { ...node, source, port });
      const protocol = port === 'ping' ? 'icmp' : port.endsWith('udp') ? 'udp' : 'tcp';
      const from = { address: source, port: 40_000 };
      const to = { address: '192.0.2.1', port: Number.parseInt(port, 10) };
      const verdict = filter.decide('input', { protocol, from, to }, 'eth0');
      assert.equal(verdict.toUpperCase(), answer.ok && answer.value.action, `${source} to ${port}`);
      seen.add(verdict);
    }
  assert.equal(seen.size, 3);
});
