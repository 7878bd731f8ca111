/** The checks on answers that a pcs cluster has given, and when the costly questions are asked. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listDueQuestions } from '../../../agent/core/read-host/observation/signs.ts';
import { readTransition } from '../../../agent/core/pacemaker/scheduler.ts';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { describeTopology } from '../../../agent/core/health/topology/topology.ts';
import { facts, NAMES, said } from '../adopted/recorded-cluster.ts';
import { answerOf, assessAnswers, listFaults, load } from './pacemaker-answers.ts';

const PCS = { 'tool-signs': 'pcs\npcs-known-hosts\n' };

test('a failed fencing is the cause of the outage, and is confirmed only for a node that is off', () => {
  const { pcsd: _, ...answers } = load('fencing-failed');
  const cluster = assessAnswers({ ...answers, ...PCS });
  assert.deepEqual(listFaults(cluster), [
    'error fencing-failed: vip and app are down, and db is not promoted, because fencing of db3 has failed.',
  ]);
  const { doNot = '', steps, text = '' } = cluster.findings[0]?.remedy ?? {};
  assert.equal(steps, undefined);
  assert.match(text, /^db3 is still running Corosync\./);
  assert.match(doNot, /^Do not run "pcs stonith confirm db3 --force" until no sign of life/);
  assert.match(assessAnswers(answers).findings[0]?.remedy?.doNot ?? '', /"stonith_admin --confirm db3"/);
});

test('a node that waits for a disabled fence device names that device', () => {
  const { monitor = '', ...others } = load('fencing-failed');
  const disabled = monitor.replace(
    /<resource id="power"[^]*?<\/resource>/,
    '<resource id="power" resource_agent="stonith:fence_rig" role="Stopped" target_role="Stopped" active="false" managed="true"/>',
  );
  assert.match(
    listFaults(assessAnswers({ ...others, monitor: disabled }))[0] ?? '',
    /fencing of db3 .*The fence device power is disabled\./,
  );
});

test('a confirmation by hand does not count as a fence device that works', () => {
  const { monitor = '', ...others } = load('fencing-failed');
  const listAfter = (delegate: string): string => {
    const success = `<fence_event action="off" target="db3" status="success" delegate="${delegate}" completed="2099-01-01 00:00:00Z"/>`;
    const fenced = monitor.replace('unclean="true"', 'unclean="false"').replace('<fence_event ', `${success}$&`);
    return listFaults(assessAnswers({ ...others, monitor: fenced })).join();
  };
  assert.match(listAfter('a human'), /warning last-fencing-failed: The last attempt to fence db3 failed/);
  assert.doesNotMatch(listAfter('db1'), /last-fencing-failed/);
});

test('a failed stop quotes its exit reason, and pcsd is checked beside it', () => {
  const [stop = '', ...others] = listFaults(assessAnswers({ ...load('failed-stop'), ...PCS }));
  assert.match(stop, /^error stop-failed: app is blocked: .* The stop of app on db\d failed\.$/);
  assert.deepEqual(assessAnswers(load('failed-stop')).findings[0]?.quote, {
    node: 'db2',
    tool: 'Dummy',
    text: 'device is busy',
  });
  assert.ok(
    others.includes('warning pcsd-unreachable: pcs cannot reach pcsd on db3, so it cannot change the cluster.'),
  );
});

test('pcs must be authenticated, unless crmsh manages the cluster', () => {
  const answers = {
    ...load('deliberately-off'),
    pcsd: '  db1: Online\n  db2: Unable to authenticate\n  db3: Online\n',
  };
  assert.match(
    listFaults(assessAnswers(answers))[0] ?? '',
    /^warning pcsd-unauthenticated: .* not authenticated to db2,/,
  );
  assert.match(answerOf(assessAnswers(answers), 'management', 'db3'), /^yes/);
  assert.doesNotMatch(listFaults(assessAnswers({ ...answers, 'tool-signs': 'crm\ncrm-key\n' })).join(), /pcsd/);
});

test('pcs is authenticated again at the address at which pcsd responds', () => {
  const fixWith = (state: string): string[] => {
    const pcsd = `  db1: Online\n  db2: ${state}\n  db3: Online\n`;
    const { findings } = assessAnswers({ ...load('deliberately-off'), pcsd });
    const { fix, remedy } = findings.find(({ check }) => check === 'management') ?? assert.fail();
    return [`${fix}`, ...(remedy?.steps ?? []).map(({ command, node }) => `${node}: ${command}`)].slice(0, 2);
  };
  assert.deepEqual(fixWith('Offline'), [
    'steps',
    'db2: systemctl unmask pcsd && systemctl enable pcsd && systemctl restart pcsd',
  ]);
  assert.deepEqual(fixWith('Offline (responds at db2:2224)'), ['commands', 'db1: pcs host auth db2 -u hacluster']);
  assert.deepEqual(fixWith('Unable to authenticate (responds at [fd00::2]:2300)'), [
    'commands',
    "db1: pcs host auth db2 'addr=[fd00::2]:2300' -u hacluster",
  ]);
});

test('pcs is called unauthenticated only between the nodes where it is', () => {
  const hosts = NAMES.map((id) => {
    const pcsd = said(`  db2: Unable to authenticate\n  db3: ${id === 'db1' ? 'Unable to authenticate' : 'Online'}\n`);
    return { id, isLive: true, observation: facts(id, { pcsd }).observation };
  });
  assert.match(
    assessCluster({ hosts })?.findings.find(({ fault }) => fault === 'pcsd-unauthenticated')?.message ?? '',
    /^pcs on db1 is not authenticated to db2 and db3, and pcs on db2 and db3 is not authenticated to db2, so/,
  );
});

test('an old answer does not make a stopped pcsd look like a firewall', () => {
  const advise = (othersReadMs: number): string | undefined => {
    const hosts = NAMES.map((id) => {
      const pcsd = said(`  db2: ${id === 'db1' ? 'Offline' : 'Online'}\n`);
      const { observation } = facts(id, { pcsd }, undefined, id === 'db1' ? 200_000 : othersReadMs);
      return { id, isLive: true, observation };
    });
    return assessCluster({ hosts })?.findings.find(({ fault }) => fault === 'pcsd-unreachable')?.remedy?.text;
  };
  assert.match(advise(0) ?? '', /^pcsd must run/);
  assert.match(advise(200_000) ?? '', /^pcsd is running, but/);
});

test('what an administrator has switched off is a note at most', () => {
  const cluster = assessAnswers(load('deliberately-off'));
  assert.deepEqual(listFaults(cluster), [
    'info resource-unmanaged: legacy is unmanaged: Pacemaker does not recover it.',
    'info dependency-off: batch-job is stopped, because it depends on batch-fs, which is disabled.',
    'info dependency-off: report is stopped, because it depends on old, which is disabled.',
  ]);
  assert.match(cluster.verdict.headline, /report is stopped, because it depends on old.* legacy cannot fail over\.$/);
  assert.deepEqual(describeTopology(cluster).off, [
    { ids: ['batch-job'], reason: 'Depends on batch-fs, which is disabled.' },
    { ids: ['report'], reason: 'Depends on old, which is disabled.' },
    { ids: ['old', 'batch-fs'], reason: 'Stopped by an administrator.' },
  ]);
  assert.equal(answerOf(cluster, 'workloads', 'report'), 'off: Depends on old, which is disabled.');
});

test('a resource that needs the promoted instance of a clone with target-role=Unpromoted is drawn with that reason', () => {
  // The edits are those of "pcs constraint colocation add report with Promoted db-clone" and "pcs resource meta db-clone target-role=Unpromoted".
  const { cib = '', monitor = '', ...others } = load('deliberately-off');
  const cluster = assessAnswers({
    ...others,
    cib: cib
      .replace(
        /<rsc_order [^>]*>/,
        '<rsc_colocation id="c" rsc="report" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>',
      )
      .replace(
        '<meta_attributes id="db-clone-meta_attributes">',
        '$&<nvpair id="r" name="target-role" value="Unpromoted"/>',
      ),
    monitor: monitor
      .replace(/(<resource id="db" [^>]*)role="(?:Unp|P)romoted"/g, '$1role="Unpromoted" target_role="Unpromoted"')
      .replace('<clone id="db-clone" ', '$&target_role="Unpromoted" '),
  });
  const reason = 'Depends on db, which is kept unpromoted by its target-role.';
  assert.equal(describeTopology(cluster).off?.find(({ ids }) => ids.includes('report'))?.reason, reason);
  assert.match(cluster.verdict.headline, /report is stopped, because it depends on db/);
  assert.equal(cluster.verdict.level, 'good');
});

test('without an answer of the scheduler, recovery is unknown and raises no alarm', () => {
  const { scheduler: _, ...answers } = load('bans-prevent-failover');
  assert.deepEqual(
    [listFaults(assessAnswers(answers)), answerOf(assessAnswers(answers), 'recovery', 'app')],
    [[], 'unknown: '],
  );
  assert.match(
    answerOf(assessAnswers(load('bans-prevent-failover')), 'recovery', 'app'),
    /^no: .* is banned from db2 and db3/,
  );
});

/** What the check says about the resource `app` when these answers have not changed for `ms`. */
function describeAppAfter(texts: Readonly<Record<string, string>>, ms: number, hasAgent = false): string {
  const answers = Object.fromEntries(
    Object.entries({ ...texts, running: 'corosync\npacemakerd\n' }).map(([name, text]) => [name, said(text)]),
  );
  const hosts = NAMES.map((id) => {
    const { observation } = facts(id, answers, facts(id, answers), ms);
    const agent = hasAgent ? ({ state: 'unreadable', reason: 'timeout', atMs: 0 } as const) : observation.agent;
    return { id, isLive: true, observation: { ...observation, agent } };
  });
  return answerOf(assessCluster({ hosts }) ?? assert.fail(), 'workloads', 'app');
}

test('a start that hangs is not called running, and is a finding after a minute', () => {
  const { monitor = '', ...others } = load('deliberately-off');
  const hanging = {
    ...others,
    monitor: monitor.replace(/(<resource id="app" [^>]*)role="Started"/, '$1role="Starting"'),
  };
  assert.match(describeAppAfter(hanging, 30_000), /^unknown: Pacemaker is starting it on db\d\.$/);
  assert.match(
    describeAppAfter(hanging, 60_000),
    /^no: app is not running yet: app has been starting on db\d for more/,
  );
  assert.match(describeAppAfter(hanging, 60_000, true), /^unknown: /);
});

test('a start that Pacemaker never begins is a finding after a minute, also with our agent', () => {
  const { monitor = '', scheduler = '', ...others } = load('deliberately-off');
  const planned = {
    ...others,
    monitor: monitor.replace(
      /(<resource id="app" [^>]*)role="Started" active="true"[^]*?<\/resource>/,
      '$1role="Stopped" active="false" managed="true" nodes_running_on="0"/>',
    ),
    scheduler: scheduler.replace('= next\n', '$&  * Start      app        (   db2 )\n'),
  };
  for (const hasAgent of [false, true])
    assert.match(describeAppAfter(planned, 60_000, hasAgent), /^no: app is not running yet: Pacemaker plans the start/);
});

test('Pacemaker that is disabled at boot is off on all nodes, and a fault on some', () => {
  const assess = (...boots: string[]) => {
    const hosts = NAMES.map((id, index) => {
      const units = said(`Id=pacemaker.service\nLoadState=loaded\nActiveState=active\nUnitFileState=${boots[index]}\n`);
      const answers = { running: said('corosync\npacemakerd\n'), system: said(`${id}\nsystemd\n`), units };
      return { id, isLive: true, observation: facts(id, answers).observation };
    });
    const cluster = assessCluster({ hosts }) ?? assert.fail();
    return [
      cluster.verdict.checks
        .flatMap(({ id, results }) => (id === 'reboot' ? results : []))
        .find(({ answer }) => answer !== 'unknown')?.answer,
      cluster.findings.filter(({ check }) => check === 'reboot').length,
    ];
  };
  assert.deepEqual(assess('disabled', 'disabled', 'disabled'), ['off', 0]);
  assert.deepEqual(assess('enabled', 'disabled', 'enabled'), ['no', 1]);
});

test('the scheduler is asked only after a change of the CIB, and first on the DC', () => {
  const before = load('bans-prevent-failover');
  const dc = /current_dc[^>]* name="(\w+)"/.exec(before['monitor'] ?? '')?.[1];
  const listAsking = (changed: Record<string, string>, afterS: number): string[] =>
    NAMES.filter((name) => {
      const toAnswers = (texts: Record<string, string>) =>
        Object.entries({ running: 'corosync\npacemakerd\n', ...texts }).map(
          ([key, text]) => [key, said(text)] as const,
        );
      const now = toAnswers({ ...before, ...changed });
      const first = facts(name, Object.fromEntries(toAnswers(before)));
      const last = facts(name, Object.fromEntries(now), first, 1000).observation;
      const answers = new Map(now.map(([key, answer]) => [key, { ...answer, atMs: 0 }]));
      return listDueQuestions({ answers, last, nowMs: afterS * 1000 }, new Set(['pacemaker']), true).some(
        (question) => question.name === 'scheduler',
      );
    });
  assert.deepEqual(listAsking({}, 86_400), []);
  const cleared = { monitor: before['monitor']?.replaceAll(/<ban .*/g, '') ?? '' };
  assert.deepEqual([listAsking(cleared, 5), listAsking(cleared, 25)], [[dc], NAMES]);
  const attribute = { cib: before['cib']?.replace('num_updates="', '$&9') ?? '' };
  assert.deepEqual([listAsking(attribute, 5), listAsking(attribute, 120)], [[], [dc]]);
});

test('the summary of Pacemaker 2.0 is read too, with its old names for the roles', () => {
  // Written by hand, in the format of the recordings.
  const { actions } = readTransition(`Transition Summary:
 * Promote    db:1     ( Slave -> Master n2 )
 * Start      app      (                 n2 )   due to unrunnable vip start (blocked)`);
  assert.deepEqual(
    actions.map(({ isBlocked, isPromoted, reason, resource, to }) => [resource, to, isPromoted, isBlocked, reason]),
    [
      ['db', 'n2', true, false, ''],
      ['app', 'n2', false, true, 'unrunnable vip start'],
    ],
  );
});

const listFates = (answers: Record<string, string>, fault: string) => {
  const found = assessAnswers(answers).findings.find((candidate) => candidate.fault === fault) ?? assert.fail(fault);
  return [found.cause, ...(found.workloads ?? []).map(({ fate, id, nodes = [] }) => [id, fate, ...nodes].join(' '))];
};

test('a finding has its cause alone, and the fate of each resource', () => {
  assert.deepEqual(listFates(load('fencing-failed'), 'fencing-failed'), [
    'Fencing of db3 has failed.',
    'vip awaits-fencing db3',
    'app awaits-fencing db3',
    'db not-promoted',
  ]);
  assert.deepEqual(listFates(load('failed-stop'), 'stop-failed'), [
    'app failed to stop on db2, so Pacemaker starts it nowhere else.',
    'app failing',
  ]);
  assert.ok(listFates(load('bans-prevent-failover'), 'failover-banned').includes('app unprotected'));
});

test('the name of a resource changes only the names in the findings', () => {
  for (const state of ['bans-prevent-failover', 'deliberately-off', 'failed-stop', 'fencing-failed'])
    for (const name of ['app_10.0.0.5', 'down', 'fencing', 'unclean', 'standby', 'app_start_0']) {
      const rename = <Value>(value: Value): Value =>
        JSON.parse(JSON.stringify(value).replaceAll(/(?<![a-z])(?<!the )app(?![a-z])/g, name)) as Value;
      assert.deepEqual(
        assessAnswers(rename(load(state))).findings,
        rename(assessAnswers(load(state)).findings),
        `${state} with ${name}`,
      );
    }
});
