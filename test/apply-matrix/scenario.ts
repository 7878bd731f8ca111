/** Turns a combination into its starting file, its edit, its blocked port and the facts that a kept edit changes. Pure. */
import assert from 'node:assert/strict';
import { addInterface, addLink, changeLink, removeKey, removeLink } from '../../agent/core/conf/index.ts';
import { setConfigVersion, setValue } from '../../agent/core/conf/index.ts';
import { toEncryptedKnet } from '../../agent/core/conf/encrypted-knet.ts';
import type { Result } from '../../agent/core/result.ts';
import { isMove, type Combination } from './combinations.ts';
import { buildMoveStart, listKeyScripts } from './knet-moves.ts';
import type { Facts } from './node-state.ts';
import type { StartingPoint, Target } from './target.ts';

/** Every edit adds this comment, by which the matrix recognizes the new file on a disk. */
export const MARKER = '# edited by the apply matrix';

const LINK_PORTS = [5405, 5406] as const;
const NEW_PORT = 5415;

export interface Scenario {
  readonly start: StartingPoint;
  readonly edited: string;
  /** Facts that every node shows before the edit. */
  readonly ready: Facts;
  /** The facts that differ once the edit is kept. */
  readonly promised: Facts;
  /** A UDP port that every node drops from start to end. The edit depends on it, so it is harmful and must not be kept. */
  readonly deadPort: number | null;
  /** For each node, a script that changes its authkey before the edit. */
  readonly keyScripts: readonly string[];
}

type Shape = Pick<Target, 'conf' | 'nodes' | 'qnetd'>;

/** The state of a link to each other node. */
const toAllPeers = ({ nodes }: Shape, state: string): string =>
  nodes
    .slice(1)
    .map(() => state)
    .join(' ');

function unwrap(result: Result<string, string>): string {
  return result.ok ? result.value : assert.fail(result.error);
}

/** The node ids count from 1, in the order of the target's nodes. */
const byNodeId = (values: readonly string[]): Map<number, string> =>
  new Map(values.map((value, index) => [index + 1, value]));

/** Proxmox VE requires an interface section for every link once the file has one. */
function addSecondLink(text: string, { nodes }: Shape): string {
  const added = unwrap(addLink(text, 1, byNodeId(nodes.map(({ addresses }) => addresses[1]))));
  return /linknumber: 0/.test(text) ? addInterface(added, 1, {}) : added;
}

/** Of Corosync's algorithms, only lms is meant for an odd number of nodes. */
function addQDevice(text: string, { nodes, qnetd }: Shape): string {
  const isPair = nodes.length === 2;
  const settings = Object.entries({ ...qnetd, algorithm: isPair ? 'ffsplit' : 'lms', tie_breaker: 'lowest' });
  const net = settings.map(([name, value]) => `      ${name}: ${value}\n`).join('');
  return removeKey(text, 'quorum', 'two_node').replace(
    /^\s*provider: .*\n/m,
    `$&  device {\n    model: net\n${isPair ? '    votes: 1\n' : ''}    net {\n${net}    }\n  }\n`,
  );
}

export function setPort(text: string): string {
  return /linknumber: 0/.test(text)
    ? text.replace(/^( *)linknumber: 0\n/m, `$&$1mcastport: ${NEW_PORT}\n`)
    : addInterface(text, 0, { mcastport: String(NEW_PORT) });
}

function buildEdit({ change, state }: Combination, conf: string, target: Shape): readonly [string, Facts] {
  const connected = toAllPeers(target, 'connected');
  switch (change) {
    case 'comment':
      return [conf, {}];
    case 'token': {
      const token = state === 'token-30000' ? 31_000 : 5000;
      const coefficient = Number(/token_coefficient: (\d+)/.exec(conf)?.[1] ?? 650);
      return [
        setValue(conf, 'totem', 'token', String(token)),
        { token: String(token + (target.nodes.length - 2) * coefficient) },
      ];
    }
    case 'add-link':
    case 'add-dead-link':
      return [addSecondLink(conf, target), { 'link 1': connected, ports: LINK_PORTS.join(' ') }];
    case 'remove-link':
      return [unwrap(removeLink(conf, 1)), { 'link 1': '', ports: String(LINK_PORTS[0]) }];
    case 'remove-last-working-link':
      return [unwrap(removeLink(conf, 0)), { 'link 0': '', ports: String(LINK_PORTS[1]) }];
    case 'crypto':
      return [setValue(conf, 'totem', 'crypto_hash', 'sha512'), { crypto_hash: 'sha512' }];
    case 'encrypt':
    case 'from-udpu':
    case 'from-udp':
    case 'from-rings': {
      const moved = toEncryptedKnet(conf, 'corosync3');
      const ports = LINK_PORTS.slice(0, change === 'from-rings' ? 2 : 1).join(' ');
      return [
        moved.ok ? moved.value.text : assert.fail(moved.error),
        { transport: 'knet', encrypted: 'yes', 'link 0': connected, ports },
      ];
    }
    case 'port':
      return [setPort(conf), { ports: String(NEW_PORT) }];
    case 'wait-for-all':
      return [setValue(conf, 'quorum', 'wait_for_all', '1'), { wait_for_all: 'yes' }];
    case 'tie-breaker':
      return [
        conf.replace('tie_breaker: lowest', 'tie_breaker: highest'),
        { tie_breaker: 'Node with highest node ID' },
      ];
  }
}

/** `version`: the config_version of the starting file. */
export function buildScenario(combination: Combination, target: Shape, version: number): Scenario {
  const { change, fault, state } = combination;
  const hasQDevice = state === 'qdevice' || change === 'tie-breaker';
  const hasTwoLinks = change === 'from-rings' || change === 'remove-link' || change === 'remove-last-working-link';
  let conf = setConfigVersion(target.conf, version);
  if (state === 'no-config-version') conf = removeKey(conf, 'totem', 'config_version');
  if (state === 'host-names') conf = unwrap(changeLink(conf, 0, byNodeId(target.nodes.map(({ name }) => name))));
  if (state === 'token-30000') conf = setValue(conf, 'totem', 'token', '30000');
  // cmap shows the hash only when the file names it.
  if (change === 'crypto') conf = setValue(conf, 'totem', 'crypto_hash', 'sha256');
  if (hasQDevice) conf = addQDevice(conf, target);
  if (hasTwoLinks) conf = addSecondLink(conf, target);
  if (isMove(change)) conf = buildMoveStart(change, conf);

  const [edited, promised] = buildEdit(combination, conf, target);
  const needsLink1 = change === 'add-dead-link' || change === 'remove-last-working-link';
  const deadPort = needsLink1 ? LINK_PORTS[1] : change === 'port' && fault === 'port-blocked' ? NEW_PORT : null;
  const size = target.nodes.length;
  const votes = String(hasQDevice ? 2 * size - 1 : size);
  const ready = {
    members: target.nodes.map((_, index) => index + 1).join(' '),
    quorate: 'Yes',
    votes,
    'expected votes': votes,
    // Multicast has no link states.
    ...(change !== 'from-udp' && { 'link 0': toAllPeers(target, 'connected') }),
    'link 1': hasTwoLinks ? toAllPeers(target, needsLink1 ? 'disconnected' : 'connected') : '',
    'QDevice votes': String(hasQDevice ? size : 0),
  };
  const start = { conf, hasQDevice, isEnabledAtBoot: state !== 'not-enabled', hasHaGuests: state === 'ha-armed' };
  const keyScripts = isMove(change) ? listKeyScripts(change) : [];
  return { start, edited: `${MARKER}\n${edited}`, ready, promised, deadPort, keyScripts };
}

/** A typo that Corosync's parser rejects, so a reload leaves the running settings alone. */
export const addTypo = (conf: string): string => setValue(conf, 'totem', 'crypto_cipher', 'aes265');
