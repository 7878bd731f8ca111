/** The lines that no rule knows: which of them an incident shows, and how they get there from a node. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { Incident } from '../../../agent/core/incidents/incident.ts';
import { LineFinder } from '../../../agent/core/incidents/lines/lines-around.ts';
import { explainNodes, logText, readNodeLogs } from '../../../agent/core/incidents/nodes/read-nodes.ts';
import { BEGIN_MS, cut, dead, explained, Logs, without } from './incident-logs.ts';
import { STORIES } from './incident-stories.ts';

const SUDO = 'ann : TTY=pts/0 ; PWD=/home/ann ; USER=root ; COMMAND=';
const WORDS = 'gasket flange rotor spindle tunes rewinds polishes stacks quietly twice upper lower'.split(' ');

function dice(seed: number): (sides: number) => number {
  let state = seed * 2_654_435_761;
  return (sides) => Math.floor(((state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0) / 2 ** 32) * sides);
}

/** Makes six hours of an ordinary log. The distribution's timers each run once, near its end, so that they look rare. */
function withRoutine(logs: Logs, roll: (sides: number) => number): Logs {
  for (const id of logs.ids) {
    logs.say(
      id,
      50,
      'CRON',
      '(root) CMD (test -x /usr/sbin/anacron || { cd / && run-parts --report /etc/cron.daily; })',
    );
    for (const unit of ['man-db.service - Daily man-db regeneration', 'Rotate log files', 'user@1000.service'])
      logs.say(id, 60, 'systemd', `Starting ${unit}...`, `Finished ${unit}.`);
    for (let at = -21_600; at < 90; at += 30 + roll(60)) {
      const unit = `${WORDS[roll(2)]}-${WORDS[roll(2)]}.service`;
      const [program, ...messages] = [
        [
          'CRON',
          'pam_unix(cron:session): session opened for user root(uid=0)',
          `(root) CMD (/opt/${unit} 2>error.log)`,
        ],
        ['systemd', `Starting ${unit}...`, `${unit}: Deactivated successfully.`, `Finished ${unit}.`],
        ['sshd', `Accepted publickey for backup from 10.0.0.${roll(200)} port ${roll(60_000)} ssh2`],
        ['sudo', `nagios : PWD=/ ; USER=root ; COMMAND=/usr/lib/nagios/check_disk -w ${roll(90)}`],
        ['pveproxy', `worker ${roll(60_000)} started`],
        ['postfix/qmgr', `${roll(60_000)}A: from=<root@pve${id}>, size=${roll(9_000)}, nrcpt=1 (queue active)`],
      ][roll(6)] as [string, ...string[]];
      logs.say(id, at, program, ...messages).say(id, at + 1, 'pvestatd', `status update time (5.${roll(999)} seconds)`);
    }
  }
  return logs;
}

const shown = (incident?: Incident): string[] =>
  incident?.unusual.map(({ program, text }) => `${program}: ${text}`) ?? [];
const first = async (logs: Logs): Promise<Incident | undefined> => (await explained(logs.texts())).incidents[0];

test('a line of a made-up program before an incident is shown, and the routine around it is not', async () => {
  for (const [seed, [name, story]] of Object.entries(STORIES).entries()) {
    if (seed % 4 > 0) continue;
    const roll = dice(seed + 1);
    const program = `${WORDS[roll(4)]}d`;
    const text = Array.from({ length: 3 + roll(4) }, () => WORDS[roll(12)]).join(' ');
    const logs = withRoutine(story.logs(), roll).say(1 + roll(2), 90 - roll(400), program, text);
    const texts = logs.texts();
    assert.ok(Object.values(texts).join('').split('\n').length > 1_500);
    const [incident] = (await explained(texts)).incidents;
    assert.equal(`${incident?.nodes.join('+')}: ${incident?.causes.join(', ')}`, story.verdicts[0], name);
    assert.ok(shown(incident).includes(`${program}: ${text}`), `${name}: ${shown(incident).join('\n')}`);
    assert.deepEqual(
      shown(incident).filter((line) =>
        /^(?:CRON|systemd: (?:Start|Fini)|sshd|sudo|pveproxy|postfix|pvestatd)/.test(line),
      ),
      [],
      name,
    );
  }
});

test('a command, an installation, a login and errors are shown, and quoted beside an open cause', async () => {
  const logs = withRoutine(cut(), dice(1))
    .say(3, -200, 'sshd', 'Accepted publickey for ann from 10.0.0.9 port 4711 ssh2')
    .say(3, 95, 'sudo', `${SUDO}/usr/sbin/iptables -P INPUT DROP`)
    .say(3, 97, 'kernel', 'bnx2x 0000:01:00.0 eno1: Fatal error in block 7')
    .say(3, 98, 'kernel', 'bnx2x 0000:01:00.1 eno2: Fatal error in block 9');
  const stamp = new Date(BEGIN_MS + 20_000).toLocaleString('sv');
  const incident = (
    await explained({
      ...without(logs.texts(), 'pve3.log'),
      'pve3/syslog': logs.texts()['pve3.log'] ?? '',
      'pve3/dpkg.log': `${stamp} upgrade ifupdown2:all 3.2 3.3\n${stamp} status installed ifupdown2:all 3.3\n`,
    })
  ).incidents[0];
  assert.deepEqual(
    incident?.unusual.map(({ node, program, count = 1 }) => `${node} ${program} ${count}`),
    ['pve3 sshd 1', 'pve3 dpkg 1', 'pve3 sudo 1', 'pve3 kernel 2'],
  );
  assert.match(incident.unusual[3]?.text ?? '', /eno1: Fatal error in block 7$/);
  assert.match(
    incident.summary,
    /Unrecognized messages .* "COMMAND=\/usr\/sbin\/iptables -P INPUT DROP", and kernel .*Fatal/,
  );
  assert.match(incident.remedy ?? '', /^Review the unusual log lines first/);
});

test('commands and packages whose names have digits do not hide each other', async () => {
  const logs = cut();
  for (let at = -7_000; at < 90; at += 60)
    logs.say(3, at, 'sudo', `${SUDO}/usr/bin/python3 /tmp/check${at + 9_000}.py`);
  const lines = [
    ['dpkg', 'upgrade vim:amd64 9.0 9.1'],
    ['dpkg', 'upgrade libknet1:amd64 1.28 1.30'],
    ['dnf', 'Upgraded: vim-9.1-2.el9.x86_64'],
    ['dnf', 'Upgraded: nftables-1.0.9-3.el9.x86_64'],
    ['sudo', `${SUDO}/sbin/ifdown eno4`],
    ['sudo', `${SUDO}/sbin/ifdown eno1`],
    ['sudo', `${SUDO}/sbin/ip6tables-restore /etc/rules.v6`],
  ] as const;
  lines.forEach(([program, text], at) => logs.say(3, 90 + at, program, text));
  assert.deepEqual(
    shown(await first(logs)),
    lines.map((line) => line.join(': ')),
  );
});

test('a unit or a cron job that starts for the first time is shown', async () => {
  const logs = withRoutine(cut(), dice(1))
    .say(3, -3_520, 'systemd', 'Starting hourly-report.service...')
    .say(3, 80, 'systemd', 'Starting hourly-report.service...')
    .say(3, 90, 'CRON', '(root) CMD (/opt/flush-rules 2>error.log)')
    .say(
      3,
      95,
      'systemd',
      'Starting lockdown.service - Close all ports...',
      'Finished lockdown.service - Close all ports.',
    );
  const incident = await first(logs);
  assert.deepEqual(shown(incident), [
    'CRON: (root) CMD (/opt/flush-rules 2>error.log)',
    'systemd: Starting lockdown.service - Close all ports...',
  ]);
  assert.match(incident?.summary ?? '', /just before: .*"Starting lockdown/);
  // A short log does not show how often cron runs a job.
  assert.deepEqual(shown(await first(cut().say(3, 90, 'CRON', '(root) CMD (/opt/poll)'))), []);
});

test('a pause is a silence only if it is long for that log', async () => {
  const silences = async (everySeconds: number, pauseSeconds: number): Promise<number | undefined> => {
    const logs = new Logs().lose(100, [3], false).rejoin(100 + pauseSeconds, [3]);
    for (let at = 100; at > -500; at -= everySeconds) logs.say(3, at, 'shop', 'served a page');
    return (await first(logs))?.gaps.filter(({ kind }) => kind === 'silence').length;
  };
  assert.deepEqual(
    [
      await silences(1, 9),
      await silences(15, 20),
      await silences(1, 20),
      await silences(60, 50),
      await silences(60, 130),
    ],
    [0, 0, 1, 0, 1],
  );
});

test('an error of cron or of a session is no routine', async () => {
  const logs = withRoutine(cut(), dice(1))
    .say(3, 95, 'cron', "(CRON) error (can't fork)")
    .say(3, 96, 'sshd', 'pam_systemd(sshd:session): Failed to create session: Connection timed out');
  assert.deepEqual(
    (await first(logs))?.unusual.map(({ program }) => program),
    ['cron', 'sshd'],
  );
});

test('a rare line before an early incident outlasts a week of hourly jobs', async () => {
  const logs = cut().say(3, 95, 'gasketd', 'tunes the rotor');
  const jobs = WORDS.flatMap((one) => WORDS.map((other) => `${one} ${other}`));
  for (let hour = 1; hour <= 168; hour += 1) logs.say(3, hour * 3_600, 'shop', ...jobs);
  assert.deepEqual(shown(await first(logs)), ['gasketd: tunes the rotor']);
});

test('an error just before a lost link is quoted, and an older one is only listed', async () => {
  const logs = cut()
    .say(3, 20, 'smartd', 'Device /dev/sda failed to read its log')
    .say(3, 98, 'kernel', 'pcieport 0000:00:1c.0: AER: Uncorrected (Fatal) error received')
    .say(3, 100, 'kernel', 'igb 0000:01:00.0 eno1: NIC Link is Down');
  const incident = await first(logs);
  assert.equal(shown(incident).length, 2);
  assert.match(incident?.summary ?? '', /eno1 lost its link\..* just before: kernel on pve3 wrote "pcieport[^"]*"\.$/);
});

test('a line that follows the fault within its second is listed, and not quoted as coming before it', async () => {
  const paste = ['corosync.service: Main process exited, code=exited, status=18/n/a', 'Failed to start Corosync.']
    .map((text) => `Jun 10 13:00:01 db1 systemd[1]: ${text}\n`)
    .join('');
  const [incident] = (await explained({ paste })).incidents;
  assert.deepEqual(shown(incident), ['systemd: Failed to start Corosync.']);
  assert.match(incident?.summary ?? '', /because one was already running\.$/);
});

test('an answer has the arguments of a command but no password, and the log at that line has both', async () => {
  for (const [command, rest] of [
    ['/usr/sbin/pcs host auth pve1 -u hacluster -p hunter2', 'pve1 -u hacluster -p [removed]'],
    ['/usr/sbin/pvesm add cifs nas --password "hunter2" --share a', 'nas --password [removed] --share a'],
    ["/bin/sh -c 'echo root:hunter2 | chpasswd'", "echo [removed] | chpasswd'"],
  ] as const) {
    const logs = dead()
      .say(3, 99, 'sudo', SUDO + command)
      .boot(3, 400)
      .rejoin(413, [3]);
    const incident = (await first(logs)) ?? assert.fail('no incident');
    const [line = assert.fail('no line')] = incident.unusual;
    assert.ok(line.text.startsWith(SUDO) && line.text.replaceAll('"', '').endsWith(rest), line.text);
    assert.equal(incident.gaps[0]?.last?.text, line.text);
    assert.doesNotMatch(JSON.stringify(incident), /hunter2/);
    const finder = new LineFinder(line);
    await finder.text('pve3', Date.now(), Readable.from([Buffer.from(logs.texts()['pve3.log'] ?? '')]));
    assert.equal(finder.found.lines[finder.found.at]?.text, SUDO + command);
  }
});

test('a flood of errors hides no other program, and eight lines are the most', async () => {
  const logs = cut().say(3, 20, 'gasketd', 'tunes the rotor');
  for (const one of WORDS) for (const other of WORDS) logs.say(3, 99, 'shop', `${one} ${other} failed`);
  const lines = shown(await first(logs));
  assert.deepEqual([lines.length, lines[0]], [8, 'gasketd: tunes the rotor']);
});

test('a line that comes before each of many incidents is shown at each', async () => {
  const logs = new Logs();
  for (let at = 100; at < 20_000; at += 1_000)
    logs
      .say(3, at - 30, 'gasketd', 'tunes the rotor')
      .lose(at, [3], true)
      .rejoin(at + 30, [3]);
  const { incidents } = await explained(logs.texts());
  assert.deepEqual(
    incidents.map(shown),
    Array.from({ length: 20 }, () => ['gasketd: tunes the rotor']),
  );
});

test('the lines around a gap are shown on the corrected clock, also from a log in reverse order', async () => {
  const logs = dead()
    .ring(5, [1, 2, 3], 'joined: 3')
    .say(3, 99, 'gasketd', 'tunes the rotor')
    .boot(3, 4_000)
    .rejoin(4_013, [3]);
  const texts = logs.texts((id) => (id === 3 ? 500 : 0));
  const reversed = { ...texts, 'pve3.log': texts['pve3.log']?.split('\n').toReversed().join('\n') ?? '' };
  for (const own of [texts, reversed]) {
    const [incident] = (await explained(own)).incidents;
    assert.deepEqual(
      incident?.gaps.map(({ node, kind, last, first: next }) => [node, kind, last?.time, last?.program, next?.program]),
      [['pve3', 'boot', '2026-06-10T13:01:39.000Z', 'gasketd', 'kernel']],
    );
    assert.deepEqual(shown(incident), ['gasketd: tunes the rotor']);
  }
});

test('a log without a known incident says what is unusual in it', async () => {
  const quiet = (): Logs => withRoutine(new Logs(), dice(2));
  assert.deepEqual((({ incidents, unusual }) => [incidents, unusual])(await explained(quiet().texts())), [[], []]);
  const { incidents, unusual } = await explained(quiet().say(2, 0, 'sudo', `${SUDO}/usr/bin/vi /etc/hosts`).texts());
  assert.deepEqual([incidents, unusual.map(({ program }) => program)], [[], ['sudo']]);
  const lost = await first(quiet().say(2, 0, 'kernel', 'drbd data/0 drbd7: quorum( yes -> no )'));
  assert.match(lost?.summary ?? '', /^pve2 logged an error: kernel wrote "drbd .*, and no known cause was found\.$/);
  for (const paste of ['[ 12.5] drbd r0/0 drbd1: quorum( yes -> no )', `Jun 10 13:00:01 db1 sudo[5]: ${SUDO}/bin/ls`])
    assert.equal((await explained({ paste })).incidents[0]?.unusual.length, 1, paste);
  const alone = await explained({ paste: 'Jun 10 13:00:01 db1 drbd-reactor[5]: ERROR: the promoter failed\n' });
  assert.match(alone.incidents[0]?.summary ?? '', /^db1 logged an error: drbd-reactor wrote/);
});

test('a whole log is not said to lack the cause, because a line that looks like routine may be it', async () => {
  const logs = withRoutine(new Logs(), dice(3))
    .say(1, 47, 'systemd', 'Starting gasket-gasket.service...')
    .say(1, 50, 'pmxcfs', '[status] notice: node lost quorum');
  assert.equal((await first(logs))?.summary, 'pve1 lost quorum: no known cause found.');
});

test('the scripts bring the lines of any program from a node, and a line is found again among its neighbours', async (context) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-unusual-'));
  context.after(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'var/log'), { recursive: true });
  const logs = withRoutine(cut(), dice(4))
    .say(3, 40, 'gasketd', 'tunes the rotor')
    .say(3, 99, 'gasketd', 'tunes the rotor');
  writeFileSync(join(root, 'var/log/syslog'), logs.texts()['pve3.log'] ?? '');
  writeFileSync(join(root, 'var/log/dpkg.log'), '2026-06-10 13:00:20 upgrade ifupdown2:all 3.2 3.3\n');
  writeFileSync(
    join(root, 'var/log/dnf.rpm.log'),
    '2026-06-10T13:00:30+0000 SUBDEBUG Upgrade: corosync-3.1.9-2.el9.x86_64\n',
  );
  const run = async (script: string): Promise<Buffer> =>
    execFileSync('sh', ['-c', script], { env: { ...process.env, RINGMASTER_ROOT: root, TZ: 'UTC' } });
  const read = await readNodeLogs([{ node: 'pve3', run }], 0);
  const unusual = (await explainNodes(read, Date.now(), { nodelist: [] })).incidents[0]?.unusual ?? [];
  assert.deepEqual(
    unusual.map(({ program }) => program),
    ['dpkg', 'dnf', 'gasketd'],
  );
  assert.ok(unusual[2] !== undefined && read[0] !== undefined);
  const finder = new LineFinder(unusual[2]);
  await finder.text('pve3', Date.now(), logText(read[0]));
  const { lines, at } = finder.found;
  assert.deepEqual([at, lines[at]?.time, lines[at + 1]?.program], [99, '2026-06-10T13:01:39.000Z', 'corosync']);
});

test('a journal that is too long for all programs is read for those with rules, and a note says so', async () => {
  const log = cut().texts()['pve3.log'] ?? '';
  const run = async (script: string): Promise<Buffer> =>
    gzipSync(
      script.includes('SYSLOG_IDENTIFIER')
        ? `${log}-- End --\n`
        : script.includes('--show-cursor')
          ? ''
          : '-- End --\n',
    );
  const { incidents, notes } = await explainNodes(await readNodeLogs([{ node: 'pve3', run }], 0), Date.now(), {
    nodelist: [],
  });
  assert.equal(incidents.length, 1);
  assert.match(notes[0] ?? '', /^The journal of pve3 is long, so only messages from cluster software/);
});
