/** The refusal of everything that a login with a monitoring key cannot do. */
export const MONITORING_KEY_READS = 'The login uses a monitoring key, which can only read the state of the cluster.';
