/** The shape of the pcs cluster in the matrices. A test file chooses it, and then loads the file that has the suite. */

export interface PcsShape {
  readonly size: 2 | 3;
  readonly hasQDevice?: boolean;
}

let shape: PcsShape = { size: 3 };

export const shapeOfRun = (): PcsShape => shape;

/** The suites read the shape while they load, so the calling file must import nothing else of them. */
export async function runInShape(wanted: PcsShape, load: () => Promise<unknown>): Promise<void> {
  shape = wanted;
  await load();
}
