/** The majority rule of votequorum(5), for every forecast and refusal. */

/** The votes that quorum needs. */
export const majorityOf = (expectedVotes: number): number => Math.floor(expectedVotes / 2) + 1;

export const isMajority = (votes: number, expectedVotes: number): boolean => votes >= majorityOf(expectedVotes);
