/** Holds the timeouts that a file sets against the round trips that the engines have measured. */
import { bundledTimers, effectiveTimers } from '../defaults.ts';
import { model, wholeNumber } from '../model.ts';
import { type Dialect, type Report, replacing } from '../rules/report.ts';
import { type ConfDocument, type Entry, entryAt, valueRange } from '../syntax.ts';
import type { Machine } from './machine.ts';
import { entryOfLink, linksIn } from './ports.ts';

interface Way {
  readonly link: number;
  readonly ms: number;
  /** `pve1 and pve3`. */
  readonly between: string;
}

const slowest = (ways: readonly Way[]): Way | undefined => ways.toSorted((a, b) => b.ms - a.ms)[0];

/** Corosync sends a token four times before it counts as lost (corosync.conf(5), token_retransmits_before_loss_const). */
const ROTATIONS = 4;

export function checkRoundTrips(
  document: ConfDocument,
  dialect: Dialect,
  machines: readonly Machine[],
  report: Report,
): void {
  const links = linksIn(document, dialect);
  const names = new Map(machines.map(({ nodeId, name }) => [nodeId, name]));
  const ways = machines.flatMap(({ name, roundTrips = [] }) =>
    roundTrips
      .filter(({ link }) => links.some((one) => one.link === link))
      .map(({ link, peer, latencyUs }): Way => {
        return { link, ms: latencyUs / 1000, between: `${name} and ${names.get(peer) ?? `node ${peer}`}` };
      }),
  );
  /** `inEffect`: the timeout that results from the entry, where that is not its value. */
  const hold = (entry: Entry | null | undefined, way: Way, needed: number, why: string, inEffect?: number): void => {
    const value = wholeNumber(entry?.value ?? null);
    if (!entry || !value || (inEffect ?? value) >= needed) return;
    const enough = String(Math.ceil((2 * needed) / 100) * 100);
    const measured = `${Number(way.ms.toPrecision(3))} ms between ${way.between} on link ${way.link}`;
    report.warn({
      rule: 'timeout-below-round-trip',
      at: valueRange(entry),
      message: `${entry.name} ${value} is too short for the measured round trip of ${measured}.`,
      why,
      fix: replacing(`Change to ${enough}`, valueRange(entry), enough),
    });
  };
  const ofLinks = links.flatMap(({ link }) => slowest(ways.filter((way) => way.link === link)) ?? []);
  for (const way of ofLinks) {
    const why = 'The link would count as down whenever an answer is a little late.';
    hold(entryOfLink(document, way.link, 'knet_ping_timeout'), way, 2 * way.ms, why);
  }
  // The ring must also work on its slowest link, when the others have failed.
  const way = slowest(ofLinks);
  if (way === undefined) return;
  const conf = model(document);
  const { token } = dialect === 'bundled' ? bundledTimers(conf) : effectiveTimers(document, dialect);
  const rotation = (Math.max(2, conf.nodelist.length) * way.ms) / 2;
  const totem = (name: string): Entry | null => entryAt(document, 'totem', name);
  const takes = `The token may need ${Math.ceil(rotation)} ms to visit all nodes`;
  hold(totem('token'), way, ROTATIONS * rotation, `${takes}, so one lost packet could break the ring.`, token);
  hold(totem('token_retransmit'), way, rotation, `${takes}, and would be sent again while it is on its way.`);
  hold(totem('join'), way, way.ms, 'A node would repeat its request to join before any answer can come.');
  hold(totem('consensus'), way, 2 * way.ms, 'The nodes would give up on each other before they agree on a ring.');
}
