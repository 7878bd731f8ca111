/** Reads whether a node has the units, the agents, the devices and the networks of Pacemaker's resources. It changes nothing. Pure. */
import { readScript } from '../../../os/read-script.ts';
import type { ConnectedSubnet } from '../../conf/floating-address.ts';
import type { InstalledAgent, NamedNeed, ResourceSupport } from '../../health/observation/node-needs.ts';
import { valueOf, type Observation } from '../../health/observation/observation.ts';
import { CONFIGURATION_FILE } from '../../pacemaker/read-cib.ts';
import { quote, withValues } from '../../shell-word.ts';
import { ifExists } from '../../tool-output/sections.ts';

/** Pacemaker writes one element on each line. */
// shellcheck skip: This is an awk program.
export const GET_ATTRIBUTE = String.raw`function get(name) {
  return match($0, " " name "=\"[^\"]*") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : ""
}`;

// shellcheck skip: This is an awk program.
const LIST_AGENTS = String.raw`${GET_ATTRIBUTE}
function say(agent) { if (!seen[agent]++) print agent }
/<(primitive|template) / && get("class") != "" {
  say(get("class") ":" (get("class") == "ocf" ? get("provider") ":" : "") get("type"))
}
/<(docker|podman) / { say("ocf:heartbeat:" substr($1, 2)) }`;

/** Prints the id of a resource, a kind and a name. A share on the network needs only its mount program, and tmpfs needs nothing. */
// shellcheck skip: This is an awk program.
const LIST_NAMED = String.raw`${GET_ATTRIBUTE}
function filesystem(device) {
  if (value["fstype"] ~ /^(nfs4?|cifs|glusterfs)$/) return "program /sbin/mount." value["fstype"]
  sub(/^(UUID=|(-U|--uuid)[ =]*)/, "/dev/disk/by-uuid/", device)
  sub(/^(LABEL=|(-L|--label)[ =]*)/, "/dev/disk/by-label/", device)
  return "device " (device ~ "^/dev/" ? device : "/dev")
}
/<(primitive|template|bundle) / { id = get("id"); type = get("type"); split("", value) }
/<nvpair / { value[get("name")] = get("value") }
/<(docker|podman) / { print id, substr($1, 2), get("image") }
/<\/primitive>/ {
  if (type == "Filesystem" && "device" in value) print id, filesystem(value["device"])
  if (type == "Filesystem" && "directory" in value) print id, "mount", value["directory"]
  if (type == "VirtualDomain" && "config" in value) print id, "definition", value["config"]
  if (type ~ /^(docker|podman)$/ && "image" in value) print id, type, value["image"]
}`;

/** Prints the files and bridges in the definition of a VM. A block device may appear only when another resource has activated it. */
// shellcheck skip: This is an awk program.
const LIST_SOURCES = String.raw`BEGIN { RS = "<" }
/^!--/ { isComment = 1 }
!isComment && /^source[ \t\n]/ && !/startupPolicy=.optional/ && match($0, /(file|bridge)=("[^"&]*"|\047[^\047&]*\047)/) {
  pair = substr($0, RSTART, RLENGTH - 1)
  sub(/=./, " ", pair)
  print pair
}
/-->/ { isComment = 0 }`;

/** The lists of images are read as files, because the programs are slow, and a call of docker starts its daemon. */
const TEST_NAMED = withValues(readScript('test-named.sh', import.meta.url), { list_sources: LIST_SOURCES });

/** Passes the output of "systemctl show" on, and adds the mandatory files that are missing. */
// shellcheck skip: This is a sed program.
const UNIT_FILES = String.raw`s/^EnvironmentFiles=\(\/[^*?]*\) (ignore_errors=no)$/file \1/p
s/^ExecStart={ path=\(\/[^;]*\) ; .* ignore_errors=no .*/file \1/p
s/^WorkingDirectory=\(\/.*\)$/file \1/p
s/^ExecStartPre=..*/Prepares=yes/
/^\(EnvironmentFiles\|ExecStart\|WorkingDirectory\|file\)/!p`;
const UNIT_PROPERTIES =
  'LoadState,ActiveState,UnitFileState,EnvironmentFiles,ExecStart,ExecStartPre,RootDirectory,RootImage,WorkingDirectory,StateDirectory,User,DynamicUser';

/** Its arguments are the units. The services that one requires get the same tests, but their own requirements do not. */
const TEST_UNITS = withValues(readScript('test-units.sh', import.meta.url), {
  unit_properties: UNIT_PROPERTIES,
  unit_files: UNIT_FILES,
});

/**
 * It reads the CIB on the disk, which costs Pacemaker nothing. The names of the units follow systemd_service_name in Pacemaker.
 * A fabric fence agent declares fabric_fencing to the library of fence-agents, or asks for unfencing in its metadata.
 */
export const RESOURCE_SUPPORT_SHELL = withValues(
  `${ifExists(CONFIGURATION_FILE, `agents=$(awk ${quote(LIST_AGENTS)} "$file") || exit`)}\n${readScript('resource-support.sh', import.meta.url)}`,
  { list_named: LIST_NAMED, test_named: TEST_NAMED, test_units: TEST_UNITS },
);

/** systemd loads each unit for the answer, so the interval in seconds grows with their number. */
export const resourceSupportInterval = ({ resourceSupport }: Observation): number =>
  Math.min(300, 30 + Object.keys(valueOf(resourceSupport)?.agents ?? {}).length * 2);

const UNIT_STATES: Readonly<Record<string, InstalledAgent['state']>> = {
  loaded: 'installed',
  'not-found': 'missing',
  masked: 'masked',
};

function isUsable(name: string, block: string): boolean {
  if (!/^LoadState=/m.test(block) || /^ActiveState=active$/m.test(block)) return true;
  const { missingFile, missingUser, state } = readUnit(name, '', block);
  return state === 'installed' && missingFile === undefined && missingUser === undefined;
}

function readUnit(name: string, link: string, block: string): InstalledAgent {
  const [load = '', boot = ''] = ['LoadState', 'UnitFileState'].map(
    (key) => new RegExp(`^${key}=(.*)$`, 'm').exec(block)?.[1],
  );
  const state = UNIT_STATES[load] ?? 'broken';
  if (state !== 'installed') return { state, name };
  // An earlier command or unit may create the file, above all in /run. A root directory gives its path another meaning.
  const missingFile = /^(Prepares|StateDirectory|Root(Directory|Image))=./m.test(block)
    ? undefined
    : /^Missing=(?!(?:\/var)?\/run\/)(.+)$/m.exec(block)?.[1];
  const user = /^DynamicUser=yes$/m.test(block) ? undefined : /^MissingUser=(.+)$/m.exec(block)?.[1];
  const [missingUnit] = [
    ...Map.groupBy(block.matchAll(/^requires (\S+) (.*)$/gm), ([, required = '']) => required),
  ].flatMap(([required, lines]) => (isUsable(required, lines.map(([, , line]) => line).join('\n')) ? [] : required));
  const unit = {
    state,
    name,
    ...(missingFile !== undefined && { missingFile }),
    ...(user !== undefined && { missingUser: user }),
    ...(missingUnit !== undefined && { missingUnit }),
    ...(/^ActiveState=active$/m.test(block) && { isActive: true as const }),
  };
  if (boot !== 'enabled') return unit;
  const isLinked = link !== '' && !/^(\/etc|\/run|(\/usr(\/local)?)?\/lib)\/systemd\/system\//.test(link);
  return { ...unit, startsAtBoot: true, ...(isLinked && { linkedFrom: link }) };
}

function readSubnet([destination = '', ...words]: readonly string[]): ConnectedSubnet | [] {
  const [address = '', prefix = address.includes(':') ? '128' : '32'] = destination.split('/');
  const device = words.includes('dev') ? words[words.indexOf('dev') + 1] : undefined;
  return device === undefined || !/^[\da-f.:]+$/.test(address) ? [] : { address, prefix: Number(prefix), device };
}

/** Throws when the answer is incomplete. */
export function readResourceSupport(text: string): ResourceSupport {
  const [head = '', shown] = text.split(/^units$/m);
  if (shown === undefined) throw new Error('the answer is incomplete');
  const lines = head.split('\n').map((line) => line.trim().split(/\s+/));
  const rowsOf = (word: string): string[][] => lines.flatMap(([first, ...rest]) => (first === word ? [rest] : []));
  const agents = new Map<string, InstalledAgent>(
    rowsOf('script').map(([agent = '', name = '', state, boot]) => [
      agent,
      state === 'installed' ? { state, name, ...(boot && { startsAtBoot: true }) } : { state: 'missing', name },
    ]),
  );
  // systemctl answers in the order of its arguments, and ends at the first one that it rejects.
  const blocks = shown.split(/\n\n+/).filter((block) => /^LoadState=/m.test(block));
  for (const [index, [agent = '', name = '', ...link]] of rowsOf('unit').entries()) {
    const block = blocks[index];
    const unit = block === undefined ? undefined : readUnit(name, link.join(' '), block);
    // The class "service" takes an init script or a unit.
    const hasScript = agents.get(agent)?.state === 'installed';
    if (unit !== undefined && !(hasScript && unit.state === 'missing')) agents.set(agent, unit);
    else if (!hasScript) agents.delete(agent);
  }
  const interfaces = rowsOf('interface').flat();
  const fabricAgents = rowsOf('fabric').flat();
  const mounts = [...head.matchAll(/^mount (.+?)\/*$/gm)].map(([, folder]) => `${folder}/`);
  const sources = Map.groupBy(head.matchAll(/^source (\S+) (file|bridge) (present|missing) (.+)$/gm), ([, id]) => id);
  const named = [
    ...head.matchAll(/^named (\S+) (device|program|definition|image) (present|missing|unread) (.+)$/gm),
  ].map(([, id = '', kind, state, name]) => {
    const own = sources.get(id)?.map(([, , part, found, source = '']) => ({
      kind: part,
      state: found,
      name: source,
      ...(mounts.some((folder) => source.startsWith(folder)) && { isOnMount: true }),
    }));
    return [id, { kind, state, name, ...(own && { sources: own }) } as NamedNeed] as const;
  });
  return {
    agents: Object.fromEntries(agents),
    ...(fabricAgents.length > 0 && { fabricAgents }),
    ...(named.length > 0 && { named: Object.fromEntries(named) }),
    ...(interfaces.length > 0 && { network: { interfaces, subnets: rowsOf('route').flatMap(readSubnet) } }),
  };
}
