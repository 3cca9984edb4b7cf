/** The end of a pipe that a member's process inherits from the test. */
export const guardFd = 3;
/** Names the directory that is removed with the member. */
export const guardedDirVariable = "APPLIANCE_GUARDED_DIRECTORY";
