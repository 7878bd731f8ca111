/**
 * Decides from the answers of a fence device whether it can fence its node. A device that controls another machine would fence
 * that machine, and Pacemaker would take the failed node for dead. Pure.
 */
import { err, ok, type Result } from '../../result.ts';
import { splitPlug } from './device-options.ts';

/** A machine that a device can switch, as it lists them. */
export interface Plug {
  readonly id: string;
  /** '' when the device has no name for it. */
  readonly name: string;
}

export interface DeviceAnswer {
  /** Null when it does not answer; `trouble` says why. */
  readonly power: 'on' | 'off' | null;
  readonly trouble: string;
  /** The plug that the agent switches for this node; null for a device that has one machine only. */
  readonly plug: string | null;
  /** Empty for a device that has no list. */
  readonly plugs: readonly Plug[];
}

export interface TriedDevice {
  readonly node: string;
  readonly options: Readonly<Record<string, string>>;
  readonly answer: DeviceAnswer;
  /** The address of the node's own management controller, as the node itself reads it; null when it cannot. */
  readonly ownController: string | null;
  /** The node is unreachable, so its device may rightly report it as off. */
  readonly mayBeOff?: boolean;
}

/** The addresses of a device: `ip` today, `ipaddr` in older agents. */
const addressIn = (options: Readonly<Record<string, string>>): string | null =>
  options['ip'] ?? options['ipaddr'] ?? null;

const isSame = (one: string, other: string): boolean =>
  one.toLowerCase().split('.')[0] === other.toLowerCase().split('.')[0];

/** Returns a sentence that shows that the device belongs to its node, or the reason why it cannot be used. */
export function judgeDevice(
  { answer, mayBeOff = false, node, options, ownController }: TriedDevice,
  nodes: readonly string[],
): Result<string, string> {
  const { plug, plugs, power, trouble } = answer;
  const address = addressIn(options);
  if (power === null) return err(`the device that fences ${node} is not responding: ${trouble}`);
  if (power === 'off' && !mayBeOff)
    return err(`the device reports ${node} as off although it is running: it would fence a different machine`);
  if (ownController !== null && address !== null && /^[0-9.]+$/.test(address)) {
    if (ownController !== address)
      return err(
        `${address} is not the management controller of ${node}; that controller has the address ${ownController}`,
      );
    return ok(`${address} is the management controller of ${node}`);
  }
  const listed = plugs.find(({ id, name }) => id === plug || (name !== '' && name === plug));
  if (plug !== null && plugs.length > 0 && listed === undefined)
    return err(
      `the device does not list the plug "${plug}" for ${node}; available plugs: ${plugs.map(({ id }) => id).join(', ')}`,
    );
  const names = [listed?.name ?? '', listed?.id ?? '', plug ?? ''].filter((name) => name !== '');
  const other = nodes.find((one) => one !== node && names.some((name) => isSame(name, one)));
  if (other !== undefined) return err(`the device for ${node} controls ${other}: it would fence the wrong machine`);
  return ok(
    names.some((name) => isSame(name, node))
      ? `the name of the machine that it controls matches ${node}`
      : `the device reports that the machine is powered ${power}, but does not report its name`,
  );
}

type Device = Pick<TriedDevice, 'answer' | 'node' | 'options'>;

/** Finds two nodes with the same device: the device would fence one of them instead of the other. */
export function sharedDevice(devices: readonly Device[]): string | null {
  for (const [index, device] of devices.entries()) {
    const former = devices.slice(0, index).find((one) => one.node !== device.node && isSameMachine(one, device));
    if (former !== undefined)
      return `the fence devices of ${former.node} and ${device.node} control the same machine: each node needs a device that fences only that node`;
  }
  return null;
}

function isSameMachine(one: Device, other: Device): boolean {
  const machine = ({ answer, options }: Device): string =>
    JSON.stringify([
      addressIn(options),
      answer.plug,
      ...(addressIn(options) === null && answer.plug === null ? Object.entries(splitPlug(options).others).sort() : []),
    ]);
  // Several controllers may share an address, on different ports or behind a bridge. An option that is left out may mean the same.
  const differs = (name: string): boolean => Math.abs(Number(one.options[name]) - Number(other.options[name])) > 0;
  return machine(one) === machine(other) && !['ipport', 'target'].some(differs);
}
