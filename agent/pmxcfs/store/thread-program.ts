/**
 * The program of the store's thread. The agent's bundle contains it as a script of its own: a thread that loaded the whole
 * agent would take 10 MB more.
 */
import { workerData } from 'node:worker_threads';
import { serveStore, type StoreThreadData } from './store-thread.ts';

serveStore(workerData as StoreThreadData); // set by StoreThread only
