/** Reads and changes the guests of a cluster of Proxmox VE, through its own tools. */
import { z } from 'zod';
import { quote } from '../../../agent/shell-word.ts';
import type { GuestView } from '../api.ts';
import { sanitized } from '../agent/received.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { SshConnection } from '../ssh/connection.ts';
import { words } from '../../words/index.ts';

/** pvesh(1), GET /cluster/resources. */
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

const STATES: Readonly<Record<string, GuestView['state']>> = {
  ...{ running: 'running', stopped: 'off', paused: 'paused', suspended: 'paused', prelaunch: 'paused' },
};

/** Throws when it is not the list of guests. */
export function readResources(text: string): GuestView[] {
  const found = z.array(resource).parse(sanitized(JSON.parse(text)));
  return found.map((one): GuestView => {
    const state = STATES[one.status ?? ''] ?? 'unknown';
    const runs = state === 'running' || state === 'paused';
    return {
      ...{ vmid: one.vmid, kind: one.type === 'qemu' ? 'vm' : 'container', node: one.node, name: one.name ?? null },
      ...{ state, detail: null, cores: one.maxcpu ?? 1, memory: one.maxmem ?? 0 },
      cpu: runs ? Math.min(1, one.cpu ?? 0) : null,
      memoryUsed: runs ? (one.mem ?? null) : null,
      upMs: runs && one.uptime !== undefined ? one.uptime * 1000 : null,
      // The list of Proxmox VE does not have these fields.
      ...{ onBoot: false, startup: null, isProtected: false },
      ...{ lock: one.lock ?? null, isTemplate: Boolean(one.template) },
      ...(one.hastate !== undefined && { haState: one.hastate }),
    };
  });
}

const WITHIN = 'PATH=$PATH:/usr/sbin:/sbin LC_ALL=C timeout -k 2 20';

export async function guestsOnProxmox(fleet: Fleet, clusterId: string): Promise<GuestView[]> {
  const [first] = fleet.adoptedMembers(clusterId);
  if (first === undefined || first.ssh === null)
    throw new Error(words.noMemberReachable(fleet.cluster(clusterId).name));
  const command = `${WITHIN} pvesh get /cluster/resources --type vm --output-format json`;
  const { code, stderr, stdout } = await first.ssh.exec(command);
  if (code !== 0) throw new Error(words.guestsUnreadable(first.entry.name, lastLine(stderr)));
  return readResources(stdout).sort((a, b) => a.vmid - b.vmid);
}

export type ProxmoxOrder =
  | { readonly kind: 'start' | 'shut-down' | 'stop' }
  | { readonly kind: 'move'; readonly target: string };

/** qm(1) and pct(1). */
export function proxmoxCommand(
  { kind, state, vmid }: Pick<GuestView, 'kind' | 'state' | 'vmid'>,
  order: ProxmoxOrder,
): string {
  const tool = kind === 'vm' ? 'qm' : 'pct';
  if (order.kind !== 'move') return `${tool} ${order.kind === 'shut-down' ? 'shutdown' : order.kind} ${vmid}`;
  const running = kind === 'vm' ? ' --online --with-local-disks' : ' --restart';
  return `${tool} migrate ${vmid} ${quote(order.target)}${state === 'running' || state === 'paused' ? running : ''}`;
}

const KEPT_LINES = 40;

/** Runs a command of Proxmox VE to its end, and passes on what it prints. Rejects with its last line. */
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
  if (code !== 0) throw new Error(lastLine(text));
}

const linesOf = (text: string): string[] =>
  text
    .split(/[\r\n]+/)
    .filter((line) => line.trim() !== '')
    .slice(-KEPT_LINES);

const lastLine = (text: string): string => linesOf(text).at(-1) ?? words.failedSilently;
