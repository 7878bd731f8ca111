/** Code shared by the apply matrix targets that run on systemd hosts. */
import type { TargetNode } from '../apply-matrix/target.ts';
import type { HostLab } from './lab/host-lab.ts';
import type { Host } from './lab/host.ts';
import { PRIVATE_NETWORKS } from './lab/rack.ts';
import type { PowerSwitch } from './power-switch.ts';

export const toTargetNode = ({ identityFile }: HostLab, host: Host): TargetNode => ({
  name: host.name,
  addresses: [host.address, `${PRIVATE_NETWORKS.net10}.${host.number}`],
  login: { name: host.name, address: host.address, port: 22, user: 'root', identityFile },
  attempt: (script) => host.attempt(script),
  reboot: () => host.reboot(),
  cutPower() {
    // The app must notice the loss by its own timeouts, as with a real server.
    host.isPowerCutSilent = true;
    return host.cutPower();
  },
  powerOn: () => host.start(),
});

/** A node that has lost its power stays off when it is fenced. */
export function toFencedNode(lab: HostLab, host: Host, power: PowerSwitch): TargetNode {
  const node = toTargetNode(lab, host);
  return {
    ...node,
    cutPower() {
      power.withoutSupply.add(host);
      return node.cutPower();
    },
    powerOn() {
      power.withoutSupply.delete(host);
      return node.powerOn();
    },
  };
}

export const mapNodes = (
  [first, second, ...others]: readonly [Host, Host, ...Host[]],
  toNode: (host: Host) => TargetNode,
): [TargetNode, TargetNode, ...TargetNode[]] => [toNode(first), toNode(second), ...others.map(toNode)];

/** A script that prints two facts for each unit: whether it runs, and whether it is enabled. */
export const unitFacts = (units: string): string => `
for unit in ${units}; do
  echo "$unit runs=$(systemctl --quiet is-active $unit && echo yes)"
  echo "$unit at boot=$(systemctl is-enabled $unit)"
done`;

/** A script that enables or disables units. It skips systemctl's slow calls where nothing is to change. */
export const setEnabled = (units: string, isEnabled: boolean): string => `
for unit in ${units}; do
  [ "$(systemctl is-enabled $unit)" = ${isEnabled ? 'enabled' : 'disabled'} ] ||
    SYSTEMCTL_SKIP_SYSV=1 systemctl --quiet --no-reload ${isEnabled ? 'enable' : 'disable'} $unit || exit
done`;

/** A script that prints the last lines of each unit. */
export const unitLogs = (units: string): string => `
for unit in ${units}; do journalctl --quiet --no-pager --no-hostname --since=-10min --lines=30 --unit=$unit; done`;
