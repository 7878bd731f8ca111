/** Uploads an image to a storage of a node, part by part. */
import { computed, shallowRef, type ComputedRef } from 'vue';
import type { ImageUpload } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';

/** Bytes of one part. */
const PART = 1024 * 1024;

interface Progress {
  readonly name: string;
  readonly sent: number;
  readonly size: number;
}

export function useUpload(clusterId: string): {
  readonly progress: ComputedRef<string | null>;
  /** Resolves to the new volume. Rejects when it broke off, or was cancelled. */
  send(file: File, node: string, storage: string, content?: ImageUpload['content']): Promise<string>;
  cancel(): void;
} {
  const state = shallowRef<Progress | null>(null);
  let isCancelled = false;

  async function send(file: File, node: string, storage: string, content?: ImageUpload['content']): Promise<string> {
    const { name, size } = file;
    isCancelled = false;
    state.value = { name, size, sent: 0 };
    try {
      const id = await backend.beginUpload(clusterId, node, {
        storage,
        name,
        size,
        ...(content !== undefined && { content }),
      });
      for (let at = 0; at < size && !isCancelled; at += PART) {
        const part = new Uint8Array(await file.slice(at, at + PART).arrayBuffer());
        await backend.sendUpload(id, part.toBase64());
        state.value = { name, size, sent: at + part.length };
      }
      const volume = await backend.endUpload(id);
      if (volume === null) throw new Error('The upload is incomplete. Start it again.');
      return volume;
    } finally {
      state.value = null;
    }
  }

  const progress = computed(() => {
    if (state.value === null) return null;
    const { name, sent, size } = state.value;
    return `${name}: ${Math.floor((sent / size) * 100)} %`;
  });
  return { progress, send, cancel: () => (isCancelled = true) };
}
