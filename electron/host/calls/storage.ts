/** The calls about storages and the downloads of images. The agent checks the values, as it does for pvesm. */
import * as z from 'zod';
import { USABLE_KINDS } from '../../../agent/core/conf/storage-kinds.ts';
import { byFeature, starts, type Calls } from './call.ts';
import { id, presentName, TOO_LONG, word } from './schemas.ts';

const storage = word('The storage name', 100);
const options = z.record(z.string().regex(/^[a-z][a-z_-]{0,40}$/), z.string().max(4096, TOO_LONG));
const filename = word('The file name', 255).optional();

const request = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('add'), id: storage, type: z.enum(USABLE_KINDS), options }),
  z.object({ kind: z.literal('set'), id: storage, options }),
  z.object({ kind: z.literal('remove'), id: storage }),
  z.object({ kind: z.literal('download'), id: storage, name: word('the value', 255), filename }),
  z.object({
    kind: z.literal('download-url'),
    id: storage,
    url: word('The URL', 8192),
    content: z.enum(['import', 'iso', 'vztmpl']),
    filename,
    checksum: z
      .object({
        algorithm: z.enum(['md5', 'sha1', 'sha224', 'sha256', 'sha384', 'sha512']),
        sum: word('the value', 128),
      })
      .nullable(),
  }),
]);

export const storageCalls = {
  storages: {
    input: z.tuple([id]),
    permission: 'always',
    run: byFeature('storage', (feature) => feature.storages),
  },
  storageContent: {
    input: z.tuple([id, presentName, storage]),
    permission: 'always',
    run: byFeature('storage', (feature) => feature.storageContent),
  },
  proveShared: {
    input: z.tuple([id, presentName, storage]),
    permission: 'write-storage',
    run: byFeature('storageEditing', (feature) => feature.proveShared),
  },
  changeStorage: {
    input: z.tuple([id, presentName, request]),
    permission: (_clusterId, _node, { kind }) => ({
      action: kind === 'download' || kind === 'download-url' ? 'write-storage' : 'edit-storage',
    }),
    run: starts(byFeature('storageEditing', (feature) => feature.changeStorage)),
  },
} satisfies Partial<Calls>;
