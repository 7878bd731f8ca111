/** Loads koffi, through which the agent calls C functions that Node does not offer. It is loaded only when it is needed. */
import { createRequire } from 'node:module';
import type koffiModule from 'koffi';

export type Koffi = typeof koffiModule;

/** Throws where koffi has no build for this machine. */
export const loadKoffi = (): Koffi => createRequire(import.meta.url)('koffi') as Koffi;

/** Loads the GNU C library. Throws when this machine lacks it, or koffi has no build for this machine. */
export const loadLibc = (): ReturnType<Koffi['load']> => loadKoffi().load('libc.so.6');
