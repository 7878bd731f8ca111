/**
 * The messages of Pacemaker 1.1 to 3 (daemons/controld, fenced, execd and pacemakerd, lib/pengine/unpack.c) and of sbd
 * (src/sbd-inquisitor.c, sbd-md.c, sbd-cluster.c, sbd-pacemaker.c).
 */
import { guestName, trigger, type Pattern, type Sign } from './sign.ts';

/** The patterns below are tried only on lines with one of these words: Pacemaker's own log has many others. */
export const PACEMAKER_WORDS =
  /[Ff]enc|STONITH|manual confirmation|terminated|[Oo]peration(?! for section)|state is now|uname=|Move|Recover|failed|result|Quorum|quorum|CPU load|onnection|Shutdown complete|error|crit:|emerg:|fatal|timed out|exit-reason|fail-count|unresponsive|unclean|call=|segfault|not connect|away from|threshold|active on|timeout/;

/** The reasons that `pe_fence_node` is called with (lib/pengine/unpack.c). A node that has left needs no further one. */
function ordered(peer: string, why: string): Sign {
  const resource = /^(\S+) failed there/.exec(why)?.[1];
  const order = { kind: 'fence', peer, state: 'ordered' } as const;
  if (resource !== undefined) return { ...order, resource, why: `${resource} had failed there` };
  if (why.includes('resource failure')) return { ...order, resource: '', why: 'a resource had failed there' };
  if (/no longer part|unexpectedly down|thought to be active/.test(why)) return { ...order, hasLeft: true };
  if (/is unclean|^$/.test(why)) return order;
  if (/process is no longer available/.test(why))
    return { ...order, why: 'Pacemaker on that node had stopped responding' };
  if (/has not been seen/.test(why)) return { ...order, why: 'it had not been seen since the cluster started' };
  return { ...order, why: /was requested/.test(why) ? 'someone had requested it' : `of this: ${why.slice(0, 100)}` };
}

/** Older versions log the name of the calling function as the reason (pcmk__panic in lib/common/watchdog.c). */
const PANICS: readonly (readonly [RegExp, string])[] = [
  [/quorum/i, 'it had lost quorum, and no-quorum-policy is "fence" or "suicide"'],
  [/own fencing|stonith_notify|fence_notif/, 'it was notified of its own fencing, and fence-reaction is "panic"'],
  [/self-fencing|stonith_action|execute_agent/, 'the cluster had told it to fence itself'],
  [/Subdaemon failed|child_exit|process_exit/, 'one of its daemons had failed'],
];

function selfReset(reason: string): Sign {
  const why = PANICS.find(([pattern]) => pattern.test(reason))?.[1] ?? `of this: ${reason.slice(0, 100)}`;
  return { kind: 'watchdog', state: 'expired', why };
}

const confirmed = (peer: string): Sign => ({ kind: 'fence', peer, state: 'confirmed' });

/** `line` names the action, and the client where a person has asked for it. */
function fenceResult(peer: string, result: string, line = ''): Sign {
  if (result.startsWith('OK') && /\ba human\b/.test(line)) return confirmed(peer);
  const client = /\b(?:for|of|from|client) (stonith_admin)(?!\.cman)/.exec(line)?.[1];
  const fence = { kind: 'fence', peer, ...(client !== undefined && { client }) } as const;
  if (result.startsWith('OK')) return { ...fence, state: 'done', isOff: /terminated \(off\)/.test(line) };
  return { ...fence, state: 'failed', why: result.replace(/ *(?:\(ref=|\| |\(complete\)).*/, '').slice(0, 100) };
}

/** Returns null for results that are no failure: a probe that finds its resource stopped, and a cancelled action. */
function failed(action: string, name: string, on: string | null, result: string, isRecalled: boolean): Sign | null {
  if (
    /^(?:\d+ \()?(?:ok|cancel|pending|promoted|master)/i.test(result) ||
    !/^(?:start|stop|monitor|promote|demote)$/.test(action)
  )
    return null;
  const words = result.replace(/^\d+ \((.*)\)$/, '$1').replace(/ *\(\d+\)$/, '');
  return { kind: 'resource', name: name.replace(/:\d+$/, ''), on, action, result: words.slice(0, 100), isRecalled };
}

const banned = (name: string, on: string): Sign => ({
  kind: 'resource',
  name,
  on,
  action: '',
  result: '',
  isRecalled: true,
});

const agentError = (name: string, why: string): Sign => ({ kind: 'agent-error', name, why: why.slice(0, 200) });

/** The names of Pacemaker's own daemons, before and since version 2. */
export const PACEMAKER_DAEMON = 'pacemaker(?:d|-[a-z]+)|crmd|cib|lrmd|attrd|pengine|stonithd|stonith-ng';

const peer = (name: string, state: string): Sign | null =>
  name === '(null)' ? null : { kind: 'peer', name, isMember: state === 'member', by: 'pacemaker' };

/** A pattern that begins with a name begins at a word. Otherwise it would be tried again at each letter of each word. */
export const PACEMAKER: readonly Pattern[] = [
  [/Resource start-up disabled since no (?:STONITH|fencing) resources/, trigger('no-fence-device')],
  [/Corosync quorum is not configured/, trigger('no-quorum-provider')],
  [/(?:stonith|fencing)-watchdog-timeout \(?(\S+?)\)? too short/, trigger('short-watchdog-timeout')],
  [/[Rr]esource (\S+) (?:\(\S+\) )?(?:is|might be) active on \d+ nodes/, trigger('active-twice')],
  [/(?:Guest|Remote) node \S+ will be fenced/, () => null],
  [/[Nn]ode (\S+) will be fenced(?::| because)? ?(.*)/, ordered],
  [/Scheduling [Nn]ode (\S+) for (?:STONITH|fencing)/, (name) => ordered(name, '')],
  [/Fence \((?:reboot|off)\) (\S+) '(.*)'/, ordered],
  [
    /Requesting (?:peer )?fencing \((?:reboot|off)\) (?:of node|targeting(?: node)?|of) (\S+)/,
    (name) => ordered(name, ''),
  ],
  [
    /(?:Executing (?:reboot|off) fencing operation \(\d+\) on|Initiating remote operation (?:reboot|off) for) ([^\s:]+)/,
    (name) => ordered(name, ''),
  ],
  [
    /(?:Client (stonith_admin(?!\.cman))\S* )?wants to fence \((?:reboot|off)\) '?([^\s']+)/,
    (client, name) => ({ kind: 'fence', peer: name, state: 'ordered', ...(client !== '' && { client }) }),
  ],
  [/(?:Received|Injecting) manual confirmation that (\S+) /, confirmed],
  [/Waiting \S+ for (\S+) to self-fence/, (name) => ({ kind: 'fence', peer: name, state: 'assumed' })],
  [/Peer (\S+) (was terminated \((?:reboot|off)\).*)/, (name, line) => fenceResult(name, 'OK', line)],
  [/Peer (\S+) was not terminated \((?:reboot|off)\) by .*?: (.*)/, fenceResult],
  [
    /Operation '?(?:reboot|off)'? (?:targeting|of) (\S+) ((?:on|by|for) .*?): (.*)/,
    (name, line, result) => fenceResult(name, result, line),
  ],
  [
    /Operation '(?:reboot|off)' .*(?:targeting|for host) '?([^\s']+)'? .*returned:? 0\b/,
    (name) => fenceResult(name, 'OK'),
  ],
  [/Couldn't find anyone to fence \((?:reboot|off)\) (\S+)/, (name) => fenceResult(name, 'No such device')],
  [/Too many failures (?:\(\d+\) )?to fence ([^\s,]+)/, (name) => fenceResult(name, 'too many failures')],
  [/(?:Signall?ing sbd\S* to panic the system|Panick?ing the system directly): (.*)/, selfReset],
  [/We were alleged?ly just fenced/, { kind: 'fence', peer: null, state: 'told' }],
  [
    /(?:\*|Actions:|notice:) +(?:Move|Recover) +(?!\S*(?:fence|stonith))([^\s#]+)(?:\s|#011)+\( *(?:[A-Z]\w+ )?(\S+) -> (\S+?) *\)/,
    (name, from, to) => ({ kind: 'guest', name: guestName(name), from, to }),
  ],
  [
    /Unexpected result \((.*)\) was recorded for (\w+) of (\S+) on (\S+)/,
    (result, action, name, on) => failed(action, name, on, result, true),
  ],
  [
    /Processing failed (?:op )?(\w+) (?:for|of) (\S+) on ([^\s:]+): ([^|]*[^|\s])/,
    (action, name, on, result) => failed(action, name, on, result, true),
  ],
  [
    /Result of (\w+) operation for (\S+)(?: on ([^\s:]+))?: ([^|]*[^|\s])/,
    (action, name, on, result) => failed(action, name, on || null, result, false),
  ],
  [
    /[Oo]peration (\S+)_(stop|start)_0:? (?:\(\d+\) )?(Timed Out|unknown error)/,
    (name, action, result) => failed(action, name, null, result, false),
  ],
  // The executor logs a timeout before the controller does, and people often quote only this line.
  [
    /(?<!\S)(\S+)_(start|stop|monitor|promote|demote)_\d+(?:\[\d+\]|:\d+ -) timed out after (\d+)ms/,
    (name, action, ms) => failed(action, name, null, `Timed Out after ${Math.round(Number(ms) / 1000)}s`, false),
  ],
  // crm_mon and `pcs status` list the failed actions in this form.
  [
    /(?<!\S)(\S+)_([a-z]+)_\d+ on (\S+) '([^']+)' \(\d+\): call=\S+ status='?([^',]+)(?:.*exitreason='(?!none')([^']+))?/,
    (name, action, on, result, status, why) =>
      failed(action, name, on, `${/time/i.test(status) ? status : result}${why === '' ? '' : `: ${why}`}`, true),
  ],
  [
    /Setting fail-count-(\S+)#([a-z]+)_\d+\[([^\]]+)\].* -> (?:[1-9]|INFINITY)/,
    (name, action, on) => failed(action, name, on, '', true),
  ],
  [/Forcing (\S+) away from (\S+) after \d+ failures/, banned],
  [/(?<!\S)(\S+) cannot run on (\S+) due to reaching migration threshold/, banned],
  [/(?<!\S)(\S+)_[a-z]+_\d+(?:\[\d+\] error output|:\d+:stderr) \[ ocf-exit-reason:(.*?) *(?:\]$|$)/, agentError],
  [
    /(fence_\w+)(?:_\w+)?\[\d+\] (?:stderr:|error output) \[ (?:[\d :,-]+)?(?:ERROR|Failed): (.{1,160}?) *(?:\]$|$)/,
    (agent, why) => trigger('fence-device')(`${agent}: ${why}`),
  ],
  [
    /Operation '(?:monitor|status|list)' .*(?:for device|using) '?([^\s']+)'? (?:returned:? -?[1-9]\d* \(([^)]+)|(could not be executed))/,
    (device, result, other) => trigger('fence-device')(`${device}: ${result}${other}`),
  ],
  [
    new RegExp(`\\b(${PACEMAKER_DAEMON})(?:\\[\\d+\\]| process \\(\\d+\\)) terminated with signal (?!15)(\\d+)`),
    (daemon, signal) => trigger('pacemaker-died')(`${daemon} had been killed by signal ${signal}`),
  ],
  [
    /(?<!\S)(\S+)\[\d+\] is unresponsive to (?:IPC|ipc) .*(?:killed|kill)/,
    (daemon) => trigger('pacemaker-died')(`${daemon} had stopped responding`),
  ],
  [/resource management disabled due to lack of quorum/, trigger('no-quorum')],
  [
    /Node (?!\(null\))(\S+) state is now member +\| nodeid=([1-9]\d*)/,
    (name, id) => ({ kind: 'peer', name, id: Number(id), isMember: true, by: 'pacemaker' }),
  ],
  [
    /Node (?!\(null\))(\S+) state is now lost +\| nodeid=([1-9]\d*)/,
    (name, id) => ({ kind: 'peer', name, id: Number(id), isMember: false, by: 'pacemaker' }),
  ],
  [
    /Node (?!\(null\))(\S+)\[([1-9]\d*)\] - state is now (lost|member)/,
    (name, id, state) => ({ kind: 'peer', name, id: Number(id), isMember: state === 'member', by: 'pacemaker' }),
  ],
  [/Node (\S+) state is now (lost|member)/, peer],
  [/with id=([1-9]\d*) and\/or uname=(?!\(null\))(\S+)/, (id, name) => ({ kind: 'identity', name, id: Number(id) })],
  [
    /(?:: |^)Quorum (lost|acquired)(?: |$)|Membership \d+: quorum (lost|acquired)/,
    (now, old) => ({ kind: 'quorum', has: now + old === 'acquired' }),
  ],
  [/High CPU load detected: (\d+)/, trigger('high-load')],
  [/Connection to the CPG API failed|Lost connection to cluster layer/, { kind: 'orphan' }],
  [/Could not connect to (?:the )?(?:Corosync|CPG|Cluster Configuration)/, { kind: 'no-engine' }],
  [/: Shutdown complete$/, { kind: 'shutdown', isHint: true }],
];

const armed = (why: string): Sign => ({ kind: 'watchdog', state: 'armed', why });

export const SBD: readonly Pattern[] = [
  [
    /Received command (?:reset|off|crashdump) from (\S+)/,
    (client) => ({ kind: 'fence', peer: null, state: 'done', isByDisk: true, client }),
  ],
  [/\S requested a (?:reset|shutoff|crashdump)/, { kind: 'fence', peer: null, state: 'done', isByDisk: true }],
  [/Writing (?:reset|off|crashdump) to node slot (\S+)/, (name) => ordered(name, '')],
  [/Rebooting system/, { kind: 'watchdog', state: 'expired' }],
  [/Latency: No liveness for (\d+) ?s/, (seconds) => ({ kind: 'sbd-late', device: null, seconds: Number(seconds) })],
  [
    /Latency: (\d+)s? exceeded .* on disk (\S+)/,
    (seconds, device) => ({ kind: 'sbd-late', device, seconds: Number(seconds) }),
  ],
  [
    /Majority of devices lost|(?:mbox|slot) read failed|No longer found a valid header on (\S+)|Servant (\/\S+) is outdated|Opening device (\S+) failed/,
    (...devices) => ({ kind: 'sbd-late', device: devices.join(''), seconds: null }),
  ],
  [/Quorum lost(?:$|: Self-fence)/, armed('Pacemaker had lost quorum')],
  [/but requires both nodes present/, armed('the other node was missing from the two-node cluster')],
  [/Node state: UNCLEAN/, armed('the cluster had marked it for fencing')],
  [
    /Servant (?:pcmk|cluster) is outdated|(?:pcmk|cluster) health check: UNHEALTHY/,
    { kind: 'watchdog', state: 'armed' },
  ],
  [/open_any_device: Failed to open (\S+?)\.? /, trigger('no-sbd-disk')],
  [/Found fencing message - aborting start-up/, trigger('sbd-slot')],
  [/Cannot open watchdog device:? '?([^\s':]+)/, trigger('no-watchdog')],
  [/Servant (?:pcmk|cluster) is healthy|(?:pcmk|cluster) health check: OK/, { kind: 'fed' }],
];

/** The lock manager of GFS2 and shared LVM fences by itself, or through Pacemaker (dlm_controld/fence.c and daemon_cpg.c). */
export const DLM: readonly Pattern[] = [
  [/fence request (\d+) pid/, (id) => ({ kind: 'fence', peer: Number(id), state: 'ordered', hasLeft: true })],
  [/fence result (\d+) pid \d+ result 0 /, (id) => ({ kind: 'fence', peer: Number(id), state: 'done' })],
  [
    /fence result (\d+) pid \d+ result (-?\d+)/,
    (id, result) => ({
      kind: 'fence',
      peer: Number(id),
      state: 'failed',
      why: `the dlm_controld fence agent returned ${result}`,
    }),
  ],
];

/** The fence agents log under their own names (lib/fencing.py.py of fence-agents). */
export const FENCE_AGENT: readonly Pattern[] = [
  [/^(?:Failed: |(?=Unable to connect|Connection timed out|Timed out waiting))(.{1,160})/, trigger('fence-device')],
];
