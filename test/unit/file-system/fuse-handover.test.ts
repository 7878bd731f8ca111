/** Tests that programs can go on using their open files when another process takes over the mount. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { FORMAT, takeHandedOver, writeHandedOver, type MountState } from '../../../agent/pmxcfs/fuse/handover.ts';
import { O, OPCODE } from '../../../agent/pmxcfs/fuse/protocol.ts';
import { ServedMount } from './served-mount.ts';

const ROOT = 1;
const FIELDS =
  'buffer commit data directories dirty drafts epochs fault features files ino inode isCrashed isReplaced isSynced items ' +
  'justOpened last mode mtimeS name open orphans pass pid renames served timedOut truncates type until usesCache versions ' +
  'writers writes';

const stateOf = ({ handles, serving, drafts }: ServedMount): MountState => ({
  files: handles.handOver(),
  served: serving.handOver({ epochs: true }),
  drafts: drafts.handOver(),
  renames: new Map([[7, 2]]),
  timedOut: new Set([8n]),
});

const openDirectory = (mount: ServedMount): bigint =>
  mount.ask(OPCODE.opendir, ROOT, Buffer.alloc(8))?.body.readBigUInt64LE(0) ?? 0n;

function list(mount: ServedMount, handle: bigint, offset: number): string {
  const body = Buffer.alloc(40);
  body.writeBigUInt64LE(handle, 0);
  body.writeBigUInt64LE(BigInt(offset), 8);
  body.writeUInt32LE(4096, 16);
  return mount.ask(OPCODE.readdir, ROOT, body)?.body.toString('latin1') ?? '';
}

function fieldsOf(value: unknown): string[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  if (value instanceof Map || value instanceof Set || Array.isArray(value)) return [...value].flatMap(fieldsOf);
  return Object.entries(value).flatMap(([name, inner]) => [name, ...fieldsOf(inner)]);
}

describe('a mount that the next process takes over', () => {
  const run = mkdtempSync(join(tmpdir(), 'ringmaster-handover-'));
  after(() => rmSync(run, { recursive: true }));

  /** Starts the next process with the same tree. `change`: the changes of other nodes in the meantime. */
  const next = (former: ServedMount, change: (tree: ServedMount) => void = () => undefined): ServedMount => {
    writeHandedOver({ run }, { device: { major: 0, minor: 60 }, state: stateOf(former) });
    const state = takeHandedOver({ run })?.state ?? assert.fail('nothing was handed over');
    assert.deepEqual(readdirSync(run), [], 'it may have secret contents');
    const mount = new ServedMount();
    mount.put('a', 'first version');
    mount.handles.takeOver(state.files);
    mount.serving.takeOver(state.served);
    change(mount);
    return mount;
  };

  test('gets the beginning of a file that a program is writing', () => {
    const former = new ServedMount();
    const file = former.put('a', 'first version');
    const handle = former.open(file, O.writeOnly);
    former.cutOff(file);
    former.write(file, handle, 'one, ');
    const mount = next(former);
    mount.write(file, handle, 'two', 5);
    mount.flush(file, handle);
    const { operation } = mount.operations.at(-1) ?? assert.fail('nothing was written');
    assert.ok(operation.kind === 'write');
    assert.equal(Buffer.from(operation.data).toString(), 'one, two');
    assert.notEqual(mount.open(file, O.writeOnly), handle);
  });

  test('knows that a program is about to truncate the file that it has just opened', () => {
    const former = new ServedMount();
    const file = former.put('a', 'first version');
    former.open(file, O.writeOnly);
    const mount = next(former);
    mount.cutOff(file);
    assert.deepEqual(mount.operations, [], 'nobody else sees an empty file');
  });

  test('goes on with the version of a file that a program has begun to read, or knows the size of', () => {
    const former = new ServedMount();
    const file = former.put('a', 'first version');
    const begun = former.open(file, 0);
    const opened = former.open(file, 0);
    assert.equal(former.read(file, begun, 0, 6), 'first ');
    const mount = next(former, (changed) => changed.put('a', 'another and longer one'));
    assert.equal(mount.read(file, begun, 6), 'version');
    assert.equal(mount.read(file, opened, 0, 'first version'.length), 'first version');
  });

  test('goes on with the list of a directory that a program has begun to read', () => {
    const former = new ServedMount();
    former.put('a', 'first version');
    const handle = openDirectory(former);
    list(former, handle, 0);
    const rest = list(former, handle, 2);
    const mount = next(former, (changed) => changed.put('0', ''));
    assert.equal(list(mount, handle, 2), rest);
  });

  test('has the fields of its format: when these change, the format gets another number', () => {
    const former = new ServedMount();
    const file = former.put('a', 'first version');
    former.open(file, 0);
    list(former, openDirectory(former), 0);
    former.handles.addOrphan(former.tree.get(file) ?? assert.fail(), 0o640, false);
    const fields = [...new Set(fieldsOf(stateOf(former)))].sort().join(' ');
    assert.deepEqual({ format: FORMAT, fields }, { format: 1, fields: FIELDS });
  });
});
