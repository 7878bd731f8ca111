/** Replays what the app observed on broken clusters, and checks its assessment against the recorded output of their own tools. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { findProblems } from '../../broken-states/oracle.ts';
import { loadRecordings } from '../../broken-states/recording.ts';
import { replayRecording } from '../../broken-states/replay.ts';
import { parseReadings } from '../../broken-states/tool-output.ts';

const FIXTURES = join(import.meta.dirname, '../../fixtures/broken-states');

for (const type of ['pcs', 'proxmox'] as const)
  describe(`recorded broken states on ${type}`, () => {
    const recordings = loadRecordings(FIXTURES, type);

    test('the app contradicts the tools in none of them', () => {
      const mistakes = recordings.flatMap((recording) =>
        replayRecording(recording).map((mistake) => `${recording.id} ${recording.description}: ${mistake}`),
      );
      assert.deepEqual(mistakes, []);
    });

    test('the check fails for an app that sees the intact cluster instead of the broken one, or the reverse', () => {
      const swappable = recordings.flatMap(({ broken, ...recording }) => {
        const hosts = broken?.frames.at(-1)?.hosts.filter(({ connection }) => connection.kind === 'connected') ?? [];
        const nodes = parseReadings(broken?.tools ?? {}).filter((node) => hosts.some(({ name }) => name === node.name));
        return broken !== null && findProblems(type, nodes).length > 0 ? [{ ...recording, broken }] : [];
      });
      assert.ok(swappable.length > recordings.length / 2, 'most states have a problem that the connected nodes show');
      for (const { broken, restored, ...recording } of swappable.slice(0, 10)) {
        const mistakes = replayRecording({
          ...recording,
          broken: { tools: broken.tools, frames: restored.frames },
          restored: { tools: restored.tools, frames: broken.frames },
        }).join('\n');
        assert.match(mistakes, /^called Healthy, but /m, recording.id);
        assert.match(mistakes, /^after the fault: /m, recording.id);
      }
    });
  });
