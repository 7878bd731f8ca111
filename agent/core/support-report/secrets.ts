/** Removes passwords, tokens and keys from the files and logs of a report. In doubt it removes too much. */
import { REMOVED, rule, SECRET_NAME, withoutSecrets } from '../tool-output/secrets.ts';
import { KNOWN_PROGRAMS } from '../incidents/signs/read-sign.ts';
import { lookupTable } from '../lookup-table.ts';

/** These commands explain drop-outs, and take no secret in plain words. */
const HARMLESS = String.raw`(?:[\w/]*/)?(?:ip6?tables|ip (?:link|addr|route) (?:set|add|del|flush)|if(?:up|down|reload)|ethtool|systemctl|apt|apt-get)(?: [\w.:/,-]+)*$`;

/** A report goes to strangers, and any word of a command or of its environment may be a password. Only the program's name stays. */
const OF_COMMANDS = [
  rule(String.raw`( ; ENV=)(.*?)(?= ; COMMAND=|$)`, undefined, 'g'),
  rule(String.raw`(\(command continued\) )(.+)`, undefined, 'g'),
  rule(
    String.raw`((?:COMMAND=|\bCMD(?:END)? \(|ran command )(?!${HARMLESS})(?:[\w./-]+ |(?![\w./-]+\)?$)))(.+)`,
    undefined,
    'g',
  ),
];

/** A private key of 8192 bits has about a hundred lines. */
const MAX_KEY_LINES = 120;
/** Shorter values occur in other lines by chance. */
const MIN_KNOWN_LENGTH = 6;
const MAX_KNOWN = 500;

/** It remembers the secrets of the settings, and removes them also from lines that do not call them so. */
export class SecretFilter {
  readonly #names: readonly string[];
  readonly #known = new Set<string>();
  #knownPattern: RegExp | null = null;

  /** `names`: those of the cluster and its nodes. A password that equals one of them is removed only where it is called a password. */
  constructor(names: readonly string[] = []) {
    this.#names = [...names, ...KNOWN_PROGRAMS];
  }

  learn(settings: string): void {
    for (const line of settings.split(/\r?\n/).filter((one) => !/^\s*#/.test(one)))
      withoutSecrets(line, OF_COMMANDS, (found) => {
        const value = found.trim().replace(/^(["'])(.*)\1$/, '$2');
        for (const one of [value, fromXml(value), value.slice(value.indexOf(':') + 1)]) {
          const isUsable = one.length >= MIN_KNOWN_LENGTH && !one.includes(REMOVED) && !this.#names.includes(one);
          if (isUsable && this.#known.size < MAX_KNOWN) this.#known.add(one);
        }
      });
    const values = [...this.#known].sort((a, b) => b.length - a.length);
    const choice = values.map(RegExp.escape).join('|');
    // The fraction of a second may equal a password of digits.
    this.#knownPattern =
      choice === '' ? null : new RegExp(`(?<![A-Za-z0-9]|:\\d\\d\\.)(?:${choice})(?![A-Za-z0-9])`, 'g');
  }

  /** Returns a function for the lines of one text, in their order. */
  lines(): (line: string) => string {
    let keyLines = 0;
    return (line) => {
      const record = line.startsWith('{"') ? recordIn(line) : null;
      if (record !== null) return JSON.stringify(this.data(record));
      let text = line;
      if (line.includes('PRIVATE KEY')) {
        const begins = /-----BEGIN [A-Z ]*PRIVATE KEY/.test(line);
        keyLines = begins && !line.includes('-----END') ? MAX_KEY_LINES : 0;
        text = line.replace(/-----BEGIN [A-Z ]*PRIVATE KEY.*/, REMOVED);
      } else if (keyLines > 0) {
        keyLines -= 1;
        text = line.replace(/(^\s*|: +)[A-Za-z0-9+/]+=*\s*$/, `$1${REMOVED}`);
      }
      return withoutSecrets(
        this.#knownPattern === null ? text : text.replace(this.#knownPattern, REMOVED),
        OF_COMMANDS,
      );
    };
  }

  text(text: string): string {
    return text.split(/\r?\n/).map(this.lines()).join('\n');
  }

  /** A copy of plain data, without secrets in its texts. */
  data<T>(data: T): T {
    return JSON.parse(JSON.stringify(data), (name, value: unknown) =>
      typeof value !== 'string' ? value : SECRET_NAME.test(name) ? REMOVED : this.text(value),
    ) as T;
  }
}

function recordIn(line: string): object | null {
  try {
    return JSON.parse(line) as object;
  } catch {
    return null;
  }
}

const ENTITIES: Readonly<Record<string, string>> = lookupTable({ amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" });
const fromXml = (value: string): string => value.replace(/&(\w+);/g, (all, name: string) => ENTITIES[name] ?? all);
