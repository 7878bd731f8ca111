/** The cases for a change of addresses as a test suite for one target. ../README.md describes its environment variables. */
import { after, before, describe, test } from 'node:test';
import { COMMIT } from '../../../build/test-run/environment.ts';
import { lotOf } from '../../../build/test-run/turns.ts';
import { whyNoHosts } from '../../hosts/lab/host-lab.ts';
import { checkFootprint } from '../../hosts/security/footprint.ts';
import type { AddressTarget } from './address-target.ts';
import { listFaultCases, parseCase } from './cases.ts';
import { AddressMatrix } from './run-case.ts';
import { STORIES } from './stories.ts';

function selectCases(name: string): string[] {
  const only = process.env['ADDRESS_MATRIX_ONLY'] ?? '';
  const faults = listFaultCases(name === 'agent');
  const last = name === 'agent' ? ['subnet/node-removed/switch/hp3'] : [];
  // The story of the NAS ends with a kept change of the subnet.
  const subnet = name === 'pcs' ? ['subnet', 'floating-address'] : ['nas'];
  if (only === 'all')
    return [
      ...faults,
      'node/port-blocked',
      'unused',
      'subnet/app-killed/remove-address',
      'subnet/all-rebooted',
      'add-link',
      'node',
      ...subnet,
      ...last,
    ];
  if (only !== '') return only.split(',');
  // A power cut takes minutes, until HA has recovered the guests. The cases after add-link have two links.
  const quick = faults.filter((text) => text.includes('app-killed'));
  return [quick[lotOf(process.env[COMMIT] ?? '', name) % quick.length] ?? '', 'node', 'add-link', ...subnet, ...last];
}

export function describeAddressMatrix(name: 'agent' | 'pcs' | 'proxmox', open: () => Promise<AddressTarget>): void {
  describe(`address changes on ${name}`, { skip: whyNoHosts() }, () => {
    let target: AddressTarget;
    let matrix: AddressMatrix;
    let steps: string[] = [];
    const log = (line: string): void => {
      steps.push(`${new Date().toISOString().slice(11, 19)}  ${line}`);
      if (process.env['APPLY_MATRIX_VERBOSE']) console.log(steps.at(-1));
    };
    before(async () => {
      target = await open();
      matrix = await AddressMatrix.connect(target, log);
    });
    after(async () => {
      await matrix?.close();
      await target?.close();
    });
    for (const text of selectCases(name)) {
      const story = STORIES[text];
      const testCase = parseCase(story === undefined ? text : 'subnet');
      test(text, async () => {
        steps = [];
        try {
          const run = async (): Promise<void> => {
            if (story !== undefined) return story(matrix, target);
            const { isKept, seconds } = await matrix.run(testCase);
            console.log(`ok ${text}: ${isKept ? 'kept' : 'rolled back'}, the operation ran ${seconds.toFixed(0)} s`);
          };
          await (name === 'proxmox' && text === 'node' ? checkFootprint(target.hosts, 'Address change', run) : run());
        } catch (error) {
          const logs = target.hosts.map(
            async (host) => `--- ${host.name}\n${(await host.attemptOnConsole(target.logsScript)).stdout}`,
          );
          console.log([...steps, ...(await Promise.all(logs))].join('\n'));
          throw error;
        }
      });
    }
  });
}
