/** Carries out the gestures of the diagram: it changes the text, or starts the procedure that a running cluster needs. */
import { computed, ref } from 'vue';
import { nextLink } from '../../../../agent/core/conf/link-edits.ts';
import { whyNoQDeviceAdded } from '../../../../agent/core/conf/qdevice-edits.ts';
import { err, type Result } from '../../../../agent/core/result.ts';
import { whyUnavailable } from '../../../shared/words/procedure-words.ts';
import { useProcedures, whyNotStarted } from '../membership/procedures.ts';
import { whyNotNow } from '../../../shared/stores/guard.ts';
import { planGesture, type Effect, type Gesture, type GestureContext } from './gestures.ts';
import { showQuorumChanges } from './quorum-notice.ts';
import type { CanvasDraft } from './use-diagram.ts';

export function useGestures(draft: CanvasDraft, setText: (text: string) => void) {
  const context = computed((): GestureContext => {
    const { cluster, facts, machines, ring } = draft;
    const live = cluster && {
      // A name means nothing to plain Corosync, so an edit renames its node.
      renames: cluster.capabilities.runsWorkloads,
      changesAddresses: whyUnavailable(cluster, 'addressChange') === null,
      removesQDevice: whyUnavailable(cluster, 'qdeviceRemoval') === null,
    };
    return { facts, live, machines, ring };
  });
  /** The number of the link whose addresses a dialog asks for; null while it is closed. */
  const askedLink = ref<number | null>(null);

  function whyNotCarriedOut(effect: Effect): string | null {
    const { cluster, facts, ring } = draft;
    if (cluster === null || effect.kind === 'edit') return null;
    if (effect.kind === 'new-address') return whyNotNow('change-addresses', cluster.id);
    const kind = effect.kind === 'ask' ? effect.about : effect.edit.kind;
    if (kind === 'add-link') return null;
    return (
      whyNotStarted(cluster, kind) ?? (kind === 'add-qdevice' ? whyNoQDeviceAdded(facts.running ?? ring.text) : null)
    );
  }

  /** Changes nothing. */
  function plan(gesture: Gesture): Result<Effect, string> {
    const planned = planGesture(gesture, context.value);
    const why = planned.ok ? whyNotCarriedOut(planned.value) : null;
    return why === null ? planned : err(why);
  }

  function carryOut(effect: Effect): void {
    const { cluster, facts, ring } = draft;
    if (effect.kind === 'edit') {
      if (effect.text === ring.text) return;
      // Adding the first node creates the quorum section, so there is no change of its options to announce.
      if (ring.conf.nodelist.length > 0) showQuorumChanges(ring.text, effect.text);
      setText(effect.text);
    } else if (effect.kind === 'ask' && effect.about === 'add-link') {
      const link = nextLink(ring.text, facts.dialect);
      askedLink.value = link.ok ? link.value : null;
    } else if (cluster !== null) {
      if (effect.kind === 'procedure') useProcedures().start(cluster, effect.edit);
      else if (effect.kind === 'new-address') useProcedures().changeAddresses(cluster, effect.subject);
      else if (effect.about === 'add-node') useProcedures().joinRequest = { typed: null };
      else useProcedures().addQDevice(cluster);
    }
  }

  return { context, askedLink, plan, carryOut };
}
