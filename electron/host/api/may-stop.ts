/** Types for the answer to "may this node stop now?". The page knows the rest from the cluster and its guests. */
export type { GuestLimits, StopDetails } from '../../../agent/may-stop/facts.ts';
