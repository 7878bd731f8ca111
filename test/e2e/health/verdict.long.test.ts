/**
 * Drives the demo with seeded actions and faults. No snapshot on the way may contradict itself, and after each step the page must
 * come to say what the machines are. `SEEDS=4,5 STEPS=40` chooses other walks.
 */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { withFindings } from '../../../agent/core/health/verdict.ts';
import { finding } from '../../../agent/core/health/finding.ts';
import { setValue } from '../../../agent/core/conf/index.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView, Snapshot } from '../../../electron/host/api.ts';
import { LINKS } from '../../../electron/demo/plan.ts';
import { seeded, type Chance } from '../../../electron/simulator/chance.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { examined, inventedCheckup } from '../invented-checkup.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { inventedGuest } from '../invented-guests.ts';
import { inventedHa, inventedResource } from '../invented-ha.ts';
import { DemoApp } from '../serve-demo.ts';
import { serveInvented } from '../serve-invented.ts';
import { contradictions, statementsOf, type Answers, type Statements } from '../statements.ts';

const SEEDS = (process.env['SEEDS'] ?? '1,2').split(',').map(Number);
const STEPS = Number(process.env['STEPS'] ?? 10);
const STEPS_IN_BROWSER = 8;

/** The largest set of members that run and reach each other, by the switches of the demo and not by any report. */
function largestPart(demo: DemoApp): string[] {
  const names = demo.cluster().members.map(({ name }) => name);
  const on = (demo.app.snapshot().lab?.nodes ?? []).filter(
    ({ name, state }) => names.includes(name) && state === 'running',
  );
  type Machine = (typeof on)[number];
  const areJoined = (a: Machine, b: Machine): boolean =>
    a.cut === b.cut && LINKS.some((link) => !a.cutLinks?.includes(link) && !b.cutLinks?.includes(link));
  const parts = on.map((first) => {
    const part = new Set([first]);
    for (const one of part) for (const other of on) if (areJoined(one, other)) part.add(other);
    return [...part].map(({ name }) => name);
  });
  return parts.sort((a, b) => b.length - a.length)[0] ?? [];
}

function saysTheTruth(demo: DemoApp, { cards, centres: [centre = ''], strip }: Statements): boolean {
  const part = largestPart(demo);
  if (part.length === 0) return strip.startsWith('Unreachable');
  if (!centre.includes(`${part.length} of ${cards.length} votes`)) return false;
  if (part.length * 2 <= cards.length)
    return /(^|\. )(Read-only|The cluster is read-only)/.test(strip) && centre.startsWith('No quorum');
  const inRing = cards
    .filter(({ words }) => !/^(Offline|Fenced|Stopped|Cut off|Standby|Unknown)/.test(words))
    .map(({ name }) => name);
  return /^Quorate.*writable/.test(centre) && inRing.toSorted().join() === part.toSorted().join();
}

/** The walk's own record of what it has ordered. */
interface Ordered {
  /** `runs` is null when the walk cannot know it. A guest that `waits` starts when its node has quorum. */
  readonly guests: { readonly vmid: number; readonly onBoot: boolean; node: string; runs: boolean | 'waits' | null }[];
  /** The text of cluster.fw. */
  firewall: string | null;
}

const FIREWALL = 'firewall/cluster.fw';
const isOn = (text: string | null): boolean => text?.includes('enable: 1') === true;

/** Notes which guests start in the present state of the machines. */
function noteStarts(demo: DemoApp, { guests }: Ordered): void {
  const part = largestPart(demo);
  const { members } = demo.cluster();
  for (const guest of guests) {
    if (guest.runs !== 'waits' || part.length * 2 <= members.length || !part.includes(guest.node)) continue;
    // A node that is cut off cannot reach the file server, and one in standby is to stay empty.
    const isCut = demo.app.snapshot().lab?.nodes.some(({ cut, name }) => name === guest.node && cut) === true;
    const isInStandby = members.some(({ maintenanceMs, name }) => name === guest.node && maintenanceMs !== null);
    // The order of the starts makes a guest wait two minutes for one whose node is away.
    const mayWait = guests.some(({ node, onBoot }) => onBoot && !part.includes(node));
    guest.runs = isCut || isInStandby || mayWait ? null : true;
  }
}

function showsTheOrders(demo: DemoApp, ordered: Ordered, { firewall, guests }: Statements): boolean {
  const part = largestPart(demo);
  const dead = demo.app.snapshot().lab?.nodes.flatMap(({ name, state }) => (state === 'stopped' ? name : [])) ?? [];
  if (part.length === 0) return guests.every(({ label }) => label === 'Unknown');
  const hasGuests = ordered.guests.every(({ node, runs, vmid }) => {
    const shown = guests.find((one) => one.vmid === vmid);
    if (shown?.node !== node) return false;
    if (dead.includes(node)) return shown.label === 'Unknown';
    return runs === null || (runs === true ? /^Running$/ : /^(Stopped|Waiting)$/).test(shown.label);
  });
  if (!hasGuests || ordered.firewall === null) return hasGuests;
  const wanted = isOn(ordered.firewall) ? 'on' : 'off';
  const mustKnow = part.length * 2 > demo.cluster().members.length ? part : [];
  return (
    firewall?.words === `The firewall is ${wanted}` &&
    firewall.nodes.every(({ node, state }) =>
      state === 'unknown' ? !mustKnow.includes(node) : state === wanted && !dead.includes(node),
    )
  );
}

type Steps = Record<string, false | (() => Promise<unknown>)>;

function guestSteps(demo: DemoApp, chance: Chance, { guests }: Ordered): Steps {
  const { id, members } = demo.cluster();
  const guest = guests[chance.below(guests.length)] ?? assert.fail();
  const others = members.filter(({ maintenanceMs, name }) => name !== guest.node && maintenanceMs === null);
  const target = others[chance.below(others.length)]?.name;
  const [kind, vmids] = [guest.runs === true ? 'shut-down' : 'start', [guest.vmid]] as const;
  if (typeof guest.runs !== 'boolean') return {};
  return {
    [`${kind} guest ${guest.vmid}`]: async () => {
      await demo.done(demo.api.changeGuests(id, { kind, vmids }));
      guest.runs = kind === 'start';
    },
    [`migrate guest ${guest.vmid} to ${target}`]:
      target !== undefined &&
      (async () => {
        await demo.done(demo.api.changeGuests(id, { kind: 'move', vmids, target }));
        guest.node = target;
      }),
  };
}

function firewallSteps(demo: DemoApp, keeps: boolean, ordered: Ordered): Steps {
  const { id } = demo.cluster();
  const before = ordered.firewall;
  const text = `[OPTIONS]\nenable: ${isOn(before) ? 0 : 1}\n\n[RULES]\nIN SSH(ACCEPT)\n`;
  const files = [{ path: FIREWALL, text, seen: before === null ? null : hash('sha256', before) }];
  return {
    [`switch the firewall ${isOn(text) ? 'on' : 'off'}, and ${keeps ? 'keep it' : 'roll back'}`]: async () => {
      await demo.api.applyFirewall(id, { files, confirmWithinMs: 60_000 });
      await demo.waitFor('the trial', () => demo.cluster().firewallChange?.phase === 'confirm');
      await (keeps ? demo.api.confirmFirewall(id) : demo.api.rollBackFirewall(id));
      await demo.waitFor('its end', () => !demo.cluster().firewallChange);
      if (keeps) ordered.firewall = text;
    },
  };
}

/** Takes one step, and resolves to its name. Each walk begins with the firewall and a guest, so that its faults meet both. */
async function act(demo: DemoApp, chance: Chance, ordered: Ordered, index: number): Promise<string> {
  const { api } = demo;
  const { id, members } = demo.cluster();
  const machines = demo.app.snapshot().lab?.nodes ?? [];
  const { maintenanceMs, name, nodeId } = members[chance.below(members.length)] ?? assert.fail();
  const stopped = machines.filter(({ state }) => state === 'stopped').map((one) => one.name);
  const link = chance.below(LINKS.length);
  const keeps = chance.happens(0.5);
  const token = 3000 + 100 * chance.below(10);
  const isWhole = stopped.length === 0 && machines.every(({ cut, cutLinks = [] }) => !cut && cutLinks.length === 0);
  const ofServices = [firewallSteps(demo, keeps || index === 0, ordered), guestSteps(demo, chance, ordered)];
  const steps: Steps = ofServices[index] ?? {
    ...(isWhole && { ...ofServices[0], ...ofServices[1] }),
    [`kill ${name}`]:
      !stopped.includes(name) &&
      (() => {
        for (const guest of ordered.guests) if (guest.node === name) guest.runs = guest.onBoot && 'waits';
        return api.labKill(name);
      }),
    [`start ${stopped[0]}`]: stopped.length > 0 && (() => api.labStart(stopped[0] ?? '')),
    [`cut ${name} off`]: () => api.labCut([name]),
    [`cut link ${link} of ${name}`]: () => api.labCutLink(name, link),
    'heal the network': !isWhole && (() => api.labHeal()),
    'repair everything': !isWhole && (() => Promise.all([api.labHeal(), ...stopped.map((one) => api.labStart(one))])),
    [`switch the standby of ${name}`]: isWhole && (() => api.setStandby(id, nodeId, maintenanceMs === null)),
    'join the spare': isWhole && members.length === 3 && (() => demo.done(api.join(id, [demo.hostId('spare1')]))),
    [`try a token of ${token} ms, and ${keeps ? 'keep it' : 'roll back'}`]:
      isWhole &&
      (async () => {
        await demo.done(
          demo.apply((text) => `${setValue(text, 'totem', 'token', String(token))}# ${chance.below(1e6)}\n`),
        );
        await (keeps ? api.confirmConf(id) : api.revertConf(id));
      }),
  };
  const possible = Object.entries(steps).flatMap(([what, step]) => (step === false ? [] : { what, step }));
  const { step, what } = possible[chance.below(possible.length)] ?? assert.fail();
  await step();
  noteStarts(demo, ordered);
  return what;
}

/** Asks as the pages Guests and Firewall do. A question that fails leaves the former answer. */
async function askAgain(demo: DemoApp, before: Answers): Promise<Answers> {
  const { id, members, reportedBy } = demo.cluster();
  const reader = members.find(({ hostId }) => hostId === reportedBy)?.name ?? '';
  const [guests, firewall] = await Promise.all([
    demo.api.guests(id).then(
      (answer) => (answer.guests.length === 0 ? before.guests : answer.guests),
      () => before.guests,
    ),
    Promise.resolve()
      .then(() => Promise.all([demo.read(reader, FIREWALL), demo.api.firewall(id)]))
      .then(
        ([text, { nodes }]) => ({ text, nodes }),
        () => before.firewall,
      ),
  ]);
  return { guests, firewall };
}

/** Without `page`, the statements come from the page's own functions. */
async function walk(demo: DemoApp, seed: number, steps: number, page?: Page): Promise<void> {
  let answers = await askAgain(demo, { guests: [], firewall: null });
  const guests = answers.guests.map(({ node, onBoot, state, vmid }) => ({
    node,
    onBoot,
    vmid,
    runs: state === 'running',
  }));
  const ordered: Ordered = { guests, firewall: null };
  const worded = (): Statements => statementsOf(demo.cluster(), demo.app.snapshot().hosts, answers);
  const look = async (): Promise<Statements> => (page === undefined ? worded() : readPage(page));
  const lookAtServices = async (): Promise<Statements> => {
    answers = await askAgain(demo, answers);
    return page === undefined ? worded() : readAllPages(page, largestPart(demo).length > 0);
  };
  const chance = seeded(seed);
  const taken: string[] = [];
  const wrong = new Map<string, string>();
  const judge = (said: Statements): Statements => {
    for (const one of contradictions(said)) wrong.set(one, `after ${taken.join('; ')}: ${JSON.stringify(said)}`);
    return said;
  };
  const watch = setInterval(() => judge(worded()), 20);
  try {
    while (taken.length < steps) {
      taken.push(await act(demo, chance, ordered, taken.length));
      const isSettled = async (): Promise<boolean> => {
        const { checkup, reportedBy } = demo.cluster();
        const isChecked = reportedBy === null || (checkup.last !== null && !checkup.isOld);
        return saysTheTruth(demo, judge(await look())) && isChecked;
      };
      const seen = await until(isSettled, 90_000, 100);
      const state = JSON.stringify({ ...(await look()), checkup: { ...demo.cluster().checkup, last: null } });
      assert.ok(
        seen,
        `seed ${seed}, after ${taken.join('; ')}: the ring is ${largestPart(demo).join()}, and the page says ${state}`,
      );
      const isShown = await until(
        async () => showsTheOrders(demo, ordered, judge(await lookAtServices())),
        60_000,
        500,
      );
      if (!isShown)
        assert.fail(`seed ${seed}, after ${taken.join('; ')}: ${JSON.stringify([ordered, await lookAtServices()])}`);
      assert.deepEqual([...wrong], [], `seed ${seed}`);
    }
    await Promise.all([
      demo.api.labHeal(),
      ...(demo.app.snapshot().lab?.nodes ?? []).map(({ name }) => demo.api.labStart(name)),
    ]);
    // `pvecm status` reads this file.
    const begunMs = Date.now();
    await demo.waitFor('a new check-up in /etc/pve', async () => {
      if (!saysTheTruth(demo, judge(await look()))) return false;
      await demo.api.checkUp(demo.cluster().id);
      const kept = await demo.read('demo2', 'ringmaster/checkup.json').catch(() => '{"atMs":0}');
      return (JSON.parse(kept) as { atMs: number }).atMs > begunMs;
    });
    assert.deepEqual([...wrong], [], `seed ${seed}`);
    console.log(`seed ${seed}: ${taken.join('; ')}`);
  } finally {
    clearInterval(watch);
  }
}

/** One evaluation reads all statements, so that they are of the same moment. */
const READ_PAGE = `(() => {
  const all = (selector) => [...document.querySelectorAll(selector)];
  const text = (element) => (element?.innerText ?? '').replace(/\\s+/g, ' ').trim();
  const tone = (element) => ['good', 'warn', 'bad'].find((one) => element.classList.contains(one)) ?? 'quiet';
  const [card] = all('[data-testid=cluster-card]');
  return {
    sidebar: { tone: tone(card), words: card.getAttribute('aria-label') },
    strip: text(all('[data-testid=cluster-trouble] strong')[0]),
    centres: all('[data-testid=quorum-summary], [data-testid=island-summary]').map(text),
    survives: text(all('[data-testid=survives] dd')[0]) || null,
    cards: all('[data-testid=ring] [data-testid^=node-]').map((node) => ({
      name: node.dataset.testid.slice(5), tone: node.dataset.tone, words: text(node.querySelector('.words')),
    })),
    mayStop: [],
    guests: [],
    firewall: null,
    findings: all('[data-testid=health] :is([data-state=error], [data-state=warning])')
      .map(({ dataset }) => ({ id: '', severity: dataset.state })),
  };
})()`;
const readPage = (page: Page): Promise<Statements> => page.evaluate(READ_PAGE);

const READ_GUESTS = `[...document.querySelectorAll('[data-testid=guests] [data-vmid]')].map((row) => ({
  vmid: Number(row.dataset.vmid),
  node: row.parentElement.querySelector('[data-testid^=guests-of-]').dataset.testid.slice('guests-of-'.length),
  label: row.querySelector('.badge').innerText.trim(),
}))`;

const READ_FIREWALL = `({
  words: document.querySelector('[data-testid=firewall-switch-words]').innerText,
  nodes: [...document.querySelectorAll('[data-testid^=firewall-node-]')].map((node) => ({
    node: node.dataset.testid.slice('firewall-node-'.length),
    state: node.querySelector('.badge').innerText.trim().toLowerCase(),
  })),
})`;

/** Visits Guests and Firewall, and returns to the ring. The firewall has no page while no node answers. */
async function readAllPages(page: Page, hasNode: boolean): Promise<Statements> {
  const visit = async (screen: string, ...testIds: string[]): Promise<void> => {
    await page.evaluate(`location.hash = '#/${screen}'`);
    for (const testId of testIds) await page.getByTestId(testId).first().waitFor();
  };
  await visit('guests', 'guests');
  const guests = await page.evaluate<Statements['guests']>(READ_GUESTS);
  if (hasNode) await visit('firewall', 'firewall-switch-words', 'firewall-nodes');
  const firewall = hasNode ? await page.evaluate<Statements['firewall']>(READ_FIREWALL) : null;
  await visit('topology', 'ring');
  return { ...(await readPage(page)), guests, firewall };
}

describe('the demo under random actions and faults', () => {
  for (const seed of SEEDS) {
    test(`seed ${seed}, without a browser`, async () => {
      const demo = await DemoApp.start();
      // The back end makes check-ups only while a page is connected.
      demo.app.connectRenderer({ post: () => undefined, on: () => undefined });
      try {
        await walk(demo, seed, STEPS);
      } finally {
        await demo.close();
      }
    });
  }
});

test('the demo under random actions and faults, in the browser', async () => {
  const demo = await DemoApp.start();
  let view: OpenPage | undefined;
  try {
    view = await openPage(await demo.address());
    const { complaints, page } = view;
    await page.getByTestId('quorum-summary').waitFor();
    await walk(demo, 100 + (SEEDS[0] ?? 0), STEPS_IN_BROWSER, page);
    await view.screenshot('verdict-demo');
    assert.deepEqual(complaints, []);
  } finally {
    await view?.close();
    await demo.close();
  }
});

/** The demo has neither Pacemaker nor a watchdog, so these states are invented. */
test('a node that cannot be fenced, and one that is about to be reset, on every screen', async () => {
  const unfenced = finding('no-fencing', 'error', 'Pacemaker cannot fence pve4.', {
    nodes: ['pve4'],
    remedy: 'Add a fence device for every node.',
  });
  const scene = (more: object, change: (cluster: ClusterView) => ClusterView = (cluster) => cluster): Snapshot => {
    const snapshot = inventedSnapshot([{ name: 'prod', nodes: 4, ...more }]);
    return { ...snapshot, clusters: snapshot.clusters.map(change) };
  };
  const atRisk = (isOld: boolean) => (cluster: ClusterView) =>
    examined(cluster, inventedCheckup(cluster, [unfenced]), isOld);
  const served = await serveInvented(scene({}));
  Object.assign(served.api, {
    haState: async () => inventedHa([inventedResource('vm:101', 'pve1')]),
    guests: async () => ({ guests: [inventedGuest(101), inventedGuest(102)], missing: [] }),
    askBeforeStop: async () => ({
      pacemaker: [{ name: 'fence-pve3', fate: 'stops', to: [] }],
      free: {},
      ownStorages: {},
    }),
  });
  let view: OpenPage | undefined;
  try {
    view = await openPage(served.address());
    const { page, screenshot } = view;
    const shows = async (
      testId: string,
      words: string | RegExp,
      picture: string,
      colorScheme: 'dark' | 'light',
    ): Promise<void> => {
      await page.emulateMedia({ colorScheme });
      await page.getByTestId(testId).getByText(words).waitFor();
      await screenshot(`verdict-${picture}`);
    };
    // The invented hosts report too little for all six checks.
    await shows('cluster-card', 'Partly verified', 'healthy', 'dark');
    served.show(scene({ detour: { between: [1, 3], through: 2 } }));
    await shows('cluster-trouble', 'reach each other only through', 'detour', 'light');
    served.show(scene({}, atRisk(false)));
    await shows('health-recovery', 'Pacemaker cannot fence pve4.', 'unfenced', 'light');
    await page.getByRole('button', { name: 'Quorum and links' }).click();
    await shows('survives', 'quorum only', 'at-risk', 'light');
    assert.deepEqual(contradictions(await readPage(page)), []);
    assert.deepEqual(await accessibilityProblems(page), []);

    await page.getByTestId('node-pve1').click({ button: 'right' });
    await page.getByTestId('menu-may-stop').click();
    await shows('may-stop', 'Yes, but 2 guests stop, fence-pve3 stops and the cluster is at risk', 'may-stop', 'dark');
    assert.doesNotMatch(await page.getByTestId('may-stop').innerText(), /keep quorum/);
    await page.getByTestId('may-stop').getByRole('button', { name: 'Why?' }).click();
    await shows('may-stop', 'keep quorum', 'may-stop-why', 'light');
    await page.keyboard.press('Escape');

    served.show(scene({}, atRisk(true)));
    await shows('checkup-age', 'before the latest change', 'old', 'dark');
    const resetsAtMs = Date.now() + 45_000;
    const withReset = <Node extends { readonly nodeId: number }>(nodes: readonly Node[]): Node[] =>
      nodes.map((one) => (one.nodeId === 4 ? { ...one, resetsAtMs } : one));
    served.show(
      scene({ apart: [4] }, (one) =>
        withFindings(
          {
            ...one,
            members: withReset(one.members),
            facts: { ...one.facts, nodes: withReset(one.facts.nodes) },
          },
          [],
        ),
      ),
    );
    await shows(
      'cluster-trouble',
      /^pve4 is cut off\. pve4 will be reset by its watchdog in about \d+ s\.$/,
      'countdown',
      'dark',
    );
    await page
      .getByTestId('node-pve4')
      .getByText(/Reset in \d+ s/)
      .waitFor();
    served.show(scene({ off: [1, 2, 3, 4] }));
    await shows('quorum-summary', 'last known', 'unreachable', 'light');
    assert.deepEqual(contradictions(await readPage(page)), []);

    served.show(scene({}, atRisk(false)));
    await page.getByRole('navigation').getByRole('link', { name: 'Guests' }).click();
    await page.getByTestId('view-ha').click();
    await shows('ha-verdict', 'HA is not ready. Pacemaker cannot fence pve4.', 'ha', 'dark');
    assert.deepEqual(view.complaints, []);
  } finally {
    await view?.close();
    await served.close();
  }
});
