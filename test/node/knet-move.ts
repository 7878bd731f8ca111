/** What the tests of the move to encrypted knet share. */
import assert from 'node:assert/strict';
import { toEncryptedKnet } from '../../agent/core/conf/encrypted-knet.ts';
import type { Dialect } from '../../agent/core/conf/rules/report.ts';

export const KEY = '/etc/corosync/authkey';

/** Prints the key file and the files beside it, and then the checksum of the key. */
export const DESCRIBE_KEY = `stat -c '%N %a %s' ${KEY}* 2>&1; cat ${KEY} 2>/dev/null | sha256sum`;

/** Prints "yes" or "no". The token passes each node several times in three seconds. */
export const ENCRYPTS = `count() { corosync-cmapctl -m stats -g stats.knet.handle.tx_crypt_packets 2>&1; }
first=$(count); sleep 3; [ "$(count)" = "$first" ] && echo no || echo yes`;

/** The edit of the quick fix. */
export function move(text: string, from: Dialect = 'corosync3'): string {
  const moved = toEncryptedKnet(text, from);
  return moved.ok ? moved.value.text : assert.fail(moved.error);
}
