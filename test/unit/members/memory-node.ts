/** A node in memory for the tests of procedures. Files, services, engine, tree and clock are simulated. */
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import type { ServiceName } from '../../../agent/os/supervisor-control.ts';
import type { Node } from '../../../agent/node/node.ts';
import type { JoinAnswer } from '../../../agent/node/peers/join-calls.ts';
import type { Watcher } from '../../../agent/core/procedure.ts';
import { noteJoin, rollBackJoin, type JoinDisk, type JoinNote } from '../../../agent/node/join-note.ts';
import { isOpen, readRollout, RECORD_FILE } from '../../../agent/core/rollout/record.ts';
import type { EngineStatus, MemberStatus } from '../../../agent/core/engine/engine.ts';
import type { FileSystemStatus } from '../../../agent/core/pmxcfs/control.ts';
import type { Step } from '../../../agent/rpc/api.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

export interface MemoryNode {
  /** Its name never changes, so a test may spread it. */
  readonly ports: Readonly<Node>;
  conf: string | null;
  authkey: string | null;
  /** Files of the tree by path; null while there is no database. */
  tree: Map<string, string> | null;
  readonly setAside: Map<string, Map<string, string> | null>;
  choice: EngineKind;
  readonly running: {
    engine: boolean;
    pmxcfs: boolean;
    qdevice?: boolean;
    witness?: boolean;
    guests?: boolean;
    metrics?: boolean;
    pacemaker?: boolean;
  };
  /** False: the engine does not load a new corosync.conf from the tree. */
  takesReloads: boolean;
  /** The config_version that the engine runs. */
  runningVersion: number;
  /** Ids of the other nodes in the ring. */
  others: number[];
  expected: number | null;
  /** Calls that fail, by name: `start engine`, `write corosync.conf.new`. */
  readonly failing: Set<string>;
  readonly calls: string[];
  readonly events: string[];
  /** Version of the installed Corosync; null without one. */
  corosync: string | null;
  /** The corosync.conf that the package installs. */
  example: string | null;
  /** Results of the next runs of apt-get. Without one, a run succeeds and prints nothing. */
  readonly printed: { code: number; output: string }[];
  addresses: Record<string, string[]>;
  owns: string[];
  /** The members' answers to the calls of its join. */
  answers: () => readonly JoinAnswer[];
}

export function memoryNode(hostname: string): MemoryNode {
  let now = 1_000_000;
  /** pmxcfs reads corosync.conf when it starts: with one it serves the cluster's tree. */
  let clustered = false;
  const call = (name: string): void => {
    node.calls.push(name);
    if (node.failing.has(name)) throw new Error(`${name} failed`);
  };
  const inTree = (): Map<string, string> => {
    if (!node.running.pmxcfs || node.tree === null) throw new Error('pmxcfs is not running on this node');
    return node.tree;
  };
  const writable = (): void => {
    if (clustered && status()?.quorum.quorate !== true) throw new Error('EACCES: no quorum');
  };

  // Procedures poll the status: the file is parsed once per text.
  let parsed = { text: '', conf: modelOf('') };
  function status(): EngineStatus | null {
    if (node.conf === null) return null;
    if (parsed.text !== node.conf) parsed = { text: node.conf, conf: modelOf(node.conf) };
    const { conf } = parsed;
    const inRing = (id: number | null, name: string | null): boolean =>
      node.running.engine && (name === hostname || node.others.includes(id ?? 0));
    const members = conf.nodelist.map((entry): MemberStatus => ({
      nodeId: nodeId(entry.nodeId ?? 1),
      name: entry.name,
      votes: entry.votes,
      addresses: entry.addresses,
      state: inRing(entry.nodeId, entry.name) ? 'member' : 'absent',
      local: entry.name === hostname,
    }));
    const sum = (list: readonly MemberStatus[]): number => list.reduce((total, { votes }) => total + votes, 0);
    const expectedVotes = node.expected ?? sum(members);
    const totalVotes = sum(members.filter((member) => member.state === 'member'));
    const quorum = Math.floor(expectedVotes / 2) + 1;
    return {
      engine: node.choice,
      state: node.running.engine ? { kind: 'operational' } : { kind: 'down', reason: 'not started' },
      clusterName: conf.totem.clusterName ?? '',
      configVersion: node.runningVersion,
      transport: conf.totem.transport ?? '',
      localNode: members.find((member) => member.local)?.nodeId ?? nodeId(1),
      ringId: node.running.engine ? { representative: nodeId(1), sequence: 4 } : null,
      members,
      links: [],
      quorum: {
        quorate: node.running.engine && totalVotes >= quorum,
        expectedVotes,
        highestExpected: expectedVotes,
        totalVotes,
        quorum,
        flags: [],
      },
    };
  }

  function treeStatus(): FileSystemStatus | null {
    if (!node.running.pmxcfs) return null;
    const good = !clustered || status()?.quorum.quorate === true;
    return {
      mode: clustered ? 'cluster' : 'local',
      pid: 1,
      mount: { kind: 'none', reason: 'a test' },
      writability: good ? { kind: 'writable' } : { kind: 'read-only', reason: 'no quorum' },
      synced: good,
      version: { epoch: 1, index: 1 },
      entries: node.tree?.size ?? 0,
      bytes: 0,
      limits: { entries: 1, bytes: 1 },
    };
  }

  /** Installs and loads a new corosync.conf of the tree, as pmxcfs does. */
  const push = (): void => {
    const text = node.tree?.get('corosync.conf');
    if (node.conf === null || text === undefined || !node.takesReloads) return;
    node.conf = text;
    node.runningVersion = modelOf(text).totem.configVersion ?? 0;
    node.expected = null;
  };

  /**
   * Acts for the followers of the nodes: each runs the file of a join until it is rolled back, and any other file for good.
   */
  const follow = (): void => {
    const rollout = readRollout(node.tree?.get(RECORD_FILE) ?? '');
    if (!isOpen(rollout) || rollout.change.kind !== 'conf') return;
    const { after, before } = rollout.change;
    const { undo } = rollout;
    node.tree?.set('corosync.conf', undo === null ? after : before);
    if (undo !== null) {
      const outcome = { kind: 'reverted', atMs: now, ...undo } as const;
      node.tree?.set(RECORD_FILE, JSON.stringify({ ...rollout, outcome }));
    } else if (rollout.stages.at(-1)?.name === 'load') {
      const outcome = { kind: 'confirmed', atMs: now, by: hostname, reason: 'every node has it' } as const;
      node.tree?.set(RECORD_FILE, JSON.stringify({ ...rollout, outcome }));
    }
    push();
  };

  const begin = (name: ServiceName): void => {
    node.running[name] = name === 'pmxcfs' || node.conf !== null;
    if (name === 'engine') node.runningVersion = node.conf === null ? 0 : (modelOf(node.conf).totem.configVersion ?? 0);
    else if (name === 'pmxcfs') clustered = node.conf !== null;
    if (name === 'pmxcfs') node.tree ??= new Map();
  };

  let joining: JoinNote | null = null;
  const joinDisk: JoinDisk = {
    read: () => joining,
    write: (note) => void (joining = note),
    forget: () => void (joining = null),
  };

  const node: MemoryNode = {
    conf: null,
    authkey: null,
    tree: new Map(),
    setAside: new Map(),
    choice: 'totem',
    running: { engine: false, pmxcfs: true },
    takesReloads: true,
    runningVersion: 0,
    others: [],
    answers: () => [],
    expected: null,
    failing: new Set(),
    calls: [],
    events: [],
    corosync: '3.1.7',
    example: null,
    printed: [],
    addresses: { [hostname]: ['10.0.0.1'] },
    owns: ['10.0.0.1'],
    ports: {
      hostname,
      rootless: false,
      paths: {
        conf: '/etc/corosync/corosync.conf',
        authkey: '/etc/corosync/authkey',
        tree: '/var/lib/ringmaster/tree',
        mount: '/etc/pve',
      },
      clock: {
        now: () => now,
        monotonic: () => now,
        sleep: async (ms) => {
          now += ms;
        },
      },
      files: {
        readConf: () => node.conf,
        writeConf: (text) => {
          call('write conf');
          node.conf = text;
        },
        backUpConf: () => call('back up conf'),
        removeConf: () => {
          call('remove conf');
          node.conf = null;
        },
        readAuthkey: () => node.authkey,
        writeAuthkey: (base64) => (node.authkey = base64),
        removeAuthkey: () => (node.authkey = null),
        hasTree: () => node.tree !== null,
        noteJoin: (id) =>
          noteJoin(joinDisk, node.ports.files, node.choice, { nodeId: id, deadlineWallMs: now, process: '1 1' }),
        endJoin: joinDisk.forget,
        rollBackJoin: () => rollBackJoin(joinDisk, node.ports.files, node.ports.engine),
        setTreeAside: () => {
          call('set tree aside');
          const copy = `config.db.before-join-${now}`;
          node.setAside.set(copy, node.tree);
          node.tree = null;
          return copy;
        },
        treeCopies: () => [...node.setAside.keys()],
        restoreTree: (copy) => {
          call('restore tree');
          node.tree = node.setAside.get(copy) ?? null;
          node.setAside.delete(copy);
        },
        removeTree: () => (node.tree = null),
        separateAtStart: () => undefined,
        forgetFormerCluster: () => undefined,
      },
      services: {
        supervision: 'self',
        list: async () =>
          (['engine', 'pmxcfs'] as const).map((name) => {
            const state = node.running[name] ? 'running' : 'stopped';
            return { name, state, pid: null, restarts: 0, reason: null };
          }),
        start: async (name) => {
          call(`start ${name}`);
          begin(name);
        },
        stop: async (name) => {
          call(`stop ${name}`);
          node.running[name] = false;
        },
        restart: async (name) => {
          call(`restart ${name}`);
          begin(name);
        },
        engineAtBoot: async () => call(`${node.choice} at boot`),
        command: (verb, name) => `systemctl ${verb} ${name}`,
      },
      packages: {
        installedCorosync: async () => node.corosync,
        osName: () => 'Debian GNU/Linux 12 (bookworm)',
        hasProgram: (name) => name === 'apt-get',
        aptGet: async (args, say) => {
          call(`apt-get ${args.includes('--download-only') ? 'download' : (args[0] ?? '')}`);
          const printed = node.printed.shift() ?? { code: 0, output: '' };
          for (const line of printed.output.split('\n')) say(line);
          if (printed.code === 0 && args[0] === 'install' && !args.includes('--download-only')) {
            node.corosync = '3.1.7';
            node.conf ??= node.example;
          }
          return printed;
        },
        holdService: async () => {
          call('hold corosync');
          return async (stop) => call(stop ? 'let corosync go' : 'let corosync go on');
        },
      },
      engine: {
        status,
        setExpectedVotes: async (votes) => {
          call(`expected ${votes}`);
          node.expected = votes;
        },
        choice: () => node.choice,
        choose: (kind) => (node.choice = kind),
      },
      tree: {
        status: async () => treeStatus(),
        list: async (path) => {
          const prefix = path === '' ? '' : `${path}/`;
          const below = [...inTree().keys()].filter((name) => name.startsWith(prefix));
          return [...new Set(below.map((name) => name.slice(prefix.length).replace(/\/.*/, '')))].map((name) => {
            const text = inTree().get(prefix + name);
            const kind = text === undefined ? 'directory' : 'file';
            return { name, kind, size: text?.length ?? 0, mtimeMs: 0, mode: 0o640 };
          });
        },
        stat: async (path) => {
          const text = inTree().get(path);
          const isFolder = [...inTree().keys()].some((name) => name.startsWith(`${path}/`));
          if (text === undefined && !isFolder) throw new Error(`ENOENT: ${path}`);
          const kind = isFolder ? 'directory' : 'file';
          return { name: basename(path), kind, size: text?.length ?? 0, mtimeMs: 0, mode: 0o640 };
        },
        read: async (path) => {
          const text = inTree().get(path);
          if (text === undefined) throw new Error(`ENOENT: ${path}`);
          return Buffer.from(text).toString('base64');
        },
        write: async (path, base64) => {
          call(`write ${path}`);
          writable();
          inTree().set(path, Buffer.from(base64, 'base64').toString());
          if (path === 'corosync.conf') push();
        },
        rename: async (from, to) => {
          call(`rename ${from} ${to}`);
          writable();
          const text = inTree().get(from);
          if (text === undefined) throw new Error(`ENOENT: ${from}`);
          inTree().delete(from);
          inTree().set(to, text);
          if (to === 'corosync.conf') push();
        },
        remove: async (path) => {
          call(`remove ${path}`);
          if ([...inTree().keys()].some((name) => name.startsWith(`${path}/`))) throw new Error(`ENOTEMPTY: ${path}`);
          inTree().delete(path);
        },
        makeDirectory: async () => undefined,
        changeIf: async (held, { path, contents }) => {
          call(`${contents === null ? 'remove' : 'write'} ${path}`);
          writable();
          const text = (base64: string | null) =>
            base64 === null ? undefined : Buffer.from(base64, 'base64').toString();
          if (held.some((one) => inTree().get(one.path) !== text(one.contents))) return false;
          const after = text(contents);
          if (after === undefined) inTree().delete(path);
          else inTree().set(path, after);
          if (path === 'corosync.conf' && after !== undefined) push();
          if (path === RECORD_FILE) follow();
          return true;
        },
      },
      network: {
        resolve: async (name) => (/^[\d.]+$/.test(name) ? [name] : (node.addresses[name] ?? [])),
        sourceFor: async () => '10.0.0.1',
        addresses: () => node.owns.map((address) => ({ address, prefix: 24 })),
        isLocal: (address) => node.owns.includes(address),
        udpPortTaken: async () => null,
        callMembers: () => ({
          begunAt: now,
          answers: () => node.answers(),
          longestPauseMs: () => 0,
          started: () => undefined,
          end: () => undefined,
        }),
      },
      pid: 1,
      login: { user: 'ann', from: '192.0.2.9' },
      tasks: { record: (_, watcher, work) => work(watcher), search: () => [], newer: () => 0 },
      whyForeign: () => null,
      onTrial: () => null,
      leftCluster: () => null,
      rejectedConf: () => null,
      ssh: null,
      newAuthkey: () => 'a2V5',
      digest: (text) => createHash('sha256').update(text).digest('hex'),
      log: (severity, message) => node.events.push(`${severity}: ${message}`),
    },
  };
  return node;
}

/** Records the last state of every step, in the order in which the steps began. */
export function stepWatcher(signal: AbortSignal = new AbortController().signal): Watcher & { states(): string[] } {
  const steps = new Map<string, Step>();
  return {
    signal,
    onStep: (step) => steps.set(step.id, step),
    states: () => [...steps.values()].map((step) => `${step.id} ${step.state}`),
  };
}
