/** Reads the disks and cards of the template that a person has chosen. */
import { shallowRef, watch, type Ref, type ShallowRef } from 'vue';
import type { GuestDetails, GuestView } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { asError } from '../../../shared/connection/call.ts';

export function useTemplateDetails(
  clusterId: string,
  template: Readonly<Ref<GuestView | null>>,
): { readonly details: ShallowRef<GuestDetails | null>; readonly error: ShallowRef<string | null> } {
  const details = shallowRef<GuestDetails | null>(null);
  const error = shallowRef<string | null>(null);
  watch(
    () => template.value?.vmid,
    async () => {
      [details.value, error.value] = [null, null];
      if (template.value === null) return;
      const { kind, node, vmid } = template.value;
      const answer = await backend.guestDetails(clusterId, { kind, node, vmid }, false).catch(asError);
      if (template.value?.vmid !== vmid) return;
      if (answer instanceof Error) error.value = answer.message;
      else details.value = answer;
    },
  );
  return { details, error };
}
