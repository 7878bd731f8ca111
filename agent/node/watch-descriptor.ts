/** Has Node's event loop wait for a descriptor that Node itself cannot wait for, such as /dev/fuse. */
import type koffiModule from 'koffi';

/** The caller must keep it: the watch ends when the object is collected. */
export type DescriptorWatch = ReturnType<typeof koffiModule.node.poll>;

/**
 * Calls `ready` again and again while the descriptor can be read. `ready` must only call setImmediate, and do the work there: after `ready`
 * itself, Node runs neither promises nor process.nextTick.
 */
export const watchDescriptor = (koffi: typeof koffiModule, fd: number, ready: () => void): DescriptorWatch =>
  koffi.node.poll(fd, ready);
