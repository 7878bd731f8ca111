/** The administrator of a node without systemd may put a program here, which begins a reboot and ends. */
export const REBOOT_PROGRAM = '/etc/ringmaster/reboot';
export const CANNOT_REBOOT = `it has neither systemd nor the program ${REBOOT_PROGRAM}`;
