/** The recorded captures, an app that opens them, and the filters of the capture script. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { HostApp } from '../../../electron/host/app.ts';
import { formatCaptureScript } from '../../../electron/host/captures/capture-script.ts';

/** These are in format 1. shipped-samples.test.ts opens the present samples. */
export const readSample = (name: string): string =>
  readFileSync(new URL(`../../fixtures/captures/${name}.capture`, import.meta.url), 'utf8');
export const splitNodes = (text: string): string[] => text.split(/^(?=ringmaster-capture )/m);

export function openApp(context: TestContext): {
  app: HostApp;
  directory: string;
  open(text: string): Promise<string>;
} {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-captures-'));
  const knownHostsFile = join(directory, 'known_hosts');
  const app = new HostApp({
    settingsDirectory: directory,
    bundleDirectory: directory,
    knownHostsFile,
    lab: null,
    shell: 'browser',
  });
  context.after(() => {
    app.close();
    rmSync(directory, { recursive: true, force: true });
  });
  return { app, directory, open: async (text) => (await app.api.openCapture([{ name: 'a.capture', text }])).clusterId };
}

export const clustersOf = (app: HostApp) => app.snapshot().captures?.flatMap(({ clusters }) => clusters) ?? [];

/** Pipes the text through shell functions of the script. */
export function runFilters(names: readonly string[], mark: string, input: string | Buffer): Buffer {
  const script = formatCaptureScript();
  const functions = names.map((name) => new RegExp(`^${name}\\(\\) \\{$[^]*?^\\}$`, 'm').exec(script)?.[0]);
  const program = `export LC_ALL=C; mark='${mark}' names='hp1 hp2'\n${functions.join('\n')}\n${names.join(' | ')}`;
  return execFileSync('sh', ['-c', program], { input });
}

export const markOf = (node: string): string => /=\w+=/.exec(node)?.[0] ?? assert.fail('no header');

const decodeTexts = (node: string): string =>
  node.replace(
    /^text (\S+) (\S*)$/gm,
    (_, path: string, data: string) => `file ${path}\n${atob(data).replace(/^/gm, ' ')}`,
  );

/** Converts one node of a sample to format 2. `bytes` replaces the text that the script's filters get. */
export const seal = (
  node: string,
  bytes: string | Buffer = decodeTexts(node).replace('capture 1 ', 'capture 2 '),
): Buffer => runFilters(['hide_secrets', 'add_checksums'], markOf(node), bytes);
