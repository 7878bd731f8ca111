/**
 * Compares our checks with 520 files that the real Corosync 3.1.7 has read: its verdict, the line it reported, the machine,
 * and the keys and timers with which it ran. Prints a table of both verdicts.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { findingsOfLines } from '../../../agent/core/conf/diagnose.ts';
import {
  applyEdits,
  cmapOf,
  diagnose,
  effectiveTimers,
  findEngineErrors,
  format,
  multicastGroup,
  parse,
  print,
  type Environment,
} from '../../../agent/core/conf/index.ts';

interface Case {
  readonly rule: string;
  readonly verdict: 'ok' | 'rejected' | 'rejected-at-start-only' | 'crash';
  readonly reason: string;
  readonly text: string;
  /** The machine it was read on. */
  readonly env: Environment;
  /** The line that Corosync reported. */
  readonly line?: number;
  /** The keys in cmap after a start, without those of the machine's resources. */
  readonly cmap?: Readonly<Record<string, string>>;
  /** token, token_retransmit, hold, consensus, join */
  readonly timers?: readonly number[];
  /** The error of Proxmox VE's own parser, for files that Corosync accepts. */
  readonly proxmox?: string;
}

const cases = readFileSync(join(import.meta.dirname, '../../fixtures/corosync-conf.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Case);

/**
 * Corosync accepts these files, but the node, or every node, never joins a ring (corosync-rings.jsonl). Our checks report
 * them as errors on purpose.
 */
const STRICTER = new Set([
  'name-twice',
  'address-twice',
  'address-missing',
  'address-unreachable',
  'local-address-absent',
]);

const errorsOf = ({ text, env, verdict }: Case) =>
  findEngineErrors(text, { environment: env }).filter(({ rule }) => !(verdict === 'ok' && STRICTER.has(rule)));

/** Reasons that depend on the machine's users and files, which our checks do not know. */
const OF_THE_MACHINE = /Can't open logfile|Could not open|Cannot chdir|(user|group) .* not|'nosuch/;

const told = (list: readonly Case[]): string[] => list.map(({ rule, reason }) => `${rule}: ${reason}`);

describe('the corpus of Corosync’s verdicts', () => {
  test('parsing and printing returns every file byte for byte', () => {
    for (const { text, rule } of cases) assert.equal(print(parse(text)), text, rule);
  });

  test('our checks refuse what Corosync refuses', () => {
    const verdicts = ['ok', 'rejected', 'rejected-at-start-only', 'crash'] as const;
    const judged = cases.map((one) => ({
      one,
      refused: errorsOf(one).length > 0,
      machine: OF_THE_MACHINE.test(one.reason),
    }));
    console.log('    Corosync 3.1.7            files   we: good   we: error   of the machine');
    for (const verdict of verdicts) {
      const of = judged.filter(({ one }) => one.verdict === verdict);
      const machine = of.filter((one) => one.machine && !one.refused);
      const rest = of.filter((one) => !one.machine || one.refused);
      const columns = [
        of.length,
        rest.filter(({ refused }) => !refused).length,
        rest.filter(({ refused }) => refused).length,
      ];
      const shown = columns.map((count, index) => String(count).padStart([6, 11, 12][index] ?? 0)).join('');
      console.log(`    ${verdict.padEnd(24)} ${shown}${String(machine.length).padStart(17)}`);
    }
    assert.ok(cases.length > 500, 'enough of them for the rest to mean something');
    const wrong = judged.filter(({ one, refused }) => one.verdict === 'ok' && refused);
    assert.deepEqual(
      wrong.flatMap(({ one }) => errorsOf(one).map(({ rule, line }) => `${one.rule}: ${rule} ${line}`)),
      [],
    );
    const missed = judged.filter(({ one, refused, machine }) => one.verdict !== 'ok' && !refused && !machine);
    assert.deepEqual(told(missed.map(({ one }) => one)), []);
  });

  test('on clusters of Proxmox VE its own parser must be able to read the file too', () => {
    const taken = cases.filter(({ verdict }) => verdict === 'ok');
    const wrong = taken.filter(({ text, proxmox }) => {
      const found = diagnose(text, { proxmox: true });
      const ours = found.map(({ rule }) => rule);
      const ofItself = found.some(({ rule, severity }) => severity === 'error' && rule.startsWith('proxmox-'));
      // A node without an address has a finding of its own, on every cluster.
      return proxmox === undefined ? ofItself : !ofItself && !/address-missing|node-empty/.test(ours.join());
    });
    assert.deepEqual(
      wrong.map(({ rule, proxmox }) => `${rule}: ${proxmox}`),
      [],
    );
  });

  test('an error is at the line that Corosync reports', () => {
    const elsewhere = cases.filter((one) => {
      if (one.line === undefined || one.verdict === 'ok' || OF_THE_MACHINE.test(one.reason)) return false;
      // Invisible characters are reported in place of the errors that they cause.
      const hasCause = errorsOf(one).some(({ rule }) => rule === 'strange-character');
      const errors = hasCause
        ? findingsOfLines(one.text).filter(({ severity }) => severity === 'error')
        : errorsOf(one);
      return !errors.some(({ line }) => line === one.line);
    });
    assert.deepEqual(
      elsewhere.map(({ rule, line, reason }) => `${rule} line ${line}: ${reason}`),
      [],
    );
  });

  test('cmapOf returns the keys that Corosync stores', () => {
    const counted = cases.filter(({ cmap }) => cmap !== undefined);
    assert.ok(counted.length > 250);
    for (const { rule, text, cmap = {} } of counted) {
      const ours = cmapOf(text);
      // Corosync determines the position of the machine itself, also when the file has this key.
      const { 'nodelist.local_node_pos': position, ...theirs } = cmap;
      ours.delete('nodelist.local_node_pos');
      for (const [key, value] of localKeys(ours, Number(position))) ours.set(key, value);
      // The recorded list has only the sections that Corosync itself reads.
      const known = [...ours].filter(([key]) => /^(totem|nodelist|quorum|logging|system|uidgid|nozzle)\./.test(key));
      assert.deepEqual(Object.fromEntries(known.sort()), Object.fromEntries(Object.entries(theirs).sort()), rule);
    }
  });

  test('effectiveTimers returns the timers with which Corosync runs', () => {
    for (const { rule, text, timers } of cases) {
      // Two addresses of one node for link 0: Corosync counts it as two nodes.
      if (timers === undefined || rule === 'nod-ring00') continue;
      const { token, retransmit, hold, consensus, join: joining } = effectiveTimers(parse(text));
      assert.deepEqual([token, retransmit, hold, consensus, joining], timers, rule);
    }
  });

  test('every fix changes the text and removes the error, or at least one of several', () => {
    for (const { text, rule } of cases) {
      const before = diagnose(text);
      for (const found of before) {
        if (found.fix === null) continue;
        const fixed = applyEdits(text, found.fix.edits);
        assert.notEqual(fixed, text, `${rule}: ${found.rule}`);
        const same = (list: ReturnType<typeof diagnose>): number =>
          list.filter((one) => one.rule === found.rule).length;
        assert.ok(same(diagnose(fixed)) < same(before), `${rule}: ${found.rule} stays after "${found.fix.title}"`);
      }
    }
  });

  test('formatting a file does not change its meaning', () => {
    for (const one of cases) {
      if (one.verdict !== 'ok') continue;
      const laidOut = format(one.text);
      assert.deepEqual([...cmapOf(laidOut)], [...cmapOf(one.text)], one.rule);
      assert.equal(format(laidOut), laidOut, one.rule);
    }
  });
});

/** UDP port of a multicast ring (corosync.conf(5)). */
const MCAST_PORT = 5405;

/** The keys that Corosync derives for the machine that reads the file, from its position in the nodelist. */
function localKeys(keys: ReadonlyMap<string, string>, position: number): Map<string, string> {
  const added = new Map<string, string>();
  const transport = keys.get('totem.transport') ?? 'knet';
  if (transport !== 'knet') addNodeIds(keys, added);
  for (let link = 0; link < 8; link += 1) {
    const address = keys.get(`nodelist.node.${position}.ring${link}_addr`);
    if (address === undefined) continue;
    added.set(`totem.interface.${link}.bindnetaddr`, address);
    if (transport !== 'udp') continue;
    const port = Number(keys.get(`totem.interface.${link}.mcastport`) ?? '0');
    added.set(`totem.interface.${link}.mcastport`, String(port === 0 ? MCAST_PORT : port));
    const group = keys.get(`totem.interface.${link}.mcastaddr`);
    if (keys.get(`totem.interface.${link}.broadcast`) === 'yes') {
      added.set(`totem.interface.${link}.mcastaddr`, '255.255.255.255');
    } else if (group === undefined) {
      const name = keys.get('totem.cluster_name') ?? '';
      added.set(`totem.interface.${link}.mcastaddr`, multicastGroup(name, link, address.includes(':') ? 6 : 4));
    }
  }
  return added;
}

/** Without knet a node without a nodeid gets one: its IPv4 address on link 0, as 32 bits. */
function addNodeIds(keys: ReadonlyMap<string, string>, added: Map<string, string>): void {
  for (let position = 0; keys.has(`nodelist.node.${position}.ring0_addr`); position += 1) {
    if (keys.has(`nodelist.node.${position}.nodeid`)) continue;
    const bytes = (keys.get(`nodelist.node.${position}.ring0_addr`) ?? '').split('.').map(Number);
    if (bytes.length !== 4 || !bytes.every((byte) => byte >= 0 && byte < 256)) continue;
    const bits = bytes.reduce((sum, byte) => sum * 256 + byte, 0);
    const clear = keys.get('totem.clear_node_high_bit') === 'yes';
    added.set(`nodelist.node.${position}.nodeid`, String(clear ? bits % 2 ** 31 : bits));
  }
}
