/** The options that virtual machines and containers share (qm.conf(5), pct.conf(5)). */
import { whole } from './checks.ts';
import { carriedOut, kept, named, refused, SWITCH, type Table } from './table.ts';

const seconds = { check: whole(0, 86_400, 'seconds') };

export const GUEST_TABLE: Table = {
  onboot: carriedOut('start the guest at boot, once the node has quorum', SWITCH),
  startup: carriedOut('start order, start delay and shutdown timeout, such as order=1,up=30,down=60', {
    value: 'order',
    parts: {
      order: carriedOut('lower numbers start first', { check: whole(0, Number.MAX_SAFE_INTEGER) }),
      up: carriedOut('delay in seconds before the next guest starts', seconds),
      down: carriedOut('shutdown timeout in seconds', seconds),
    },
  }),
  protection: carriedOut('prevent destroying the guest or removing its disks', SWITCH),
  template: carriedOut('mark the guest as a template, which cannot be started', SWITCH),
  tags: kept('tags, separated by semicolons', { value: 'list' }),
  description: kept('description or notes', { value: 'text' }),
  unused: kept('detached disk', { value: 'volume', count: 256 }),
  cpulimit: named('CPU limit', { anyway: ['0'] }),
  cpuunits: named('CPU weight'),
  hookscript: refused('hook script for start and stop'),
  lock: carriedOut('the operation that holds the lock', { isInternal: true }),
  parent: kept('parent snapshot', { isInternal: true }),
  digest: kept('a checksum', { isInternal: true }),
};
