/** Asks the agent's own node the collector's questions that need a program. It keeps the answers, so that no report waits for them. */
import { randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import type { EngineStatus } from '../../health/observation/engine-status.ts';
import type { Observation, PacemakerStatus } from '../../health/observation/observation.ts';
import { askScript, readSections, type Answers } from '../../health/readers/sections.ts';
import { CONFIGURATION_FILE } from '../../os/pacemaker-note.ts';
import { tryProgram } from '../../os/run-program.ts';
import { pickQuestions } from './questions.ts';
import { readObservation } from './read-observation.ts';
import { PACEMAKER_LOG } from './signs.ts';

const QUESTION_S = 8;
const TIMEOUT_MS = 30_000;

interface Subject {
  readonly questions: readonly string[];
  /** The questions are repeated after this time in any case, and never before `minMs`. */
  readonly maxMs: number;
  readonly minMs: number;
}

class Watch {
  readonly #subject: Subject;
  #asked: { readonly sign: string; readonly atMs: number } | null = null;
  #isReading = false;
  #latest: Observation | null = null;

  constructor(subject: Subject) {
    this.#subject = subject;
  }

  /** Returns the last reading, and begins another one if that is old or the sign has changed. */
  poll(sign: string, nowMs: number): Observation | null {
    const { maxMs, minMs } = this.#subject;
    const ageMs = Math.abs(nowMs - (this.#asked?.atMs ?? Infinity));
    if (!this.#isReading && ageMs >= (this.#asked?.sign === sign ? maxMs : minMs)) {
      this.#asked = { sign, atMs: nowMs };
      void this.#read(nowMs);
    }
    return this.#latest;
  }

  async #read(atMs: number): Promise<void> {
    const { questions } = this.#subject;
    const mark = `=${randomBytes(12).toString('hex')}=`;
    const script = askScript(pickQuestions(...questions), mark, QUESTION_S);
    this.#isReading = true;
    const answers: Answers = await tryProgram('sh', ['-c', script], { timeoutMs: TIMEOUT_MS }).then(
      ({ stdout }) => readSections(stdout, mark),
      () => new Map(questions.map((name) => [name, { kind: 'late' }])),
    );
    this.#isReading = false;
    this.#latest = readObservation(answers, atMs, this.#latest);
  }
}

const network = new Watch({ questions: ['cabling'], maxMs: 120_000, minMs: 0 });
/** Pacemaker logs all the time during a failover, when the node has more urgent work. */
const ha = new Watch({ questions: ['running', 'cib', 'monitor'], maxMs: 30_000, minMs: 3_000 });

function readChangeTime(path: string): number | null {
  try {
    return statSync(path).mtimeMs;
  } catch {
    return null;
  }
}

/** pacemaker/written.ts calls the resource of a guest `vm-100`, and an observation `vm:100`. */
const toGuestName = (id: string): string => id.replace(/^(vm|ct)-(\d+)$/, '$1:$2');

const withGuestNames = ({ failedActions = [], resources, ...status }: PacemakerStatus): PacemakerStatus => ({
  ...status,
  resources: resources.map((resource) => ({ ...resource, id: toGuestName(resource.id) })),
  failedActions: failedActions.map((action) => ({ ...action, resource: toGuestName(action.resource) })),
});

function pollHa({ engine, ringId }: EngineStatus, nowMs: number): Partial<Observation> {
  const cibMs = engine === 'corosync' ? readChangeTime(CONFIGURATION_FILE) : null;
  const found = cibMs === null ? null : ha.poll(`${ringId?.sequence} ${cibMs} ${readChangeTime(PACEMAKER_LOG)}`, nowMs);
  if (found === null) return {};
  const { cib, pacemaker } = found;
  return {
    cib,
    pacemaker: pacemaker.state === 'known' ? { ...pacemaker, value: withGuestNames(pacemaker.value) } : pacemaker,
  };
}

/** Returns the facts that have been read so far. There are none outside of a cluster. */
export function watchNode(status: EngineStatus | null, nowMs: number): Partial<Observation> {
  if (status === null) return {};
  const links = status.links.map(({ state }) => state).join();
  const cabling = network.poll(`${status.configVersion} ${links}`, nowMs)?.cabling;
  return { ...(cabling && { cabling }), ...pollHa(status, nowMs) };
}
