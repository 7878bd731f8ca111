/** The steps that write fence devices into a running Pacemaker. They use its own tools, because pcs and crmsh take passwords as arguments. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { isTrue } from '../../../../../agent/core/conf/watchdogs/pacemaker-values.ts';
import { readConfiguration, type Configuration } from '../../../../../agent/core/pacemaker/configuration.ts';
import { editCibWith } from '../../../../../agent/core/pacemaker/edit-cib.ts';
import { ownDeviceOf } from '../../../../../agent/core/pacemaker/fencing/node-devices.ts';
import { storeDevicesIn, type Cib } from '../../../../../agent/core/pacemaker/fencing/store-devices.ts';
import { readMonitor } from '../../../../../agent/core/pacemaker/monitor.ts';
import { CRM_MON } from '../../../../../agent/core/pacemaker/scheduler.ts';
import { deviceId, type WrittenDevice } from '../../../../../agent/core/pacemaker/written.ts';
import { escaped } from '../../../../../agent/core/pacemaker/xml.ts';
import { quote, quoteAll } from '../../../../../agent/core/shell-word.ts';
import { runReading } from '../../../command-scope.ts';
import { commandStep, type HostStep } from '../../adopted/membership/procedure.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { until } from '../../adopted/wait.ts';
import type { PairDelay } from './present-fencing.ts';

const TOOL_MS = 60_000;
const START_MS = 120_000;

export const queryCib = (host: TrialHost): Promise<string> =>
  runReading(() => host.shell('limited 30 cibadmin --query', TOOL_MS));

/** After an error, cibadmin may print the whole CIB with its passwords. Its reason is the first line. */
const withFirstLineOnly = (command: string): string =>
  `output=$(limited 50 ${command} 2>&1) || { printf '%s\\n' "$output" | head -n 1; exit 1; }`;

const cibOn = (host: TrialHost): Cib => ({
  ...editCibWith((program, args, input) => host.shell(withFirstLineOnly(quoteAll([program, ...args])), TOOL_MS, input)),
  presentConfiguration: async () => readConfiguration(await queryCib(host)),
});

/** An opt-in cluster uses a device only on the nodes that a constraint allows. */
const allowOnNodes = (id: string): string =>
  `<rsc_location id="${id}-allowed" rsc="${escaped(id)}"><rule id="${id}-allowed-rule" score="0"><expression id="${id}-allowed-kind" attribute="#kind" operation="eq" value="cluster"/></rule></rsc_location>`;

/** `before`: the configuration that an undo returns to. */
export function storeStep(host: TrialHost, devices: readonly WrittenDevice[], before: Configuration): HostStep {
  const cib = cibOn(host);
  const ids = devices.map(({ node }) => deviceId(node));
  const former = devices.flatMap(({ node }) => ownDeviceOf(before, node) ?? []);
  const added = ids.filter((id) => !former.some((device) => device.id === id));
  return {
    id: 'store-fence-devices',
    title: `Save ${listed(ids)}`,
    where: host.name,
    command: 'cibadmin --modify --allow-create --scope configuration --xml-pipe',
    async run() {
      await storeDevicesIn(cib, devices);
      if (!isTrue(before.properties.get('symmetric-cluster'), true))
        await cib.putIntoConfiguration({ constraints: ids.map(allowOnNodes) });
    },
    undo: {
      id: 'undo-store-fence-devices',
      title: former.length === 0 ? `Delete ${listed(ids)}` : 'Restore the previous fence devices',
      where: host.name,
      command: null,
      async run() {
        for (const id of added) {
          for (const rule of [`${id}-elsewhere`, `${id}-allowed`])
            await cib.removeFromConfiguration('constraints', 'rsc_location', rule);
          await cib.removeFromConfiguration('resources', 'primitive', id);
        }
        if (former.length > 0) await storeDevicesIn(cib, former);
      },
    },
  };
}

export function delayStep(host: TrialHost, { devices, favored, option, seconds, set }: PairDelay): HostStep {
  const onEach = (change: string): string =>
    devices
      .map(
        (id) => `crm_resource --resource ${quote(id)} ${change}${set === undefined ? '' : ` --set-name ${quote(set)}`}`,
      )
      .join(' && ');
  return {
    ...commandStep(host, {
      id: 'delay-fencing',
      title:
        favored === null ? `Delay fencing by up to ${seconds} s` : `Delay the fencing of ${favored} by ${seconds} s`,
      command: onEach(`--set-parameter ${option} --parameter-value ${seconds}s`),
    }),
    undo: commandStep(host, {
      id: 'undo-delay-fencing',
      title: 'Remove the fencing delay',
      command: onEach(`--delete-parameter ${option}`),
    }),
  };
}

/** Pacemaker logs in to a device when it starts it. It starts none in maintenance mode, or on the node that the device fences. */
export const startStep = (host: TrialHost, devices: readonly { id: string; node: string }[]): HostStep => ({
  id: 'start-fence-devices',
  title: 'Wait until Pacemaker has started the fence devices',
  where: host.name,
  command: 'crm_mon --one-shot',
  run: () =>
    until(START_MS, async () => {
      const configuration = await cibOn(host).presentConfiguration();
      const status = await runReading(() => host.shell(CRM_MON, TOOL_MS));
      const { fencing, isPaused, nodes } = readMonitor(status, configuration);
      if (isPaused || isTrue(configuration.properties.get('stop-all-resources'), false)) return null;
      const stopped = devices.filter(
        ({ id, node }) =>
          nodes.some(({ name, state }) => name !== node && (state === 'online' || state === 'pending')) &&
          !fencing.devices.some((device) => device.id === id && device.runsOn !== null),
      );
      return stopped.length === 0
        ? null
        : `Pacemaker has not started ${listed([...new Set(stopped.map(({ id }) => id))])}. See "journalctl -u pacemaker" on the nodes`;
    }),
});

export const enableCommand = (property: string): string =>
  `crm_attribute --type crm_config --name ${quote(property)} --update true`;

/** It has no undo, because the app never turns fencing off. */
export const enableStep = (host: TrialHost, properties: readonly string[]): HostStep =>
  commandStep(host, {
    id: 'enable-fencing',
    title: 'Enable fencing',
    command: properties.map(enableCommand).join(' && '),
  });
