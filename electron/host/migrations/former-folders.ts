/**
 * On macOS and Windows, earlier releases kept the browser's settings in ~/.config. They are merged into the shared folder, and stay
 * where they are.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { withoutFullStop } from '../../../agent/core/typography.ts';
import { readFileOrNull, replaceFile } from '../../../agent/os/durable-file.ts';
import type { HostAddress } from '../api.ts';
import type { SavedMark } from '../cluster-marks.ts';
import { withoutDefaultName } from '../fleet/host-names.ts';
import { reasonOf, saveLine } from '../saving.ts';
import { loadSettings, type Saved, saveSettings } from '../settings.ts';
import { examineStore } from '../stores/store.ts';
import { ANY_HOSTS } from './hosts-format-1.ts';

/** Has a digest of each entry that was taken over, so that one that the user removes afterwards does not come back. */
const TAKEN = 'taken-over';
/** Of these files, the shared folder's own one counts. */
const WHOLE_FILES = ['browser-port', 'start-without-lab', 'window.json', 'secrets.json'];

/** Calls `take` with those of the entries that were never taken over, and notes them once it has succeeded. */
type Once = <T>(name: string, entries: readonly T[], take: (fresh: T[]) => void) => void;

/** Returns a sentence for each file that could not be used. It is tried again at the next start. */
export function takeOver(from: string, to: string): string[] {
  const warnings: string[] = [];
  const attempt = (name: string, work: () => void): void => {
    try {
      work();
    } catch (error) {
      warnings.push(`${join(from, name)} could not be migrated to ${to}: ${withoutFullStop(reasonOf(error))}.`);
    }
  };
  const once: Once = (name, entries, take) => {
    const taken = new Set(linesIn(join(to, TAKEN)));
    const digestOf = (entry: unknown): string =>
      createHash('sha256')
        .update(JSON.stringify([name, entry]))
        .digest('hex')
        .slice(0, 16);
    const fresh = entries.filter((entry) => !taken.has(digestOf(entry)));
    if (fresh.length === 0) return;
    take(fresh);
    saveLine(join(to, TAKEN), fresh.map(digestOf).join('\n'));
  };
  attempt('hosts.json', () => takeHosts(from, to, once));
  const takeLines = (name: string): void =>
    once(name, linesIn(join(from, name)), (fresh) => {
      const own = new Set(linesIn(join(to, name)));
      const missing = fresh.filter((line) => !own.has(line));
      if (missing.length > 0) saveLine(join(to, name), missing.join('\n'));
    });
  for (const name of ['known_hosts', 'adopted-applies.jsonl']) attempt(name, () => takeLines(name));
  attempt('tasks', () => {
    const years = existsSync(join(from, 'tasks')) ? readdirSync(join(from, 'tasks')) : [];
    for (const year of years.filter((name) => name.endsWith('.jsonl'))) takeLines(join('tasks', year));
  });
  for (const name of WHOLE_FILES) {
    attempt(name, () => {
      const contents = readFileOrNull(join(from, name));
      if (contents === null) return;
      once(name, [name], () => existsSync(join(to, name)) || replaceFile(join(to, name), contents, 0o600));
    });
  }
  return warnings;
}

const linesIn = (file: string): string[] =>
  (readFileOrNull(file)?.toString('utf8') ?? '').split(/\r?\n/).filter((line) => line !== '');

function takeHosts(from: string, to: string, once: Once): void {
  const { fault, value: former } = examineStore(from, ANY_HOSTS);
  if (fault !== null) throw new Error(`it ${fault.clause}`);
  if (former === null) return;
  const entries = [...former.hosts, ...former.marks, ...Object.entries(former.maintenance)];
  once('hosts.json', entries, (fresh) => {
    const own = loadSettings(to);
    const isFresh = (entry: unknown): boolean => fresh.some((one) => one === entry);
    const maintenance = fresh.filter((entry): entry is [string, number] => Array.isArray(entry));
    const added = {
      hosts: former.hosts.filter(isFresh),
      marks: former.marks.filter(isFresh),
      maintenance: Object.fromEntries(maintenance),
    };
    saveSettings(to, joined(own, added, former.hosts), own);
  });
}

const loginOf = ({ user, address, port, jump }: HostAddress): string => JSON.stringify([user, address, port, jump]);

/**
 * A user who missed a host in the window has entered it there again, under another id. It stays one host, and a cluster that is
 * read-only on either side stays so. `formerHosts`: all hosts to which the marks of `added` may refer.
 */
function joined(own: Saved, added: Saved, formerHosts: Saved['hosts']): Saved {
  const twinOf = ({ id, host }: Saved['hosts'][number]): string | undefined =>
    (own.hosts.find((one) => one.id === id) ?? own.hosts.find((one) => loginOf(one.host) === loginOf(host)))?.id;
  const ids = new Map(formerHosts.map((one) => [one.id, twinOf(one) ?? one.id]));
  const completed = own.hosts.map(({ id, host }) => {
    const twin = added.hosts.find((one) => ids.get(one.id) === id)?.host;
    if (twin === undefined) return { id, host };
    const name = withoutDefaultName(host).name || twin.name;
    return { id, host: { ...host, name, identityFile: host.identityFile ?? twin.identityFile } };
  });
  let marks: readonly SavedMark[] = own.marks;
  for (const mark of added.marks) {
    const hosts = mark.hosts.map((id) => ids.get(id) ?? id);
    const same = marks.filter((one) => one.hosts.some((id) => hosts.includes(id)));
    const whole = {
      hosts: [...new Set([...same.flatMap((one) => one.hosts), ...hosts])],
      colour: same.find(({ colour }) => colour !== null)?.colour ?? mark.colour,
      readOnly: [mark, ...same].some(({ readOnly }) => readOnly),
    };
    marks = [...marks.filter((one) => !same.includes(one)), whole];
  }
  const standby = Object.entries(added.maintenance).map(([id, sinceMs]) => [ids.get(id) ?? id, sinceMs] as const);
  return {
    hosts: [...completed, ...added.hosts.filter((one) => twinOf(one) === undefined)],
    marks,
    maintenance: { ...Object.fromEntries(standby), ...own.maintenance },
  };
}
