/** The storages and images of the nodes that answer. */
import { shallowRef, type ShallowRef } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import type { NodeMaterial } from './images.ts';

/** Null until the nodes have answered. */
export function useMaterial(
  clusterId: string,
  nodes: readonly string[],
): {
  readonly found: ShallowRef<readonly NodeMaterial[] | null>;
  readonly faults: ShallowRef<readonly string[]>;
  read(): Promise<void>;
} {
  const found = shallowRef<readonly NodeMaterial[] | null>(null);
  const faults = shallowRef<readonly string[]>([]);

  async function read(): Promise<void> {
    const why: string[] = [];
    const answers = await Promise.all(
      nodes.map(async (node): Promise<NodeMaterial[]> => {
        try {
          const material = await backend.guestMaterial(clusterId, node);
          why.push(...material.missing.map((sentence) => `${node}: ${sentence}`));
          return [{ ...material, node }];
        } catch (error) {
          why.push(`${node}: ${asError(error).message}`);
          return [];
        }
      }),
    );
    found.value = answers.flat();
    faults.value = why;
  }
  void read();
  return { found, faults, read };
}
