/** Starts the procedure that a change of nodes or of the QDevice needs on a running cluster. An edit of corosync.conf cannot make it. */
import { defineStore } from 'pinia';
import { computed, shallowRef, watch } from 'vue';
import { model, parse, type ConfNode } from '../../../../agent/core/conf/index.ts';
import { findMembershipEdits, type MembershipEdit } from '../../../../agent/core/conf/membership-edits.ts';
import { suggestAlgorithm } from '../../../../agent/core/conf/qdevice-edits.ts';
import type { ClusterView, JoinAddresses } from '../../../../electron/host/api.ts';
import type { AddressSubject } from '../../../shared/stores/dialog-kinds.ts';
import { useDialogs } from '../../../shared/stores/dialogs.ts';
import { useFleet } from '../../../shared/stores/fleet.ts';
import { useJoining } from '../../../shared/stores/joining.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import { findHostNamed } from '../../../shared/words/host-names.ts';
import { useConfEditor } from '../store.ts';
import { whyNotJoin, whyNotNow } from '../../../shared/stores/guard.ts';

/** Why the procedure cannot start now, or null. */
export const whyNotStarted = ({ id }: ClusterView, kind: MembershipEdit['kind']): string | null =>
  whyNotNow(kind === 'add-node' ? 'join' : kind, id);

export const useProcedures = defineStore('conf-procedures', () => {
  const fleet = useFleet();
  const dialogs = useDialogs();
  const joining = useJoining();
  const toasts = useToasts();
  const editor = useConfEditor();

  /** Set while the dialog for a join is open. `typed` is the node of the draft that it is about. */
  const joinRequest = shallowRef<{ readonly typed: ConfNode | null } | null>(null);
  watch(
    () => fleet.cluster?.id,
    () => (joinRequest.value = null),
  );

  const joinableHosts = computed(() => {
    const { cluster } = fleet;
    return fleet.freeHosts.filter(({ id }) => cluster !== null && whyNotJoin(cluster.id, id) === null);
  });

  const findTypedHost = ({ addresses, name }: ConfNode) =>
    findHostNamed(joinableHosts.value, [name, ...addresses.map(({ address }) => address)]);

  const listEdits = (): MembershipEdit[] =>
    editor.view === null ? [] : findMembershipEdits(editor.view.origin, editor.view.text);

  function keepDraft(): void {
    editor.mergeAfterProcedure();
    if (editor.view?.isChanged === true)
      toasts.show(
        'good',
        'Your draft is kept',
        'This procedure does not apply the other changes in your draft.',
        'conf-draft',
      );
  }

  function join(cluster: ClusterView, hostId: string, addresses: JoinAddresses[string] = []): void {
    keepDraft();
    void joining.add(cluster.id, [hostId], { [hostId]: addresses });
  }

  /** A host that the draft already describes joins with the typed addresses. */
  function dropHost(cluster: ClusterView, hostId: string): void {
    const typed = listEdits().flatMap((edit) => (edit.kind === 'add-node' ? edit.node : []));
    const node = typed.find((candidate) => findTypedHost(candidate)?.id === hostId);
    if (node === undefined) join(cluster, hostId);
    else joinRequest.value = { typed: node };
  }

  function addQDevice(cluster: ClusterView): void {
    const { origin = '', text = '' } = editor.view ?? {};
    const typed = model(parse(origin)).quorum.device === null ? model(parse(text)).quorum.device : null;
    const algorithm = suggestAlgorithm(origin, { dialect: cluster.adopted?.dialect ?? 'corosync3' });
    const note =
      typed?.algorithm === algorithm
        ? `The QDevice will use the ${algorithm} algorithm, as set in your draft. Your other settings remain in the draft and can be applied afterward.`
        : `The setup uses ${algorithm}. Your choice of ${typed?.algorithm} and your other settings remain in the draft and can be applied afterward.`;
    keepDraft();
    dialogs.open({
      kind: 'add-qdevice',
      clusterId: cluster.id,
      ...(typed && { typed: { host: typed.host, port: typed.port, note } }),
    });
  }

  function changeAddresses(cluster: ClusterView, subject: AddressSubject): void {
    keepDraft();
    dialogs.open({ kind: 'change-address', clusterId: cluster.id, subject });
  }

  function start(cluster: ClusterView, edit: MembershipEdit): void {
    const clusterId = cluster.id;
    const why = whyNotStarted(cluster, edit.kind);
    if (why !== null) toasts.showRefusal(why);
    else if (edit.kind === 'add-node') joinRequest.value = { typed: edit.node };
    else if (edit.kind === 'add-qdevice') addQDevice(cluster);
    else {
      keepDraft();
      if (!('node' in edit)) return dialogs.open({ kind: 'remove-qdevice', clusterId });
      const nodeId = cluster.members.find(({ name }) => name === edit.node.name)?.nodeId ?? edit.node.nodeId ?? 0;
      if (edit.kind === 'rename-node') dialogs.open({ kind: 'rename', clusterId, nodeId, name: edit.name });
      else dialogs.open({ kind: 'remove-node', clusterId, nodeId });
    }
  }

  return { joinRequest, joinableHosts, findTypedHost, join, dropHost, addQDevice, changeAddresses, start };
});
