/** Tells whether a change of the cluster's firewall is being applied or is on trial. */
import { computed, ref, watch, type ComputedRef } from 'vue';
import { useFleet } from '../../shared/stores/fleet.ts';

export function useOwnApply(): {
  readonly isApplying: ComputedRef<boolean>;
  begin(operation: string): void;
} {
  const fleet = useFleet();
  /** The apply that was just begun here, until the list of operations has it. */
  const begun = ref<string | null>(null);
  watch(
    () => begun.value !== null && fleet.operation(begun.value) !== null,
    (isListed) => isListed && (begun.value = null),
  );
  const isRunning = (): boolean =>
    fleet.operations.some(
      ({ clusterId, kind, state }) =>
        kind === 'apply-firewall' && state === 'running' && clusterId === fleet.cluster?.id,
    );
  const isOpen = (): boolean => (fleet.cluster?.firewallChange ?? null) !== null;
  return {
    isApplying: computed(() => begun.value !== null || isOpen() || isRunning()),
    begin: (operation) => {
      begun.value = operation;
    },
  };
}
