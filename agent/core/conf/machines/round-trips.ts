/** Validates the timeouts that a file sets against the round trips that the engines have measured. */
import { bundledTimers, effectiveTimers } from '../defaults.ts';
import { model, wholeNumber } from '../model.ts';
import { type Dialect, type Report, replacing } from '../rules/report.ts';
import { type ConfDocument, type Entry, entryAt, valueRange } from '../syntax.ts';
import type { Machine } from './machine.ts';
import { entryOfLink, linksIn } from './ports.ts';

interface Path {
  readonly link: number;
  readonly ms: number;
  /** `pve1 and pve3`. */
  readonly between: string;
}

const slowest = (paths: readonly Path[]): Path | undefined => paths.toSorted((a, b) => b.ms - a.ms)[0];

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
  const paths = machines.flatMap(({ name, roundTrips = [] }) =>
    roundTrips
      .filter(({ link }) => links.some((one) => one.link === link))
      .map(({ link, peer, latencyUs }): Path => {
        return { link, ms: latencyUs / 1000, between: `${name} and ${names.get(peer) ?? `node ${peer}`}` };
      }),
  );
  /** `inEffect`: the timeout that results from the entry, where that is not its value. */
  const checkTimeout = (
    entry: Entry | null | undefined,
    path: Path,
    needed: number,
    why: string,
    inEffect?: number,
  ): void => {
    const value = wholeNumber(entry?.value ?? null);
    if (!entry || !value || (inEffect ?? value) >= needed) return;
    const enough = String(Math.ceil((2 * needed) / 100) * 100);
    const measured = `${Number(path.ms.toPrecision(3))} ms between ${path.between} on link ${path.link}`;
    report.warn({
      rule: 'timeout-below-round-trip',
      at: valueRange(entry),
      message: `${entry.name} ${value} is too short for the measured round trip of ${measured}.`,
      why,
      fix: replacing(`Change to ${enough}`, valueRange(entry), enough),
    });
  };
  const ofLinks = links.flatMap(({ link }) => slowest(paths.filter((path) => path.link === link)) ?? []);
  for (const path of ofLinks) {
    const why = 'The link would be marked as down whenever a reply is slightly late.';
    checkTimeout(entryOfLink(document, path.link, 'knet_ping_timeout'), path, 2 * path.ms, why);
  }
  // The ring must also work on its slowest link, when the others have failed.
  const path = slowest(ofLinks);
  if (path === undefined) return;
  const conf = model(document);
  const { token } = dialect === 'bundled' ? bundledTimers(conf) : effectiveTimers(document, dialect);
  const rotation = (Math.max(2, conf.nodelist.length) * path.ms) / 2;
  const totem = (name: string): Entry | null => entryAt(document, 'totem', name);
  const takes = `The token may need ${Math.ceil(rotation)} ms to pass through all nodes`;
  checkTimeout(
    totem('token'),
    path,
    ROTATIONS * rotation,
    `${takes}, so one lost packet could cause a token loss.`,
    token,
  );
  checkTimeout(
    totem('token_retransmit'),
    path,
    rotation,
    `${takes}, so it would be retransmitted while still in transit.`,
  );
  checkTimeout(totem('join'), path, path.ms, 'A node would resend its join message before any reply can arrive.');
  checkTimeout(
    totem('consensus'),
    path,
    2 * path.ms,
    'The nodes would time out before they agree on a new membership.',
  );
}
