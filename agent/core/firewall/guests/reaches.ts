/** Answers whether a new connection would reach a port of a guest, from the rules of that guest. */
import { addressBits } from '../../conf/address.ts';
import { err, ok, type Result } from '../../result.ts';
import { withoutFullStop } from '../../typography.ts';
import { wouldPass, type Match } from '../conf/index.ts';
import { ANSWERS, readDestination, type Reached } from '../rules/reaches.ts';
import type { GuestCard, GuestPlan } from './plan.ts';

type CardAnswer = Omit<Reached, 'sentence'> & { readonly slot: string; readonly why: string };

export interface AskedOfGuest {
  readonly source: string;
  readonly vmid: number;
  /** All cards of the guest. */
  readonly cards: readonly (GuestCard & { readonly hasFirewall: boolean })[];
  readonly port: string;
}

/** The card that a sender comes to is not known, so one open card is enough for a yes. Fails with a sentence. */
export function guestReached(plan: GuestPlan | 'off', asked: AskedOfGuest): Result<Reached, string> {
  const { cards, source, vmid } = asked;
  const from = addressBits(source);
  if (from === null) return err(`"${source}" is not a valid address.`);
  const destination = readDestination(asked.port, from.family);
  if (destination === null) return err(`"${asked.port}" is not a valid port. Use 8006, 53/udp, ssh or ping.`);
  const placeOf = ({ file, line }: Match): string => `line ${line} of ${file === 'guest.fw' ? `${vmid}.fw` : file}`;

  const answers = cards.map(({ addresses, hasFirewall, slot }): CardAnswer => {
    const open = (why: string): CardAnswer => ({ action: 'ACCEPT', slot, why: `${why}.`, by: null });
    if (!hasFirewall) return open(`${slot} of guest ${vmid} does not have firewall=1`);
    const matches = plan === 'off' ? undefined : plan.cards.find((card) => card.slot === slot)?.matches;
    if (plan === 'off' || matches === undefined)
      return open(`guest ${vmid} has no firewall unless "enable: 1" is set in both cluster.fw and ${vmid}.fw`);
    const target = addresses.find((address) => addressBits(address)?.family === from.family);
    const ask = (rules: readonly Match[]): ReturnType<typeof wouldPass> =>
      wouldPass(rules, plan.policy.in, { ...destination, direction: 'in', source, target: target ?? source });
    // Only a container's file names its address.
    const { action, by, unless } = ask(target === undefined ? matches.filter((one) => one.target === null) : matches);
    const anywhere = target === undefined ? ask(matches.map((one) => ({ ...one, target: null }))).by : null;
    const why =
      by === null
        ? `no rule matches, and policy_in is ${action}`
        : by.why === undefined
          ? placeOf(by)
          : withoutFullStop(by.why);
    const doubts = [
      ...(anywhere === null || anywhere.action === action ? [] : [[anywhere, 'guest addresses'] as const]),
      ...(unless === null || unless.why !== undefined ? [] : [[unless, 'source ports'] as const]),
    ].map(([match, some]) => ` However, ${placeOf(match)} may change the result for certain ${some}.`);
    return {
      action,
      slot,
      why: `${why}.${doubts.join('')}`,
      by: by === null || by.why !== undefined ? null : { file: by.file, line: by.line },
    };
  });

  const chosen = answers.find(({ action }) => action === 'ACCEPT') ?? answers[0];
  if (chosen === undefined) return ok({ action: 'DROP', sentence: `No: guest ${vmid} has no NIC.`, by: null });
  const sentence = answers.every(({ action, why }) => action === chosen.action && why === chosen.why)
    ? `${ANSWERS[chosen.action]}: ${chosen.why}`
    : answers.map(({ action, slot, why }) => `${ANSWERS[action]} on ${slot}: ${why}`).join(' ');
  return ok({ action: chosen.action, sentence, by: chosen.by });
}
