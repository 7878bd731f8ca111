/** The proof that an operation has passed the gate. A lint rule lets only gate.ts make it. */
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';

export type Operation =
  | ('create' | 'restore' | 'destroy' | 'clone' | 'template' | 'migrate' | 'arrive' | 'backup')
  | ('start' | 'recover' | 'takeover' | 'shutdown' | 'stop' | 'reboot' | 'reset' | 'suspend' | 'resume')
  | ('set' | 'protect' | 'unlock' | 'resize' | 'import' | 'cloudinit' | 'push' | 'pull')
  | ('snapshot' | 'rollback' | 'delsnapshot');

export interface Intent {
  readonly operation: Operation;
  /** Act in spite of `lock:`. The person takes the responsibility. */
  readonly skipLock?: boolean | undefined;
  /** The slot of a disk that the operation removes. */
  readonly removesDisk?: string | undefined;
  /** Wait also for the operations that the rule would overtake. */
  readonly isPatient?: boolean | undefined;
}

export const PASSED = Symbol('has passed the gate');

export interface Held {
  readonly [PASSED]: true;
  readonly intent: Intent;
  /** Lets the next operation in before this one ends. Call it before waiting for something that needs the guest's turn. */
  endTurn(): Promise<void>;
}

export interface HeldGuest extends GuestFile, Held {}

/** The gate holds this VMID while a new guest is created with it on this node. */
export interface HeldNumber extends Pick<GuestFile, 'kind' | 'node' | 'path' | 'vmid'>, Held {
  /** The guest that is replaced; null when the number is free. */
  readonly former: HeldGuest | null;
}
