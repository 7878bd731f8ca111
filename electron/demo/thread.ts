/** The thread in which the machines of the demo run. build/demo.ts bundles it. */
import { posix } from 'node:path';
import { parentPort } from 'node:worker_threads';
import pLimit from 'p-limit';
import { model, newConf, parse } from '../../agent/core/conf/index.ts';
import { newAuthkey } from '../../agent/os/authkey.ts';
import { messageOf } from '../../agent/core/result.ts';
import { nodeId } from '../../agent/core/totem/ids.ts';
import packageFile from '../../package.json' with { type: 'json' };
import { Cabling, verdictOf } from '../simulator/cabling.ts';
import { imageBytes } from '../simulator/machine/disk.ts';
import { addFileServer, Machine, pathOf, type AgentProgram } from '../simulator/machine/machine.ts';
import { containerTemplate } from '../simulator/programs/containers.ts';
import { SSH_PORT } from '../simulator/programs/network-tools.ts';
import { addGuests, IMAGE, playPastDay } from './past-day.ts';
import {
  APP_ADDRESS,
  CLUSTER_NAME,
  FILE_SERVER,
  LINKS,
  MACHINES,
  isOpenPort,
  type DemoNode,
  type Notice,
  type Order,
  type Output,
} from './plan.ts';

declare const RINGMASTER_AGENT: AgentProgram;

/** A machine takes logins when its pmxcfs serves, or after this time. Milliseconds. */
const BOOT_MS = 5_000;

// memfs asks for the owner at each use of a file, and the machines have only root.
Object.assign(process, { getuid: () => 0, getgid: () => 0 });

// A small Buffer keeps its whole pool in memory, and the machines keep many small files and packets. Newer Nodes have pools of 64 KiB.
Buffer.poolSize = 8 * 1024;

const conf = newConf({
  clusterName: CLUSTER_NAME,
  transport: 'knet',
  secauth: 'on',
  extraTotem: { token: '3000' },
  nodes: MACHINES.filter(({ isMember }) => isMember).map(({ addresses, id, name }) => ({
    name,
    nodeId: id,
    votes: 1,
    addresses: LINKS.map((link) => ({ link, address: addresses[link] ?? '' })),
  })),
});

/** The members begin with the files of a cluster, because two joins would take longer than anybody waits for a demo. */
const clusterFiles = { [pathOf('authkey')]: Buffer.from(newAuthkey(), 'base64'), [pathOf('corosyncConf')]: conf };

const notify = (notice: Notice): void => parentPort?.postMessage(notice);

const cabling = new Cabling(isOpenPort);
const machines = new Map(
  MACHINES.map(({ addresses, cards, id, isMember, name }) => [
    name,
    new Machine(cabling, {
      addresses,
      cards,
      id: nodeId(id),
      hostname: name,
      agent: RINGMASTER_AGENT,
      agentVersion: packageFile.version,
      files: isMember ? clusterFiles : {},
      powerCycle: () => notify({ kind: 'reboots', name }),
    }),
  ]),
);

const exported = addFileServer(cabling, { ...FILE_SERVER, id: nodeId(FILE_SERVER.id) }, [
  '/export/guests',
  '/export/spare',
]);

async function fillFileServer(): Promise<void> {
  const contents = {
    [`/${IMAGE}`]: imageBytes({ format: 'qcow2', size: 2 * 1024 ** 3, allocated: 420 * 1024 ** 2 }),
    '/template/cache/simulated-container.tar.gz': await containerTemplate(),
  };
  const files = exported.get('/export/guests');
  for (const [path, bytes] of Object.entries(contents)) {
    files?.mkdirSync(posix.dirname(path), { recursive: true });
    files?.writeFileSync(path, bytes);
  }
}

/** The file server dates a file by its own clock, which is not set back. */
function dateBackups(atMs: number): void {
  const files = exported.get('/export/guests');
  for (const name of files?.readdirSync('/dump') ?? [])
    files?.utimesSync(`/dump/${String(name)}`, atMs / 1000, atMs / 1000);
}

/** The user can move a link of the ring to another network. A host outside of a cluster has its links on the first networks. */
function networkOf({ addresses, disk }: Machine, link: number): number {
  const file = pathOf('corosyncConf');
  const { nodelist } = model(parse(disk.files.existsSync(file) ? disk.files.readFileSync(file).toString() : ''));
  const used = nodelist.flatMap((node) => node.addresses).filter((one) => one.link === link);
  const network = addresses.findIndex((own) => used.some(({ address }) => address === own));
  return network < 0 ? link : network;
}

function bringInto(nodes: readonly DemoNode[]): void {
  const { network } = cabling;
  const all = nodes.flatMap((node) => {
    const machine = machines.get(node.name);
    return machine === undefined ? [] : [{ node, machine }];
  });
  network.heal();
  network.partition(new Map(all.flatMap(({ machine, node }) => (node.cut ? [[machine.id, 1]] : []))));
  for (const { machine, node } of all) {
    for (const link of node.cutLinks.map((one) => networkOf(machine, one))) {
      for (const { id } of machines.values()) {
        network.cut(machine.id, id, link);
        network.cut(id, machine.id, link);
      }
    }
    if (node.state === 'running') machine.boot();
    else machine.powerOff();
  }
}

async function run({ command, isNew, name, port }: Extract<Order, { kind: 'run' }>): Promise<void> {
  const machine = machines.get(name);
  let isOpen = true;
  port.once('close', () => (isOpen = false));
  const { clock } = cabling;
  const isBooting = (): boolean => machine?.isOn === true && !machine.servers.has(pathOf('fileSystemSocket'));
  for (const endMs = clock.now() + BOOT_MS; isBooting() && clock.now() < endMs;) await clock.sleep(25);
  const from = { address: APP_ADDRESS, port: cabling.clientPort() };
  const address = machine?.addresses[0] ?? '';
  const flow = { protocol: 'tcp', from, to: { address, port: SSH_PORT } } as const;
  const isLetIn = machine !== undefined && (!isNew || verdictOf(machine, 'input', flow, address) === 'accept');
  const session = isOpen && isLetIn ? machine.logIn(from, address, command) : null;
  if (session === null) return port.close();
  const tell = (output: Output): void => port.postMessage(output);
  port.on('message', (bytes: Uint8Array | null) => (bytes === null ? session.stdin.end() : session.stdin.write(bytes)));
  port.once('close', () => session.stdin.end());
  // A small Buffer is a part of a large pool, which would be copied whole.
  for (const kind of ['stdout', 'stderr'] as const)
    session[kind].on('data', (chunk: Buffer) => tell({ kind, bytes: new Uint8Array(chunk) }));
  await new Promise((resolve) => session.stdout.once('end', resolve));
  tell({ kind: 'exit', code: (await session.ended).code });
  port.close();
}

const isTraced = process.env['RINGMASTER_TRACE'] !== undefined;
// The agent often looks for files that are missing, and memfs makes an error for each.
if (!isTraced) Error.stackTraceLimit = 0;

function trace(error: unknown): void {
  if (isTraced) console.error(error);
}

// The promises of a process that was killed go on until they reach its machine, and fail there. That must not end the other machines.
process.on('uncaughtException', trace);

const members = MACHINES.flatMap(({ isMember, name }) => (isMember ? (machines.get(name) ?? []) : []));

const stage = { clock: cabling.clock, members, conf };

let guestsAdded: Promise<void> | undefined;

/** The user may have changed the cluster meanwhile. It is then better to lack a guest than to end the demo. */
const addGuestsOnce = (): Promise<void> =>
  (guestsAdded ??= fillFileServer()
    .then(() => addGuests(stage))
    .then(dateBackups)
    .catch(trace));

async function obey(order: Order): Promise<void> {
  if (order.kind === 'pace') cabling.clock.slowDown(order.isSlow);
  else if (order.kind === 'run') void run(order);
  else if (order.kind === 'add-guests') void addGuestsOnce();
  else {
    // A power cut would leave a guest half created.
    await addGuestsOnce();
    bringInto(order.nodes);
  }
}

async function begin(): Promise<void> {
  await playPastDay(stage);
  for (const machine of machines.values()) machine.boot();
  // The app's messages queue up in the port during the past day. This listener now handles them in order.
  const inTurn = pLimit(1);
  parentPort?.on('message', (order: Order) => void inTurn(obey, order).catch(trace));
}

begin().catch((error: unknown) =>
  notify({ kind: 'failed', reason: `the simulation of the demo history failed: ${messageOf(error)}` }),
);
