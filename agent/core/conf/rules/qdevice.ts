/** Rules for `quorum.device`, which corosync-qdevice reads. qdevice-faults.ts has the conditions; this file explains and fixes them. */
import { familyOf } from '../address.ts';
import { withoutDevice } from '../device.ts';
import { setValue } from '../edits.ts';
import type { KeyFact } from '../key-facts.ts';
import { model, wholeNumber } from '../model.ts';
import {
  acceptsValue,
  findQDeviceFaults,
  isHost,
  listHeuristics,
  LONGEST_TIMER,
  normalizeSwitch,
  QDEVICE_KEYS,
  type QDeviceFault,
} from '../qdevice-faults.ts';
import { entryAt, placeOfKey, placeOfSection, sectionsAt, valueRange } from '../syntax.ts';
import type { ConfDocument, PlaceOfKey } from '../syntax.ts';
import { describeInvalidValue, suggestValue } from './invalid-values.ts';
import {
  adoptMisplacedHost,
  DEVICE,
  enableDevice,
  listAlgorithmFixes,
  NET,
  useDefault,
  withDeviceVotes,
  withOneVotePerNode,
} from './qdevice-fixes.ts';
import { editing, nearest, replacing, type Fix, type Mistake, type Report, type Subject } from './report.ts';

const HEURISTICS = 'quorum.device.heuristics';
const EXITS = 'corosync-qdevice exits, so the QDevice casts no vote.';
const NEVER_CONNECTS = 'corosync-qdevice never connects, so the QDevice casts no vote.';
/** QDEVICE_DEFAULT_HEURISTICS_MAX_EXECS (qdevices/qdevice-config.h). */
const MAX_HEURISTICS = 32;
/** In milliseconds: the shortest heartbeat interval that corosync-qnetd accepts. */
const SHORT_TIMEOUT = 1000;

export function checkQDevice({ document, dialect }: Subject, report: Report): void {
  const conf = model(document);
  if (dialect === 'bundled') {
    // The bundled engine has its own client (quorum.ts has its rules), and clusters run with these values.
    for (const fact of QDEVICE_KEYS) {
      const value = entryAt(document, fact.section, fact.name)?.value;
      if (value !== undefined && !acceptsValue(fact, value))
        report.warn({
          ...explainValue(document, fact),
          why: 'This value would cause corosync-qdevice to exit if you switched the cluster engine to Corosync.',
        });
    }
    return;
  }
  const isEmpty = conf.deviceKeys.size === 0 && sectionsAt(document, DEVICE).length > 0;
  const faults = isEmpty ? [{ kind: 'model' } as const] : findQDeviceFaults(conf);
  for (const fault of faults) report.error({ ...explainFault(document, fault), rejectedBy: 'corosync-qdevice' });
  if (conf.quorum.device === null) return;
  checkDoubtfulValues(document, faults, report);
  checkHeuristics(document, report);
}

/** The value of a key, or else the innermost section of the QDevice that exists. */
function placeOf(document: ConfDocument, path: string, name: string): PlaceOfKey {
  if (entryAt(document, path, name) !== null) return placeOfKey(document, path, name);
  const [section] = [path, DEVICE, 'quorum'].flatMap((candidate) => sectionsAt(document, candidate));
  return { ...placeOfSection(section), key: `${path}.${name}` };
}

function explainValue(document: ConfDocument, fact: KeyFact): Mistake {
  const { section, name, type } = fact;
  const value = model(document).deviceKeys.get(`${section}.${name}`) ?? '';
  const at = placeOf(document, section, name);
  const meant = name === 'model' ? 'net' : suggestValue(fact, value);
  const isOnItsLine = entryAt(document, section, name) !== null;
  return {
    rule: type.kind === 'number' ? 'number' : 'choice-ignored',
    at,
    message: describeInvalidValue(fact, value),
    why: EXITS,
    fix: meant === null || !isOnItsLine ? null : replacing(`Change to "${meant}"`, at, meant),
    fallbacks:
      name === 'algorithm'
        ? listAlgorithmFixes(document)
        : [
            useDefault(document, section, name),
            ...(type.kind === 'number' && isOnItsLine
              ? [replacing(`Change to ${type.max}`, at, String(type.max))]
              : []),
          ],
  };
}

function explainFault(document: ConfDocument, fault: QDeviceFault): Mistake {
  if (fault.kind === 'value') return explainValue(document, fault.fact);
  const { deviceKeys, nodelist } = model(document);
  const read = (path: string, name: string): string => deviceKeys.get(`${path}.${name}`) ?? '';
  const set = (path: string, name: string, value: string, title = `Set "${name}: ${value}"`): Fix =>
    editing(title, document, (text) => setValue(text, path, name, value));
  const removal = editing('Remove the QDevice', document, withoutDevice);
  const host = read(NET, 'host');
  switch (fault.kind) {
    case 'model':
      return {
        rule: 'qdevice-model',
        at: placeOf(document, DEVICE, 'model'),
        message: 'The QDevice needs "model: net".',
        why: 'Without a model, Corosync ignores the device section and corosync-qdevice exits.',
        fix: set(DEVICE, 'model', 'net'),
        fallbacks: [
          editing('Set "model: net" and adjust the quorum options', document, (text) =>
            enableDevice(setValue(text, DEVICE, 'model', 'net')),
          ),
          removal,
        ],
      };
    case 'provider':
      return {
        rule: 'no-quorum',
        at: placeOfKey(document, 'quorum', 'provider'),
        message: 'A QDevice needs "provider: corosync_votequorum".',
        why: 'Without a quorum provider, votes are not counted and corosync-qdevice exits. A network partition causes split brain.',
        fix: set('quorum', 'provider', 'corosync_votequorum'),
        fallbacks: [
          editing('Set the provider and adjust the quorum options', document, (text) =>
            enableDevice(setValue(text, 'quorum', 'provider', 'corosync_votequorum')),
          ),
        ],
      };
    case 'nodelist':
      return {
        rule: 'qdevice-nodelist',
        at: placeOf(document, DEVICE, 'model'),
        message: 'A QDevice needs a nodelist in which every node has a nodeid or a ring0_addr.',
        why: EXITS,
        fix: removal,
      };
    case 'cluster-name':
      return {
        rule: 'cluster-name-missing',
        at: placeOfKey(document, 'totem', 'cluster_name'),
        message: 'A QDevice requires cluster_name, but cluster_name is missing.',
        why: `${EXITS} With TLS, the cluster name must match the client certificate.`,
        fix: set('totem', 'cluster_name', 'cluster'),
      };
    case 'host-missing':
      return {
        rule: 'qdevice-host',
        at: placeOf(document, NET, 'host'),
        message: 'The QDevice has no host. Set "host" in its net section to the address of the corosync-qnetd server.',
        why: 'Without a server address, the QDevice casts no vote.',
        fix: adoptMisplacedHost(document),
        fallbacks: [removal],
      };
    case 'host-invalid': {
      const [, bracketed, plain, port] =
        /^["']?(?:\w+:\/\/)?(?:\[([^\]]+)\]|([^\s"'/:,;]+|[^\s"'/,;]+))(?::(\d+))?(?:[\s"'/;].*)?$/.exec(host) ?? [];
      const bare = bracketed ?? plain ?? '';
      const withPort = (text: string): string => (port === undefined ? text : setValue(text, NET, 'port', port));
      return {
        rule: 'qdevice-host',
        at: placeOf(document, NET, 'host'),
        message: `"${host}" is not an IP address or host name.`,
        why: `${NEVER_CONNECTS} Specify the port in the "port" key.`,
        fix: isHost(bare)
          ? editing(`Change to "${bare}"${port === undefined ? '' : ` with port ${port}`}`, document, (text) =>
              withPort(setValue(text, NET, 'host', bare)),
            )
          : null,
        fallbacks: [removal],
      };
    }
    case 'ip-version':
      return {
        rule: 'qdevice-ip-version',
        at: placeOf(document, NET, 'force_ip_version'),
        message: `force_ip_version is ${read(NET, 'force_ip_version')}, but ${host} is an IPv${familyOf(host)} address.`,
        why: NEVER_CONNECTS,
        fix: useDefault(document, NET, 'force_ip_version'),
      };
    case 'tie-breaker': {
      const value = read(NET, 'tie_breaker');
      const named = nodelist.find(({ name }) => name === value)?.nodeId?.toString();
      const meant = named ?? nearest(value, ['lowest', 'highest']);
      return {
        rule: 'qdevice-tie-breaker',
        at: placeOf(document, NET, 'tie_breaker'),
        message: `tie_breaker must be "lowest", "highest" or a node ID, not "${value}".`,
        why: EXITS,
        fix: meant === null ? null : set(NET, 'tie_breaker', meant, `Change to "${meant}"`),
        fallbacks: [useDefault(document, NET, 'tie_breaker')],
      };
    }
    case 'timeout':
    case 'sync_timeout':
      return {
        rule: 'qdevice-timeout',
        at: placeOf(document, DEVICE, fault.kind),
        message: `corosync-qdevice cannot operate with a ${fault.kind} of ${read(DEVICE, fault.kind)} ms.`,
        why: EXITS,
        fix: useDefault(document, DEVICE, fault.kind),
      };
    case 'ffsplit-votes':
      return {
        rule: 'qdevice-ffsplit-votes',
        at: placeOf(document, DEVICE, 'votes'),
        message: `The ${deviceKeys.has(`${NET}.algorithm`) ? '' : 'default '}algorithm ffsplit needs "votes: 1" in the device section.`,
        why: `${EXITS} Corosync still expects the QDevice votes.`,
        fix: editing('Set "votes: 1"', document, withDeviceVotes),
      };
    case 'ffsplit-node-votes': {
      const index = nodelist.findIndex(({ votes }) => votes !== 1);
      const entries = sectionsAt(document, 'nodelist.node')[index]?.entries;
      const entry = entries?.findLast(({ name }) => name === 'quorum_votes');
      return {
        rule: 'qdevice-ffsplit-node-votes',
        at: entry === undefined ? placeOf(document, NET, 'algorithm') : valueRange(entry),
        message: `The QDevice algorithm ffsplit needs exactly 1 vote per node, but ${nodelist[index]?.name ?? 'this node'} has ${nodelist[index]?.votes}.`,
        why: `${EXITS} Corosync still expects the QDevice votes.`,
        fix: editing('Give every node 1 vote', document, withOneVotePerNode),
      };
    }
    case 'two-nodes-only':
      return {
        rule: 'qdevice-two-nodes',
        at: placeOf(document, NET, 'algorithm'),
        message: `The algorithm 2nodelms needs exactly two nodes, but the nodelist has ${nodelist.length}.`,
        why: `corosync-qnetd rejects the cluster. ${EXITS}`,
        fallbacks: listAlgorithmFixes(document),
      };
  }
}

/** corosync-qdevice runs with these values, but they defeat its purpose. */
function checkDoubtfulValues(document: ConfDocument, faults: readonly QDeviceFault[], report: Report): void {
  const { nodelist, quorum } = model(document);
  const has = (kind: QDeviceFault['kind']): boolean => faults.some((fault) => fault.kind === kind);
  const numberAt = (path: string, name: string): number | null =>
    wholeNumber(entryAt(document, path, name)?.value ?? null);
  const tieNode = numberAt(NET, 'tie_breaker');
  if (tieNode !== null && !has('tie-breaker') && nodelist.every(({ nodeId }) => nodeId !== null && nodeId !== tieNode))
    report.warn({
      rule: 'qdevice-tie-breaker',
      at: placeOf(document, NET, 'tie_breaker'),
      message: `tie_breaker is ${tieNode}, but no node has this ID.`,
      why: 'After an even split, the QDevice cannot give its vote to the intended partition.',
      fix: useDefault(document, NET, 'tie_breaker'),
    });
  if (numberAt(DEVICE, 'votes') === 0 && !has('ffsplit-votes'))
    report.warn({
      rule: 'qdevice-no-votes',
      at: placeOf(document, DEVICE, 'votes'),
      message: 'The QDevice has 0 votes.',
      why: 'The QDevice has no effect on quorum.',
      fix: editing(`Set the votes for ${quorum.device?.algorithm}`, document, withDeviceVotes),
    });
  for (const name of ['timeout', 'sync_timeout'] as const) {
    const ms = numberAt(DEVICE, name);
    if (ms === null || ms < 0 || ms >= SHORT_TIMEOUT || has(name)) continue;
    report.warn({
      rule: 'qdevice-timeout',
      at: placeOf(document, DEVICE, name),
      message: `The QDevice option ${name} is only ${ms} ms. The unit is milliseconds.`,
      why: 'Even a short delay causes Corosync to drop the QDevice vote.',
      fix: useDefault(document, DEVICE, name),
    });
  }
}

function checkHeuristics(document: ConfDocument, report: Report): void {
  const { deviceKeys } = model(document);
  const commands = listHeuristics(model(document));
  const mode = normalizeSwitch(entryAt(document, HEURISTICS, 'mode')?.value ?? 'off');
  if (mode !== 'on' && mode !== 'sync') return;
  if (commands.length === 0 || commands.length > MAX_HEURISTICS)
    report.warn({
      rule: 'qdevice-heuristics',
      at: placeOf(document, HEURISTICS, 'mode'),
      message: `Heuristics need 1 to ${MAX_HEURISTICS} exec_NAME commands, but the section has ${commands.length}.`,
      why: 'corosync-qdevice disables heuristics and continues to vote without them.',
      fix: editing('Set "mode: off"', document, (text) => setValue(text, HEURISTICS, 'mode', 'off')),
    });
  const timeout = wholeNumber(deviceKeys.get(`${DEVICE}.timeout`) ?? null) ?? 0;
  // The real daemon exited at once in some runs and not in others.
  if (mode === 'on' && !deviceKeys.has(`${HEURISTICS}.interval`) && timeout * 3 > LONGEST_TIMER)
    report.warn({
      rule: 'qdevice-heuristics',
      at: placeOf(document, DEVICE, 'timeout'),
      message:
        'corosync-qdevice cannot schedule the default heuristics interval (three times this timeout) because the interval is too long.',
      why: 'corosync-qdevice may exit at startup or during a membership change.',
      fix: useDefault(document, DEVICE, 'timeout'),
    });
  for (const name of commands.slice(0, MAX_HEURISTICS)) {
    if (/^["']?\//.test(deviceKeys.get(`${HEURISTICS}.${name}`) ?? '')) continue;
    report.warn({
      rule: 'qdevice-heuristics',
      at: placeOf(document, HEURISTICS, name),
      message: `${name} must start with the absolute path of a program.`,
      why: 'corosync-qdevice does not search PATH, so the command fails on every node.',
    });
  }
}
