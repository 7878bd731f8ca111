/** A run of the tests passes these settings to each test file, in environment variables. A file that runs by itself has none of them. */

/** A folder that lasts as long as the run, for what several files share. */
export const RUN_FOLDER = 'RINGMASTER_TEST_FOLDER';
/** Set when the file has a network namespace of its own. */
export const OWN_NETWORK = 'RINGMASTER_TEST_OWN_NETWORK';
/** The commit, for a test that varies from one commit to the next. */
export const COMMIT = 'RINGMASTER_TEST_COMMIT';
/** Set in a landing: a file with many seeds or cases runs only those that have their turn (turns.ts). */
export const BY_TURNS = 'RINGMASTER_TEST_BY_TURNS';
/** 12, 13 or testing, set by whoever runs the tests: the release of the real hosts and guests, whatever its turn. */
export const DEBIAN = 'RINGMASTER_TEST_DEBIAN';
/** Set when the tests of the app are to save screenshots. */
export const PICTURES = 'RINGMASTER_TEST_PICTURES';

/** The reason of a skip begins with this when the test could have run on this machine. */
export const LEFT_OUT = 'left out: ';
