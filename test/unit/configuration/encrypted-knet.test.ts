/** The pure parts of the move to encrypted knet, and the authkey on the disk of a node with the agent. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { KeyRecipient, sealKey } from '../../../agent/changes/edit-conf/sealed-key.ts';
import { whyNotArmed } from '../../../agent/core/changes/edit-conf/early-arming.ts';
import { findAuthkeyFault } from '../../../agent/core/changes/edit-conf/new-authkey.ts';
import { findEngineErrors } from '../../../agent/core/conf/diagnose.ts';
import { methodOf, plannedChanges } from '../../../agent/core/conf/effects.ts';
import { toEncryptedKnet } from '../../../agent/core/conf/encrypted-knet.ts';
import { protectionOf } from '../../../agent/core/conf/encryption.ts';
import type { KnownMember } from '../../../agent/core/conf/facts.ts';
import { model, parse } from '../../../agent/core/conf/index.ts';
import { listRefusals } from '../../../agent/core/conf/refusals/refusals.ts';
import type { Dialect } from '../../../agent/core/conf/rules/report.ts';
import { runPreflight, type PreflightFacts } from '../../../agent/core/health/baseline/preflight.ts';
import { trialKey } from '../../../agent/rollout/trial-key.ts';
import { move } from '../../node/knet-move.ts';

const NODES = [1, 2, 3];
const plainNode = (id: number): string => `name: n${id}; nodeid: ${id}; quorum_votes: ${id}; ring0_addr: 10.0.0.${id}`;

/** Semicolons separate the lines. */
const conf = (totem: string, node = plainNode): string =>
  `# top; totem {; version: 2; cluster_name: c; ${totem}; }; quorum {; provider: corosync_votequorum; }; nodelist {; ${NODES.map((id) => `node {; ${node(id)}; }; `).join('')}}; `.replaceAll(
    '; ',
    '\n',
  );

describe('the conversion to encrypted knet', () => {
  const RINGS =
    'rrp_mode: active; interface {; ringnumber: 0; # rack A; bindnetaddr: 10.0.0.0; }; interface {; ringnumber: 1; bindnetaddr: 10.0.1.0; }';
  const twoRings = (id: number): string => `${plainNode(id)}; ring1_addr: 10.0.1.${id}`;
  const STARTS: readonly (readonly [string, Dialect, string])[] = [
    [conf('# no crypto'), 'corosync3', 'reload'],
    [conf('secauth: off'), 'corosync3', 'reload'],
    [conf('secauth: off; crypto_cipher: none; secauth: on'), 'corosync3', 'reload'],
    [conf('crypto_cipher: none; crypto_hash: sha1'), 'corosync3', 'reload'],
    [conf('secauth: off; crypto_cipher: aes128; crypto_hash: sha512'), 'corosync3', 'reload'],
    [conf(RINGS, twoRings), 'corosync3', 'reload'],
    [conf(RINGS, twoRings), 'corosync2', 'whole-restart'],
    [
      conf('transport: udpu; crypto_cipher: none; crypto_hash: none').replaceAll('\n', '\r\n'),
      'corosync3',
      'whole-restart',
    ],
    [conf('transport: udp; interface {; # group; mcastaddr: 239.1.1.1; ttl: 2; }'), 'corosync3', 'whole-restart'],
    [conf('transport: udpu; crypto_cipher: 3des; crypto_hash: sha1'), 'corosync2', 'whole-restart'],
  ];

  test('gives a valid file with the same nodes and comments, and leaves no line that turns encryption off', () => {
    const listComments = (text: string) => text.match(/#.*/g);
    for (const [text, from, method] of STARTS) {
      const moved = move(text, from);
      assert.deepEqual(findEngineErrors(moved), [], moved);
      assert.equal(protectionOf(moved), 'encrypted');
      assert.doesNotMatch(moved, /: (off|none|udpu?|3des)\s/);
      assert.deepEqual(model(parse(moved)).nodelist, model(parse(text)).nodelist);
      assert.deepEqual(listComments(moved), listComments(text));
      assert.equal(moved.includes('\r'), text.includes('\r'));
      assert.equal(toEncryptedKnet(moved, 'corosync3').ok, false);
      if (from === 'corosync3') assert.equal(methodOf(plannedChanges(text, moved)), method, moved);
    }
  });

  test('keeps the IPv4 addresses of host names, which multicast resolves differently', () => {
    const named = (id: number): string => `nodeid: ${id}; ring0_addr: n${id}`;
    assert.match(move(conf('transport: udp', named)), /ip_version: ipv4\n/);
    assert.doesNotMatch(move(conf('transport: udpu', named)), /ip_version/);
    assert.doesNotMatch(move(conf('transport: udp')), /ip_version/);
  });

  test('takes the nodes from member sections, and invents none', () => {
    const members = 'member {; # first; memberaddr: 10.0.0.1; }; member {; memberaddr: 10.0.0.2; }';
    const withoutNodes = (totem: string): string => conf(totem).replace(/nodelist[^]*/, '');
    const moved = move(withoutNodes(`transport: udpu; interface {; ringnumber: 0; ${members}; }`), 'corosync2');
    assert.deepEqual(findEngineErrors(moved), []);
    assert.match(moved, /# first/);
    assert.deepEqual(
      model(parse(moved)).nodelist.map(({ addresses, nodeId }) => `${nodeId} ${addresses[0]?.address}`),
      ['1 10.0.0.1', '2 10.0.0.2'],
    );
    const multicast = toEncryptedKnet(withoutNodes('interface {; bindnetaddr: 10.0.0.0; }'), 'corosync2');
    assert.match(multicast.ok ? '' : multicast.error, /no nodelist/);
  });
});

describe('the plan of the move', () => {
  function listRules(running: string, edit: (member: KnownMember) => KnownMember): string[] {
    const members = NODES.map((id) => edit({ nodeId: id, name: `n${id}`, votes: id, state: 'member' }));
    const quorum = { quorate: true, quorum: 4, totalVotes: 6, expectedVotes: 6, flags: [] };
    const facts = { running, dialect: 'corosync3', hasTree: false, ring: { members, quorum, localNode: 3 } } as const;
    return listRefusals(running, move(running), facts).map(({ problem }) => problem);
  }

  test('is refused while a node is offline, and when the running nodes need other IDs', () => {
    const withoutFirst = (member: KnownMember): KnownMember => ({
      ...member,
      ...(member.nodeId === 1 && { state: 'absent' }),
    });
    for (const totem of ['secauth: off', 'transport: udpu', 'crypto_hash: sha1']) {
      assert.deepEqual(
        listRules(conf(totem), (member) => member),
        [],
      );
      assert.match(listRules(conf(totem), withoutFirst).join(), /n1 is offline and could not rejoin/);
    }
    const large = (member: KnownMember): KnownMember => ({ ...member, nodeId: 167_772_160 + member.nodeId });
    for (const nodeid of [() => '# generated', (id: number) => `nodeid: ${167_772_160 + id}`]) {
      const running = conf('transport: udpu', (id) => `${nodeid(id)}; ring0_addr: 10.0.0.${id}`);
      assert.match(listRules(running, large)[0] ?? '', /knet needs node IDs up to 65535/);
    }
  });

  const GOOD = { keyDigest: 'a', keyBytes: 256 };
  const MISSING = { keyDigest: 'missing', keyBytes: 0 };
  const toPreflight = (keys: readonly PreflightFacts[], before = 'secauth: off', after = 'secauth: on') =>
    ({
      before: conf(before),
      after: conf(after),
      method: 'reload',
      needsQDeviceVote: false,
      nodes: keys.map((facts, index) => ({ name: `n${index + 1}`, facts })),
    }) as const;
  const findFault = (...args: Parameters<typeof toPreflight>): string | null => {
    const found = findAuthkeyFault(toPreflight(...args));
    return found.ok ? found.value : `refused: ${found.error}`;
  };

  test('has a new key unless all nodes share a usable one', () => {
    assert.equal(findFault([GOOD, GOOD]), null);
    assert.equal(findFault([MISSING, { keyDigest: null, keyBytes: 0 }]), 'no node has one');
    assert.equal(findFault([GOOD, MISSING]), 'it is missing on n2');
    assert.equal(findFault([{ ...GOOD, keyBytes: 127 }]), 'it is shorter than 128 bytes on n1');
    assert.equal(findFault([GOOD, { ...GOOD, keyDigest: 'b' }]), 'the nodes have different keys');
    assert.match(findFault([GOOD, {}]) ?? '', /^refused: .* could not be checked on n2/);
  });

  test('never replaces a key that is in use, or a file that keyfile names', () => {
    const different = [GOOD, { ...GOOD, keyDigest: 'b' }];
    assert.ok(runPreflight(toPreflight(different)).ok);
    for (const texts of [
      ['crypto_hash: sha1', 'secauth: on'],
      ['secauth: off', 'secauth: on; keyfile: /etc/other'],
    ] as const) {
      assert.equal(findFault(different, ...texts), null);
      assert.match(JSON.stringify(runPreflight(toPreflight(different, ...texts))), /on n2 differs/);
    }
  });
});

describe('the new key on a node with the agent', () => {
  test('is opened only by its recipient', () => {
    const key = randomBytes(256);
    const recipient = new KeyRecipient();
    const sealed = sealKey(key.toString('base64'), recipient.publicKey);
    assert.deepEqual(recipient.open(sealed), key);
    assert.equal(new KeyRecipient().open(sealed), null);
    assert.equal(recipient.open(''), null);
  });

  test('is rolled back to no key, a file or a link, also twice and before it was installed', (context) => {
    const directory = mkdtempSync(join(tmpdir(), 'ringmaster-key-'));
    context.after(() => rmSync(directory, { recursive: true }));
    const authkey = join(directory, 'authkey');
    const disk = trialKey({ authkey });
    function tryKey(isInstalled: boolean): void {
      disk.stage(Buffer.from('new'));
      if (isInstalled) {
        disk.install();
        disk.install();
        assert.equal(readFileSync(authkey, 'utf8'), 'new');
      }
      disk.putBack();
      disk.putBack();
    }
    tryKey(true);
    assert.deepEqual(readdirSync(directory), []);
    writeFileSync(authkey, 'old', { mode: 0o600 });
    const { mode } = statSync(authkey);
    for (const isInstalled of [true, false]) {
      tryKey(isInstalled);
      assert.deepEqual(
        [readdirSync(directory), readFileSync(authkey, 'utf8'), statSync(authkey).mode],
        [['authkey'], 'old', mode],
      );
    }
    if (process.platform !== 'linux') return;
    rmSync(authkey);
    symlinkSync('elsewhere', authkey);
    tryKey(true);
    assert.equal(readlinkSync(authkey), 'elsewhere');
  });
});

test('HA cannot be armed while an apply or its rollback may still restart Corosync', () => {
  for (const method of ['whole-restart', 'rolling-restart'] as const) {
    assert.match(whyNotArmed({ method, phase: 'confirm' }) ?? '', /on trial.*Keep the change or roll it back first/);
    for (const phase of ['prepare', 'install', 'effect', 'revert'] as const)
      assert.match(whyNotArmed({ method, phase }) ?? '', /Wait for this to finish/);
    assert.equal(whyNotArmed({ method, phase: 'stalled' }), null);
  }
  assert.equal(whyNotArmed({ method: 'reload', phase: 'confirm' }), null);
  assert.equal(whyNotArmed(null), null);
});
