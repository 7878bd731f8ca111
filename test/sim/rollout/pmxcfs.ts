/** The process pmxcfs of a simulated machine: the real follower of rollouts and its parts, above the simulated disk and engine. */
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { ConfPart } from '../../../agent/changes/edit-conf/conf-part.ts';
import { Dissolution } from '../../../agent/changes/remove/dissolution.ts';
import { KeyPart } from '../../../agent/changes/replace-key/key-part.ts';
import type { Clock } from '../../../agent/core/procedure.ts';
import { Follower } from '../../../agent/rollout/follower.ts';
import { askWhenAlone } from './addresses.ts';
import { watchJoin, noteTold } from './joining.ts';
import { digest, keysOf } from './keys.ts';
import { confPorts, watchConf } from './last-good.ts';
import { leavingParts } from './leaving.ts';
import type { Machine } from './machine.ts';
import { ENGINE_MS, PROCESS_MS } from './options.ts';
import { instantAt } from '../../unit/configuration/instants.ts';

const never = new Promise<never>(() => undefined);

/** Runs until `process` ends. Returns the function by which the process learns that this machine has written corosync.conf into the tree. */
export function runPmxcfs(machine: Machine, process: { readonly alive: boolean }): (text: string) => void {
  const { cluster, id } = machine;
  const { options, schedule } = cluster;
  const clock: Clock = {
    now: () => schedule.now,
    monotonic: () => schedule.now,
    sleep: (ms, signal) => {
      if (!process.alive) return never;
      return new Promise((resolve) => {
        const wake = (): void => void (process.alive && resolve());
        signal?.addEventListener('abort', wake);
        schedule.later(ms, wake);
      });
    },
  };
  const change = <T>(of: () => T): T => machine.counted(process, of);
  const status = (): EngineStatus => machine.status();
  const tree = machine.access(process, true);
  const log = (_severity: string, message: string): void => void machine.log.push(`${schedule.now} n${id}: ${message}`);
  const self = { nodeId: id, name: `n${id}` };
  const putConf = (text: string): void => change(() => void (machine.conf = text));
  const restart = async (): Promise<void> => {
    change(() => machine.startEngine());
    await clock.sleep(ENGINE_MS);
  };
  const conf = new ConfPart({
    host: {
      known: machine.hostname,
      whyFixed: () => null,
      change: (_from, to) => change(() => void (machine.hostname = to)),
      changeBack: (from) => change(() => void (machine.hostname = from)),
      restartPmxcfs: () => {
        machine.endProcess();
        schedule.later(PROCESS_MS, () => machine.startProcess());
      },
    },
    self,
    tree,
    clock,
    monotonic: clock.now,
    log,
    digest: (text: string) => digest(text),
    instant: () => instantAt(schedule.now),
    sealingKey: () => null,
    holdWrites: () => undefined,
    ...confPorts(machine, change),
    // These files name none.
    qdevice: {
      protectQuorum: () => undefined,
      prepare: async () => null,
      take: async () => [],
      follow: async () => undefined,
      keep: async () => undefined,
    },
    disk: {
      readConf: () => machine.conf,
      writeConf: putConf,
      readTrial: () => machine.trial,
      writeTrial: (trial) => change(() => void (machine.trial = trial)),
      stage: (trial) => change(() => void (machine.staged = { trial, before: machine.conf })),
      begin: () => change(() => void (machine.trial = machine.staged?.trial ?? machine.trial)),
      install: putConf,
      putBack: putConf,
      clear: () => {
        if (machine.trial === null && machine.staged === null) return;
        change(() => ([machine.trial, machine.staged] = [null, null]));
      },
    },
    engine: {
      kind: () => machine.preference,
      status,
      setExpectedVotes: async (votes) => void cluster.expectVotes(machine, votes),
      reload: async () => {
        const loads = options.engine === 'corosync' ? cluster.ringOf(machine) : [machine];
        change(() => loads.forEach((node) => node.reloadConf()));
        cluster.ringChanged();
        return { needsRestart: [] };
      },
      readBack: async (text) => (machine.engine.isUp && machine.engine.text === text ? [] : ['another file runs']),
      restart,
      changeTo: async (kind, place) => {
        change(() => {
          machine.engine.isUp = false;
          machine.engine.starts += 1;
        });
        cluster.ringChanged();
        place();
        change(() => void (machine.preference = kind));
        await restart();
      },
    },
  });
  const key = new KeyPart({
    self,
    tree,
    log,
    disk: keysOf(machine, change),
    engine: { kind: () => machine.preference, reload: async () => change(() => machine.loadKeys()) },
    rank: () => status().members.filter(({ nodeId, state }) => state === 'member' && nodeId < self.nodeId).length,
  });
  machine.follower = new Follower({
    idle: { isIdle: false, wake: () => undefined },
    self,
    agent: '1',
    interfaces: () => [],
    tree,
    clock,
    monotonic: clock.now,
    status,
    log,
    // No test here changes the firewall (test/unit/firewall/firewall-part.test.ts does).
    parts: { conf, key, firewall: new Dissolution(), dissolution: new Dissolution() },
    beforeFacts: () => noteTold(machine, change),
    ...leavingParts(machine, { clock, process, tree, log, change }),
  });
  askWhenAlone(machine, process, conf);
  watchJoin(machine, process);
  watchConf(machine, { process, log, change, restart });
  return (text) => conf.wroteHere(text, { author: `root@n${id}`, from: null, asked: 'Write it' });
}
