/** The platform whose values a cluster is checked against. This browser or desktop remembers the choice. */
import { computed, ref, type WritableComputedRef } from 'vue';
import { PROFILE_IDS, type ProfileId } from '../../../agent/core/conf/profiles.ts';

export function useClusterProfile(clusterId: () => string): WritableComputedRef<ProfileId | ''> {
  const chosen = ref(new Map<string, string>());
  const key = (): string => `ringmaster.platform.${clusterId()}`;
  return computed({
    get: () => {
      const stored = chosen.value.get(key()) ?? localStorage.getItem(key());
      return PROFILE_IDS.find((id) => id === stored) ?? '';
    },
    set: (id) => {
      chosen.value.set(key(), id);
      localStorage.setItem(key(), id);
    },
  });
}
