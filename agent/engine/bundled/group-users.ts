/** Passes the events of each process group on to the part of this process that uses it. */
import type { NodeId } from '../../core/totem/ids.ts';
import type { Delivery, View } from '../../core/engine/engine.ts';
import type { GroupEvent } from './groups.ts';

export interface GroupUser {
  view(view: View): void;
  deliver(message: Delivery): void;
}

interface Use {
  readonly user: GroupUser;
  /** Its own join was delivered. */
  isIn: boolean;
}

export class GroupUsers {
  readonly #uses = new Map<string, Use>();
  readonly #self: NodeId;

  constructor(self: NodeId) {
    this.#self = self;
  }

  add(group: string, user: GroupUser): void {
    this.#uses.set(group, { user, isIn: false });
  }
  remove(group: string): void {
    this.#uses.delete(group);
  }

  /** Passes on an event, in the ring's order. */
  tell(event: GroupEvent): void {
    const use = this.#uses.get(event.group);
    if (use === undefined) return;
    if (event.kind === 'view') use.isIn ||= event.view.joined.includes(this.#self);
    if (!use.isIn) return;
    if (event.kind === 'view') use.user.view(event.view);
    else use.user.deliver(event.message);
  }
}
