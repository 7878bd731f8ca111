/** Adds the true outputs of one moment to a post, in random orders. That never removes a finding, and no part has one that the whole lacks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Finding } from '../../../agent/core/health/finding.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { assessText } from './assess-text.ts';
import { CUT_OFF, MAJORITY, readRecording, readSent, withPrompt } from './sent-texts.ts';

const SEEDS = Number(process.env['MORE_TEXT_SEEDS'] ?? 6);

const textsOf = (...names: string[]): string[] => names.flatMap(readSent).map(({ text }) => text);
const corosyncOf = (node: typeof MAJORITY): string[] =>
  (['quorum', 'links', 'conf'] as const).map((output) => withPrompt(node, output));

const MOMENTS: Readonly<Record<string, readonly string[]>> = {
  'a split': [...corosyncOf(MAJORITY), ...corosyncOf(CUT_OFF)],
  'a failed guest': [
    ...textsOf('post-failed-guest', 'post-no-pmxcfs'),
    ...['pvereport-failed-guest', 'pvereport-no-pmxcfs'].map(readRecording),
  ],
  'a node that is cut off': [...textsOf('post-cut-off'), readRecording('pvereport-cut-off')],
  'a stopped Corosync': textsOf('post-no-corosync', 'post-majority'),
  'healthy resources': textsOf('pcs-healthy'),
  'a failed resource': [...textsOf('pcs-failed'), withPrompt(MAJORITY, 'conf')],
  'an unclean node': [...textsOf('pcs-unclean'), ...corosyncOf(MAJORITY)],
};

/** The name of a node may come only with a later output. */
const toNode = (name: string): string => name.replace(/^(?:node |(?:\d+\.){3})(\d)$/, 'hp$1');

/** A more exact finding may take the place of one, so this says only what fails which check. */
function listClaims({ check, fault, nodes, subjects = nodes }: Finding): string[] {
  // A rule may take over such a line, which then stays among the quotes.
  if (fault === 'printed-trouble') return [];
  // Each says that a node is not in the partition with quorum, as well as its outputs can tell.
  if (fault === 'no-quorum' || fault === 'node-absent')
    return nodes.length === 0 ? ['out'] : ['out', ...nodes.map((name) => `out ${toNode(name)}`)];
  return subjects.length === 0 ? [`${fault}`] : subjects.map((subject) => `${check} ${toNode(subject)}`);
}

for (const [name, texts] of Object.entries(MOMENTS))
  test(`more true text about ${name} removes no finding`, () => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const chance = seeded(seed);
      const rest = [...texts];
      const post: string[] = [];
      let before: string[] = [];
      let quoted: string[] = [];
      while (rest.length > 0) {
        post.splice(chance.below(post.length + 1), 0, ...rest.splice(chance.below(rest.length), 1));
        const { faults, printed } = assessText(post.join(''));
        const claims = faults.flatMap(listClaims);
        // The LRM of a node that is out is silent for that reason.
        const covered = [...claims, ...claims.map((claim) => claim.replace(/^out /, 'recovery '))];
        const commands = post.map((text) => /.+/.exec(text)?.[0]);
        assert.deepEqual(
          [...before.filter((claim) => !covered.includes(claim)), ...quoted.filter((line) => !printed.includes(line))],
          [],
          `seed ${seed}: ${before.join()} became ${claims.join()} with\n${commands.join('\n')}`,
        );
        before = claims;
        quoted = printed;
      }
      assert.equal(before.length === 0, name.startsWith('healthy'), before.join());
    }
  });
