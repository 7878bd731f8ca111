/**
 * The messages of Corosync (exec/totemsrp.c, main.c, cmap.c, cfg.c, votequorum.c, vsf_quorum.c), of knet (libknet/threads_*.c,
 * host.c), and of corosync-qdevice (qdevices/qdevice-net-*.c, qnetd-*.c).
 */
import { isAtLeast } from '../../conf/builds.ts';
import { idsIn, mark, trigger, type Pattern, type Sign } from './sign.ts';

/** knet assumes this size until it has measured one (libknet/threads_pmtud.c), less the headers of encryption. */
const UNMEASURED_MTU = 576;

export const RETRANSMIT = /Retransmit List: +(\w+)/;

/** Corosync ends with status 7 or 8 for its configuration, and with 18 as a second copy (exec/util.h). None of that is a crash. */
export const refusalOf = (status: string): Sign =>
  status === '18'
    ? trigger('started-twice')()
    : { kind: 'bad-config', daemon: 'engine', why: 'its configuration could not be loaded' };

/** A match may begin inside a quotation, whose closing mark is then dropped with the full stop. */
function withoutEnd(text: string): string {
  const words = text.replace(/[.\s]+$/, '');
  return / '[^']*'$/.test(words) ? words : words.replace(/[.']+$/, '');
}

export const COROSYNC: readonly Pattern[] = [
  [
    /host: (\d+) link: (\d+) is (up|down)/,
    (peer, link, state) => ({ kind: 'link', peer: Number(peer), link: Number(link), isUp: state === 'up' }),
  ],
  // knet does not always log "is up". It logs this whenever a link becomes connected (libknet/links.c).
  [
    /Resetting MTU for link (\d+) because host (\d+) joined/,
    (link, peer) => ({ kind: 'link', peer: Number(peer), link: Number(link), isUp: true, isEcho: true }),
  ],
  [
    /host: (\d+) \(passive\) best link: (\d+)/,
    (peer, link) => ({ kind: 'best-link', peer: Number(peer), link: Number(link) }),
  ],
  [/^\[(?:QB|SERV|WD) *\] (?!Unloading|.*(?:failed to load|No space left))|best link|Resetting MTU/, mark('routine')],
  [/Completed service synchronization/, mark('ring-routine')],
  [
    /[Aa] new membership \((\S+)\) was formed\.(?: Members)?(?: joined:([\d ]+))?(?: ?left:([\d ]+))?/,
    (id, joined, left) => ({ kind: 'ring', id, members: null, joined: idsIn(joined), left: idsIn(left) }),
  ],
  [
    /\] (Sync m|M)embers\[(\d+)\]:([\d ]*)/,
    (sync, count, ids) =>
      idsIn(ids).length === Number(count)
        ? { kind: 'members', members: idsIn(ids), of: sync === 'M' ? 'quorum' : 'sync' }
        : mark('routine'),
  ],
  [
    /Failed to receive the leave message\. failed:([\d ]+)/,
    (ids) => ({ kind: 'left', peers: idsIn(ids), how: 'failed' }),
  ],
  [/Sync left\[\d+\]:([\d ]+)/, (ids) => ({ kind: 'left', peers: idsIn(ids), how: 'untold' })],
  [/Waiting for all cluster members/, trigger('waits-for-all')],
  [/Node (\d+) was shut down by sysadmin/, (id) => ({ kind: 'left', peers: [Number(id)], how: 'stopped' })],
  [
    /Marking (?:seqid \d+ )?ringid (\d+) interface \S+ FAULTY/,
    (link) => ({ kind: 'faulty-ring', link: Number(link), isOver: false }),
  ],
  [/Automatically recovered ring (\d+)/, (link) => ({ kind: 'faulty-ring', link: Number(link), isOver: true })],
  [/Totem is unable to form a cluster|The consensus timeout expired\.$/, { kind: 'no-ring' }],
  [/within the (non-)?primary component/, (not) => ({ kind: 'quorum', has: not === '' })],
  [/Token has not been received in (\d+) ms/, (ms) => ({ kind: 'token', isLost: false, ms: Number(ms) })],
  [
    /A processor failed, forming new configuration(?:: token timed out \((\d+)ms)?/,
    (ms) => ({ kind: 'token', isLost: true, ms: ms === '' ? null : Number(ms) }),
  ],
  [/\] The token was lost in the OPERATIONAL state/, { kind: 'token', isLost: true, ms: null }],
  // The node has asked for one message too often (fail_recv_const), and gives up the ring at once.
  [/FAILED TO RECEIVE/, { kind: 'token', isLost: true, ms: 0, lacksMessages: true }],
  // The threshold is 80 % of the token timeout (exec/main.c).
  [
    /(?:was not scheduled (?:\(@\d+\) )?|Process pause detected )for (\d+(?:\.\d+)?) ms(?: \(threshold is (\d+))?/,
    (ms, threshold) => ({
      kind: 'stall',
      daemon: 'engine',
      ms: Number(ms),
      ...(threshold !== '' && { tokenMs: Number(threshold) / 0.8 }),
    }),
  ],
  [
    /Corosync Cluster Engine ([\d.]*).*(?:starting up|started and ready)/,
    (version) => ({ kind: 'start', daemon: 'engine', ...(isAtLeast(version, '3.2') && { newVersion: version }) }),
  ],
  [/Corosync built-in features:.* unencrypted/, mark('encryption-optional')],
  [/Another Corosync instance is already running/, { kind: 'second-copy', daemon: 'engine' }],
  [
    /Node was shut down by a signal|Unloading all Corosync service engines|Cluster Engine exiting (?:normally|with status 0 )/,
    { kind: 'stop', daemon: 'engine' },
  ],
  [
    /Received config version \((\d+)\) is different than my config version \((\d+)\)/,
    (usual, odd) => ({ kind: 'version', peer: null, odd: Number(odd), usual: Number(usual) }),
  ],
  // exec/totemconfig.c. The line also says "parse error", but Corosync keeps running.
  [/new config has different address for link (\d+)/, trigger('address-not-reloaded')],
  // exec/cfg.c. These lines quote the same errors as a start does.
  [
    /(?:Unable to reload config file|Cannot configure new interface definitions|\[CFG *\] (?:Crypto c|C)onfiguration is not valid): (?!To reconfigure)(.{0,120}[^.'\s])/,
    trigger('reload-refused'),
  ],
  [
    /((?:parse error in config|Invalid transport type|corosync is compiled to require|No interfaces defined|failed to parse node address|parser error|Can't read file|Could not (?:open|read) (?:\S*authkey|\/\S+:)|Could only read \d+ bits|key is too (?:short|long)|Can't open logfile|Knet requires an explicit nodeid|configuration error|Configuration is not valid|No valid name found for local host|Nodeid \d+ appears twice|Nodes? for link \d+ have different IP families).{0,120})/,
    (why) => ({ kind: 'bad-config', daemon: 'engine', why: withoutEnd(why) }),
  ],
  [/Cluster Engine exiting with status (7|8|18)\b/, refusalOf],
  [/No space left on device/, { kind: 'disk', fault: 'full', hits: true }],
  // Status 21 is for the file of the ring id (exec/util.h).
  [
    /Couldn't (?:write|create|store).* ring ?id|Cluster Engine exiting with status 21\b/,
    { kind: 'disk', fault: 'failing', hits: true },
  ],
  [
    /Cluster Engine exiting with status (-?\d+)/,
    (status) => ({ kind: 'died', daemon: 'engine', how: `ended with status ${status}` }),
  ],
  [/Assertion .* failed/, { kind: 'died', daemon: 'engine', how: 'failed an assertion' }],
  [/Killed by node (\d+)/, (id) => ({ kind: 'died', daemon: 'engine', how: `was told to exit by node ${id}` })],
  [/Unable to decrypt packet from \[?([\da-fA-F.:]+?)\]?:\d+ /, (from) => ({ kind: 'key', from })],
  [
    /Digest does not match|Unable to decrypt|Received message has invalid digest|Incoming packet has different (?:crypto|hash) type|Message received from .* has bad magic number|packets that have failed basic sanity checks/,
    { kind: 'key', from: null },
  ],
  [
    /PMTUD link change for host: (\d+) link: (\d+) from (\d+) to (\d+)/,
    (peer, link, from, to) => ({
      kind: 'mtu',
      peer: Number(peer),
      link: Number(link),
      bytes: Number(to),
      isOver: Number(to) > Number(from) || Number(from) < UNMEASURED_MTU,
    }),
  ],
  [
    /possible MTU misconfiguration detected.* for host (\d+) link (\d+)/,
    (peer, link) => ({ kind: 'mtu', peer: Number(peer), link: Number(link), bytes: null, isOver: false }),
  ],
  [/Aborting PMTUD process|Invalid MTU detected/, { kind: 'no-mtu' }],
  [/Packet rejected from \[?([\da-fA-F.:]+?)\]?:\d+/, trigger('unknown-sender')],
  [
    /(?:sendm?msg.* failed|Unable to send p[io]ng).*(Operation not permitted|Network is unreachable)/,
    trigger('cannot-send'),
  ],
  [/ip addresses are now bound to localhost/, trigger('loopback')],
  [/Initializing transport \(UDP\/IP Multicast\)/, mark('multicast')],
  [/The network interface is down/, { kind: 'card', name: 'of Corosync', isUp: false }],
  [/(?:local addr: |The network interface \[)([\da-fA-F.:]+)[,\]]/, (address) => ({ kind: 'identity', address })],
  [/lost contact with quorum device/, { kind: 'witness', isUp: false }],
  [/^\[(?:CPG|SYNC|QUORUM) *\]|MTU changed/, mark('routine')],
];

export const QNETD: readonly Pattern[] = [
  [/Client (?:::ffff:)?(\S+):\d+ doesn't sent any message during/, trigger('witness-dropped')],
];

export const QDEVICE: readonly Pattern[] = [
  [/Server certificate (?:is expired|verification failure)/, trigger('witness-certificate')],
  [
    /Can't connect to qnetd host|Connect timeout|didn't send echo reply message on time|Server closed connection/,
    { kind: 'witness', isUp: false },
  ],
  [/./, mark('witness')],
];
