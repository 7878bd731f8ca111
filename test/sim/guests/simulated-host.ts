/** A node of a GuestWorld, with everything that the migration of a guest can see and change. */
import type { MachineState, MigrationEnds, MigrationJournal } from '../../../agent/guests/migration/migration-steps.ts';
import type { Chance } from '../../../electron/simulator/chance.ts';

interface Disk {
  /** The version of the guest's data; null for a copy that was never finished. */
  readonly data: number | null;
}

export interface Leader {
  readonly id: string;
  step: 'record' | 'prepare' | 'copy';
}

export interface SimulatedHost {
  readonly name: string;
  isOn: boolean;
  /** The node can reach a majority of the nodes. */
  isConnected: boolean;
  boot: number;
  machine: Exclude<MachineState, 'unknown'>;
  /** The data in the memory of the machine; null when none runs. */
  memory: number | null;
  disk: Disk | null;
  /** The disk of the node is full. */
  isFull: boolean;
  /** libvirt does not answer, but its machines go on. */
  isSilent: boolean;
  journal: (MigrationJournal & { readonly boot: number }) | null;
  /** The process that leads a migration from this node. */
  leader: Leader | null;
  silentMs: number;
  copy: 'whole' | 'missing' | null;
}

export interface MigrationWorld {
  readonly chance: Chance;
  /** The node whose folder has the guest's file. */
  owner: string;
  /** The records of migrations in the tree, by id. */
  readonly records: Map<string, MigrationEnds>;
  /** Names of the nodes that report that they run the guest. */
  readonly told: Set<string>;
  /** How many migrations have ended at their target. */
  arrivals: number;
  host(name: string): SimulatedHost;
  hasQuorum(host: SimulatedHost): boolean;
  hears(one: SimulatedHost, other: SimulatedHost): boolean;
  /** Starts the guest. Returns false when it may not start now. */
  start(host: SimulatedHost, isAfterMigration: boolean): boolean;
  say(text: string): void;
}
