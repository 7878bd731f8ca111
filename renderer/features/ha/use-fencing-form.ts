/** The state of the fencing form: the entries, the fields of the chosen agent, and their faults. It lives only as long as its dialog. */
import { computed, ref, shallowRef, watch, type Ref } from 'vue';
import type { FenceDeviceRequest, FenceParameter } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { fieldsOf, offeredAgents, USUAL_PARAMETERS } from './fence-fields.ts';
import { faultsOf, fencingOf, formFor, isAgent } from './fencing-form.ts';

/** `describe` resolves to null for an agent that is not installed. */
export function useFencingForm(
  nodes: Ref<readonly string[]>,
  describe: (agent: string) => Promise<readonly FenceParameter[] | null>,
) {
  const form = shallowRef(formFor('choose'));
  const parameters = shallowRef<readonly FenceParameter[]>([]);
  /** The person has tried to go on with these entries, so their faults may be shown. */
  const isSubmitted = ref(false);
  const describing = useCall();
  const fields = computed(() => fieldsOf(parameters.value, form.value.isSeparate));
  const faults = computed(() => (isSubmitted.value ? faultsOf(form.value, fields.value, nodes.value) : {}));

  watch(
    () => form.value.way,
    (way) => {
      isSubmitted.value = false;
      parameters.value = [];
      return describing.runLatest(async () => {
        const found = isAgent(way) ? await describe(way) : null;
        if (way === form.value.way) parameters.value = found ?? USUAL_PARAMETERS[way] ?? [];
      });
    },
  );

  /** Shows the faults of the entries. True when they have none. */
  function validate(): boolean {
    isSubmitted.value = true;
    return Object.keys(faults.value).length === 0;
  }
  return { form, fields, faults, describing, validate };
}

/** The form for power fence devices on hosts without our agent, which need not be in a cluster. `nodes`: the nodes that get a device. */
export function useFenceDeviceForm(hostIds: Ref<readonly string[]>, nodes: Ref<readonly string[]>) {
  const { describing, faults, fields, form, validate } = useFencingForm(nodes, (agent) =>
    backend.hostFenceParameters([...hostIds.value], agent),
  );
  const installed = shallowRef<readonly string[]>([]);
  const listing = useCall();
  const list = (): Promise<void> =>
    listing.runLatest(async () => {
      if (hostIds.value.length === 0) return;
      installed.value = await backend.hostFenceAgents([...hostIds.value]);
      if (!isAgent(form.value.way)) form.value = formFor('fence_ipmilan');
    });
  watch(() => hostIds.value.join(), list, { immediate: true });
  const isBusy = computed(() => listing.busy.value || describing.busy.value);
  const error = computed(() => listing.error.value ?? describing.error.value);

  /** Null while the form is not ready or has faults, which it then shows. */
  function submit(): FenceDeviceRequest | null {
    if (isBusy.value || error.value !== null || !validate()) return null;
    const request = fencingOf(form.value, fields.value, nodes.value);
    return request?.kind === 'agent' ? request : null;
  }
  const ways = computed(() => offeredAgents(installed.value));
  return { form, fields, faults, nodes, installed, ways, isBusy, error, submit };
}
