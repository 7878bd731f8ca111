/**
 * The messages of the agent's own daemons. They follow `source: severity: `. Where a pattern has two wordings, the second is that of
 * release 0.1.0, whose logs must stay readable.
 */
import { REMOVED_ITSELF, trigger, type Daemon, type Pattern, type Sign, type SignOf } from './sign.ts';

export const OWN_PREFIX = /^(?:engine|pmxcfs|supervisor|cluster): (?:info|notice|warning|error): /;
/** Tests the first letter of that prefix, which is much quicker. */
export const mayBeOwn = ({ 0: first }: string): boolean =>
  first === 'e' || first === 'p' || first === 's' || first === 'c';

/** Our agent logs this reason. The pmxcfs of Proxmox VE logs a longer one, which needs a different remedy. */
export const DAMAGED_DATABASE = 'config.db is damaged';

const numberIn = (pattern: RegExp, text: string): number => Number(pattern.exec(text)?.[1] ?? 0);

function ring(id: string, names: string, votes: string, why: string): Sign {
  const again = /^the engine of (\S+) (?:restarted|started again)/.exec(why)?.slice(1) ?? [];
  const stalledMs = numberIn(/(?:stalled|stood still) for (\d+) ms/, why);
  const isTokenLost = why.startsWith('token lost');
  const members = names.split(', ');
  return { kind: 'ring', id, members, joined: again, left: again, stalledMs, isTokenLost, votes: Number(votes) };
}

function left(peer: string, why: string): Sign {
  if (/a different version|another version/.test(why)) return { kind: 'version', peer, odd: null, usual: null };
  const how = /was stopped/.test(why)
    ? 'stopped'
    : /nodelist/.test(why)
      ? 'removed'
      : /receives no packets|not hear/.test(why)
        ? 'deaf'
        : 'failed';
  return { kind: 'left', peers: [peer], how, silentMs: numberIn(/last heard (\d+) ms/, why) };
}

function link(number: string, peer: string, state: string, why: string): Sign | null {
  if (/has not (?:replied|answered) yet/.test(why)) return null;
  const card = /the (?:interface|network card) (\S+) is down/.exec(why)?.[1];
  return {
    kind: 'link',
    peer,
    link: Number(number),
    isUp: state === 'up',
    silentMs: numberIn(/no (?:reply|answer) for (\d+) ms/, why),
    ...(/still arrive|nothing arrives/.test(why) && { arrives: why.includes('still arrive') }),
    ...(card !== undefined && { card }),
  };
}

const daemonOf = (name: string): Daemon => (name === 'pmxcfs' ? 'pmxcfs' : 'engine');

const change = (kind: SignOf<'change'>['change'], name: string, node?: string, id?: string): Sign => ({
  kind: 'change',
  change: kind,
  name,
  ...(node !== undefined && { node }),
  ...(id !== undefined && { id: Number(id) }),
});

export const RINGMASTER: readonly Pattern[] = [
  [/^(\S+) joins as node (\d+)/, (node, id) => change('join', `added ${node} to the cluster`, node, id)],
  [
    /^(\S+) joined the cluster \S+ as node (\d+)/,
    (node, id) => change('join', `added ${node} to the cluster`, node, id),
  ],
  [
    / removes (\S+) \(node (\d+)\) from the cluster$/,
    (node, id) => change('remove', `removed ${node} from the cluster`, node, id),
  ],
  [/^task begins: Remove (\S+) from the cluster/, (node) => change('remove', `removed ${node} from the cluster`, node)],
  [/^this node leaves the cluster /, change('remove', REMOVED_ITSELF)],
  [
    /^this node changes its engine from \S+ to (\S+)/,
    (to) => change('engine', `changed the engine to ${to === 'corosync' ? 'Corosync' : 'the bundled one'}`),
  ],
  [/ restarts the cluster engine$/, change('restart', 'restarted the engine')],
  [/^(\S+) reboots for the rolling /, (node) => change('maintenance', `rebooted ${node} for maintenance`)],
  // A first installation restarts nothing.
  [/^agent (\S+) installed in place of/, (version) => change('upgrade', `installed its version ${version}`)],
  [
    /^the bridge (\S+) is (?:active|on trial) on ([^\s,]+)/,
    (bridge, card) => change('network', `created the bridge ${bridge} on ${card}`),
  ],
  [
    /^corosync.conf version (\d+) (?:by|of) .* is (?:installed|active|on trial) on this node/,
    (version) => change('conf', `tried version ${version} of corosync.conf`),
  ],
  [
    /^corosync.conf version (\d+) is rolled back on this node/,
    (version) => change('rollback', `tried version ${version} of corosync.conf and then rolled back the change`),
  ],
  [/^corosync.conf version \d+ is confirmed/, { kind: 'confirmed' }],
  [
    / changed the firewall; (?:confirmation is pending|it waits for confirmation)$/,
    () => trigger('firewall-loaded')('an unconfirmed firewall change'),
  ],
  [/^ring (\S+): (.+?); (\d+) of \d+ votes; (.*)/, ring],
  [/^(\S+) \(node \d+\) left the (?:membership|ring): (.*)/, left],
  [/^link (\d+) to (\S+) is (up|down): (.*)/, link],
  [
    /^link (\d+) to (\S+) (is losing packets|loses packets|has had no packet loss|has lost no packet).* (\d+) s$/,
    (number, peer, state, seconds) => ({
      kind: 'loss',
      peer,
      link: Number(number),
      isOver: state.startsWith('has'),
      ms: Number(seconds) * 1000,
    }),
  ],
  [
    /^link (\d+) to (\S+) (?:no longer carries .* only of (\d+)|carries packets of \d+ bytes again)/,
    (number, peer, bytes) => ({ kind: 'mtu', peer, link: Number(number), bytes: Number(bytes), isOver: bytes === '' }),
  ],
  [
    /^expected votes (?:were manually|are) set to (\d+) (?:by hand )?on (\S+)/,
    (votes, peer) => ({ kind: 'forced-quorum', peer, votes: Number(votes) }),
  ],
  [/^quorum is lost/, { kind: 'quorum', has: false }],
  [
    /^this node is (?:in the quorate partition|within the part that has quorum)(?:: (\d+) of)?/,
    (votes) => ({ kind: 'quorum', has: true, ...(votes !== '' && { votes: Number(votes) }) }),
  ],
  [
    /^node (\d+) of cluster \S+ listens on/,
    (id) => ({ kind: 'start', daemon: 'engine', isBundled: true, id: Number(id) }),
  ],
  [/^this node (?:is leaving|has left|leaves) the (?:membership|ring)/, { kind: 'stop', daemon: 'engine' }],
  [/^pmxcfs (?:is running|runs) in cluster mode/, { kind: 'start', daemon: 'pmxcfs' }],
  [/^pmxcfs (?:is shutting down|ends in order)/, { kind: 'stop', daemon: 'pmxcfs' }],
  [/^the supervisor (?:has started|runs)/, { kind: 'start', daemon: 'supervisor' }],
  [/^the supervisor (?:has stopped|ended)/, { kind: 'stop', daemon: 'supervisor' }],
  [
    /^(engine|pmxcfs) .*heap out of memory/,
    (name) => ({ kind: 'out-of-memory', daemon: daemonOf(name), process: name }),
  ],
  [
    /^(engine|pmxcfs) (was (?:killed|ended) by SIG\w+|(?:exited with|ended with exit) code [1-9]\d*)/,
    (name, how) => ({ kind: 'died', daemon: daemonOf(name), how }),
  ],
  [
    /^pmxcfs (?:stalled|did nothing) for (\d+) s/,
    (seconds) => ({ kind: 'stall', daemon: 'pmxcfs', ms: (Number(seconds) - 1) * 1000 }),
  ],
  [/^the (?:system clock|clock of this machine) was set/, { kind: 'clock' }],
  [
    /^node (\S+) (?:uses a different key|sends (?:un)?encrypted|seals with a key|sends without encryption)/,
    (from) => ({ kind: 'key', from }),
  ],
  [
    /^packets (?:claiming to be from|in the name of) node (\S+) (?:failed authentication|were not sealed)/,
    (from) => ({ kind: 'key', from }),
  ],
  [
    /^\S+ has version (\d+) of corosync.conf and this node has (\d+)/,
    (usual, odd) => ({ kind: 'version', peer: null, odd: Number(odd), usual: Number(usual) }),
  ],
  [
    /^(\S+) has version (\d+) of corosync.conf and this (?:partition has|ring) (\d+)/,
    (peer, odd, usual) => ({ kind: 'version', peer, odd: Number(odd), usual: Number(usual) }),
  ],
  [
    /^corosync.conf has changed while this node was (?:offline|away)/,
    { kind: 'version', peer: null, odd: null, usual: null },
  ],
  [
    /^This node (?:has stopped writing|does not write any more): (.*)/,
    (why) => ({
      kind: 'disk',
      fault: /is full|space is available|there is space/.test(why) ? 'full' : 'failing',
      hits: true,
    }),
  ],
  [/config\.db is damaged \(/, { kind: 'bad-config', daemon: 'pmxcfs', why: DAMAGED_DATABASE }],
  [/^the database in \S+ is missing/, trigger('database-missing')],
  [
    /^(?:corosync.conf is not usable on this node|the cluster engine did not start): (.{1,160}?)\.?(?:; retrying in .*|(?<=.{160}).*)?$/,
    (why) => ({ kind: 'bad-config', daemon: 'engine', why }),
  ],
  [/^this node starts with version \S+ of corosync.conf, .* cannot be used: (.{0,160}[^.])/, trigger('conf-restored')],
  [/^corosync.conf was missing on this node/, () => trigger('conf-restored')('the file was missing')],
  [/^(?:\/etc\/pve is writable|the tree can be written to)/, { kind: 'writes', work: true }],
  [
    /^(?:this node's local changes were replaced by|what this node had written alone gives way to) .* in (\S+)$/,
    (file) => ({ kind: 'set-aside', file, state: 'saved' }),
  ],
  [/^changes to (.+) were set aside in (\S+); /, (paths, file) => ({ kind: 'set-aside', file, state: 'lost', paths })],
  [/^no files were lost when (\S+) was set aside/, (file) => ({ kind: 'set-aside', file, state: 'harmless' })],
  [/^the (?:QDevice|witness) \S+ is (?:unreachable|away)/, { kind: 'witness', isUp: false }],
  [/^the (?:QDevice is reachable again|witness is back)/, { kind: 'witness', isUp: true }],
  [
    /^task (begins|has ended): (Back|Migrate)(?: up)? (\w+ \d+) /,
    (state, verb, guest) => ({
      kind: 'job',
      name: `the ${verb === 'Back' ? 'backup' : 'migration'} of ${guest}`,
      isOver: state !== 'begins',
    }),
  ],
];

/** The app's rollback timer logs as "ringmaster" on nodes without the agent (electron/host/node-scripts/rollback-timer.sh). */
export const ROLLBACK_TIMER: readonly Pattern[] = [
  [
    /^Version (\d+) of corosync.conf is on trial \((\S+)\)/,
    (version, method) => ({
      kind: 'change',
      change: 'conf',
      name: version === '0' ? 'tried a new corosync.conf' : `tried version ${version} of corosync.conf`,
      isReload: method === 'reload',
    }),
  ],
  [
    /^The failure drill (\S+) has (?:begun|passed after (\d+) s)/,
    (id, seconds) => ({ kind: 'drill', id, lastedMs: seconds === '' ? null : Number(seconds) * 1000 }),
  ],
  [/^The new corosync.conf was confirmed/, { kind: 'confirmed' }],
  [
    /^An address change has begun \(links: ([^)]*)\)/,
    (links) => ({ kind: 'address-change', state: 'begun', links: links.match(/\d/g)?.map(Number) ?? [] }),
  ],
  [/The new addresses were kept\.$/, { kind: 'address-change', state: 'kept', links: [] }],
  [/The old addresses are back\.$/, { kind: 'address-change', state: 'rolled-back', links: [] }],
  [
    /^(.+)\. The old file is back/,
    (why) => ({
      kind: 'change',
      change: 'rollback',
      name: 'tried a change of corosync.conf and then rolled it back',
      why,
    }),
  ],
];
