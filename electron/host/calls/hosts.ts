/** The calls about hosts: their list, how they are reached, and their agents. */
import * as z from 'zod';
import { CLUSTER_COLOURS } from '../cluster-marks.ts';
import { installAgent, uninstallAgent } from '../drivers/agent/single-host.ts';
import { addOtherNodes, offerOtherNodes } from '../fleet/other-nodes/add-nodes.ts';
import { configuredHosts, readUserConfig } from '../ssh/user-config.ts';
import { byFeature, starts, type Calls } from './call.ts';
import { address, id, isTooLong, nodeId, secret, TOO_MANY_NODES, word } from './schemas.ts';

const hostAddress = z.object({
  name: z.string().trim().max(100, isTooLong('The name', 100)),
  address,
  port: z
    .number('The port must be a number.')
    .int('The port must be a whole number.')
    .min(1, 'The port must be at least 1.')
    .max(65535, 'The port must be at most 65535.'),
  user: z
    .string()
    .trim()
    .max(64, isTooLong('The user name', 64))
    .regex(/^(?:[A-Za-z0-9_][A-Za-z0-9._\\@-]*)?$/, 'The user name contains a character that is not allowed.'),
  identityFile: z.union([z.null(), word('The key file path', 4096)]),
  jump: word('The list of jump hosts', 1000).optional(),
});

const target = z.string().min(1).max(4096);
const secretQuestion = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['password', 'passphrase', 'sudo']), target }),
  z.object({ kind: z.literal('code'), target, prompt: z.string().max(20_000), echo: z.boolean() }),
]);

const keyFingerprint = z.string().regex(/^SHA256:[A-Za-z0-9+/]{43}$/, 'This is not a valid fingerprint.');

export const hostCalls = {
  addHost: {
    input: z.tuple([hostAddress, z.boolean().optional()]),
    permission: 'always',
    run: ({ fleet }, host, isReadOnly) => ({ id: fleet.add(host, isReadOnly) }),
  },
  offerOtherNodes: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ fleet }, clusterId) => offerOtherNodes(fleet, clusterId),
  },
  addOtherNodes: {
    input: z.tuple([id, z.array(nodeId).max(400, TOO_MANY_NODES)]),
    permission: 'always',
    run: ({ fleet }, clusterId, nodeIds) => addOtherNodes(fleet, clusterId, nodeIds),
  },
  configuredHosts: {
    input: z.tuple([]),
    permission: 'always',
    run: () => configuredHosts(readUserConfig()),
  },
  changeHost: {
    input: z.tuple([id, hostAddress]),
    permission: 'always',
    run: ({ fleet }, hostId, host) => fleet.change(hostId, host),
  },
  removeHost: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ fleet }, hostId) => fleet.remove(hostId),
  },
  reconnect: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ fleet }, hostId) => fleet.host(hostId).reconnect(),
  },
  approveKey: {
    input: z.tuple([id, keyFingerprint]),
    permission: 'always',
    run: ({ fleet }, hostId, fingerprint) => {
      const host = fleet.host(hostId);
      host.trustKey('unknown', fingerprint);
      host.reconnect();
    },
  },
  replaceKey: {
    input: z.tuple([id, keyFingerprint]),
    permission: 'always',
    run: ({ fleet }, hostId, fingerprint) => {
      const host = fleet.host(hostId);
      const backup = host.trustKey('changed', fingerprint);
      host.reconnect();
      return { backup };
    },
  },
  giveSecret: {
    input: z.tuple([id, secretQuestion, secret, z.boolean()]),
    permission: 'always',
    run: ({ fleet }, hostId, question, value, remember) => fleet.giveSecret(hostId, question, value, remember),
  },
  forgetSecrets: {
    input: z.tuple([id]),
    permission: 'always',
    run: (context, hostId) => {
      context.fleet.remembered.forget(hostId);
      context.changed();
    },
  },
  stayInTray: {
    input: z.tuple([z.boolean()]),
    permission: 'always',
    run: (context, stays) => {
      if (context.snapshot().shell !== 'electron')
        throw new Error('The tray icon is available only in the desktop app.');
      context.fleet.tray.set(stays);
      context.changed();
    },
  },
  dismissDamage: {
    input: z.tuple([z.array(z.string())]),
    permission: 'always',
    run: (context, notices) => context.dismissDamage(notices),
  },
  markCluster: {
    input: z.tuple([id, z.object({ colour: z.enum(CLUSTER_COLOURS).nullable(), readOnly: z.boolean() })]),
    permission: 'always',
    run: ({ fleet }, clusterId, mark) => fleet.mark(clusterId, mark),
  },
  installAgent: {
    input: z.tuple([id]),
    permission: 'install-agent',
    run: starts(installAgent),
  },
  uninstallAgent: {
    input: z.tuple([id]),
    permission: 'uninstall-agent',
    run: starts(uninstallAgent),
  },
  planAgentUpgrade: {
    input: z.tuple([id]),
    permission: 'always',
    run: byFeature('agentUpgrade', (feature) => feature.planAgentUpgrade),
  },
  upgradeAgents: {
    input: z.tuple([id, z.boolean().optional()]),
    permission: 'upgrade-agents',
    run: starts(byFeature('agentUpgrade', (feature) => feature.upgradeAgents)),
  },
} satisfies Partial<Calls>;
