/** The options that virtual machines and containers share (qm.conf(5), pct.conf(5)). */
import { whole } from './checks.ts';
import { carriedOut, kept, named, refused, SWITCH, type Table } from './table.ts';

const seconds = { check: whole(0, 86_400, 'seconds') };

export const GUEST_TABLE: Table = {
  onboot: carriedOut('start it with its node, as soon as there is quorum', SWITCH),
  startup: carriedOut('order=1,up=30,down=60: its place in the order of the starts, and seconds to wait', {
    value: 'order',
    parts: {
      order: carriedOut('lower numbers start first', { check: whole(0, Number.MAX_SAFE_INTEGER) }),
      up: carriedOut('seconds before the next guest starts', seconds),
      down: carriedOut('seconds that it may take to shut down', seconds),
    },
  }),
  protection: carriedOut('refuse to destroy it and to remove its disks', SWITCH),
  template: carriedOut('it is a template, which never starts', SWITCH),
  tags: kept('words, separated by semicolons', { value: 'list' }),
  description: kept('notes', { value: 'text' }),
  unused: kept('a disk that is not used', { value: 'volume', count: 256 }),
  cpulimit: named('a limit of processor time', { anyway: ['0'] }),
  cpuunits: named('a weight of processor time'),
  hookscript: refused('a script around its start and stop'),
  lock: carriedOut('the operation that has locked it', { isInternal: true }),
  parent: kept('the snapshot from which it descends', { isInternal: true }),
  digest: kept('a checksum', { isInternal: true }),
};
