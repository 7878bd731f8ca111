/** Puts an episode into words, with what ran at the time, what followed, and what to do. Each clause brings its own evidence. */
import { capitalizeCommonWord } from '../typography.ts';
import { chosen, evidenceLine, evidenceSilence, iso, unusualLines } from './evidence-lines.ts';
import type { EvidenceLine, Incident, IncidentCause, RingState } from './incident.ts';
import { withoutSecrets } from '../tool-output/secrets.ts';
import type { Entry } from './log-file.ts';
import { recoveries } from './recoveries.ts';
import { RingStates } from './ring-states.ts';
import { listed } from '../conf/named-node.ts';
import { causesOf, chainOf, hasLines, lasted, type Clause, type Episode, type Reason } from './rules/episode.ts';
import { ordersOn } from './rules/fencing.ts';
import { isBlocked } from './rules/hangs.ts';
import { inSequence, partOf, sentencesOf, stepOf } from './sequence.ts';
import { findForcedQuorum, findSetAside, findSplitBrain, SET_ASIDE_ADVICE, SPLIT_BRAIN_ADVICE } from './split-brain.ts';
import type { Rings } from './timeline/splits.ts';
import { byTime, distinct, within } from './timeline/by-time.ts';
import type { Timeline } from './timeline/timeline.ts';
import { gapFinder, type GapFinder } from './unusual/gaps.ts';
import { leadsIn, type Unusual, type UnusualLines } from './unusual/pick.ts';
import type { KeptLine } from './unusual/samples.ts';

/** An incident quotes at most this many log lines for each clause. A brief incident quotes one. */
const MOST_LINES = 8;
/** A backup or migration whose end is not in the log does not count for longer than this. */
const LONGEST_JOB_MS = 12 * 3_600_000;
/** The consequences of a long absence are those of its beginning. */
const AFTERMATH_MS = 600_000;
/** The printed journalctl command covers this much time before and after the incident. */
const AROUND_MS = 600_000;
/** More causes than this say nothing. */
const MOST_CAUSES = 3;
/** With these causes a node is certainly without quorum, although it does not log that. */
const DOWN: readonly IncidentCause[] = ['power-loss', 'restart', 'crash', 'out-of-memory'];
/** These causes do not say what brought them about, so a command or a kernel error of the last half minute is quoted too. */
const SHALLOW: readonly IncidentCause[] = ['link-down', 'stall', 'power-loss'];

const sentences = (texts: readonly (string | null | undefined)[]): string | null =>
  distinct(texts.filter((text) => typeof text === 'string')).join(' ') || null;

/** Where there are too many, the alternatives of an open reason give way: all but the first, and `unknown` where it is one. */
function fewCauses(reasons: readonly Reason[]): IncidentCause[] {
  const all = causesOf({ reasons });
  if (all.length <= MOST_CAUSES) return all;
  const steps = reasons.filter(({ isAside }) => isAside !== true);
  const narrowed = steps.map(({ causes, decide }) => ({
    causes: causes.filter((cause, at) => decide === undefined || at === 0 || cause === 'unknown'),
  }));
  const firsts = steps.map(({ causes }) => ({ causes: causes.slice(0, 1) }));
  const choices = [steps, narrowed, firsts].map((own) => causesOf({ reasons: own }));
  return choices.find(({ length }) => length <= MOST_CAUSES) ?? causesOf({ reasons: firsts });
}

type Around = Pick<Incident, 'gaps'> & { unusual: Unusual[]; leads: string | null };
const NOTHING_AROUND: Around = { unusual: [], gaps: [], leads: null };

/** Call `describe` in the order of the beginnings. */
export class Describer {
  readonly #timeline: Timeline;
  readonly #rings: Rings;
  readonly #states: RingStates;
  readonly #unusual: UnusualLines;
  readonly #gapOf: GapFinder;

  constructor(timeline: Timeline, rings: Rings, unusual: UnusualLines) {
    this.#unusual = unusual;
    this.#gapOf = gapFinder(timeline);
    this.#timeline = timeline;
    this.#rings = rings;
    this.#states = new RingStates(timeline, rings);
  }

  /** `nextMs`: when the next episode of its nodes begins. */
  describe(episode: Episode, isBrief: boolean, nextMs: number): Incident {
    const timeline = this.#timeline;
    const chain = chainOf(episode);
    const reasons = chain.flatMap((one) => one.reasons);
    const causes = fewCauses(reasons);
    const beginMs = Math.min(...chain.map((one) => one.beginMs));
    const { endMs } = episode;
    const untilMs = Math.min(endMs, episode.beginMs + AFTERMATH_MS, timeline.endMs);
    const before = this.#states.before(episode);
    const during = this.#states.during(episode, before, untilMs);
    const isHarmless = causes.every((cause) => cause === 'restart' || cause === 'planned');
    const jobs = isHarmless ? null : this.#jobs(episode);
    const headlines = chain.map((one) => this.#headline(one));
    const parts = chain.map((one, at) =>
      partOf(one, headlines[at]?.text ?? '', one === episode ? jobs?.text : undefined),
    );
    const split = findSplitBrain(timeline, this.#rings, this.#states, episode);
    const forced = split === null ? findForcedQuorum(timeline, this.#rings, episode) : null;
    const setAside = findSetAside(timeline, episode, nextMs);
    const quorum = split !== null || causes.includes('planned') ? null : this.#quorum(episode, during, untilMs);
    const hung = chain.some(({ isHang }) => isHang) ? null : this.#hung(episode, untilMs);
    const guests = this.#guests(episode, untilMs);
    const effects = [quorum, split, forced, hung, guests, setAside].filter((clause) => clause !== null);
    const nodes = this.#inOrder(distinct(chain.flatMap((one) => one.nodes)));
    const decide = sentences(reasons.map((reason) => reason.decide));
    const cited = isBrief
      ? []
      : chain.flatMap((one) => [one, ...one.reasons].flatMap(({ evidence }) => evidence.slice(0, 50)));
    const onsets = parts.map(({ timeMs }) => timeMs);
    const { unusual, gaps, leads } = isBrief ? NOTHING_AROUND : this.#around(chain, onsets, cited, untilMs);
    const loss = quorum?.silences === undefined && forced === null ? (quorum?.evidence ?? []) : [];
    const later =
      isBrief || causes.includes('planned') ? [] : recoveries(timeline, episode, [...cited, ...loss], nextMs);
    // A denial is about a whole span, and has no place in the order.
    const events = [...effects.filter(({ silences }) => silences === undefined), ...later].map(stepOf);
    const denial = (one: Clause | null): string => (one?.silences === undefined ? '' : one.text);
    const followed = [denial(quorum), inSequence(events, '; '), denial(guests)].filter(Boolean).join('; ');
    const isReset = reasons.some((reason) => reason.isReset === true);
    const hasLostQuorum = during.quorate === false && before.quorate !== false;
    const isGrave =
      hasLostQuorum ||
      hung !== null ||
      episode.isHang === true ||
      (isReset && !isHarmless) ||
      causes.includes('disk') ||
      causes.includes('fence-failed');
    const ifUnplanned = isGrave ? 'error' : isHarmless ? 'info' : 'warning';
    const clauses = [
      ...reasons,
      ...headlines,
      ...(isBrief ? [] : [...effects, ...later, ...(jobs === null ? [] : [jobs])]),
    ];
    const lines = [...clauses.map(({ evidence }) => evidence), ...chain.map(({ evidence }) => evidence)];
    const silences = (isBrief ? [] : [...clauses, ...chain]).flatMap((one) => one.silences ?? []);
    return {
      id: `${Math.round(beginMs)}-${nodes.join('+')}-${causes[0] ?? ''}`,
      begin: iso(beginMs),
      end: iso(Math.max(beginMs, endMs === Infinity ? timeline.endMs : endMs)),
      ongoing: endMs === Infinity,
      severity:
        split !== null || setAside?.isLoss === true ? 'error' : causes.includes('planned') ? 'info' : ifUnplanned,
      nodes: episode.peer === undefined || nodes.includes(episode.peer) ? nodes : [...nodes, episode.peer],
      headline: `${headlines.at(-1)?.text ?? ''}${split === null ? '' : ', with a split brain'}`,
      summary: [
        sentencesOf(parts),
        followed && `${capitalizeCommonWord(followed)}.`,
        ...gaps.map(
          ({ node, kind, first }) => kind === 'boot' && first === null && `The log of ${node} ends with a boot marker.`,
        ),
        leads,
      ]
        .filter(Boolean)
        .join(' '),
      causes,
      remedy: sentences([
        setAside?.isLoss === true ? SET_ASIDE_ADVICE : null,
        split?.advice ?? (forced?.isRisky === true ? SPLIT_BRAIN_ADVICE : null),
        this.#remedy(
          chain,
          jobs !== null && causes.some((cause) => ['stall', 'packet-loss', 'one-way'].includes(cause)),
          hasLostQuorum && !isHarmless,
          leads !== null,
        ),
      ]),
      decide: decide && sentences([decide, this.#command(chain, beginMs, untilMs)]),
      evidence: distinct(lines.flatMap((own) => (isBrief ? (own[0] ?? []) : chosen(own, MOST_LINES))))
        .sort(byTime)
        .map((line) => evidenceLine(line, line.flood?.count)),
      ...(silences.length > 0 && { silences: silences.slice(0, MOST_LINES).map(evidenceSilence) }),
      steps: (isBrief ? [] : [...parts.flatMap(({ steps }) => steps), ...events])
        .sort(byTime)
        .map(({ timeMs, text }) => ({ time: iso(timeMs), text })),
      unusual: unusualLines(unusual),
      gaps,
      before,
      during,
    };
  }

  /** The lines around the incident. */
  #around(chain: readonly Episode[], onsets: readonly number[], cited: readonly Entry[], untilMs: number): Around {
    const timeline = this.#timeline;
    const nodes = chain.flatMap((one) => one.nodes);
    const beginMs = Math.min(...onsets);
    if (cited[0]?.sign.kind === 'unusual') return { ...NOTHING_AROUND, unusual: this.#unusual.since(-Infinity) };
    const unusual = this.#unusual.before(nodes, onsets, cited);
    const gaps = [...timeline.logs.keys()].flatMap((node) => {
      const { kind, last, first } = this.#gapOf(node, nodes.includes(node), beginMs, Math.max(untilMs, beginMs)) ?? {};
      const side = (line?: KeptLine | null): EvidenceLine | null =>
        line ? evidenceLine({ ...line, node, text: withoutSecrets(line.text) }) : null;
      return kind === undefined ? [] : { node, kind, last: side(last), first: side(first) };
    });
    const reasons = chain.flatMap((one) => one.reasons);
    const isOpen = reasons.some(({ causes, decide }) => decide !== undefined && causes.join() !== 'mtu');
    const isShallow = reasons.some(({ causes }) => causes.some((cause) => SHALLOW.includes(cause)));
    const isClose = ({ program, template, text, timeMs }: Unusual): boolean =>
      timeMs > beginMs - 30_000 && (program === 'kernel' ? template.nature === 'severe' : text.includes('COMMAND='));
    const seenMs = Math.min(beginMs + 2_000, ...cited.map(({ timeMs }) => Math.max(beginMs, timeMs)));
    const logged = nodes.filter((node) => timeline.logs.has(node));
    // Many logs have whole seconds. Within the second of a cited line, only the order of the file tells what came after it.
    const isEarlier = ({ node, place, program, timeMs }: Unusual): boolean =>
      program === 'kernel' || !cited.some((one) => one.node === node && one.timeMs === timeMs && one.place < place);
    const candidates = unusual.filter((line) => (isOpen || (isShallow && isClose(line))) && isEarlier(line));
    return { unusual, gaps, leads: leadsIn(candidates, logged, beginMs, seenMs) };
  }

  #inOrder(nodes: readonly string[]): string[] {
    const { names } = this.#timeline.roster;
    if (nodes.length < 2) return [...nodes];
    return nodes.toSorted((a, b) => names.indexOf(a) - names.indexOf(b));
  }

  #headline(episode: Episode): Omit<Clause, 'evidence'> & { readonly evidence: readonly Entry[] } {
    const { beginMs, endMs, dropOuts, effect, isRemoved, isUnseen, evidence } = episode;
    if (effect !== null) return { text: effect, evidence };
    const nodes = this.#inOrder(episode.nodes);
    const sides = this.#sides(episode);
    const who = sides === null ? `${listed(nodes)} dropped out` : sides.who;
    const where = sides?.where ?? '';
    const be = nodes.length > 1 ? 'are' : 'is';
    if (isRemoved === true) return { text: `${who} and ${be} no longer in the cluster`, evidence };
    if (endMs < Infinity) {
      const times = dropOuts === undefined ? '' : ` ${dropOuts === 1 ? 'once' : `${dropOuts} times`}`;
      const words = dropOuts !== undefined ? 'in' : isUnseen === true ? 'for at most' : 'for';
      return { text: `${who}${times}${lasted(this.#timeline, words, endMs - beginMs)}${where}`, evidence };
    }
    // Only a log that was read just now shows how things stand.
    const [silence] = [...this.#timeline.logs.keys()].flatMap(
      (node) => this.#timeline.coverage.silence(node, 'engine', this.#timeline.endMs, Infinity) ?? [],
    );
    if (silence === undefined || sides !== null) return { text: `${who}${where}`, evidence };
    return { text: `${who} and ${be} still offline`, evidence };
  }

  /** The parts of a cluster that has fallen apart, so that no part has dropped out of the rest. */
  #sides({ nodes, beginMs, endMs, reasons }: Episode): { who: string; where: string } | null {
    if (nodes.length < 2 || !['link-down', 'one-way'].includes(reasons[0]?.causes[0] ?? '')) return null;
    const views = this.#inOrder(nodes).flatMap(
      (node) => within(this.#rings.views.get(node) ?? [], beginMs, endMs).find(({ left }) => left.length > 0) ?? [],
    );
    if (views.length < nodes.length || views.some(({ left }) => left.some((one) => !nodes.includes(one)))) return null;
    const parts = [...new Set(views.map(({ members }) => listed(this.#inOrder(members))))];
    if (parts.length === nodes.length)
      return { who: `${listed(this.#inOrder(nodes))} lost contact with each other`, where: '' };
    return {
      who: 'The cluster split',
      where:
        parts.length === 2
          ? `, with ${parts[0]} on one side and ${parts[1]} on the other`
          : ` into these partitions: ${parts.join('; ')}`,
    };
  }

  /** Backups and migrations that ran when it began. One on another node can fill the network too. */
  #jobs({ nodes, beginMs }: Episode): Clause | null {
    const timeline = this.#timeline;
    const running = new Map<string, Entry<'job'>>();
    for (const entry of timeline.find('job', null, beginMs - LONGEST_JOB_MS, beginMs + 1_000)) {
      const key = `${entry.node} ${entry.sign.name}`;
      if (!entry.sign.isOver) running.set(key, entry);
      else if (entry.timeMs < beginMs) running.delete(key);
    }
    const jobs = [...running.values()]
      .filter(({ node, timeMs }) => timeline.find('boot', node, timeMs, beginMs).length === 0)
      .filter(({ node, sign }) => nodes.includes(node) || sign.name.includes('migration'));
    if (!hasLines(jobs)) return null;
    const names = listed([...new Set(jobs.map(({ sign }) => sign.name))].slice(0, 3));
    const isRunning = jobs.every(
      ({ node, sign, timeMs }) =>
        timeline.logs.get(node)?.isRead === true ||
        timeline.coverage.silence(node, 'system', timeMs, beginMs) !== null ||
        timeline.find('job', node, beginMs, beginMs + LONGEST_JOB_MS).find((one) => one.sign.name === sign.name)?.sign
          .isOver === true,
    );
    return { text: isRunning ? `during ${names}` : `after ${names} had begun`, evidence: jobs };
  }

  #quorum(episode: Episode, during: RingState, untilMs: number): Clause | null {
    const { nodes, beginMs, reasons, effect } = episode;
    // When another node drops out later, the loss of quorum belongs to that incident.
    const next = this.#timeline.find('ring', null, beginMs, untilMs).find(({ node, timeMs }) => {
      const view = within(this.#rings.views.get(node) ?? [], timeMs, timeMs)[0];
      return timeMs > beginMs + 20_000 && !nodes.includes(node) && view?.left.some((one) => !nodes.includes(one));
    });
    const losses = this.#timeline
      .find('quorum', null, beginMs, next === undefined ? untilMs + 1_000 : next.timeMs - 1_000)
      .filter(
        ({ node, sign, timeMs }) =>
          !sign.has &&
          !this.#timeline.find('start', node, timeMs - 5_000, timeMs).some((one) => one.sign.daemon === 'engine'),
      );
    const losers = [...new Set(losses.map(({ node }) => node))];
    const seen = reasons[0]?.evidence[0];
    const isUnharmed =
      during.quorate !== false &&
      seen !== undefined &&
      !during.members.some((node) => losers.includes(node)) &&
      episode.isHang !== true;
    const kept =
      isUnharmed &&
      (effect === null ||
        (episode.isOfLink === true && !causesOf(episode).includes('unknown')) ||
        episode.dropOuts !== undefined)
        ? this.#states.keptQuorum(during.members, beginMs, untilMs, effect === null ? null : seen)
        : null;
    const isEffect = reasons.some(({ tellsQuorumLoss }) => tellsQuorumLoss);
    if (kept !== null || !hasLines(losses) || isEffect) return kept;
    const isDown = reasons.some(({ causes, decide }) => decide === undefined && DOWN.includes(causes[0] ?? 'unknown'));
    const { listed: members, names } = this.#timeline.roster;
    const rest = names.filter((node) => !losers.includes(node) && !(isDown && nodes.includes(node)));
    const isAll =
      names.length > 1 && ((rest.length === 0 && during.quorate === false) || rest.length * 2 < members.length);
    return {
      text: isAll ? 'the cluster lost quorum' : `quorum was lost on ${listed(this.#inOrder(losers))}`,
      evidence: [losses[0]],
    };
  }

  #hung({ beginMs }: Episode, untilMs: number): Clause | null {
    const lines = this.#timeline.find('writes', null, beginMs, untilMs).filter(isBlocked);
    return hasLines(lines) ? { text: 'writes to /etc/pve hung', evidence: [lines[0]] } : null;
  }

  #guests({ nodes, effect, beginMs, endMs, reasons }: Episode, untilMs: number): Clause | null {
    const timeline = this.#timeline;
    const isFenced = reasons.some(({ causes }) => causes.includes('fenced'));
    if (effect !== null && !isFenced) return null;
    const moved = timeline
      .find('guest', null, beginMs, untilMs + (effect === null ? 0 : 180_000))
      .filter(({ sign }) => nodes.includes(timeline.nameOf(sign.from)));
    // Pacemaker logs its plan before the fencing, and does not carry it out if the fencing fails.
    const orders = nodes.flatMap((node) => ordersOn(timeline, node, beginMs, untilMs).map(({ sign }) => sign.state));
    if (orders.includes('failed') && !orders.includes('done') && !orders.includes('confirmed')) return null;
    if (hasLines(moved)) {
      const moves = [...new Set(moved.map(({ sign }) => `${sign.name} to ${sign.to}`))];
      return {
        text: `HA assigned ${listed(moves.length > 4 ? [...moves.slice(0, 3), `${moves.length - 3} more`] : moves)}`,
        evidence: moved,
      };
    }
    const reset = reasons.find(({ isReset }) => isReset);
    if (reset !== undefined)
      return reset.causes[0] === 'restart'
        ? null
        : {
            text: `any guests on ${listed(this.#inOrder(reset.only ?? nodes))} stopped`,
            evidence: reset.evidence,
            atMs: stepOf(reset).timeMs,
          };
    // Pacemaker stops the resources of a node without quorum, and systemd does not log that.
    const [first] = reasons;
    if (
      first === undefined ||
      isFenced ||
      endMs === Infinity ||
      timeline.hasProgram('pacemakerd', 'pacemaker-controld', 'crmd')
    )
      return null;
    const silences = nodes.map((node) =>
      timeline.coverage.silence(
        node,
        'system',
        beginMs,
        endMs,
        timeline.findAny(
          ['guest-stop', 'boot', 'shutdown', 'out-of-memory', 'no-memory'],
          node,
          beginMs - 60_000,
          endMs,
        ),
      ),
    );
    const isKnown = reasons.every(({ causes }) => !causes.includes('unknown') && !causes.includes('power-loss'));
    return isKnown && silences.every((one) => one !== null)
      ? { text: 'no guest stopped', evidence: first.evidence, silences }
      : null;
  }

  /** Advice on the cluster as a whole is given only where the cluster lacks the thing. */
  #remedy(chain: readonly Episode[], isDuringJob: boolean, hasLostQuorum: boolean, hasLeads: boolean): string | null {
    const timeline = this.#timeline;
    const { links, listed: members } = timeline.roster;
    const isCut = chain.some(
      ({ effect, reasons }) => effect === null && reasons.some(({ advice }) => advice === 'links'),
    );
    const ofLinks =
      timeline.links > 1
        ? 'All cluster links failed, so look for something they share: a switch, a NIC or a firewall.'
        : links === 1
          ? 'A second link on its own network keeps a node online when one link fails.'
          : null;
    const lacksQDevice =
      members.length === 2 &&
      !timeline.hasMark('witness') &&
      timeline.all('witness').length === 0 &&
      [...timeline.logs.values()].some(({ isRead }) => isRead);
    return sentences([
      hasLeads ? 'Review the unusual log lines first.' : null,
      isDuringJob
        ? timeline.hasMark('bwlimit')
          ? 'Lower the bandwidth limit of the backup, or move it off the cluster network.'
          : 'If backups and migrations have no bandwidth limit (bwlimit), set one.'
        : null,
      ...chain.flatMap(({ nodes, reasons }) =>
        reasons
          .toSorted((a, b) => Number(b.isAside === true) - Number(a.isAside === true))
          .map(({ remedy, pluralRemedy }) => (nodes.length > 1 ? (pluralRemedy ?? remedy) : remedy)),
      ),
      isCut ? ofLinks : null,
      hasLostQuorum && lacksQDevice ? 'With a QDevice, a two-node cluster keeps quorum when one node fails.' : null,
    ]);
  }

  /** The command that fetches the lines that are missing, and where to run it. */
  #command(chain: readonly Episode[], beginMs: number, untilMs: number): string | null {
    const { coverage, lacks, logs, roster } = this.#timeline;
    const wanted = chain.flatMap(({ nodes, reasons }) => [...nodes, ...reasons.flatMap(({ needs }) => needs ?? [])]);
    const lacking = [...new Set(wanted)].filter(
      (node) => logs.get(node)?.isRead !== true && coverage.silence(node, 'system', beginMs - 60_000, untilMs) === null,
    );
    if (lacking.length === 0) return null;
    const names =
      lacking.some((node) => roster.unnamed.includes(node)) || lacking.length > 4
        ? 'each node'
        : listed(this.#inOrder(lacking));
    if (lacks !== null)
      return `On ${names}, save the log with timestamps: journalctl -o short-iso-precise > $(hostname).log`;
    // A time without a zone was read as this machine's, so it is printed as the log has it.
    const isExact = [...logs.values()].every((log) => log.isExact);
    const time = (ms: number): string =>
      `${iso(isExact ? ms : ms - new Date(ms).getTimezoneOffset() * 60_000)
        .slice(0, 16)
        .replace('T', ' ')}${isExact ? ' UTC' : ''}`;
    return `On ${names}, save the log with: journalctl -o short-iso-precise --since "${time(beginMs - AROUND_MS)}" --until "${time(untilMs + AROUND_MS)}" > $(hostname).log`;
  }
}
