/** The open dialog. There is at most one. */
import { defineStore } from 'pinia';
import { shallowRef } from 'vue';
import { findGuestAction, type Action } from '../../../agent/core/guard/actions.ts';
import { afterDiscarding } from './unsaved-dialog.ts';
import { whyNotNow } from './guard.ts';
import { useToasts } from './toasts.ts';
import type { HaQuestion, OpenDialog } from './dialog-kinds.ts';

const HA_ACTIONS: Readonly<Record<HaQuestion['kind'], Action>> = {
  add: 'set-up-ha',
  fencing: 'set-up-fencing',
  remove: 'set-up-ha',
  rule: 'set-up-ha',
  pause: 'disarm-ha',
  clear: 'clear-ha-error',
  recover: 'recover-guests',
};

/** The action that each dialog leads to. Null for one that changes no node, and for the repair, whose review also serves to read its commands. */
const DIALOG_ACTIONS: Readonly<Record<Exclude<OpenDialog['kind'], 'guests' | 'ha'>, Action | null>> = {
  'add-host': null,
  'add-qdevice': 'add-qdevice',
  addresses: 'change-links',
  bridge: 'create-bridge',
  build: 'create-cluster',
  capture: null,
  'change-address': 'change-addresses',
  'change-host': null,
  dissolve: 'dissolve',
  drill: 'drill',
  'import-hosts': null,
  mark: null,
  'mark-off': null,
  'may-stop': null,
  'move-engine': 'move-engine',
  'other-nodes': null,
  'remove-host': null,
  'remove-node': 'remove-node',
  'remove-qdevice': 'remove-qdevice',
  rename: 'rename-node',
  repair: null,
  'restart-engine': 'restart-engine',
  'separate-node': 'separate-node',
  'shut-down-cluster': 'shut-down-cluster',
  standby: 'begin-standby',
  'start-cluster': 'start-cluster',
  'support-report': null,
  'monitoring-key': 'change-monitoring-keys',
  'uninstall-agent': 'uninstall-agent',
  wake: 'wake-node',
};

function findAction(dialog: OpenDialog): Action | null {
  if (dialog.kind === 'ha') return HA_ACTIONS[dialog.ask.kind];
  if (dialog.kind === 'guests') return findGuestAction(dialog.ask.kind);
  return dialog.kind === 'rename' && dialog.nodeId === null ? 'rename-cluster' : DIALOG_ACTIONS[dialog.kind];
}

/** The reason why the action of this dialog is not possible now, or null. */
export function whyNotOpen(dialog: OpenDialog): string | null {
  if (dialog.kind === 'start-cluster') return whyNotNow('start-cluster', dialog.shutdownId);
  const action = findAction(dialog);
  const id = 'clusterId' in dialog ? dialog.clusterId : 'hostId' in dialog ? dialog.hostId : null;
  const nodeId = 'nodeId' in dialog ? (dialog.nodeId ?? undefined) : undefined;
  return action === null || id === null ? null : whyNotNow(action, id, { nodeId });
}

export const useDialogs = defineStore('dialogs', () => {
  const current = shallowRef<OpenDialog | null>(null);

  /** A key or a gesture cannot be disabled, so it gets the reason in place of the form. */
  function open(dialog: OpenDialog): void {
    const why = whyNotOpen(dialog);
    if (why === null) afterDiscarding(() => (current.value = dialog));
    else useToasts().showRefusal(why);
  }

  function close(): void {
    current.value = null;
  }

  return { current, open, close };
});
