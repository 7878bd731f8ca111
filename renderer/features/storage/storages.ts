/** The storages of a cluster while their page is open, and the proofs that they are shared. */
import { useIntervalFn } from '@vueuse/core';
import { computed, shallowReactive, shallowRef, watch } from 'vue';
import type { ClusterStorages, SharedProof, StorageRequest } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError, useCall } from '../../shared/connection/call.ts';
import { isHidden } from '../../shared/design/environment.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { asSentence, shownStorages, type ShownStorage } from './storage-facts.ts';

/** Each answer takes Proxmox VE a second of a processor, and free space changes slowly. */
const EVERY_MS = 15_000;

export function useStorages(clusterId: string, mayProve: () => boolean) {
  const fleet = useFleet();
  const known = shallowRef<ClusterStorages | null>(null);
  const error = shallowRef<string | null>(null);
  /** Null while the proof is under way. */
  const proofs = shallowReactive(new Map<string, SharedProof | null>());
  /** The options and nodes with which each proof was begun. */
  const provenWith = new Map<string, string>();
  const storages = computed(() => (known.value === null ? [] : shownStorages(known.value)));
  /** Grows when the content of a storage may have changed. */
  const version = shallowRef(0);
  const { runLatest } = useCall();

  async function prove({ id, reports }: ShownStorage): Promise<void> {
    const node = reports.find(({ state }) => state === 'active')?.node;
    if (node === undefined) return void proofs.delete(id);
    proofs.set(id, null);
    const open = (thrown: unknown): SharedProof => ({ verdict: 'open', sentence: asError(thrown).message });
    proofs.set(id, await backend.proveShared(clusterId, node, id).catch(open));
  }

  const read = (): Promise<void> =>
    runLatest(async () => {
      try {
        known.value = await backend.storages(clusterId);
        error.value = null;
      } catch (thrown) {
        error.value = asError(thrown).message;
      }
      for (const storage of storages.value) {
        const { id, isShared, options, reports } = storage;
        const facts = JSON.stringify([options, reports.map(({ node, state }) => [node, state])]);
        if (provenWith.get(id) === facts || (isShared && !mayProve())) continue;
        provenWith.set(id, facts);
        if (isShared) void prove(storage);
        else proofs.delete(id);
      }
    });

  function refresh(): void {
    version.value++;
    void read();
  }

  const ended = (): string =>
    fleet.operations
      .flatMap(({ clusterId: own, id, state }) => (own === clusterId && state !== 'running' ? [id] : []))
      .join();
  watch(ended, refresh);
  watch(isHidden, (hidden) => hidden || read());
  useIntervalFn(() => isHidden.value || read(), EVERY_MS);
  void read();

  return { known, error, storages, proofs, version, prove, refresh };
}

/** Resolves when the change is made. Rejects with its reason, so that a dialog stays open with what was typed. */
export async function changeStorage(clusterId: string, node: string, request: StorageRequest): Promise<void> {
  const fleet = useFleet();
  const { operation } = await backend.changeStorage(clusterId, node, request);
  const hasEnded = (): boolean => (fleet.operation(operation)?.state ?? 'running') !== 'running';
  if (!hasEnded()) await new Promise((resolve) => watch(hasEnded, resolve, { once: true }));
  const { error = null, state } = fleet.operation(operation) ?? {};
  if (state === 'failed') throw new Error(asSentence(error ?? ''));
}
