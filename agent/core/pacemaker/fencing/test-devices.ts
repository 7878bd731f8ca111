/** Tests fence devices from the nodes that would use them, and switches nothing. Pure: the caller brings the functions of the nodes. */
import type { Result } from '../../result.ts';
import type { WrittenDevice } from '../written.ts';
import { judgeDevice, sharedDevice, type DeviceAnswer, type TriedDevice } from './judge-device.ts';

/** A management controller takes few connections, and each question takes seconds. */
const MAX_TESTERS = 3;

/** A node that is running. */
export interface DeviceTester {
  readonly name: string;
  readonly part: {
    askDevice(agent: string, node: string, options: WrittenDevice['options']): Promise<DeviceAnswer>;
    ownController(): Promise<string | null>;
  };
}

export interface DeviceTest<Device> {
  readonly device: Device;
  /** The nodes that have asked the device. After a failure, the last one is that on which it failed. */
  readonly from: readonly string[];
  readonly tried: TriedDevice;
  /** See `judgeDevice`. */
  readonly verdict: Result<string, string>;
}

async function testDevice<Device extends WrittenDevice>(
  testers: readonly DeviceTester[],
  device: Device,
  nodes: readonly string[],
): Promise<DeviceTest<Device>> {
  const { agent, node, options } = device;
  const own = testers.find(({ name }) => name === node);
  const others = testers.filter((tester) => tester !== own).slice(0, MAX_TESTERS);
  const ownController = (await own?.part.ownController()) ?? null;
  let test: DeviceTest<Device> | undefined;
  for (const { name, part } of others.length > 0 ? others : testers) {
    const answer = await part.askDevice(agent, node, options);
    const tried = { node, options, answer, ownController, mayBeOff: own === undefined };
    test = { device, from: [...(test?.from ?? []), name], tried, verdict: judgeDevice(tried, nodes) };
    if (!test.verdict.ok) break;
  }
  if (test === undefined) throw new Error('No node is available to test the fence devices.');
  return test;
}

/**
 * Asks each device from the other nodes. The last node that is running asks its own device. `nodes` has the names of all nodes.
 * `shared` is a sentence if the devices of two nodes control the same machine.
 */
export async function testDevices<Device extends WrittenDevice>(
  testers: readonly DeviceTester[],
  devices: readonly Device[],
  nodes: readonly string[],
): Promise<{ readonly tests: readonly DeviceTest<Device>[]; readonly shared: string | null }> {
  const tests = await Promise.all(devices.map((device) => testDevice(testers, device, nodes)));
  return { tests, shared: sharedDevice(tests.flatMap(({ tried, verdict }) => (verdict.ok ? tried : []))) };
}
