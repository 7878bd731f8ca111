/** Collects the cabling and Pacemaker's state on the agent's node in the background, so that a report never waits for these commands. */
import { randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import type { EngineStatus } from '../../core/health/observation/engine-status.ts';
import type { Observation, PacemakerStatus } from '../../core/health/observation/observation.ts';
import { askScript, readSections, type Answers } from '../../core/health/readers/sections.ts';
import { tryProgram } from '../../os/run-program.ts';
import { CONFIGURATION_FILE } from '../../core/pacemaker/read-cib.ts';
import { pickQuestions } from '../../core/inspect/observation/questions.ts';
import { readObservation } from '../../core/inspect/observation/read-observation.ts';
import { PACEMAKER_LOG } from '../../core/inspect/observation/signs.ts';

const QUESTION_S = 8;
const TIMEOUT_MS = 30_000;

interface Subject {
  readonly questions: readonly string[];
  /** The longest and the shortest time between two readings. */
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

  /** Returns the last reading. Starts a new one if it is too old, or if `sign`, a cheap indicator of changes, differs from last time. */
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
/** A write to Pacemaker's log triggers a reading. During a failover it writes constantly, so `minMs` limits the extra load. */
const ha = new Watch({ questions: ['running', 'cib', 'monitor'], maxMs: 30_000, minMs: 3_000 });

function readChangeTime(path: string): number | null {
  try {
    return statSync(path).mtimeMs;
  } catch {
    return null;
  }
}

/** Converts the Pacemaker resource id of a guest (`vm-100`) to the name that the app uses (`vm:100`). */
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
