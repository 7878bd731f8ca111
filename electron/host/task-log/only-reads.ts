/**
 * Recognizes the logged commands that change nothing on the cluster: checks, waits, and the notes that a rollback timer keeps in its
 * own directory. It reads only the text, so it works on the entries of every release. In doubt a command counts as a change. Pure.
 */
import { TRIAL_DIRECTORY } from '../node-scripts/scripts.ts';

const READERS = [
  /^(?::|true|false|exit|return|break|continue|echo|printf|read|sleep|test|\[|set -[\w-]+|shift|export|umask|cd|command -v|wait)(?: |$)/,
  /^(?:cat|grep|head|tail|cut|tr|wc|ls|stat|cmp|diff|sha256sum|base64|uname|id|pidof|pgrep|readlink|getent|ping|ss|df|findmnt|mountpoint|dpkg-query|rpm -q\w*)(?: |$)/,
  /^(?:sed(?!.* -\w*i)|sort(?!.* -\w*o)|awk|find(?!.* -(?:delete|exec))|journalctl(?!.* --(?:vacuum|rotate)))(?: |$)/,
  /^(?:hostname(?: -[fsiI])?|date(?: -u)?(?: \+\S*)?|ip (?:-\S+ )*(?:addr|address|link|route)(?: (?:show|get)\b.*)?)$/,
  /^systemctl (?:--?\S+ )*(?:is-active|is-enabled|is-failed|show|status|cat)(?: |$)/,
  /^corosync-(?:quorumtool(?: -[silp])*|cfgtool -[sn]|cpgtool|qdevice-tool -s\w*(?: -v)?|qnetd-tool -[ls]\w*(?: -v)?|cmapctl(?! .*-[sdDpC]\b| -[sdDpC]\b).*)$/,
  /^(?:crm_mon|crm_verify|cibadmin (?:--query|-Q)|crm_attribute .*--query|crm_resource --(?:list|locate|why)\S*|crm_node (?:-[lnpq]|--(?:list|name|partition|quorum|cluster-id)))(?: |$)/,
  /^(?:pcs (?:\w+ )?status|pcs --version|pvecm (?:status|nodes|apiver)|ha-manager (?:status|config)|pvesh get|pveversion|(?:qm|pct) (?:list|status|config))(?: |$)/,
  // Functions of the libraries in node-scripts.
  /^(?:now|digest|durable|ring|ring_lacks|has_\w+|is_\w+|running_stack|check_file|cmap_value|runs_version|pacemaker_nodes|sbd_start_delay|state_of|wait_until_disarmed|wait_for_token|rollback_timer_runs|leave_no_trace|list_authorized_keys|read_public_key|try_login)(?: |$)/,
];

const isOfTimer = (path: string): boolean => path.startsWith(`${TRIAL_DIRECTORY}/`) && !/\/revert\b|\.\./.test(path);

function onlyReads(command: string): boolean {
  const [program, ...paths] = command.split(' ');
  if (program === 'touch' || program === 'mv') return paths.every(isOfTimer);
  return command === '' || READERS.some((reader) => reader.test(command));
}

/** Keywords, assignments and time limits before the name of a program. */
const PREFIX =
  /^(?:(?:if|then|elif|else|fi|while|until|do|done|esac|!|for \w+(?: in.*)?|case .*|\w+=\S*|limited \S+|timeout (?:-k \d+ )?\d+)(?: |$))*/;

export function changesNothing(script: string): boolean {
  const hasTrial = script.includes(`trial=${TRIAL_DIRECTORY}\n`);
  const code = (hasTrial ? script.replaceAll('$trial/', `${TRIAL_DIRECTORY}/`) : script)
    .replace(/^\s*(?:#.*|\. (?:[\w-]+\.sh|"\$dir\/settings"))$/gm, '')
    .replace(/\$\(\((?:[^()]|\$\(now\))*\)\)/g, '0')
    .replace(/\$\{[^}`(]*\}/g, '$x')
    // Only the substitutions in a quoted text can run something.
    .replace(/'[^']*'|"((?:[^"\\]|\\.)*)"/g, (_, inner: string = '') =>
      inner.startsWith(TRIAL_DIRECTORY) || /\$\(|`/.test(inner) ? inner : 'x',
    );
  const targets = [...code.matchAll(/>>?\s*([^\s;|)]+)/g)].map(([, target = '']) => target);
  if (!targets.every((target) => /^(?:\/dev\/null|&\d)$/.test(target) || isOfTimer(target))) return false;
  // The text after a substitution continues the arguments of the command around it.
  const commands: string[] = [];
  let rest = code.replace(/\d?[<>]>?\s*[^\s;|)]+/g, '');
  for (let found; (found = /\$\(([^()]*)\)/.exec(rest)) !== null;) {
    commands.push(found[1] ?? '');
    rest = rest.replace(found[0], 'x');
  }
  // The commands in the body of a function are checked where it is defined.
  const functions = new Set(code.match(/^\w+(?=\(\) \{$)/gm));
  return [...commands, rest]
    .flatMap((list) => list.split(/[\n;|&(){}`]/))
    .map((command) => command.trim().replace(/\s+/g, ' ').replace(PREFIX, ''))
    .every((command) => functions.has(command) || onlyReads(command));
}
