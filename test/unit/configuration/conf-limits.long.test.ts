/**
 * Tests that a file beyond the limits gets one clear answer at once, and that below them the time grows no faster than the
 * file.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { diagnose, foldings, newConf, outline, parse, print } from '../../../agent/core/conf/index.ts';

const nested = (names: readonly string[]): string =>
  `${names.map((name) => `${name} {\n`).join('')}${'}\n'.repeat(names.length)}`;
const rules = (text: string): string[] => diagnose(text).map(({ rule }) => rule);
const isTooDeep = (...names: string[]): boolean => rules(nested(names)).includes('sections-too-deep');

const cluster = (count: number): string =>
  newConf({
    clusterName: 'prod',
    transport: 'knet',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => ({
      nodeId: index + 1,
      name: `n${index + 1}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.${index >> 8}.${index & 255}` }],
    })),
  });

describe('a corosync.conf', () => {
  test('nests sections as deep as Corosync takes them (corosync -t, 3.1.7)', () => {
    assert.deepEqual([isTooDeep('a'.repeat(253)), isTooDeep('a'.repeat(254))], [false, true]);
    const inner = (length: number): boolean => isTooDeep('a'.repeat(100), 'b'.repeat(length - 101));
    assert.deepEqual([inner(254), inner(255)], [false, true]);
    const levels = (count: number): boolean => isTooDeep(...Array.from({ length: count }, () => 'a'));
    assert.deepEqual([levels(127), levels(128)], [false, true]);
  });

  test('has at most 384 nodes and 1 MiB', () => {
    assert.ok(!rules(cluster(384)).includes('too-many-nodes'));
    assert.deepEqual(rules(cluster(385)), ['too-many-nodes']);
    assert.deepEqual(rules(`${cluster(3)}${'# comment\n'.repeat(120_000)}`), ['file-too-large']);
  });

  test('is read whole, however deep its sections are', () => {
    const text = nested(Array.from({ length: 100_000 }, () => 'a'));
    const document = parse(text);
    assert.equal(print(document), text);
    assert.deepEqual(document.strayCloses, []);
    assert.deepEqual(rules(text), ['sections-too-deep']);
    assert.equal(outline(text).length, 1);
    assert.equal(foldings(text).length, 99_999, 'all but the innermost');
  });

  test('takes no time by the square of its size', () => {
    const shapes: Readonly<Record<string, (size: number) => string>> = {
      colons: (size) => `a${':'.repeat(size)}b {\n}\n`,
      blanks: (size) => `totem {\n  a: b${' '.repeat(size)}c\n}\n`,
      'unknown keys': (size) =>
        `totem {\n${Array.from({ length: size / 20 }, (_, one) => `  key${one}: 1\n`).join('')}}\n`,
      sections: (size) => 'a {\n}\n'.repeat(size / 20),
    };
    const timeOf = (text: string): number => {
      const begun = process.cpuUsage();
      diagnose(text);
      const { user, system } = process.cpuUsage(begun);
      return (user + system) / 1000;
    };
    for (const [name, shape] of Object.entries(shapes)) {
      timeOf(shape(20_000));
      const small = timeOf(shape(40_000));
      const large = timeOf(shape(320_000));
      // The larger text is 8 times the size. Time that grew by the square would be 64 times as long.
      assert.ok(large < 24 * Math.max(small, 20), `${name}: ${small} ms, then ${large} ms`);
    }
  });
});
