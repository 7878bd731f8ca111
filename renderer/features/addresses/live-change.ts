/** A change of the running cluster that is planned, shown and then started: the state of its dialog. */
import { shallowRef } from 'vue';
import type { LiveRequest, LivePlan } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';

export function useLiveChange(clusterId: string, close: () => void) {
  const drawer = useDrawer();
  const planned = shallowRef<{ readonly request: LiveRequest; readonly plan: LivePlan } | null>(null);
  const planning = useCall();
  const starting = useCall();

  async function plan(request: LiveRequest): Promise<void> {
    await planning.run(async () => {
      planned.value = { request, plan: await backend.planLiveChange(clusterId, request) };
    });
  }

  async function start(request: LiveRequest): Promise<void> {
    await starting.run(async () => {
      drawer.follow(await backend.changeLive(clusterId, request));
      close();
    });
  }

  return { planned, planning, starting, plan, start };
}
