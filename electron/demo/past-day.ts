/**
 * The day before the demo begins. The machines really boot and lose power in it, and only the quiet hours are left out. The guests and
 * their backups follow when the demo is already in use, by an administrator's calls to processes whose date is set back.
 */
import { createBirpc, type BirpcReturn } from 'birpc';
import { AGENT_PROGRAM } from '../../agent/os/engine-preference.ts';
import { jsonLines } from '../../agent/os/json-lines.ts';
import type { FileSystemControl, MembershipControl } from '../../agent/core/pmxcfs/control.ts';
import type { AgentApi } from '../../agent/rpc/api.ts';
import type { Clock } from '../simulator/clock.ts';
import { pathOf, type Machine } from '../simulator/machine/machine.ts';
import { FILE_SERVER, GUEST_NETWORK } from './plan.ts';

const SECOND = 1_000;
const MINUTE = 60_000;
const HOUR = 3_600_000;
/** A step that takes longer by the machines' clock has failed. */
const STEP_MS = 2 * MINUTE;

export const IMAGE = 'import/simulated-linux.qcow2';
const BACKUP_AT = { hour: 2, minute: 30 };

const GUESTS = [
  { vmid: 100, node: 'demo1', name: 'web', storage: 'nas', size: 2, cores: 2, memory: 2048, startup: 'order=2' },
  { vmid: 101, node: 'demo3', name: 'database', storage: 'nas', size: 16, cores: 4, memory: 4096, startup: 'order=1' },
  { vmid: 102, node: 'demo2', name: 'mail', storage: 'local', size: 2, cores: 2, memory: 2048, startup: 'order=2' },
  { vmid: 103, node: 'demo1', name: 'sandbox', storage: 'local', size: 4, cores: 1, memory: 1024, startup: null },
];

const BACKED_UP = [100, 102];

const DATACENTER = `migration: network=${GUEST_NETWORK}.0/24\n`;
const JOBS = `vzdump: nightly
\tschedule 0${BACKUP_AT.hour}:${BACKUP_AT.minute}
\tstorage nas
\tvmid ${BACKED_UP.join()}
\tprune-backups keep-last=3
`;

interface Stage {
  readonly clock: Clock;
  /** The members of the cluster, which are off, and its corosync.conf. */
  readonly members: readonly Machine[];
  readonly conf: string;
}

function findTimes(): { readonly bootMs: number; readonly backupMs: number; readonly outageMs: number } {
  const nowMs = Date.now();
  const night = new Date(nowMs);
  night.setHours(BACKUP_AT.hour, BACKUP_AT.minute, 0, 0);
  if (night.getTime() > nowMs - 10 * MINUTE) night.setDate(night.getDate() - 1);
  const backupMs = night.getTime();
  // The two scenes stay apart, so that the backup is not taken for the cause of the outage.
  const outageMs = nowMs - (Math.abs(nowMs - 3 * HOUR - backupMs) < HOUR / 2 ? 2 : 3) * HOUR;
  return { bootMs: Math.min(nowMs - 20 * HOUR, backupMs - HOUR), backupMs, outageMs };
}

export function playPastDay(stage: Stage): Promise<void> {
  const { bootMs, outageMs } = findTimes();
  return stage.clock.play(bootMs, async (skipTo) => {
    const day = new Day(stage);
    await day.form();
    skipTo(outageMs);
    await day.losePower(() => skipTo(Date.now() + 4 * MINUTE));
  });
}

/** Resolves to the time of the backups. */
export async function addGuests(stage: Stage): Promise<number> {
  const { backupMs, bootMs } = findTimes();
  const playAt = async (atMs: number, scene: (day: Day) => Promise<void>): Promise<void> => {
    const day = new Day(stage, Date.now() - atMs);
    await scene(day).finally(() => day.close());
  };
  await playAt(bootMs + 10 * MINUTE, (day) => day.setUp());
  await playAt(backupMs, (day) => day.backUp());
  return backupMs;
}

class Day {
  readonly #stage: Stage;
  readonly #agoMs: number;
  readonly #agents = new Map<string, { readonly calls: BirpcReturn<AgentApi, object>; close(): void }>();

  /** `agoMs`: the date of the processes that this day starts is set back by this time. */
  constructor(stage: Stage, agoMs = 0) {
    this.#stage = stage;
    this.#agoMs = agoMs;
  }

  async form(): Promise<void> {
    const { conf, members } = this.#stage;
    for (const machine of members) machine.boot();
    await this.#until('the cluster has formed', () => publishConf(this.#machine('demo1'), conf));
    await this.#until('all nodes are in sync', async () =>
      members.every(({ disk }) => disk.files.existsSync('/etc/pve/corosync.conf')),
    );
  }

  async setUp(): Promise<void> {
    const first = this.#agent('demo1');
    const content = 'images,rootdir,vztmpl,backup,import';
    const options = { server: FILE_SERVER.addresses.join(), export: '/export/guests', content };
    await first.changeStorage('nas', { kind: 'add', type: 'nfs', id: 'nas', options }, 'root@demo1');
    await first.writeFile('datacenter.cfg', btoa(DATACENTER), null);
    for (const { cores, memory, name, node, size, startup, storage, vmid } of GUESTS) {
      const guest = {
        name,
        cores: String(cores),
        memory: String(memory),
        ostype: 'l26',
        scsi0: `${storage}:${size},import-from=nas:${IMAGE}`,
        ide2: `${storage}:cloudinit`,
        net0: 'virtio,bridge=vmbr0',
        ipconfig0: `ip=${GUEST_NETWORK}.${vmid}/24,gw=${GUEST_NETWORK}.1`,
        ...(startup !== null && { onboot: '1', startup }),
      };
      const request = { kind: 'vm', vmid, options: guest, start: startup !== null } as const;
      await this.#agent(node).changeGuest(name, { kind: 'create', guest: request });
    }
    await first.writeFile('jobs.cfg', btoa(JOBS), null);
  }

  async backUp(): Promise<void> {
    const backup = { mode: 'snapshot', to: 'nas', compress: 'none', prune: null } as const;
    await Promise.all(
      GUESTS.filter(({ vmid }) => BACKED_UP.includes(vmid)).map(({ name, node, vmid }) =>
        this.#agent(node).changeGuest(name, { kind: 'back-up', vmid, backup }),
      ),
    );
  }

  async losePower(waitForRepair: () => void): Promise<void> {
    const hasAbsentNode = async (): Promise<boolean | undefined> => {
      const engine = await askPmxcfs(this.#machine('demo1'), (pmxcfs) => pmxcfs.membership());
      return engine?.members.some(({ state }) => state === 'absent');
    };
    this.#machine('demo3').powerOff();
    await this.#until('demo3 is offline', async () => (await hasAbsentNode()) === true, SECOND);
    await this.#stage.clock.sleep(SECOND / 2);
    waitForRepair();
    this.#machine('demo3').boot();
    await this.#until('demo3 is online', async () => (await hasAbsentNode()) === false);
    await this.#stage.clock.sleep(SECOND / 2);
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.close();
    this.#agents.clear();
  }

  #machine(name: string): Machine {
    const machine = this.#stage.members.find(({ hostname }) => hostname === name);
    if (machine === undefined) throw new Error(`there is no ${name}`);
    return machine;
  }

  /** The calls that the app makes too. */
  #agent(name: string): BirpcReturn<AgentApi, object> {
    const known = this.#agents.get(name);
    if (known !== undefined) return known.calls;
    const process = this.#machine(name).start([AGENT_PROGRAM, 'rpc'], { agoMs: this.#agoMs });
    if (process === null) throw new Error(`${name} is off`);
    process.stderr.resume();
    const channel = jsonLines(process.stdout, process.stdin, () => rpc.$close());
    const rpc = createBirpc<AgentApi, object>({ step: () => undefined }, { ...channel, timeout: -1 });
    this.#agents.set(name, { calls: rpc, close: () => process.stdin.end() });
    return this.#agent(name);
  }

  async #until(what: string, look: () => Promise<boolean>, everyMs = 100): Promise<void> {
    const { clock } = this.#stage;
    for (const endMs = clock.now() + STEP_MS; !(await look()); await clock.sleep(everyMs))
      if (clock.now() > endMs) throw new Error(`timed out waiting until ${what}`);
  }
}

/** Puts corosync.conf into the tree, as `pvecm create` does. False while the tree is not writable. */
async function publishConf(machine: Machine, conf: string): Promise<boolean> {
  const path = 'corosync.conf';
  const file = { path, contents: btoa(conf) };
  return (await askPmxcfs(machine, (pmxcfs) => pmxcfs.changeIf([{ path, contents: null }], file))) !== null;
}

type Pmxcfs = FileSystemControl & MembershipControl;

/** Calls pmxcfs on its socket, which costs far less than a session of the agent. Null when it does not listen yet, or refuses. */
async function askPmxcfs<T>(
  machine: Machine,
  ask: (pmxcfs: BirpcReturn<Pmxcfs, object>) => Promise<T>,
): Promise<T | null> {
  const socket = machine.connect(pathOf('fileSystemSocket'));
  if (socket === null) return null;
  const pmxcfs = createBirpc<Pmxcfs, object>(
    {},
    jsonLines(socket, socket, () => pmxcfs.$close()),
  );
  try {
    return await ask(pmxcfs);
  } catch {
    return null;
  } finally {
    socket.destroy();
  }
}
