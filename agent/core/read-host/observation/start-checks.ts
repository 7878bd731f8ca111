/**
 * Asks the agent of each Pacemaker resource whether it could start on this node (validate-all), or runs the configuration test of a
 * packaged service. Pure.
 *
 * OCF wants validate-all to change nothing, but the real agents do: pgsql appends to postgresql.conf, slapd changes the owner of a
 * directory, and "nginx -t" creates its logs. So everything runs in a sandbox, in which no file system of the node is writable.
 */
import { readScript } from '../../../os/read-script.ts';
import type { StartCheck, StartChecks } from '../../health/observation/node-needs.ts';
import { CONFIGURATION_FILE } from '../../pacemaker/read-cib.ts';
import { quote, withValues } from '../../shell-word.ts';
import { SECRET_LINES } from '../../tool-output/secret-lines.ts';
import { withoutSecrets } from '../../tool-output/secrets.ts';
import { ifExists } from '../../tool-output/sections.ts';
import { visibleText } from '../../visible-text.ts';
import { GET_ATTRIBUTE } from './resource-support.ts';

/** The agents of resource-agents whose validate-all tests files, programs and users. Most others need devices or daemons, or test nothing. */
const ASKED_AGENTS =
  'anything|apache|dhcpd|dovecot|mysql|named|nginx|pgsql|postfix|pound|proftpd|rsyncd|rsyslog|slapd|Squid|syslog-ng|tomcat|varnish|vsftpd';

/** The providers of packages. The agents of any other provider are the site's own, and are asked too. */
const PACKAGED = 'heartbeat|pacemaker|linbit|ringmaster|suse|redhat';

/**
 * Prints a kind, an id and a name. crm_resource evaluates no rule for its node, and trace_ra would print the passwords of a resource.
 * A clone already runs on the other nodes.
 */
// shellcheck skip: This is an awk program.
const LIST_CHECKS = String.raw`${GET_ATTRIBUTE}
/<(clone|master|bundle) / { isCloned = 1 }
/<\/(clone|master|bundle)>/ { isCloned = 0 }
/<(primitive|template) / {
  id = get("id")
  base[id] = get("template")
  agent[id] = get("class") " " get("provider") " " get("type")
  if (/<primitive / && !isCloned) ids[++count] = id
  if (/\/>/) id = ""
}
/<nvpair / { value[id, get("name")] = get("value") }
/<rule |name="trace_ra"/ { isSkipped[id] = 1 }
/<\/(primitive|template)>/ { id = "" }
function parameter(name) { return (id, name) in value ? value[id, name] : value[owner, name] }
END {
  for (at = 1; at <= count; at++) {
    id = ids[at]
    owner = base[id] == "" ? id : base[id]
    split(agent[owner], part, " ")
    if (part[3] == "Filesystem") print "mount", id, parameter("directory")
    if (isSkipped[id] || isSkipped[owner]) continue
    sub(/\.service$/, "", part[2])
    if (part[1] ~ /^(systemd|service|lsb)$/ && part[2] ~ /^(apache2|haproxy|httpd|named|nginx)$/) print "unit", id, part[2]
    if (part[1] != "ocf") continue
    if (part[2] !~ /^(${PACKAGED})$/) print "custom", id
    if (part[2] == "heartbeat" && part[3] ~ /^(${ASKED_AGENTS})$/) print "agent", id, part[3]
    if (part[2] == "heartbeat" && part[3] == "apache" && parameter("httpd") parameter("options") parameter("envfiles") == "")
      print "apache", id, parameter("configfile")
  }
}`;

const ENTER_SANDBOX = readScript('enter-sandbox.sh', import.meta.url);

/** su and the configuration tests need these capabilities. Without the others, nothing can mount, load a module or change the network. */
const CAPABILITIES =
  '-all,+chown,+dac_override,+dac_read_search,+fowner,+setuid,+setgid,+net_bind_service,+sys_resource,+audit_write';

/** No test starts after this time, because the other questions to the node wait meanwhile. */
const BUDGET_S = 6;
const TEST_S = 8;
export const START_CHECKS_S = BUDGET_S + TEST_S + 6;

/**
 * crm_resource passes the parameters in the environment. OCF_CHECK_LEVEL=10 asks about the node, and not only about the parameters.
 * Without a status URL, the agent of nginx rejects its own default before it tests anything. That of apache does not test the files.
 * A test of a service reads its default configuration, so it is skipped for a unit that the administrator has changed.
 */
const RUN_CHECKS = withValues(readScript('run-checks.sh', import.meta.url), {
  test_s: TEST_S,
  capabilities: CAPABILITIES,
  secret_lines: SECRET_LINES,
  budget_s: BUDGET_S,
});

/** It reads the CIB on the disk, so neither it nor an agent talks to Pacemaker. */
export const START_CHECKS_SHELL = `${ifExists(CONFIGURATION_FILE, `plan=$(awk ${quote(LIST_CHECKS)} "$file") || exit`)}
printf '%s' "$plan" | grep -qv '^mount ' || exit 0
printf '%s\\n' "$plan" | CIB_file=$file unshare --mount --propagation slave --ipc --pid --fork --kill-child --mount-proc sh -c ${quote(`${ENTER_SANDBOX}\n${RUN_CHECKS}`)}`;

/** crm_resource and haproxy describe themselves first. */
const IS_NOISE = /^$|^crm_resource: |^Operation |^\[NOTICE\]| INFO: /;
/** The most telling kind of line comes first. */
const CAUSES = [/ERROR: (.+)/, /^ocf-exit-reason:(.+)/, /(\[(?:emerg|ALERT)\].+)/];
/** The times and process IDs would make each answer look new. */
const VOLATILE = /\d{4}\/\d\d\/\d\d [\d:]+ | \d+#\d+:| +\(\d+\) :/g;
const OF_SANDBOX = /Read-only file system|No space left on device|Operation not permitted/;

function readFailure(output: readonly string[]): string {
  const lines = output.filter((line) => !IS_NOISE.test(line));
  const [toolError = lines.slice(0, 2).join(' ')] = CAUSES.flatMap((kind) =>
    lines.flatMap((line) => kind.exec(line)?.[1] ?? []),
  );
  return withoutSecrets(visibleText(toolError.replaceAll(VOLATILE, '').trim()));
}

/** The OCF codes of a failure. An agent without the action says 3, and crm_resource has higher codes for its own errors. */
const FAILED = [1, 2, 4, 5, 6];
const LATE = [124, 137];

/** Null where nothing was tested. */
export function readStartChecks(text: string): StartChecks | null {
  const checks = new Map<string, StartCheck>();
  for (const [, id = '', kind, code, command = '', said = ''] of text.matchAll(
    /^result (\S+) (\S+) (\d+) (.*)((?:\n>.*)*)/gm,
  )) {
    const state =
      code === '0' ? 'passed' : FAILED.includes(Number(code)) ? 'failed' : LATE.includes(Number(code)) ? 'late' : null;
    // A resource may have two tests.
    if (state === null || (checks.get(id)?.state ?? 'passed') !== 'passed') continue;
    const output = said.split('\n').map((line) => line.slice(1).trim());
    checks.set(id, {
      state,
      command,
      ...(kind === 'custom' && { isCustom: true }),
      ...(state === 'failed' && { said: readFailure(output) }),
      ...(OF_SANDBOX.test(said) && { isHindered: true }),
    });
  }
  return checks.size === 0 ? null : Object.fromEntries(checks);
}
