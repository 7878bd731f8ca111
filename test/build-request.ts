/** Builds a cluster through the back end, on the networks at which the app reaches its hosts. */
import assert from 'node:assert/strict';
import { draftFromHosts } from '../agent/core/conf/build/draft.ts';
import { BUNDLED, type EngineKind } from '../agent/core/conf/engines.ts';
import type { ConfTarget } from '../agent/core/conf/new-file.ts';
import type { BackendApi, BuildRequest } from '../electron/host/api.ts';

interface Wish {
  readonly name: string;
  readonly target: ConfTarget;
  readonly engine?: EngineKind;
  /** Keeps the second link of the draft. */
  readonly isRedundant?: boolean;
  readonly edit?: (text: string) => string;
}

export async function draftRequest(api: BackendApi, hostIds: readonly string[], wish: Wish): Promise<BuildRequest> {
  const { edit = (text) => text, engine = BUNDLED, isRedundant = false, name, target } = wish;
  const hosts = (await api.describeHosts(hostIds, [])).map((host) =>
    isRedundant ? host : { ...host, addresses: host.addresses.slice(0, 1) },
  );
  const draft = draftFromHosts(hosts, { name, target, uuid: '0123456789abcdef'.repeat(2) });
  assert.ok(draft.ok, JSON.stringify(draft));
  return { text: edit(draft.value), target, engine, startsAtBoot: true };
}

export const buildOn = async (api: BackendApi, hostIds: readonly string[], wish: Wish) =>
  api.buildCluster(hostIds, await draftRequest(api, hostIds, wish));
