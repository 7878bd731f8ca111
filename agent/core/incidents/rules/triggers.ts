/** Adds the known triggers to an episode. They name its cause, or stand beside it. */
import type { IncidentCause } from '../incident.ts';
import type { Entry } from '../log-file.ts';
import { TRIGGERS, VIRTUAL_REMEDY, type Known } from '../signs/known-triggers.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { hasLines, type Episode, type Lines, type Reason } from './episode.ts';

const EXPLAINED: Readonly<Record<Known['explains'], readonly IncidentCause[]>> = {
  cut: ['link-down', 'one-way', 'packet-loss', 'unknown'],
  stall: ['stall', 'resource-failure'],
  reset: ['power-loss', 'fenced', 'crash', 'unknown', 'restart'],
  stop: ['restart'],
  nothing: [],
};

export const isProofOfCut = ({ sign }: Entry<'trigger'>): boolean =>
  TRIGGERS[sign.trigger].explains === 'cut' && TRIGGERS[sign.trigger].weight === 'proof';

export function triggerReason(evidence: Lines<'trigger'>, isAlone = false): Reason {
  const { trigger, detail } = evidence[0].sign;
  const { causes, explains, text, remedy, weight } = TRIGGERS[trigger];
  return {
    causes,
    text: text(detail, isAlone),
    remedy: remedy(detail),
    isAside: weight === 'lead',
    ...(weight === 'proof' && explains === 'cut' && { advice: 'links' }),
    evidence,
  };
}

/** The proofs of a cut are read where the cut is judged, because they also decide which side has failed. */
function triggersOf(timeline: Timeline, { nodes, peer, beginMs, endMs, reasons }: Episode): Reason[] {
  const cause = reasons[0]?.causes[0] ?? 'unknown';
  const lines = [...nodes, ...(peer === undefined ? [] : [peer])].flatMap((node) => {
    // The kernel tells of a pause when it is over, and of a machine check at the next boot.
    const toMs =
      cause === 'stall' || cause === 'power-loss' ? Math.min(endMs, beginMs + 600_000) + 2_000 : beginMs + 8_000;
    const near = timeline.find('trigger', node, beginMs - 600_000, toMs);
    return near.filter((line) => {
      const { explains, withinMs } = TRIGGERS[line.sign.trigger];
      const isInTime =
        line.timeMs >= beginMs - withinMs &&
        (line.timeMs <= beginMs + 8_000 || explains === 'stall' || line.sign.trigger === 'machine-check');
      return isInTime && EXPLAINED[explains].includes(cause) && !isProofOfCut(line);
    });
  });
  return [...Map.groupBy(lines, ({ sign }) => sign.trigger).values()]
    .flatMap((own) => (hasLines(own) ? triggerReason(own) : []))
    .slice(0, 2);
}

/** A card that hangs is logged until it is reset, so an excerpt may have only a late line of it. */
function laterHang(timeline: Timeline, { nodes, beginMs, endMs, effect, reasons: [first] }: Episode): Reason[] {
  if (first?.decide === undefined || !EXPLAINED.cut.includes(first.causes[0] ?? 'unknown')) return [];
  const untilMs = effect === null ? endMs : Math.min(endMs, beginMs + 60_000) + 5_000;
  const lines = nodes.flatMap((node) => {
    const [boot] = timeline.find('boot', node, beginMs, untilMs);
    return timeline
      .find('trigger', node, beginMs - 5_000, boot?.timeMs ?? untilMs)
      .filter(({ sign }) => sign.trigger === 'card-hang');
  });
  if (!hasLines(lines)) return [];
  const { text, remedy } = triggerReason(lines);
  return [{ causes: ['card-hang'], text: `and in that time ${text}`, remedy, isAside: true, evidence: lines }];
}

export function withTriggers(timeline: Timeline, episode: Episode): Episode {
  const [first, ...rest] = episode.reasons;
  if (first === undefined || first.evidence.some(({ sign }) => sign.kind === 'trigger')) return episode;
  const found = [...laterHang(timeline, episode), ...triggersOf(timeline, episode)];
  const isVirtual =
    first.causes.join() === 'stall' && episode.nodes.every((node) => timeline.logs.get(node)?.marks.has('virtual'));
  const main = isVirtual ? { ...first, remedy: `The node is a virtual machine. ${VIRTUAL_REMEDY}` } : first;
  // A lead adds a possible cause only where the cause is open anyway.
  const leads = found
    .filter(({ isAside }) => isAside)
    .map((lead) => (first.decide === undefined && first.causes[0] !== 'stall' ? { ...lead, causes: [] } : lead));
  const proofs = found.filter(({ isAside }) => !isAside);
  const isReplaced = proofs.length > 0 && first.causes[0] === 'unknown';
  return { ...episode, reasons: [...proofs, ...(isReplaced ? [] : [main]), ...leads, ...rest] };
}
