/**
 * Finds the settings that Corosync stores in cmap although knet has rejected them. The reload succeeds, and only the log tells
 * (exec/totemknet.c of Corosync).
 */
import { readScript } from '../../../os/read-script.ts';
import { withValues } from '../../shell-word.ts';
import { cmapOf } from '../../conf/index.ts';

/** Enough for the reload of a large cluster with debug logging. */
const TAIL_BYTES = 2_000_000;

const COROSYNC_LOG_SCRIPT = readScript('corosync-log.sh', import.meta.url);

/**
 * Prints what Corosync has logged since this second of the node's own clock, from the journal and from its log files. Lines of a file
 * have no year, so the time is compared as MMDDhhmmss. A line without a time is left out.
 */
export function corosyncLogScript(sinceSecond: number): string {
  const since = Math.max(0, Math.floor(sinceSecond));
  return withValues(COROSYNC_LOG_SCRIPT, { since, tail_bytes: TAIL_BYTES });
}

/** A message of the log, and the cmap keys that can cause it. */
const REJECTIONS: readonly (readonly [message: RegExp, keys: RegExp])[] = [
  [/knet_handle_compress failed/, /^totem\.knet_compression_/],
  [/knet_handle_pmtud_setfreq failed/, /^totem\.knet_pmtud_interval$/],
  [/knet_handle_pmtud(_set)? failed/, /^totem\.knet_mtu$/],
  [/knet_handle_setprio_dscp failed|Ignoring 'ip_dscp'/, /^totem\.ip_dscp$/],
  [/knet_handle_enable_access_lists failed/, /^totem\.block_unlisted_ips$/],
  [/knet_handle_crypto\w* .*failed/, /^totem\.(crypto_\w+|secauth|keyfile)$/],
  [/knet_set_policy failed/, /^totem\.link_mode$/],
  [/knet_link_set_ping_timers .*failed/, /^totem\.interface\.\d+\.knet_ping_/],
  [/knet_link_set_pong_count .*failed/, /^totem\.interface\.\d+\.knet_pong_count$/],
  [/knet_link_set_priority .*failed/, /^totem\.interface\.\d+\.knet_link_priority$/],
  [/knet_link_set_config failed/, /^totem\.interface\.\d+\.(knet_transport|mcastport)$/],
  [/(Unable to|Failed to|No \w+( address)? supplied for) .*nozzle|nozzle .*(must be|is not in)/i, /^nozzle\./],
];

/** Corosync repeats the message for an old value at every reload. Only the settings of this change count. */
function listCandidates(before: string, after: string): { message: RegExp; settings: string[] }[] {
  const old = cmapOf(before);
  const changed = [...cmapOf(after)].filter(([key, value]) => old.get(key) !== value);
  return REJECTIONS.flatMap(([message, keys]) => {
    const settings = changed.filter(([key]) => keys.test(key)).map(([key, value]) => `${key}: ${value}`);
    return settings.length === 0 ? [] : { message, settings };
  });
}

/** False when the log need not be read for this change. */
export const mayBeRejected = (before: string, after: string): boolean => listCandidates(before, after).length > 0;

/** Returns a sentence for each setting of the change that knet has rejected. `log`: the output of `corosyncLogScript`. */
export function findRejections(log: string, before: string, after: string): string[] {
  const output = log.split('\n').flatMap((line) => /\[TOTEM *\] (.*)/.exec(line)?.[1] ?? []);
  return listCandidates(before, after).flatMap(({ message, settings }) => {
    const found = output.find((text) => message.test(text));
    // Without the node, so that all nodes report the same sentence.
    const toolError = found?.replace(/ for node(id)? \d+,?/, ' for').trim();
    return toolError === undefined ? [] : `knet has rejected ${settings.join(', ')} (${toolError}).`;
  });
}
