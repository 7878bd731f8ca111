/** The calls about the firewall of a cluster. */
import * as z from 'zod';
import { byFeature, gated, starts, type Calls } from './call.ts';
import { address, confText, id, presentName, seenFile, TOO_LONG, TOO_SHORT, treePath } from './schemas.ts';

const firewallPath = treePath.regex(
  /^(?:firewall\/(?:cluster|[1-9][0-9]{2,8})\.fw|nodes\/[^/]+\/host\.fw)$/,
  'is not a firewall file: use firewall/cluster.fw, nodes/NAME/host.fw or firewall/VMID.fw',
);

const firewallText = z.union([z.null(), confText]);

export const firewallCalls = {
  firewall: {
    input: z.tuple([id]),
    permission: 'always',
    run: byFeature('firewall', (feature) => feature.firewall),
  },
  applyFirewall: {
    input: z.tuple([
      id,
      z.object({
        files: z
          .array(z.object({ path: firewallPath, text: firewallText, seen: seenFile }))
          .min(1)
          .max(400),
        confirmWithinMs: z.number().int().min(5_000, TOO_SHORT).max(3_600_000, TOO_LONG),
      }),
    ]),
    permission: 'apply-firewall',
    run: starts(byFeature('firewall', (feature) => gated('start', feature.applyFirewall))),
  },
  confirmFirewall: {
    input: z.tuple([id]),
    permission: 'end-change',
    run: byFeature('firewall', (feature) => gated('keep', feature.confirmFirewall)),
  },
  rollBackFirewall: {
    input: z.tuple([id]),
    permission: 'end-change',
    run: byFeature('firewall', (feature) => feature.rollBackFirewall),
  },
  reaches: {
    input: z.tuple([
      id,
      z.object({
        source: address,
        node: presentName,
        port: z.string().max(40, TOO_LONG),
        files: z
          .array(z.object({ path: firewallPath, text: firewallText }))
          .max(400)
          .exactOptional(),
      }),
    ]),
    permission: 'always',
    run: byFeature('firewall', (feature) => feature.reaches),
  },
} satisfies Partial<Calls>;
