/** A grammar lists every line that a tool prints, and says which of them mean trouble. match-line.ts applies it. Pure. */
import type { PrintedTrouble, Topic } from '../../health/observation/printed-trouble.ts';

/** The named groups of a pattern. Their text keeps its letter case, unless the name is `state`, `kind` or begins with `tool`. */
export type Groups = Readonly<Record<string, string | undefined>>;

export interface LineForm {
  /** The source of a pattern for the whole line, without its bullet and with single spaces. */
  readonly pattern: string;
  /** Any text may follow the pattern. */
  readonly isOpen?: true;
  /** The source of a pattern for the usual end of an open line. A wrapped line is joined up to there. */
  readonly end?: string;
  /** It counts only for a line that fits no other form. */
  readonly isFallback?: true;
  /** The line is distinct enough to begin an output, because people often copy only a part. */
  readonly begins?: true;
  /** The place of the line in the output. A line of an earlier place begins the next output. */
  readonly place?: number;
  /** An output has it once for each `state`, `kind` and `node`, so a repetition begins the next output. */
  readonly isSingle?: true;
  /** The line heads a section of this name. */
  readonly opens?: string;
  /** The line occurs only in that section. */
  readonly below?: string;
  readonly needsBullet?: true;
  /** Unless it means trouble, the line gives no fact, and is listed as not used. */
  readonly isUnused?: true;
  /** The groups `resource`, `node` and `names` say what the trouble is about. `above` has the last `clone` and `host` of earlier lines. */
  readonly trouble?: Topic | ((groups: Groups, above: Groups, text: string) => Topic | undefined);
  /** The subject of the trouble, where the line names none. */
  readonly subject?: string;
  /** The trouble is also about the last clone or host that an earlier line has named. */
  readonly inherits?: 'clone' | 'host';
}

export interface ReadLine {
  /** As the tool prints it, but without its bullet and with single spaces. */
  readonly text: string;
  readonly depth: number;
  readonly form: LineForm;
  readonly groups: Groups;
}

export type Trouble = Omit<PrintedTrouble, 'tool'>;

export interface Grammar {
  readonly kind: 'quorum' | 'links' | 'qdevice' | 'pacemaker' | 'ha' | 'unit' | 'failure' | 'standalone' | 'message';
  /** The name that a finding gives as the source of a line. */
  readonly tool: string;
  /** Below a prompt with this command, the output belongs to the host of that prompt. */
  readonly command: RegExp;
  readonly forms: readonly LineForm[];
  /** An output that has no trouble and lacks this says nothing. */
  readonly content?: RegExp;
  /** Finds the trouble that only several lines show together. */
  readonly findTrouble?: (lines: readonly ReadLine[], isFragment: boolean) => Trouble[];
  /** Corrects the trouble of single lines that another line gives a different meaning. */
  readonly reviseTrouble?: (troubles: readonly Trouble[], lines: readonly ReadLine[]) => Trouble[];
}

export const DATE = String.raw`(?<date>\w{3} \w{3} \d\d? \d\d:\d\d:\d\d \d{4})`;

/** Any tool may print these among its other lines. */
export const MESSAGE: LineForm = {
  pattern: String.raw`(?:\(?\w+_\w+\)? )?(?:Error|ERROR|error|Warning|WARNING|warning|crit|TASK ERROR): (?=\S)`,
  isOpen: true,
  isFallback: true,
  trouble: 'message',
};

/** Picks the topic of the first pattern that a text has. */
export const pickTopic = (text: string, topics: Readonly<Partial<Record<Topic, RegExp>>>): Topic | undefined =>
  (Object.keys(topics) as Topic[]).find((topic) => topics[topic]?.test(text));
