/** The calls about monitoring keys. */
import * as z from 'zod';
import {
  addMonitoringKey,
  listMonitoringKeys,
  requirePublicKey,
  revokeMonitoringKey,
} from '../monitoring-key/monitoring-keys.ts';
import { formatAddScript } from '../monitoring-key/scripts.ts';
import type { Calls } from './call.ts';
import { id } from './schemas.ts';

const publicKey = z.string().max(16_384, 'This is too long for a public SSH key.');

export const monitoringKeyCalls = {
  listMonitoringKeys: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ fleet }, clusterId) => listMonitoringKeys(fleet, clusterId),
  },
  addMonitoringKey: {
    input: z.tuple([id, publicKey]),
    permission: 'change-monitoring-keys',
    run: ({ fleet }, clusterId, key) => addMonitoringKey(fleet, clusterId, key),
  },
  revokeMonitoringKey: {
    input: z.tuple([id, publicKey]),
    permission: 'change-monitoring-keys',
    run: ({ fleet }, clusterId, key) => revokeMonitoringKey(fleet, clusterId, key),
  },
  monitoringKeyScript: {
    input: z.tuple([publicKey]),
    permission: 'always',
    run: (_, key) => formatAddScript(requirePublicKey(key)),
  },
} satisfies Partial<Calls>;
