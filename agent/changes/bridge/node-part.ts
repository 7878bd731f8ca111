/** What each node does for a bridge. The node that leads calls it directly or through SSH. */
import { installByApt } from '../../node/packages/apt-get.ts';
import type { Node } from '../../node/node.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { runProgram } from '../../os/run-program.ts';
import { underSystemd } from '../../os/services.ts';
import { until } from '../../os/wait.ts';
import { engineStatus } from '../../node/wait-for.ts';
import { consentOfDependents } from '../dependents/ask.ts';
import { messageOf } from '../../core/result.ts';
import { knock } from '../../os/knock.ts';
import type { NodeBridgePlan } from './bridge-requests.ts';
import { lostSettings, type Card } from './card.ts';
import { isChoice, ownCards, planCard, sourceOf } from './plan-node.ts';
import { beginTrial, endTrial, lastLog, trialFolder, trialState, type TrialState } from './trial.ts';

export interface NodeSurvey {
  readonly plan: NodeBridgePlan;
  /** Why the network of this node must not be interrupted now, or null. */
  readonly refusal: string | null;
}

/** A card before the trial. */
export interface Before {
  readonly card: Card;
  /** Its gateways that answered a ping. */
  readonly gateways: readonly string[];
}

interface Progress {
  readonly state: TrialState;
  /** What the bridge lacks; without a trial, what the card lacks. */
  readonly lacks: readonly string[];
  readonly log: string;
}

export interface BridgePart {
  /** `card`: null stands for the card with the default route. */
  survey(request: { readonly bridge: string; readonly card: string | null }): Promise<NodeSurvey>;
  /** Installs what the bridge needs. */
  prepare(request: { readonly bridge: string; readonly card: string }): Promise<Before>;
  begin(request: { readonly bridge: string; readonly card: string; readonly withinS: number }): Promise<null>;
  progress(request: { readonly bridge: string; readonly before: Before }): Promise<Progress>;
  /** Resolves to false when the trial has ended the other way. */
  end(verdict: 'keep' | 'rollback'): Promise<boolean>;
  /** Resolves to those of another node's addresses that answer this one. */
  reached(addresses: readonly string[]): Promise<string[]>;
}

export type BridgeCall = <Name extends keyof BridgePart>(
  name: Name,
  argument: Parameters<BridgePart[Name]>[0],
) => Promise<Awaited<ReturnType<BridgePart[Name]>>>;

const ANSWER_S = 2;
const TIDY_MS = 20_000;

/** A refused connection counts as an answer. The firewall of the cluster lets nodes reach each other's SSH. */
const answersOnSshPort = async (host: string): Promise<boolean> =>
  (await knock(host, 22, ANSWER_S * 1000)) !== 'silent';

const answersPing = (address: string, device: string): Promise<boolean> =>
  runProgram('ping', ['-c', '1', '-W', `${ANSWER_S}`, '-I', device, address]).then(
    () => true,
    () => false,
  );

async function those(addresses: readonly string[], answers: (address: string) => Promise<boolean>): Promise<string[]> {
  const answered = await Promise.all(addresses.map(answers));
  return addresses.filter((_address, index) => answered[index]);
}

export function bridgePart(self: Node, layout: NodeLayout): BridgeCall {
  const folder = trialFolder(layout.home);

  const refuseInterruption = async (bridge: string, card: string | null): Promise<void> => {
    if (trialState(folder) !== 'none')
      throw new Error(`A bridge is being tested on ${self.hostname}. Wait until it is confirmed or rolled back.`);
    const status = await engineStatus(self);
    const cards = { [self.hostname]: card ?? '' };
    if (status !== null) await consentOfDependents(self, status, [{ kind: 'bridge', bridge, cards }]);
  };

  const planOf = async (bridge: string, wanted: string | null): Promise<NodeBridgePlan> => {
    const all = await ownCards();
    const choices = all.filter(isChoice);
    const cards = choices.map(({ addresses, name }) => ({ name, addresses: addresses.map(({ cidr }) => cidr) }));
    const plan = { node: self.hostname, cards, card: null, reason: null, files: [] };
    // A bridge that is on trial exists, and may still go.
    if (trialState(folder) !== 'none')
      return { ...plan, state: 'refused', reason: 'a bridge change is waiting for confirmation on that node' };
    const namesake = all.find(({ name }) => name === bridge);
    if (namesake?.kind === 'bridge') return { ...plan, state: 'present' };
    if (namesake !== undefined) return { ...plan, state: 'refused', reason: `its interface ${bridge} is not a bridge` };
    const usual = choices.find(({ routes }) => routes.some(({ to }) => to === 'default')) ?? choices[0];
    const card = wanted === null ? usual : choices.find(({ name }) => name === wanted);
    if (card === undefined) {
      const others = cards.length === 0 ? '' : `, only ${cards.map(({ name }) => name).join(', ')}`;
      return {
        ...plan,
        state: 'refused',
        reason: `it has no free interface${wanted === null ? '' : ` ${wanted}`}${others}`,
      };
    }
    const { program, rewritten } = await planCard(card, bridge);
    if (rewritten.ok && underSystemd(layout))
      return { ...plan, state: 'possible', card: card.name, files: rewritten.value.files };
    // It brings a YAML parser, which other commands need not load.
    const { filesByHand } = await import('./files/by-hand.ts');
    const reason = rewritten.ok ? 'the rollback needs systemd' : rewritten.error;
    return {
      ...plan,
      state: 'by-hand',
      card: card.name,
      reason,
      files: filesByHand(sourceOf(program, card), card, bridge),
    };
  };

  /** Plans once more, because the files may have changed since the survey. */
  const trialOf = async (bridge: string, name: string) => {
    const { reason, state } = await planOf(bridge, name);
    const card = (await ownCards()).find((one) => one.name === name);
    if (state !== 'possible' || card === undefined) throw new Error(reason ?? `${bridge} already exists`);
    const { program, rewritten } = await planCard(card, bridge);
    if (!rewritten.ok) throw new Error(rewritten.error);
    return {
      ...rewritten.value,
      folder,
      card,
      bridge,
      program: program === 'ifupdown' ? program : 'systemd-networkd',
    } as const;
  };

  const part: BridgePart = {
    survey: async ({ bridge, card }) => ({
      plan: await planOf(bridge, card),
      refusal: await refuseInterruption(bridge, card).then(() => null, messageOf),
    }),
    prepare: async ({ bridge, card: name }) => {
      const { card, program } = await trialOf(bridge, name);
      if (program === 'ifupdown' && !self.packages.hasProgram('brctl'))
        await installByApt(self.packages, { names: ['bridge-utils'], what: 'bridge-utils' }, () => undefined, null);
      const gateways = [...new Set(card.routes.flatMap(({ to, via }) => (to === 'default' ? (via ?? []) : [])))];
      return { card, gateways: await those(gateways, (gateway) => answersPing(gateway, name)) };
    },
    begin: async ({ bridge, card, withinS }) => {
      await refuseInterruption(bridge, card);
      await beginTrial({ ...(await trialOf(bridge, card)), withinS });
      self.log(
        'notice',
        `the bridge ${bridge} is active on ${card} and waiting for confirmation (timeout: ${withinS} s)`,
      );
      return null;
    },
    progress: async ({ before, bridge }) => {
      const state = trialState(folder);
      const cards = await ownCards();
      const name = state === 'none' ? before.card.name : bridge;
      const now = cards.find((one) => one.name === name);
      const lacks = now === undefined ? ['its interface'] : lostSettings(before.card, now);
      if (state === 'switched' && !cards.some((one) => one.name === before.card.name && one.master === bridge))
        lacks.push(`the port ${before.card.name}`);
      if (state === 'switched' && lacks.length === 0) {
        const silent = await those(before.gateways, async (gateway) => !(await answersPing(gateway, bridge)));
        lacks.push(...silent.map((gateway) => `a response from the gateway ${gateway}`));
      }
      return { state, lacks, log: state === 'none' ? lastLog(folder) : '' };
    },
    end: async (verdict) => {
      const isInTime = endTrial(folder, verdict);
      // The next command must not find this trial open.
      if (isInTime && verdict === 'keep') await until(() => trialState(folder) === 'none', TIDY_MS, 100);
      return isInTime;
    },
    reached: (addresses) => those(addresses, answersOnSshPort),
  };
  // The compiler cannot tell that the name and the argument belong together.
  return (name, argument) => (part[name] as (argument: unknown) => Promise<never>)(argument);
}
