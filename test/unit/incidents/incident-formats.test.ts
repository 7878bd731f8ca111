/** One incident in every form in which people save logs. The long test has journalctl's own output. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { timeAt } from '../../../agent/cli/health/since-time.ts';
import { explainFiles } from '../../../agent/core/incidents/explain-files.ts';
import { LineParser } from '../../../agent/core/incidents/lines/parse-lines.ts';
import { asFiles } from '../../node/incidents/judge.ts';
import { BEGIN_MS, explained, Logs, verdicts, without } from './incident-logs.ts';

process.env['TZ'] = 'UTC';

const logs = new Logs()
  .say(3, 10, 'systemd', 'Started cron.service.')
  .lose(100, [3], false)
  .boot(3, 200)
  .rejoin(213, [3]);
const clean = logs.texts();
const RIGHT = ['2026-06-10T13:01:4 pve3: power-loss'];

interface Line {
  readonly iso: string;
  readonly clock: string;
  readonly host: string;
  readonly program: string;
  readonly message: string;
}

const eachLog = <Text>(change: (text: string) => Text, texts = clean): Record<string, Text | string> =>
  Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, name.endsWith('.log') ? change(text) : text]));

const written = (format: (line: Line) => string): Record<string, string> =>
  eachLog((text) =>
    text.replace(
      /^(\S+) (\S+) ([\w-]+)(?:\[77\])?: (.*)$/gm,
      (_, iso: string, host: string, program: string, message: string) =>
        format({ iso, clock: iso.slice(11, 23), host, program, message }),
    ),
  );

async function found(texts: Readonly<Record<string, string | Uint8Array>>, writtenMs?: number): Promise<string[]> {
  const explanation = await explained(texts, writtenMs);
  // To ten seconds: some formats have no fractions.
  return verdicts(explanation).map(
    (verdict, at) =>
      `${new Date(Date.parse(explanation.incidents[at]?.begin ?? '') + 1_000).toISOString().slice(0, 18)} ${verdict}`,
  );
}

const rest = ({ host, program, message }: Line): string => `${host} ${program}[77]: ${message}`;
const fields = ({ iso, host, program, message }: Line): Record<string, string> => ({
  __CURSOR: `s=${'0'.repeat(400)}`,
  __REALTIME_TIMESTAMP: String(Date.parse(iso) * 1000),
  _HOSTNAME: host,
  SYSLOG_IDENTIFIER: program,
  MESSAGE: message,
});

const FORMATS: Readonly<Record<string, (line: Line) => string>> = {
  short: (line) => `Jun 10 ${line.clock.slice(0, 8)} ${rest(line)}`,
  French: (line) => `juin 10 ${line.clock}000 ${rest(line)}`,
  Russian: (line) => `июн 10 ${line.clock.slice(0, 8)} ${rest(line)}`,
  Japanese: (line) => ` 6月 10 ${line.clock.slice(0, 8)} ${rest(line)}`,
  'short-iso': (line) => `2026-06-10T15${line.clock.slice(2, 8)}+0200 ${rest(line)}`,
  'short-full': (line) => `Wed 2026-06-10 09${line.clock.slice(2, 8)} EDT ${rest(line)}`,
  'short-unix': (line) => `${(Date.parse(line.iso) / 1000).toFixed(6)} ${rest(line)}`,
  'no host': ({ iso, program, message }) => `${iso} ${program}[77]: ${message}`,
  'with-unit': ({ clock, host, program, message }) =>
    `Wed 2026-06-10 ${clock.slice(0, 8)} UTC ${host} ${{ kernel: 'kernel', systemd: 'init.scope[1]' }[program] ?? `${program}.service[77]`}: ${message}`,
  'RFC 3164': (line) => `<29>Jun 10 ${line.clock.slice(0, 8)} ${rest(line).replace(/^\S+/, '$&.example.org')}`,
  'RFC 5424': ({ iso, host, program, message }) =>
    `<29>1 ${iso} ${host} ${program} 77 - [timeQuality tzKnown="1"] ${message}`,
  json: (line) => JSON.stringify(fields(line)),
  'json-pretty': (line) => JSON.stringify(fields(line), null, '\t').replaceAll('": ', '" : '),
  export: (line) =>
    Object.entries(fields(line))
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  verbose: ({ clock, host, program, message }) =>
    `Wed 2026-06-10 ${clock}000 UTC [s=1;i=2]\n    _HOSTNAME=${host}\n    SYSLOG_IDENTIFIER=${program}\n    MESSAGE=${message}`,
  'the files of Corosync and Pacemaker': (line) =>
    line.program === 'corosync'
      ? `Jun 10 ${line.clock} [77] ${line.host} corosync notice  ${line.message.trim()}`
      : `Jun 10 ${line.clock} ${line.host} ${line.program} [77] (main) \t${line.message}`,
};

test('every format gives the same incident', async () => {
  for (const [name, format] of Object.entries(FORMATS)) assert.deepEqual(await found(written(format)), RIGHT, name);
});

test('so does a file as editors and terminals save it', async () => {
  const marked = eachLog((text) => text.replace(/^.*Linux version.*$/m, '-- Boot 0123456789abcdef0123456789abcdef --'));
  for (const [name, texts] of Object.entries({
    CRLF: eachLog((text) => `\ufeff${text.trimEnd().replaceAll('\n', '\r\n')}`),
    'UTF-16': eachLog((text) => Buffer.from(`\ufeff${text}`, 'utf16le')),
    'UTF-16 BE without a mark': eachLog((text) => Buffer.from(text, 'utf16le').swap16()),
    colours: eachLog((text) => text.replace(/\]: (.*)/g, ']: \u001b[0;1;39m$1\u001b[0m')),
    'cut at both ends': eachLog((text) => `embership (1.5) was\n${text}2026-06-10T13:0`),
    'a boot marker': marked,
    'quoted JSON': eachLog(
      (text) => text.replace(/^/gm, '> '),
      written((line) => JSON.stringify(fields(line))),
    ),
    reversed: eachLog((text) => text.trimEnd().split('\n').reverse().join('\n'), marked),
    'other names': {
      'a.txt': clean['pve1.log'] ?? '',
      'b.txt': clean['pve2.log'] ?? '',
      'c.log.1.gz': gzipSync(clean['pve3.log'] ?? ''),
      'notes.txt': 'pve3 again',
      'x.png': '\0',
    },
    'one central file': {
      'all.log': Object.values(without(clean, 'corosync.conf')).join('').split('\n').sort().join('\n'),
    },
    'the same lines twice': { ...clean, 'pve3-again.log': clean['pve3.log'] ?? '' },
  }))
    assert.deepEqual(await found(texts), RIGHT, name);
});

/** Breaks lines between words, as a mail program does. */
const wrapped = (text: string, width: number): string =>
  text.replace(new RegExp(`(?=.{${width + 1}})(.{1,${width}}) +`, 'g'), '$1\n');
const eachLine = (change: (line: string, number: number) => string, texts = clean): Record<string, string> =>
  eachLog((text) => `${text.trimEnd().split('\n').map(change).join('\n')}\n`, texts);

test('so do lines as people paste them, word for word', async () => {
  const short = written(FORMATS['short'] ?? rest);
  const evidence = async (texts: Readonly<Record<string, string>>): Promise<string[]> =>
    (await explained(texts)).incidents.flatMap((one) =>
      one.evidence.map(({ node, text, time }) => `${time} ${node} ${text.replace(/ +/g, ' ')}`),
    );
  for (const base of [clean, short]) {
    const expected = await evidence(base);
    assert.ok(expected.length > 3);
    for (const [name, texts] of Object.entries({
      indented: eachLine((line) => `    ${line}`, base),
      quoted: eachLine((line) => `> > ${line}`, base),
      'a list': eachLine((line) => `- \`${line}\``, base),
      'grep -n': eachLine((line, at) => `${at + 9}:${line}`, base),
      'grep -nC in files': eachLine((line, at) => `/var/log/syslog.1${at % 2 ? `:${at}:` : `-${at}-`}${line}`, base),
      'cat -n': eachLine((line, at) => `${String(at + 1).padStart(6)}\t${line}`, base),
      'a web page': eachLine((line) => line.replaceAll(' ', '\u00a0'), base),
      pdsh: eachLine((line) => `pve-7: ${line}`, base),
      Markdown: eachLine((line) => `${line.replace(/[[\]_]/g, '\\$&')}\n`, base),
      'a mail': eachLog((text) => `Hello,\n\nwhy this?\n\n${wrapped(text, 72)}\nThanks\n`, base),
      'a quoted mail': eachLog((text) => wrapped(text, 72).replace(/^/gm, '> '), base),
      'a terminal': eachLog((text) => text.replace(/.{80}(?=.)/g, (row) => `${row.trimEnd()}\n`), base),
      'prose between': eachLine((line, at) => (at % 3 === 0 ? `${line}\nand then 2 came` : line), base),
    }))
      assert.deepEqual(await evidence(texts), expected, name);
  }
});

test('the parser tells each mark of an omission', () => {
  const log = clean['pve1.log'] ?? '';
  const gapsIn = (text: string): number => {
    let gaps = 0;
    const parser = new LineParser(BEGIN_MS, { line: () => undefined, gap: () => (gaps += 1) });
    for (const line of text.split('\n')) parser.read(line);
    parser.end();
    return gaps;
  };
  assert.deepEqual(
    [log, `-- Boot 0123 --\n${log}`, `# journalctl | grep TOTEM\n${log}`, `${log}[...]\n${log}--\n${log}`].map(gapsIn),
    [0, 0, 0, 2],
  );
});

test('lines without a date count only when there are no others, and a note says so', async () => {
  const bare = written(({ program, message }) => `${program}[77]: ${message}`)['pve1.log'] ?? '';
  const alone = await explained({ paste: bare });
  assert.equal(alone.incidents.length, 1);
  assert.match(alone.notes.join(), /paste has no timestamps/);
  const fenced = await explained({
    paste: 'notice: Peer pve3 was terminated (reboot) by pve1 on behalf of crmd.7: OK',
  });
  assert.match(verdicts(fenced).join(), /^pve3: .*fenced/);
  const beside = await explained({ ...clean, paste: bare });
  assert.deepEqual(verdicts(beside), ['pve3: power-loss']);
  assert.match(beside.notes.join(), /paste has lines without a time/);
});

test("a file without zone and year takes them from the node's journal", async () => {
  const fenced = new Logs().lose(100, [3], false);
  for (const at of [110, 400])
    fenced.say(
      1,
      at,
      'pacemaker-controld',
      `notice: Peer pve3 was terminated (reboot) by pve1 on behalf of x.${at}: OK`,
    );
  const texts = fenced.texts();
  const copy = (texts['pve1.log'] ?? '')
    .replace(/^.*corosync.*\n/gm, '')
    .replace(/^2026-06-10T13(.{6})\S+/gm, 'Jun 10 21$1');
  const told = async (files: typeof texts): Promise<string[]> =>
    (await explained(files, Date.UTC(2030, 0))).incidents.map(({ begin, end }) => begin + end);
  assert.deepEqual(await told({ ...texts, 'pacemaker.log': copy }), await told(texts));
});

test('a log without years goes on over the new year', async () => {
  const late = logs.texts(() => (Date.UTC(2026, 11, 31, 23, 58) - BEGIN_MS) / 1000);
  const texts = eachLog(
    (text) => text.replace(/^2026-12-31T(.{8})\S+/gm, 'Dec 31 $1').replace(/^2027-01-01T(.{8})\S+/gm, 'Jan  1 $1'),
    late,
  );
  const [incident] = (await explained(texts, Date.UTC(2027, 2, 1))).incidents;
  assert.deepEqual(
    [incident?.begin.slice(0, 16), incident?.end.slice(0, 16)],
    ['2026-12-31T23:59', '2027-01-01T00:01'],
  );
});

test('the quick reading of like lines gives the times, programs and process ids of a full one', () => {
  const lines = [
    '2026-06-10T13:00:59.50+02:00 a sshd[7]: one',
    '2026-06-10T13:07:01.25+02:00 a sshd[81]: two',
    '2026-06-10T13:03:01.25+02:00 a sshd[x]: no process id',
    '2026-06-10T13:03:02.25+01:00 a sshd: three',
    '2026-06-10T14:03:02.25+01:00 a kernel: [1] four',
    '2026-06-10T14:04:02.25+01:00 a kernel[5]: five',
    '2026-06-10T14:04:03.25+01:00 a kernel:',
    '2026-06-10T14:05:03.25+01:00  a sshd[9]:   six',
    'Jun 10 13:00:01 b sshd[9]: seven',
    'Jun 10 13:59:01 a sshd[9]: eight',
    'Jun 10 13:59:02,5 a sshd[9]: nine',
    'Jun 10 13:59:03,7 ä sshd[9]: ten',
    'Jun 10 13:59:04 a pacemaker-based   [7] (cib_process) \tinfo: eleven',
    'Jun 10 13:59:05 a pacemaker-based   [812] (cib_process) \tinfo: twelve',
    'Jun 10 13:59:06 a crmd [7] (te:one) info: thirteen',
    'июн 10 13:00:01 a sshd[9]: fourteen',
    'июн 10 13:00:02 a kernel:  fifteen',
    'Mär 10 13:00:02  kernel: sixteen',
  ];
  const read = (own: readonly string[]): unknown[] => {
    const found: unknown[] = [];
    const parser = new LineParser(BEGIN_MS, { line: (line) => found.push({ ...line, byteAt: 0 }) });
    for (const line of own) parser.read(line);
    parser.end();
    return found;
  };
  // The parser reads a line that begins with a syslog priority without its cache. Both ways of reading must give the same result.
  assert.deepEqual(
    read(lines),
    lines.flatMap((line) => read([`<29>${line}`])),
  );
});

test('the fields of a long record of the journal are not taken for others that end like them', () => {
  const found: string[] = [];
  const parser = new LineParser(BEGIN_MS, {
    line: ({ timeMs, host, program, pid, message }) => found.push([timeMs, host, program, pid, message].join()),
  });
  const others = {
    _SOURCE_REALTIME_TIMESTAMP: '1',
    SYSLOG_PID: '1',
    UNIT_MESSAGE: 'x',
    _CMDLINE: '"_PID":"2"'.repeat(40),
  };
  const own = { __REALTIME_TIMESTAMP: '5000', _HOSTNAME: 'a', _COMM: 'shop', _PID: '7' };
  for (const MESSAGE of ['one', 'say "two"', [104, 105]]) parser.read(JSON.stringify({ ...others, ...own, MESSAGE }));
  assert.deepEqual(found, ['5,a,shop,7,one', '5,a,shop,7,say "two"', '5,a,shop,7,hi']);
});

test('what cannot be read is refused with the reason', async () => {
  const refusal = async (texts: Readonly<Record<string, string>>): Promise<string> => {
    const result = await explainFiles(asFiles(texts, 0));
    return result.ok ? '' : result.error.message;
  };
  assert.match(
    await refusal(written((line) => `[  100.000001] ${rest(line)}`)),
    /pve3.log has timestamps relative to boot.*short-iso-precise/,
  );
  assert.match(
    await refusal({ 'notes.log': 'Node: pve3 is down' }),
    /^notes.log has no log lines from cluster.* journalctl /,
  );
  assert.match(await refusal({ 'pve1.log': '' }), /^pve1.log is empty/);
  assert.match(await refusal({}), /^There is no log to analyze/);
});

test('--since takes the times of journalctl', () => {
  for (const [text, seconds] of Object.entries({
    '2h': -7_200,
    '-90s': -90,
    '30 min ago': -1_800,
    '12:30': -1_800,
    yesterday: -37 * 3_600,
    '2026-06-10': -13 * 3_600,
  }))
    assert.equal(timeAt(text, BEGIN_MS), BEGIN_MS + seconds * 1000, text);
  assert.throws(() => timeAt('5', BEGIN_MS), /It must be a time/);
});
