/** The plan and the rules of the network test without the agent, on made-up probe output. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import { findingText } from '../../../agent/core/health/finding.ts';
import { testChangedLinks } from '../../../electron/host/network/ssh-probe/changed-links.ts';
import { checkNames, evaluateTest } from '../../../electron/host/network/ssh-probe/evaluate.ts';
import { parseHostFacts, resolveAddress, type HostFacts } from '../../../electron/host/network/ssh-probe/host-facts.ts';
import { listFlows, planPaths, type Path, type TestScope } from '../../../electron/host/network/ssh-probe/paths.ts';
import { ProbeOutput, type Flow } from '../../../electron/host/network/ssh-probe/protocol.ts';
import type { SshConnection } from '../../../electron/host/ssh/connection.ts';

const createHosts = (count: number) =>
  Array.from({ length: count }, (_, at) => ({
    id: at + 1,
    name: `n${at + 1}`,
    addresses: [{ link: 0, address: `10.0.0.${at + 1}` }],
  }));
const createConf = (count: number, settings = ''): string =>
  newConf({
    clusterName: 'c',
    transport: 'knet',
    secauth: 'on',
    nodes: createHosts(count).map(({ id, ...host }) => ({ ...host, nodeId: id, votes: 1 })),
  }).replace('totem {\n', `totem {\n  interface {\n    linknumber: 0\n    ${settings}\n  }\n`);
const COURSE = { packets: 200, intervalMs: 5, soakS: 0 };
const PERL = 'interpreter perl';

interface Scenario extends Partial<TestScope> {
  /** The output of the facts script on n2. */
  readonly second?: string;
  readonly isDropped?: (path: Path, flow: Flow, packet: number) => boolean;
  readonly delayUs?: number;
  /** The clock of n2 minus that of n1. */
  readonly offsetUs?: number;
  /** Lines that n2 prints last. */
  readonly lines?: readonly string[];
}

function run({ second = PERL, isDropped, delayUs = 100, offsetUs = 0, lines = [], ...scope }: Scenario = {}) {
  const facts = new Map([
    [1, parseHostFacts(PERL)],
    [2, parseHostFacts(second)],
  ]);
  const plan = planPaths(createHosts(2), facts, { conf: createConf(2), ...scope }, COURSE);
  const outputs = new Map([1, 2].map((id) => [id, new ProbeOutput()]));
  const readClock = (id: number, us: number): number =>
    id === 1 ? 1e15 + us : lines.includes('no-clock') ? 0 : 1e15 + us + offsetUs;
  for (const path of plan.paths) {
    for (const flow of listFlows(path).filter(({ bytes }) => bytes <= 1472)) {
      outputs.get(path.from)?.addLine(`sent ${flow.id} ${flow.count} 0`);
      for (let packet = 0; packet < flow.count; packet += 1) {
        if (isDropped?.(path, flow, packet) === true) continue;
        const times = `${readClock(path.from, packet * 5000)} ${readClock(path.to, packet * 5000 + delayUs)}`;
        const empty = `empty ${flow.source} ${flow.target} ${flow.port}`;
        outputs.get(path.to)?.addLine(flow.bytes === 0 ? empty : `received ${flow.id} ${packet} ${times}`);
      }
    }
  }
  for (const output of outputs.values()) output.addLine('end 0');
  for (const line of lines) outputs.get(2)?.addLine(line);
  const { result, findings } = evaluateTest(plan, { facts, outputs, absent: new Map(), errors: new Map() });
  const summary = findings.map(({ id, severity }) => `${severity} ${id}`);
  return { plan, result, summary, text: findings.map(findingText).join('\n') };
}

describe('the plan of a test without the agent', () => {
  const listPortFlows = (scenario: Scenario) => run(scenario).plan.paths.map(({ flows }) => flows?.port ?? null);

  test('sends only eight empty datagrams to the port of the file, and measures on another', () => {
    const { plan } = run({ conf: createConf(2, 'mcastport: 5411') });
    const flows = plan.paths.flatMap(listFlows).filter(({ port }) => port === 5411);
    assert.deepEqual(
      flows.map(({ bytes, count }) => [bytes, count]),
      [
        [0, 8],
        [0, 8],
      ],
    );
    assert.equal(plan.paths[0]?.flows?.stream.port, 5410);
  });

  test('measures on the port that the firewall of each receiver allows', () => {
    const listPorts = (kind: string) =>
      run({ second: `${PERL}\nfirewall ${kind}` }).plan.paths.map(({ flows }) => flows?.stream.port);
    assert.deepEqual(['iptables', 'nftables'].map(listPorts), [
      [5404, 5411],
      [5411, 5411],
    ]);
  });

  test('sends nothing to Corosync on a link that is up, or to an old or unknown version', () => {
    assert.deepEqual(listPortFlows({ isLinkUp: () => true }), [null, null]);
    const getPorts = (version: string) =>
      listPortFlows({ second: `${PERL}\ncorosync ${version}` }).map((flow) => flow?.port);
    assert.deepEqual(getPorts("Corosync Cluster Engine, version '2.4.3'"), [undefined, 5405]);
    assert.deepEqual(getPorts(''), [undefined, 5405]);
    assert.deepEqual(getPorts("Corosync Cluster Engine, version '3.1.7'"), [5405, 5405]);
  });

  test('lowers the rate in a large cluster, and keeps the duration', () => {
    const hosts = createHosts(41);
    const facts = new Map(hosts.map(({ id }) => [id, parseHostFacts(PERL)]));
    const { course } = planPaths(hosts, facts, { conf: null }, { packets: 10_000, intervalMs: 1, soakS: 0 });
    assert.deepEqual(course, { packets: 250, intervalMs: 40, soakS: 0 });
  });

  test('asks no host for an apply that changes no link', async () => {
    const commands: string[] = [];
    const refuse = (command: unknown): Promise<never> => (
      commands.push(String(command)),
      Promise.reject(new Error('down'))
    );
    const ssh: SshConnection = {
      exec: refuse,
      open: refuse,
      terminal: refuse,
      usesSudo: false,
      close: () => undefined,
      closed: Promise.resolve(''),
    };
    const nodes = [1, 2].map((nodeId) => ({ nodeId, link: { ssh } }));
    const members = nodes.map(({ nodeId }) => ({ nodeId, name: null, votes: 1, state: 'member' as const }));
    const quorum = { quorate: true, expectedVotes: 2, totalVotes: 2, quorum: 2, flags: [] };
    const cluster = {
      ring: { members, quorum, localNode: 1 },
      reader: { dialect: 'corosync3', hasTree: false },
    } as const;
    const testLinks = (running: string, conf: string) => testChangedLinks({ ...cluster, running, conf }, nodes);
    assert.deepEqual(await testLinks(createConf(3), createConf(2, 'knet_link_priority: 5')), { warnings: [] });
    assert.equal(commands.length, 0);
    const { quorumLoss, warnings } = await testLinks(createConf(2), createConf(2, 'mcastport: 6000'));
    assert.match(String(warnings), /could not be tested/);
    assert.equal(quorumLoss, undefined);
    assert.equal(commands.length, 2);
  });
});

describe('host names in ringX_addr', () => {
  const createFacts = (lines: string): HostFacts => parseHostFacts(`${PERL}\n${lines}`);

  test('resolve by ip_version, and never to a loopback address', () => {
    const facts = createFacts('name n1 127.0.1.1 10.0.0.1 fd00::1');
    assert.equal(resolveAddress('n1', facts, 'ipv4-6'), '10.0.0.1');
    assert.equal(resolveAddress('n1', facts, 'ipv6-4'), 'fd00:0:0:0:0:0:0:1');
    assert.equal(resolveAddress('n1', createFacts('name n1 10.0.0.1'), 'ipv6'), null);
  });

  test('are an error when they do not exist, but not when the resolver is silent', () => {
    const hosts = [{ id: 1, name: 'n1', addresses: [{ link: 0, address: 'n1-ring' }] }];
    const check = (lines: string): string[] =>
      checkNames(hosts, new Map([[1, createFacts(lines)]]), 'ipv4').map(({ severity }) => severity);
    assert.deepEqual(['name n1-ring', 'name n1-ring 127.0.1.1', 'name n1-ring 10.0.0.1', ''].map(check), [
      ['error'],
      ['warning'],
      [],
      [],
    ]);
  });
});

describe('the result of a test without the agent', () => {
  const toSecond = (isChosen: (flow: Flow, packet: number) => boolean): Scenario => ({
    isDropped: ({ to }, flow, packet) => to === 2 && isChosen(flow, packet),
  });

  test('has no finding on a clean network', () => assert.deepEqual(run().summary, []));

  test('tells the round trip from the offset of the clocks', () => {
    const { result, text } = run({ delayUs: 6000, offsetUs: -300_000 });
    assert.deepEqual(
      result.cells.map(({ latency }) => latency?.median),
      [12_000, 12_000],
    );
    assert.match(text, /A round trip between n1 and n2 takes 12\.0 ms[^]*differ by 300 ms/);
  });

  test('names the firewalld port when the service does not cover it', () => {
    const { text } = run({ conf: createConf(2, 'mcastport: 6000'), ...toSecond(({ port }) => port === 6000) });
    assert.match(text, /^UDP port 6000, .* from n1 to n2\. .*--add-port=6000\/udp/);
  });

  test('does not take a closed test port for a dead link', () => {
    assert.deepEqual(run(toSecond(({ port }) => port === 5411)).summary, ['warning test-port']);
    assert.deepEqual(run(toSecond(() => true)).summary, ['error no-packets']);
  });

  test('does not blame the network for packets that the receiver dropped', () => {
    const lossy = toSecond(({ bytes }, packet) => bytes === 0 || packet % 5 === 4);
    assert.deepEqual(run(lossy).summary, ['error engine-port', 'error loss']);
    assert.deepEqual(run({ ...lossy, lines: ['end 48'] }).summary, ['warning unmeasured']);
  });

  test('names the firewall of Proxmox VE there, and not firewalld or ufw', () => {
    const { text } = run({ second: `${PERL}\nproxmox`, ...toSecond(({ port }) => port === 5405) });
    assert.match(text, /In the Proxmox VE firewall, allow UDP port 5405/);
    assert.doesNotMatch(text, /firewalld|ufw/);
  });

  test('excuses the Proxmox VE firewall only for an address that the running file lacks', () => {
    const blocked = { second: `${PERL}\nfirewall iptables`, ...toSecond(({ port }) => port === 5405) };
    assert.deepEqual(run({ ...blocked, running: createConf(1) }).summary, ['warning not-measured']);
    assert.deepEqual(run(blocked).summary, ['error engine-port']);
  });

  for (const [name, scenario, expected] of [
    [
      'SCTP',
      { conf: createConf(2, 'knet_transport: sctp'), isDropped: () => true },
      /^The Corosync port .* the link uses SCTP/,
    ],
    ['no interpreter', { second: '' }, /n2 has neither Perl nor Python 3/],
    ['Perl without a clock', { lines: ['no-clock'] }, /^Latency .* Perl lacks Time::HiRes/],
    [
      'a missing address',
      { lines: ['failed 10.0.0.2 Cannot assign requested address'] },
      /n2 cannot use the address 10\.0\.0\.2 \(Cannot/,
    ],
  ] as const) {
    test(`is "not measured" with ${name}`, () => {
      const { summary, text } = run(scenario);
      assert.deepEqual(summary, ['warning not-measured']);
      assert.match(text, expected);
    });
  }
});
