/** Carries out migrations on the nodes of a GuestWorld. Any part of a step may be the last one before an interruption. */
import {
  isSpent,
  mayDelete,
  migrationStep,
  type MigrationStep,
  type SeenMigration,
} from '../../../agent/guests/migration/migration-steps.ts';
import type { Leader, MigrationWorld, SimulatedHost } from './simulated-host.ts';

const POLL_MS = 1_000;

export class SimulatedMigrations {
  readonly #world: MigrationWorld;
  #migrations = 0;

  constructor(world: MigrationWorld) {
    this.#world = world;
  }

  begin(from: SimulatedHost, to: SimulatedHost): boolean {
    const world = this.#world;
    if (from.leader !== null || from.journal !== null || from.name !== world.owner || !world.hasQuorum(from))
      return false;
    if (to.journal !== null || !world.hears(from, to) || from.isSilent || from.machine === 'paused') return false;
    this.#migrations += 1;
    const id = `migrate ${this.#migrations}`;
    const runs = from.machine === 'running';
    // A container is stopped for its migration.
    const isLive = runs && world.chance.happens(0.7);
    const { boot } = from;
    from.journal = {
      id,
      role: 'source',
      partner: to.name,
      isLive,
      runs,
      isWhole: false,
      isDeciding: false,
      boot,
    };
    from.leader = { id, step: 'record' };
    world.say(`${id} begins, ${from.name} to ${to.name}, ${isLive ? 'live' : runs ? 'stopped for it' : 'off'}`);
    return true;
  }

  lookAfter(host: SimulatedHost): void {
    const seen = this.#look(host);
    if (seen !== null) this.#carryOut(host, migrationStep(seen));
  }

  removeSpent(host: SimulatedHost): void {
    const { hasQuorum, records } = this.#world;
    if (!hasQuorum(host)) return;
    for (const [id, record] of records) if (isSpent(record, host.name)) records.delete(id);
  }

  #look(host: SimulatedHost): SeenMigration | null {
    const { hasQuorum, owner, records } = this.#world;
    const { copy, disk, isSilent, journal, machine, name, silentMs } = host;
    if (journal === null) return null;
    return {
      journal,
      self: name,
      isCurrent: hasQuorum(host),
      owner,
      copy,
      silentMs,
      record: records.get(journal.id)?.state ?? null,
      machine: isSilent ? 'unknown' : machine,
      isSameBoot: journal.boot === host.boot,
      hasDisks: disk !== null && disk.data !== null,
    };
  }

  /**
   * Decides by chance whether a step goes on: an interruption may come between any two of its parts. The next look then begins
   * anew.
   */
  readonly #goesOn = (): boolean => !this.#world.chance.happens(0.1);

  #carryOut(host: SimulatedHost, step: MigrationStep): void {
    const world = this.#world;
    const { journal } = host;
    if (journal === null || step.kind === 'wait') return;
    world.say(`${host.name}: ${step.kind}`);
    const partner = world.host(journal.partner);
    const record = world.records.get(journal.id);
    switch (step.kind) {
      case 'ask-target':
        host.copy = this.#settle(host, partner);
        host.silentMs += host.copy === null ? POLL_MS : 0;
        return;
      case 'hand-over':
        world.told.delete(host.name);
        if (this.#goesOn()) world.owner = partner.name;
        return;
      case 'keep':
      case 'take':
        host.journal = { ...journal, isDeciding: true };
        if (!this.#goesOn()) return;
        if (step.kind === 'take') world.arrivals += 1;
        world.records.set(journal.id, {
          ...(record ?? { source: journal.partner, target: host.name }),
          state: step.kind === 'keep' ? 'kept' : 'taken',
        });
        return;
      case 'return-file':
        world.owner = step.to;
        return;
      case 'go-on':
        if (
          step.runs &&
          journal.role === 'source' &&
          journal.isLive &&
          journal.boot === host.boot &&
          host.machine === 'off'
        )
          throw new Error(`${host.name} starts a guest that has shut itself down`);
        if (step.runs && host.machine !== 'running' && !world.start(host, true)) return;
        if (this.#goesOn()) this.#forget(host);
        return;
      case 'clear':
        this.#clear(host);
        return;
      case 'forget':
        this.#forget(host);
    }
  }

  #clear(host: SimulatedHost): void {
    const seen = this.#look(host);
    [host.machine, host.memory] = ['none', null];
    if (seen === null || !this.#goesOn()) return;
    if (!mayDelete(seen)) throw new Error(`${host.name} is about to delete the only whole disk`);
    host.disk = null;
    if (!this.#goesOn()) return;
    this.#forget(host);
    if (this.#goesOn()) this.#world.records.delete(seen.journal.id);
  }

  #forget(host: SimulatedHost): void {
    [host.journal, host.copy, host.silentMs] = [null, null, 0];
  }

  /** Asks the target to write its copy to disk and to note that it is whole. Null while it does not answer. */
  #settle(source: SimulatedHost, target: SimulatedHost): 'whole' | 'missing' | null {
    const world = this.#world;
    if (!world.hears(source, target) || target.isSilent || source.journal === null) return null;
    const { id, isLive } = source.journal;
    // The target cannot see how old the data of its disk are.
    const isThere = target.journal?.id === id && target.disk !== null && target.disk.data !== null;
    if (!isThere || target.journal === null || (isLive && !target.journal.isWhole && target.machine !== 'paused'))
      return 'missing';
    target.journal = { ...target.journal, isWhole: true };
    if (!this.#goesOn()) return null;
    source.journal = { ...source.journal, isWhole: true };
    return 'whole';
  }

  /**
   * Takes one step of the process that leads a migration. The process ends with the copy, and at any failure: after that, the rules
   * finish the migration.
   */
  lead(host: SimulatedHost, leader: Leader): void {
    const world = this.#world;
    const { journal } = host;
    const target = world.host(journal?.partner ?? '');
    const give = (): void => void (host.leader = null);
    if (journal === null || host.isSilent) return give();
    if (leader.step === 'record') {
      if (!world.hasQuorum(host) || world.owner !== host.name) return give();
      world.records.set(journal.id, { source: host.name, target: target.name, state: 'open' });
      leader.step = 'prepare';
    } else if (leader.step === 'prepare') {
      if (!world.hears(host, target) || target.journal !== null || target.disk !== null) return give();
      target.journal = { ...journal, role: 'target', partner: host.name, boot: target.boot };
      target.disk = { data: null };
      leader.step = 'copy';
      if (journal.runs && !journal.isLive && host.machine === 'running') [host.machine, host.memory] = ['off', null];
    } else {
      if (!world.hears(host, target) || target.journal?.id !== journal.id || target.isFull) return give();
      if (journal.isLive && (target.isSilent || host.machine !== 'running')) return give();
      if (world.chance.happens(0.6)) return;
      this.#copy(host, target);
    }
  }

  /**
   * Ends the copy. This is the moment at which links are cut: libvirt may then leave a paused copy while the source goes on.
   */
  #copy(host: SimulatedHost, target: SimulatedHost): void {
    const world = this.#world;
    const { journal } = host;
    host.leader = null;
    target.disk = { data: host.disk?.data ?? null };
    if (journal?.isLive !== true) {
      if (journal !== null && this.#goesOn()) this.#settle(host, target);
      return;
    }
    [target.machine, target.memory] = ['paused', host.memory];
    if (world.chance.happens(0.2)) {
      world.say('the answer of the target is lost: the source goes on');
      // libvirt at the source was killed too, and leaves the guest paused there.
      if (world.chance.happens(0.3)) host.machine = 'paused';
    } else [host.machine, host.memory] = ['none', null];
  }
}
