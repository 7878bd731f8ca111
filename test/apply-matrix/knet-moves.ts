/** The starting files and keys of the moves to encrypted knet. The edit of each is the editor's quick fix. Pure. */
import { addInterface, removeKey, setValue } from '../../agent/core/conf/index.ts';
import type { Move } from './combinations.ts';

const AUTHKEY = '/etc/corosync/authkey';
const FIRST_KEY = '/root/matrix-authkey';

export const RESTORE_KEY = `[ ! -e ${FIRST_KEY} ] || mv -f ${FIRST_KEY} ${AUTHKEY}`;

const OWN_KEY = `head -c 200 /dev/urandom > ${AUTHKEY}`;
const SHORT_KEY = `echo short > ${AUTHKEY}`;

/** For each node, a script that runs once the cluster has started without encryption. */
export function listKeyScripts(move: Move): string[] {
  const keys = {
    encrypt: [OWN_KEY, SHORT_KEY, ':'],
    'from-udpu': [':', OWN_KEY, SHORT_KEY],
    'from-udp': [':', ':', ':'],
    'from-rings': Array.from({ length: 3 }, () => `cp -p ${FIRST_KEY} ${AUTHKEY}`),
  }[move];
  return keys.map((script) => `mv ${AUTHKEY} ${FIRST_KEY} && ${script}`);
}

/** `conf`: a file with encrypted knet. For `from-rings` it has two links. */
export function buildMoveStart(move: Move, conf: string): string {
  const clear = ['secauth', 'crypto_cipher', 'crypto_hash', 'transport'].reduce(
    (text, name) => removeKey(text, 'totem', name),
    conf,
  );
  switch (move) {
    case 'encrypt':
      return setValue(clear, 'totem', 'secauth', 'off');
    case 'from-udpu':
      return setValue(setValue(clear, 'totem', 'transport', 'udpu'), 'totem', 'crypto_cipher', 'none');
    case 'from-udp': {
      const udp = setValue(clear, 'totem', 'transport', 'udp');
      const mcastaddr = '239.192.7.7';
      return /linknumber: 0/.test(udp)
        ? setValue(udp, 'totem.interface', 'mcastaddr', mcastaddr)
        : addInterface(udp, 0, { mcastaddr });
    }
    // Corosync 3 runs the rings of an upgraded Corosync 2 cluster as knet links.
    case 'from-rings':
      return setValue(clear, 'totem', 'rrp_mode', 'passive');
  }
}
