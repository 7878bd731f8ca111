/** Reads and changes the guests of a cluster of Proxmox VE, through its own tools. */
import * as z from 'zod';
import type { GuestConf } from '../../../../agent/core/guests/conf/guest-conf.ts';
import { readProperties } from '../../../../agent/core/guests/conf/properties.ts';
import { confOf } from '../../../../agent/core/guests/storages/proxmox-volumes.ts';
import { readArpTable } from '../../../../agent/core/guests/details/addresses.ts';
import { listedAddress } from '../../../../agent/core/guests/details/describe-guest.ts';
import { quote, quoteAll } from '../../../../agent/core/shell-word.ts';
import { AGENT_FAILED_SILENTLY } from '../../agent/client.ts';
import { sanitized } from '../../agent/received.ts';
import type { GuestView } from '../../api.ts';
import { askMembers, type Member } from '../../read-host/ask-members.ts';
import type { SshConnection } from '../../ssh/connection.ts';

/** GET /cluster/resources: extract_vm_stats in PVE/API2Tools.pm of pve-manager. */
const resource = z.looseObject({
  vmid: z.number(),
  type: z.enum(['qemu', 'lxc']),
  node: z.string(),
  name: z.string().optional(),
  status: z.string().optional(),
  cpu: z.number().optional(),
  maxcpu: z.number().optional(),
  mem: z.number().optional(),
  maxmem: z.number().optional(),
  uptime: z.number().optional(),
  template: z.union([z.number(), z.boolean()]).optional(),
  lock: z.string().optional(),
  hastate: z.string().optional(),
});

/** pvestatd reports QEMU's own state where it has one: RunState in qapi/run-state.json of QEMU. */
const STATES = new Map<string, GuestView['state']>([
  ['stopped', 'off'],
  ...['running', 'finish-migrate', 'save-vm'].map((status) => [status, 'running'] as const),
  ...['paused', 'suspended', 'prelaunch', 'inmigrate', 'postmigrate', 'restore-vm', 'shutdown', 'debug'].map(
    (status) => [status, 'paused'] as const,
  ),
]);

/** QEMU still runs in these states, and holds the guest's memory. */
const FAULTS = new Map([
  ['io-error', 'I/O error: its storage is full or is not responding.'],
  ['internal-error', 'QEMU has halted the guest after an internal error (internal-error).'],
  ['guest-panicked', 'QEMU has halted the guest after a kernel panic (guest-panicked).'],
  ['watchdog', 'QEMU has halted the guest after a watchdog timeout (watchdog).'],
]);

function stateOf(
  { node, status = 'unknown' }: z.infer<typeof resource>,
  silent: ReadonlySet<string>,
): Pick<GuestView, 'detail' | 'state'> {
  // The list repeats the last report of a node for some minutes.
  if (silent.has(node))
    return {
      state: 'unknown',
      detail: `${node} is not responding.${status === 'unknown' ? '' : ` Last known: ${status}.`}`,
    };
  const fault = FAULTS.get(status);
  if (fault !== undefined) return { state: 'paused', detail: fault };
  const state = STATES.get(status);
  return state === undefined
    ? {
        state: 'unknown',
        detail:
          status === 'unknown'
            ? `${node} does not report the guest's status: check pvestatd there.`
            : `${node} reports "${status}".`,
      }
    : { state, detail: null };
}

/** `silent`: the nodes that do not answer. Throws when it is not the list of guests. */
export function readResources(text: string, silent: ReadonlySet<string>): GuestView[] {
  const found = z.array(resource).parse(sanitized(JSON.parse(text)));
  return found.map((one): GuestView => {
    const { detail, state } = stateOf(one, silent);
    const runs = state === 'running' || state === 'paused';
    return {
      vmid: one.vmid,
      kind: one.type === 'qemu' ? 'vm' : 'container',
      node: one.node,
      // Proxmox VE reports this text for a VM without a name.
      name: one.name === `VM ${one.vmid}` ? null : (one.name ?? null),
      state,
      detail,
      cores: one.maxcpu ?? 1,
      memory: one.maxmem ?? 0,
      cpu: runs ? Math.min(1, one.cpu ?? 0) : null,
      memoryUsed: runs ? (one.mem ?? null) : null,
      upMs: runs && one.uptime !== undefined ? one.uptime * 1000 : null,
      // The list of Proxmox VE does not have these fields.
      onBoot: false,
      startup: null,
      isProtected: false,
      lock: one.lock ?? null,
      isTemplate: Boolean(one.template),
      ...(one.hastate !== undefined && { haState: one.hastate }),
    };
  });
}

export const LIST_GUESTS = 'limited 20 pvesh get /cluster/resources --type vm --output-format json';

/** Prints a form feed and a path before the cards and drives of each guest, without its snapshots, and then the ARP table. */
// shellcheck allow SC2046: The names of nodes and the numbers of guests have no spaces.
export const LIST_CARDS = `cd /etc/pve && limited 5 awk 'FNR == 1 { printf "\\f%s\\n", FILENAME; own = 1 } /^\\[/ { own = 0 }
  own && /^(net|ipconfig|ide|sata|scsi)[0-9]+:/' $(limited 5 find nodes -maxdepth 3 -name '[0-9]*.conf') /dev/null 2>/dev/null
printf '\\farp\\n'; cat /proc/net/arp; exit 0`;

/** The list of Proxmox VE has no addresses, and asking each guest would take a second. `printed`: by `LIST_CARDS`. */
export function withAddresses(guests: readonly GuestView[], printed: string): GuestView[] {
  const files = filesIn(printed);
  const neighbours = readArpTable(files.get('arp') ?? '');
  return guests.map((guest) => {
    const facts = { kind: guest.kind, reported: [], neighbours: guest.state === 'off' ? [] : neighbours };
    return { ...guest, address: listedAddress(facts, files.get(confOf(guest)) ?? '') };
  });
}

/** Splits an answer in which a form feed and a name stand before each part. */
export const filesIn = (printed: string): ReadonlyMap<string, string> =>
  new Map(
    printed.split('\f').map((part): [string, string] => {
      const end = part.indexOf('\n');
      return [part.slice(0, end), part.slice(end + 1)];
    }),
  );

export type ProxmoxRequest =
  | { readonly kind: 'start' | 'shut-down' | 'stop' | 'reboot' | 'resume' }
  | { readonly kind: 'move'; readonly target: string };

/** qm(1) and pct(1). */
export function proxmoxCommand(
  { kind, state, vmid }: Pick<GuestView, 'kind' | 'state' | 'vmid'>,
  request: ProxmoxRequest,
): string {
  const tool = kind === 'vm' ? 'qm' : 'pct';
  if (request.kind !== 'move') return `${tool} ${request.kind === 'shut-down' ? 'shutdown' : request.kind} ${vmid}`;
  const running = kind === 'vm' ? ' --online --with-local-disks' : ' --restart';
  return `${tool} migrate ${vmid} ${quote(request.target)}${state === 'running' || state === 'paused' ? running : ''}`;
}

/** The time that the guest's file grants it for a shutdown; null without one. */
export const shutdownSeconds = ({ options }: GuestConf): number | null =>
  Number(readProperties(options.get('startup') ?? '', 'order').get('down')) || null;

/**
 * The option with which a running machine keeps its connections through the firewall, or ''. Version 9's own dialog sets it when both
 * nodes have the helper (src/PVE/API2/NodeCapabilities/Qemu/Migration.pm). Older versions know neither the question nor the option.
 */
export async function conntrackOption(
  members: readonly Member[],
  guest: GuestView,
  request: ProxmoxRequest,
): Promise<string> {
  if (guest.kind !== 'vm' || request.kind !== 'move' || guest.state === 'off') return '';
  const script = `for node in ${quoteAll([guest.node, request.target])}; do
  limited 20 pvesh get "/nodes/$node/capabilities/qemu/migration" --output-format json 2>/dev/null |
    grep -Eq '"has-dbus-vmstate" *: *"?(1|true)' || exit 0
done
echo both`;
  const own = members.filter(({ name }) => name === guest.node);
  return (await askMembers(own, script, (printed) => printed.trim())) === 'both' ? ' --with-conntrack-state 1' : '';
}

const MAX_LINES = 40;

/** Runs a command of Proxmox VE to its end, and passes on what it prints. Rejects with the reason that it gives. */
export async function runOnProxmox(
  ssh: SshConnection,
  command: string,
  onOutput: (lines: readonly string[]) => void,
): Promise<void> {
  const running = await ssh.open(`PATH=$PATH:/usr/sbin:/sbin LC_ALL=C ${command} 2>&1 </dev/null`);
  running.stderr.resume();
  running.stdin.end();
  let text = '';
  running.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    text = `${text}${chunk}`.slice(-20_000);
    onOutput(linesOf(text));
  });
  const code = await running.closed;
  if (code !== 0) throw new Error(reasonIn(text));
}

const linesOf = (text: string): string[] =>
  text
    .split(/[\r\n]+/)
    .filter((line) => line.trim() !== '')
    .slice(-MAX_LINES);

/** These messages only say that another program has failed. That program has printed its reason above. */
const OF_ANOTHER_PROGRAM =
  /failed:? (?:with )?exit code \d+$|QEMU exited with code \d+$|^startup for container '\d+' failed$/;
const MAX_REASONS = 4;

/** A failed migration ends with "migration aborted" or "migration problems". Its reasons are lines above (PVE/AbstractMigrate.pm). */
export function reasonIn(printed: string): string {
  const lines = linesOf(printed).map((line) => line.trim());
  const last = lines.at(-1) ?? AGENT_FAILED_SILENTLY;
  if (OF_ANOTHER_PROGRAM.test(last)) return lines.slice(-MAX_REASONS).join('; ');
  if (!/\bmigration (aborted|problems)$/.test(last)) return last;
  const log = [...printed.matchAll(/^[\d-]+ [\d:]+ (.+)$/gm)].map(([, line = '']) => line.trim());
  const logged = log.flatMap((line, index) => {
    if (line.startsWith("can't migrate ")) return line;
    if (!line.startsWith('ERROR: ')) return [];
    const toolError = line.replace(/^ERROR: (migration (aborted|finished with problems) \(duration [\d:]+\):? ?)?/, '');
    const output = OF_ANOTHER_PROGRAM.test(toolError) ? outputBefore(log.slice(0, index)) : [];
    return output.length > 0 ? output : toolError;
  });
  const reasons = [...new Set(logged.filter((reason) => reason !== ''))].slice(0, MAX_REASONS);
  return reasons.length === 0 ? last : `${last}: ${reasons.join('; ')}`;
}

/** The log has a command behind "# ", and then its output. The target's lines of a machine's start begin with "[NODE]". */
function outputBefore(log: readonly string[]): string[] {
  const ofTarget = log.filter((line) => /^\[[\w.-]+\] /.test(line));
  const command = log.findLastIndex((line) => line.startsWith('# '));
  const output = ofTarget.length > 0 || command === -1 ? ofTarget : log.slice(command + 1);
  return output.filter((line) => !line.startsWith('ERROR: ')).slice(-MAX_REASONS);
}
