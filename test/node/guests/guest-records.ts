/** The program that writes records in a real guest, and the check that the guest's disk has kept them. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../../electron/lab/run.ts';

const RECORD_BYTES = 4096;

/**
 * `writer FILE...` appends a record to each file in turn: its number, random words, and the sum of both. After the fsync it
 * acknowledges the record with a line on its standard output. The words are random because the writer goes on at the end of the
 * file after a restart: a record that was lost must differ from the one that takes its place.
 */
export const WRITER = String.raw`#!/usr/bin/perl
use strict;
use IO::Handle;
STDOUT->autoflush;
my %files;
open $files{$_}, '>>:raw', $_ or die "$_: $!" for @ARGV;
while (1) {
  for my $path (@ARGV) {
    my $file = $files{$path};
    my $number = (-s $file) / ${RECORD_BYTES};
    my $words = pack 'N*', $number, map { int rand 2**32 } 3 .. ${RECORD_BYTES / 4};
    my $sum = unpack '%32N*', $words;
    syswrite($file, $words . pack 'N', $sum) == ${RECORD_BYTES} and $file->sync or die "$path: $!";
    print "acknowledged $path $number $sum\n";
  }
  select undef, undef, undef, 0.05;
}
`;

export interface Acknowledgement {
  /** The file, as the guest sees it. */
  readonly path: string;
  readonly number: number;
  readonly sum: number;
}

/** Reads the writer's output. Leaves out a last line that is not complete. */
export const acknowledgementsIn = (output: string): Acknowledgement[] =>
  [...output.matchAll(/acknowledged (\S+) (\d+) (\d+)\r?\n/g)].map(([, path = '', number, sum]) => ({
    path,
    number: Number(number),
    sum: Number(sum),
  }));

/**
 * Reads a file of records out of an ext4 image without mounting it, and resolves to their sums. Fails when a record is damaged.
 * `scratch`: a folder for a copy of the file.
 */
export async function recordsIn(image: string, path: string, scratch: string): Promise<number[]> {
  const copy = join(scratch, 'records');
  rmSync(copy, { force: true });
  const { stderr } = await run('debugfs', ['-R', `dump ${path} ${copy}`, image]);
  // debugfs ends with 0 also after an error. It prints its version, and then the errors.
  assert.equal(stderr.replace(/^debugfs .*\n/, ''), '', `debugfs cannot read ${path} in ${image}`);
  const bytes = readFileSync(copy);
  assert.equal(bytes.length % RECORD_BYTES, 0, `${path} in ${image} ends within a record`);
  return Array.from({ length: bytes.length / RECORD_BYTES }, (_, number) => {
    const begin = number * RECORD_BYTES;
    const end = (number + 1) * RECORD_BYTES - 4;
    let sum = 0;
    for (let at = begin; at < end; at += 4) sum = (sum + bytes.readUInt32BE(at)) >>> 0;
    const isWhole = bytes.readUInt32BE(begin) === number && bytes.readUInt32BE(end) === sum;
    assert.ok(isWhole, `record ${number} of ${path} in ${image} is damaged`);
    return sum;
  });
}

/** `sums`: those of the records that the disk has. */
export function assertKept(acknowledged: readonly Acknowledgement[], sums: readonly number[]): void {
  assert.notEqual(acknowledged.length, 0, 'the writer has acknowledged nothing');
  const lost = acknowledged.filter(({ number, sum }) => sums[number] !== sum);
  const first = `${lost[0]?.number} of ${lost[0]?.path}`;
  assert.equal(lost.length, 0, `${lost.length} of ${acknowledged.length} records are lost, the first is ${first}`);
}

/** Checks an ext4 image, and changes nothing in it. */
export async function assertClean(image: string): Promise<void> {
  const { code, stdout, stderr } = await run('e2fsck', ['-fn', image]);
  assert.equal(code, 0, `e2fsck finds faults in ${image}:\n${stdout}${stderr}`);
  // e2fsck only warns of a journal that was not replayed.
  assert.doesNotMatch(stdout, /skipping journal recovery/, `${image} was not unmounted`);
}
