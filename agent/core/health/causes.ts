/** Joins the findings of all sources into one list of causes, each with its effects, and the most harmful first. Pure. */
import { CHECK_IDS, findingKey, HARMS, inlineCommands, SEVERITIES, withEffects, type Finding } from './finding.ts';

const IMPACTS = [...HARMS, 'unknown', 'off', 'advice'];

/** Lower is worse. While the state of the cluster is unknown, a service may be down. */
const rankOf = ({ id, impact = 'advice', severity }: Finding): number =>
  (severity === 'info' ? 100 : 0) +
  IMPACTS.indexOf(id === 'state-unknown' ? 'service' : impact) * SEVERITIES.length +
  SEVERITIES.indexOf(severity);

/** A cause and its effects, the most harmful first. */
export const listByHarm = (cause: Finding): Finding[] => withEffects(cause).sort((a, b) => rankOf(a) - rankOf(b));

/** A node in standby is absent too, but that is only a note. */
export const isAbsence = ({ fault, severity }: Finding): boolean => fault === 'node-absent' && severity !== 'info';

const identify = (found: Finding): string => `${findingKey(found)} ${found.message}`;

/** The checks, the nodes and a health check may each have the same finding, by itself or below its cause. */
function listUnexplained(findings: readonly Finding[]): Finding[] {
  const seen = new Set(findings.flatMap((found) => withEffects(found).slice(1)).map(identify));
  return findings.filter((found) => !seen.has(identify(found)) && seen.add(identify(found)));
}

/** The port that is down is more use than the general advice to restore the connection, so it comes first. */
function joinAdvice({ isDeferred, ports = [], remedy: own }: Finding, { remedy }: Finding): Finding['remedy'] {
  if (ports.length === 0 || isDeferred === true || own === null) return remedy;
  const first = inlineCommands(own);
  const general = remedy && inlineCommands(remedy);
  return { ...general, ...first, text: `${first.text} ${general?.text ?? ''}`.trim() };
}

/**
 * A lost quorum and the reset that follows are effects of the nodes that are out. Where nothing explains their absence, they are one
 * cause. Its advice is that of the most urgent effect.
 */
function joinAbsences(causes: readonly Finding[]): readonly Finding[] {
  const absences = causes.filter(isAbsence);
  const first = causes.find((found) => !isAbsence(found) && withEffects(found).some(isAbsence)) ?? absences[0];
  // A node that is cut off reports its own lack of quorum, which must not become its own effect.
  const following = ['reset-coming', 'no-quorum'].flatMap((id) =>
    causes.filter((found) => found.fault === id && found !== first),
  );
  const [urgent] = following;
  if (first === undefined || urgent === undefined) return causes;
  const { doNot } = urgent.remedy ?? {};
  const joined: Finding = {
    ...first,
    effects: [...(first.effects ?? []), ...absences.filter((found) => found !== first), ...following],
    ...(first.remedy && doNot && { remedy: { doNot, ...first.remedy } }),
    ...(isAbsence(first) && { remedy: joinAdvice(first, urgent), ...(urgent.fix && { fix: urgent.fix }) }),
  };
  return causes.flatMap((found) =>
    found === first ? joined : absences.includes(found) || following.includes(found) ? [] : found,
  );
}

/** A node that is cut off can only guess why the others are silent. The finding of its absence knows better, and has the advice. */
const withoutGuess = (found: Finding): readonly Finding[] =>
  found.isFromNode && found.fault === 'no-quorum' && found.effects?.some(isAbsence) ? found.effects : [found];

/** A partial capture always asks for more output. Each fault that it shows comes first, and a lost quorum after what may have caused it. */
export function putRequestsLast(causes: readonly Finding[]): Finding[] {
  const lacksQuorum = causes.some(({ fault }) => fault === 'no-quorum');
  const placeOf = ({ check, fault, impact, severity }: Finding): number => {
    if (severity === 'info' || impact === 'unknown') return severity === 'info' ? 4 : 3;
    return fault === 'no-quorum' ? 1 : lacksQuorum && check === 'quorum' ? 0 : 2;
  };
  return causes.toSorted((a, b) => placeOf(a) - placeOf(b));
}

/** A fix that runs against a clock comes first, and then the most harmful cause. */
export function listCauses(findings: readonly Finding[]): Finding[] {
  // The top of every page names the nodes that are not connected.
  const causes = joinAbsences(listUnexplained(findings.filter(({ id }) => id !== 'unseen')).flatMap(withoutGuess));
  return causes
    .map((cause) => {
      const [worst = cause] = listByHarm(cause);
      const urgency = Number(cause.remedy?.averts !== undefined);
      // A node that is out costs more redundancy than a link that has a spare.
      const loss = Number(withEffects(cause).some(isAbsence));
      return { cause, urgency, loss, rank: rankOf(worst), place: CHECK_IDS.indexOf(worst.check ?? 'quorum') };
    })
    .sort((a, b) => b.urgency - a.urgency || a.rank - b.rank || b.loss - a.loss || a.place - b.place)
    .map(({ cause }) => cause);
}
