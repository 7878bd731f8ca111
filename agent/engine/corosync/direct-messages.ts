/**
 * Messages to one member, which Corosync does not have. They go over UDP beside it, between the addresses of corosync.conf. The
 * bundled engine's Security encrypts them with the cluster's key and refuses replays, even where corosync.conf asks for no encryption.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import * as z from 'zod/mini';
import pLimit from 'p-limit';
import { ACK_PORT, bundledLinks, model, parse } from '../../core/conf/index.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { openAlarm } from '../../os/poll-loop.ts';
import { AckPaths } from '../../core/replica/ack-paths.ts';
import type { NodeId } from '../../core/totem/ids.ts';
import { clusterTag } from '../../core/totem/packet.ts';
import { splitDatagrams } from '../../core/totem/security/envelope.ts';
import { Security } from '../../core/totem/security/security.ts';
import { clusterKeysOf } from '../bundled/engine-files.ts';
import { DATA, groupBytes, groupMessage, GroupNames, isGroupData } from '../bundled/group-messages.ts';
import { Datagrams, endpointsOf } from '../bundled/udp/link-sockets.ts';
import type { View } from '../../core/engine/engine.ts';
import { ipVersionOf, listedNodes } from '../../core/engine/settings.ts';

/** The first byte of a payload. A message of a group begins with DATA. */
const PING = Uint8Array.of(200);
const PONG = Uint8Array.of(201);
/** Keeps these packets apart from those of the bundled engine, which has the same key. */
const TAG = clusterTag('acks beside Corosync');

export interface DirectEvents {
  received(sender: NodeId, payload: Uint8Array): void;
  /** Called before each view, and when the list changes. */
  unreached(members: readonly NodeId[]): void;
}

/** The direct messages of one group. A node has one port, so no second group can have them. */
export class DirectMessages {
  readonly #layout: NodeLayout;
  readonly #self: NodeId;
  readonly #group: string;
  readonly #events: DirectEvents;
  readonly #names = new GroupNames();
  readonly #paths = new AckPaths();
  readonly #alarm = openAlarm(() => this.#ping());
  readonly #security: Security;
  readonly #sockets: Datagrams;
  /** The links that have a socket. None has without a key. */
  #links: readonly number[] = [];
  readonly #configuring = pLimit(1);
  #unreached = '';
  #blocked: string | null = null;
  #isClosed = false;

  constructor(layout: NodeLayout, self: NodeId, group: string, events: DirectEvents) {
    this.#layout = layout;
    this.#self = self;
    this.#group = group;
    this.#events = events;
    this.#security = new Security({ self, clusterTag: TAG, peers: [], keys: [], random: randomBytes });
    this.#sockets = new Datagrams(self, (link, bytes) => this.#receive(link, bytes));
  }

  /** Takes the addresses and the key of the present corosync.conf. Without sockets, no member is reached, and writes are only slower. */
  configure(): void {
    void this.#configuring(() => this.#open().catch(() => this.#closeSockets()));
  }

  view({ members, joined }: View): void {
    const others = members.filter((node) => node !== this.#self);
    this.#paths.view(others, joined, performance.now());
    this.configure();
    this.#pathsChanged(true);
  }

  send(to: NodeId, payload: Uint8Array): void {
    const link = this.#paths.use(to, performance.now());
    if (link !== null) this.#seal(link, to, groupMessage(DATA, this.#group, payload));
    this.#alarm.set(this.#paths.deadline());
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm.close();
    void this.#closeSockets();
    this.#noteBlocked(null);
  }

  async #open(): Promise<void> {
    const text = readFileSync(this.#layout.corosyncConf, 'utf8');
    const conf = model(parse(text));
    const { nodes, transport } = listedNodes(text);
    const keys = clusterKeysOf(this.#layout, { ...conf.totem, crypto: 'aes256' });
    // With multicast, Corosync also sends from the port below its own (corosync.conf(5), mcastport).
    const isTaken = bundledLinks(conf, 'knet').some(
      ({ port }) => port === ACK_PORT || (transport === 'udp' && port - 1 === ACK_PORT),
    );
    if (!keys.ok || isTaken) return this.#closeSockets();
    const endpoints = await endpointsOf(nodes, ipVersionOf(conf.totem));
    if (this.#isClosed) return;
    // While addresses change, a node may have one address on two links.
    const own = endpoints.filter(({ nodeId }) => nodeId === this.#self);
    const links = own.filter(({ ip }, at) => own.findIndex((one) => one.ip === ip) === at).map(({ link }) => link);
    this.#security.setKeys(keys.value);
    this.#security.setPeers(nodes.map(({ nodeId }) => nodeId));
    await this.#sockets.configure(
      links.map((link) => ({ link, port: ACK_PORT, multicast: null })),
      endpoints,
    );
    this.#links = links;
    if (this.#isClosed) await this.#closeSockets();
  }

  #closeSockets(): Promise<void> {
    this.#links = [];
    return this.#sockets.close();
  }

  #seal(link: number, to: NodeId, payload: Uint8Array): void {
    if (this.#links.includes(link)) this.#sockets.send([{ link, to: [to], packets: [this.#security.seal(payload)] }]);
  }

  #receive(link: number, bytes: Uint8Array): void {
    for (const datagram of splitDatagrams(bytes)) {
      const opened = this.#security.open(datagram, performance.now());
      if (opened.kind === 'send') this.#sockets.send([{ link, to: [opened.to], packets: [opened.datagram] }]);
      if (opened.kind === 'payload') this.#take(link, opened.sender, opened.payload);
    }
  }

  #take(link: number, sender: NodeId, payload: Uint8Array): void {
    if (isGroupData(payload)) {
      if (this.#names.of(payload) === this.#group) this.#events.received(sender, groupBytes(payload));
    } else if (payload[0] === PING[0]) this.#seal(link, sender, PONG);
    else if (payload[0] === PONG[0]) {
      this.#paths.answered(sender, link, performance.now());
      this.#pathsChanged();
    }
  }

  #ping(): void {
    for (const { link, to } of this.#paths.timer(performance.now()))
      for (const each of link === null ? this.#links : [link]) this.#seal(each, to, PING);
    this.#pathsChanged();
  }

  #pathsChanged(isView = false): void {
    this.#alarm.set(this.#paths.deadline());
    this.#noteBlocked(JSON.stringify(this.#paths.blocked));
    const { unreached } = this.#paths;
    if (unreached.join() === this.#unreached && !isView) return;
    this.#unreached = unreached.join();
    this.#events.unreached(unreached);
  }

  /** The network test runs in another process, which reads this file. Null removes it. */
  #noteBlocked(text: string | null): void {
    if (text === this.#blocked) return;
    this.#blocked = text;
    const file = this.#layout.blockedAcks;
    try {
      if (text === null) return rmSync(file, { force: true });
      writeFileSync(`${file}.new`, text);
      renameSync(`${file}.new`, file);
    } catch {
      // /run is full. The test then says nothing about acks, and no write depends on it.
    }
  }
}

/** The members that do not answer this node's pmxcfs on ACK_PORT. Null when no pmxcfs sends direct acks here. */
export function readBlockedAcks({ blockedAcks }: Pick<NodeLayout, 'blockedAcks'>): readonly number[] | null {
  try {
    return z.array(z.number()).parse(JSON.parse(readFileSync(blockedAcks, 'utf8')));
  } catch {
    return null;
  }
}
