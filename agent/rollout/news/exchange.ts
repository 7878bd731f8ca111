/**
 * Asks other nodes for the news of the cluster, and answers them, with a secret from the cluster's key
 * (node/peers/ask-by-key.ts). A node that has missed a new key proves itself with the one before.
 */
import { createHash, hkdfSync } from 'node:crypto';
import { createServer, type Server } from 'node:tls';
import { askByKey, CIPHERS, PORT } from '../../node/peers/ask-by-key.ts';
import { messageOf } from '../../core/result.ts';
import { newsSchema, type Asker, type News } from './news.ts';

/** A key as both sides name it, and the secret that is derived from it. */
export interface Proof {
  /** SHA-256 of the key in hexadecimal. */
  readonly digest: string;
  readonly secret: Buffer;
}

/** Derives another secret from the key, so that this use reveals nothing about the ring's packets. */
export const proofOf = (key: Uint8Array): Proof => ({
  digest: createHash('sha256').update(key).digest('hex'),
  secret: Buffer.from(hkdfSync('sha256', key, 'ringmaster', 'the word of which engine runs', 32)),
});

/** In a cluster without a key everybody may join the ring, so its name is all the proof there is. */
export const proofWithoutKey = (clusterName: string): Proof => proofOf(Buffer.from(`no key: ${clusterName}`));

// --- the node that asks ---

const identityOf = ({ nodeId, name }: Asker, { digest }: Proof): string => `${nodeId} ${name} ${digest}`;

/** Resolves to the answers that came in time. */
export async function askAll(
  nodes: readonly (readonly string[])[],
  asker: Asker,
  proof: Proof,
  withinMs: number,
): Promise<News[]> {
  const ask = (host: string): Promise<Greeting> => greet(host, asker, proof, withinMs);
  const heard = await Promise.all(nodes.map((addresses) => onAnyLink(addresses, ask)));
  return heard.flatMap((one) => (one.kind === 'news' ? one.news : []));
}

/** Asks one node at all its addresses. Resolves with the first news, or else with the answer that tells most. */
export function onAnyLink(addresses: readonly string[], ask: (host: string) => Promise<Greeting>): Promise<Greeting> {
  const asked = addresses.map(ask);
  const news = asked.map(async (one) => ((await one).kind === 'news' ? one : Promise.reject(new Error('no news'))));
  return Promise.any(news).catch(async () => {
    const kinds = (await Promise.all(asked)).map(({ kind }) => kind);
    return { kind: (['other-key', 'closed'] as const).find((kind) => kinds.includes(kind)) ?? 'silent' };
  });
}

export type Greeting =
  | { readonly kind: 'news'; readonly news: News }
  /** The other node knows no such key. */
  | { readonly kind: 'other-key' }
  /** The host refuses the connection: a node takes questions only while it has quorum and misses another node. */
  | { readonly kind: 'closed' }
  | { readonly kind: 'silent' };

/** Asks one node, and says what came of it. */
export async function greet(host: string, asker: Asker, proof: Proof, withinMs: number): Promise<Greeting> {
  const { failure, text } = await askByKey(host, identityOf(asker, proof), proof.secret, withinMs);
  try {
    return { kind: 'news', news: newsSchema.parse(JSON.parse(text)) };
  } catch {
    return { kind: failure };
  }
}

// --- the node that answers ---

export interface AnswerPorts {
  /** The proofs that are accepted, the present key's first. */
  proofs(): readonly Proof[];
  /** Null: this node has no quorum, and cannot know. */
  answer(asker: Asker | null): Promise<News | null>;
  log(severity: 'warning', message: string): void;
}

export class NewsServer {
  readonly #ports: AnswerPorts;
  readonly #servers = new Map<string, Server>();
  #said = '';

  constructor(ports: AnswerPorts) {
    this.#ports = ports;
  }

  /** Listens on these addresses, and on no other. */
  listen(addresses: readonly string[]): void {
    for (const [address, server] of this.#servers) {
      if (addresses.includes(address)) continue;
      server.close();
      this.#servers.delete(address);
    }
    for (const address of addresses) if (!this.#servers.has(address)) this.#servers.set(address, this.#open(address));
  }

  #open(address: string): Server {
    const askers = new WeakMap<object, Asker>();
    const opened = createServer(
      {
        ...CIPHERS,
        pskCallback: (socket, identity) => {
          const [, nodeId, name, digest] = /^(\d+) (\S+) ([0-9a-f]{64})$/.exec(identity) ?? [];
          const proofs = this.#ports.proofs();
          // Earlier versions name no key.
          if (nodeId === undefined || name === undefined) return proofs[0]?.secret ?? null;
          askers.set(socket, { nodeId: Number(nodeId), name });
          return proofs.find((one) => one.digest === digest)?.secret ?? null;
        },
      },
      (socket) => {
        socket.on('error', () => undefined);
        void this.#ports.answer(askers.get(socket) ?? null).then(
          (news) => (news === null ? socket.destroy() : socket.end(JSON.stringify(news))),
          () => socket.destroy(),
        );
      },
    );
    opened.on('tlsClientError', () => undefined);
    opened.once('error', (error) => {
      const words = `rejoining nodes cannot query this node for configuration updates: ${messageOf(error)}`;
      if (words !== this.#said) this.#ports.log('warning', words);
      this.#said = words;
      if (this.#servers.get(address) === opened) this.#servers.delete(address);
    });
    return opened.listen(PORT, address);
  }
}
