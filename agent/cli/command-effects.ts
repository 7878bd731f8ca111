/** The effect of every command of pvecm, pvesm and pvesh. test/unit/configuration/effects.test.ts fails for a command that is missing here. */
import { Command } from 'commander';
import {
  ALWAYS_RUNS,
  clearTask,
  pauseTask,
  READS,
  RECORDS_ITSELF,
  ruleTask,
  standbyTask,
  withEffect,
  type Effect,
} from '../changes/effect.ts';
import { dismissalTask } from '../changes/set-aside/review.ts';
import type { Node } from '../node/node.ts';
import { TURN_MS } from '../rollout/wait-turn.ts';
import { fullName } from './manual/add-help.ts';
import { complain } from './terminal.ts';

type Options = Readonly<Record<string, unknown>>;
type Declared = Effect | ((args: readonly string[], options: Options) => Effect);

const ROLLOUT: Effect = { task: 'own', turn: 'rollout', gate: 'start' };
const LOCKS_CLUSTER: Effect = { task: 'own', turn: 'cluster' };
const LOCKS_NODE: Effect = { task: 'own', turn: 'node' };
/** A plan is refused while a rollout is open, so it waits too. */
const PLANS: Effect = { task: 'none', turn: 'rollout' };

const onNode = (kind: string, title: string): Effect => ({ task: { kind, title }, turn: 'node' });
const pairRule =
  (kind: 'together' | 'apart'): Declared =>
  ([one = '', other = ''], { remove }) => ({
    task: ruleTask({ kind, names: [one, other] }, remove !== true),
    turn: 'cluster',
  });

export const COMMAND_EFFECTS: Readonly<Record<string, Declared>> = {
  'pvecm create': LOCKS_NODE,
  'pvecm add': LOCKS_NODE,
  'pvecm addnode': ROLLOUT,
  'pvecm readmit': READS,
  'pvecm rejoin': LOCKS_NODE,
  'pvecm undoadd': ALWAYS_RUNS,
  'pvecm status': READS,
  'pvecm nodes': READS,
  'pvecm expected': ALWAYS_RUNS,
  'pvecm move-engine': ROLLOUT,
  'pvecm install-corosync': LOCKS_NODE,
  'pvecm delnode': ROLLOUT,
  'pvecm leave': (_args, { alone }) => (alone === true ? { ...ALWAYS_RUNS, turn: 'rollout' } : ROLLOUT),
  'pvecm dissolve': ROLLOUT,
  'pvecm restore-tree': onNode('restore-tree', 'Restore /etc/pve to its state before the join'),
  'pvecm removed': READS,
  'pvecm restore-files': ([name]) => ({ task: { kind: 'restore-files', title: `Restore the files of ${name}` } }),
  'pvecm may-stop': READS,
  'pvecm doctor': READS,
  'pvecm qdevice setup': { ...LOCKS_CLUSTER, gate: 'start' },
  'pvecm qdevice remove': ROLLOUT,
  'pvecm qdevice status': READS,
  'pvecm ha add': LOCKS_CLUSTER,
  'pvecm ha remove': LOCKS_CLUSTER,
  'pvecm ha status': READS,
  'pvecm ha standby': ([node = ''], { end }) => ({ task: standbyTask(node, end !== true) }),
  'pvecm ha clear': ([name = '']) => ({ task: clearTask(name) }),
  'pvecm ha pause': { task: pauseTask(true), allowsMixed: true },
  'pvecm ha resume': { task: pauseTask(false), allowsMixed: true },
  'pvecm ha keep-together': pairRule('together'),
  'pvecm ha keep-apart': pairRule('apart'),
  'pvecm ha prefer': ([name = '', node = ''], { remove }) => ({
    task: ruleTask({ kind: 'prefer', names: [name], node }, remove !== true),
    turn: 'cluster',
  }),
  'pvecm rename-node': ROLLOUT,
  'pvecm rename-cluster': ROLLOUT,
  'pvecm link status': READS,
  'pvecm link add': ROLLOUT,
  'pvecm link remove': ROLLOUT,
  'pvecm readdress': ROLLOUT,
  'pvecm bridge': (_args, { card }) => (card === undefined ? READS : { ...LOCKS_CLUSTER, gate: 'start' }),
  'pvecm probe': READS,
  'pvecm metrics show': READS,
  'pvecm metrics rules': READS,
  'pvecm metrics enable': onNode('enable-metrics', 'Open the metrics port'),
  'pvecm metrics disable': onNode('disable-metrics', 'Close the metrics port'),
  'pvecm metrics status': READS,
  'pvecm updatecerts': onNode('enter-ssh-keys', "Update the node's SSH keys"),
  'pvecm keygen': ([file]) => ({ task: { kind: 'write-key', title: `Write a new key to ${file ?? 'authkey'}` } }),
  'pvecm rekey': (_args, { cancel }) => (cancel === true ? ALWAYS_RUNS : ROLLOUT),
  'pvecm conf check': READS,
  'pvecm conf apply': ROLLOUT,
  'pvecm conf confirm': ALWAYS_RUNS,
  'pvecm conf revert': ([version]) => (version === undefined ? ALWAYS_RUNS : ROLLOUT),
  // These must work while another change is stuck.
  'pvecm conf install': ALWAYS_RUNS,
  'pvecm conf publish': ALWAYS_RUNS,
  'pvecm conf discard': {
    task: { kind: 'discard-conf', title: 'Discard the installed corosync.conf' },
    allowsMixed: true,
  },
  'pvecm conf history': READS,
  'pvecm conf diff': ([file, newFile]) => (file === undefined || newFile !== undefined ? READS : PLANS),
  'pvecm firewall status': READS,
  'pvecm firewall rules': READS,
  'pvecm firewall check': READS,
  'pvecm firewall apply': ROLLOUT,
  'pvecm firewall confirm': { task: 'own', gate: 'keep' },
  'pvecm firewall undo': ALWAYS_RUNS,
  'pvecm firewall reaches': READS,
  'pvecm upgrade': { ...ALWAYS_RUNS, turn: 'cluster' },
  // The record of a run is its task. A run takes the cluster's lock only while it begins, not while the command follows it.
  'pvecm rolling update': RECORDS_ITSELF,
  'pvecm rolling reboot': RECORDS_ITSELF,
  'pvecm rolling status': READS,
  'pvecm rolling resume': ALWAYS_RUNS,
  'pvecm rolling abort': ALWAYS_RUNS,
  'pvecm history': ([file = 'a file'], { restore, show }) =>
    typeof restore === 'string' && show === undefined
      ? { task: { kind: 'restore-file', title: `Restore version ${restore} of ${file}` } }
      : READS,
  'pvecm set-aside list': READS,
  'pvecm set-aside show': READS,
  'pvecm set-aside diff': READS,
  'pvecm set-aside restore': ([id, file]) => ({
    task: { kind: 'restore-file', title: `Restore ${file} from the set-aside changes ${id}` },
  }),
  'pvecm set-aside dismiss': ([id = '']) => ({ task: dismissalTask(id) }),
  'pvecm log': READS,
  'pvecm explain': READS,
  'pvecm report': READS,
  'pvecm completion': READS,
  'pvesm status': READS,
  'pvesm list': READS,
  'pvesm path': READS,
  'pvesm available': READS,
  'pvesm add': RECORDS_ITSELF,
  'pvesm set': RECORDS_ITSELF,
  'pvesm remove': RECORDS_ITSELF,
  'pvesm alloc': RECORDS_ITSELF,
  'pvesm free': RECORDS_ITSELF,
  'pvesm download-url': RECORDS_ITSELF,
  'pvesm download': RECORDS_ITSELF,
  'pvesh get': READS,
};

/** The effect of a command whose line has been parsed. The hidden commands that only refuse have no entry. */
function effectOf(command: Command): Effect {
  const declared: Declared = COMMAND_EFFECTS[fullName(command)] ?? READS;
  const options: Options = command.opts();
  const effect: Effect = typeof declared === 'function' ? declared(command.args, options) : declared;
  if (options['dryRun'] !== true && options['plan'] !== true) return effect;
  if (effect.gate !== undefined) return { ...PLANS, gate: 'plan' };
  return effect.turn === 'rollout' || effect.turn === 'cluster' ? PLANS : READS;
}

/** Runs the action of each command with its effect. Call it before the commands are added. */
export function applyEffects(program: Command, node: Node, signal: AbortSignal): void {
  const say = (line: string): void => complain(`${line}\n`);
  class WithEffect extends Command {
    override createCommand(name?: string): Command {
      return new WithEffect(name);
    }

    override action(act: Parameters<Command['action']>[0]): this {
      return super.action((...args: unknown[]) => {
        const asked = { what: fullName(this), say, signal, withinMs: TURN_MS };
        return withEffect(node, effectOf(this), asked, async () => act.apply(this, args));
      });
    }
  }
  program.createCommand = (name) => new WithEffect(name);
}
