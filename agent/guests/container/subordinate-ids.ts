/**
 * Allows root the ids of unprivileged containers. Where the package uidmap is installed, lxc maps ids through newuidmap(1), which
 * refuses ranges that /etc/subuid does not give to its caller, also to root.
 */
import { existsSync } from 'node:fs';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import type { IdMap, IdRange } from '../../core/guests/conf/id-map.ts';

/** The text of subuid(5) or subgid(5) with the ranges that root lacks there. Pure. */
export function withRanges(text: string, ranges: readonly IdRange[]): string {
  const given = [...text.matchAll(/^(?:root|0):(\d+):(\d+)\s*$/gm)].map(
    ([, first, count]) => [Number(first), Number(count)] as const,
  );
  const isGiven = ({ count, outside }: IdRange): boolean =>
    given.some(([first, all]) => first <= outside && outside + count <= first + all);
  const lines = ranges.filter((range) => !isGiven(range)).map(({ count, outside }) => `root:${outside}:${count}\n`);
  return lines.length === 0 ? text : `${text}${/(?:^|\n)$/.test(text) ? '' : '\n'}${lines.join('')}`;
}

export function allowIds(map: IdMap): void {
  if (!existsSync('/usr/bin/newuidmap')) return;
  for (const kind of ['u', 'g'] as const) {
    const file = `/etc/sub${kind}id`;
    const present = readFileOrNull(file)?.toString('utf8') ?? '';
    const next = withRanges(
      present,
      map.filter((range) => range.kind === kind),
    );
    if (next !== present) replaceFile(file, next);
  }
}
