/** Finds the link that knet has used while another link to the same node was down. */
import type { Entry } from '../log-file.ts';
import type { Timeline } from '../timeline/timeline.ts';

/** knet chooses a link right after one has gone down. */
const CHOICE_MS = 1_000;
/** A node that has stopped loses its links one after the other, within this time. */
const ALL_LINKS_MS = 5_000;
/** Without a choice in this time, the link with the lower number is taken to have been active, which is the default. */
const EARLIER_MS = 600_000;

export interface Failover {
  /** The line that names the other link. */
  readonly choice: Entry<'best-link'>;
  /** The other link was the active one before. */
  readonly wasActive: boolean;
  /** The line that names the failed link as the active one again. */
  readonly back: Entry<'best-link'> | undefined;
}

/** Null unless the log shows that the other link has lasted. knet also names a best link when none is left. */
export function findFailover(timeline: Timeline, { node, sign, timeMs }: Entry<'link'>): Failover | null {
  const isOfPeer = (entry: Entry<'best-link' | 'link'>): boolean => entry.sign.peer === sign.peer;
  const choice = timeline
    .find('best-link', node, timeMs, timeMs + CHOICE_MS)
    .find((entry) => isOfPeer(entry) && entry.sign.link !== sign.link);
  if (choice === undefined || timeline.endMs < timeMs + ALL_LINKS_MS) return null;
  const links = timeline.find('link', node, timeMs - ALL_LINKS_MS, timeMs + ALL_LINKS_MS).filter(isOfPeer);
  if (links.some((entry) => !entry.sign.isUp && entry.sign.link !== sign.link)) return null;
  if (timeline.find('ring', node, timeMs, timeMs + 3 * ALL_LINKS_MS).some((entry) => entry.sign.left.length > 0))
    return null;
  const next = timeline.next('best-link', node, choice.timeMs + 0.01, isOfPeer);
  const hasLostOther = timeline
    .find('link', node, timeMs, next?.timeMs ?? timeMs)
    .some((entry) => isOfPeer(entry) && !entry.sign.isUp && entry.sign.link !== sign.link);
  const before = timeline.find('best-link', node, timeMs - EARLIER_MS, timeMs - 1).findLast(isOfPeer);
  return {
    choice,
    wasActive: before === undefined ? choice.sign.link < sign.link : before.sign.link === choice.sign.link,
    back: next?.sign.link === sign.link && !hasLostOther ? next : undefined,
  };
}
